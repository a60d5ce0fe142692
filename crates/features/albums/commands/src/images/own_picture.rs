//! The picture that `save` and `open` give for a name: the one that the album shows, as a finished file (`finished.rs`).

use super::sent_film::FilmFacts;
use codec::Media;
use crdt::ImageView;
use node::stacks::{self, Stacks};

use super::export_shown::make_finished;
use super::files::{LocalImage, fetch, with_fitting_ending};
use super::finished::{FileWishes, FinishedFile, Finishing};
use super::purpose::ExportPurpose;
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;

/// One image, ready to be written.
pub struct OnePicture {
    /// The names are those of the image that the user has named. The hash is that of the stored file of its picture.
    pub image: LocalImage,
    /// `None` if the picture is not made anew.
    pub finished: Option<FinishedFile>,
    pub(crate) film_facts: FilmFacts,
}

impl OnePicture {
    /// Finds the picture for a name, and fetches its file. It is converted to `format`, if one is given.
    pub async fn find(
        node: &Handle,
        (album_label, name): (Option<AlbumLabel>, String),
        purpose: ExportPurpose,
        format: Option<Media>,
        progress_sender: &ProgressSender,
    ) -> Result<Self> {
        let plan = move |node: &Snapshot| {
            let album = node.album(album_label.as_deref())?;
            let named = image_named(album, &name)?;
            if purpose == ExportPurpose::Archive {
                return Ok((LocalImage::of(album, named), None, FilmFacts::default()));
            }

            let stacks = stacks::current(node, album);
            let picture = picture_for(album, &stacks, &named)?;
            let photo = stacks.top_above(&named.image.hash).and_then(|top| album.images_of_blob(&top).pop());
            let photo = photo.unwrap_or_else(|| named.clone());

            let wishes = FileWishes { purpose, jpeg: None, credits: false };
            let finishing = match format {
                Some(format) => {
                    Finishing::in_format(album, &picture.image, &photo.image, &named.image, format)?
                }
                None => Finishing::of(album, &[album], &picture.image, &photo.image, &named.image, wishes)?,
            };

            let film_facts = FilmFacts::of(album, &[album], &picture.image, &photo.image, &named.image);
            let file_name = Finishing::file_name(finishing.as_ref(), &picture.image, &named.image);
            let image = LocalImage { name: named.name, file_name, ..LocalImage::of(album, picture) };
            Ok::<_, Failure>((image, finishing, film_facts))
        };
        let (image, finishing, film_facts) = node.read_snapshot(plan).await??;
        fetch(node, &image, progress_sender).await?;

        let Some(finishing) = finishing else {
            return Ok(OnePicture { image, finished: None, film_facts });
        };
        let file = Box::pin(make_finished(node, image.hash, &image.name, finishing, progress_sender)).await?;
        Ok(OnePicture { image, finished: Some(file), film_facts })
    }

    /// Whether the album shows it turned, and its file is not.
    pub fn lacks_turn(&self) -> bool {
        self.finished.as_ref().map_or(self.image.turn != 0, |file| file.lacks_turn)
    }

    /// Its name, if its file has only the first of several frames or pages.
    pub fn first_frame_only(&self) -> Vec<String> {
        self.finished.iter().filter(|file| file.lacks_frames).map(|_| self.image.name.clone()).collect()
    }

    /// A name for the finished file by which the system chooses the right program.
    pub fn fitting_name(&self) -> Option<String> {
        let endings = codec::file_name_endings(&self.finished.as_ref()?.bytes)?;
        Some(with_fitting_ending(&self.image.file_name, endings))
    }
}

/// The name of a photo means the edit that is shown for it. The name of a version, a RAW or a video beneath it means that file.
///
/// Fails if the photo's crop or box was removed or overruled, and nobody has chosen to show the whole photo. A version from
/// before a box is refused too.
pub(super) fn picture_for(album: &Album, stacks: &Stacks, named: &ImageView) -> Result<ImageView> {
    let photo = named.image.hash;
    let edits = Edits::of(album);
    if stacks.is_beneath(&photo) {
        if named.image.version.is_some() {
            edits.require_boxes(stacks, &named.image, "")?;
        }
        return Ok(named.clone());
    }

    let picture = stacks.shown(album, &photo).unwrap_or_else(|| named.clone());
    match edits.undone_by(stacks, photo, edits.lineage(picture.image.hash).as_ref()) {
        Some(edit) => {
            let refusal = edits.refusal(&named.name, edit);
            Err(Failure {
                hint: format!("{}; \0/save --original writes the stored file", refusal.hint),
                ..refusal
            })
        }
        None => Ok(picture),
    }
}
