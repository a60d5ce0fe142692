//! `shadows:N`: lightens (N > 0) or darkens the dark tones. Black, white, hues and alpha are kept.

use crate::filter::*;
use crate::tone;

/// Lifts the shadows by this many percent of what it can.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shadows(pub i32);

impl Filter for Shadows {
    const INFO: FilterInfo = FilterInfo {
        name: "shadows",
        parameters: "N (-100 to 100)",
        example: "shadows:40",
        description: "lightens or darkens the dark parts",
    };
    const GOLDEN: &'static [Golden] =
        &[("shadows:40", [0xabd8_ad8c_1103_ec53, 0xf028_ea8d_4ec6_3804, 0xd147_e7bb_98bc_2912])];
    const SHOWS_SMALL: bool = true;
    type Tables = Vec<u32>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, N", 1..=1)?.signed(100).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    fn make_tables(&self, picture: &Picture) -> Vec<u32> {
        let max = picture.sample_max();
        tone::gains(max, |sample| curve(self.0, sample, max))
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, gains: &Vec<u32>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply_gains(source.shape.channels, gains, source.rows(rows), out);
    }
}

/// x + k·x·(1 − x)³ for x from 0 to 1, rounded half up. It moves most at a quarter of full scale. k goes up to 2, but down only
/// to −1: below that the curve would fall.
pub(crate) fn curve(percent: i32, sample: u32, max: u32) -> u32 {
    let (sample, max) = (i128::from(sample), i128::from(max));
    let strength = i128::from(percent + percent.max(0));
    let lift = (strength * sample * (max - sample).pow(3) + 50 * max.pow(3)).div_euclid(100 * max.pow(3));
    (sample + lift) as u32
}
