//! The first pass of [`clahe`](crate::clahe), which equalises the contrast of a picture place by place.
//!
//! The picture is cut into a [`Grid`] of equal tiles. [`Tiles`] counts for each tile how often each luma (brightness) occurs in
//! it; threads can count different rows and merge their counts. Then [`Tiles::tables`] turns each histogram into a table that
//! has the new luma for each old one. Grid and tables are OpenCV's to the bit: the same clipping, and the same
//! [floats of 32 bits](crate::binary32).

use std::ops::Range;

use crate::binary32::Binary32;
use crate::equalize::cumulated;
use crate::histogram::{Histogram, visible_luma};
use crate::raster::Shape;
use crate::sample::Sample;
use crate::view::{View, reflect};

/// How a picture is cut into tiles. The tiles may reach beyond the picture's right and lower edge, where it is
/// [mirrored](reflect).
#[derive(Clone, Copy)]
pub(crate) struct Grid {
    /// The whole picture.
    pub source: Shape,
    /// Tiles along a side.
    pub tiles: u32,
    /// Width of a tile, in pixels.
    pub width: u32,
    /// Height of a tile, in pixels.
    pub height: u32,
}

impl Grid {
    fn new(source: Shape, tiles: u32) -> Grid {
        // If one side is not a multiple of `tiles`, OpenCV enlarges both. A side that is a multiple then grows by a
        // whole pixel per tile.
        let is_divisible = source.width.is_multiple_of(tiles) && source.height.is_multiple_of(tiles);
        let side = |pixels: u32| pixels / tiles + u32::from(!is_divisible);
        Grid { source, tiles, width: side(source.width), height: side(source.height) }
    }
}

/// A histogram for each tile.
pub(crate) struct Tiles {
    pub grid: Grid,
    /// Bits of a sample: 8 or 16.
    pub bits: u8,
    /// Row by row.
    histograms: Vec<Histogram>,
}

impl Tiles {
    pub(crate) fn new(source: Shape, bits: u8, tiles: u32) -> Tiles {
        Tiles {
            grid: Grid::new(source, tiles),
            bits,
            histograms: (0..tiles * tiles).map(|_| Histogram::new(bits)).collect(),
        }
    }

    /// Counts the source rows `rows`, and their mirror images beyond the picture's edges.
    pub(crate) fn add<T: Sample>(&mut self, source: &View<T>, rows: Range<u32>) {
        let Grid { source: shape, tiles, width, height } = self.grid;
        // Rows of the grid, each with the source row that it shows.
        let mirrored_rows = (shape.height..tiles * height)
            .map(|y| (y, reflect(i64::from(y), shape.height)))
            .filter(|(_, source_y)| rows.contains(source_y));
        let all_rows = rows.clone().map(|y| (y, y)).chain(mirrored_rows);
        // For each column of the grid, the source column that it shows.
        let source_columns: Vec<u32> =
            (0..tiles * width).map(|x| reflect(i64::from(x), shape.width)).collect();
        let mut lumas = Vec::with_capacity(shape.width as usize);
        for (y, source_y) in all_rows {
            let pixels = source.row(source_y).chunks_exact(shape.channels.count());
            lumas.clear();
            lumas.extend(pixels.map(|pixel| visible_luma(shape.channels, pixel)));
            let first_tile = (y / height * tiles) as usize;
            let histograms = &mut self.histograms[first_tile..][..tiles as usize];
            let columns_of_tiles = source_columns.chunks_exact(width as usize);
            for (histogram, columns) in histograms.iter_mut().zip(columns_of_tiles) {
                for luma in columns.iter().filter_map(|x| lumas[*x as usize]) {
                    histogram.count(luma);
                }
            }
        }
    }

    /// Adds the counts of other rows of the same picture.
    pub(crate) fn merge(&mut self, other: &Tiles) {
        for (histogram, more) in self.histograms.iter_mut().zip(&other.histograms) {
            histogram.merge(more);
        }
    }

    /// The tables of all tiles, one after the other. Each has 2^`bits` entries. `clip` is the contrast limit in thousandths.
    pub(crate) fn tables(&self, clip: u32) -> Vec<u16> {
        let mut tables = Vec::with_capacity(self.histograms.len() << self.bits);
        self.histograms.iter().for_each(|histogram| tables.extend(tile_table(histogram, clip)));
        tables
    }
}

