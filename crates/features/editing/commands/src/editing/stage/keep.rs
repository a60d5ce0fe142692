//! `stage keep`: makes the winner of a vote the edit of its photo. The picture of an algorithm or of a job service, and the clip of a
//! video, cannot be an edit, and are added as versions.
//!
//! If members who share their machines' work are making it already, this waits for them. Otherwise this machine makes it, as
//! `/filter` does. The picture of an algorithm has been in the album since it was proposed (`at_lab.rs`).

use crdt::ImageView;
use crdt::note::Field;
use decoder::explain::ExplainedError as _;
use filters::edit::has_hide;
use lab_client::AlgorithmCall;
use node::stage::{self, Refusal};

use super::{act_on_stage, explain_refusal, image_on_stage, open_show};
use crate::editing::algorithm_picture::find_picture;
use crate::editing::filter::winner::{self, Winner};
use crate::editing::filter::{Filter, FilterRemarks, FilteredImage, Overruling, add_version};
use crate::editing::stage_made::store_shared_result;
use crate::editing::stage_video::paint_clip;
use crate::editing::versions::upright::Wording;
use albums_commands::images::adding::{check_image_name, require_right_to_add};
use albums_commands::notes::writing::write_notes;
use commands_core::prelude::*;

/// Keeps the result, and tells the others on the stage. Returns the remarks of `filter`, and the id of the command that was written.
pub(super) async fn keep_result(
    node: &Handle,
    id: AlbumId,
    album_label: Option<AlbumLabel>,
    new_name: Option<String>,
    lab: Option<String>,
    overruling: Overruling,
    progress_sender: &ProgressSender,
) -> Result<(FilterRemarks, Option<String>)> {
    let find_source = move |node: &mut Node| {
        let show = open_show(node, id)?;
        let style = show.style.clone().ok_or_else(|| explain_refusal(Refusal::NoResult))?;
        Ok::<_, Failure>((show.image, style))
    };
    let (picture, recipe) = node.with(find_source).await??;
    require_right_to_add(node, album_label.clone()).await?;
    let new_name = new_name.as_deref().map(check_image_name).transpose()?;

    let find_photo =
        move |node: &Snapshot| Some(winner::photo_of(node, node.engine.album(&id)?, picture)?.image);
    let photo = node.read_snapshot(find_photo).await?;

    // A box counts only in an edit, so it is never left to a job service.
    let is_for_lab = AlgorithmCall::is_in(&recipe) || (lab.is_some() && !has_hide(&recipe));
    if let Some(photo) = photo.filter(|_| !is_for_lab) {
        // The members have worked on the picture of the stage, and an edit is made from the original.
        let mut made_before = None;
        if photo.hash == picture {
            made_before = Box::pin(paint_clip(node, id, &photo, &recipe, progress_sender)).await?;
            if made_before.is_none() {
                made_before = store_shared_result(node, id, &recipe, progress_sender).await?;
            }
        }

        let recipe = recipe.parse().map_err(|error: filters::RecipeError| error.failure())?;
        let winner = Winner { picture, recipe, new_name, overruling, made_before };
        let (reply, command) = Box::pin(winner.show(node, id, progress_sender)).await?;
        return announce(node, id, reply, command).await;
    }

    let ImageView { name, image: source, .. } = node.with(move |node| image_on_stage(node, id)).await??;
    if has_hide(&recipe) && !is_for_lab {
        return Err(winner::video_refusal(&name, true));
    }

    if AlgorithmCall::is_in(&recipe) {
        let Some(picture) = find_picture(node, id, source.hash, recipe.clone()).await? else {
            let message = format!("the picture of {} is not in the album", shorten(&recipe, RECIPE_COLUMNS));
            let hint = "whoever proposed it may be able to keep it; or propose it again";
            return Err(Failure::new(Code::Usage, message, hint));
        };
        Box::pin(keep_picture(node, id, picture, new_name)).await?;
        return Ok((FilterRemarks::default(), None));
    }

    // A job service makes no clips for an album, so a painted clip comes first.
    let mut made = Box::pin(paint_clip(node, id, &source, &recipe, progress_sender)).await?;
    if made.is_none() && lab.is_none() {
        made = store_shared_result(node, id, &recipe, progress_sender).await?;
    }
    let reply = match made {
        Some(version) => add_version(node, id, name, version, new_name).await?,
        None => {
            let (album, wording) = (album_label, Wording::Final);
            let filter = Filter { name, recipe, new_name, lab, together: false, wording }.in_album(album);
            filter.run(node, progress_sender).await?
        }
    };
    announce(node, id, reply, None).await
}

/// Tells the others on the stage which picture was kept.
async fn announce(
    node: &Handle,
    id: AlbumId,
    reply: FilteredImage,
    command: Option<String>,
) -> Result<(FilterRemarks, Option<String>)> {
    let FilteredImage { image: entry, new: is_new, remarks, .. } = reply;
    let image = entry.hash.0;
    // The name in the album itself. `entry.name` may have digits added that tell equal names apart on this device.
    let read_view = move |node: &mut Node| node.engine.album(&id)?.images_of_blob(&image).into_iter().next();
    let view = node.with(read_view).await?;
    // One version is one op, and a command is known by its first op.
    let command = command.or(view.as_ref().filter(|_| is_new).map(|view| view.id.header.hex()));
    let name = view.map_or(entry.name, |view| view.image.name);

    act_on_stage(node, id, stage::MemberAct::Keep { image, name }).await?;
    Ok((remarks, command))
}

/// Keeps a result that is in the album already.
async fn keep_picture(
    node: &Handle,
    id: AlbumId,
    picture: ImageView,
    new_name: Option<String>,
) -> Result<()> {
    let image = picture.image.hash;
    let name = new_name.unwrap_or_else(|| picture.image.name.clone());

    if name != picture.image.name {
        let name = name.clone();
        let renamed = write_notes(node, Some(id.into()), Field::Name, move |_, album, plan| {
            // The note that renames an entry refers to the name under which it was added.
            if let Some(Fact::Image(added)) = album.fact(&picture.id).map(|element| element.fact) {
                plan.write(&picture, &added.name, Some(name));
            }
            Ok(())
        });
        renamed.await?;
    }

    act_on_stage(node, id, stage::MemberAct::Keep { image, name }).await
}
