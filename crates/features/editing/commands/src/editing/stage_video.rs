//! Videos on the stage, where members vote on a style for one image (`/stage open`). The machine of the member who opens a
//! video makes a clip of it, a short animated WebP, and adds that to the album. So all members see and filter the same
//! frames, and no other machine needs `ffmpeg`.
//!
//! A painting style would turn the camera's noise into flicker. So the clip is steadied for it, as by `calotype apply`.

use album_import::poster;
use album_import::{Import, ImportedFile};
use codec::Media;
use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use filters::{FilterError, Recipe};
use messages::Progress;
use node::together::load_background;

use crate::editing::versions::{open_clip, progress_reporter, read_image_bytes, store_version, video_kind};
use albums_commands::images::adding::{IfKnown, add_images, require_right_to_add};
use albums_commands::images::files::{lend_copy, temporary_folder, with_fitting_ending};
use albums_commands::images::importing::import_all;
use commands_core::prelude::*;

pub fn is_video(image: &Image) -> bool {
    video_kind(image).is_some()
}

/// Adds a clip of a video to the album, and returns the clip's hash and name. What the album has already is not added twice.
pub(crate) async fn add_clip(
    node: &Handle,
    id: AlbumId,
    video: Image,
    progress_sender: &ProgressSender,
) -> Result<(BlobHash, String)> {
    require_right_to_add(node, Some(id.into())).await?;
    let _ = progress_sender.try_send(Progress::new("making a clip of the video", 0, 1, "nothing"));
    let video_path = lend_copy(node, &video.name, video.hash, Some(progress_sender)).await?;
    // The folder is deleted when this function returns.
    let folder = temporary_folder()?;
    let clip_path = folder.path().join(with_fitting_ending(&video.name, &["webp"]));
    tokio::select! {
        made = poster::make_clip(&video_path, &clip_path) => made?,
        () = progress_sender.closed() => return Err(FilterError::Cancelled.failure()),
    }
    let (name, strip_gps) = (None, false);
    let import = Import::new(node, id, name, strip_gps).await;
    match import_all(import, vec![clip_path], progress_sender, node).await.pop() {
        Some(Ok(ImportedFile::New(file))) => {
            // Only the video tells when it was taken.
            let clip = Image { taken: video.taken, ..file.image };
            let (hash, name) = (clip.hash, clip.name.clone());
            add_images(node, id, vec![(video.name, clip)], IfKnown::LeaveOut).await?;
            Ok((hash, name))
        }
        Some(Ok(ImportedFile::Known(clip))) => Ok((clip.hash, clip.name)),
        Some(Err(failed)) => Err(Failure::new(failed.code, failed.message, failed.hint)),
        // This import has no unwanted files.
        None | Some(Ok(ImportedFile::Unwanted(..))) => Err(FilterError::Cancelled.failure()),
    }
}

/// Paints a clip with steadied frames, and stores the version. `None` if the source is no clip, or if the recipe does not paint.
pub(crate) async fn paint_clip(
    node: &Handle,
    id: AlbumId,
    source: &Image,
    recipe: &str,
    progress_sender: &ProgressSender,
) -> Result<Option<Image>> {
    let Some(recipe) = recipe.parse::<Recipe>().ok().filter(deflicker::is_painting) else {
        return Ok(None);
    };

    let media = source.shape.as_ref().and_then(|shape| Media::from_mime(&shape.media));
    if !matches!(media, Some(Media::Gif | Media::Webp)) {
        return Ok(None);
    }

    commands_core::common::transfers::require(node, source.hash, &source.name, progress_sender).await?;
    let file = read_image_bytes(node, source.hash).await?;
    let recipe = load_background(node, id, recipe).await?;

    let clip = open_clip(node, &file, progress_sender).await.map_err(|error| error.failure())?;
    let Some(clip) = clip.map(deflicker::steady_clip) else { return Ok(None) };

    let applied_recipe = recipe.clone();
    let mut on_progress = progress_reporter(progress_sender);
    let paint =
        move || versions::clip::make(codec::selftest::here(), clip, &applied_recipe, &mut on_progress);
    let version = blocking(paint).await.map_err(|error| error.failure())?;

    store_version(node, source, recipe.to_string(), version).await.map(Some)
}
