//! Rotates a picture by any angle, for [`rotate`](crate::rotate): clockwise about the centre, sampled bilinearly.
//!
//! The result is large enough for the whole rotated picture. Its empty corners are transparent if the picture has
//! alpha, else white like paper: adding alpha would turn the version of a JPEG into another kind of file.
//!
//! [`Rotation`] works backwards, from each result pixel to the source:
//! 1. With c and s the cosine and sine, the pixel whose centre is (p, q) from the centre of the result comes from
//!    (p·c + q·s, q·c − p·s) from the centre of the source. This position is rounded to 1/4096 of a pixel.
//! 2. The four source pixels around it are [mixed](mix): the nearer one is, the more it weighs. Pixels outside the source
//!    count as empty.
//!
//! Each position is computed by itself, with c and s in 40 bits after the point. For sides of 1,000,000 pixels it errs by less
//! than 2⁻¹⁹ of a pixel before the rounding.

use std::fmt;
use std::ops::Range;

use crate::decimal::signed_text;
use crate::error::FilterError;
use crate::raster::Shape;
use crate::sample::Sample;
use crate::sine::{BITS, UNIT, sine_cosine};
use crate::view::View;

/// A full turn, in thousandths of a degree. It is also the largest angle that a recipe may have, either way.
pub(crate) const FULL_TURN: i32 = 360_000;

/// A clockwise angle. 350° and −10° are the same angle, which is always kept as −10°.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Angle {
    thousandths: i32,
}

impl Angle {
    /// From thousandths of a degree. The angle is kept within (−100°, 260°], where each angle has its shortest text: `200`, not
    /// `-160`. A recipe's canonical text must never be longer than the text that it was read from.
    pub(crate) fn new(thousandths: i32) -> Angle {
        let turned = thousandths.rem_euclid(FULL_TURN);
        let thousandths = if turned > 260_000 { turned - FULL_TURN } else { turned };
        Angle { thousandths }
    }

    /// In thousandths of a degree, clockwise: more than −100000 and at most 260000.
    pub fn thousandths(self) -> i32 {
        self.thousandths
    }

    /// The shape of the whole rotated picture. Its sides are rounded up, unless they exceed a whole number by no more
    /// than 1/256 of a pixel.
    pub(crate) fn shape(self, source: Shape) -> Result<Shape, FilterError> {
        let (sine, cosine) = sine_cosine(self.thousandths);
        let (width, height) = (i64::from(source.width), i64::from(source.height));
        let rotated_side = |along: i64, across: i64| {
            let side = along * cosine.abs() + across * sine.abs();
            (((side + UNIT - UNIT / 256 - 1) >> BITS) as u32).max(1)
        };
        let shape =
            Shape { width: rotated_side(width, height), height: rotated_side(height, width), ..source };
        shape.check().map(|()| shape)
    }
}

impl fmt::Display for Angle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&signed_text(self.thousandths))
    }
}

/// Bits after the point of a position in the source.
const POSITION_BITS: u32 = 12;

/// A rotation by one angle, prepared for one picture.
pub(crate) struct Rotation {
    sine: i64,
    cosine: i64,
    source: Shape,
    result: Shape,
}

impl Rotation {
    /// Rotates a picture of shape `source`. `result` is what [`Angle::shape`] gives for it.
    pub(crate) fn new(angle: Angle, source: Shape, result: Shape) -> Rotation {
        let (sine, cosine) = sine_cosine(angle.thousandths);
        Rotation { sine, cosine, source, result }
    }

