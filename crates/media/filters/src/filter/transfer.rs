//! `transfer:L,A,B,DL,DA,DB`: gives a picture the colours of another one.
//!
//! The method is that of Erik Reinhard and others, "Color Transfer between Images" (2001), but in [Oklab](crate::oklab), whose
//! axes are lightness L, a (green to red) and b (blue to yellow). Along each axis the colours are moved to the mean of the other
//! picture, and stretched to its standard deviation, at most [`STRETCH_MAX`] times. The recipe has these six numbers of the
//! other picture in percent (a [`Palette`]), so the result can be reproduced without that picture.
//!
//! A first pass, the *survey*, measures the picture's own means and deviations; wholly transparent pixels do not count. From
//! both comes a [`Mapping`], which the second pass applies to each pixel. Gray pictures become Rgb; alpha is kept.

use crate::filter::*;
use crate::oklab::{Lab, ONE, Space};
pub(crate) use crate::palette::Palette;
use crate::palette::{DEVIATION_BITS, HUNDRED_PERCENT, Moments, divide_rounded, rgb};

/// Largest mean of a or b, up or down, in thousandths of a percent. The colours of sRGB are within 32 %.
const OPPONENT_MAX: i32 = 50_000;
/// Largest mean of lightness, in thousandths of a percent.
const LIGHTNESS_MAX: u32 = 100_000;
/// Largest deviation, in thousandths of a percent. A picture that is half black and half white has it.
const DEVIATION_MAX: u32 = 50_000;
/// Largest factor by which differences are stretched. It keeps the noise of a flat picture from becoming colours.
const STRETCH_MAX: i64 = 4;

impl Filter for Palette {
    const INFO: FilterInfo = FilterInfo {
        name: "transfer",
        parameters: "IMAGE, or L,A,B,DL,DA,DB: its means and deviations in percent",
        example: "transfer:sunset.jpg",
        description: "gives it the colours of another image",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("transfer:60,-2,5,20,3,5", [0x7d5a_43e8_8e59_6d51, 0xd2a3_e8a1_57fd_80d0, 0xb23e_3bfa_a317_7f4f])];
    const SHOWS_SMALL: bool = true;
    const RESULT_CHANNELS: fn(Channels) -> Channels = Channels::to_rgb;
    /// `None` until the survey has seen the picture.
    type Tables = Option<Mapping>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("six parameters, L,A,B,DL,DA,DB", 6..=6)?;
        let deviation = |i: usize, name| parameters.decimal(i, name, 0, DEVIATION_MAX);
        Ok(Self {
            mean: [
                parameters.decimal(0, "l", 0, LIGHTNESS_MAX)? as i32,
                parameters.signed_decimal(1, "a", OPPONENT_MAX)?,
                parameters.signed_decimal(2, "b", OPPONENT_MAX)?,
            ],
            deviation: [deviation(3, "dl")?, deviation(4, "da")?, deviation(5, "db")?],
        })
    }

    fn parameters_text(&self) -> String {
        self.to_string()
    }

    fn new_survey(&self, _: &Picture) -> Option<Survey> {
        Some(Survey::Moments(Moments::default()))
    }

    fn complete_tables(&self, survey: &Survey, tables: &mut Option<Mapping>) {
        if let Survey::Moments(moments) = survey {
            *tables = Some(Mapping::new(moments, *self));
        }
    }

    #[inline(always)]
    fn make_band<T: Depth>(
        &self,
        mapping: &Option<Mapping>,
        source: &View<T>,
        rows: Range<u32>,
        out: &mut [T],
    ) {
        if let Some(mapping) = mapping {
            mapping.apply(source.shape.channels, source.rows(rows), out);
        }
    }
}

/// Maps colours: subtracts the mean of the picture, stretches the difference, and adds the mean that is wanted.
pub(crate) struct Mapping {
    source_mean: Lab,
    target_mean: Lab,
    /// The factors for L, a and b, times 2¹⁶.
    stretch: [i64; 3],
}

impl Mapping {
    /// The mapping from the colours that `moments` has seen to those of `target`.
    fn new(moments: &Moments, target: Palette) -> Mapping {
        let (deviation, one) = (moments.deviation(), i64::from(ONE));
        Mapping {
            source_mean: moments.mean(),
            target_mean: target
                .mean
                .map(|mean| divide_rounded(i64::from(mean) * one, HUNDRED_PERCENT) as i32),
            stretch: std::array::from_fn(|i| {
                // The wanted deviation over the picture's own, both brought to one unit, times 2¹⁶.
                let target_deviation = i64::from(target.deviation[i]) * (one << DEVIATION_BITS);
                let factor = (target_deviation << 16) / (HUNDRED_PERCENT * deviation[i].max(1));
                factor.min(STRETCH_MAX << 16)
            }),
        }
    }

