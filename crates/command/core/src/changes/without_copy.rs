//! An undo or a restore brings back entries, not files. This finds those whose file is nowhere, so that the reply can say so.

use engine::Standing;
use node::custody::Custody;
use tokio::time::{Instant, sleep};

use crate::prelude::*;

/// How long a reply waits for the linked members to say whether they have the files.
const ANSWER_WAIT: Duration = Duration::from_secs(2);
/// How long it waits for files that are set aside to go back into the store.
const TAKE_BACK_WAIT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Names of images that have come back, and of whose originals no copy is known.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WithoutCopy {
    /// No member has these. A backup may.
    pub lost: Vec<String>,
    /// A vault, or a computer that has not answered, may have these.
    pub unlocated: Vec<String>,
}

impl WithoutCopy {
    pub fn among(images: &[ImageEntry]) -> Option<Self> {
        let names = |lost| {
            images.iter().filter(|it| it.lacks_copy() && it.lost == lost).map(|it| it.name.clone()).collect()
        };
        images.iter().any(ImageEntry::lacks_copy).then(|| Self { lost: names(true), unlocated: names(false) })
    }

    pub fn text(&self) -> String {
        let kinds = [
            ("no member has the original", &self.lost),
            ("on no known computer (a vault or an absent member may have it)", &self.unlocated),
        ];
        let kinds = kinds.iter().filter(|(_, names)| !names.is_empty());
        kinds
            .map(|(what, names)| format!("{what}: {}", human::list_names(names, 5)))
            .collect::<Vec<_>>()
            .join("; ")
    }
}

/// Gives the linked members a moment to answer for those of the images that lack a copy, and brings these up to date.
pub async fn ask_members(node: &Handle, id: AlbumId, images: &mut [ImageEntry]) -> Result<()> {
    let lacking = images.iter().filter(|image| image.lacks_copy());
    let files: Vec<BlobHash> = lacking.map(|image| image.hash.0).collect();
    if files.is_empty() {
        return Ok(());
    }

    // A copy may be set aside here. If it does not get back in time, the node goes on trying.
    let _ = tokio::time::timeout(TAKE_BACK_WAIT, Box::pin(node::keep::aside::take_back(node))).await;

    // A member denies a file as long as its album does not name it.
    node.with(move |node| {
        let now = node.now();
        node.engine.compare(now, id)
    })
    .await?;
    let deadline = Instant::now() + ANSWER_WAIT;
    let read_if_answered = move |node: &mut Node| {
        let (engine, album) = (&node.engine, album_here(node, id)?);
        let custody = Custody::of(node, album);
        let has_answered = |(peer, standing): &(PublicKey, Standing)| {
            *standing == Standing::Equal
                && files
                    .iter()
                    .all(|file| custody.verdict_of_homes(file).exists() || engine.has_denied(peer, &id, file))
        };
        let is_over = Instant::now() >= deadline || engine.standing(&id).iter().all(has_answered);
        let views = files.iter().flat_map(|file| album.images_of_blob(file));
        Ok::<_, Failure>(is_over.then(|| node.image_entries(album, views.collect())))
    };
    let fresh: BTreeMap<String, ImageEntry> = loop {
        match node.with(read_if_answered.clone()).await?? {
            Some(entries) => break entries.into_iter().map(|entry| (entry.name.clone(), entry)).collect(),
            None => sleep(POLL_INTERVAL).await,
        }
    };
    for image in images {
        if let Some(entry) = fresh.get(&image.name).filter(|entry| entry.hash == image.hash) {
            image.clone_from(entry);
        }
    }
    Ok(())
}
