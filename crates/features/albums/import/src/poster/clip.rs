//! Makes the clip that stands for a film on the stage: an animated WebP without sound.

use std::fs::File;
use std::path::Path;

use codec::clip::WebpWriter;
use codec::{ClipError, ClipWriter as _};
use decoder::explain::ExplainedError as _;
use messages::Failure;
use tokio_util::sync::CancellationToken;
use versions::VersionError;
use versions::clip::Frames as _;
use video::{VideoReader, file_argument};

use super::running::{Turn, WAIT_MAX, ffmpeg_reading, took_too_long};
use node::common::blocking;

/// Processor time that ffmpeg may take, in seconds.
const CPU_SECONDS_MAX: &str = "900";
/// Longest clip, in seconds. The rest of the film is left out.
const SECONDS_MAX: &str = "20";
/// Clips have 12.5 frames a second, and at most 480 pixels a side. Such a clip soon reaches the other members, and a painted version
/// of it stays below the largest file that an album takes.
const FRAME_MS: u64 = 80;
const SIDE_MAX: u32 = 480;
/// This is preferred, since our own encoder is lossless and so makes larger files.
const LIBWEBP: [&str; 4] = ["-c:v", "libwebp_anim", "-quality", "85"];

/// Makes a clip of the film at `film`, at `clip`. Dropping the future ends the work.
pub async fn make_clip(film: &Path, clip: &Path) -> Result<(), Failure> {
    let head = decoder::explain::read_head(film).unwrap_or_default();
    let (turn, format) = (Turn::wait().await, video::video_format(&head).unwrap_or("mov"));
    let has_libwebp = blocking(|| video::can_encode(&LIBWEBP)).await?;
    let track = turn.probe(film, format).await;
    let filters = track.filters(&format!("fps=1000/{FRAME_MS}"), Some(SIDE_MAX));
    let arguments = ["-timelimit", CPU_SECONDS_MAX, "-t", SECONDS_MAX, "-vf", &filters];
    if !has_libwebp {
        let frames = VideoReader::with_arguments(film, format, &arguments, FRAME_MS)?;
        let (clip, stop) = (clip.to_owned(), CancellationToken::new());
        let _stop_when_dropped = stop.clone().drop_guard();
        let writing =
            blocking(move || write_losslessly(frames, &clip, &stop).map_err(|error| error.failure()));
        return tokio::time::timeout(WAIT_MAX, writing).await.map_err(|_| took_too_long())?;
    }
    let mut ffmpeg = ffmpeg_reading(film, format);
    ffmpeg.args(arguments).args(LIBWEBP).args(["-loop", "0", "-f", "webp"]).arg(file_argument(clip));
    match turn.output_of(&mut ffmpeg).await? {
        Some(_) => Ok(()),
        None => Err(turn.explain(&track, "ffmpeg cannot make a clip of this video").await),
    }
}

fn write_losslessly(
    mut frames: VideoReader,
    clip: &Path,
    stop: &CancellationToken,
) -> Result<(), VersionError> {
    let file = File::create(clip).map_err(ClipError::from)?;
    let mut writer = WebpWriter::new(file, None, codec::Metadata::default());
    while let Some((frame, frame_ms)) = frames.next()?.filter(|_| !stop.is_cancelled()) {
        writer.add(frame, frame_ms)?;
    }
    Ok(writer.finish()?)
}
