//! `levels:BLACK,WHITE[,GAMMA]`: BLACK becomes black, WHITE becomes white, and in between
//! out = ((in − BLACK) / (WHITE − BLACK))^(1/GAMMA), as with ImageMagick's `-level` and the input levels of GIMP.
//! Each colour sample is mapped by itself; alpha is kept.

use crate::filter::*;
use crate::limits::{GAMMA_MAX, GAMMA_MIN, LEVEL_MAX};
use crate::{powers, tone};

/// GAMMA if it is left out, in thousandths.
const DEFAULT_GAMMA: u32 = 1000;

/// The black and the white point, in steps of an 8-bit sample, and the gamma.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Levels {
    /// What becomes black.
    pub black: u32,
    /// What becomes white; more than `black`.
    pub white: u32,
    /// The gamma of the mid-tones, in thousandths.
    pub gamma: u32,
}

impl Filter for Levels {
    const INFO: FilterInfo = FilterInfo {
        name: "levels",
        parameters: "BLACK (0-254), WHITE (1-255) [, GAMMA (0.1-10), else 1]",
        example: "levels:20,235",
        description: "stretches the tones from BLACK to WHITE over the full range",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("levels:10,250,0.7", [0xa2db_c29f_5d6f_2de6, 0x1367_48ff_0628_c911, 0x507c_0e7e_e6f4_42f7])];
    const SHOWS_SMALL: bool = true;
    type Tables = Vec<u16>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("two or three parameters, BLACK,WHITE and GAMMA", 2..=3)?;
        let black = parameters.whole(0, "black", 0, LEVEL_MAX - 1)?;
        Ok(Self {
            black,
            white: parameters.whole(1, "white", black + 1, LEVEL_MAX)?,
            gamma: parameters.optional(2, DEFAULT_GAMMA, |parameters| {
                parameters.decimal(2, "gamma", GAMMA_MIN, GAMMA_MAX)
            })?,
        })
    }

    fn parameters_text(&self) -> String {
        let (black, white) = (self.black, self.white);
        match self.gamma {
            DEFAULT_GAMMA => format!("{black},{white}"),
            gamma => format!("{black},{white},{}", Thousandths(gamma)),
        }
    }

    fn make_tables(&self, picture: &Picture) -> Vec<u16> {
        self.table(picture.sample_max())
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, table: &Vec<u16>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        tone::apply_table(source.shape.channels, table, source.rows(rows), out);
    }
}

impl Levels {
    /// The result for every sample of full scale `max`.
    pub(crate) fn table(self, max: u32) -> Vec<u16> {
        let step = max / 255;
        table(self.black * step, self.white * step, self.gamma, max)
    }
}

/// The result for every sample `0..=max`: 0 up to `black`, `max` from `white` on, and in between the
/// [power](powers::power) of the proportion.
pub(crate) fn table(black: u32, white: u32, gamma: u32, max: u32) -> Vec<u16> {
    debug_assert!(black < white && white <= max, "the callers choose such points");
    (0..=max)
        .map(|sample| match sample {
            _ if sample <= black => 0,
            _ if sample >= white => max as u16,
            _ => powers::power(sample - black, white - black, gamma, max),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_pictures_give_known_pixels() {
        let at = |black, white, gamma, samples: [usize; 6]| {
            let table = Levels { black, white, gamma }.table(255);
            samples.map(|sample| table[sample])
        };
        // 60 becomes (60 − 50) / 100 · 255 = 25.5, rounded half up.
        assert_eq!(at(50, 150, 1000, [0, 50, 60, 100, 150, 255]), [0, 0, 26, 128, 255, 255]);
        // 60 and 100 become the square roots of 0.1 and 0.5.
        assert_eq!(at(50, 150, 2000, [0, 50, 60, 100, 150, 255]), [0, 0, 81, 180, 255, 255]);
        assert_eq!(at(254, 255, 1000, [0, 1, 253, 254, 255, 255]), [0, 0, 0, 0, 255, 255]);
    }

    #[test]
    fn sixteen_bits_agree_with_the_plain_formula() {
        let levels = Levels { black: 30, white: 200, gamma: 700 };
        for (sample, found) in levels.table(65_535).into_iter().enumerate() {
            let part = (sample as f64 / 257.0 - 30.0) / 170.0;
            let expected = part.clamp(0.0, 1.0).powf(1.0 / 0.7) * 65_535.0;
            assert!((f64::from(found) - expected).abs() < 0.5001, "{sample}: {found} {expected}");
        }
    }
}
