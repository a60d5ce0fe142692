//! `box:R`: the mean of the (2R + 1)² pixels around each.
//!
//! With n = (2R + 1)², each channel is ⌊(Σ sample + (n − 1)/2) / n⌋: one rounding for the whole square. OpenCV's `blur` gives
//! the same: it rounds halves to even, but there are none, as n is odd. Borders are [mirrored](reflect). In pictures with alpha
//! the colours are [multiplied by alpha](crate::premultiply) first, and alpha is averaged as well.
//!
//! The time does not grow with R, because each sum is made from the one before it:
//! 1. [`slide_square`] keeps, for each column, the sum of the 2R + 1 rows around the result row. For the next row it adds the
//!    row that enters below and subtracts the one that leaves above.
//! 2. [`make_mean_row`] does the same from left to right with these column sums, which gives the sum of each square.
//!
//! For example, with R = 1 and the column sums `4 7 1 9`, the first square has 4 + 7 + 1 = 12, and the next one 12 + 9 − 4 = 17.
//! Sums of integers are exact, so the bytes are the same wherever the sliding began.
//!
//! The functions above these two only choose the number types: `T` is a sample of the picture, `Term` a sample as it is added up
//! (`u16` if premultiplied, else `T`), and `Sum` is `u32`, or `u64` for squares whose sums need it.

use crate::divide::{Divisor, Reciprocal};
use crate::filter::*;
use crate::premultiply::{premultiply, unpremultiply};
use crate::running_sum::RunningSum;

/// Largest R, in pixels.
const RADIUS_MAX: u32 = 500;

/// Mean of a square.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BoxMean {
    /// In pixels. The side of the square is 2 · `radius` + 1.
    pub radius: u32,
}

impl Filter for BoxMean {
    const INFO: FilterInfo = FilterInfo {
        name: "box",
        parameters: "R (1-500)",
        example: "box:5",
        description: "blurs, by the mean of the pixels within R",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("box:30", [0x2bb0_1c5c_c489_3d7d, 0xc5be_af80_739a_bf62, 0x04f6_e8ac_04d0_8dca])];
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters
            .expect_count("one parameter, R", 1..=1)?
            .whole(0, "r", 1, RADIUS_MAX)
            .map(|radius| Self { radius })
    }

    fn parameters_text(&self) -> String {
        self.radius.to_string()
    }

    fn radius(&self) -> u32 {
        self.radius
    }

    /// Makes the result rows `rows`. `source` must hold the rows `radius` above and below them, as far as there are any.
    #[inline(always)]
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let radius = self.radius;
        let row_len = source.shape.row_len();
        match source.shape.channels {
            Channels::Gray => make_means::<T, T, 1>(radius, source, rows, |row, _| row, out),
            Channels::Rgb => make_means::<T, T, 3>(radius, source, rows, |row, _| row, out),
            Channels::GrayAlpha | Channels::Rgba => {
                let channels = source.shape.channels.count();
                let mut band = vec![0; out.len()];
                if channels == 2 {
                    make_means::<T, u16, 2>(radius, source, rows, premultiplied::<T, 2>, &mut band);
                } else {
                    make_means::<T, u16, 4>(radius, source, rows, premultiplied::<T, 4>, &mut band);
                }
                for (to, from) in out.chunks_exact_mut(row_len).zip(band.chunks_exact(row_len)) {
                    unpremultiply(channels, from, to);
                }
            }
        }
    }
}

fn premultiplied<'a, T: Sample, const CHANNELS: usize>(row: &[T], buffer: &'a mut [u16]) -> &'a [u16] {
    premultiply(CHANNELS, row, buffer);
    buffer
}

/// Makes the means for the result rows `rows`, with sums of 32 bits if they fit. `load_row` returns a source row as it is,
/// or writes a premultiplied copy into the buffer that it is given and returns that.
#[inline(always)]
fn make_means<T: Sample, Term: Sample, const CHANNELS: usize>(
    radius: u32,
    source: &View<T>,
    rows: Range<u32>,
    load_row: impl for<'a> Fn(&'a [T], &'a mut [Term]) -> &'a [Term],
    out: &mut [Term],
) {
    let n = (2 * u64::from(radius) + 1).pow(2);
    // The largest sum, with half of n for rounding.
    if u64::from(Term::MAX) * n + n / 2 < 1 << 31 {
        let (reciprocal, half) = (Reciprocal::new(n as u32), n as u32 / 2);
        let mean = |sum: u32| Term::clamp(reciprocal.divide(sum + half) as i32);
        slide_square::<u32, T, Term, CHANNELS>(radius, source, rows, load_row, mean, out);
    } else {
        let divisor = Divisor::new(n);
        let mean = |sum: u64| Term::saturate(divisor.mean(sum) as i64);
        slide_large_square::<T, Term, CHANNELS>(radius, source, rows, load_row, mean, out);
    }
}

