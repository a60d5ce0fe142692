//! `enhance`: improves the light of a dark or hazy photo, and hardly changes a good one. Colours keep their cast, and alpha is kept.
//!
//! It stretches all channels alike, and then lifts the shadows as far as the photo needs it. Black is measured in each pixel's
//! smallest channel and white in its largest, so a strong colour is not clipped.
//!
//! `enhance:N` mixes N percent of that result with the source, for photos in which the whole effect flattens a face.

use crate::filter::*;
use crate::thumbnail::{Color, LEVEL, Thumbnail, WHITE, quantile};
use crate::tone;

/// Share of the thumbnail that is ignored at either end, in thousandths.
const OUTLIERS: usize = 2;
/// Room for details that are darker or lighter than the thumbnail shows.
const BLACK_MARGIN: i64 = 12 * LEVEL;
const WHITE_MARGIN: i64 = 15 * LEVEL;
/// Bounds of the stretch, so that fog stays fog and night stays night.
const BLACK_MAX: i64 = 48 * LEVEL;
const WHITE_MIN: i64 = 128 * LEVEL;

/// Better light, by what is measured in the picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Enhance {
    /// How much of the effect it gives.
    percent: u32,
}

pub(crate) struct EnhanceTables {
    /// The stretched value of each sample.
    stretched: Vec<u16>,
    /// The [gains](tone::gains) that lift the shadows afterwards.
    gains: Vec<u32>,
}

impl Filter for Enhance {
    const INFO: FilterInfo = FilterInfo {
        name: "enhance",
        parameters: "[N (0-100 percent of the effect)], 100 if left out",
        example: "enhance",
        description: "improves a dark or hazy photo automatically",
    };
    const GOLDEN: &'static [Golden] = &[
        ("enhance", [0xfab4_e03b_192c_274e, 0x2e12_4c14_c53f_4737, 0x5dab_a971_c46e_fd34]),
        ("enhance:40", [0xea74_f9b4_c727_58a7, 0x1de0_708a_128c_c0bf, 0xe770_17fb_5a98_b0f3]),
    ];
    /// `None` if the picture stays as it is.
    type Tables = Option<EnhanceTables>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("at most one parameter, N", 0..=1)?;
        let percent = parameters.optional(0, 100, |parameters| parameters.whole(0, "n", 0, 100))?;
        Ok(Self { percent })
    }

    fn parameters_text(&self) -> String {
        if self.percent == 100 { String::new() } else { self.percent.to_string() }
    }

    fn new_survey(&self, picture: &Picture) -> Option<Survey> {
        Some(Survey::Thumbnail(Thumbnail::new(picture.source), picture.sample_max()))
    }

    fn complete_tables(&self, survey: &Survey, tables: &mut Self::Tables) {
        if let Survey::Thumbnail(thumbnail, max) = survey {
            *tables = thumbnail.varied_colors(0).map(|colors| measure(&colors, *max));
        }
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, tables: &Self::Tables, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let Some(tables) = tables else { return out.copy_from_slice(source.rows(rows)) };

        let enhanced = |[r, g, b]: [T; 3]| {
            let stretch = |sample: T| u32::from(tables.stretched[sample.signed() as usize]);
            let (r, g, b) = (stretch(r), stretch(g), stretch(b));

            let gain = tables.gains[r.max(g).max(b) as usize];
            let lift = |sample: u32| T::clamp(((sample * gain + 32_768) >> 16) as i32);
            [lift(r), lift(g), lift(b)]
        };
        let samples = source.rows(rows);
        tone::look_up_colors(source.shape.channels, enhanced, samples, out);

        // Alpha is the same in both, so mixing keeps it.
        if self.percent < 100 {
            let percent = self.percent as i32;
            for (result, sample) in out.iter_mut().zip(samples) {
                *result =
                    T::clamp((result.signed() * percent + sample.signed() * (100 - percent) + 50) / 100);
            }
        }
    }
}

/// The tables for a picture with these colours, whose samples go up to `max`.
fn measure(colors: &[Color], max: u32) -> EnhanceTables {
    let mut smallest: Vec<u16> = colors.iter().map(|&[r, g, b]| r.min(g).min(b)).collect();
    let mut largest: Vec<u16> = colors.iter().map(|&[r, g, b]| r.max(g).max(b)).collect();

    let black = (quantile(&mut smallest, OUTLIERS) - BLACK_MARGIN).clamp(0, BLACK_MAX);
    let white = (quantile(&mut largest, 1000 - OUTLIERS) + WHITE_MARGIN).clamp(WHITE_MIN, WHITE);
    let stretch = |sample: i64| (sample.clamp(black, white) - black) * WHITE / (white - black);

    let dark_parts = stretch(quantile(&mut largest, 150));
    let light_parts = stretch(quantile(&mut largest, 900));
    let lift = shadow_lift(dark_parts, light_parts);

    EnhanceTables {
        stretched: tone::curve_table(max, |sample| stretch(i64::from(sample)) as u16),
        gains: tone::gains(max, |sample| shadows::curve(lift, sample, max)),
    }
}

/// The N of `shadows:N` for a photo whose dark and light parts have these tones.
fn shadow_lift(dark_parts: i64, light_parts: i64) -> i32 {
    let needed = ((64 * LEVEL - dark_parts) * 5 / (2 * LEVEL)).clamp(0, 100);

    // Faces against the sky get all of it. A photo without light parts was taken at night, and gets a quarter.
    let percent = ((light_parts - 60 * LEVEL) * 100 / (160 * LEVEL)).clamp(25, 100);
    (needed * percent / 100) as i32
}
