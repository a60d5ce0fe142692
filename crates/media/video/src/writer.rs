//! Writes the filtered frames of a clip as an MP4 video. An `ffmpeg` process does the encoding.
//!
//! [`VideoWriter::with_origin`] starts ffmpeg, `add` sends it one frame, and `finish` closes the pipe and waits for the file.

use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::process::{ChildStdin, Stdio};

use codec::{ClipError, ClipWriter};
use filters::{Raster, Samples};
use platform::process::installed_program;

use super::abilities::{frame_rate_option, h264_encoder};
use super::sound_track::sound_arguments;
use super::{FfmpegProcess, FilmOrigin, Result, file_argument, matroska};

/// The last filters before H.264. Many players need an even width and height, so the last row or column may be doubled. They guess
/// the colours of a video that does not name them, and differently for each size.
pub(crate) const FOR_PLAYERS: &str = "scale=ceil(iw/2)*2:ceil(ih/2)*2:flags=neighbor+accurate_rnd:out_color_matrix=bt709:out_range=tv,\
    format=yuv420p,setsar=1,setparams=range=tv:color_primaries=bt709:color_trc=bt709:colorspace=bt709";
/// By so many milliseconds the frames of a steady video differ, since their times are rounded.
const ROUNDING_MS: u32 = 1;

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
    /// How long the stream's header says that frames last. `None` until that is sent.
    usual_frame_ms: Option<u32>,
    /// When the next frame begins, in milliseconds.
    next_frame_time: u64,
    /// A frame is sent when it is known whether another follows.
    waiting: Option<Frame>,
}

struct Frame {
    width: u32,
    height: u32,
    pixels: Vec<u8>,
    /// How long it is shown.
    ms: u32,
}

impl VideoWriter {
    /// Writes into the file at `path`. The caller has created it as a temporary file, so ffmpeg is told to overwrite it (`-y`).
    /// The film states when and where it was taken, as far as `origin` knows.
    pub fn with_origin(path: &Path, sound: Option<SoundSource>, origin: &FilmOrigin) -> Result<VideoWriter> {
        let mut command = installed_program("ffmpeg");
        command.args(["-y", "-v", "error", "-f", "matroska", "-i", "pipe:0"]);
        if let Some(sound) = sound {
            // Takes the pictures of the first input, and the sound of the second input, if it has some.
            command
                .args(["-f", sound.format, "-i"])
                .arg(file_argument(&sound.video))
                .args(["-map", "0:v"])
                .args(sound_arguments(&sound.video, sound.format, 1));
            // An MP4 cannot hold all sound that a MOV can have, such as PCM. So the sound is always converted.
            command.args(["-c:a", "aac"]);
        }
        // If frames of different lengths are stored out of order, the file states a wrong length.
        command.args(h264_encoder()?).args(["-bf", "0"]);
        // With a variable frame rate (`vfr`) each frame keeps its own time.
        command.args([frame_rate_option(), "vfr", "-enc_time_base:v", "1/1000", "-vf", FOR_PLAYERS]);
        command.args([
            "-colorspace", "bt709", "-color_primaries", "bt709", "-color_trc", "bt709", "-color_range", "tv",
        ]);
        // The pixel format that all players know, and the index at the beginning of the file.
        command.args(["-pix_fmt", "yuv420p", "-movflags", "+faststart"]);
        command.args(origin.arguments());
        command.args(["-f", "mp4"]).arg(file_argument(path)).stdin(Stdio::piped()).stdout(Stdio::null());
        // An encoder looks many frames ahead. For the largest frames that needs more memory than a decoder may have.
        let mut ffmpeg = FfmpegProcess::start_unwatched(&mut command)?;
        let input = ffmpeg.child.stdin.take();
        Ok(VideoWriter { ffmpeg, input, usual_frame_ms: None, next_frame_time: 0, waiting: None })
    }

    /// Sends the header unless that is done, and returns the usual length of a frame that it states. It also states the size of
    /// this frame. The caller must send all others in that size; nothing here checks it.
    fn begin(&mut self, frame: &Frame, usual_ms: u32) -> std::result::Result<u32, ClipError> {
        if self.usual_frame_ms.is_none() {
            self.send(&matroska::stream_header(frame.width, frame.height, usual_ms))?;
        }
        Ok(*self.usual_frame_ms.get_or_insert(usual_ms))
    }

    fn send_frame(&mut self, frame: &Frame, ms: u32) -> std::result::Result<(), ClipError> {
        self.send(&matroska::frame_cluster(self.next_frame_time, ms, &frame.pixels))?;
        self.next_frame_time += u64::from(ms);
        Ok(())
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

impl ClipWriter for VideoWriter {
    fn add(&mut self, frame: &Raster, frame_ms: u32) -> std::result::Result<(), ClipError> {
        let shown = codec::shown(frame).map_err(io::Error::other)?;
        // `shown` always makes red, green and blue of 8 bits each, so the `else` is never taken.
        let Samples::U8(pixels) = shown.samples else { return Ok(()) };
        let ms = codec::clip::played_ms(frame_ms);
        let frame = Frame { width: frame.width, height: frame.height, pixels, ms };
        let Some(before) = self.waiting.replace(frame) else { return Ok(()) };
        // Many animations rest on their first frame.
        self.begin(&before, before.ms.min(ms))?;
        self.send_frame(&before, before.ms)
    }

    fn finish(&mut self) -> std::result::Result<(), ClipError> {
        if let Some(mut last) = self.waiting.take() {
            let usual_ms = self.begin(&last, last.ms)?;
            // ffmpeg 5.1 gives the last frame the usual length. So where an animation rests at its end, that frame comes twice.
            if last.ms > usual_ms + ROUNDING_MS {
                self.send_frame(&last, last.ms - usual_ms)?;
                last.ms = usual_ms;
            }
            self.send_frame(&last, last.ms)?;
        }
        self.close()
    }
}
