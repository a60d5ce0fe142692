//! `published --view`: tells what the visitors of a link get, and what is withheld from them. It reads the album as an update
//! does, and asks no web space.
//!
//! Effects of `ViewLink`: none.

use commands_core::selection::entries::taken_text;
use std::sync::Arc;

use crate::link::LinkFiles;
use crate::wanted::{Outgoing, about};
use commands_core::outsiders::left_out::undecoded_kind;
use commands_core::outsiders::{OutgoingPhoto, Withheld};
use commands_core::prelude::*;

/// Digits of a photo's hash that stand for it in the page.
const ID_DIGITS: usize = 16;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ViewLink {
    /// A published link of this computer. `None` stands for a link to the whole album, without originals and names.
    pub id: Option<String>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct VisitorView {
    pub album: String,
    pub description: Option<String>,
    /// Whether visitors may download originals.
    pub originals: bool,
    /// The newest first, or in the album's own order.
    pub photos: Vec<VisitorPhoto>,
    /// For that order: how many of the photos each chapter has.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub chapters: Vec<crdt::order::Section>,
    /// What the link chooses, but its visitors do not get.
    pub withheld: Vec<WithheldPhoto>,
    /// Why the link's selection no longer chooses anything.
    pub problem: Option<Failure>,
}

/// All that visitors learn of a photo or film, with the hashes of the files from which theirs are made.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct VisitorPhoto {
    pub id: String,
    pub name: String,
    /// `photo` or `film`.
    pub kind: String,
    pub media: String,
    pub width: u32,
    pub height: u32,
    pub turn: u16,
    pub taken: Option<String>,
    pub caption: Option<String>,
    pub people: Vec<String>,
    pub picture: String,
    pub film: Option<String>,
    /// The size of the file of `picture`, if it may be downloaded.
    pub original_bytes: Option<u64>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WithheldPhoto {
    pub name: String,
    pub hash: Hex<BlobHash>,
    pub why: Withheld,
}

impl Command for ViewLink {
    const NAME: &str = "view-link";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("view-link", |page| {
        Ok(ViewLink { id: page.get("id")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = VisitorView;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let link = match &self.id {
            Some(id) => Some(Arc::new(LinkFiles::find_live(call.node, id).await?.1)),
            None => None,
        };
        let label = link.as_ref().map(|link| link.album.into()).or(call.album);
        let album = call.node.with(move |node| node.album_id(label.as_deref())).await??;

        let mut photos = Vec::new();
        let take = |photo: OutgoingPhoto| photos.push(VisitorPhoto::of(&photo));
        let Outgoing { heading, mut chapters, withheld, problem } =
            Outgoing::read(call.node, album, link.as_ref(), call.progress, take).await?;

        let mut has_picture = photos.iter().map(Option::is_some);
        for chapter in &mut chapters {
            chapter.count =
                has_picture.by_ref().take(chapter.count as usize).filter(|has| *has).count() as u64;
        }
        chapters.retain(|chapter| chapter.count > 0);

        Ok(VisitorView {
            album: heading.album,
            chapters,
            description: heading.description,
            originals: heading.originals,
            photos: photos.into_iter().flatten().collect(),
            withheld,
            problem,
        })
    }
}

impl VisitorPhoto {
    /// `None` for a file of which no picture can be made, as a link leaves that out too.
    fn of(photo: &OutgoingPhoto) -> Option<Self> {
        let image = &photo.view.image;
        if undecoded_kind(&photo.view).is_some() && image.preview.is_none() && !photo.is_film() {
            return None;
        }

        let about = about(photo, photo.file().hex()[..ID_DIGITS].to_owned());
        Some(VisitorPhoto {
            id: about.id,
            name: about.name,
            kind: about.kind.to_owned(),
            media: about.media,
            width: about.width,
            height: about.height,
            turn: about.turn,
            taken: about.taken,
            caption: about.caption,
            people: about.people,
            picture: image.hash.hex(),
            film: photo.film.as_ref().map(|film| film.image.hash.hex()),
            original_bytes: photo.original().map(|_| image.size),
        })
    }

    fn line(&self) -> String {
        let mut parts = vec![shorten(&self.name, IMAGE_NAME_COLUMNS)];
        parts.extend(self.taken.iter().map(|taken| shorten(&taken_text(taken), USER_NAME_COLUMNS)));
        if self.kind != "film" && self.film.is_some() {
            parts.push("with its video".to_owned());
        }
        if !self.people.is_empty() {
            parts.push(human::list_names(&self.people, 5));
        }
        let caption = self.caption.as_ref().map(|caption| caption.replace(['\n', '\t'], " "));
        parts.extend(caption.map(|caption| format!("\"{}\"", shorten(&caption, REASON_COLUMNS))));

        parts.join("  ") + "\n"
    }
}

impl Show for VisitorView {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album description originals photos chapters withheld problem"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let count = human::count(self.photos.len() as u64, "photo", "photos");
        let originals = if self.originals { "with their originals" } else { "without their originals" };
        let mut notes =
            format!("visitors get {count} of {}, {originals}\n", shorten(&self.album, IMAGE_NAME_COLUMNS));

        for chapter in &self.chapters {
            let words: Vec<String> = chapter
                .title
                .iter()
                .chain(&chapter.text)
                .map(|text| text.replace(['\n', '\t'], " "))
                .collect();
            if !words.is_empty() {
                notes += &format!("they see the chapter {}\n", shorten(&words.join(": "), REASON_COLUMNS));
            }
        }
        for photo in &self.withheld {
            notes += &format!("{}: {}\n", shorten(&photo.name, IMAGE_NAME_COLUMNS), photo.why.text());
        }
        if let Some(problem) = &self.problem {
            notes += &format!("{}\n", shorten(&problem.message, REASON_COLUMNS));
        }
        Page { out: self.photos.iter().map(VisitorPhoto::line).collect(), notes, next: None }
    }
}
