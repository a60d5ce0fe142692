//! `clahe[:CLIP[,TILES]]`: contrast-limited adaptive histogram equalisation, as OpenCV's `createCLAHE`
//! (Zuiderveld, Graphics Gems IV, 1994).
//!
//! There are two passes:
//! 1. The *survey* ([`Tiles`]) cuts the picture into TILES × TILES tiles, and counts a histogram for each. From it each tile
//!    gets an equalisation table of its own, which raises the contrast no more than CLIP allows.
//! 2. [`Mapping`] looks each pixel up in the tables of the four tiles around it, and blends the results by its distance from
//!    their middles, so that no seams show.
//!
//! In colour pictures only the luma (the Y of [YCrCb](crate::ycrcb)) is mapped; chroma and alpha are kept. Wholly transparent
//! pixels are not counted, and a wholly transparent tile has a table that changes nothing.
//!
//! OpenCV blends in floats. Here the weights are integers with 20 bits after the point, and the result is rounded half to
//! even. That gives OpenCV's result if the sides of a tile are powers of two, and differs by at most 1 otherwise.

use crate::binary32::divide_by_power_of_two;
use crate::clahe_tiles::{Grid, Tiles};
use crate::filter::*;
use crate::ycrcb;

/// Smallest contrast limit CLIP, in thousandths.
const CLIP_MIN: u32 = 100;
/// Largest contrast limit CLIP, in thousandths.
const CLIP_MAX: u32 = 40_000;
/// CLIP if it is left out, in thousandths.
const DEFAULT_CLIP: u32 = 2000;
/// Most tiles along a side. Memory bounds it: each has a histogram, 256 KiB for 16-bit pictures.
const TILES_MAX: u32 = 16;
/// TILES if it is left out.
const DEFAULT_TILES: u32 = 8;

/// Contrast-limited adaptive equalisation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Clahe {
    /// Contrast limit, in thousandths.
    pub clip: u32,
    /// Tiles along a side.
    pub tiles: u32,
}

impl Filter for Clahe {
    const INFO: FilterInfo = FilterInfo {
        name: "clahe",
        parameters: "[CLIP (0.1-40) [, TILES (1-16)]], 2,8 if left out",
        example: "clahe:3",
        description: "equalises place by place, with limited contrast",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("clahe", [0x3d50_4c45_e444_a9d0, 0xd1c1_b6ed_6835_490d, 0x4546_8a5e_a68c_cde4])];
    /// `None` until the survey has seen the picture.
    type Tables = Option<Mapping>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("at most two parameters, CLIP and TILES", 0..=2)?;
        Ok(Self {
            clip: parameters
                .optional(0, DEFAULT_CLIP, |parameters| parameters.decimal(0, "clip", CLIP_MIN, CLIP_MAX))?,
            tiles: parameters
                .optional(1, DEFAULT_TILES, |parameters| parameters.whole(1, "tiles", 1, TILES_MAX))?,
        })
    }

    fn parameters_text(&self) -> String {
        let clip = Thousandths(self.clip);
        match (self.clip, self.tiles) {
            (DEFAULT_CLIP, DEFAULT_TILES) => String::new(),
            (_, DEFAULT_TILES) => clip.to_string(),
            (_, tiles) => format!("{clip},{tiles}"),
        }
    }

    fn new_survey(&self, picture: &Picture) -> Option<Survey> {
        Some(Survey::Tiles(Tiles::new(picture.source, picture.bits, self.tiles)))
    }

    fn complete_tables(&self, survey: &Survey, tables: &mut Option<Mapping>) {
        if let Survey::Tiles(tiles) = survey {
            *tables = Some(Mapping::new(tiles, self.clip));
        }
    }

    #[inline(always)]
    fn make_band<T: Depth>(
        &self,
        mapping: &Option<Mapping>,
        source: &View<T>,
        rows: Range<u32>,
        out: &mut [T],
    ) {
        if let Some(mapping) = mapping {
            mapping.apply(source, rows, out);
        }
    }
}

