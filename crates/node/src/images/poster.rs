//! Makes previews of films, AVIF and JPEG XL, and clips of films, with the program `ffmpeg`, if that is installed: calotype
//! decodes none of them.

use std::io::{self, ErrorKind};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use codec::UndecodedMedia;
use decoder::Decoder;
use messages::{Code, Failure};
use platform::process::MemoryWatch;
use tokio::io::AsyncReadExt as _;
use tokio::process::{Child, Command};
use video::{Track, file_argument, reading_program};

/// Longest time that ffmpeg or ffprobe may take for one file.
const FFMPEG_TIMEOUT: Duration = Duration::from_secs(15);
/// Most bytes that are taken from them: twice a PNG of 1024×1024 that cannot be compressed.
const OUTPUT_BYTES_MAX: u64 = 8 << 20;
/// Of the first 25 frames this filter takes the one that is most like the others, as many films begin in black. It keeps all 25 in
/// memory, so they are made as small as a preview before.
const FRAME_CHOICE: &str = "thumbnail=25";
/// Longest time that ffmpeg may take for a clip.
const CLIP_TIMEOUT: Duration = Duration::from_secs(120);
/// Longest clip, in seconds. The rest of the film is left out.
const CLIP_SECONDS_MAX: &str = "20";
/// Clips have 12.5 frames a second, and at most 480 pixels a side. Such a clip soon reaches the other members, and a painted version
/// of it stays below the largest file that an album takes.
const CLIP_RATE: &str = "fps=12.5";
const CLIP_SIDE_MAX: u32 = 480;

/// What ffmpeg tells of a file. A part is `None` if ffmpeg is missing, or does not give it in time.
pub struct Poster {
    /// The small JPEG that stands for the file.
    pub preview: Option<Vec<u8>>,
    /// Width and height of its pictures.
    pub size: Option<(u32, u32)>,
}

pub async fn make_poster(decoder: &Decoder, path: &Path, kind: UndecodedMedia) -> Poster {
    let format = video::format_name(kind);
    let track = probe(path, format).await;
    let filters = format!("{},{FRAME_CHOICE}", track.filters("null", Some(codec::PREVIEW_SIDE_MAX)));
    let mut ffmpeg = Command::from(reading_program("ffmpeg"));
    ffmpeg
        // Threads that share a frame, since each that has its own takes the memory for it.
        .args(["-nostdin", "-v", "quiet", "-thread_type", "slice", "-f", format, "-i"])
        .arg(file_argument(path))
        .args(["-map", "0:v:0", "-frames:v", "1", "-vf", &filters, "-f", "image2pipe", "-c:v", "png", "-"]);
    let preview = match output_of(&mut ffmpeg).await {
        // The result of ffmpeg is not trusted more than any other file.
        Some(picture) => decoder.check_with_preview(&picture).await.ok().and_then(|checked| checked.preview),
        None => None,
    };
    Poster { preview, size: track.size() }
}

async fn probe(path: &Path, format: &str) -> Track {
    let mut ffprobe = Command::from(reading_program("ffprobe"));
    ffprobe.args(["-f", format]).args(Track::PROBE_ARGUMENTS).arg(file_argument(path));
    let answer = output_of(&mut ffprobe).await.and_then(|bytes| String::from_utf8(bytes).ok());
    answer.map(Track::from_answer).unwrap_or_default()
}

/// Starts ffmpeg or ffprobe, with a limit on its memory. Dropping the child ends it.
fn start(command: &mut Command) -> io::Result<(Child, Option<MemoryWatch>)> {
    let child = command.kill_on_drop(true).spawn()?;
    platform::process::end_with_this_process(child.id());
    let watch = child.id().map(video::watch).transpose()?;
    Ok((child, watch))
}

/// What a program writes; `None` if that is nothing, or if it fails or takes too long.
async fn output_of(command: &mut Command) -> Option<Vec<u8>> {
    let command = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
    let (mut child, _watch) = start(command).ok()?;
    let read = async {
        let mut output = Vec::new();
        child.stdout.take()?.take(OUTPUT_BYTES_MAX).read_to_end(&mut output).await.ok()?;
        // If it wants to write more than is taken, the closed pipe ends it.
        let ended = child.wait().await.ok()?;
        (ended.success() && !output.is_empty()).then_some(output)
    };
    tokio::time::timeout(FFMPEG_TIMEOUT, read).await.ok()?
}

/// Makes a clip of the film at `film`: an animated WebP without sound, at `clip`.
pub async fn make_clip(film: &Path, clip: &Path) -> Result<(), Failure> {
    let head = decoder::explain::read_head(film).unwrap_or_default();
    let format = video::video_format(&head).unwrap_or("mov");
    let filters = probe(film, format).await.filters(CLIP_RATE, Some(CLIP_SIDE_MAX));
    let mut ffmpeg = Command::from(reading_program("ffmpeg"));
    ffmpeg
        .args(["-nostdin", "-v", "quiet", "-f", format, "-i"])
        .arg(file_argument(film))
        .args(["-map", "0:v:0", "-t", CLIP_SECONDS_MAX, "-vf", &filters])
        .args(["-c:v", "libwebp_anim", "-quality", "85", "-loop", "0", "-f", "webp"])
        .arg(file_argument(clip))
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null());
    let ended = async {
        let (mut child, _watch) = start(&mut ffmpeg)?;
        child.wait().await
    };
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