/// The table of one tile: the new luma for each old one.
///
/// Equalising maps a luma to the share of pixels that are at most as bright, so a frequent luma makes the table steep and the
/// contrast high. To limit that, no count may exceed `clip` thousandths of the mean count. What is cut off is given back to all
/// lumas evenly.
fn tile_table(histogram: &Histogram, clip: u32) -> Vec<u16> {
    let (max, bins) = (histogram.max(), histogram.max() + 1);
    // A picture and its mirrored borders have far fewer than 2³² pixels.
    let pixels = histogram.total() as u32;
    if pixels == 0 {
        return (0..=max).map(|luma| luma as u16).collect();
    }
    let limit = (u64::from(clip) * u64::from(pixels) / (1000 * u64::from(bins))).max(1);
    let limit = limit.min(u64::from(u32::MAX)) as u32;
    let excess: u32 = histogram.counts().iter().map(|count| count.saturating_sub(limit)).sum();
    let (share, remainder) = (excess / bins, excess % bins);
    let mut counts: Vec<u32> = histogram.counts().iter().map(|count| count.min(&limit) + share).collect();
    // What cannot be shared evenly is spread one pixel at a time, at equal steps from the first luma on.
    let step = bins.checked_div(remainder).unwrap_or(1);
    counts.iter_mut().step_by(step as usize).take(remainder as usize).for_each(|count| *count += 1);
    // Luma k becomes (Σ counts up to k) · max / pixels.
    cumulated(Binary32::quotient(max, pixels), max, counts.into_iter()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::Channels;

    fn gray(width: u32, height: u32) -> Shape {
        Shape { width, height, channels: Channels::Gray }
    }

    #[test]
    fn the_grid_is_opencvs() {
        let tile = |width, height, tiles| {
            let grid = Grid::new(gray(width, height), tiles);
            (grid.width, grid.height)
        };
        assert_eq!(tile(64, 32, 8), (8, 4));
        assert_eq!(tile(65, 32, 8), (9, 5), "the side that can be divided grows as well");
        assert_eq!(tile(3, 1, 8), (1, 1));
    }

    #[test]
    fn every_pixel_and_every_mirrored_one_counts_once() {
        for (width, height, tiles) in [(16, 8, 4), (17, 9, 4), (3, 2, 16), (1, 1, 16), (5, 40, 7)] {
            let shape = gray(width, height);
            let samples: Vec<u8> = (0..width * height).map(|i| (i * 37) as u8).collect();
            let mut survey = Tiles::new(shape, 8, tiles);
            survey.add(&View::new(shape, 0, &samples), 0..height);
            let grid = survey.grid;
            let mut plain = vec![vec![0_u32; 256]; (tiles * tiles) as usize];
            for y in 0..grid.height * tiles {
                for x in 0..grid.width * tiles {
                    let at = reflect(y.into(), height) * width + reflect(x.into(), width);
                    let tile = y / grid.height * tiles + x / grid.width;
                    plain[tile as usize][usize::from(samples[at as usize])] += 1;
                }
            }
            let found: Vec<&[u32]> = survey.histograms.iter().map(Histogram::counts).collect();
            assert_eq!(found, plain, "{width}x{height} in {tiles}");
        }
    }

    #[test]
    fn clipped_counts_are_given_back() {
        let histogram = |counts: &[(u8, u32)]| {
            let mut histogram = Histogram::new(8);
            for (luma, count) in counts {
                (0..*count).for_each(|_| histogram.count(*luma));
            }
            histogram
        };
        // Nothing above 40 * 512 / 256 = 80 pixels: 64 tones of 8, so each step is 8 / 512 of 255.
        let even: Vec<(u8, u32)> = (0..64).map(|i| (i * 4, 8)).collect();
        let found = tile_table(&histogram(&even), 40_000);
        assert_eq!([0, 3, 4, 252].map(|i: usize| found[i]), [4, 4, 8, 255]);
        // 512 pixels of one tone, of which at most 1 * 512 / 256 = 2 stay there. The other 510 give each tone one
        // pixel, and each of the first 254 tones (every 256 / 254 = 1st) one more.
        let found = tile_table(&histogram(&[(200, 512)]), 1000);
        let sum = |luma: u32| 1 + luma + (luma + 1).min(254) + if luma >= 200 { 2 } else { 0 };
        for luma in 0..256_u32 {
            let expected = (f64::from(sum(luma)) * 255.0 / 512.0).round_ties_even();
            assert_eq!(f64::from(found[luma as usize]), expected, "{luma}");
        }
        let same: Vec<u16> = (0..=255).collect();
        assert_eq!(tile_table(&Histogram::new(8), 2000), same, "nothing is seen");
    }
}
