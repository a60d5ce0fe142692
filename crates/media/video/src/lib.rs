//! Reads and writes videos for `calotype apply`, the gallery and the lab, with the programs `ffmpeg` and `ffprobe` if they are installed: calotype itself
//! decodes no video. [`VideoReader`] gets frames from ffmpeg through a pipe, and [`VideoWriter`] sends frames to it. This file has
//! what both need: the child process, and safe ways to name a file and its format to it. [`Track`] says how frames get their right look.

#![cfg_attr(test, allow(clippy::unwrap_used))]
#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]

mod abilities;
mod avif_grid;
mod bare_copy;
mod frame_times;
mod matroska;
mod origin;
mod playing_copy;
mod raw_preview;
mod reader;
mod sound_track;
mod stream_copy;
mod track;
mod writer;

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, ErrorKind, Read as _, Seek as _};
use std::path::Path;
use std::process::{Child, Command};

use codec::UndecodedMedia;
use messages::{Code, Failure};
use platform::process::MemoryWatch;

pub use abilities::{can_encode, h264_encoder, missing_decoder};
pub use avif_grid::AvifGrid;
pub use origin::FilmOrigin;
pub use playing_copy::make_playing_copy;
pub use raw_preview::RawPreview;
pub use reader::{VideoReader, first_frame};
pub use stream_copy::copy_streams;
pub use track::Track;
pub use writer::{SoundSource, VideoWriter};

type Result<T> = std::result::Result<T, Failure>;

/// Longest error message of ffmpeg that is shown, in characters.
const MESSAGE_MAX: usize = 300;
/// Most bytes of ffprobe's answer or of ffmpeg's messages that are read.
const TEXT_BYTES_MAX: u64 = 1 << 16;
/// Most memory of one ffmpeg or ffprobe. A frame of 8K with 10 bits has 0.1 GB; a decoder keeps up to 16 of them to refer
/// to, and one for each of its 16 threads at most.
const MEMORY_BYTES_MAX: u64 = 4 << 30;
const TOO_MUCH_MEMORY: &str = "ffmpeg needs more than 4 GiB of memory for this video";

/// Whether both programs can be found. They are not started, which takes a tenth of a second each.
pub fn is_installed() -> bool {
    ["ffmpeg", "ffprobe"].into_iter().all(platform::process::is_installed)
}

/// ffmpeg's name for the format of a video, from the first bytes of the file; `None` if the file is no video.
///
/// ffmpeg must be told the format. Otherwise it might take the file for a list of other files, and open those.
pub fn video_format(head: &[u8]) -> Option<&'static str> {
    UndecodedMedia::sniff(head).filter(|kind| kind.is_film()).map(format_name)
}

/// ffmpeg's name for the format of a type of file.
pub fn format_name(kind: UndecodedMedia) -> &'static str {
    match kind {
        UndecodedMedia::Mp4 | UndecodedMedia::Mov | UndecodedMedia::Avif => "mov",
        UndecodedMedia::JpegXl => "jpegxl_pipe",
        UndecodedMedia::Avi => "avi",
        UndecodedMedia::Matroska | UndecodedMedia::Webm => "matroska",
        UndecodedMedia::Mts => "mpegts",
        UndecodedMedia::Mpeg => "mpeg",
        UndecodedMedia::Wmv => "asf",
        UndecodedMedia::Flv => "flv",
        UndecodedMedia::Dv => "dv",
    }
}

/// `ffmpeg` or `ffprobe`, to read a file that may be hostile. It gets no block of memory above 512 MiB; [`watch`] limits their sum.
pub fn reading_program(name: &str) -> Command {
    let mut program = platform::process::installed_program(name);
    program.args(["-max_alloc", "536870912"]);
    program
}

/// Has a started ffmpeg or ffprobe killed if it takes too much memory. Keep the result until it has ended.
pub fn watch(child_id: u32) -> io::Result<MemoryWatch> {
    MemoryWatch::start(child_id, MEMORY_BYTES_MAX)
}

/// A path as ffmpeg takes it. With `file:` in front, a name that begins with `-` or contains `:` still means a file.
pub fn file_argument(path: &Path) -> OsString {
    let mut name = OsString::from("file:");
    name.push(path);
    name
}

/// A running ffmpeg or ffprobe, and the file that gets its error messages. Dropping it ends the process.
struct FfmpegProcess {
    child: platform::process::Tied<Child>,
    messages: File,
    watch: Option<MemoryWatch>,
}

impl FfmpegProcess {
    fn start(command: &mut Command) -> Result<FfmpegProcess> {
        let mut process = FfmpegProcess::start_unwatched(command)?;
        process.watch = Some(watch(process.child.id()).map_err(start_failure)?);
        Ok(process)
    }

    fn start_unwatched(command: &mut Command) -> Result<FfmpegProcess> {
        let messages = tempfile::tempfile().map_err(start_failure)?;
        let stderr = messages.try_clone().map_err(start_failure)?;
        // Ctrl-C at the terminal reaches only calotype, which then ends ffmpeg.
        platform::process::shield_from_terminal(command);
        let child = platform::process::start_tied(command.stderr(stderr)).map_err(start_failure)?;
        Ok(FfmpegProcess { child, messages, watch: None })
    }

    /// Waits until the process ends. If it failed, the inner error is the last line of its error messages.
    fn wait(&mut self) -> io::Result<std::result::Result<(), String>> {
        let status = self.child.wait()?;
        let watch = self.watch.take();
        if status.success() {
            return Ok(Ok(()));
        }
        if watch.is_some_and(|watch| watch.has_killed()) {
            return Ok(Err(TOO_MUCH_MEMORY.to_owned()));
        }
        let mut messages = Vec::new();
        self.messages.rewind()?;
        (&self.messages).take(TEXT_BYTES_MAX).read_to_end(&mut messages)?;
        let messages = String::from_utf8_lossy(&messages);
        let last_line = messages.lines().rfind(|line| !line.trim().is_empty()).unwrap_or("no reason given");
        Ok(Err(last_line.chars().filter(|c| !c.is_control()).take(MESSAGE_MAX).collect()))
    }
}

impl Drop for FfmpegProcess {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn start_failure(error: io::Error) -> Failure {
    match error.kind() {
        ErrorKind::NotFound => Failure::new(
            Code::NotFound,
            "ffmpeg is not installed, but videos need it",
            "install ffmpeg, or use .gif or .webp files",
        ),
        _ => Failure::new(Code::Internal, format!("cannot start ffmpeg: {error}"), ""),
    }
}
