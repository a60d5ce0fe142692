//! Reads the frames of a video.
//!
//! [`VideoReader::open`] first asks `ffprobe` for the size, frame rate and duration, and checks them against the limits of clips.
//! Then it starts `ffmpeg`, which writes the frames into a pipe, each as an uncompressed picture (PPM). Each
//! call of `next` reads one, and checks the limits again: a video may state no duration, or a wrong one.

use std::collections::VecDeque;
use std::io::{self, BufRead as _, BufReader, ErrorKind, Read as _};
use std::path::Path;
use std::process::{ChildStdout, Stdio};

use codec::clip::{ClipInfo, FRAME_MS_MIN};
use codec::{ClipLimits, CodecError};
use filters::{Channels, Raster, Samples};
use versions::VersionError;
use versions::clip::Frames;

use super::abilities::frame_rate_option;
use super::frame_times::uneven_lengths;
use super::{FfmpegProcess, Result, TEXT_BYTES_MAX, Track, file_argument, reading_program};
use decoder::DecodeError;
use decoder::explain::ExplainedError as _;
use messages::{Code, Failure};

/// Frames per second where a video does not say.
const DEFAULT_RATE: FrameRate = FrameRate { frames: 25, seconds: 1 };
/// Nobody sees more frames per second than this, so no more are read.
const RATE_MAX: FrameRate = FrameRate { frames: 60, seconds: 1 };

/// How many frames more than its duration says a video may have by rounding. They do not count for the limits.
const ROUNDING_FRAMES: u64 = 2;

/// Frames per second as a fraction: so many frames in so many seconds. Videos often have rates such as 30000/1001.
#[derive(Clone, Copy)]
struct FrameRate {
    frames: u64,
    seconds: u64,
}

impl FrameRate {
    /// Reads a rate as ffprobe writes it: `30000/1001`. `0/0` means that it is not known.
    fn parse(text: &str) -> Option<FrameRate> {
        let (frames, seconds) = text.split_once('/')?;
        let rate = FrameRate { frames: frames.parse().ok()?, seconds: seconds.parse().ok()? };
        (rate.frames > 0 && rate.seconds > 0).then_some(rate)
    }
}

/// Reads the frames of a video: each with its own length if these differ, else at a constant rate.
pub struct VideoReader {
    ffmpeg: FfmpegProcess,
    output: BufReader<ChildStdout>,
    /// The last frame that was read.
    frame: Option<Raster>,
    frames_read: u64,
    rate: FrameRate,
    /// The milliseconds of the coming frames, where `rate` does not give them.
    lengths: VecDeque<u32>,
    /// ffmpeg's error message, if it failed after some frames.
    damaged: Option<String>,
}

impl VideoReader {
    /// Starts to read a video. Fails if ffmpeg is missing or finds no video in the file, or if the video exceeds the limits of
    /// clips. `format` is ffmpeg's name for the file's format, such as `mov`.
    pub fn open(path: &Path, format: &str) -> Result<(VideoReader, ClipInfo)> {
        let track = run_ffprobe(path, format)?;
        let (rate, info) = rate_and_length(&track, path)?;
        // An interlaced film may store each half of a frame by itself, and a stream's clock may jump.
        let has_true_times = !track.is_interlaced() && !format.starts_with("mpeg");
        if let Some(lengths) = has_true_times.then(|| uneven_lengths(path, format)).flatten() {
            let (frames, length_ms) = (lengths.len() as u64, lengths.iter().copied().map(u64::from).sum());
            let own = ClipInfo { frames, length_ms, ..info };
            // Phones that aim at the highest rate often end a little above it.
            let is_slow_enough = frames * 1000 <= (RATE_MAX.frames + 1) * length_ms;
            if is_slow_enough && ClipLimits::default().check(track.size().unwrap_or_default(), &own).is_ok() {
                let filters = track.filters("null", None);
                let arguments =
                    ["-vf", &filters, frame_rate_option(), "passthrough", "-enc_time_base", "1/90000"];
                let mean_rate = FrameRate { frames: frames * 1000, seconds: length_ms };
                let reader = VideoReader::start(path, format, &arguments, mean_rate)?;
                return Ok((VideoReader { lengths: lengths.into(), ..reader }, own));
            }
        }
        let filters = track.filters(&format!("fps={}/{}", rate.frames, rate.seconds), None);
        Ok((VideoReader::start(path, format, &["-vf", &filters], rate)?, info))
    }

    /// Starts to read what these arguments of ffmpeg make of a video, which must be a frame for each `frame_ms`.
    pub fn with_arguments(
        path: &Path,
        format: &str,
        arguments: &[&str],
        frame_ms: u64,
    ) -> Result<VideoReader> {
        VideoReader::start(path, format, arguments, FrameRate { frames: 1000, seconds: frame_ms })
    }