    /// Turns pixels of `channels` into pixels of `channels.to_rgb()`.
    #[inline(always)]
    pub(crate) fn apply<T: Sample>(&self, channels: Channels, source: &[T], out: &mut [T]) {
        let space = Space::of::<T>();
        let pixels = source.chunks_exact(channels.count());
        for (to, from) in out.chunks_exact_mut(channels.to_rgb().count()).zip(pixels) {
            let lab = space.lab(rgb(channels, from));
            let mapped_lab = std::array::from_fn(|i| {
                let difference = i64::from(lab[i] - self.source_mean[i]) * self.stretch[i];
                self.target_mean[i] + ((difference + (1 << 15)) >> 16) as i32
            });
            to[..3].copy_from_slice(&space.rgb(mapped_lab));
            if channels.has_alpha() {
                to[3] = from[channels.colors()];
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::{Raster, Samples};

    fn raster(channels: Channels, samples: Vec<u8>) -> Raster {
        let width = (samples.len() / channels.count()) as u32;
        Raster::new(width, 1, channels, Samples::U8(samples)).unwrap()
    }

    fn noise(seed: u32, len: usize, range: std::ops::Range<u32>) -> Vec<u8> {
        let value = |i: u32| (i.wrapping_add(seed)).wrapping_mul(2_654_435_761) >> 8;
        (0..len as u32).map(|i| (range.start + value(i) % range.len() as u32) as u8).collect()
    }

    fn moved(source: &[u8], wanted: Palette) -> Vec<u8> {
        let mut moments = Moments::default();
        moments.add(Channels::Rgb, source);
        let mut out = vec![0; source.len()];
        Mapping::new(&moments, wanted).apply(Channels::Rgb, source, &mut out);
        out
    }

    #[test]
    fn known_pixels_give_known_palettes() {
        let palette_of = |channels, samples| Palette::of(&raster(channels, samples)).unwrap();
        let flat = Palette { mean: [100_000, 0, 0], deviation: [0; 3] };
        assert_eq!(palette_of(Channels::Gray, vec![255; 3]), flat);
        assert_eq!(flat.to_string(), "100,0,0,0,0,0");
        // Black and white: the mean is half, and so is the deviation.
        let half = palette_of(Channels::Rgb, vec![0, 0, 0, 255, 255, 255]);
        assert_eq!((half.mean, half.deviation), ([50_001, 0, 0], [50_000, 0, 0]));
        assert_eq!(
            palette_of(Channels::GrayAlpha, vec![255, 9, 0, 0]),
            flat,
            "what is invisible does not count"
        );
        assert_eq!(palette_of(Channels::GrayAlpha, vec![255, 0]).mean, [0; 3]);
        // The published Oklab of red is 0.62796, 0.22486, 0.12585; of blue 0.45201, −0.03246, −0.31153.
        assert_eq!(palette_of(Channels::Rgb, vec![255, 0, 0]).to_string(), "62.795,22.484,12.584,0,0,0");
        assert_eq!(palette_of(Channels::Rgb, vec![0, 0, 255]).to_string(), "45.203,-3.246,-31.151,0,0,0");
    }

    #[test]
    fn the_result_has_the_palette_that_was_asked_for() {
        let source = noise(1, 3000, 90..150);
        let style = noise(7, 3000, 60..160);
        let wanted = Palette::of(&raster(Channels::Rgb, style)).unwrap();
        let found = Palette::of(&raster(Channels::Rgb, moved(&source, wanted))).unwrap();
        let is_near = |a: i32, b: i32| a.abs_diff(b) < 400;
        assert!(wanted.mean.iter().zip(found.mean).all(|(a, b)| is_near(*a, b)), "{wanted:?} {found:?}");
        let spread = wanted.deviation.iter().zip(found.deviation);
        assert!(spread.clone().all(|(a, b)| is_near(*a as i32, b as i32)), "{wanted:?} {found:?}");
    }

    #[test]
    fn a_pictures_own_palette_leaves_it_as_it_is() {
        let source = noise(3, 3000, 0..256);
        let own = Palette::of(&raster(Channels::Rgb, source.clone())).unwrap();
        let back = moved(&source, own);
        assert!(source.iter().zip(&back).all(|(a, b)| a.abs_diff(*b) <= 3));
    }

    /// The noise of a picture of one colour is not stretched into colours.
    #[test]
    fn a_flat_picture_is_stretched_so_far_and_no_further() {
        let source = [120_u8, 120, 120, 121, 121, 121].repeat(50);
        let wanted = Palette { mean: [50_000, 0, 0], deviation: [50_000; 3] };
        let mut moments = Moments::default();
        moments.add(Channels::Rgb, &source);
        assert_eq!(Mapping::new(&moments, wanted).stretch[0], STRETCH_MAX << 16);
        let levels: std::collections::BTreeSet<u8> = moved(&source, wanted).into_iter().collect();
        assert!(levels.last().unwrap() - levels.first().unwrap() <= 5, "{levels:?}");
    }
}
