//! Reads and writes clips: pictures that move, as GIF or animated WebP. Any other picture is a clip of one frame.
//!
//! Frames are read and written one at a time, so memory does not grow with their number. In the file a frame often has only the
//! area that changed; here each frame is the whole picture, in red, green, blue and alpha with 8 bits each.
//!
//! To read, call [`Clip::open`], then [`Clip::next_frame`] for each frame. That draws the changed area on a *canvas*, which keeps
//! the whole picture. To write, use a [`ClipWriter`]: [`GifWriter`] or [`WebpWriter`].

mod canvas;
mod gif;
mod limits;
mod palette;
#[cfg(test)]
mod tests;
mod webp;
mod write_gif;
mod write_webp;
mod writer;

use std::ops::Range;

use filters::{Channels, Raster, Samples};

use crate::decode::{self, Metadata, Probe};
use crate::media::Media;
use crate::{CodecError, Limits, eight_bit};
use canvas::Canvas;
pub use limits::ClipLimits;
pub use write_gif::{ENCODER_GIF, GifWriter};
pub use write_webp::{ENCODER_CLIP, WebpWriter};
pub use writer::{ClipError, ClipWriter};

/// Bytes of a pixel of a frame.
pub const RGBA: usize = 4;

/// The shortest time for which players show a frame of an animation, in milliseconds.
pub const FRAME_MS_MIN: u32 = 11;

/// How long a frame of an animation plays whose file says `ms`. Browsers and ffmpeg take too short a time as not stated.
pub fn played_ms(ms: u32) -> u32 {
    if ms < FRAME_MS_MIN { 100 } else { ms }
}

/// What the file says about all its frames together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClipInfo {
    /// How many there are.
    pub frames: u64,
    /// How long the clip takes to play once, in milliseconds.
    pub length_ms: u64,
    /// How often the clip plays; `None` means for ever.
    pub plays: Option<u32>,
}

/// A still picture as a clip.
const STILL_INFO: ClipInfo = ClipInfo { frames: 1, length_ms: 0, plays: Some(1) };

/// A frame that was read. [`Clip::pixels`] has its pixels.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClipFrame {
    /// How long the frame is shown, in milliseconds; 0 if the file does not say.
    pub ms: u32,
    /// The rows that may differ from the frame before.
    pub rows: Range<u32>,
}

/// A clip that is being read.
pub struct Clip<'a> {
    /// What the header says, in the same form as for a still picture.
    pub probe: Probe,
    /// Number and time of all frames.
    pub info: ClipInfo,
    /// The metadata that a filtered clip takes over.
    pub metadata: Metadata,
    /// After how many frames the clip ends, if some are missing. Known only after the last frame.
    pub damaged: Option<String>,
    canvas: Canvas,
    frames: Frames<'a>,
    frames_read: u64,
}

/// Where the next frame comes from.
enum Frames<'a> {
    Still(&'a [u8], Limits),
    Gif(Box<gif::Reader<'a>>),
    Webp(webp::Reader<'a>),
    /// The last frame was read, or one could not be read.
    Ended,
}

impl<'a> Clip<'a> {
    /// Reads the header and counts the frames, without decoding any.
    ///
    /// # Errors
    /// Those of [`probe`](crate::probe()), and those of [`ClipLimits::check`].
    pub fn open(bytes: &'a [u8], limits: &Limits, clip_limits: &ClipLimits) -> Result<Clip<'a>, CodecError> {
        let decode::Description { mut probe, metadata, .. } = decode::describe(bytes, limits)?;
        let (info, frames) = match probe.media {
            Media::Gif => (gif::read_info(bytes), Frames::Gif(Box::new(gif::Reader::new(bytes)?))),
            // An animated WebP. One without further frames is read as a still picture.
            Media::Webp if probe.frames_ignored => {
                (webp::read_info(bytes), Frames::Webp(webp::Reader::new(bytes)))
            }
            _ => (STILL_INFO, Frames::Still(bytes, *limits)),
        };
        // A filtered clip names its decoder. One that reads all frames has another id than one that reads only the first.
        probe.decoder = match frames {
            Frames::Gif(_) if info.frames > 1 => decode::GIF_CLIP_DECODER,
            Frames::Webp(_) => decode::WEBP_CLIP_DECODER,
            _ => probe.decoder,
        };
        let size = (probe.width, probe.height);
        clip_limits.check(size, &info)?;
        let canvas = Canvas::new(size);
        Ok(Clip { probe, info, metadata, damaged: None, canvas, frames, frames_read: 0 })
    }

    /// Reads the next frame; `None` after the last one.
    ///
    /// # Errors
    /// The first frame cannot be read. If a later frame cannot be read, the clip ends there, and [`Clip::damaged`] says so.
    pub fn next_frame(&mut self) -> Result<Option<ClipFrame>, CodecError> {
        let media = self.probe.media;
        let frame = decode::catch_panics(media, || match &mut self.frames {
            Frames::Gif(reader) => reader.draw_next(&mut self.canvas),
            Frames::Webp(reader) => reader.draw_next(&mut self.canvas),
            Frames::Still(bytes, limits) => {
                self.canvas.pixels = rgba(&crate::decode(bytes, limits)?.raster);
                Ok(Some(ClipFrame { ms: 0, rows: 0..self.canvas.height }))
            }
            Frames::Ended => Ok(None),
        });
        let may_have_more = matches!(frame, Ok(Some(_))) && !matches!(self.frames, Frames::Still(..));
        if !may_have_more {
            self.frames = Frames::Ended;
        }
        match frame {
            Ok(Some(mut frame)) => {
                if self.frames_read == 0 {
                    frame.rows = 0..self.canvas.height;
                }
                self.frames_read += 1;
                Ok(Some(frame))
            }
            // After the first frame, an error only ends the clip.
            Err(_) | Ok(None) if self.frames_read > 0 => {
                if self.frames_read < self.info.frames {
                    let (read, announced) = (self.frames_read, self.info.frames);
                    self.damaged = Some(format!("it ends after {read} of {announced} frames"));
                }
                Ok(None)
            }
            Err(error) => Err(error),
            Ok(None) => Err(CodecError::damaged(media.name(), "it has no picture")),
        }
    }

    /// The pixels of the frame that was read last, row by row: red, green, blue and alpha.
    pub fn pixels(&self) -> &[u8] {
        &self.canvas.pixels
    }
}

/// Converts a picture to red, green, blue and alpha with 8 bits each.
pub fn rgba(raster: &Raster) -> Vec<u8> {
    let samples = eight_bit::samples(raster);
    match raster.channels {
        Channels::Rgba => samples.into_owned(),
        Channels::Rgb => samples.as_chunks::<3>().0.iter().flat_map(|[r, g, b]| [*r, *g, *b, 255]).collect(),
        Channels::Gray => samples.iter().flat_map(|l| [*l, *l, *l, 255]).collect(),
        Channels::GrayAlpha => {
            samples.as_chunks::<2>().0.iter().flat_map(|[l, a]| [*l, *l, *l, *a]).collect()
        }
    }
}

/// A picture of this width and height, from pixels of red, green, blue and alpha.
pub fn frame(size: (u32, u32), pixels: Vec<u8>) -> Raster {
    Raster { width: size.0, height: size.1, channels: Channels::Rgba, samples: Samples::U8(pixels) }
}
