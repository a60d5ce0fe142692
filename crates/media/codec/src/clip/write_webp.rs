//! Writes a lossless animated WebP (WebP container specification).
//!
//! The file is a sequence of *chunks*, each with a name of four letters and its length:
//!
//! ```text
//! RIFF, length, WEBP | VP8X (flags, size) | ICCP (colour profile) | ANIM (repeats) | ANMF for each frame | EXIF | XMP
//! ```
//!
//! A frame has only the area that changed, which replaces what was there. The crate `image-webp` encodes that area as a still
//! WebP, whose chunks become the content of the frame.

use std::io::{Seek, SeekFrom, Write};

use filters::Raster;
use image_webp::{ColorType, WebPEncoder};

use super::canvas::Area;
use super::writer::changed_area;
use super::{ClipError, ClipWriter, RGBA, rgba};
use crate::decode::Metadata;
use crate::encode::{EncodeError, WEBP_SIDE_MAX, kept_metadata};
use crate::media::Media;
use crate::version_metadata::XmpRules;

/// The encoder's id. A filtered clip in an album names it, so that other peers can make the same bytes again.
pub const ENCODER_CLIP: &str = "image-webp-0.2.4/lossless/clip";
/// Longest time of a frame, in milliseconds. The file has three bytes for it.
const MS_MAX: u32 = 0xff_ffff;

/// The first chunk of a file that has more than a plain picture: flags for what it has, and its width and height.
pub(super) fn extended_header(flags: u8, width: u32, height: u32) -> Vec<u8> {
    let mut chunk = b"VP8X\x0a\0\0\0".to_vec();
    chunk.extend([flags, 0, 0, 0]);
    chunk.extend(&(width - 1).to_le_bytes()[..3]);
    chunk.extend(&(height - 1).to_le_bytes()[..3]);
    chunk
}

/// Writes a WebP frame by frame.
pub struct WebpWriter<W> {
    output: W,
    /// Where the file begins in `output`.
    start: u64,
    /// Bytes written so far.
    len: u64,
    /// How often the clip plays; `None` means for ever.
    plays: Option<u32>,
    /// Kept until the first frame comes.
    metadata: Metadata,
    /// What the file has; written into the first chunk at the end.
    flags: u8,
    /// Name and content of chunks that must come after the frames.
    last_chunks: Vec<(&'static [u8; 4], Vec<u8>)>,
    size: (u32, u32),
    /// The pixels of the last frame; empty before the first one.
    last_frame: Vec<u8>,
}

// Flags of the first chunk.
const IS_ANIMATED: u8 = 2;
const HAS_XMP: u8 = 4;
const HAS_EXIF: u8 = 8;
pub(super) const HAS_ALPHA: u8 = 0x10;
const HAS_ICC: u8 = 0x20;

/// The flag of a frame that replaces what was there instead of being blended over it. The other flag, which is never set here, would
/// clear the frame afterwards.
const REPLACES: u8 = 2;

impl<W: Write + Seek> WebpWriter<W> {
    /// Writes a WebP with this metadata that plays `plays` times, or for ever if that is `None`.
    pub fn new(output: W, plays: Option<u32>, metadata: Metadata) -> WebpWriter<W> {
        WebpWriter {
            output,
            start: 0,
            len: 0,
            plays,
            metadata,
            flags: IS_ANIMATED,
            last_chunks: Vec::new(),
            size: (0, 0),
            last_frame: Vec::new(),
        }
    }

    fn write(&mut self, bytes: &[u8]) -> Result<(), ClipError> {
        self.output.write_all(bytes)?;
        self.len += bytes.len() as u64;
        Ok(())
    }

    fn write_chunk(&mut self, name: &[u8; 4], body: &[u8]) -> Result<(), ClipError> {
        let len = u32::try_from(body.len()).map_err(std::io::Error::other)?;
        self.write(&[&name[..], &len.to_le_bytes()].concat())?;
        self.write(body)?;
        // A chunk is padded to an even length.
        self.write(&[0][..body.len() % 2])
    }

