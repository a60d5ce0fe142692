//! Videos on the stage, where members vote on a style for one image (`/stage open`). The machine of the member who opens a
//! video makes a clip of it, a short animated WebP, and adds that to the album. So all members see and filter the same
//! frames, and no other machine needs `ffmpeg`.

use codec::UndecodedMedia;
use crdt::fact::Image;
use decoder::explain::ExplainedError as _;
use filters::FilterError;
use messages::Progress;
use node::import::{Import, ImportedFile};
use node::poster;

use crate::images::adding::{IfKnown, add_images, require_right_to_add};
use crate::images::files::{lend_copy, with_fitting_ending};
use crate::images::importing::import_all;
use crate::prelude::*;

pub fn is_video(image: &Image) -> bool {
    let media = image.shape.as_ref().and_then(|shape| UndecodedMedia::from_mime(&shape.media));
    media.is_some_and(UndecodedMedia::is_film)
}

/// Adds a clip of a video to the album, and returns the clip's hash and name. What the album has already is not added twice.
pub async fn add_clip(
    node: &Handle,
    id: AlbumId,
    video: Image,
    progress_sender: &ProgressSender,
) -> Result<(BlobHash, String)> {
    require_right_to_add(node, Some(id.hex())).await?;
    let _ = progress_sender.try_send(Progress::new("making a clip of the video", 0, 1, "nothing"));
    let video_path = lend_copy(node, &video.name, video.hash, Some(progress_sender)).await?;
    // The folder is deleted when this function returns.
    let folder = tempfile::tempdir().map_err(|error| {
        let message = format!("cannot make a folder for the clip: {error}");
        Failure::new(
            Code::Denied,
            message,
            format!("check the folder for temporary files ({})", platform::dirs::TEMP_VARIABLE),
        )
    })?;
    let clip_path = folder.path().join(with_fitting_ending(&video.name, &["webp"]));
    tokio::select! {
        made = poster::make_clip(&video_path, &clip_path) => made?,
        () = progress_sender.closed() => return Err(FilterError::Cancelled.failure()),
    }
    let (name, strip_gps) = (None, false);
    let import = Import::new(node, id, name, strip_gps);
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
