//! Writes the filtered frames of a clip as an MP4 video. An `ffmpeg` process does the encoding.
//!
//! [`VideoWriter::new`] starts ffmpeg, `add` sends it one frame, and `finish` closes the pipe and waits for the file.

use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::process::{ChildStdin, Stdio};

use codec::{ClipError, ClipWriter};
use filters::{Raster, Samples};
use platform::process::installed_program;

use super::{FfmpegProcess, Result, file_argument, matroska};

/// The last filters before H.264. Many players need an even width and height, so the last row or column may be doubled. They guess
/// the colours of a video that does not name them, and differently for each size.
pub(crate) const FOR_PLAYERS: &str = "scale=ceil(iw/2)*2:ceil(ih/2)*2:flags=neighbor+accurate_rnd:out_color_matrix=bt709:out_range=tv,\
    format=yuv420p,setsar=1,setparams=range=tv:color_primaries=bt709:color_trc=bt709:colorspace=bt709";
/// How long a frame is shown if its file does not say, in milliseconds. Browsers do the same.
const DEFAULT_FRAME_MS: u32 = 100;
/// A video stores when a frame begins, but not when it ends. So the last frame is written a second time, this many milliseconds
/// before its end: the length of one frame at 25 frames a second.
const LAST_FRAME_REPEAT_MS: u32 = 40;

/// A video whose sound is taken over into another one.
pub struct SoundSource {
    pub video: PathBuf,
    /// ffmpeg's name for the video's format, such as `mov`.
    pub format: &'static str,
}

/// Writes an MP4. ffmpeg gets the frames uncompressed through a pipe, as a Matroska stream (RFC 9559), which can tell the time of
/// each frame.
pub struct VideoWriter {
    ffmpeg: FfmpegProcess,
    /// `None` once the pipe is closed.
    input: Option<ChildStdin>,
    has_header: bool,
    /// When the next frame begins, in milliseconds.
    next_frame_time: u64,
    /// The pixels of the last frame, and how long it is shown in milliseconds.
    last_frame: Option<(Vec<u8>, u32)>,
}

impl VideoWriter {
    /// Writes into the file at `path`. The caller has created it as a temporary file, so ffmpeg is told to overwrite it (`-y`).
    pub fn new(path: &Path, sound: Option<SoundSource>) -> Result<VideoWriter> {
        let mut command = installed_program("ffmpeg");
        command.args(["-y", "-v", "error", "-f", "matroska", "-i", "pipe:0"]);
        if let Some(sound) = sound {
            // Takes the pictures of the first input, and the first sound track of the second input, if it has one.
            command
                .args(["-f", sound.format, "-i"])
                .arg(file_argument(&sound.video))
                .args(["-map", "0:v", "-map", "1:a:0?"]);
            // An MP4 cannot hold all sound that a MOV can have, such as PCM. So the sound is always converted.
            command.args(["-c:a", "aac"]);
        }
        // With a variable frame rate (`vfr`) each frame keeps its own time.
        command.args([frame_rate_option(), "vfr", "-vf", FOR_PLAYERS]);
        command.args([
            "-colorspace", "bt709", "-color_primaries", "bt709", "-color_trc", "bt709", "-color_range", "tv",
        ]);
        // The pixel format that all players know, and the index at the beginning of the file.
        command.args(["-pix_fmt", "yuv420p", "-movflags", "+faststart"]);
        command.args(["-f", "mp4"]).arg(file_argument(path)).stdin(Stdio::piped()).stdout(Stdio::null());
        // An encoder looks many frames ahead. For the largest frames that needs more memory than a decoder may have.
        let mut ffmpeg = FfmpegProcess::start_unwatched(&mut command)?;
        let input = ffmpeg.child.stdin.take();
        Ok(VideoWriter { ffmpeg, input, has_header: false, next_frame_time: 0, last_frame: None })
    }

    /// Writes to the pipe. Fails if ffmpeg does not read it any more.
    fn send(&mut self, bytes: &[u8]) -> std::result::Result<(), ClipError> {
        let result =
            self.input.as_mut().map_or(Err(ErrorKind::BrokenPipe.into()), |input| input.write_all(bytes));
        match result {
            Err(error) if error.kind() == ErrorKind::BrokenPipe => {
                // If ffmpeg has failed, its own messages say why. If not, frames are missing all the same.
                self.close()?;
                Err(io::Error::other("ffmpeg ended before it had all frames").into())
            }
            result => Ok(result?),
        }
    }

    /// Closes the pipe and waits until ffmpeg has written the file.
    fn close(&mut self) -> std::result::Result<(), ClipError> {
        self.input = None;
        let Err(why) = self.ffmpeg.wait()? else { return Ok(()) };
        Err(io::Error::other(format!("ffmpeg: {why}")).into())
    }
}

/// ffmpeg knows `-fps_mode` from 5.1 on, and is giving up the older name. Its builds spell their versions in many ways, so it is tried.
pub(crate) fn frame_rate_option() -> &'static str {
    let mut trial = installed_program("ffmpeg");
    trial.args(["-fps_mode", "vfr", "-version"]).stdin(Stdio::null()).stdout(Stdio::null());
    let is_known =
        FfmpegProcess::start(&mut trial).is_ok_and(|mut ffmpeg| matches!(ffmpeg.wait(), Ok(Ok(()))));
    if is_known { "-fps_mode" } else { "-vsync" }
}

impl ClipWriter for VideoWriter {
    fn add(&mut self, frame: &Raster, frame_ms: u32) -> std::result::Result<(), ClipError> {
        // The header states the size of the first frame. The caller must send all others in that size; nothing here checks it.
        if !self.has_header {
            self.has_header = true;
            self.send(&matroska::stream_header(frame.width, frame.height))?;
        }
        let shown = codec::shown(frame).map_err(io::Error::other)?;
        // `shown` always makes red, green and blue of 8 bits each, so the `else` is never taken.
        let Samples::U8(pixels) = shown.samples else { return Ok(()) };
        let frame_ms = if frame_ms == 0 { DEFAULT_FRAME_MS } else { frame_ms };
        self.send(&matroska::frame_cluster(self.next_frame_time, &pixels))?;
        self.next_frame_time += u64::from(frame_ms);
        self.last_frame = Some((pixels, frame_ms));
        Ok(())
    }

    fn finish(&mut self) -> std::result::Result<(), ClipError> {
        let last_frame = self.last_frame.take().filter(|(_, frame_ms)| *frame_ms > LAST_FRAME_REPEAT_MS);
        if let Some((pixels, _)) = last_frame {
            let repeat_time = self.next_frame_time - u64::from(LAST_FRAME_REPEAT_MS);
            self.send(&matroska::frame_cluster(repeat_time, &pixels))?;
        }
        self.close()
    }
}
