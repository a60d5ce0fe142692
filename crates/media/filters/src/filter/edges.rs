//! `edges`: Sobel gradient of the luma, as a gray picture (alpha kept).

use crate::filter::*;
use crate::grayscale;

/// Sobel gradient.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Edges;

impl Filter for Edges {
    const INFO: FilterInfo = FilterInfo {
        name: "edges",
        parameters: "",
        example: "edges",
        description: "shows where tones change (Sobel)",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("edges", [0x1b69_2411_764c_592c, 0x5f96_968e_5e45_10e6, 0xa3de_f3e9_d1f3_c9af])];
    const RESULT_CHANNELS: fn(Channels) -> Channels = Channels::to_gray;
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_none().map(|()| Self)
    }

    fn radius(&self) -> u32 {
        RADIUS
    }

    /// Makes the result rows `rows`, with `channels.to_gray()`.
    ///
    /// gx = the columns right minus left weighted 1 2 1, gy = the rows below minus above weighted 1 2 1 (Sobel
    /// and Feldman 1968), and the result is |gx| + |gy|, saturated: the L1 magnitude that OpenCV's `Canny` has
    /// by default. Borders are [mirrored](reflect).
    #[inline(always)]
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let width = source.shape.width as usize;
        let channels = source.shape.channels;
        let result_channels = channels.to_gray().count();
        let mut gray = vec![T::default(); width * result_channels];
        // Three rows of luma, each with one reflected column at either side.
        let mut lumas = [0; 3].map(|_| vec![T::Wide::default(); width + 2]);
        let first = i64::from(rows.start) - 1;
        // Source row y is loaded in turn i, in place of the oldest of the three. From the third turn on, that completes the result
        // row y − 1, which is row i − 2 of `out`.
        for (y, i) in (first..=i64::from(rows.end)).zip(0_usize..) {
            load_luma(source, y, &mut gray, &mut lumas[i % 3]);
            let Some(result_row) = i.checked_sub(2) else { continue };
            let three_rows = [i - 2, i - 1, i].map(|i| &lumas[i % 3][..]);
            let out = &mut out[result_row * gray.len()..][..gray.len()];
            if channels.has_alpha() {
                // `gray` is free until the next row is loaded. It takes the magnitudes, which are then paired with alpha.
                gradient(three_rows, &mut gray[..width]);
                let source_pixels = source.row(y as u32 - 1).chunks_exact(channels.count());
                for ((to, magnitude), pixel) in out.as_chunks_mut().0.iter_mut().zip(&gray).zip(source_pixels)
                {
                    *to = [*magnitude, pixel[channels.colors()]];
                }
            } else {
                gradient(three_rows, out);
            }
        }
    }
}

/// Rows above and below that a result row depends on.
pub(crate) const RADIUS: u32 = 1;

/// Writes the luma of row `y` to `luma`. A row outside the picture is reflected. `gray` is a buffer for the row without
/// colour.
#[inline(always)]
fn load_luma<T: Sample>(source: &View<T>, y: i64, gray: &mut [T], luma: &mut [T::Wide]) {
    let View { shape, .. } = *source;
    let width = shape.width as usize;
    grayscale::apply(shape.channels, source.row(reflect(y, shape.height)), gray);
    let inside = &mut luma[1..=width];
    if shape.channels.has_alpha() {
        for (to, [luma, _]) in inside.iter_mut().zip(gray.as_chunks().0) {
            *to = (*luma).into();
        }
    } else {
        for (to, luma) in inside.iter_mut().zip(gray) {
            *to = (*luma).into();
        }
    }
    luma[0] = luma[1 + reflect(-1, shape.width) as usize];
    luma[width + 1] = luma[1 + reflect(width as i64, shape.width) as usize];
}

/// The magnitudes for the middle one of three rows. The rows are one sample longer than `out` at each end.
#[inline(always)]
fn gradient<T: Sample>(rows: [&[T::Wide]; 3], out: &mut [T]) {
    let width = out.len();
    // Each row three times: shifted so that index x gives the sample left of the pixel, at it, and right of it.
    let [above, middle, below] = rows.map(|row| [0, 1, 2].map(|shift| &row[shift..shift + width]));
    let weighted_sum = |a: T::Wide, b: T::Wide, c: T::Wide| a + (b + b) + c;
    let magnitude = |difference: T::Wide| difference.max(T::Wide::default() - difference);
    for x in 0..width {
        let column_sum = |i: usize| weighted_sum(above[i][x], middle[i][x], below[i][x]);
        let row_sum = |row: [&[T::Wide]; 3]| weighted_sum(row[0][x], row[1][x], row[2][x]);
        let (gx, gy) = (column_sum(2) - column_sum(0), row_sum(below) - row_sum(above));
        out[x] = T::narrow_wide(magnitude(gx) + magnitude(gy));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::{Channels, Shape};

    fn edges(width: u32, samples: &[u8]) -> Vec<u8> {
        let height = samples.len() as u32 / width;
        let shape = Shape { width, height, channels: Channels::Gray };
        let mut out = vec![0; samples.len()];
        Edges.make_band(&(), &View::new(shape, 0, samples), 0..height, &mut out);
        out
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        assert_eq!(edges(1, &[77]), [0]);
        // A step of 10 between columns 1 and 2: 4 × 10 on both sides of it, nothing at the borders.
        let row = [0, 0, 10, 10];
        assert_eq!(edges(4, &[row, row, row].concat()), [[0, 40, 40, 0]; 3].concat());
        // A single bright pixel of 20: its sides get 2 × 20, its corners 20 + 20, the pixel itself nothing.
        let mut dot = [0; 25];
        dot[12] = 20;
        let found = edges(5, &dot);
        assert_eq!(found[6..9], [40, 40, 40]);
        assert_eq!(found[11..14], [40, 0, 40]);
        assert_eq!(edges(2, &[0, 255]), [0, 0]);
        assert_eq!(edges(3, &[0, 100, 255]), [0, 255, 0]);
    }
}
