//! Makes a copy of a film that every browser plays: H.264 and AAC in an MP4 file with its index in front. It has none of the
//! film's metadata, so it does not tell where it was taken. Pictures that are such H.264 already are taken over as they are.
//! Only for those no ffmpeg is needed (`bare_copy`).

use std::io::{BufRead as _, BufReader};
use std::ops::ControlFlow;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use messages::{Code, Failure};

use crate::abilities::{X264, frame_rate_option, h264_encoder, missing_decoder};
use crate::reader::run_ffprobe;
use crate::sound_track::sound_arguments;
use crate::writer::FOR_PLAYERS;
use crate::{FfmpegProcess, Result, TOO_MUCH_MEMORY, Track, file_argument, reading_program};

/// Longest side of pictures that are encoded anew, in pixels.
const SIDE_MAX: u32 = 1920;
/// Most pixels of a frame that ffmpeg decodes: 8192 × 4320, which is 8K.
const FRAME_PIXELS_MAX: &str = "35389440";
/// Processor time that ffmpeg may take, in seconds. This also ends one whose parent was killed.
const CPU_SECONDS_MAX: &str = "28800";
/// How long ffmpeg may work without getting further in the film.
const STALL_WAIT: Duration = Duration::from_secs(120);
/// Longest time between two reports.
const REPORT_INTERVAL: Duration = Duration::from_millis(250);
pub(crate) const HINT: &str = "download the video, and open it in a player";

/// Gets the milliseconds of the film that are done, and its length, which is 0 if it states none; without ffmpeg, other units.
/// `Break` ends the work.
pub(crate) type Report<'a> = &'a mut dyn FnMut(u64, u64) -> ControlFlow<()>;

/// Writes the copy of `film` to `copy`, which is overwritten. `format` is ffmpeg's name for the film's format. Fails with
/// `too_large` if the copy would have `bytes_max` bytes or more.
pub fn make_playing_copy(
    film: &Path,
    format: &str,
    copy: &Path,
    bytes_max: u64,
    report: Report<'_>,
) -> Result<()> {
    if !crate::is_installed() {
        return crate::bare_copy::make(film, copy, bytes_max, report);
    }
    // The message of ffprobe names the file in the home, which a page must not learn.
    let track = run_ffprobe(film, format).ok().filter(|track| track.size().is_some());
    let track =
        track.ok_or_else(|| Failure::new(Code::Damaged, "ffmpeg finds no pictures in this video", HINT))?;
    let sound = sound_arguments(film, format, 0);
    let mut run = |pictures: &[&str]| {
        let mut ffmpeg = reading_program("ffmpeg");
        ffmpeg
            .args(["-nostdin", "-y", "-v", "error", "-progress", "pipe:1"])
            .args(["-timelimit", CPU_SECONDS_MAX])
            .args(["-max_pixels", FRAME_PIXELS_MAX, "-protocol_whitelist", "file", "-fflags", "+genpts"])
            .args(["-f", format, "-i"])
            .arg(file_argument(film))
            .args(["-map", "0:v:0", "-map_metadata", "-1", "-map_chapters", "-1"])
            .args(&sound)
            .args(pictures)
            .args(["-c:a", "aac", "-ac", "2", "-movflags", "+faststart", "-fs", &bytes_max.to_string()])
            .args(["-f", "mp4"])
            .arg(file_argument(copy));
        follow(&mut ffmpeg, &track, report)?;
        // At its limit ffmpeg ends the file early, and reports success.
        match copy.metadata().is_ok_and(|about| about.len() < bytes_max) {
            true => Ok(()),
            false => Err(no_room()),
        }
    };
    let is_fit = (track.value("codec_name"), track.value("pix_fmt")) == (Some("h264"), Some("yuv420p"))
        && !track.is_interlaced()
        && film.metadata().is_ok_and(|about| about.len() < bytes_max);
    // Units of type 6 (SEI) are left out: camcorders keep the place in them.
    match is_fit.then(|| run(&["-c:v", "copy", "-bsf:v", "filter_units=remove_types=6"])) {
        Some(result) if !result.as_ref().is_err_and(|failure| failure.code == Code::Damaged) => result,
        _ => {
            let filters = format!("{},{FOR_PLAYERS}", track.filters("null", Some(SIDE_MAX)));
            let encoder = h264_encoder()?;
            let speed: &[&str] = if encoder == X264 { &["-preset", "veryfast", "-crf", "22"] } else { &[] };
            run(&[&[frame_rate_option(), "vfr", "-vf", &filters][..], encoder, speed].concat()).map_err(
                |failure| match failure.code {
                    Code::Damaged => missing_decoder(&track).unwrap_or(failure),
                    _ => failure,
                },
            )
        }
    }
}

/// Runs ffmpeg to its end, and reports how far it is. Fails with `damaged` if ffmpeg fails.
fn follow(command: &mut Command, track: &Track, report: Report<'_>) -> Result<()> {
    let mut ffmpeg = FfmpegProcess::start(command.stdin(Stdio::null()).stdout(Stdio::piped()))?;
    let (time_sender, times) = mpsc::sync_channel(1);
    if let Some(output) = ffmpeg.child.stdout.take() {
        std::thread::spawn(move || {
            let lines = BufReader::new(output).lines().map_while(std::result::Result::ok);
            let micros = lines.filter_map(|line| line.strip_prefix("out_time_us=")?.parse::<u64>().ok());
            micros.for_each(|micros| _ = time_sender.send(micros / 1000));
        });
    }
    let (mut done_ms, mut advanced_at) = (0, Instant::now());
    loop {
        match times.recv_timeout(REPORT_INTERVAL) {
            Ok(ms) if ms > done_ms => (done_ms, advanced_at) = (ms, Instant::now()),
            Err(RecvTimeoutError::Disconnected) => break,
            _ => {}
        }
        if report(done_ms, (track.seconds() * 1000.0) as u64).is_break() {
            return Err(stopped());
        }
        if advanced_at.elapsed() > STALL_WAIT {
            return Err(Failure::new(Code::TooLarge, "ffmpeg took too long for this video", HINT));
        }
    }
    match ffmpeg.wait() {
        Ok(Ok(())) => Ok(()),
        Ok(Err(why)) if why == TOO_MUCH_MEMORY => Err(Failure::new(Code::TooLarge, why, HINT)),
        _ => Err(Failure::new(Code::Damaged, "ffmpeg cannot make a copy of this video for playing", HINT)),
    }
}

pub(crate) fn no_room() -> Failure {
    Failure::new(Code::TooLarge, "there is not enough disk space for a copy of this video", HINT)
}

pub(crate) fn stopped() -> Failure {
    Failure::new(Code::Busy, "the copy of this video was stopped", "open it again")
}
