//! `brightness:N`: adds N to each colour sample, in steps of an 8-bit sample, saturating; alpha is kept.

use crate::filter::*;
use crate::tone;

/// Largest N, up or down, in steps of an 8-bit sample.
const BRIGHTNESS_MAX: i32 = 255;

/// Adds this many 8-bit steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Brightness(pub i32);

impl Filter for Brightness {
    const INFO: FilterInfo = FilterInfo {
        name: "brightness",
        parameters: "N (-255 to 255)",
        example: "brightness:20",
        description: "adds N to all tones, and clips them",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("brightness:40", [0xee6e_0912_a649_fda4, 0x9a76_aac5_fbc4_48b5, 0x4f7b_4871_7102_0fec])];
    const SHOWS_SMALL: bool = true;
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, N", 1..=1)?.signed(BRIGHTNESS_MAX).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply(source.shape.channels, |sample| curve(self.0, sample), source.rows(rows), out);
    }
}

/// The curve of the filter: `sample + steps` (times 257 for 16-bit samples, so that both depths look alike).
pub(crate) fn curve<T: Sample>(steps: i32, sample: T) -> T {
    T::saturate(i64::from(sample.signed() + steps * T::STEP))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_pictures_give_known_pixels() {
        assert_eq!([0_u8, 100, 250].map(|s| curve(10, s)), [10, 110, 255]);
        assert_eq!([0_u8, 100, 255].map(|s| curve(-255, s)), [0, 0, 0]);
        assert_eq!([0_u16, 65000].map(|s| curve(10, s)), [2570, 65535]);
        assert_eq!([2570_u16, 2571].map(|s| curve(-10, s)), [0, 1]);
    }
}
