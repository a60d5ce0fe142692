//! Reads TIFF files whose colours the crate `tiff` does not know: palettes, gray with alpha, gray of 2 and 4 bits, YCbCr.
//! Scanners and cameras write such files (TIFF 6.0, §§ 5, 8, 18 and 21).
//!
//! The crate can decompress their data, but refuses the colours. So:
//! 1. [`ScannedTiff::read`] tells from the header whether a file is of these kinds.
//! 2. [`ScannedTiff::pixels`] makes a copy of the file whose header says that its samples are gray.
//! 3. The crate decompresses the copy, and so returns the samples as they are stored.
//! 4. The functions of [`convert`] compute the real colours from them.

mod convert;

use std::io::Cursor;

use filters::{Channels, Samples};
use tiff::decoder::{Decoder, DecodingResult, Limits as TiffLimits};
use tiff::{TiffError, TiffUnsupportedError};

use crate::decode::Limits;
use crate::error::{CodecError, one_line};
use crate::tiff::{Directory, EXTRA};
use convert::{blocks_to_rgb, first_samples, unpack_bits};

// The header of a TIFF is a list of entries. These are the numbers (tags) of those that are read.
const WIDTH: u16 = 256;
const HEIGHT: u16 = 257;
const BITS: u16 = 258;
const COMPRESSION: u16 = 259;
const PHOTOMETRIC: u16 = 262;
const SAMPLES: u16 = 277;
const ROWS_PER_STRIP: u16 = 278;
const PLANES: u16 = 284;
const PREDICTOR: u16 = 317;
const COLOUR_MAP: u16 = 320;
const TILE_WIDTH: u16 = 322;
const SAMPLE_FORMAT: u16 = 339;
const SUBSAMPLING: u16 = 530;

// Values of `PHOTOMETRIC`, which says what the samples mean.
const GRAY_ZERO_IS_WHITE: u64 = 0;
const GRAY: u64 = 1;
const PALETTE: u64 = 3;
const YCBCR: u64 = 6;
/// The value of `COMPRESSION` for JPEG.
const PACKED_AS_JPEG: u64 = 7;

/// What the header of such a file says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ScannedTiff {
    pub size: (u32, u32),
    /// The channels of the decoded picture.
    pub channels: Channels,
    /// Bits of a sample of the decoded picture.
    pub bits: u8,
    colors: StoredColors,
}

/// How the file stores the colour of a pixel. Gray is *inverted* if a sample of 0 stands for white.
#[derive(Clone, Debug, PartialEq, Eq)]
enum StoredColors {
    /// As its number in a palette.
    Palette { bits: u8, palette: Vec<[u8; 3]> },
    /// As gray of 2 or 4 bits.
    Gray { bits: u8, is_inverted: bool },
    /// As gray of 8 or 16 bits, and further samples, of which the first may be alpha.
    GrayAndMore { samples: usize, is_inverted: bool },
    /// As YCbCr: its brightness, and a colour that `across` × `down` neighbours share (subsampling).
    YCbCr { across: usize, down: usize },
}

