//! Reads the frames of an animated WebP (WebP container specification).
//!
//! The file is a sequence of *chunks*, each named by four letters. A frame is a chunk `ANMF`:
//!
//! ```text
//! left | top | width | height | milliseconds (3 bytes each) | flags (1) | the chunks of a still picture
//! ```
//!
//! The decoder `image-webp` gets each frame as a WebP file of its own, and [`Canvas`] puts the frames together. `image-webp`
//! could do that too, but it does not clear the parts that the file wants cleared.

use std::io::Cursor;

use containers::webp::{self, CHUNKS_START};
use containers::{Part, in_memory};
use image_webp::WebPDecoder;

use super::canvas::{Area, Canvas, Disposal, Mode};
use super::write_webp::{HAS_ALPHA, extended_header};
use super::{ClipFrame, ClipInfo};
use crate::CodecError;

/// The chunks from `start` on, up to the first that is cut off.
fn whole_chunks(bytes: &[u8], start: u64) -> impl Iterator<Item = Part> {
    webp::chunks(bytes, start).take_while(|chunk| chunk.is_whole)
}

/// A little-endian number of three bytes.
fn number_of_3_bytes(bytes: &[u8]) -> u32 {
    u32::from_le_bytes([bytes[0], bytes[1], bytes[2], 0])
}

/// Counts the frames and adds up their time, without decoding any.
pub(crate) fn read_info(bytes: &[u8]) -> ClipInfo {
    let mut info = ClipInfo { frames: 0, length_ms: 0, plays: None };
    let mut position = CHUNKS_START;
    for chunk in whole_chunks(bytes, CHUNKS_START) {
        // A chunk is padded to an even length.
        position = chunk.body.end.next_multiple_of(2);
        match (&chunk.kind, &bytes[in_memory(&chunk.body)]) {
            // The background colour, then how often the clip plays; 0 means for ever.
            (b"ANIM", [_, _, _, _, low, high, ..]) => {
                let plays = u32::from(u16::from_le_bytes([*low, *high]));
                info.plays = (plays > 0).then_some(plays);
            }
            (b"ANMF", frame) if frame.len() >= FRAME_HEAD_LEN => {
                info.frames += 1;
                info.length_ms += u64::from(number_of_3_bytes(&frame[12..]));
            }
            _ => {}
        }
    }
    // A frame that is cut off counts too. It cannot be read, so the clip is reported as damaged.
    if bytes.get(position as usize..).is_some_and(|rest| rest.starts_with(b"ANMF")) {
        info.frames += 1;
    }
    info
}

/// Bytes of a frame before its picture: position, size, time and flags.
const FRAME_HEAD_LEN: usize = 16;

/// Reads a WebP frame by frame.
pub(crate) struct Reader<'a> {
    /// The content of each frame that is still to come.
    frames: Box<dyn Iterator<Item = &'a [u8]> + Send + 'a>,
}

impl<'a> Reader<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Reader<'a> {
        let chunks = whole_chunks(bytes, CHUNKS_START).filter(|chunk| chunk.kind == *b"ANMF");
        let frames = chunks.map(|chunk| &bytes[in_memory(&chunk.body)]);
        Reader { frames: Box::new(frames.filter(|frame| frame.len() >= FRAME_HEAD_LEN)) }
    }

    /// Draws the next frame on the canvas. `None` after the last one.
    pub(crate) fn draw_next(&mut self, canvas: &mut Canvas) -> Result<Option<ClipFrame>, CodecError> {
        let Some(frame) = self.frames.next() else { return Ok(None) };
        let [left, top, width, height] = [0, 3, 6, 9].map(|start| number_of_3_bytes(&frame[start..]));
        // The file counts left and top in units of two pixels, and stores width and height less 1.
        let area = Area { left: 2 * left, top: 2 * top, width: width + 1, height: height + 1 };
        let damaged = |what: &str| CodecError::damaged("WebP", what);
        if area.left + area.width > canvas.width || area.top + area.height > canvas.height {
            return Err(damaged("a frame lies outside of the picture"));
        }
        let (ms, flags) = (number_of_3_bytes(&frame[12..]), frame[15]);
        let size = (area.width, area.height);
        let pixels =
            decode_frame(&frame[FRAME_HEAD_LEN..], size).map_err(|error| damaged(&error.to_string()))?;
        let pixels = pixels.ok_or_else(|| damaged("a frame has another size than it says"))?;
        // Flag 1 clears the area after this frame; flag 2 replaces its pixels instead of blending over them.
        let disposal = if flags & 1 == 0 { Disposal::Keep } else { Disposal::Clear };
        let mode = if flags & 2 == 0 { Mode::Blend } else { Mode::Replace };
        let rows = canvas.draw(area, &pixels, mode, disposal);
        Ok(Some(ClipFrame { ms, rows }))
    }
}

/// Decodes the chunks within a frame. `None` if the picture has another size than the frame.
fn decode_frame(
    frame_chunks: &[u8],
    (width, height): (u32, u32),
) -> Result<Option<Vec<u8>>, image_webp::DecodingError> {
    let has_alpha = whole_chunks(frame_chunks, 0).any(|chunk| chunk.kind == *b"ALPH");
    // The head of a file goes before the chunks; its length is filled in below. A chunk of alpha needs the extended header.
    let mut file = b"RIFF\0\0\0\0WEBP".to_vec();
    if has_alpha {
        file.extend(extended_header(HAS_ALPHA, width, height));
    }
    file.extend(frame_chunks);
    let len = (file.len() - 8) as u32;
    file[4..8].copy_from_slice(&len.to_le_bytes());
    let mut decoder = WebPDecoder::new(Cursor::new(&file[..]))?;
    if decoder.dimensions() != (width, height) || decoder.is_animated() {
        return Ok(None);
    }
    let mut pixels = vec![0; decoder.output_buffer_size().unwrap_or(0)];
    decoder.read_image(&mut pixels)?;
    if decoder.has_alpha() {
        return Ok(Some(pixels));
    }
    Ok(Some(pixels.as_chunks::<3>().0.iter().flat_map(|[r, g, b]| [*r, *g, *b, 255]).collect()))
}
