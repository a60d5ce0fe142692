//! Makes a version of an album's video: an MP4 with the video's sound, date and place, as `calotype apply` writes it.
//!
//! ffmpeg decodes and encodes it, and its builds give different pixels. So nobody can verify such a version.

use std::fs::File;
use std::ops::ControlFlow;
use std::path::Path;

use codec::UndecodedMedia;
use crdt::fact::{Image, Preview, Shape, Version};
use crdt::id::Digest;
use decoder::explain::ExplainedError as _;
use filters::{ClipFilter, Recipe};
use store::BlobError;
use versions::clip::FilteredClip;
use video::{FilmOrigin, SoundSource, VideoReader, VideoWriter};

use super::storing::version_name;
use super::unless_stopped;
use albums_commands::images::files::{lend_copy, temporary_folder};
use commands_core::prelude::*;

/// Stands in an entry for the code that decoded and encoded the frames. No calotype has such code, so none tries to verify it.
pub(crate) const VIDEO_CODER: &str = "ffmpeg";

/// `None` if the image is no video.
pub(crate) fn video_kind(image: &Image) -> Option<UndecodedMedia> {
    let kind = UndecodedMedia::from_mime(&image.shape.as_ref()?.media)?;
    kind.is_film().then_some(kind)
}

/// As [`super::make_version`], for a video of this kind.
pub(super) async fn make(
    node: &Handle,
    source: &Image,
    kind: UndecodedMedia,
    recipe: Recipe,
    progress_sender: &ProgressSender,
    mut on_progress: impl FnMut(u64, u64) -> ControlFlow<()> + Send + 'static,
) -> Result<Option<Image>> {
    if !video::is_installed() {
        let message = format!("{} is a video, and filtering it needs ffmpeg", source.name);
        return Err(Failure::new(Code::NotAnImage, message, "install ffmpeg"));
    }

    let video = lend_copy(node, &source.name, source.hash, Some(progress_sender)).await?;
    let blobs = node.blobs.clone();
    let source = source.clone();

    blocking(move || {
        let folder = temporary_folder()?;
        let result = folder.path().join("filtered.mp4");
        let sound = SoundSource { video, format: video::format_name(kind) };

        let clip = filter(sound, &recipe, &result, &mut on_progress)?;
        clip.map(|clip| store(&blobs, &source, &recipe, &clip, &result)).transpose()
    })
    .await
}

/// Writes the filtered video to `result`. `None` if the work was stopped.
fn filter(
    source: SoundSource,
    recipe: &Recipe,
    result: &Path,
    on_progress: &mut dyn FnMut(u64, u64) -> ControlFlow<()>,
) -> Result<Option<FilteredClip>> {
    let (mut frames, info) = VideoReader::open(&source.video, source.format)?;
    let origin = FilmOrigin::read(&source.video);
    let mut writer = VideoWriter::with_origin(result, Some(source), &origin)?;

    // A video may have more frames than its header says.
    let mut report = |done: u64, _| on_progress(done, info.frames.max(done));
    let mut clip_filter = ClipFilter::new(recipe.clone());

    unless_stopped(deflicker::write_filtered(&mut frames, recipe, &mut clip_filter, &mut writer, &mut report))
}

/// Stores the file and its preview, and returns the entry. The file may be too large to be read into memory.
fn store(
    blobs: &store::Blobs,
    source: &Image,
    recipe: &Recipe,
    clip: &FilteredClip,
    path: &Path,
) -> Result<Image> {
    let read_failure = |source| BlobError::Io { path: path.to_owned(), source }.failure();
    let mut file = File::open(path).map_err(read_failure)?;
    let size = file.metadata().map_err(read_failure)?.len();

    let staged = blobs.stage(&mut file, path, size).map_err(|error| error.failure())?;
    let stored = blobs.store_staged(staged).map_err(|error| error.failure())?;

    let preview = codec::preview_with_profile(&clip.first_frame, codec::PREVIEW_SIDE_MAX, None);
    let preview = preview.map_err(|error| error.failure())?;
    let preview = blobs.import(&preview).map_err(|error| error.failure())?;

    Ok(Image {
        name: version_name(&source.name, &recipe.to_string(), "mp4"),
        hash: BlobHash(stored.hash),
        size: stored.size,
        at: clock_ms(),
        // The encoder makes both sides even.
        shape: Some(Shape {
            media: UndecodedMedia::Mp4.mime().into(),
            width: clip.width.next_multiple_of(2),
            height: clip.height.next_multiple_of(2),
        }),
        taken: source.taken.clone(),
        damaged: source.damaged,
        preview: Some(Preview { hash: BlobHash(preview.hash), size: preview.size }),
        version: Some(Box::new(Version {
            source: source.hash,
            recipe: recipe.to_string(),
            pixel_engine: format!("{VIDEO_CODER}/{}", filters::PIXEL_ENGINE),
            encoder: VIDEO_CODER.to_owned(),
            pixels: Digest(clip.pixels),
        })),
    })
}