impl ScannedTiff {
    /// Reads the header of the first page; `None` if its colours are not of these kinds.
    pub(crate) fn read(bytes: &[u8]) -> Option<ScannedTiff> {
        let tiff = Directory::new(bytes)?;
        let side = |tag| u32::try_from(tiff.value(tag)?).ok().filter(|side| *side > 0);
        let size = (side(WIDTH)?, side(HEIGHT)?);
        let bits = u8::try_from(tiff.value(BITS).unwrap_or(1)).ok()?;
        let samples = tiff.value(SAMPLES).unwrap_or(1);
        // Whether the samples of a pixel stand side by side. In other files each channel is a picture of its own.
        let has_one_plane = tiff.value(PLANES).unwrap_or(1) == 1;
        let has_unsigned_numbers = tiff.value(SAMPLE_FORMAT).unwrap_or(1) == 1;
        if !has_unsigned_numbers {
            return None;
        }
        let photometric = tiff.value(PHOTOMETRIC)?;
        let is_inverted = photometric == GRAY_ZERO_IS_WHITE;
        let (colors, channels) = match (photometric, samples, bits) {
            (PALETTE, 1, 1 | 2 | 4 | 8) => {
                (StoredColors::Palette { bits, palette: palette(&tiff, bits)? }, Channels::Rgb)
            }
            (GRAY_ZERO_IS_WHITE | GRAY, 1, 2 | 4) => {
                (StoredColors::Gray { bits, is_inverted }, Channels::Gray)
            }
            (GRAY_ZERO_IS_WHITE | GRAY, 2..=8, 8 | 16) if has_one_plane => {
                // The entry says whether the further sample is alpha (1 or 2) or other data.
                let is_alpha = matches!(tiff.value(EXTRA), Some(1 | 2));
                let channels = if is_alpha { Channels::GrayAlpha } else { Channels::Gray };
                (StoredColors::GrayAndMore { samples: samples as usize, is_inverted }, channels)
            }
            (YCBCR, 3, 8) if has_one_plane => {
                let subsampling = tiff.values(SUBSAMPLING);
                let [across, down] =
                    if subsampling.is_empty() { [2, 2] } else { subsampling.try_into().ok()? };
                // In a TIFF packed as JPEG, the JPEG decoder already gives each pixel its colour.
                let (across, down) =
                    if tiff.value(COMPRESSION) == Some(PACKED_AS_JPEG) { (1, 1) } else { (across, down) };
                let is_known = |pixels| [1, 2, 4].contains(&pixels);
                if !is_known(across) || !is_known(down) {
                    return None;
                }
                (StoredColors::YCbCr { across: across as usize, down: down as usize }, Channels::Rgb)
            }
            _ => return None,
        };
        let bits = if matches!(colors, StoredColors::GrayAndMore { .. }) { bits } else { 8 };
        Some(ScannedTiff { size, channels, bits, colors })
    }

    /// Decodes the pixels. `bytes` is the file whose header this is.
    pub(crate) fn pixels(&self, bytes: &[u8], limits: &Limits) -> Result<Samples, CodecError> {
        let tiff = Directory::new(bytes).ok_or_else(ends_early)?;
        // The copy says that its samples are gray, so that the crate unpacks them.
        let mut copy = bytes.to_vec();
        match self.colors {
            // Where no pixels share their colour, the crate unpacks YCbCr too.
            StoredColors::YCbCr { across: 1, down: 1 } => {}
            StoredColors::YCbCr { across, down } => {
                self.declare_blocks_gray(&tiff, (across as u32, down as u32), &mut copy)?;
            }
            _ => tiff.set_value(&mut copy, PHOTOMETRIC, GRAY as u32),
        }
        let stored = unpack(copy, limits)?;
        self.convert_colors(stored)
    }

    /// Turns the samples as they are stored into those of the picture.
    fn convert_colors(&self, stored: DecodingResult) -> Result<Samples, CodecError> {
        let (width, height) = (self.size.0 as usize, self.size.1 as usize);
        let with_8_bits = |stored: DecodingResult| match stored {
            DecodingResult::U8(samples) => Ok(samples),
            _ => Err(ends_early()),
        };
        let samples = match &self.colors {
            StoredColors::Palette { bits, palette } => {
                let numbers = with_8_bits(stored)?;
                let color = |number: u8| palette.get(usize::from(number)).copied().unwrap_or_default();
                Samples::U8(unpack_bits(&numbers, *bits, width).flat_map(color).collect())
            }
            StoredColors::Gray { bits, is_inverted } => {
                let shades = with_8_bits(stored)?;
                let max = (1 << bits) - 1;
                let to_8_bits = |value: u8| (if *is_inverted { max - value } else { value }) * (255 / max);
                Samples::U8(unpack_bits(&shades, *bits, width).map(to_8_bits).collect())
            }
            StoredColors::GrayAndMore { samples: stored_count, is_inverted } => {
                let count = self.channels.count();
                match stored {
                    DecodingResult::U8(samples) => {
                        let shade = |gray: u8| if *is_inverted { !gray } else { gray };
                        Samples::U8(first_samples(&samples, *stored_count, count, shade))
                    }
                    DecodingResult::U16(samples) => {
                        let shade = |gray: u16| if *is_inverted { !gray } else { gray };
                        Samples::U16(first_samples(&samples, *stored_count, count, shade))
                    }
                    _ => return Err(ends_early()),
                }
            }
            StoredColors::YCbCr { across, down } => {
                Samples::U8(blocks_to_rgb(&with_8_bits(stored)?, (width, height), (*across, *down)))
            }
        };
        match samples.len() == width * height * self.channels.count() {
            true => Ok(samples),
            false => Err(ends_early()),
        }
    }

