//! `index --faces`: turns faces on for an album on this machine, or off. It asks before a download, as `index` does.

use ::faces::FACES_MAX;
use search_index::faces;
use search_index::faces::{FaceConsent, FaceCounts};

use crate::index::{Index, IndexQuestion, IndexReply, remove_model};
use commands_core::prelude::*;

/// The facts of the question before the download.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FacesQuestion {
    pub download: IndexQuestion,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct IndexedFaces {
    pub album: String,
    pub state: FaceConsent,
    pub counts: FaceCounts,
    pub downloaded_bytes: u64,
    /// Whether the user has stopped it.
    pub stopped: bool,
}

pub(crate) async fn run(index: Index, call: Call<'_>) -> Result<IndexReply> {
    let Call { node, album: label, progress: progress_sender } = call;
    let model = faces::model(node).files();
    if index.remove_model {
        let freed = human::bytes(remove_model(model).await?);
        let done = format!("removed the models, which frees {freed}; the faces that they found stay");
        return Ok(DoneMessage { done }.into());
    }

    let (id, album) = super::find_album(node, label.clone()).await?;
    let mut report = IndexedFaces { album, ..IndexedFaces::default() };
    if index.off {
        faces::turn_off(node, id).await?;
        return Ok(report.into());
    }
    if faces::consent(node, id).await? == FaceConsent::Forbidden {
        return Err(FaceConsent::Forbidden.refusal());
    }
    index.require_agreement(label, model, |download| FacesQuestion { download })?;

    report.downloaded_bytes = index.install(model, progress_sender).await?;
    if model.is_installed() {
        faces::turn_on(node, id).await?;
        report.counts = faces::scan(node, id, progress_sender).await?;
    }

    let state = faces::consent(node, id).await?;
    Ok(IndexedFaces { state, stopped: progress_sender.is_closed(), ..report }.into())
}

impl Show for FacesQuestion {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_question("download"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        format!(
            "To find and compare faces, calotype needs two models: {} from {}.\n\
             They are fetched once, and kept in {}.\n\
             What they measure of faces stays on this computer. Members see only the names that you give.\n",
            human::bytes(self.download.bytes),
            clean(&self.download.source),
            clean(&self.download.folder)
        )
        .into()
    }
}

/// `trip: looked at 97 of 100 images, and found 212 faces`.
pub(super) fn counts_line(
    album: &str,
    FaceCounts { faces, indexed, crowds, failed, of }: FaceCounts,
) -> String {
    let (faces, all) = (human::count(faces, "face", "faces"), human::files(of));
    let mut line = format!(
        "{}: looked at {} of {all}, and found {faces}",
        shorten(album, 64),
        human::group_digits(indexed)
    );
    if failed > 0 {
        line += &format!("; {} cannot be read", human::files(failed));
    }
    if crowds > 0 {
        line += &format!("; in {} only the {FACES_MAX} largest faces count", human::files(crowds));
    }
    line + "\n"
}

impl Show for IndexedFaces {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album state counts downloaded_bytes stopped"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let downloaded = match self.downloaded_bytes {
            0 => String::new(),
            bytes => format!("downloaded {}\n", human::bytes(bytes)),
        };
        let counts = counts_line(&self.album, self.counts);
        let (text, next) = match (self.state, self.stopped) {
            (FaceConsent::On, false) => (counts + "new photos follow in spare time", "\0/faces"),
            (FaceConsent::On, true) => (counts + "stopped; the rest follows in spare time", "\0/faces"),
            (_, true) => {
                ("stopped before the models were here".to_owned(), "\0/index --faces goes on from there")
            }
            (_, false) => (
                format!(
                    "faces are off for {}, and what was measured is deleted; names stay",
                    shorten(&self.album, 64)
                ),
                "\0/people",
            ),
        };
        page_with_next(downloaded + &text, next)
    }
}