    fn start(path: &Path, format: &str, arguments: &[&str], rate: FrameRate) -> Result<VideoReader> {
        let mut ffmpeg = FfmpegProcess::start(
            reading_program("ffmpeg")
                .args(["-nostdin", "-v", "error", "-f", format, "-i"])
                .arg(file_argument(path))
                .args(["-map", "0:v:0"])
                .args(arguments)
                .args(["-f", "image2pipe", "-c:v", "ppm", "-pix_fmt", "rgb24", "-"])
                .stdin(Stdio::null())
                .stdout(Stdio::piped()),
        )?;
        let output = ffmpeg.child.stdout.take();
        let output = output.ok_or_else(|| damaged_file(path, "ffmpeg has no pipe"))?;
        let output = BufReader::with_capacity(1 << 20, output);
        Ok(VideoReader {
            ffmpeg,
            output,
            frame: None,
            frames_read: 0,
            rate,
            lengths: VecDeque::new(),
            damaged: None,
        })
    }

    /// When a frame begins, in milliseconds after the start of the video.
    fn frame_time(&self, frame: u64) -> u64 {
        frame * 1000 * self.rate.seconds / self.rate.frames
    }

    /// Reads the next frame as PPM: `P6`, width and height, and 255, each on a line of its own, then the samples. `None` after
    /// the last one.
    fn read_frame(&mut self) -> io::Result<Option<Raster>> {
        // `P6` is no number, so the three numbers are width, height and 255.
        let mut numbers = Vec::new();
        while numbers.len() < 3 {
            let mut line = String::new();
            if self.output.by_ref().take(64).read_line(&mut line)? == 0 && numbers.is_empty() {
                return Ok(None);
            }
            numbers.extend(line.split_whitespace().filter_map(|word| word.parse::<u32>().ok()));
            if line.is_empty() {
                return Err(ErrorKind::UnexpectedEof.into());
            }
        }
        let (width, height) = (numbers[0], numbers[1]);
        let pixels = u64::from(width) * u64::from(height);
        if pixels == 0 || pixels > ClipLimits::default().frame_pixels_max {
            return Err(ErrorKind::InvalidData.into());
        }
        let mut samples = vec![0; 3 * pixels as usize];
        self.output.read_exact(&mut samples)?;
        Ok(Some(Raster { width, height, channels: Channels::Rgb, samples: Samples::U8(samples) }))
    }

    /// Waits for ffmpeg after its last frame. Fails only if there was no frame at all.
    fn end_video(&mut self) -> std::result::Result<(), VersionError> {
        match self.ffmpeg.wait().unwrap_or_else(|error| Err(error.to_string())) {
            Ok(()) if self.frames_read > 0 => Ok(()),
            Ok(()) => Err(damaged_video("there is no frame in it".to_owned())),
            Err(why) if self.frames_read == 0 => Err(damaged_video(why)),
            // The frames up to here are kept.
            Err(why) => {
                self.damaged = Some(why);
                Ok(())
            }
        }
    }
}

impl Frames for VideoReader {
    /// The next frame, and how long it is shown in milliseconds.
    fn next(&mut self) -> std::result::Result<Option<(&Raster, u32)>, VersionError> {
        let frame = self.read_frame();
        if frame.as_ref().is_err_and(|error| error.kind() == ErrorKind::InvalidData) {
            // The frame's size was refused. ffmpeg goes on writing it, and would wait for ever for somebody to read it.
            let _ = self.ffmpeg.child.kill();
        }
        let Ok(Some(frame)) = frame else { return self.end_video().map(|()| None) };
        let frames = (self.frames_read + 1).saturating_sub(ROUNDING_FRAMES);
        let so_far = ClipInfo { frames, length_ms: self.frame_time(frames), plays: None };
        ClipLimits::default().check((frame.width, frame.height), &so_far).map_err(|mut error| {
            if let CodecError::ClipTooLong { found, .. } = &mut error {
                found.insert_str(0, "at least ");
            }
            DecodeError::File(error)
        })?;
        let frame_ms = self.frame_time(self.frames_read + 1) - self.frame_time(self.frames_read);
        self.frames_read += 1;

        // Where the rate varies, a frame may be too short for an animation. It then stays for the time of the next one too.
        let mut ms = self.lengths.pop_front().unwrap_or(frame_ms as u32);
        while ms < FRAME_MS_MIN
            && let Some(next_ms) = self.lengths.pop_front()
            && let Ok(Some(_dropped)) = self.read_frame()
        {
            ms = ms.saturating_add(next_ms);
            self.frames_read += 1;
        }
        Ok(Some((self.frame.insert(frame), ms.max(FRAME_MS_MIN))))
    }