    /// Changes the header in `copy` for pixels that share their colour, `across` × `down` of them. The file stores these as a block:
    /// the brightness of each pixel, then the two colour samples. The decoder reads a row of blocks as one long row of gray.
    fn declare_blocks_gray(
        &self,
        tiff: &Directory,
        (across, down): (u32, u32),
        copy: &mut [u8],
    ) -> Result<(), CodecError> {
        let refused =
            |what: &str| Err(CodecError::Unsupported { what: format!("a TIFF in YCbCr with {what}") });
        if tiff.value(TILE_WIDTH).is_some() {
            return refused("shared colours in tiles");
        }
        if tiff.value(PREDICTOR).unwrap_or(1) != 1 {
            return refused("shared colours and a predictor");
        }
        let width = u64::from(self.size.0.div_ceil(across)) * u64::from(across * down + 2);
        let rows = tiff.value(ROWS_PER_STRIP).and_then(|rows| u32::try_from(rows).ok()).unwrap_or(u32::MAX);
        tiff.set_value(copy, WIDTH, u32::try_from(width).unwrap_or(u32::MAX));
        tiff.set_value(copy, HEIGHT, self.size.1.div_ceil(down));
        tiff.set_value(copy, ROWS_PER_STRIP, rows.div_ceil(down));
        tiff.set_value(copy, BITS, 8);
        tiff.set_value(copy, SAMPLES, 1);
        tiff.set_value(copy, PHOTOMETRIC, GRAY as u32);
        Ok(())
    }
}

fn ends_early() -> CodecError {
    CodecError::damaged("TIFF", "its data ends before the picture does")
}

/// Unpacks the samples as the file stores them.
pub(crate) fn unpack(file: Vec<u8>, limits: &Limits) -> Result<DecodingResult, CodecError> {
    let bytes_max = usize::try_from(limits.decoded_bytes_max).unwrap_or(usize::MAX);
    let mut decoder_limits = TiffLimits::default();
    (decoder_limits.decoding_buffer_size, decoder_limits.intermediate_buffer_size) = (bytes_max, bytes_max);
    let decoder = Decoder::new(Cursor::new(file));
    let samples = decoder.and_then(|decoder| decoder.with_limits(decoder_limits).read_image());
    samples.map_err(|error| match error {
        TiffError::UnsupportedError(what) => CodecError::Unsupported { what: describe(&what) },
        other => CodecError::damaged("TIFF", one_line(&other.to_string())),
    })
}

/// Says for people what the decoder does not support.
fn describe(what: &TiffUnsupportedError) -> String {
    match what {
        TiffUnsupportedError::UnsupportedCompressionMethod(method) => format!("a TIFF packed by {method:?}"),
        TiffUnsupportedError::HorizontalPredictor(_) | TiffUnsupportedError::FloatingPointPredictor(_) => {
            "a TIFF with this predictor".to_owned()
        }
        _ => "a TIFF with colours of this kind".to_owned(),
    }
}

/// The colours of a palette. Each has 16 bits, but some writers use the lower 8 alone.
fn palette(tiff: &Directory, bits: u8) -> Option<Vec<[u8; 3]>> {
    let (values, count) = (tiff.values(COLOUR_MAP), 1 << bits);
    let shift = if values.iter().all(|value| *value < 256) { 0 } else { 8 };
    let [red, green, blue] = [0, 1, 2].map(|n| values.get(n * count..(n + 1) * count));
    let all = red?.iter().zip(green?).zip(blue?);
    Some(all.map(|((red, green), blue)| [red, green, blue].map(|value| (value >> shift) as u8)).collect())
}
