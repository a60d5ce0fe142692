//! `contrast:N`: stretches (N > 0) or flattens (N < 0) around mid-gray; alpha is kept.

use crate::filter::*;
use crate::tone;

/// Largest N, up or down, in percent.
const PERCENT_MAX: i32 = 100;

/// Stretches by this many percent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contrast(pub i32);

impl Filter for Contrast {
    const INFO: FilterInfo = FilterInfo {
        name: "contrast",
        parameters: "N (-100 to 100)",
        example: "contrast:15",
        description: "flattens the tones around mid-gray, or stretches and clips them",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("contrast:35", [0xba36_d495_341a_826b, 0xb157_3bbc_157a_b160, 0x6dba_96b0_7b69_c918])];
    const SHOWS_SMALL: bool = true;
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, N", 1..=1)?.signed(PERCENT_MAX).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply(source.shape.channels, |sample| curve(self.0, sample), source.rows(rows), out);
    }
}

/// The curve of the filter: mid + (sample − mid)·((100 + N)/100)², rounded half up, where mid is half of full scale.
///
/// The squared factor is that of `imageops::contrast` in the crate `image`: −100 gives mid-gray everywhere,
/// 0 changes nothing, 100 multiplies by 4. All terms are doubled, because mid is not a whole number. With
/// k = (100 + N)² that gives ⌊((2·sample − MAX)·k + MAX·10⁴ + 10⁴) / (2·10⁴)⌋.
pub(crate) fn curve<T: Sample>(percent: i32, sample: T) -> T {
    let factor = i64::from(100 + percent) * i64::from(100 + percent);
    let doubled = 2 * i64::from(sample.signed()) - i64::from(T::MAX);
    let scaled = doubled * factor + i64::from(T::MAX) * 10_000;
    T::saturate((scaled + 10_000).div_euclid(20_000))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_pictures_give_known_pixels() {
        for sample in 0..=255_u8 {
            assert_eq!(curve(0, sample), sample);
            assert_eq!(curve(-100, sample), 128);
        }
        assert_eq!([0_u8, 100, 127, 128, 150, 255].map(|s| curve(100, s)), [0, 18, 126, 130, 218, 255]);
        assert_eq!([0_u8, 100, 255].map(|s| curve(-50, s)), [96, 121, 159]);
        assert_eq!([0_u16, 30000, 65535].map(|s| curve(-50, s)), [24576, 32076, 40959]);
    }
}
