//! `cartoon[:R]`: flat colours and dark lines.
//!
//! 1. The picture is smoothed in a way that keeps edges: each pixel becomes the mean of those neighbours that have a similar
//!    colour. This is a bilateral filter (C. Tomasi and R. Manduchi, 1998), done along the rows and then down the columns
//!    (T. Pham and L. van Vliet, "Separable Bilateral Filtering for Fast Video Preprocessing", 2005).
//! 2. It is posterised as in H. Winnemöller, S. Olsen and B. Gooch, "Real-Time Video Abstraction" (2006): the
//!    [luma](crate::grayscale) moves to the nearest of 10 levels, and all channels move by as much, saturated.
//! 3. Lines are drawn where the smoothed luma changes quickly: where its Sobel gradient is above 60 the colour fades, until
//!    it is black at 180.
//!
//! Such numbers are *steps of 8 bits*, on the scale 0 to 255; `T::STEP` scales them to 16-bit samples. All roundings are half
//! up. Alpha is kept. Borders are [mirrored](reflect).

use crate::filter::*;
use crate::grayscale::{colors, luma_of};
use crate::limits::PAINT_RADIUS_MAX;

/// The radius if R is left out, in pixels.
const DEFAULT_RADIUS: u32 = 5;

/// Flat colours and dark lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cartoon {
    /// Of the smoothing, in pixels.
    pub radius: u32,
}

impl Filter for Cartoon {
    const INFO: FilterInfo = FilterInfo {
        name: "cartoon",
        parameters: "[R (1-20)], 5 if left out",
        example: "cartoon",
        description: "flattens colours and draws dark lines",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("cartoon", [0x7e60_b5c5_69cf_745f, 0x3bc8_9d5f_e82c_9154, 0x8a48_0a19_8fe5_ebfa])];
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("at most one parameter, R", 0..=1)?;
        let radius = parameters
            .optional(0, DEFAULT_RADIUS, |parameters| parameters.whole(0, "r", 1, PAINT_RADIUS_MAX))?;
        Ok(Self { radius })
    }

    fn parameters_text(&self) -> String {
        match self.radius {
            DEFAULT_RADIUS => String::new(),
            radius => radius.to_string(),
        }
    }

    fn radius(&self) -> u32 {
        reach(self.radius)
    }

    /// Makes the result rows `rows`. The view must hold the [`reach`] above and below them, as far as there are any.
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        match source.shape.channels.count() {
            1 => draw_cartoon::<T, 1>(self.radius, source, rows, out),
            2 => draw_cartoon::<T, 2>(self.radius, source, rows, out),
            3 => draw_cartoon::<T, 3>(self.radius, source, rows, out),
            _ => draw_cartoon::<T, 4>(self.radius, source, rows, out),
        }
    }
}

/// Colours that differ by this much or more do not mix, in steps of 8 bits.
const DIFFERENCE_MAX: i32 = 40;
/// Levels that the luma is posterised to.
const LEVELS: u32 = 10;
/// Gradient from which on a line is drawn, in steps of 8 bits.
const LINE_GRADIENT: i32 = 60;
/// Gradient from which on the line is black, in steps of 8 bits.
const BLACK_GRADIENT: i32 = 180;

/// How far from its own position a result pixel looks, in pixels: the radius of the smoothing, and 1 for the gradient.
pub(crate) fn reach(radius: u32) -> u32 {
    radius + 1
}

/// Makes a band of pixels of `N` samples.
fn draw_cartoon<T: Sample, const N: usize>(radius: u32, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
    let shape = source.shape;
    let rows_around = |more: u32| rows.start.saturating_sub(more)..(rows.end + more).min(shape.height);
    // The gradient needs one smooth row above and below the result, and smoothing these needs `radius` more.
    let half_smooth = smooth_along_rows::<T, N>(radius, source, rows_around(reach(radius)));
    let smooth = smooth_down_columns(radius, &half_smooth, rows_around(1));
    let lumas: Vec<i32> = smooth.pixels.iter().map(visible_luma).collect();
    let lumas = Strip { shape, first_row: smooth.first_row, pixels: lumas };
    let (results, _) = out.as_chunks_mut::<N>();
    for (y, results) in rows.zip(results.chunks_exact_mut(shape.width as usize)) {
        let three_rows = [-1, 0, 1].map(|j| lumas.row(i64::from(y) + j));
        let smooth_row = smooth.row(i64::from(y));
        for (x, result) in results.iter_mut().enumerate() {
            let three_columns = [-1, 0, 1].map(|i| reflect(x as i64 + i, shape.width) as usize);
            *result = posterize_and_ink(&smooth_row[x], gradient(three_rows, three_columns));
        }
    }
}

