//! Decodes JPEGs: [`headers`] reads the size, and once the caller has checked that, [`pixels`] reads the picture.
//!
//! The pixels are always those of the crate zune-jpeg. Three ways are tried in turn:
//! 1. our own [`baseline_decoder`], which gives the same pixels in less time, but takes only ordinary files without any fault;
//! 2. zune-jpeg in its strict mode, which refuses files in which it finds a fault;
//! 3. zune-jpeg in its tolerant mode, which fills what is missing with gray and reports nothing.
//!
//! After 2 or 3, [`damage()`] decides whether the file counts as damaged. For previews, [`reduced()`] decodes at a smaller size.

pub(crate) mod baseline_decoder;
pub(crate) mod baseline_encoder;
mod damage;
mod huffman;
pub(crate) mod jpeg_markers;
pub(crate) mod jpeg_metadata;
pub(crate) mod jpeg_tables;
mod reduced;
mod scan_check;
mod scan_data;

use filters::{Channels, Samples};
use zune_jpeg::JpegDecoder;
use zune_jpeg::errors::DecodeErrors;
use zune_jpeg::zune_core::bytestream::ZCursor;
use zune_jpeg::zune_core::colorspace::ColorSpace;
use zune_jpeg::zune_core::options::DecoderOptions;

use crate::error::{CodecError, one_line};
pub(crate) use damage::damage;
use damage::without_stray_bytes;
pub(crate) use reduced::{is_reducible, reduced, reduced_size};

/// What stands before the pixels.
pub(crate) struct Headers {
    pub size: (u32, u32),
    pub channels: Channels,
    /// Whether the colours are stored as CMYK or YCCK.
    pub cmyk: bool,
    pub exif: Option<Vec<u8>>,
    pub icc: Option<Vec<u8>>,
}

/// The decoded pixels, and why some of them may be wrong, if so.
pub(crate) struct Pixels {
    pub samples: Samples,
    pub damaged: Option<String>,
}

/// The mode of the decoder.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Strict,
    Tolerant,
}

/// Reads the headers, up to the coded pixels. Allocates nothing by the size they claim.
pub(crate) fn headers(bytes: &[u8]) -> Result<Headers, CodecError> {
    let mut decoder = decoder(bytes, Mode::Tolerant);
    decoder.decode_headers().map_err(from_zune)?;
    let (width, height) = decoder.dimensions().ok_or_else(|| damage_error("it has no size"))?;
    let (channels, cmyk) = match decoder.input_colorspace() {
        Some(ColorSpace::Luma) => (Channels::Gray, false),
        Some(ColorSpace::CMYK | ColorSpace::YCCK) => (Channels::Rgb, true),
        _ => (Channels::Rgb, false),
    };
    Ok(Headers {
        size: (width as u32, height as u32),
        channels,
        cmyk,
        exif: decoder.exif().cloned(),
        icc: decoder.icc_profile(),
    })
}

/// Decodes the pixels of a file whose `headers` were found within the limits.
pub(crate) fn pixels(bytes: &[u8], headers: &Headers) -> Result<Pixels, CodecError> {
    if let Some(samples) = baseline_decoder::decode(bytes, headers.size) {
        return Ok(Pixels { samples: Samples::U8(samples), damaged: None });
    }
    let (samples, strict_error) = match decode_samples(bytes, headers, Mode::Strict) {
        Ok(samples) => (samples, None),
        Err(error) => {
            let samples = decode_samples(bytes, headers, Mode::Tolerant)?;
            // The strict mode refuses stray bytes between the segments, which do no harm. `damage` overrules it for most files, but
            // cannot for progressive ones. So the error is dropped if the file passes without these bytes.
            let has_only_strays = without_stray_bytes(bytes)
                .is_some_and(|clean| decode_samples(&clean, headers, Mode::Strict).is_ok());
            let reason = match error {
                CodecError::Damaged { reason, .. } => reason,
                other => other.to_string(),
            };
            (samples, (!has_only_strays).then_some(reason))
        }
    };
    Ok(Pixels { samples, damaged: damage(bytes, strict_error) })
}

fn decode_samples(bytes: &[u8], headers: &Headers, mode: Mode) -> Result<Samples, CodecError> {
    let mut decoder = decoder(bytes, mode);
    let color = if headers.channels == Channels::Gray { ColorSpace::Luma } else { ColorSpace::RGB };
    decoder.set_options((*decoder.options()).jpeg_set_out_colorspace(color));
    let samples = decoder.decode().map_err(from_zune)?;
    let (width, height) = headers.size;
    let expected = width as usize * height as usize * headers.channels.count();
    if samples.len() != expected {
        return Err(damage_error(format!("{} samples came out where {expected} should", samples.len())));
    }
    Ok(Samples::U8(samples))
}

fn decoder(bytes: &[u8], mode: Mode) -> JpegDecoder<ZCursor<&[u8]>> {
    let options = DecoderOptions::default()
        .set_strict_mode(mode == Mode::Strict)
        .set_max_width(usize::from(u16::MAX))
        .set_max_height(usize::from(u16::MAX));
    JpegDecoder::new_with_options(ZCursor::new(bytes), options)
}

fn from_zune(error: DecodeErrors) -> CodecError {
    match error {
        DecodeErrors::Unsupported(scheme) => {
            CodecError::Unsupported { what: one_line(&format!("a JPEG of this kind ({scheme:?})")) }
        }
        other => damage_error(format!("{other:?}")),
    }
}

fn damage_error(error: impl ToString) -> CodecError {
    CodecError::Damaged { media: "JPEG", reason: one_line(&error.to_string()) }
}
