//! Finds out what the installed ffmpeg can do. Builds differ: Fedora's and those under the LGPL have no libx264, and Homebrew's
//! has neither libwebp nor libjxl.

use std::io::Read as _;
use std::process::{Command, Stdio};

use messages::{Code, Failure};
use platform::process::installed_program;

use crate::{FfmpegProcess, Result, Track, start_failure};

/// The encoders of H.264, the best first, with their options. Only x264 aims at a quality by itself; the others would take a
/// rate that is too low for HD. The last two are those of macOS and Windows.
const H264_ENCODERS: [&[&str]; 4] = [
    X264,
    &["-c:v", "libopenh264", "-b:v", "12M", "-qmin", "20", "-qmax", "28"],
    &["-c:v", "h264_videotoolbox", "-b:v", "8M", "-allow_sw", "1"],
    &["-c:v", "h264_mf", "-b:v", "8M"],
];
pub(crate) const X264: &[&str] = &["-c:v", "libx264"];
/// Width and height of the frame on which an encoder is tried. Those of the systems refuse tiny ones.
const TRIAL_SIDE: u64 = 256;
/// Most bytes that are read of ffmpeg's list of codecs, which has about 30 kB.
const LIST_BYTES_MAX: u64 = 1 << 20;

/// The arguments by which this ffmpeg writes H.264. Fails with `not_found` if it cannot, or is not installed.
pub fn h264_encoder() -> Result<&'static [&'static str]> {
    for encoder in H264_ENCODERS {
        if can_encode(encoder)? {
            return Ok(encoder);
        }
    }
    let why = "this ffmpeg has no encoder for H.264: neither libx264 nor libopenh264";
    Err(Failure::new(Code::NotFound, why, "install an ffmpeg that has one of them"))
}

/// Tries an encoder on one frame. That ffmpeg lists it is not enough: the library or the hardware behind it may be missing.
pub fn can_encode(encoder: &[&str]) -> Result<bool> {
    let frame = tempfile::tempfile().map_err(start_failure)?;
    frame.set_len(TRIAL_SIDE * TRIAL_SIDE * 3 / 2).map_err(start_failure)?;
    let size = format!("{TRIAL_SIDE}x{TRIAL_SIDE}");
    let mut trial = installed_program("ffmpeg");
    trial.args(["-v", "error", "-f", "rawvideo", "-pix_fmt", "yuv420p", "-s", &size, "-i", "pipe:0"]);
    succeeds(trial.args(encoder).args(["-f", "null", "-"]).stdin(frame))
}

/// ffmpeg knows `-fps_mode` from 5.1 on, and is giving up the older name. Its builds spell their versions in many ways, so it is tried.
pub(crate) fn frame_rate_option() -> &'static str {
    let mut trial = installed_program("ffmpeg");
    trial.args(["-fps_mode", "vfr", "-version"]).stdin(Stdio::null());
    if succeeds(&mut trial).unwrap_or(false) { "-fps_mode" } else { "-vsync" }
}

/// The failure to report if this ffmpeg has no decoder for a track.
pub fn missing_decoder(track: &Track) -> Option<Failure> {
    let codec = track.value("codec_name")?;
    let mut command = installed_program("ffmpeg");
    command.args(["-v", "error", "-codecs"]).stdin(Stdio::null()).stdout(Stdio::piped());
    let (mut ffmpeg, mut list) = (FfmpegProcess::start(&mut command).ok()?, String::new());
    ffmpeg.child.stdout.take()?.take(LIST_BYTES_MAX).read_to_string(&mut list).ok()?;
    // Such as ` DEV.LS h264   H.264 / AVC`, where D stands for a decoder.
    let line = list.lines().find(|line| line.split_whitespace().nth(1) == Some(codec))?;
    let why = format!("this ffmpeg has no decoder for {codec}");
    (!line.trim_start().starts_with('D'))
        .then(|| Failure::new(Code::NotFound, why, "install an ffmpeg that has one"))
}

fn succeeds(trial: &mut Command) -> Result<bool> {
    Ok(matches!(FfmpegProcess::start(trial.stdout(Stdio::null()))?.wait(), Ok(Ok(()))))
}
