//! Decodes HEIC, the photos of iPhones and of many Android phones, with the crate heic-decoder. `headers` reads size and
//! metadata; once the caller has checked the size, `pixels` reads the picture. A build without the feature `heic` has none of it.
//!
//! The pictures of phones take a quicker way (`grid`): `strips` decodes them exactly, and `reduced` well enough for a preview.
//!
//! Two things are corrected for the crate:
//! - If a file does not name its colour matrix (the formula from its samples to RGB), BT.601 is meant (ISO/IEC 23000-22,
//!   §7.3.6.4); the crate would take BT.709.
//! - A file lists by number which *properties* (size, turn and so on) each of its pictures has. Some of Samsung's files list the
//!   number 0, which stands for none; the crate would refuse them.

mod grid;
mod reduced;
mod small;
mod strips;
mod threads;

use std::borrow::Cow;
use std::io::Write as _;
use std::ops::Range;

use containers::heif::Heif;
use filters::{Channels, Raster, Samples};
use heic_decoder::{ColorInfo, HeifError, RgbOptions};

use crate::decode::{Hdr, Metadata};
use crate::error::{CodecError, one_line};
use crate::exif::strip_prefix;
use crate::jpeg_metadata::XMP_BYTES_MAX;
pub(crate) use grid::Grid;
pub(crate) use small::{SMALL_BYTES_MAX, large_thumbnail, small};
use threads::on_threads;

/// The colour matrix is not specified (a code of ITU-T H.273).
const UNSPECIFIED: u16 = 2;
/// The colour matrix of BT.601 (a code of ITU-T H.273).
const BT_601: u16 = 6;

pub(crate) struct Headers {
    /// Width and height, as the picture is shown.
    pub size: (u32, u32),
    /// Each sample has 8 bits.
    pub channels: Channels,
    pub metadata: Metadata,
    pub is_hdr: bool,
    /// Whether it is put together of smaller pictures.
    pub has_tiles: bool,
}

fn to_codec_error(error: HeifError) -> CodecError {
    let reason = one_line(&error.to_string());
    match error {
        HeifError::Unsupported(_) => {
            CodecError::Unsupported { what: format!("a HEIC of this kind ({reason})") }
        }
        _ => CodecError::damaged("HEIC", reason),
    }
}

/// Reads what stands before the pixels.
pub(crate) fn headers(bytes: &[u8]) -> Result<Headers, CodecError> {
    let heif = Heif::new(bytes).ok_or_else(|| CodecError::damaged("HEIC", "it names no picture"))?;
    if !heif.is_whole() {
        return Err(CodecError::damaged("HEIC", "some of its data is missing: it was cut off"));
    }
    let mended = without_empty_properties(bytes, &heif);
    let info = heic_decoder::probe(&mended).map_err(to_codec_error)?;
    let is_hdr = stated_colours(&mended).and_then(hdr_of).is_some();
    let side = |side: usize| u32::try_from(side).ok().filter(|side| *side > 0);
    let size = side(info.width).zip(side(info.height));
    // The first EXIF block and the first XMP packet belong to the main picture.
    let first_of = |ranges: Vec<Range<usize>>| ranges.into_iter().next().map(|range| &bytes[range]);
    let xmp = first_of(heif.xmp()).filter(|xmp| xmp.len() <= XMP_BYTES_MAX);
    Ok(Headers {
        size: size.ok_or_else(|| CodecError::damaged("HEIC", "its picture has no size"))?,
        channels: if info.alpha_bit_depth.is_some() { Channels::Rgba } else { Channels::Rgb },
        metadata: Metadata {
            exif: first_of(heif.exif()).map(|exif| strip_prefix(exif).to_vec()),
            // The pixels of an HDR picture are converted, so its profile no longer applies.
            icc: heif.icc().filter(|_| !is_hdr).map(<[u8]>::to_vec),
            xmp: xmp.map(<[u8]>::to_vec),
            iptc: None,
        },
        is_hdr,
        has_tiles: heif.tiles().len() > 1,
    })
}

/// What the boxes of a file say of its colours. The coded picture may say it too, but that is known only once it is decoded.
fn stated_colours(bytes: &[u8]) -> Option<ColorInfo> {
    heic_decoder::read_metadata(bytes).ok()?.color_info
}

fn hdr_of(colours: ColorInfo) -> Option<Hdr> {
    Hdr::from_codes(colours.color_primaries, colours.transfer_characteristics)
}

/// The tiles of a picture of the kind that phones write; `None` for all others.
pub(crate) fn grid_of(bytes: &[u8]) -> Option<Grid> {
    Grid::read(&without_empty_properties(bytes, &Heif::new(bytes)?))
}