/// Some rows of an intermediate picture, from `first_row` on.
struct Strip<P> {
    /// Of the whole picture.
    shape: Shape,
    first_row: u32,
    pixels: Vec<P>,
}

impl<P> Strip<P> {
    /// Row `y` of the picture, or its mirror image if it is outside.
    #[inline(always)]
    fn row(&self, y: i64) -> &[P] {
        let width = self.shape.width as usize;
        &self.pixels[(reflect(y, self.shape.height) - self.first_row) as usize * width..][..width]
    }
}

/// The first pass of the smoothing, for the rows `rows`.
#[inline(always)]
fn smooth_along_rows<T: Sample, const N: usize>(
    radius: u32,
    source: &View<T>,
    rows: Range<u32>,
) -> Strip<[T; N]> {
    let shape = source.shape;
    let mut pixels = Vec::with_capacity(rows.len() * shape.width as usize);
    // The columns from −radius on, mirrored into the picture.
    let columns: Vec<usize> = (-i64::from(radius)..i64::from(shape.width) + i64::from(radius))
        .map(|x| reflect(x, shape.width) as usize)
        .collect();
    for y in rows.clone() {
        let row = source.row(y).as_chunks::<N>().0;
        for (x, centre) in row.iter().enumerate() {
            let neighbours = columns[x..][..2 * radius as usize + 1].iter().map(|x| &row[*x]);
            pixels.push(mean_of_similar(radius, centre, neighbours, |_| 1));
        }
    }
    Strip { shape, first_row: rows.start, pixels }
}

/// The second pass of the smoothing, for the rows `rows`. Here a neighbour also weighs as much as its alpha.
#[inline(always)]
fn smooth_down_columns<T: Sample, const N: usize>(
    radius: u32,
    half_smooth: &Strip<[T; N]>,
    rows: Range<u32>,
) -> Strip<[T; N]> {
    let shape = half_smooth.shape;
    let mut pixels = Vec::with_capacity(rows.len() * shape.width as usize);
    for y in rows.clone() {
        let rows_around = i64::from(y) - i64::from(radius)..=i64::from(y) + i64::from(radius);
        let neighbours: Vec<&[[T; N]]> = rows_around.map(|y| half_smooth.row(y)).collect();
        for (x, centre) in neighbours[radius as usize].iter().enumerate() {
            let weight = |pixel: &[T; N]| {
                if N.is_multiple_of(2) { pixel[N - 1].into() } else { 1 }
            };
            pixels.push(mean_of_similar(radius, centre, neighbours.iter().map(|row| &row[x]), weight));
        }
    }
    Strip { shape, first_row: rows.start, pixels }
}

/// The mean of those pixels of `neighbours` that resemble `centre`. `neighbours` has the pixels from −radius to radius.
///
/// A neighbour i pixels away weighs (R + 1 − |i|) · max(0, 40 − d) · `weight(neighbour)`, where d is the most that any of its
/// colours differs. These are triangles where the papers have Gaussians, so that integers are exact. If all weights are 0,
/// because all similar pixels are invisible, the colour is 0. The alpha of `centre` is kept.
fn mean_of_similar<'a, T: Sample, const N: usize>(
    radius: u32,
    centre: &[T; N],
    neighbours: impl Iterator<Item = &'a [T; N]>,
    weight: impl Fn(&[T; N]) -> u64,
) -> [T; N] {
    let mut sums = [0_u64; N];
    let mut total = 0;
    for (i, pixel) in (-(radius as i32)..).zip(neighbours) {
        let difference = (0..colors(N)).map(|c| (pixel[c].signed() - centre[c].signed()).abs()).max();
        let similarity = (DIFFERENCE_MAX * T::STEP - difference.unwrap_or(0)).max(0);
        let closeness = radius as i32 + 1 - i.abs();
        // A weight is at most 21 · 40 · 257 · 65535. Times a sample, for 41 neighbours, that stays far below 2⁶⁴.
        let weight = (closeness * similarity) as u64 * weight(pixel);
        total += weight;
        for (sum, sample) in sums[..colors(N)].iter_mut().zip(pixel) {
            *sum += weight * Into::<u64>::into(*sample);
        }
    }
    let mut result = *centre;
    for (to, sum) in result[..colors(N)].iter_mut().zip(sums) {
        *to = T::saturate((sum + total / 2).checked_div(total).unwrap_or(0) as i64);
    }
    result
}

