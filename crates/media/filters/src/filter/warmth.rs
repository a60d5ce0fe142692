//! `warmth:N`: a white balance towards orange (N > 0) or blue. Gray pictures become Rgb; alpha is kept.

use crate::filter::*;
use crate::{planes, tone};

/// What each step of N adds to the gains of red, green and blue, in 14-bit fixed point. The luma of a gray stays as it is.
const GAIN_STEPS: [i32; 3] = [24, -4, -42];

/// Warms by this many steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Warmth(pub i32);

impl Filter for Warmth {
    const INFO: FilterInfo = FilterInfo {
        name: "warmth",
        parameters: "N (-100 to 100)",
        example: "warmth:30",
        description: "makes the light warmer or cooler",
    };
    const GOLDEN: &'static [Golden] =
        &[("warmth:30", [0xecc2_9481_32e5_8db1, 0xee50_5a92_bb65_97d9, 0x5db2_8336_5b69_0db2])];
    const SHOWS_SMALL: bool = true;
    const RESULT_CHANNELS: fn(Channels) -> Channels = Channels::to_rgb;
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, N", 1..=1)?.signed(100).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let [red, green, blue] = GAIN_STEPS.map(|step| 16384 + step * self.0);
        let scaled = |sample: T, gain: i32| T::clamp((sample.signed() * gain + 8192) >> 14);
        let warmed = |[r, g, b]: [T; 3]| [scaled(r, red), scaled(g, green), scaled(b, blue)];
        match source.shape.channels {
            Channels::Gray => planes::map(source.rows(rows), out, |[luma]| warmed([luma; 3])),
            Channels::GrayAlpha => planes::map(source.rows(rows), out, |[luma, alpha]| {
                let [r, g, b] = warmed([luma; 3]);
                [r, g, b, alpha]
            }),
            channels => tone::map_colors(channels, warmed, source.rows(rows), out),
        }
    }
}
