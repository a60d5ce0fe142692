//! `posterize:N`: moves each colour sample to the nearest of N evenly spaced levels, which include black and white.
//! This is the posterize of ImageMagick and GIMP. Alpha is kept.

use crate::filter::*;
use crate::tone;

/// Fewest levels of each channel.
const LEVELS_MIN: u32 = 2;
/// Most levels of each channel.
const LEVELS_MAX: u32 = 64;

/// This many levels per channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Posterize(pub u32);

impl Filter for Posterize {
    const INFO: FilterInfo = FilterInfo {
        name: "posterize",
        parameters: "N (2-64)",
        example: "posterize:4",
        description: "leaves N levels of each colour",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("posterize:5", [0x144b_cb3b_05a4_d390, 0x6bb2_e54b_5958_67ec, 0x15d1_0015_90ed_e618])];
    type Tables = Vec<u16>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, N", 1..=1)?.whole(0, "n", LEVELS_MIN, LEVELS_MAX).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    fn make_tables(&self, picture: &Picture) -> Vec<u16> {
        table(self.0, picture.sample_max())
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, table: &Vec<u16>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply_table(source.shape.channels, table, source.rows(rows), out);
    }
}

/// The result for every sample `0..=max`: round(q·max/(N − 1)) with q = round(sample·(N − 1)/max), both rounded half
/// up.
pub(crate) fn table(levels: u32, max: u32) -> Vec<u16> {
    let last = levels - 1;
    (0..=max)
        .map(|sample| {
            let level = (2 * sample * last + max) / (2 * max);
            ((2 * level * max + last) / (2 * last)) as u16
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_pictures_give_known_pixels() {
        let table_of_2 = table(2, 255);
        assert_eq!([0, 127, 128, 255].map(|s: usize| table_of_2[s]), [0, 0, 255, 255]);
        let table_of_4 = table(4, 255);
        assert_eq!(
            [0, 42, 43, 127, 128, 212, 213].map(|s: usize| table_of_4[s]),
            [0, 0, 85, 85, 170, 170, 255]
        );
        let deep = table(3, 65_535);
        assert_eq!([16_383, 16_384, 49_151, 49_152].map(|s: usize| deep[s]), [0, 32_768, 32_768, 65_535]);
    }

    #[test]
    fn there_are_as_many_levels_as_asked_for_and_each_is_the_nearest() {
        for n in 2..=64 {
            for max in [255, 65_535] {
                let found = table(n, max);
                let mut levels = found.clone();
                levels.dedup();
                assert_eq!(levels.len() as u32, n);
                for (sample, level) in found.iter().enumerate() {
                    let away = |level: &u16| (sample as u32).abs_diff(u32::from(*level));
                    // The levels themselves are rounded, so the chosen one may be further away by 1 than another.
                    assert!(levels.iter().all(|other| away(level) <= away(other) + 1), "{n}: {sample}");
                }
            }
        }
    }
}