/// Decodes the picture, upright and with 8 bits.
pub(crate) fn pixels(bytes: &[u8], (width, height): (u32, u32)) -> Result<Raster, CodecError> {
    if let Some(grid) = grid_of(bytes) {
        return pixels_of_grid(&grid, (width, height));
    }
    let heif = Heif::new(bytes).ok_or_else(|| CodecError::damaged("HEIC", "it names no picture"))?;
    let pixel_count = u64::from(width) * u64::from(height);
    let raster = on_threads(pixel_count, || decode(&without_empty_properties(bytes, &heif), None))?;
    if (raster.width, raster.height) != (width, height) {
        return Err(CodecError::damaged("HEIC", "its picture has another size than it says"));
    }
    Ok(raster)
}

fn pixels_of_grid(grid: &Grid, (width, height): (u32, u32)) -> Result<Raster, CodecError> {
    let mut samples = Vec::with_capacity(width as usize * height as usize * 3);
    let written = grid.decode_rows(|rows| samples.write_all(rows))?;
    written.map_err(|error| CodecError::damaged("HEIC", error.to_string()))?;
    Raster::new(width, height, Channels::Rgb, Samples::U8(samples))
        .map_err(|error| CodecError::damaged("HEIC", error.to_string()))
}

/// How the samples become RGB, if a file says this of its colours.
fn rgb_options(colours: Option<ColorInfo>) -> RgbOptions {
    // Without any colour information the samples count as limited in range, as ITU-T H.265 has it. libheif reads such files in
    // the same way, although by ISO/IEC 23000-22 their range would be full.
    let unspecified = ColorInfo { matrix_coefficients: UNSPECIFIED, ..ColorInfo::default() };
    let mut color_info = colours.unwrap_or(unspecified);
    if color_info.matrix_coefficients == UNSPECIFIED {
        color_info.matrix_coefficients = BT_601;
    }
    RgbOptions { color: Some(color_info), ..RgbOptions::default() }
}

/// Decodes the main picture of a file. If that is a tile, `colours` are those of the whole picture.
fn decode(bytes: &[u8], colours: Option<ColorInfo>) -> Result<Raster, CodecError> {
    let image = heic_decoder::decode(bytes).map_err(to_codec_error)?;
    let hdr = colours.or(image.metadata.color_info).and_then(hdr_of);
    let options = rgb_options(colours.or(image.color_info));
    let (size, channels, samples) = if let Some(hdr) = hdr {
        let (size, channels, samples) = if image.alpha.is_some() {
            let rgba = image.to_rgba16_with_options(&options).map_err(to_codec_error)?;
            ((rgba.width, rgba.height), Channels::Rgba, rgba.data)
        } else {
            let rgb = image.to_rgb16_with_options(&options).map_err(to_codec_error)?;
            ((rgb.width, rgb.height), Channels::Rgb, rgb.data)
        };
        drop(image);
        (size, channels, hdr.to_eight_bits(samples, channels))
    } else if image.alpha.is_some() {
        let rgba = image.to_rgba8_with_options(&options).map_err(to_codec_error)?;
        let samples = if rgba.premultiplied { divide_by_alpha(rgba.data) } else { rgba.data };
        ((rgba.width, rgba.height), Channels::Rgba, samples)
    } else {
        let rgb = image.to_rgb8_with_options(&options).map_err(to_codec_error)?;
        ((rgb.width, rgb.height), Channels::Rgb, rgb.data)
    };
    Raster::new(size.0 as u32, size.1 as u32, channels, Samples::U8(samples))
        .map_err(|error| CodecError::damaged("HEIC", error.to_string()))
}

/// The file without properties 0: each is replaced by another property of the same item, because naming one twice does no harm.
fn without_empty_properties<'a>(bytes: &'a [u8], heif: &Heif) -> Cow<'a, [u8]> {
    let empty_properties = heif.empty_properties();
    if empty_properties.is_empty() {
        return Cow::Borrowed(bytes);
    }
    let mut copy = bytes.to_vec();
    for (position, other_property) in empty_properties {
        copy[position] = other_property;
    }
    Cow::Owned(copy)
}

/// Undoes the multiplication of colours by their alpha.
fn divide_by_alpha(mut samples: Vec<u8>) -> Vec<u8> {
    for pixel in samples.as_chunks_mut::<4>().0 {
        let alpha = u16::from(pixel[3]).max(1);
        for colour in &mut pixel[..3] {
            *colour = ((u16::from(*colour) * 255 + alpha / 2) / alpha).min(255) as u8;
        }
    }
    samples
}