/// The tables of all tiles, and how they are blended.
pub(crate) struct Mapping {
    /// Tiles along a side.
    tiles: usize,
    /// Bits of a sample.
    bits: u32,
    /// For each column and each row of the picture.
    columns: Vec<Blend>,
    rows: Vec<Blend>,
    /// The tables, tile by tile. Each has the new luma for each of the 2^`bits` old ones.
    tables: Vec<u16>,
}

impl Mapping {
    /// From the histograms of the whole picture, with `clip` in thousandths.
    fn new(survey: &Tiles, clip: u32) -> Mapping {
        let Grid { source, tiles, width, height } = survey.grid;
        let blends = |side: u32, tile_side: u32| {
            (0..side).map(|position| Blend::new(position, tile_side, tiles)).collect()
        };
        Mapping {
            tiles: tiles as usize,
            bits: u32::from(survey.bits),
            columns: blends(source.width, width),
            rows: blends(source.height, height),
            tables: survey.tables(clip),
        }
    }

    /// Makes the result rows `rows`.
    pub(crate) fn apply<T: Sample>(&self, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let len = source.shape.row_len();
        for (y, out) in rows.zip(out.chunks_exact_mut(len)) {
            let row = &self.rows[y as usize];
            ycrcb::map_luma(source.shape.channels, source.row(y), out, |x, luma| {
                let column = &self.columns[x];
                // The luma that one of the four tiles around makes of this one: `i` is 0 for an upper tile and 1 for
                // a lower one, `j` 0 for a left and 1 for a right one.
                let mapped_luma = |i: usize, j: usize| {
                    let tile = row.tiles[i] * self.tiles + column.tiles[j];
                    let luma: u32 = luma.into();
                    u64::from(self.tables[(tile << self.bits) + luma as usize])
                };
                let blend_across =
                    |i| mapped_luma(i, 0) * column.weights[0] + mapped_luma(i, 1) * column.weights[1];
                // A sum has at most 16 + 2·20 bits.
                let sum = blend_across(0) * row.weights[0] + blend_across(1) * row.weights[1];
                T::saturate(divide_by_power_of_two(sum, 2 * WEIGHT_BITS) as i64)
            });
        }
    }
}

/// Bits after the point of a weight.
const WEIGHT_BITS: i32 = 20;

/// The two tiles whose middles a row or column lies between, and the weight of each.
struct Blend {
    tiles: [usize; 2],
    weights: [u64; 2],
}

impl Blend {
    /// For row or column `position` of `tiles` tiles with `tile_side` pixels each. It lies
    /// (2·position − tile_side) / (2·tile_side) tiles behind the middle of the first tile.
    fn new(position: u32, tile_side: u32, tiles: u32) -> Blend {
        let (distance, unit) = (2 * i64::from(position) - i64::from(tile_side), 2 * i64::from(tile_side));
        let (tile_before, rest) = (distance.div_euclid(unit), distance.rem_euclid(unit));
        let weight = ((rest << WEIGHT_BITS) + unit / 2) / unit;
        // Before the middle of the first tile and behind that of the last there is only one tile.
        let existing = |tile: i64| tile.clamp(0, i64::from(tiles) - 1) as usize;
        Blend {
            tiles: [existing(tile_before), existing(tile_before + 1)],
            weights: [((1 << WEIGHT_BITS) - weight) as u64, weight as u64],
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_are_blended_between_the_middles_of_tiles() {
        // Tiles of 8 pixels: their middles are at 4, 12 and 20.
        let blend = |position| {
            let blend = Blend::new(position, 8, 3);
            (blend.tiles, blend.weights.map(|weight| (weight * 8) >> WEIGHT_BITS))
        };
        assert_eq!(blend(0), ([0, 0], [4, 4]));
        assert_eq!(blend(4), ([0, 1], [8, 0]));
        assert_eq!(blend(6), ([0, 1], [6, 2]));
        assert_eq!(blend(19), ([1, 2], [1, 7]));
        assert_eq!(blend(23), ([2, 2], [5, 3]));
    }
}
