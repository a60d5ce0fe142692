//! Runs ffmpeg and ffprobe, no more at once than there are cores.

use std::io::{self, ErrorKind};
use std::num::NonZero;
use std::path::Path;
use std::process::Stdio;
use std::sync::LazyLock;
use std::time::Duration;

use messages::{Code, Failure};
use tokio::io::AsyncReadExt as _;
use tokio::process::Command;
use tokio::sync::{Semaphore, SemaphorePermit};
use video::{Track, file_argument, reading_program};

use node::common::blocking;

/// Ends a program that hangs. Work is limited by processor time instead, since on a busy machine the clock says nothing of it.
pub(super) const WAIT_MAX: Duration = Duration::from_secs(600);
/// Most bytes that are taken from a program: twice a PNG of 1024×1024 that cannot be compressed.
const OUTPUT_BYTES_MAX: u64 = 8 << 20;

static TURNS: LazyLock<Semaphore> =
    LazyLock::new(|| Semaphore::new(std::thread::available_parallelism().map_or(1, NonZero::get)));

/// The right to run one ffmpeg or ffprobe at a time. A process has one for each core.
pub struct Turn {
    _permit: SemaphorePermit<'static>,
}

impl Turn {
    pub async fn wait() -> Turn {
        Turn { _permit: TURNS.acquire().await.expect("it is never closed") }
    }

    pub(super) async fn probe(&self, path: &Path, format: &str) -> Track {
        let mut ffprobe = Command::from(reading_program("ffprobe"));
        ffprobe.args(["-f", format]).args(Track::PROBE_ARGUMENTS).arg(file_argument(path));
        let answer = self.output_of(&mut ffprobe).await.ok().flatten();
        answer.and_then(|bytes| String::from_utf8(bytes).ok()).map(Track::from_answer).unwrap_or_default()
    }

    /// What a program writes; `None` if it reports a failure. Dropping the future ends it.
    pub(super) async fn output_of(&self, command: &mut Command) -> Result<Option<Vec<u8>>, Failure> {
        self.output_within(command, OUTPUT_BYTES_MAX).await
    }

    /// The same for a program that may write `bytes_max` bytes, if that is more than usual.
    pub(super) async fn output_within(
        &self,
        command: &mut Command,
        bytes_max: u64,
    ) -> Result<Option<Vec<u8>>, Failure> {
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).kill_on_drop(true);
        let read = async {
            let mut child = platform::process::start_tied_async(command)?;
            let _watch = child.id().map(video::watch).transpose()?;
            let mut output = Vec::new();
            // If it wants to write more than is taken, the closed pipe ends it.
            if let Some(pipe) = child.stdout.take() {
                pipe.take(bytes_max.max(OUTPUT_BYTES_MAX)).read_to_end(&mut output).await?;
            }
            io::Result::Ok(child.wait().await?.success().then_some(output))
        };
        tokio::time::timeout(WAIT_MAX, read).await.map_err(|_| took_too_long())?.map_err(|error| match error
            .kind()
        {
            ErrorKind::NotFound => Failure::new(Code::NotFound, "ffmpeg is not installed", "install ffmpeg"),
            _ => Failure::new(Code::Internal, format!("cannot run ffmpeg: {error}"), ""),
        })
    }

    /// Why ffmpeg has failed: it lacks the track's decoder, or `otherwise`.
    pub(super) async fn explain(&self, track: &Track, otherwise: &str) -> Failure {
        let track = track.clone();
        let missing = blocking(move || video::missing_decoder(&track)).await;
        missing.unwrap_or_else(|| Failure::new(Code::NotAnImage, otherwise, "see whether the video plays"))
    }
}

/// ffmpeg with the first track of pictures of a file as its input.
pub(super) fn ffmpeg_reading(path: &Path, format: &str) -> Command {
    let mut ffmpeg = Command::from(reading_program("ffmpeg"));
    // Threads that share a frame, since each that has its own takes the memory for it.
    ffmpeg.args(["-nostdin", "-v", "quiet", "-protocol_whitelist", "file", "-thread_type", "slice"]);
    ffmpeg.args(["-f", format, "-i"]).arg(file_argument(path)).args(["-map", "0:v:0"]);
    ffmpeg
}

pub(super) fn took_too_long() -> Failure {
    Failure::new(Code::TooLarge, "ffmpeg took too long for this video", "choose a smaller video")
}
