//! `unfade`: restores the contrast and the colours of an old print. Alpha is kept.
//!
//! The three dyes of a print fade at different rates. So each channel is stretched by itself, and then bent towards the others. A
//! sepia print becomes gray.

use crate::filter::*;
use crate::thumbnail::{Color, LEVEL, Thumbnail, WHITE, quantile};
use crate::{powers, tone};

/// So much of each side is not measured, in percent: it may be the print's border, or the scanner's lid.
const MARGIN: usize = 5;
/// Share of the thumbnail that is ignored at either end, in thousandths.
const OUTLIERS: usize = 1;
/// A channel counts as at least this wide, or its grain would be all that is seen.
const RANGE_MIN: i64 = 48 * LEVEL;
/// Where the ends of a channel go. The rest is room for details that the thumbnail does not show.
const NEW_LOW: i64 = WHITE * 6 / 100;
const NEW_HIGH: i64 = WHITE * 94 / 100;
/// The gammas that a channel may get, in thousandths.
const GAMMAS: std::ops::RangeInclusive<u32> = 670..=1500;

/// A faded print, restored by what is measured in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unfade;

impl Filter for Unfade {
    const INFO: FilterInfo = FilterInfo {
        name: "unfade",
        parameters: "",
        example: "unfade",
        description: "restores the colours of an old print",
    };
    const GOLDEN: &'static [Golden] =
        &[("unfade", [0x7b3a_7e30_899b_6b1c, 0x9248_9110_9088_a173, 0x8951_931b_dff4_8022])];
    /// For each channel the new value of each sample. `None` if the picture stays as it is.
    type Tables = Option<[Vec<u16>; 3]>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_none().map(|()| Self)
    }

    fn new_survey(&self, picture: &Picture) -> Option<Survey> {
        Some(Survey::Thumbnail(Thumbnail::new(picture.source), picture.sample_max()))
    }

    fn complete_tables(&self, survey: &Survey, tables: &mut Self::Tables) {
        if let Survey::Thumbnail(thumbnail, max) = survey {
            *tables = thumbnail.varied_colors(MARGIN).map(|colors| measure(&colors, *max));
        }
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, tables: &Self::Tables, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let Some([red, green, blue]) = tables else { return out.copy_from_slice(source.rows(rows)) };

        let look_up = |table: &[u16], sample: T| T::clamp(i32::from(table[sample.signed() as usize]));
        let restored = |[r, g, b]: [T; 3]| [look_up(red, r), look_up(green, g), look_up(blue, b)];
        tone::look_up_colors(source.shape.channels, restored, source.rows(rows), out);
    }
}

/// The tones that one channel of the print has, in 16 bits.
struct FadedChannel {
    low: i64,
    high: i64,
    mean: i64,
}

impl FadedChannel {
    fn of(mut samples: Vec<u16>) -> FadedChannel {
        let low = quantile(&mut samples, OUTLIERS);
        let high = quantile(&mut samples, 1000 - OUTLIERS);
        let sum: i64 = samples.iter().copied().map(i64::from).sum();

        // A narrow channel is widened at both ends, but not past black or white.
        let range = (high - low).max(RANGE_MIN);
        let low = ((low + high - range) / 2).clamp(0, WHITE - range);
        FadedChannel { low, high: low + range, mean: sum / samples.len() as i64 }
    }

    fn stretch(&self, sample: i64, [new_low, new_high]: [i64; 2]) -> u32 {
        let stretched = new_low + (sample - self.low) * (new_high - new_low) / (self.high - self.low);
        stretched.clamp(0, WHITE) as u32
    }
}

/// The tables for a picture with these colours, whose samples go up to `max`.
fn measure(colors: &[Color], max: u32) -> [Vec<u16>; 3] {
    let channels = [0, 1, 2].map(|i| FadedChannel::of(colors.iter().map(|color| color[i]).collect()));

    // A print that still has a deep black or a pure white keeps it.
    let [red, green, blue] = &channels;
    let black = red.low.max(green.low).max(blue.low);
    let white = red.high.min(green.high).min(blue.high);
    let ends = [NEW_LOW.min(black), NEW_HIGH.max(white)];

    let common_mean = channels.iter().map(|channel| channel.stretch(channel.mean, ends)).sum::<u32>() / 3;

    channels.map(|channel| {
        // Only half way, because a meadow is green also when nothing has faded.
        let mean = channel.stretch(channel.mean, ends);
        let wanted_mean = mean.midpoint(common_mean);
        let error = |gamma: &u32| u32::from(bend(mean, *gamma)).abs_diff(wanted_mean);
        let gamma = GAMMAS.step_by(5).min_by_key(error).unwrap_or(1000);

        tone::curve_table(max, |sample| bend(channel.stretch(i64::from(sample), ends), gamma))
    })
}

/// Applies a gamma, in thousandths, to a 16-bit sample.
fn bend(sample: u32, gamma: u32) -> u16 {
    if sample == 0 { 0 } else { powers::power(sample, 65_535, gamma, 65_535) }
}
