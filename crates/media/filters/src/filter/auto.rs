//! `auto`: mends a dull or dark photo. It stretches the tones, moves the mid-tones towards the middle, and adds a little colour.
//! Unlike `autolevels` it is bounded, so that night stays night and fog stays fog. Colours keep their cast, and alpha is kept.

use crate::filter::*;
use crate::histogram::Histogram;
use crate::tone;

/// Share of the pixels that may be clipped at either end, in thousandths.
const CLIP: u64 = 2;
/// Where the median luma of a well-lit photo lies, in percent of full scale.
const MEDIAN_WANTED: i64 = 45;
/// Bounds of the bend, in percent. Light pictures are mostly meant so: snow, paper, a beach.
const BEND_MIN: i64 = -10;
const BEND_MAX: i64 = 60;
const SATURATION: i32 = 10;

/// Light and colour, mended from the picture's histogram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Auto;

impl Filter for Auto {
    const INFO: FilterInfo = FilterInfo {
        name: "auto",
        parameters: "",
        example: "auto",
        description: "improves light and colour automatically",
    };
    const GOLDEN: &'static [Golden] =
        &[("auto", [0x1d96_14b5_ac98_2d29, 0x0387_6a77_049f_89d1, 0x898b_fb29_dc1e_ab3f])];
    type Tables = Vec<u16>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_none().map(|()| Self)
    }

    fn new_survey(&self, picture: &Picture) -> Option<Survey> {
        Some(Survey::Histogram(Histogram::new(picture.bits)))
    }

    fn complete_tables(&self, survey: &Survey, tables: &mut Vec<u16>) {
        if let Survey::Histogram(histogram) = survey {
            *tables = table(histogram);
        }
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, table: &Vec<u16>, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let toned = |sample: T| T::clamp(i32::from(table[sample.signed() as usize]));
        let mended = |[r, g, b]: [T; 3]| saturation::saturated(SATURATION, [toned(r), toned(g), toned(b)]);
        tone::map_colors(source.shape.channels, mended, source.rows(rows), out);
    }
}

/// The new sample for each sample: stretched to x, and then x + bend·x·(1 − x), which takes the median about half way to where
/// it is wanted.
fn table(histogram: &Histogram) -> Vec<u16> {
    let max = i64::from(histogram.max());
    let quantile = |thousandths: u64| {
        let counts = (0..).zip(histogram.counts().iter().copied());
        autolevels::first_luma_beyond(histogram.total() * thousandths / 1000, counts).map_or(0, i64::from)
    };
    let (black, white) = (quantile(CLIP).min(max / 8), quantile(1000 - CLIP).max(max * 2 / 3));
    let stretched =
        |sample: i64| ((sample.clamp(black, white) - black) * max + (white - black) / 2) / (white - black);
    let bend = (2 * (MEDIAN_WANTED - stretched(quantile(500)) * 100 / max)).clamp(BEND_MIN, BEND_MAX);
    let bent = |x: i64| x + (bend * x * (max - x) + 50 * max).div_euclid(100 * max);
    (0..=max).map(|sample| bent(stretched(sample)) as u16).collect()
}