/// The luma times alpha, so that what is invisible counts as black.
fn visible_luma<T: Sample, const N: usize>(pixel: &[T; N]) -> i32 {
    let luma: u32 = luma_of(pixel).into();
    if N % 2 == 1 {
        return luma as i32;
    }
    let alpha: u32 = pixel[N - 1].into();
    ((luma * alpha + T::MAX / 2) / T::MAX) as i32
}

/// The Sobel gradient |gx| + |gy| of a pixel, from the three rows and the three columns around it.
fn gradient([above, centre, below]: [&[i32]; 3], [left, middle, right]: [usize; 3]) -> i32 {
    let column_sum = |x: usize| above[x] + 2 * centre[x] + below[x];
    let row_sum = |row: &[i32]| row[left] + 2 * row[middle] + row[right];
    (column_sum(right) - column_sum(left)).abs() + (row_sum(below) - row_sum(above)).abs()
}

/// The pixel posterised, and darkened if there is a line.
fn posterize_and_ink<T: Sample, const N: usize>(pixel: &[T; N], gradient: i32) -> [T; N] {
    let luma: u32 = luma_of(pixel).into();
    // The nearest level, and its luma. (2a + b) / 2b is a / b, rounded half up.
    let level = (2 * luma * (LEVELS - 1) + T::MAX) / (2 * T::MAX);
    let level_luma = (2 * level * T::MAX + (LEVELS - 1)) / (2 * (LEVELS - 1));
    let [line, black] = [LINE_GRADIENT, BLACK_GRADIENT].map(|steps| i64::from(steps * T::STEP));
    // The share of the colour that the line leaves, of `black - line`.
    let rest = (black - i64::from(gradient)).clamp(0, black - line);
    let mut result = *pixel;
    for color in &mut result[..colors(N)] {
        let posterized = T::saturate(i64::from(color.signed() + level_luma as i32 - luma as i32));
        let scaled = i64::from(posterized.signed()) * rest + (black - line) / 2;
        *color = T::saturate(scaled / (black - line));
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::{Channels, Shape};

    fn cartoon_of<T: Depth>(radius: u32, shape: Shape, samples: &[T]) -> Vec<T> {
        let mut out = vec![T::default(); samples.len()];
        Cartoon { radius }.make_band(&(), &View::new(shape, 0, samples), 0..shape.height, &mut out);
        out
    }

    /// The definition of the module's head, computed directly, for one channel of 8 bits and in real numbers.
    fn reference(radius: i64, width: u32, height: u32, samples: &[u8]) -> Vec<u8> {
        let at =
            |plane: &[f64], x: i64, y: i64| plane[(reflect(y, height) * width + reflect(x, width)) as usize];
        let each = |f: &dyn Fn(i64, i64) -> f64| -> Vec<f64> {
            (0..i64::from(width * height)).map(|i| f(i % i64::from(width), i / i64::from(width))).collect()
        };
        let bilateral = |plane: &[f64], (dx, dy): (i64, i64)| {
            each(&|x, y| {
                let (mut sum, mut total) = (0.0, 0.0);
                for i in -radius..=radius {
                    let sample = at(plane, x + i * dx, y + i * dy);
                    let differ = (sample - at(plane, x, y)).abs();
                    let weight = (radius + 1 - i.abs()) as f64 * (40.0 - differ).max(0.0);
                    sum += weight * sample;
                    total += weight;
                }
                (sum / total + 0.5).floor()
            })
        };
        let plane: Vec<f64> = samples.iter().map(|s| f64::from(*s)).collect();
        let smooth = bilateral(&bilateral(&plane, (1, 0)), (0, 1));
        let result = each(&|x, y| {
            let s = |i: i64, j: i64| at(&smooth, x + i, y + j);
            let gx = s(1, -1) + 2.0 * s(1, 0) + s(1, 1) - s(-1, -1) - 2.0 * s(-1, 0) - s(-1, 1);
            let gy = s(-1, 1) + 2.0 * s(0, 1) + s(1, 1) - s(-1, -1) - 2.0 * s(0, -1) - s(1, -1);
            let ink = ((180.0 - gx.abs() - gy.abs()) / 120.0).clamp(0.0, 1.0);
            let level = (s(0, 0) * 9.0 / 255.0 + 0.5).floor();
            ((level * 255.0 / 9.0 + 0.5).floor() * ink + 0.5 + 1e-9).floor()
        });
        result.iter().map(|v| *v as u8).collect()
    }

    #[test]
    fn the_integers_are_the_definition() {
        for (radius, width, height) in [(1, 1, 1), (2, 1, 9), (3, 8, 1), (5, 13, 11), (20, 9, 17)] {
            let shape = Shape { width, height, channels: Channels::Gray };
            // Slopes with some noise: some neighbours resemble each other, some lines are half drawn.
            let noise = |i: u32| (i.wrapping_mul(2_654_435_761) >> 28) * 3;
            let samples: Vec<u8> = (0..width * height)
                .map(|i| ((i % width * 13 + i / width * 5 + noise(i)) % 256) as u8)
                .collect();
            let found = cartoon_of(radius, shape, &samples);
            assert_eq!(
                found,
                reference(i64::from(radius), width, height, &samples),
                "{radius} {width}x{height}"
            );
            // The same grey in three channels, and opaque: the same drawing.
            let rgb: Vec<u8> = samples.iter().flat_map(|s| [*s; 3]).collect();
            let shape = Shape { channels: Channels::Rgb, ..shape };
            let expected: Vec<u8> = found.iter().flat_map(|s| [*s; 3]).collect();
            assert_eq!(cartoon_of(radius, shape, &rgb), expected);
            let rgba: Vec<u8> = samples.iter().flat_map(|s| [*s, *s, *s, 255]).collect();
            let shape = Shape { channels: Channels::Rgba, ..shape };
            let expected: Vec<u8> = found.iter().flat_map(|s| [*s, *s, *s, 255]).collect();
            assert_eq!(cartoon_of(radius, shape, &rgba), expected);
        }
    }

    #[test]
    fn a_line_is_drawn_where_two_colours_meet_and_nowhere_else() {
        let shape = Shape { width: 8, height: 1, channels: Channels::Rgb };
        let (left, right) = ([200_u8, 40, 40], [40, 40, 90]);
        let row: Vec<u8> = [left; 4].concat().into_iter().chain([right; 4].concat()).collect();
        let out = cartoon_of(3, shape, &row);
        // Luma 88 is 3.1 of 9 levels and moves to 85; luma 46 is 1.6 and moves to 57. The step of 42 between them is a
        // gradient of 168, which leaves a tenth of the colour.
        let (left, right) = ([197_u8, 37, 37], [51, 51, 101]);
        let with_line = |color: [u8; 3]| color.map(|c| ((u32::from(c) * 12 + 60) / 120) as u8);
        let expected = [left, left, left, with_line(left), with_line(right), right, right, right].concat();
        assert_eq!(out, expected);
    }

    #[test]
    fn what_is_invisible_does_not_show_but_its_border_is_a_line() {
        let shape = Shape { width: 6, height: 1, channels: Channels::GrayAlpha };
        let row = [170_u8, 255, 170, 255, 170, 255, 190, 0, 180, 0, 10, 0];
        let out = cartoon_of(2, shape, &row);
        assert_eq!(out[..6], [170, 255, 170, 255, 0, 255]);
        assert!(out[6..].as_chunks::<2>().0.iter().all(|pixel| pixel[1] == 0));
    }
}
