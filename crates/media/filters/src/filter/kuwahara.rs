//! `kuwahara:R`: each pixel becomes the mean of the calmest of four squares that have it in a corner.
//!
//! The squares have (R + 1)² pixels (M. Kuwahara et al., 1976). The calmest is the one with the least variance, summed
//! over the channels. Of equally calm ones the first wins, in the order upper left, upper right, lower left, lower
//! right. With n pixels in a square, n² times its variance is n·Σ sample² − (Σ sample)², an integer. Its mean is
//! rounded half up. Borders are [mirrored](reflect). Pictures with alpha are mixed
//! [premultiplied](crate::premultiply), and alpha is one of the channels.
//!
//! ```text
//! A A · B B      for R = 2: the squares A, B, C and D have 3 × 3 pixels,
//! A A · B B      and share the row and the column of the pixel x
//! · · x · ·
//! C C · D D
//! C C · D D
//! ```
//!
//! A pixel's square B is the square A of the pixel R columns to its right, and so are D and C. So for each result row only two
//! lists of squares are made ([`Squares`]): those that end in this row, and those that begin in it.

use crate::divide::Divisor;
use crate::filter::*;
use crate::limits::PAINT_RADIUS_MAX;
use crate::premultiply::{premultiply, unpremultiply};

/// The calmest of four squares.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Kuwahara {
    /// In pixels. The side of each square is `radius` + 1.
    pub radius: u32,
}

impl Filter for Kuwahara {
    const INFO: FilterInfo = FilterInfo {
        name: "kuwahara",
        parameters: "R (1-20)",
        example: "kuwahara:4",
        description: "paints in flat strokes and keeps edges (Kuwahara)",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("kuwahara:5", [0x936a_9c4b_b43c_a339, 0xacf9_38c8_74c6_9be2, 0xf39f_18e3_c3ec_0a9f])];
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters
            .expect_count("one parameter, R", 1..=1)?
            .whole(0, "r", 1, PAINT_RADIUS_MAX)
            .map(|radius| Self { radius })
    }

    fn parameters_text(&self) -> String {
        self.radius.to_string()
    }

    fn radius(&self) -> u32 {
        self.radius
    }

    /// Makes the result rows `rows`. The view must hold the rows `radius` above and below them, as far as there are any.
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let radius = self.radius;
        let copy_row = |row: &[T], to: &mut [T]| to.copy_from_slice(row);
        match source.shape.channels.count() {
            1 => paint_calmest::<T, T, 1>(radius, source, rows, out, copy_row, copy_row),
            3 => paint_calmest::<T, T, 3>(radius, source, rows, out, copy_row, copy_row),
            2 => paint_premultiplied::<T, 2>(radius, source, rows, out),
            _ => paint_premultiplied::<T, 4>(radius, source, rows, out),
        }
    }
}

fn paint_premultiplied<T: Sample, const N: usize>(
    radius: u32,
    source: &View<T>,
    rows: Range<u32>,
    out: &mut [T],
) {
    let load_row = |row: &[T], to: &mut [u16]| premultiply(N, row, to);
    let store_row = |from: &[u16], to: &mut [T]| unpremultiply(N, from, to);
    paint_calmest::<T, u16, N>(radius, source, rows, out, load_row, store_row);
}

