//! Has ffmpeg convert a song to FLAC if the crate `sound` cannot read it, as with Opus, WebM or HE-AAC. Both the command
//! `separate` and the workers try that before they refuse a file.

use std::fs::File;
use std::io::Seek as _;
use std::os::unix::fs::FileExt as _;
use std::process::Stdio;
use std::time::Duration;

use messages::Code;
use tokio::io::AsyncReadExt as _;
use tokio::process::ChildStderr;

use crate::error::{self, Error, Result};

/// The first bytes of a WebM or Matroska file.
pub(crate) const MATROSKA_MAGIC: [u8; 4] = [0x1a, 0x45, 0xdf, 0xa3];
/// The formats that ffmpeg may take a file for. None of them is a playlist, which could name other files on this machine.
const FORMATS: &str = "aac,ac3,aiff,amr,ape,asf,caf,matroska,mov,ogg,wav,wv";
/// A second more than the longest song, so that a longer one is refused and not shortened.
const LENGTH_MAX: &str = "12:00:01";
/// How much of ffmpeg's error messages is kept, in bytes.
const MESSAGES_BYTES_MAX: u64 = 16 << 10;
/// How long ffmpeg may take.
const TIMEOUT: Duration = Duration::from_secs(3_600);

/// Fails for a file that the built-in readers must not even try. They search an unknown file for the start of an MP3 frame, and
/// might find something like one.
pub(crate) fn check_container(song: &File) -> Result<()> {
    let mut start = [0; 4];
    if song.read_exact_at(&mut start, 0).is_ok() && start == MATROSKA_MAGIC {
        return Err(
            sound::Error::NotAudio("the sound of this WebM or Matroska file cannot be read".into()).into()
        );
    }
    Ok(())
}

/// Writes the song into the empty file `flac`, and rewinds that. `refusal` says why the built-in readers cannot read the song. It
/// is returned if ffmpeg cannot either. Dropping this ends ffmpeg.
pub(crate) async fn convert(mut song: File, mut flac: &File, mut refusal: Error) -> Result<()> {
    if refusal.0.code != Code::Damaged {
        return Err(refusal);
    }
    if !platform::process::is_installed("ffmpeg") {
        refusal.0.message += "; ffmpeg reads more formats, but is not installed";
        return Err(refusal);
    }

    // As a file, unlike as a pipe, standard input lets ffmpeg jump to an index at the end.
    song.rewind()?;
    let mut command = tokio::process::Command::from(video::reading_program("ffmpeg"));
    command.args(["-nostdin", "-v", "error", "-timelimit", &TIMEOUT.as_secs().to_string()]);
    command.args(["-protocol_whitelist", "file", "-format_whitelist", FORMATS, "-i", "file:/dev/stdin"]);
    command.args(["-map", "0:a:0", "-t", LENGTH_MAX, "-ac", "2", "-ar", &sound::RATE.to_string()]);
    command.args(["-sample_fmt", "s16", "-f", "flac", "pipe:1"]);
    command.stdin(song).stdout(flac.try_clone()?).stderr(Stdio::piped());

    // Ctrl-C reaches only this program, which then ends ffmpeg.
    let mut ffmpeg = platform::process::start_tied_async(command.kill_on_drop(true))?;
    let _memory_watch = ffmpeg.id().map(video::watch).transpose()?;

    let messages = first_messages(ffmpeg.stderr.take());
    let ending = async { tokio::join!(ffmpeg.wait(), messages) };
    let Ok((status, messages)) = tokio::time::timeout(TIMEOUT, ending).await else {
        return Err(error::new(
            Code::TooLarge,
            "ffmpeg took too long for this song",
            "convert it to FLAC first",
        ));
    };
    if !status?.success() {
        if messages.contains("matches no streams") {
            return Err(error::new(
                Code::Damaged,
                "this file has no sound",
                "choose a song, or a video with sound",
            ));
        }

        refusal.0.message += "; ffmpeg could not convert it either";
        return Err(refusal);
    }
    Ok(flac.rewind()?)
}

/// Reads the pipe to its end, so that ffmpeg never waits for it, and returns the beginning.
async fn first_messages(pipe: Option<ChildStderr>) -> String {
    let Some(mut pipe) = pipe else { return String::new() };

    let mut beginning = Vec::new();
    let _ = (&mut pipe).take(MESSAGES_BYTES_MAX).read_to_end(&mut beginning).await;
    let _ = tokio::io::copy(&mut pipe, &mut tokio::io::sink()).await;
    String::from_utf8_lossy(&beginning).into_owned()
}
