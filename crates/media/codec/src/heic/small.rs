//! Makes a small picture of a HEIC that is too large to be in memory, as phones with 200 megapixels write. Such a picture is put
//! together of *tiles*, each a picture of its own. The decoder reads only the main picture of a file, so in a copy of the file one
//! tile after the other is named as that. The file's own thumbnail is read in the same way.

use containers::heif::Heif;
use filters::{Channels, Raster, Samples};

use super::threads::on_threads;
use super::{decode, stated_colours, to_codec_error, without_empty_properties};
use crate::decode::Limits;
use crate::error::CodecError;
use crate::orient;

/// Longest side of the small picture.
const SIDE_MAX: usize = 2 * crate::PREVIEW_SIDE_MAX as usize;
/// Memory for it while it is made: four sums of 4 bytes for each pixel.
pub(crate) const SMALL_BYTES_MAX: u64 = (SIDE_MAX * SIDE_MAX * 16) as u64;

/// By what share the shape of a thumbnail may differ from that of its picture. Its sides are rounded to even numbers.
const SHAPE_TOLERANCE: f64 = 0.01;

/// The thumbnail in the file if it has one, which takes no time. Otherwise the picture scaled down, without its transparency.
pub(crate) fn small(bytes: &[u8], limits: &Limits) -> Result<Raster, CodecError> {
    let misfit = || CodecError::damaged("HEIC", "its tiles do not fit together");
    let heif = Heif::new(bytes).ok_or_else(misfit)?;
    let mut copy = without_empty_properties(bytes, &heif).into_owned();
    let whole = heic_decoder::probe(&copy).map_err(to_codec_error)?;
    let colours = stated_colours(&copy);
    let mut decode_item = |item, colours| {
        heif.set_primary_item(&mut copy, item).ok_or_else(misfit)?;
        let info = heic_decoder::probe(&copy).map_err(to_codec_error)?;
        CodecError::check_size(limits, (info.width as u32, info.height as u32), 4)?;
        decode(&copy, colours)
    };
    // One thread is enough for one tile at a time.
    on_threads(0, || {
        if let Some(thumbnail) = heif.thumbnail().and_then(|item| decode_item(item, None).ok()) {
            return Ok(thumbnail);
        }
        let mut canvas = Canvas::new(whole.coded_width, whole.coded_height);
        let (mut left, mut top) = (0, 0);
        for item in heif.tiles() {
            if top >= canvas.height {
                break;
            }
            let tile = decode_item(item, colours)?;
            canvas.add(&tile, left, top);
            left += tile.width as usize;
            if left >= canvas.width {
                (left, top) = (0, top + tile.height as usize);
            }
        }
        let stored = canvas.means().ok_or_else(misfit)?;
        Ok(heif.orientations().fold(stored, orient::turn_upright))
    })
}

/// The thumbnail in the file, if it can stand for a picture of this upright size: it has the same shape, and is at least as large as
/// a preview. Those of Samsung and Sony are; an iPhone's has 320 pixels.
pub(crate) fn large_thumbnail(bytes: &[u8], (width, height): (u32, u32), limits: &Limits) -> Option<Raster> {
    let heif = Heif::new(bytes)?;
    let item = heif.thumbnail()?;
    let mut copy = without_empty_properties(bytes, &heif).into_owned();
    heif.set_primary_item(&mut copy, item)?;

    let info = heic_decoder::probe(&copy).ok()?;
    let size = (u32::try_from(info.width).ok()?, u32::try_from(info.height).ok()?);
    CodecError::check_size(limits, size, 4).ok()?;
    let is_large_enough = size.0.max(size.1) >= crate::PREVIEW_SIDE_MAX;
    let is_smaller = size.0 < width;
    let shape_ratio = f64::from(size.0) * f64::from(height) / (f64::from(size.1) * f64::from(width));
    if !is_large_enough || !is_smaller || (shape_ratio - 1.0).abs() > SHAPE_TOLERANCE {
        return None;
    }
    on_threads(0, || decode(&copy, None)).ok()
}

/// Sums up a picture in squares, each of which becomes a pixel.
struct Canvas {
    width: usize,
    height: usize,
    /// The side of a square is 2 to this power.
    shift: u32,
    /// For each square red, green, blue, and the number of its pixels.
    sums: Vec<[u32; 4]>,
}

impl Canvas {
    fn new(width: usize, height: usize) -> Canvas {
        let side = width.max(height).div_ceil(SIDE_MAX).next_power_of_two();
        let sums = vec![[0; 4]; width.div_ceil(side) * height.div_ceil(side)];
        Canvas { width, height, shift: side.ilog2(), sums }
    }

    fn columns(&self) -> usize {
        self.width.div_ceil(1 << self.shift)
    }

    /// The last tiles may reach beyond the picture.
    fn add(&mut self, tile: &Raster, left: usize, top: usize) {
        let Samples::U8(samples) = &tile.samples else { return };
        let (channels, columns) = (tile.channels.count(), self.columns());
        for (y, row) in (top..self.height).zip(samples.chunks_exact(tile.width as usize * channels)) {
            let sums = &mut self.sums[(y >> self.shift) * columns..];
            for (x, pixel) in (left..self.width).zip(row.chunks_exact(channels)) {
                for (sum, sample) in sums[x >> self.shift].iter_mut().zip([pixel[0], pixel[1], pixel[2], 1]) {
                    *sum = sum.saturating_add(sample.into());
                }
            }
        }
    }

    /// `None` if no tile has reached some square.
    fn means(&self) -> Option<Raster> {
        let mut samples = Vec::new();
        for [colours @ .., count] in &self.sums {
            for sum in colours {
                samples.push(sum.checked_div(*count)? as u8);
            }
        }
        let (width, height) = (self.columns(), self.height.div_ceil(1 << self.shift));
        Raster::new(width as u32, height as u32, Channels::Rgb, Samples::U8(samples)).ok()
    }
}