/// Paints with the mean of the calmest square, for pixels of `N` samples. `load_row` copies a source row to samples of type
/// `D`, and premultiplies it if need be; `store_row` does the opposite with a finished row.
fn paint_calmest<T: Sample, D: Sample, const N: usize>(
    radius: u32,
    source: &View<T>,
    rows: Range<u32>,
    out: &mut [T],
    load_row: impl Fn(&[T], &mut [D]),
    store_row: impl Fn(&[D], &mut [T]),
) {
    let shape = source.shape;
    let (width, reach) = (shape.width as usize, radius as usize);
    let divisor = Divisor::new((u64::from(radius) + 1).pow(2));
    let mut loaded_row = vec![D::default(); width * N];
    // Writes row `y` as the `Sums` of each single pixel.
    let mut load_sums = |y: i64, row: &mut [Sums<N>]| {
        load_row(source.row(reflect(y, shape.height)), &mut loaded_row);
        let (pixels, _) = loaded_row.as_chunks::<N>();
        row.iter_mut().zip(pixels).for_each(|(sums, pixel)| *sums = Sums::of(pixel));
    };
    let start = i64::from(rows.start);
    let mut upper = Squares::new(radius, start - i64::from(radius), width, &mut load_sums);
    let mut lower = Squares::new(radius, start, width, &mut load_sums);
    let mut scratch = vec![Sums::ZERO; width];
    let mut result_row = vec![D::default(); width * N];
    for (y, out) in rows.clone().zip(out.chunks_exact_mut(width * N)) {
        let (pixels, _) = result_row.as_chunks_mut::<N>();
        for (x, pixel) in pixels.iter_mut().enumerate() {
            // A, B, C and D. The square at index x has its right edge in column x.
            let four_squares =
                [&upper.squares[x], &upper.squares[x + reach], &lower.squares[x], &lower.squares[x + reach]];
            let calmest =
                four_squares.into_iter().min_by_key(|square| square.variance).expect("there are four");
            *pixel = calmest.sums.samples.map(|sum| D::saturate(divisor.mean(sum) as i64));
        }
        store_row(&result_row, out);
        if y + 1 < rows.end {
            upper.move_down(radius, &mut scratch, &mut load_sums);
            lower.move_down(radius, &mut scratch, &mut load_sums);
        }
    }
}

/// Sums over the pixels of a square, or of one column of it.
#[derive(Clone, Copy)]
struct Sums<const N: usize> {
    /// Σ sample, for each channel.
    samples: [u64; N],
    /// Σ sample², over all channels: below 441 · 4 · 2³².
    squares: u64,
}

impl<const N: usize> Sums<N> {
    const ZERO: Sums<N> = Sums { samples: [0; N], squares: 0 };

    fn add(&mut self, other: &Sums<N>) {
        self.samples.iter_mut().zip(other.samples).for_each(|(to, n)| *to += n);
        self.squares += other.squares;
    }

    fn subtract(&mut self, other: &Sums<N>) {
        self.samples.iter_mut().zip(other.samples).for_each(|(to, n)| *to -= n);
        self.squares -= other.squares;
    }

    fn of<D: Sample>(pixel: &[D; N]) -> Sums<N> {
        let samples = pixel.map(Into::<u64>::into);
        Sums { samples, squares: samples.iter().map(|sample| sample * sample).sum() }
    }

    /// How calm the n pixels are: n² times their variance, which is below 441² · 4 · 2³².
    fn scaled_variance(&self, n: u64) -> u64 {
        n * self.squares - self.samples.iter().map(|sum| sum * sum).sum::<u64>()
    }
}

/// All squares whose upper row is `top`, made by running sums.
struct Squares<const N: usize> {
    top: i64,
    /// For each column, the sums over its R + 1 rows.
    columns: Vec<Sums<N>>,
    /// From left to right. The left column of the first is −R, that of the last width − 1.
    squares: Vec<Square<N>>,
}

#[derive(Clone, Copy)]
struct Square<const N: usize> {
    sums: Sums<N>,
    /// [`Sums::scaled_variance`].
    variance: u64,
}

impl<const N: usize> Squares<N> {
    /// `load_sums` writes the sums of each single pixel of a row.
    fn new(
        radius: u32,
        top: i64,
        width: usize,
        load_sums: &mut impl FnMut(i64, &mut [Sums<N>]),
    ) -> Squares<N> {
        let mut squares = Squares {
            top,
            columns: vec![Sums::ZERO; width],
            squares: vec![Square { sums: Sums::ZERO, variance: 0 }; width + radius as usize],
        };
        let mut row = vec![Sums::ZERO; width];
        for y in top..=top + i64::from(radius) {
            load_sums(y, &mut row);
            squares.columns.iter_mut().zip(&row).for_each(|(column, pixel)| column.add(pixel));
        }
        squares.sum_squares(radius);
        squares
    }

    /// Moves the squares down by one row. `row` is a buffer.
    fn move_down(
        &mut self,
        radius: u32,
        row: &mut [Sums<N>],
        load_sums: &mut impl FnMut(i64, &mut [Sums<N>]),
    ) {
        load_sums(self.top, row);
        self.columns.iter_mut().zip(&*row).for_each(|(column, pixel)| column.subtract(pixel));
        load_sums(self.top + i64::from(radius) + 1, row);
        self.columns.iter_mut().zip(&*row).for_each(|(column, pixel)| column.add(pixel));
        self.top += 1;
        self.sum_squares(radius);
    }

