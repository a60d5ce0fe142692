//! `highlights:N`: darkens (N < 0) or lightens the light tones, by the mirrored curve of [`shadows`].

use crate::filter::*;
use crate::tone;

/// Lifts the highlights by this many percent of what it can.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Highlights(pub i32);

impl Filter for Highlights {
    const INFO: FilterInfo = FilterInfo {
        name: "highlights",
        parameters: "N (-100 to 100)",
        example: "highlights:-40",
        description: "darkens or lightens the light parts",
    };
    const GOLDEN: &'static [Golden] =
        &[("highlights:-40", [0x15d7_0756_7431_f186, 0x2e16_f478_96b9_578a, 0x74ab_d491_3807_1a4c])];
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
        tone::gains(max, |sample| max - shadows::curve(-self.0, max - sample, max))
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, gains: &Vec<u32>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply_gains(source.shape.channels, gains, source.rows(rows), out);
    }
}
