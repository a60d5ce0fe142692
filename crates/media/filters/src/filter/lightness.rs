//! `lightness:N`: makes the middle tones lighter (N > 0) or darker. Black, white and alpha are kept.
//!
//! It moves mid-gray about as far as `brightness:N` does, but it clips nothing.

use crate::filter::*;
use crate::tone;

/// Lightens by about this many 8-bit steps at mid-gray.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lightness(i32);

impl Filter for Lightness {
    const INFO: FilterInfo = FilterInfo {
        name: "lightness",
        parameters: "N (-100 to 100)",
        example: "lightness:20",
        description: "makes it lighter or darker, and keeps black and white",
    };
    const GOLDEN: &'static [Golden] =
        &[("lightness:-30", [0x02a6_6525_ded5_4f77, 0x6c14_d558_0f3f_8141, 0xf47a_64c2_be01_7c54])];
    const SHOWS_SMALL: bool = true;
    type Tables = Vec<u16>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, N", 1..=1)?.signed(100).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    fn make_tables(&self, picture: &Picture) -> Vec<u16> {
        tone::unclipped_table(picture.sample_max(), |sample| bend(self.0, sample))
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, table: &Vec<u16>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply_table(source.shape.channels, table, source.rows(rows), out);
    }
}

/// g·x / (1 + (g − 1)·x) for a 16-bit sample x, rounded half up. g is (1 + N/100)², or the inverse of that for −N.
///
/// The slope is g at black and 1/g at white, so the curve is nowhere flat.
pub(crate) fn bend(percent: i32, sample: u32) -> u32 {
    const WHITE: u64 = 65_535;
    let squared = u64::from(100 + percent.unsigned_abs()).pow(2);
    let (towards_white, towards_black) = if percent >= 0 { (squared, 10_000) } else { (10_000, squared) };

    let light = towards_white * u64::from(sample);
    let whole = light + towards_black * (WHITE - u64::from(sample));
    ((light * WHITE + whole / 2) / whole) as u32
}
