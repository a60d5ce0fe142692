//! Makes the winner of a vote the edit of its photo. It changes the edit that was on the stage as typed steps do, and then merges with
//! what the photo has got during the vote.

use crdt::fact::Image;
use filters::Recipe;
use filters::edit::Replacing;

pub(crate) use super::plan::video_refusal;
use super::plan::{EditWish, Planner};
use super::{Attention, EditKind, Editing, Overruling, reply_for_one};
use crate::editing::filter::{FilteredImage, FilteredImages};
use crate::editing::versions::upright::Wording;
use commands_core::outsiders::cuts::Edits;
use commands_core::prelude::*;
use commands_core::selection::image_choice::view_of_removed;

/// The recipe that has won, and the picture that it was proposed for.
pub(crate) struct Winner {
    pub picture: BlobHash,
    pub recipe: Recipe,
    pub new_name: Option<String>,
    pub overruling: Overruling,
    /// What the recipe makes of that picture, if it is stored already.
    pub made_before: Option<Image>,
}

/// The photo whose edit a vote on this picture decides. `None` for the clip of a video, and if the photo has left the album.
pub(crate) fn photo_of(node: &Snapshot, album: &Album, picture: BlobHash) -> Option<crdt::ImageView> {
    let original = Edits::of(album).lineage(picture)?.original;
    let top = node::stacks::current(node, album).top_above(&original).unwrap_or(original);

    let photo = album.images_of_blob(&top).into_iter().next()?;
    photo.image.shape.as_ref().is_some_and(|shape| shape.media.starts_with("image/")).then_some(photo)
}

impl Winner {
    /// Returns the picture that the photo then shows, and the id of the command if one was written.
    pub(crate) async fn show(
        self,
        node: &Handle,
        id: AlbumId,
        progress_sender: &ProgressSender,
    ) -> Result<(FilteredImage, Option<String>)> {
        let Winner { picture, recipe, new_name, overruling, made_before } = self;
        let (kind, attention) = (EditKind::Show, Attention::One);
        let report = FilteredImages { recipe: recipe.to_string(), total: 1, ..FilteredImages::default() };
        let replacing = Replacing::SameKinds;
        let wish = EditWish { steps: recipe.into(), kind, replacing, attention, wording: Wording::Final };

        let make_job = move |node: &Snapshot| {
            let album = album_here(node, id)?;
            let gone = || {
                Failure::new(
                    Code::NotFound,
                    "the photo is not in the album any more",
                    "\0/trash lists what was removed",
                )
            };
            let photo = photo_of(node, album, picture).ok_or_else(gone)?;

            // An edit that came during the vote may have moved the picture to the trash.
            let in_trash =
                || album.gone().iter().find(|view| view.image.hash == picture).map(view_of_removed);
            let base =
                album.images_of_blob(&picture).into_iter().next().or_else(in_trash).ok_or_else(gone)?;
            let was_shown =
                picture == photo.image.hash || album.was_made_to_show(&photo.image.hash, &base.image);

            let mut job = Planner::new(node, album, wish).job(&photo, base)?;
            if was_shown {
                (job.began_from, job.known_choices) = (picture, vec![picture]);
            }
            Ok::<_, Failure>(job)
        };
        let job = node.read_snapshot(make_job).await??;
        let name = job.name.clone();

        let editing = Editing {
            album: id,
            kind,
            attention,
            overruling,
            new_name,
            made_before,
            in_sight: Default::default(),
        };
        let report = editing.carry_out(node, vec![job], report, progress_sender).await?;

        let command = report.command.clone();
        Ok((reply_for_one(node, id, name, report).await?, command))
    }
}