    /// Column and row of the source that the result pixel (x, y) comes from, times 2^[`POSITION_BITS`].
    fn position(&self, x: u32, y: u32) -> (i64, i64) {
        // The distances from the centre of the result, doubled, because then they are whole numbers. Sums stay below 3 · 2⁶⁰.
        let p = 2 * i64::from(x) + 1 - i64::from(self.result.width);
        let q = 2 * i64::from(y) + 1 - i64::from(self.result.height);
        // Moves the origin from the centre of the source to its first pixel. The shift then undoes the doubling, and rounds from
        // `BITS` to `POSITION_BITS` bits after the point.
        let from_first_pixel = |from_centre: i64, side: u32| {
            let doubled = from_centre + ((i64::from(side) - 1) << BITS);
            (doubled + (1 << (BITS - POSITION_BITS))) >> (BITS + 1 - POSITION_BITS)
        };
        (
            from_first_pixel(p * self.cosine + q * self.sine, self.source.width),
            from_first_pixel(q * self.cosine - p * self.sine, self.source.height),
        )
    }

    /// The source pixel to the upper left of where the result pixel (x, y) comes from. It may lie outside the source.
    pub(crate) fn source_pixel(&self, x: u32, y: u32) -> [i64; 2] {
        let (column, row) = self.position(x, y);
        [column >> POSITION_BITS, row >> POSITION_BITS]
    }

    /// Source rows that the result rows `rows` come from. A result row is a slanted line in the source, so the rows at
    /// its two ends enclose all others.
    pub(crate) fn source_rows(&self, rows: Range<u32>) -> Range<u32> {
        let ends =
            [rows.start, rows.end - 1].map(|y| [0, self.result.width - 1].map(|x| self.position(x, y).1));
        let all = ends.iter().flatten().map(|row| row >> POSITION_BITS);
        let inside = |row: i64| row.clamp(0, i64::from(self.source.height)) as u32;
        let first = all.clone().min().map_or(0, inside);
        // A position also reads the row below its own, and the end of a range lies one further.
        let end = all.max().map_or(0, |row| inside(row + 2));
        first..end.max(first)
    }

    /// Makes the result rows `rows`.
    pub(crate) fn apply<T: Sample>(&self, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        if self.cosine == UNIT {
            // An angle of 0 copies the picture, invisible colours included.
            return out.copy_from_slice(source.rows(rows));
        }
        match self.source.channels.count() {
            1 => self.resample::<T, 1>(source, rows, out),
            2 => self.resample::<T, 2>(source, rows, out),
            3 => self.resample::<T, 3>(source, rows, out),
            _ => self.resample::<T, 4>(source, rows, out),
        }
    }

    /// [`Rotation::apply`] for pixels of `N` samples, the last of which is alpha if `N` is even.
    fn resample<T: Sample, const N: usize>(&self, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let white: [T; N] = [T::saturate(i64::from(T::MAX)); N];
        let transparent: [T; N] = [T::default(); N];
        let empty = if N.is_multiple_of(2) { &transparent } else { &white };
        let (width, height) = (i64::from(self.source.width), i64::from(self.source.height));
        let row = |y: i64| source.row(y as u32).as_chunks::<N>().0;
        let pixel = |x: i64, y: i64| -> &[T; N] {
            if (0..width).contains(&x) && (0..height).contains(&y) { &row(y)[x as usize] } else { empty }
        };
        let (results, _) = out.as_chunks_mut::<N>();
        for (y, results) in rows.zip(results.chunks_exact_mut(self.result.width as usize)) {
            for (x, result) in (0..).zip(results) {
                let (source_x, source_y) = self.position(x, y);
                let (left, top) = (source_x >> POSITION_BITS, source_y >> POSITION_BITS);
                let weights = bilinear_weights(source_x, source_y);
                // Away from the border, all four pixels exist and need no check of their own.
                let four = if (0..width - 1).contains(&left) && (0..height - 1).contains(&top) {
                    let (above, below) =
                        (&row(top)[left as usize..][..2], &row(top + 1)[left as usize..][..2]);
                    [&above[0], &above[1], &below[0], &below[1]]
                } else {
                    [(left, top), (left + 1, top), (left, top + 1), (left + 1, top + 1)]
                        .map(|(x, y)| pixel(x, y))
                };
                *result = mix(four, weights);
            }
        }
    }
}

