//! Reads the frames of a GIF (GIF89a specification).
//!
//! A GIF is a header and a sequence of blocks: frames, which begin with 0x2c, and extensions, which begin with 0x21 and their kind.

use std::io::Cursor;

use gif::{ColorOutput, DecodeOptions, Decoder, DisposalMethod};

use super::canvas::{Area, Canvas, Disposal, Mode};
use super::{ClipFrame, ClipInfo};
use crate::CodecError;
use crate::frames::{GIF_EXTENSION, GIF_FRAME, gif_blocks};

/// Counts the frames and adds up their time, without decoding any.
pub(crate) fn read_info(bytes: &[u8]) -> ClipInfo {
    let mut info = ClipInfo { frames: 0, length_ms: 0, plays: Some(1) };
    for block in gif_blocks(bytes) {
        match block {
            // Graphic control extension: flags, then the time of the next frame in hundredths of a second.
            [GIF_EXTENSION, 0xf9, 4, _, low, high, ..] => {
                info.length_ms += 10 * u64::from(u16::from_le_bytes([*low, *high]));
            }
            // Application extension: a name of 11 bytes, then its data. Netscape's says how often the clip is repeated.
            [GIF_EXTENSION, 0xff, 11, rest @ ..] => {
                let data = rest.strip_prefix(b"NETSCAPE2.0").and_then(|data| data.get(..4));
                if let Some([3, 1, low, high]) = data {
                    // Players take the number for the repeats after the first time; 0 means for ever.
                    let repeats = u32::from(u16::from_le_bytes([*low, *high]));
                    info.plays = (repeats > 0).then_some(repeats + 1);
                }
            }
            [GIF_FRAME, ..] => info.frames += 1,
            _ => {}
        }
    }
    info
}

/// Reads a GIF frame by frame.
pub(crate) struct Reader<'a> {
    decoder: Decoder<Cursor<&'a [u8]>>,
    /// The pixels of the last frame.
    pixels: Vec<u8>,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Result<Reader<'a>, CodecError> {
        let mut options = DecodeOptions::new();
        options.set_color_output(ColorOutput::RGBA);
        let decoder = options.read_info(Cursor::new(bytes)).map_err(|error| damaged(&error))?;
        Ok(Reader { decoder, pixels: Vec::new() })
    }

    /// Draws the next frame on the canvas. `None` after the last one.
    pub(crate) fn draw_next(&mut self, canvas: &mut Canvas) -> Result<Option<ClipFrame>, CodecError> {
        let Some(frame) = self.decoder.next_frame_info().map_err(|error| damaged(&error))? else {
            return Ok(None);
        };
        let [left, top, width, height] = [frame.left, frame.top, frame.width, frame.height].map(u32::from);
        // The process that decodes (crate `decoder`) has memory only for frames as large as the canvas, so a larger one must be
        // refused. A frame that is not larger but reaches beyond the edge is cut by `Canvas::draw`.
        if u64::from(width) * u64::from(height) > u64::from(canvas.width) * u64::from(canvas.height) {
            return Err(CodecError::damaged("GIF", "a frame is larger than the picture"));
        }
        let disposal = match frame.dispose {
            DisposalMethod::Any | DisposalMethod::Keep => Disposal::Keep,
            DisposalMethod::Background => Disposal::Clear,
            DisposalMethod::Previous => Disposal::Restore,
        };
        // The file counts in hundredths of a second.
        let ms = 10 * u32::from(frame.delay);
        self.pixels.clear();
        self.pixels.resize(self.decoder.buffer_size(), 0);
        self.decoder.read_into_buffer(&mut self.pixels).map_err(|error| damaged(&error))?;
        let area = Area { left, top, width, height };
        let rows = canvas.draw(area, &self.pixels, Mode::Blend, disposal);
        Ok(Some(ClipFrame { ms, rows }))
    }
}

fn damaged(error: &gif::DecodingError) -> CodecError {
    CodecError::damaged("GIF", crate::error::one_line(&error.to_string()))
}
