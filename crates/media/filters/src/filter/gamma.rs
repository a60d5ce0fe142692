//! `gamma:G`: out = in^(1/G), with black 0 and white 1, as ImageMagick's `-gamma`; G above 1 lightens the
//! mid-tones. Each colour sample is mapped by itself; alpha is kept.
//!
//! It is [`levels`] with black and white left where they are: a table has the result for every possible sample.

use crate::filter::*;
use crate::limits::{GAMMA_MAX, GAMMA_MIN};
use crate::{levels, tone};

/// Gamma correction. Holds G, the inverse of the exponent, in thousandths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gamma(pub u32);

impl Filter for Gamma {
    const INFO: FilterInfo = FilterInfo {
        name: "gamma",
        parameters: "G (0.1-10)",
        example: "gamma:1.4",
        description: "lightens (above 1) or darkens; black and white stay",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("gamma:1.8", [0xbbe0_d33d_bbaa_3684, 0x1568_240d_50bb_3fcc, 0x488e_e31a_eedb_4157])];
    const SHOWS_SMALL: bool = true;
    type Tables = Vec<u16>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, G", 1..=1)?.decimal(0, "g", GAMMA_MIN, GAMMA_MAX).map(Self)
    }

    fn parameters_text(&self) -> String {
        Thousandths(self.0).to_string()
    }

    fn make_tables(&self, picture: &Picture) -> Vec<u16> {
        levels::table(0, picture.sample_max(), self.0, picture.sample_max())
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, table: &Vec<u16>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply_table(source.shape.channels, table, source.rows(rows), out);
    }
}
