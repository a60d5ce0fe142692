//! `curve:N`: more contrast (N > 0) by an S-shaped curve, or less contrast. Alpha is kept.
//!
//! At mid-gray the curve is as steep as the line of `contrast:N`, but it bends towards black and white, and so clips nothing.

use crate::filter::*;
use crate::tone;

/// Steepens the middle tones by this many percent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Curve(i32);

impl Filter for Curve {
    const INFO: FilterInfo = FilterInfo {
        name: "curve",
        parameters: "N (-100 to 100)",
        example: "curve:30",
        description: "changes the contrast, and keeps light and dark shades",
    };
    const GOLDEN: &'static [Golden] = &[
        ("curve:30", [0xc49f_a95b_5af3_2991, 0x1ce5_586d_5ea9_05f5, 0x3b30_1609_94d8_2d02]),
        ("curve:-30", [0x0d0a_b8dd_5822_3d6f, 0xb449_44f2_257a_c1ab, 0xe770_c2b6_2e9d_03f6]),
    ];
    const SHOWS_SMALL: bool = true;
    type Tables = Vec<u16>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, N", 1..=1)?.signed(100).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    fn make_tables(&self, picture: &Picture) -> Vec<u16> {
        tone::unclipped_table(picture.sample_max(), |sample| steepen(self.0, sample))
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, table: &Vec<u16>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply_table(source.shape.channels, table, source.rows(rows), out);
    }
}

/// The new value of a 16-bit sample. For N > 0 its distance from mid-gray follows the curve of `lightness:N`. For N < 0 that
/// distance is divided by 1 − N/100, so black becomes a dark gray.
pub(crate) fn steepen(percent: i32, sample: u32) -> u32 {
    const WHITE: u32 = 65_535;

    // The distance is doubled, because mid-gray is not a whole number.
    let distance = (2 * sample).abs_diff(WHITE);
    let new_distance = if percent >= 0 {
        lightness::bend(percent, distance)
    } else {
        distance * 100 / (100 + percent.unsigned_abs())
    };

    if 2 * sample > WHITE { (WHITE + new_distance).div_ceil(2) } else { (WHITE - new_distance) / 2 }
}
