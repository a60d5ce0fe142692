//! `autolevels[:CLIP]`: [levels](crate::levels) with a black and a white point that are found in the picture.
//!
//! The points are values of the luma (the Y of [YCrCb](crate::ycrcb)). At most CLIP percent of the visible pixels are
//! darker than the black point, and at most CLIP percent lighter than the white point, as with ImageMagick's
//! `-contrast-stretch`. All channels get the same curve, so colours keep their cast. Alpha is kept.
//!
//! A first pass, the *survey*, counts the histogram of the lumas. [`table`] finds the two points in it and gives the new value
//! for each sample; the second pass looks the samples up there.

use crate::filter::*;
use crate::histogram::Histogram;
use crate::levels;
use crate::tone;

/// Largest CLIP: the share of pixels clipped at either end, in thousandths of a percent.
const CLIP_MAX: u32 = 10_000;
/// CLIP if it is left out, in thousandths of a percent: half a percent.
const DEFAULT_CLIP: u32 = 500;
/// The gamma of the levels, in thousandths: 1 leaves the mid-tones where the stretching puts them.
const GAMMA: u32 = 1000;

/// Levels with points from the picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AutoLevels {
    /// Share of pixels clipped at either end, in thousandths of a percent.
    pub clip: u32,
}

impl Filter for AutoLevels {
    const INFO: FilterInfo = FilterInfo {
        name: "autolevels",
        parameters: "[CLIP (0-10 percent)], 0.5 if left out",
        example: "autolevels",
        description: "stretches the tones, CLIP percent at either end cut off",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("autolevels", [0x6bea_293e_4c53_701a, 0x8d3a_515c_7587_8fb6, 0xb404_f899_5cea_bf82])];
    type Tables = Vec<u16>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("at most one parameter, CLIP", 0..=1)?;
        let clip =
            parameters.optional(0, DEFAULT_CLIP, |parameters| parameters.decimal(0, "clip", 0, CLIP_MAX))?;
        Ok(Self { clip })
    }

    fn parameters_text(&self) -> String {
        match self.clip {
            DEFAULT_CLIP => String::new(),
            clip => Thousandths(clip).to_string(),
        }
    }

    fn new_survey(&self, picture: &Picture) -> Option<Survey> {
        Some(Survey::Histogram(Histogram::new(picture.bits)))
    }

    fn complete_tables(&self, survey: &Survey, tables: &mut Vec<u16>) {
        if let Survey::Histogram(histogram) = survey {
            *tables = table(histogram, self.clip);
        }
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, table: &Vec<u16>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply_table(source.shape.channels, table, source.rows(rows), out);
    }
}

/// The new sample for each sample, with `clip` in thousandths of a percent.
///
/// With n = ⌊total·CLIP / 100⌋, the black point is the lowest luma with more than n pixels at it or below, and the
/// white point the highest with more than n pixels at it or above. If both are the same luma, nothing changes.
pub(crate) fn table(histogram: &Histogram, clip: u32) -> Vec<u16> {
    let clipped_pixels = histogram.total() * u64::from(clip) / 100_000;
    let max = histogram.max();
    let from_darkest = (0..=max).zip(histogram.counts().iter().copied());
    let from_lightest = (0..=max).rev().zip(histogram.counts().iter().rev().copied());
    let black = first_luma_beyond(clipped_pixels, from_darkest);
    let white = first_luma_beyond(clipped_pixels, from_lightest);
    match (black, white) {
        (Some(black), Some(white)) if black < white => levels::table(black, white, GAMMA, max),
        _ => (0..=max).map(|sample| sample as u16).collect(),
    }
}

/// The first luma at which the running sum of the counts exceeds `pixels`. `counts` has each luma with its count.
pub(crate) fn first_luma_beyond(pixels: u64, counts: impl Iterator<Item = (u32, u32)>) -> Option<u32> {
    let mut sum = 0;
    for (luma, count) in counts {
        sum += u64::from(count);
        if sum > pixels {
            return Some(luma);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::{Channels, Raster, Samples};

    fn table_of(samples: Vec<u8>, clip: u32) -> Vec<u16> {
        let width = samples.len() as u32;
        let raster = Raster::new(width, 1, Channels::Gray, Samples::U8(samples)).unwrap();
        table(&Histogram::of(&raster).unwrap(), clip)
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        // 200 pixels: 2 of 10, 100 of 60, 96 of 110, 2 of 240.
        let samples = [[10].repeat(2), [60].repeat(100), [110].repeat(96), [240].repeat(2)].concat();
        let points = |clip: u32| {
            let table = table_of(samples.clone(), clip);
            let black = table.iter().rposition(|sample| *sample == 0).unwrap();
            (black, table.iter().position(|sample| *sample == 255).unwrap())
        };
        assert_eq!(points(0), (10, 240));
        // At 0.999 % one pixel may be clipped, so both points stay; at 1 % two may, and both points move.
        assert_eq!(points(999), (10, 240));
        assert_eq!(points(1000), (60, 110));
        assert_eq!(points(10_000), (60, 110));
        assert_eq!(table_of(samples, 0)[60], 55, "50 of 230 of 255 is 55.4");
    }

    #[test]
    fn one_tone_or_none_stays() {
        let same: Vec<u16> = (0..=255).collect();
        assert_eq!(table_of(vec![9; 50], 500), same);
        assert_eq!(table(&Histogram::new(8), 500), same);
        // A tenth of the pixels may be clipped at either end. The rare tone is, so only one tone is left.
        assert_eq!(table_of([[9].repeat(99), vec![200]].concat(), 10_000), same);
    }
}
