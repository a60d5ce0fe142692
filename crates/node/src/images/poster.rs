//! Makes previews of films, AVIF and JPEG XL, and clips of films, with the program `ffmpeg`, if that is installed: calotype
//! decodes none of them.

use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use codec::UndecodedMedia;
use decoder::Decoder;
use messages::{Code, Failure};
use tokio::io::AsyncReadExt as _;
use tokio::process::Command;

/// Longest time that ffmpeg may take for one file.
const FFMPEG_TIMEOUT: Duration = Duration::from_secs(15);
/// Largest picture that is taken from ffmpeg, in bytes: twice a PNG of 1024×1024 that cannot be compressed.
const PICTURE_BYTES_MAX: u64 = 8 << 20;
/// The filter for ffmpeg. Of the first 25 frames it takes the one that is most like the others, as many films begin in
/// black. It keeps all 25 in memory, so they are made no wider than a preview before.
const FRAME_FILTER: &str = "scale='min(512,iw)':-2,thumbnail=25";
/// Longest time that ffmpeg may take for a clip.
const CLIP_TIMEOUT: Duration = Duration::from_secs(120);
/// Longest clip, in seconds. The rest of the film is left out.
const CLIP_SECONDS_MAX: &str = "20";
/// The filter for clips: 12.5 frames a second, at most 480 pixels a side. Such a clip soon reaches the other members, and a
/// painted version of it stays below the largest file that an album takes.
const CLIP_FILTER: &str = "fps=12.5,scale='min(480,iw)':'min(480,ih)':force_original_aspect_ratio=decrease";

/// The small JPEG that stands for the file at `path`; `None` if ffmpeg is missing or makes none in time.
pub async fn make_preview(decoder: &Decoder, path: &Path, kind: UndecodedMedia) -> Option<Vec<u8>> {
    let picture = tokio::time::timeout(FFMPEG_TIMEOUT, take_frame(path, kind)).await.ok()??;
    // The result of ffmpeg is not trusted more than any other file.
    decoder.check_with_preview(&picture).await.ok()?.preview
}

async fn take_frame(path: &Path, kind: UndecodedMedia) -> Option<Vec<u8>> {
    // ffmpeg is told the format. Otherwise it might take the file for a list of other files, and open those. `mov` is
    // its name for the format of MP4, MOV and AVIF.
    let form = if kind == UndecodedMedia::JpegXl { "jpegxl_pipe" } else { "mov" };
    let mut child = Command::new("ffmpeg")
        // Threads that share a frame, since each that has its own takes the memory for it.
        .args(["-nostdin", "-v", "quiet", "-thread_type", "slice", "-f", form, "-i"])
        .arg(file_argument(path))
        .args(["-an", "-frames:v", "1", "-vf", FRAME_FILTER, "-f", "image2pipe", "-c:v", "png", "-"])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn()
        .ok()?;
    let mut picture = Vec::new();
    child.stdout.take()?.take(PICTURE_BYTES_MAX).read_to_end(&mut picture).await.ok()?;
    // If ffmpeg wants to write more than is taken, the closed pipe ends it.
    let ended = child.wait().await.ok()?;
    (ended.success() && !picture.is_empty()).then_some(picture)
}

/// A path as ffmpeg takes it. With `file:` in front, a name that begins with `-` or contains `:` still means a file.
fn file_argument(path: &Path) -> OsString {
    let mut name = OsString::from("file:");
    name.push(path);
    name
}

/// Makes a clip of the film at `film`, an MP4 or MOV: an animated WebP without sound, at `clip`.
pub async fn make_clip(film: &Path, clip: &Path) -> Result<(), Failure> {
    let ended = Command::new("ffmpeg")
        .args(["-nostdin", "-v", "quiet", "-f", "mov", "-i"])
        .arg(file_argument(film))
        .args(["-an", "-t", CLIP_SECONDS_MAX, "-vf", CLIP_FILTER])
        .args(["-c:v", "libwebp_anim", "-quality", "85", "-loop", "0", "-f", "webp"])
        .arg(file_argument(clip))
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .status();
    let (code, message, hint) = match tokio::time::timeout(CLIP_TIMEOUT, ended).await {
        Ok(Ok(status)) if status.success() => return Ok(()),
        Ok(Err(error)) if error.kind() == ErrorKind::NotFound => (
            Code::NotFound,
            "ffmpeg is not installed, but videos need it",
            "install ffmpeg, or choose a GIF or an animated WebP",
        ),
        Ok(_) => (
            Code::NotAnImage,
            "ffmpeg cannot make a clip of this video",
            "see whether the video plays, and whether ffmpeg -encoders lists libwebp_anim",
        ),
        Err(_) => (Code::TooLarge, "ffmpeg took too long for this video", "choose a smaller video"),
    };
    Err(Failure::new(code, message, hint))
}
