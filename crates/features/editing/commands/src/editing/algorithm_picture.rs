//! The picture that an algorithm of a job service makes of a photo, before anybody has chosen it: a generated background, or a
//! proposal on the stage. It is made once, and then found in the album as a version of the photo.

use crdt::ImageView;
use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use filters::FilterError;
use lab_client::AlgorithmCall;
use messages::Progress;

use crate::editing::lab::{Lab, Order};
use albums_commands::images::adding::require_right_to_add;
use commands_core::prelude::*;

/// How much of the text goes into the picture's name. With more, a ballot would have no room for the steps after it.
const TEXT_CHARS_IN_NAME: usize = 28;

/// A picture that is stored on this computer, but is not in the album yet.
pub(super) struct NewPicture {
    pub image: Image,
    /// What the job service says about it.
    pub lab_notes: Vec<String>,
}

/// The version of this photo with this recipe, which has the form `algorithm:NAME:TEXT`.
///
/// An algorithm may give another picture each time. All members must mean the same one, so this takes the oldest, which is also the
/// first in the list of versions that the gallery gets.
pub(super) async fn find_picture(
    node: &Handle,
    id: AlbumId,
    photo: BlobHash,
    recipe: String,
) -> Result<Option<ImageView>> {
    let find_oldest = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        let is_wanted = |view: &ImageView| {
            let version = view.image.version.as_ref();
            version.is_some_and(|version| version.source == photo && version.recipe == recipe)
        };

        let pictures = album.images().filter(is_wanted);
        Ok(pictures.min_by_key(|view| (view.lamport, view.id.actor, view.id.header, view.id.seq)))
    };
    node.read_snapshot(find_oldest).await?
}

/// Has the job service make the picture. `activity` is shown as the progress.
pub(super) async fn make_picture(
    node: &Handle,
    id: AlbumId,
    photo: &Image,
    call: &AlgorithmCall,
    lab_url: &str,
    activity: &str,
    progress_sender: &ProgressSender,
) -> Result<NewPicture> {
    require_right_to_add(node, Some(id.into())).await?;
    commands_core::common::transfers::require(node, photo.hash, &photo.name, progress_sender).await?;
    let _ = progress_sender.try_send(Progress::new(activity, 0, 1, "nothing"));

    let lab = Lab::open(node, id, lab_url, Order::Algorithm(call.clone())).await?;
    let made = Box::pin(lab.make(node, photo, progress_sender)).await;
    let lab_notes = lab.notes();
    lab.leave().await;

    let image = made?.ok_or_else(|| FilterError::Cancelled.failure())?;
    Ok(NewPicture { image, lab_notes })
}

/// `a-beach.jpg` for the text `a beach` and the version `anna.dream.jpg`. Members read this name on the ballot, and may type it.
/// `None` if the text has no words.
pub(super) fn name_after_text(text: &str, version_name: &str) -> Option<String> {
    let is_separator = |c: char| c.is_whitespace() || c.is_ascii_punctuation();
    let words: Vec<&str> = text.split(is_separator).filter(|word| !word.is_empty()).collect();
    if words.is_empty() {
        return None;
    }

    let stem: String = words.join("-").chars().take(TEXT_CHARS_IN_NAME).collect();
    let (_, ending) = version_name.rsplit_once('.')?;
    crdt::name::image_name(&format!("{}.{ending}", stem.trim_end_matches('-'))).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_is_short_and_needs_no_quotes() {
        let name = |text: &str| name_after_text(text, "anna.dream.jpg");
        assert_eq!(name("../Süd's \"café\", 1/2").unwrap(), "Süd-s-café-1-2.jpg");
        assert_eq!(name("?!"), None);

        let longest = "海".repeat(TEXT_CHARS_IN_NAME);
        assert_eq!(name(&longest).unwrap(), format!("{longest}.jpg"));
        assert_eq!(name(&format!("{longest}海")), name(&longest));
    }
}