/// [`slide_square`] for sums that do not fit 32 bits. This is rare, so it is not inlined: that saves compiling it for
/// each instruction set.
fn slide_large_square<T: Sample, Term: Sample, const CHANNELS: usize>(
    radius: u32,
    source: &View<T>,
    rows: Range<u32>,
    load_row: impl for<'a> Fn(&'a [T], &'a mut [Term]) -> &'a [Term],
    mean: impl Fn(u64) -> Term,
    out: &mut [Term],
) {
    slide_square::<u64, T, Term, CHANNELS>(radius, source, rows, load_row, mean, out);
}

/// Slides a square over each row of pixels of `CHANNELS` samples. `mean` turns the sum of a square into its mean.
#[inline(always)]
fn slide_square<Sum: RunningSum, T: Sample, Term: Sample, const CHANNELS: usize>(
    radius: u32,
    source: &View<T>,
    rows: Range<u32>,
    load_row: impl for<'a> Fn(&'a [T], &'a mut [Term]) -> &'a [Term],
    mean: impl Fn(Sum) -> Term,
    out: &mut [Term],
) {
    // `reach` is the radius as a signed number, for rows and columns beyond the picture's edge.
    let (shape, reach) = (source.shape, i64::from(radius));
    let (width, row_len, radius) = (shape.width as usize, shape.row_len(), radius as usize);
    let row = |y: i64| source.row(reflect(y, shape.height));
    let [mut entering_buffer, mut leaving_buffer] = [0; 2].map(|_| vec![Term::default(); row_len]);
    // For each column, the sums over the 2R + 1 rows around the result row:
    //     | R mirrored columns | the picture's columns | R mirrored columns | 1 spare |
    // The spare one enters the square after the last pixel of a row, and so changes no result.
    let mut column_sums = vec![[Sum::default(); CHANNELS]; width + 2 * radius + 1];
    // For the first result row, all 2R + 1 rows are added up.
    let first = i64::from(rows.start);
    for y in first - reach..=first + reach {
        let entering_row = load_row(row(y), &mut entering_buffer);
        for (sum, sample) in column_sums[radius..].as_flattened_mut().iter_mut().zip(entering_row) {
            *sum = sum.plus(to_sum(*sample));
        }
    }
    for (y, out) in (first..).zip(out.chunks_exact_mut(row_len)) {
        if y > first {
            let entering_row = load_row(row(y + reach), &mut entering_buffer);
            let leaving_row = load_row(row(y - reach - 1), &mut leaving_buffer);
            let sums = column_sums[radius..].as_flattened_mut().iter_mut();
            for ((sum, entering), leaving) in sums.zip(entering_row).zip(leaving_row) {
                *sum = sum.plus(to_sum::<Term, Sum>(*entering).minus(to_sum(*leaving)));
            }
        }
        // Fills in the mirrored columns.
        for x in (0..radius).chain(radius + width..2 * radius + width) {
            column_sums[x] = column_sums[radius + reflect(x as i64 - reach, shape.width) as usize];
        }
        make_mean_row(radius, &column_sums, &mean, out);
    }
}

#[inline(always)]
fn to_sum<Term: Sample, Sum: RunningSum>(sample: Term) -> Sum {
    Sum::wrapped(i64::from(sample.signed()))
}

/// Pixels handled together: their sums are made one after the other, then all are divided at once by vector code.
const PIXELS_AT_ONCE: usize = 256;

