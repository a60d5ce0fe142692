//! `exposure:EV`: makes a photo lighter or darker, as if it had got 2^EV times the light. Black, hues and alpha are kept.
//!
//! Samples go with about the 2.2nd root of the light, so they are multiplied by k = 2^(EV/2.2). For k > 1 the curve bends towards
//! white, so that nothing is clipped: kx / (1 + (k⁴ − 1)x⁴)^¼.

use crate::decimal::signed_text;
use crate::filter::*;
use crate::{powers, tone};

/// Most stops either way, in thousandths.
const STOPS_MAX: i32 = 3000;

/// So many thousandths of a stop more light.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Exposure(i32);

impl Filter for Exposure {
    const INFO: FilterInfo = FilterInfo {
        name: "exposure",
        parameters: "EV (-3 to 3; 1 is twice the light)",
        example: "exposure:0.7",
        description: "makes it lighter or darker, and keeps black",
    };
    const GOLDEN: &'static [Golden] = &[
        ("exposure:0.7", [0x3598_2812_da04_0d5d, 0x5d0a_dc89_bfcc_7438, 0x7aa5_c1fe_2fea_be93]),
        ("exposure:-1", [0x3e6f_5643_a805_8266, 0x76e3_c54f_9907_04f6, 0x87b9_9ce9_ae5d_bf64]),
    ];
    const SHOWS_SMALL: bool = true;
    type Tables = Vec<u32>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, EV", 1..=1)?.signed_decimal(0, "ev", STOPS_MAX).map(Self)
    }

    fn parameters_text(&self) -> String {
        signed_text(self.0)
    }

    fn make_tables(&self, picture: &Picture) -> Vec<u32> {
        let max = picture.sample_max();
        let table = tone::curve_table(max, |sample| self.curve(sample));
        tone::gains(max, |sample| u32::from(table[sample as usize]))
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, gains: &Vec<u32>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply_gains(source.shape.channels, gains, source.rows(rows), out);
    }
}

impl Exposure {
    /// The new value of a 16-bit sample.
    fn curve(self, sample: u32) -> u16 {
        const ONE: u128 = 65_535;
        let x = u128::from(sample);
        // The smaller of k and 1/k.
        let r = u128::from(powers::power_of_ratio(1, 2, (self.0.unsigned_abs(), 2200), 65_535));
        if self.0 <= 0 {
            return ((x * r + ONE / 2) / ONE) as u16;
        }

        // With r = 1/k the curve is x / (r⁴ + (1 − r⁴)x⁴)^¼. The shifts give the root 12 more bits.
        let fourth_power = r.pow(4) + (ONE.pow(4) - r.pow(4)) * x.pow(4) / ONE.pow(4);
        let root = (fourth_power << 48).isqrt().isqrt();
        ((((x * ONE) << 12) + root / 2) / root) as u16
    }
}
