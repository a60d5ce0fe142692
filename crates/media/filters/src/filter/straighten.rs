//! `straighten:DEG`: turns a photo clockwise by a small angle, to level its horizon.
//!
//! The result is the largest centred rectangle of the photo's proportions that has no empty corners. It is not scaled, and is
//! sampled [bicubically](crate::bicubic).

use crate::bicubic::{self, POSITION_BITS, Position, Warp};
use crate::decimal::signed_text;
use crate::filter::*;
use crate::sine::{BITS, sine_cosine};

/// Largest angle either way, in thousandths of a degree.
const ANGLE_MAX: i32 = 45_000;

/// A clockwise turn by so many thousandths of a degree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Straighten(i32);

impl Filter for Straighten {
    const INFO: FilterInfo = FilterInfo {
        name: "straighten",
        parameters: "DEG (-45 to 45, clockwise)",
        example: "straighten:-1.5",
        description: "levels a horizon, and leaves no empty corners",
    };
    const GOLDEN: &'static [Golden] =
        &[("straighten:-3.5", [0x1f40_636e_9dbf_3a03, 0xd689_b280_6e6f_dea2, 0x6ab0_6ccf_fe23_079f])];
    type Tables = Tilt;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, DEG", 1..=1)?.signed_decimal(0, "angle", ANGLE_MAX).map(Self)
    }

    fn parameters_text(&self) -> String {
        signed_text(self.0)
    }

    fn shape(&self, source: Shape) -> Result<Shape, FilterError> {
        source.check()?;
        let (sine, cosine) = sine_cosine(self.0.abs());
        let short = i128::from(source.width.min(source.height));
        let long = i128::from(source.width.max(source.height));

        // The turned rectangle is this wide across the photo's short side, and must shrink until it fits there.
        let extent = short * i128::from(cosine) + long * i128::from(sine);
        let shrunk = |side: u32| (((i128::from(side) * short) << BITS) / extent).max(1) as u32;
        Ok(Shape { width: shrunk(source.width), height: shrunk(source.height), ..source })
    }

    fn make_tables(&self, Picture { source, result, .. }: &Picture) -> Tilt {
        let (sine, cosine) = sine_cosine(self.0);
        Tilt { sine, cosine, source: [source.width, source.height], result: [result.width, result.height] }
    }

    fn source_rows(&self, tilt: &Tilt, source: Shape, rows: Range<u32>) -> Range<u32> {
        bicubic::source_rows(tilt, source, rows)
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, tilt: &Tilt, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        bicubic::make_band(tilt, source, rows, out);
    }
}

/// The turn about the centre, for a source and a result of these widths and heights.
#[derive(Default)]
pub(crate) struct Tilt {
    sine: i64,
    cosine: i64,
    source: [u32; 2],
    result: [u32; 2],
}

impl Warp for Tilt {
    fn size(&self) -> [u32; 2] {
        self.result
    }

    #[inline(always)]
    fn position(&self, x: u32, y: u32) -> Position {
        // The distances from the centre are doubled, because then they are whole numbers.
        let across = 2 * i64::from(x) + 1 - i64::from(self.result[0]);
        let down = 2 * i64::from(y) + 1 - i64::from(self.result[1]);

        let from_first_pixel = |from_centre: i64, side: u32| {
            let doubled = from_centre + ((i64::from(side) - 1) << BITS);
            ((doubled + (1 << (BITS - POSITION_BITS))) >> (BITS + 1 - POSITION_BITS)) as i32
        };
        [
            from_first_pixel(across * self.cosine + down * self.sine, self.source[0]),
            from_first_pixel(down * self.cosine - across * self.sine, self.source[1]),
        ]
    }
}