    /// Writes what stands before the first frame.
    fn write_header(&mut self, frame: &Raster) -> Result<(), ClipError> {
        let side = frame.width.max(frame.height);
        if side > WEBP_SIDE_MAX {
            return Err(EncodeError::Side { media: Media::Webp, side, most: WEBP_SIDE_MAX }.into());
        }
        self.start = self.output.stream_position()?;
        self.size = (frame.width, frame.height);
        // The length and the flags are not known yet; `finish` writes both again.
        self.write(b"RIFF\0\0\0\0WEBP")?;
        self.write(&extended_header(self.flags, frame.width, frame.height))?;
        let Metadata { exif, icc, xmp, .. } = kept_metadata(frame, &self.metadata, XmpRules::Meta3)?.metadata;
        if let Some(icc) = icc {
            self.flags |= HAS_ICC;
            self.write_chunk(b"ICCP", &icc)?;
        }
        if let Some(exif) = exif {
            self.flags |= HAS_EXIF;
            self.last_chunks.push((b"EXIF", exif));
        }
        if let Some(xmp) = xmp {
            self.flags |= HAS_XMP;
            self.last_chunks.push((b"XMP ", xmp));
        }
        let plays = self.plays.map_or(0, |plays| plays.clamp(1, u32::from(u16::MAX)) as u16);
        // Four bytes of background colour, which players ignore, then how often the clip plays.
        self.write_chunk(b"ANIM", &[&[0; 4][..], &plays.to_le_bytes()].concat())
    }

    /// Writes one area of a frame, which is shown for `ms` milliseconds. `pixels` are those of the whole frame.
    fn write_frame(&mut self, pixels: &[u8], area: Area, ms: u32) -> Result<(), ClipError> {
        let frame_width = self.size.0;
        // The file counts left and top in units of two pixels, so the area may have to begin one pixel before.
        let (left, top) = (area.left & !1, area.top & !1);
        let (width, height) = (area.width + area.left % 2, area.height + area.top % 2);
        let row = |y: u32| {
            &pixels[(y as usize * frame_width as usize + left as usize) * RGBA..][..width as usize * RGBA]
        };
        let area_pixels: Vec<u8> = (top..top + height).flat_map(row).copied().collect();
        let has_alpha = area_pixels.iter().skip(3).step_by(RGBA).any(|alpha| *alpha < 255);
        self.flags |= if has_alpha { HAS_ALPHA } else { 0 };

        let mut file = Vec::new();
        let (samples, color) = if has_alpha {
            (area_pixels, ColorType::Rgba8)
        } else {
            let opaque = area_pixels.as_chunks::<RGBA>().0.iter().flat_map(|[r, g, b, _]| [*r, *g, *b]);
            (opaque.collect(), ColorType::Rgb8)
        };
        let encoded = WebPEncoder::new(&mut file).encode(&samples, width, height, color);
        encoded.map_err(|error| EncodeError::of_encoder(ENCODER_CLIP, error))?;

        let mut body = Vec::new();
        for number in [left / 2, top / 2, width - 1, height - 1, ms.min(MS_MAX)] {
            body.extend(&number.to_le_bytes()[..3]);
        }
        body.push(REPLACES);
        // The chunks of the encoded file, without its head (`RIFF`, the length, `WEBP`).
        body.extend(&file[12..]);
        self.write_chunk(b"ANMF", &body)
    }
}

impl<W: Write + Seek> ClipWriter for WebpWriter<W> {
    fn add(&mut self, frame: &Raster, ms: u32) -> Result<(), ClipError> {
        if self.len == 0 {
            self.write_header(frame)?;
        }
        let pixels = rgba(frame);
        let (frame_width, frame_height) = self.size;
        let area = if self.last_frame.is_empty() {
            Area { left: 0, top: 0, width: frame_width, height: frame_height }
        } else {
            changed_area(&self.last_frame, &pixels, frame_width)
        };
        self.write_frame(&pixels, area, ms)?;
        self.last_frame = pixels;
        Ok(())
    }

    fn finish(&mut self) -> Result<(), ClipError> {
        if self.len == 0 {
            return Err(EncodeError::of_encoder(ENCODER_CLIP, "there is no frame").into());
        }
        for (name, body) in std::mem::take(&mut self.last_chunks) {
            self.write_chunk(name, &body)?;
        }
        // The length of the file stands at byte 4, and counts from byte 8. The first chunk, with the flags, begins at byte 12.
        let len = u32::try_from(self.len - 8)
            .map_err(|_| EncodeError::of_encoder(ENCODER_CLIP, "it has more than 4 GB"))?;
        let (width, height) = self.size;
        self.output.seek(SeekFrom::Start(self.start + 4))?;
        self.output.write_all(&len.to_le_bytes())?;
        self.output.seek(SeekFrom::Start(self.start + 12))?;
        self.output.write_all(&extended_header(self.flags, width, height))?;
        self.output.seek(SeekFrom::Start(self.start + self.len))?;
        Ok(self.output.flush()?)
    }
}