/// The means of one row of pixels of `CHANNELS` samples, from the sums of its columns.
#[inline(always)]
fn make_mean_row<Sum: RunningSum, Term: Sample, const CHANNELS: usize>(
    radius: usize,
    column_sums: &[[Sum; CHANNELS]],
    mean: &impl Fn(Sum) -> Term,
    out: &mut [Term],
) {
    // From pixel x to the next, `entering_columns[x]` enters the square and `column_sums[x]` leaves it.
    let (first_columns, entering_columns) = column_sums.split_at(2 * radius + 1);
    let mut square_sum = [Sum::default(); CHANNELS];
    for column in first_columns {
        for i in 0..CHANNELS {
            square_sum[i] = square_sum[i].plus(column[i]);
        }
    }
    let mut sums = [[Sum::default(); CHANNELS]; PIXELS_AT_ONCE];
    let entering_chunks = entering_columns.chunks(PIXELS_AT_ONCE);
    let leaving_chunks = column_sums.chunks(PIXELS_AT_ONCE);
    for ((out, entering), leaving) in
        out.chunks_mut(PIXELS_AT_ONCE * CHANNELS).zip(entering_chunks).zip(leaving_chunks)
    {
        // First `sums` gets how much the square's sum changes from each pixel to the next.
        let changes = entering.as_flattened().iter().zip(leaving.as_flattened());
        for (sum, (entering, leaving)) in sums.as_flattened_mut().iter_mut().zip(changes) {
            *sum = entering.minus(*leaving);
        }
        // Then each change is added to the square's sum, and replaced by what that sum was at its pixel.
        for sum in &mut sums[..entering.len()] {
            for i in 0..CHANNELS {
                (sum[i], square_sum[i]) = (square_sum[i], square_sum[i].plus(sum[i]));
            }
        }
        for (to, sum) in out.iter_mut().zip(sums.as_flattened()) {
            *to = mean(*sum);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::{Channels, Shape};

    /// The definition of the module's head, computed directly.
    fn reference<T: Sample>(radius: i64, width: u32, height: u32, samples: &[T]) -> Vec<u64> {
        let mut out = Vec::new();
        for y in 0..i64::from(height) {
            for x in 0..i64::from(width) {
                let mut sum = 0;
                for j in y - radius..=y + radius {
                    for i in x - radius..=x + radius {
                        let at = reflect(j, height) * width + reflect(i, width);
                        sum += Into::<u64>::into(samples[at as usize]);
                    }
                }
                let n = (2 * radius as u64 + 1).pow(2);
                out.push((2 * sum + n) / (2 * n));
            }
        }
        out
    }

    #[test]
    fn running_sums_are_the_definition() {
        for radius in [1, 2, 7, 30, 91] {
            for (width, height) in [(1, 1), (1, 9), (8, 1), (5, 4), (33, 21)] {
                let noise = |i: u32| i.wrapping_mul(2_654_435_761).rotate_left(9) ^ i;
                let samples: Vec<u16> = (0..width * height).map(|i| noise(i) as u16).collect();
                let shape = Shape { width, height, channels: Channels::Gray };
                let mut out = vec![0; samples.len()];
                BoxMean { radius }.make_band(&(), &View::new(shape, 0, &samples), 0..height, &mut out);
                let found: Vec<u64> = out.into_iter().map(u64::from).collect();
                assert_eq!(
                    found,
                    reference(i64::from(radius), width, height, &samples),
                    "{radius} {width}x{height}"
                );
            }
        }
    }

    #[test]
    fn the_largest_sums_fit() {
        let shape = Shape { width: 3, height: 2, channels: Channels::Gray };
        for radius in [90, 91, 140, RADIUS_MAX] {
            let mut out = [0_u16; 6];
            BoxMean { radius }.make_band(&(), &View::new(shape, 0, &[u16::MAX; 6]), 0..2, &mut out);
            assert_eq!(out, [u16::MAX; 6], "{radius}");
            let mut out = [0_u8; 6];
            BoxMean { radius }.make_band(&(), &View::new(shape, 0, &[u8::MAX; 6]), 0..2, &mut out);
            assert_eq!(out, [u8::MAX; 6], "{radius}");
        }
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        let shape = Shape { width: 5, height: 1, channels: Channels::Gray };
        let mut out = [0_u8; 5];
        BoxMean { radius: 1 }.make_band(&(), &View::new(shape, 0, &[0, 9, 0, 0, 0]), 0..1, &mut out);
        assert_eq!(out, [6, 3, 3, 0, 0]);
    }

    #[test]
    fn the_reciprocal_divides_exactly_wherever_it_is_used() {
        for radius in 1..=RADIUS_MAX {
            let n = (2 * radius + 1).pow(2);
            let reciprocal = Reciprocal::new(n);
            for max in [u32::from(u8::MAX), u32::from(u16::MAX)] {
                let most = u64::from(max) * u64::from(n) + u64::from(n / 2);
                if most >= 1 << 31 {
                    continue;
                }
                // The quotient never falls as the sum grows, so for each mean the first and the last sum are enough.
                for mean in 0..=max {
                    let last = (mean * n + n - 1).min(most as u32);
                    assert_eq!([reciprocal.divide(mean * n), reciprocal.divide(last)], [mean; 2], "{radius}");
                }
            }
        }
    }

    #[test]
    fn the_inverse_divides_exactly_where_it_is_hardest() {
        for radius in 1..=u64::from(RADIUS_MAX) {
            let n = (2 * radius + 1).pow(2);
            let divisor = Divisor::new(n);
            for mean in [0, 1, 127, 254, 255, 32_768, 65_534, 65_535] {
                // The smallest sum that rounds to `mean`, and the one before it.
                let least = (mean * n).saturating_sub(n / 2);
                assert_eq!(divisor.mean(least), mean, "{radius}");
                if least > 0 {
                    assert_eq!(divisor.mean(least - 1), mean - 1, "{radius}");
                }
            }
        }
    }
}
