//! `saturation:N`: moves each colour away from the gray of its luma (N > 0), or towards it. −100 is gray, and 100 doubles the
//! distance. Alpha is kept.

use crate::filter::*;
use crate::{grayscale, tone};

/// Strengthens colours by this many percent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Saturation(pub i32);

impl Filter for Saturation {
    const INFO: FilterInfo = FilterInfo {
        name: "saturation",
        parameters: "N (-100 to 100)",
        example: "saturation:30",
        description: "makes the colours stronger or paler",
    };
    const GOLDEN: &'static [Golden] =
        &[("saturation:30", [0x73ec_9fda_fdf5_8060, 0xd9ba_c0e8_1234_caa4, 0xd35a_1b3d_73f4_5354])];
    const SHOWS_SMALL: bool = true;
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, N", 1..=1)?.signed(100).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::map_colors(source.shape.channels, |color| saturated(self.0, color), source.rows(rows), out);
    }
}

/// luma + (sample − luma)·(100 + N)/100, with the factor in 12-bit fixed point, rounded half up.
#[inline(always)]
pub(crate) fn saturated<T: Sample>(percent: i32, [r, g, b]: [T; 3]) -> [T; 3] {
    let (luma, factor) = (grayscale::luma(r, g, b).signed(), (100 + percent) * 4096 / 100);
    let moved = |sample: T| T::clamp(luma + (((sample.signed() - luma) * factor + 2048) >> 12));
    [moved(r), moved(g), moved(b)]
}