    fn damaged(&self) -> Option<String> {
        self.damaged.clone()
    }
}

/// The first frame of a video, as a player shows it. The video may be longer than a clip.
pub fn first_frame(path: &Path, format: &str) -> Result<Raster> {
    let track = run_ffprobe(path, format)?;
    let size = track.size().ok_or_else(|| damaged_file(path, "the file has no video"))?;
    let one_frame = ClipInfo { frames: 1, length_ms: 0, plays: None };
    ClipLimits::default().check(size, &one_frame).map_err(|error| error.failure_of(path.display()))?;

    let arguments = ["-frames:v", "1", "-vf", &track.filters("null", None)];
    let mut reader = VideoReader::start(path, format, &arguments, DEFAULT_RATE)?;
    reader.next().map_err(|error| error.failure_of(path.display()))?;
    reader.frame.take().ok_or_else(|| damaged_file(path, "there is no frame in it"))
}

/// The frame rate at which a video is read, and its length. Fails if the video exceeds the limits of clips.
fn rate_and_length(track: &Track, path: &Path) -> Result<(FrameRate, ClipInfo)> {
    let (width, height) = track.size().ok_or_else(|| damaged_file(path, "the file has no video"))?;
    let rate = track.value("avg_frame_rate").and_then(FrameRate::parse).unwrap_or(DEFAULT_RATE);
    let is_too_fast = rate.frames > RATE_MAX.frames * rate.seconds;
    let rate = if is_too_fast { RATE_MAX } else { rate };
    let seconds = track.seconds();
    // Without a duration this is 1, and more frames come.
    let frames = (seconds * rate.frames as f64 / rate.seconds as f64).round().max(1.0) as u64;
    let info = ClipInfo { frames, length_ms: (seconds * 1000.0) as u64, plays: None };
    let within_limits = ClipLimits::default().check((width, height), &info);
    within_limits.map_err(|error| error.failure_of(path.display()))?;
    Ok((rate, info))
}

/// What ffprobe says of the first video stream of a file.
pub(crate) fn run_ffprobe(path: &Path, format: &str) -> Result<Track> {
    ffprobe_answer(path, format, &Track::PROBE_ARGUMENTS).map(Track::from_answer)
}

/// What ffprobe prints with these arguments.
pub(crate) fn ffprobe_answer(path: &Path, format: &str, arguments: &[&str]) -> Result<String> {
    let mut ffprobe = FfmpegProcess::start(
        reading_program("ffprobe")
            .args(["-f", format])
            .args(arguments)
            .arg(file_argument(path))
            .stdin(Stdio::null())
            .stdout(Stdio::piped()),
    )?;
    let mut text = String::new();
    if let Some(out) = ffprobe.child.stdout.take() {
        let read = out.take(TEXT_BYTES_MAX).read_to_string(&mut text);
        read.map_err(|error| damaged_file(path, error))?;
    }
    let exit = ffprobe.wait().map_err(|error| damaged_file(path, error))?;
    exit.map_err(|last_message| damaged_file(path, last_message))?;
    Ok(text)
}

fn damaged_file(path: &Path, why: impl std::fmt::Display) -> Failure {
    Failure::new(Code::Damaged, format!("{}: {why}", path.display()), "")
}

fn damaged_video(reason: String) -> VersionError {
    VersionError::from(DecodeError::File(CodecError::Damaged { media: "video", reason }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written_by(script: &str) -> VideoReader {
        let mut ffmpeg = FfmpegProcess::start(
            platform::process::installed_program("sh").args(["-c", script]).stdout(Stdio::piped()),
        )
        .unwrap();
        let output = BufReader::new(ffmpeg.child.stdout.take().unwrap());
        VideoReader {
            ffmpeg,
            output,
            frame: None,
            frames_read: 0,
            rate: DEFAULT_RATE,
            lengths: VecDeque::new(),
            damaged: None,
        }
    }

    #[test]
    fn a_frame_beyond_the_limit_ends_the_video() {
        let mut video = written_by(r"printf 'P6\n99999 99999\n255\n'; exec /bin/cat /dev/zero");
        assert!(video.next().is_err());
    }

    #[test]
    fn the_limits_hold_for_the_frames_that_come() {
        for (seconds, frames_max, limit) in [(1, 10_000, "10000 frames"), (250, 60, "600 seconds")] {
            let mut video = written_by(r"while printf 'P6\n1 1\n255\nrgb'; do :; done");
            video.rate = FrameRate { frames: 25, seconds };
            for _ in 0..frames_max + ROUNDING_FRAMES {
                assert!(video.next().unwrap().is_some());
            }
            let refusal = video.next().err().unwrap().failure();
            assert!(refusal.code == Code::TooLarge && refusal.message.ends_with(limit), "{refusal}");
        }
    }
}
