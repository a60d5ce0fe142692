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

use filters::Channels;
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
    /// Whether it is the latter.
    ycck: bool,
    pub exif: Option<Vec<u8>>,
    pub icc: Option<Vec<u8>>,
}

/// The decoded pixels, and why some of them may be wrong, if so.
pub(crate) struct Pixels {
    pub samples: Vec<u8>,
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
        ycck: decoder.input_colorspace() == Some(ColorSpace::YCCK),
        exif: decoder.exif().cloned(),
        icc: decoder.icc_profile(),
    })
}

/// Decodes the pixels of a file whose `headers` were found within the limits.
pub(crate) fn pixels(bytes: &[u8], headers: &Headers) -> Result<Pixels, CodecError> {
    if let Some(samples) = baseline_decoder::decode(bytes, headers.size) {
        return Ok(Pixels { samples, damaged: None });
    }
    let colours = if headers.channels == Channels::Gray { ColorSpace::Luma } else { ColorSpace::RGB };
    pixels_by_zune(bytes, headers.size, colours)
}

/// Decodes a CMYK or YCCK file to four samples for each pixel, where 255 is full ink.
pub(crate) fn inks(bytes: &[u8], headers: &Headers) -> Result<Pixels, CodecError> {
    // Asked for the file's own colours, zune-jpeg gives the samples as they are stored.
    let stored_colours = if headers.ycck { ColorSpace::YCCK } else { ColorSpace::CMYK };
    let mut pixels = pixels_by_zune(bytes, headers.size, stored_colours)?;

    // Photoshop stores each ink inverted, and all programs follow it. YCCK inverts the first three once more, and codes them
    // as if they were red, green and blue.
    for pixel in pixels.samples.as_chunks_mut::<4>().0 {
        *pixel = match *pixel {
            [luma, blue, red, black] if headers.ycck => {
                let (luma, blue, red) = (f32::from(luma), f32::from(blue) - 128.0, f32::from(red) - 128.0);
                let inks =
                    [luma + 1.402 * red, luma - 0.344_136 * blue - 0.714_136 * red, luma + 1.772 * blue];
                let [cyan, magenta, yellow] = inks.map(|ink| (ink + 0.5) as u8);
                [cyan, magenta, yellow, 255 - black]
            }
            inverted => inverted.map(|ink| 255 - ink),
        };
    }
    Ok(pixels)
}

fn pixels_by_zune(bytes: &[u8], size: (u32, u32), colours: ColorSpace) -> Result<Pixels, CodecError> {
    let (samples, strict_error) = match decode_samples(bytes, size, colours, Mode::Strict) {
        Ok(samples) => (samples, None),
        Err(error) => {
            let samples = decode_samples(bytes, size, colours, Mode::Tolerant)?;
            // The strict mode refuses stray bytes between the segments, which do no harm. `damage` overrules it for most files, but
            // cannot for progressive ones. So the error is dropped if the file passes without these bytes.
            let has_only_strays = without_stray_bytes(bytes)
                .is_some_and(|clean| decode_samples(&clean, size, colours, Mode::Strict).is_ok());
            let reason = match error {
                CodecError::Damaged { reason, .. } => reason,
                other => other.to_string(),
            };
            (samples, (!has_only_strays).then_some(reason))
        }
    };
    Ok(Pixels { samples, damaged: damage(bytes, strict_error) })
}

fn decode_samples(
    bytes: &[u8],
    (width, height): (u32, u32),
    colours: ColorSpace,
    mode: Mode,
) -> Result<Vec<u8>, CodecError> {
    let mut decoder = decoder(bytes, mode);
    decoder.set_options((*decoder.options()).jpeg_set_out_colorspace(colours));
    let samples = decoder.decode().map_err(from_zune)?;
    let expected = width as usize * height as usize * colours.num_components();
    if samples.len() != expected {
        return Err(damage_error(format!("{} samples came out where {expected} should", samples.len())));
    }
    Ok(samples)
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