/// The weights of the four pixels around a position: upper left, upper right, lower left, lower right. They sum to 2²⁴.
#[inline(always)]
fn bilinear_weights(source_x: i64, source_y: i64) -> [u64; 4] {
    let fraction = |position: i64| (position & ((1 << POSITION_BITS) - 1)) as u64;
    let (right, lower) = (fraction(source_x), fraction(source_y));
    let (left, upper) = ((1 << POSITION_BITS) - right, (1 << POSITION_BITS) - lower);
    [left * upper, right * upper, left * lower, right * lower]
}

/// The weighted mean of four pixels, rounded half up. If they have alpha (`N` is even), a colour also weighs as much as its
/// alpha. The weights sum to 2²⁴, so all sums stay below 2⁵⁶.
fn mix<T: Sample, const N: usize>(four: [&[T; N]; 4], mut weights: [u64; 4]) -> [T; N] {
    const SHIFT: u32 = 2 * POSITION_BITS;
    let sum = |weights: &[u64; 4], i: usize| -> u64 {
        let weighed = |(pixel, weight): (&&[T; N], &u64)| weight * Into::<u64>::into(pixel[i]);
        four.iter().zip(weights).map(weighed).sum()
    };
    let round = |sum: u64| T::saturate(((sum + (1 << (SHIFT - 1))) >> SHIFT) as i64);
    let mut result = [T::default(); N];
    if N.is_multiple_of(2) {
        let alpha = sum(&weights, N - 1);
        for (weight, pixel) in weights.iter_mut().zip(four) {
            *weight *= Into::<u64>::into(pixel[N - 1]);
        }
        for (i, color) in result[..N - 1].iter_mut().enumerate() {
            let mean = (sum(&weights, i) + alpha / 2).checked_div(alpha);
            *color = T::saturate(mean.unwrap_or(0) as i64);
        }
        result[N - 1] = round(alpha);
    } else {
        for (i, color) in result.iter_mut().enumerate() {
            *color = round(sum(&weights, i));
        }
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decimal::Thousandths;
    use crate::limits::SIDE_MAX;
    use crate::raster::Channels;
    use crate::rotate::Turn;

    fn turned<T: Sample>(thousandths: i32, source: Shape, samples: &[T]) -> (Shape, Vec<T>) {
        // Built directly: `Angle::new` normalises the angle, and `Rotate` does not resample for right angles.
        let angle = Angle { thousandths };
        let shape = angle.shape(source).unwrap();
        let mut out = vec![T::default(); shape.row_len() * shape.height as usize];
        Rotation::new(angle, source, shape).apply(&View::new(source, 0, samples), 0..shape.height, &mut out);
        (shape, out)
    }

    #[test]
    fn by_right_angles_it_is_the_turn() {
        for channels in [Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba] {
            for (width, height) in [(1, 1), (1, 8), (5, 1), (6, 7)] {
                let source = Shape { width, height, channels };
                let noise = |i: u32| (i.wrapping_mul(2_654_435_761) >> 16) as u16 | 1;
                let samples: Vec<u16> = (0..source.row_len() as u32 * height).map(noise).collect();
                assert_eq!(turned(0, source, &samples), (source, samples.clone()));
                for (turn, thousandths) in
                    [(Turn::Quarter, 90_000), (Turn::Half, 180_000), (Turn::ThreeQuarters, 270_000)]
                {
                    let shape = turn.shape(source);
                    let mut expected = vec![0; samples.len()];
                    turn.apply(&View::new(source, 0, &samples), 0..shape.height, &mut expected);
                    assert_eq!(turned(thousandths, source, &samples), (shape, expected));
                }
            }
        }
    }

    #[test]
    fn the_longest_row_is_met_pixel_for_pixel() {
        let source = Shape { width: SIDE_MAX, height: 1, channels: Channels::Gray };
        let samples: Vec<u8> = (0..SIDE_MAX).map(|i| (i.wrapping_mul(2_654_435_761) >> 24) as u8).collect();
        let mut back: Vec<u8> = samples.clone();
        back.reverse();
        assert_eq!(turned(180_000, source, &samples), (source, back));
    }

    #[test]
    fn any_angle_is_the_formula_in_real_numbers() {
        // A smooth picture, so that the last bits of a position do not matter.
        let source = Shape { width: 40, height: 25, channels: Channels::Gray };
        let value = |x: f64, y: f64| 20_000.0 + 700.0 * x - 300.0 * y;
        let samples: Vec<u16> =
            (0..1000).map(|i| value(f64::from(i % 40), f64::from(i / 40)) as u16).collect();
        for thousandths in [-37_123, -1000, 1, 12_500, 45_000, 100_000, 200_001] {
            let (shape, out) = turned(thousandths, source, &samples);
            let (sin, cos) = (f64::from(thousandths) / 1000.0).to_radians().sin_cos();
            let side = |a: f64, b: f64| (a * cos.abs() + b * sin.abs() - 1.0 / 256.0).ceil() as u32;
            assert_eq!((shape.width, shape.height), (side(40.0, 25.0), side(25.0, 40.0)));
            let mut met = 0;
            for (i, found) in (0..).zip(out) {
                let p = f64::from(i % shape.width) + 0.5 - f64::from(shape.width) / 2.0;
                let q = f64::from(i / shape.width) + 0.5 - f64::from(shape.height) / 2.0;
                let (x, y) = (p * cos + q * sin + 19.5, q * cos - p * sin + 12.0);
                if (0.01..38.99).contains(&x) && (0.01..23.99).contains(&y) {
                    assert!((f64::from(found) - value(x, y)).abs() < 2.0, "{thousandths}: {x} {y}");
                    met += 1;
                } else if !(-1.01..40.01).contains(&x) || !(-1.01..25.01).contains(&y) {
                    assert_eq!(found, u16::MAX, "white outside");
                }
            }
            assert!(met > 800, "the whole picture is kept");
        }
    }

    #[test]
    fn corners_are_transparent_where_there_is_alpha_and_colours_do_not_fade() {
        let source = Shape { width: 9, height: 9, channels: Channels::GrayAlpha };
        let (_, out) = turned(45_000, source, &[77_u8, 255].repeat(81));
        assert_eq!(out[..2], [0, 0]);
        assert!(out.as_chunks::<2>().0.iter().all(|pixel| pixel[0] == 77 || *pixel == [0, 0]));
        assert!(out.as_chunks::<2>().0.iter().any(|pixel| (1..255).contains(&pixel[1])));
    }

    #[test]
    fn few_rows_are_needed_for_a_small_angle() {
        let source = Shape { width: 100, height: 5000, channels: Channels::Gray };
        let angle = Angle::new(1000);
        let rotation = Rotation::new(angle, source, angle.shape(source).unwrap());
        // The result is 188 pixels wide, so over a result row the source position falls by 188 · sin 1° = 3.3 rows.
        // It crosses 5 rows, and the row below the last is needed as a neighbour.
        assert_eq!(rotation.source_rows(2500..2501).len(), 6);
        assert_eq!(rotation.source_rows(0..1).start, 0);
        assert_eq!(rotation.source_rows(0..5001), 0..5000);
    }

    #[test]
    fn an_angle_is_never_longer_than_it_was_written() {
        let shown = |thousandths| Angle::new(thousandths).to_string();
        for (thousandths, text) in [
            (0, "0"),
            (360_000, "0"),
            (-360_000, "0"),
            (1500, "1.5"),
            (-1500, "-1.5"),
            (358_500, "-1.5"),
            (350_000, "-10"),
            (-10_000, "-10"),
            (200_000, "200"),
            (-160_000, "200"),
            (260_000, "260"),
            (260_001, "-99.999"),
            (-100_000, "260"),
        ] {
            assert_eq!(shown(thousandths), text);
        }
        for thousandths in -360_000..=360_000_i32 {
            let sign = if thousandths < 0 { "-" } else { "" };
            let written = format!("{sign}{}", Thousandths(thousandths.unsigned_abs()));
            assert!(shown(thousandths).len() <= written.len(), "{written}");
        }
    }
}