    /// Makes all squares anew from the sums of their columns.
    fn sum_squares(&mut self, radius: u32) {
        let reach = i64::from(radius);
        let n = (u64::from(radius) + 1).pow(2);
        let column = |x: i64| &self.columns[reflect(x, self.columns.len() as u32) as usize];
        let mut sums = Sums::ZERO;
        for x in -reach..0 {
            sums.add(column(x));
        }
        for (square, left) in self.squares.iter_mut().zip(-reach..) {
            sums.add(column(left + reach));
            *square = Square { sums, variance: sums.scaled_variance(n) };
            sums.subtract(column(left));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::{Channels, Shape};

    /// The definition of the module's head, computed directly.
    fn reference(radius: i64, shape: Shape, samples: &[u16]) -> Vec<u16> {
        let count = shape.channels.count();
        let at = |x: i64, y: i64| {
            let at = reflect(y, shape.height) * shape.width + reflect(x, shape.width);
            &samples[at as usize * count..][..count]
        };
        let mut out = Vec::new();
        for y in 0..i64::from(shape.height) {
            for x in 0..i64::from(shape.width) {
                let mut best: Option<(u64, Vec<u64>)> = None;
                for (left, top) in [(x - radius, y - radius), (x, y - radius), (x - radius, y), (x, y)] {
                    let square: Vec<&[u16]> = (top..=top + radius)
                        .flat_map(|y| (left..=left + radius).map(move |x| (x, y)))
                        .map(|(x, y)| at(x, y))
                        .collect();
                    let n = square.len() as u64;
                    let mean: Vec<u64> = (0..count)
                        .map(|c| {
                            (2 * square.iter().map(|pixel| u64::from(pixel[c])).sum::<u64>() + n) / (2 * n)
                        })
                        .collect();
                    // n² times the variance is the sum of the squared differences of all pairs.
                    let pairs =
                        square.iter().enumerate().flat_map(|(i, a)| square[..i].iter().map(move |b| (a, b)));
                    let variance = pairs
                        .flat_map(|(a, b)| a.iter().zip(*b).map(|(a, b)| u64::from(a.abs_diff(*b)).pow(2)))
                        .sum::<u64>();
                    if best.as_ref().is_none_or(|(least, _)| variance < *least) {
                        best = Some((variance, mean));
                    }
                }
                out.extend(best.unwrap().1.into_iter().map(|mean| mean as u16));
            }
        }
        out
    }

    #[test]
    fn running_sums_are_the_definition() {
        for channels in [Channels::Gray, Channels::Rgb] {
            for (radius, width, height) in [(1, 1, 1), (2, 1, 9), (3, 8, 1), (1, 13, 11), (4, 9, 17)] {
                let shape = Shape { width, height, channels };
                let noise = |i: u32| (i.wrapping_mul(2_654_435_761) >> 20) as u8;
                let bytes: Vec<u8> = (0..shape.row_len() as u32 * height).map(noise).collect();
                let words: Vec<u16> = bytes.iter().map(|b| u16::from(*b) * 257).collect();
                let mut out = vec![0; bytes.len()];
                Kuwahara { radius }.make_band(&(), &View::new(shape, 0, &bytes), 0..height, &mut out);
                let plain = bytes.iter().map(|b| u16::from(*b)).collect::<Vec<_>>();
                let found: Vec<u16> = out.into_iter().map(u16::from).collect();
                assert_eq!(found, reference(i64::from(radius), shape, &plain), "{radius} {shape:?}");
                let mut out = vec![0; words.len()];
                Kuwahara { radius }.make_band(&(), &View::new(shape, 0, &words), 0..height, &mut out);
                assert_eq!(out, reference(i64::from(radius), shape, &words), "{radius} {shape:?}, deep");
            }
        }
    }

    #[test]
    fn an_edge_stays_where_it_is() {
        let shape = Shape { width: 8, height: 1, channels: Channels::Gray };
        let mut out = [0_u8; 8];
        let row = [10, 12, 10, 12, 200, 202, 200, 202];
        Kuwahara { radius: 1 }.make_band(&(), &View::new(shape, 0, &row), 0..1, &mut out);
        assert_eq!(out, [11, 11, 11, 11, 201, 201, 201, 201]);
    }
}
