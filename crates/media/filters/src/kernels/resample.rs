//! Makes the pixels of [`resize`](crate::resize). Each is a weighted sum of the source pixels around it; an [`Axis`] has the
//! weights for one direction. The filter calls [`axes`] once for a picture, then [`apply`] for each band of result rows.
//!
//! There are two passes, and both round half up:
//! 1. [`resample_down`] scales the height. It makes *mid samples*, with 6 bits after the point. This pass comes first because it
//!    adds whole rows, which is fast, and when shrinking it leaves fewer samples for the second.
//! 2. [`resample_along`] scales the width. Neighbours in a row have different weights, which does not suit vector instructions,
//!    but the pixels of a column share theirs. So this pass makes `ROWS` rows at once, from mid samples stored column by column.
//!
//! ```text
//! source rows ──pass 1──▶ tile[row][x] ──transpose──▶ mid_columns[x][row] ──pass 2──▶ results[row][x]
//! ```
//!
//! In pictures with alpha the colours are [multiplied by alpha](crate::premultiply) first. The number types are:
//!
//! | type | holds |
//! |---|---|
//! | `T` | a sample of the picture: `u8` or `u16` |
//! | `Mixed` | a sample as it is resampled: `u16` if premultiplied, else `T` |
//! | `Mixed::Word` | a weight, or a mid sample |
//! | `Mixed::Sum` | a sum of weights times samples |
//!
//! The functions are `inline(always)`, because only what is inlined into the filter is compiled for several instruction sets.

use std::ops::Range;

use crate::lanczos::Axis;
use crate::premultiply::{premultiply, unpremultiply};
use crate::raster::{Channels, Shape};
use crate::resize_sample::ResizeSample;
use crate::sample::Sample;
use crate::view::View;

/// Bits after the point of a mid sample.
const FRACTION_BITS: u32 = 6;

/// The weights for the width and for the height, for samples of `bits`.
///
/// Samples that are resampled in 16 bits get weights with 22 bits after the point. For 8-bit samples without alpha a weight
/// must fit an `i16`. The largest is 1.3, which allows 14 bits after the point; shrinking to a half or a quarter makes the
/// weights smaller and allows 15 or 16. The sums then fit 32 bits, which a test checks for all kinds of sides.
pub(crate) fn axes(source: Shape, result: Shape, bits: u8) -> [Axis; 2] {
    let has_16_bits = bits > 8 || source.channels.has_alpha();
    let axis = |from: u32, to: u32| {
        let weight_bits = if has_16_bits { 22 } else { 14 + (from / to).max(1).ilog2().min(2) };
        Axis::new(from, to, weight_bits)
    };
    [axis(source.width, result.width), axis(source.height, result.height)]
}

/// Makes the result rows `rows`. `axes` is what [`axes`] returns.
#[inline(always)]
pub(crate) fn apply<T: ResizeSample>(axes: &[Axis; 2], source: &View<T>, rows: Range<u32>, out: &mut [T]) {
    // The numbers are `CHANNELS` and `ROWS`. The second pass works on CHANNELS · ROWS sums at once, 64 or 96: enough for the
    // compiler to keep the loop, and few enough for the registers.
    match source.shape.channels {
        Channels::Gray => resample_plain::<T, 1, 64>(axes, source, rows, out),
        Channels::GrayAlpha => resample_premultiplied::<T, 2, 32>(axes, source, rows, out),
        Channels::Rgb => resample_plain::<T, 3, 32>(axes, source, rows, out),
        Channels::Rgba => resample_premultiplied::<T, 4, 16>(axes, source, rows, out),
    }
}

/// [`resample`] without alpha.
#[inline(always)]
fn resample_plain<T: ResizeSample, const CHANNELS: usize, const ROWS: usize>(
    axes: &[Axis; 2],
    source: &View<T>,
    rows: Range<u32>,
    out: &mut [T],
) {
    let add_weighted = |weight: T::Sum, samples: &[T; LANES], sums: &mut [T::Sum; LANES]| {
        sums.iter_mut().zip(samples).for_each(|(sum, sample)| *sum += weight * T::Sum::from(*sample));
    };
    let store_row = |from: &[T], to: &mut [T]| to.copy_from_slice(from);
    let down_paired = |y: u32, start: usize, mid_samples: &mut [T::Word]| {
        let (first, weights) = axes[1].taps(y);
        let rows = (first..).map(|y| &source.row(y)[start..]);
        T::first_pass_paired(weights.iter().zip(rows), axes[1].bits - FRACTION_BITS, mid_samples)
    };
    resample::<T, T, CHANNELS, ROWS>(axes, source, rows, out, down_paired, add_weighted, store_row);
}

/// [`resample`] with alpha.
#[inline(always)]
fn resample_premultiplied<T: ResizeSample, const CHANNELS: usize, const ROWS: usize>(
    axes: &[Axis; 2],
    source: &View<T>,
    rows: Range<u32>,
    out: &mut [T],
) {
    let add_weighted = |weight: i64, samples: &[T; LANES], sums: &mut [i64; LANES]| {
        let mut products = [0_u16; LANES];
        premultiply(CHANNELS, samples, &mut products);
        sums.iter_mut().zip(&products).for_each(|(sum, product)| *sum += weight * i64::from(*product));
    };
    let store_row = |from: &[u16], to: &mut [T]| unpremultiply(CHANNELS, from, to);
    resample::<T, u16, CHANNELS, ROWS>(axes, source, rows, out, |_, _, _| 0, add_weighted, store_row);
}

/// Samples of a row worked on at once: so few that their sums stay in registers. With alpha they must be whole pixels.
const LANES: usize = 64;
/// The first pass works on a *tile* at a time: this many samples of each row, so few that the source rows under it stay in
/// the second-level cache. It is an odd multiple of [`LANES`], so that the rows of a tile do not compete for the same places in
/// the first-level cache.
const TILE_LEN: usize = 33 * LANES;

/// Both passes, for `ROWS` result rows at a time.
///
/// `down_paired` does the beginning of what [`resample_down`] does in a quicker way, and returns how much.
/// `add_weighted` adds source samples times a weight to their sums, premultiplied if need be. `store_row` writes a finished
/// row to the result, and undoes the premultiplication.
#[inline(always)]
fn resample<T: Sample, Mixed: ResizeSample, const CHANNELS: usize, const ROWS: usize>(
    [horizontal, vertical]: &[Axis; 2],
    source: &View<T>,
    rows: Range<u32>,
    out: &mut [T],
    down_paired: impl Fn(u32, usize, &mut [Mixed::Word]) -> usize,
    add_weighted: impl Fn(Mixed::Sum, &[T; LANES], &mut [Mixed::Sum; LANES]),
    store_row: impl Fn(&[Mixed], &mut [T]),
) {
    let result_row_len = horizontal.len() * CHANNELS;
    // The mid samples of a tile, row by row.
    let mut tile = vec![[Mixed::Word::default(); TILE_LEN]; ROWS];
    // All mid samples, column by column.
    let mut mid_columns = vec![[Mixed::Word::default(); ROWS]; source.shape.row_len()];
    let mut results = vec![Mixed::default(); result_row_len * ROWS];
    for (first, out) in rows.clone().step_by(ROWS).zip(out.chunks_mut(result_row_len * ROWS)) {
        let rows_at_once = first..rows.end.min(first + ROWS as u32);
        for (i, tile_columns) in mid_columns.chunks_mut(TILE_LEN).enumerate() {
            for (y, tile_row) in rows_at_once.clone().zip(&mut tile) {
                let tile_row = &mut tile_row[..tile_columns.len()];
                let done = down_paired(y, i * TILE_LEN, tile_row);
                let (start, rest) = (i * TILE_LEN + done, &mut tile_row[done..]);
                resample_down::<T, Mixed>(vertical, source, y, start, &add_weighted, rest);
            }
            // Transposes the tile.
            for (x, column) in tile_columns.iter_mut().enumerate() {
                for (mid_sample, tile_row) in column.iter_mut().zip(&tile) {
                    *mid_sample = tile_row[x];
                }
            }
        }
        resample_along::<Mixed, CHANNELS, ROWS>(horizontal, &mid_columns, &mut results);
        for (out, row) in out.chunks_exact_mut(result_row_len).zip(results.chunks_exact(result_row_len)) {
            store_row(row, out);
        }
    }
}

/// The pass down the columns: makes the mid samples of a part of row `y`, from sample `start` on.
#[inline(always)]
fn resample_down<T: Sample, Mixed: ResizeSample>(
    vertical: &Axis,
    source: &View<T>,
    y: u32,
    start: usize,
    add_weighted: impl Fn(Mixed::Sum, &[T; LANES], &mut [Mixed::Sum; LANES]),
    mid_samples: &mut [Mixed::Word],
) {
    // Result row `y` is made of the source rows from `first` on, one for each weight.
    let (first, weights) = vertical.taps(y);
    let row_len = source.shape.row_len();
    // A sum has the weights' bits after the point. A mid sample keeps `FRACTION_BITS` of them.
    let dropped_bits = vertical.bits - FRACTION_BITS;
    let rows = source.rows(first..first + weights.len() as u32);
    for (chunk, mid_samples) in mid_samples.chunks_mut(LANES).enumerate() {
        let start = start + chunk * LANES;
        // The sums begin with a half, so that the shift below rounds.
        let mut sums = [Mixed::sum(1 << (dropped_bits - 1)); LANES];
        if start + LANES <= row_len {
            for (weight, row) in weights.iter().zip(rows.chunks_exact(row_len)) {
                let samples = row[start..].first_chunk().expect("the row has LANES more samples");
                add_weighted(Mixed::word(*weight).into(), samples, &mut sums);
            }
        } else {
            // The row ends within these lanes, so its last samples are copied and followed by zeros.
            let mut samples = [T::default(); LANES];
            for (weight, row) in weights.iter().zip(rows.chunks_exact(row_len)) {
                samples[..mid_samples.len()].copy_from_slice(&row[start..]);
                add_weighted(Mixed::word(*weight).into(), &samples, &mut sums);
            }
        }
        for (mid_sample, sum) in mid_samples.iter_mut().zip(sums) {
            *mid_sample = Mixed::shift(sum, dropped_bits);
        }
    }
}

/// The pass along the rows, for `ROWS` rows at once. `out` gets them one after the other.
#[inline(always)]
fn resample_along<Mixed: ResizeSample, const CHANNELS: usize, const ROWS: usize>(
    horizontal: &Axis,
    mid_columns: &[[Mixed::Word; ROWS]],
    out: &mut [Mixed],
) {
    let (pixels, _) = mid_columns.as_chunks::<CHANNELS>();
    let row_len = horizontal.len() * CHANNELS;
    // A sum has the bits after the point of both a weight and a mid sample. The result keeps none.
    let dropped_bits = horizontal.bits + FRACTION_BITS;
    for x in 0..horizontal.len() {
        let (first, weights) = horizontal.taps(x as u32);
        let mut sums = [[Mixed::sum(1 << (dropped_bits - 1)); ROWS]; CHANNELS];
        for (weight, pixel) in weights.iter().zip(&pixels[first as usize..]) {
            let weight: Mixed::Sum = Mixed::word(*weight).into();
            for (sum, mid_sample) in sums.as_flattened_mut().iter_mut().zip(pixel.as_flattened()) {
                *sum += weight * (*mid_sample).into();
            }
        }
        for (channel, sums) in sums.iter().enumerate() {
            for (row, sum) in sums.iter().enumerate() {
                out[row * row_len + x * CHANNELS + channel] = Mixed::narrow(*sum, dropped_bits);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The formula, computed for one result sample after the other.
    fn formula<T: Sample>(axes: &[Axis; 2], source: Shape, samples: &[T]) -> Vec<T> {
        let [across, down] = axes;
        let (count, width) = (source.channels.count(), source.width as usize);
        let deep = T::MAX > 255 || source.channels.has_alpha();
        let mut loaded: Vec<i64> = samples.iter().map(|sample| sample.signed().into()).collect();
        if source.channels.has_alpha() {
            let mut to = vec![0; samples.len()];
            premultiply(count, samples, &mut to);
            loaded = to.into_iter().map(i64::from).collect();
        }
        let most = if deep { 65_535 } else { 255 };
        let mut out = Vec::new();
        for (y, x) in (0..down.len()).flat_map(|y| (0..across.len()).map(move |x| (y, x))) {
            let pixel = (0..count).map(|c| {
                let (left, along) = across.taps(x as u32);
                let (top, weights) = down.taps(y as u32);
                let column = |x: usize| {
                    let at = |k: usize| loaded[((top as usize + k) * width + x) * count + c];
                    let sum: i64 = weights.iter().enumerate().map(|(k, w)| i64::from(*w) * at(k)).sum();
                    (sum + (1 << (down.bits - 7))) >> (down.bits - 6)
                };
                let mids = along.iter().enumerate();
                let sum: i64 = mids.map(|(k, w)| i64::from(*w) * column(left as usize + k)).sum();
                ((sum + (1 << (across.bits + 5))) >> (across.bits + 6)).clamp(0, most) as u16
            });
            let pixel: Vec<u16> = pixel.collect();
            let mut to = vec![T::default(); count];
            if source.channels.has_alpha() {
                unpremultiply(count, &pixel, &mut to);
            } else {
                to = pixel.iter().map(|sample| T::saturate((*sample).into())).collect();
            }
            out.extend(to);
        }
        out
    }

    fn is_the_formula<T: ResizeSample + PartialEq + std::fmt::Debug>(
        source: Shape,
        to: (u32, u32),
        samples: &[T],
    ) {
        let result = Shape { width: to.0, height: to.1, ..source };
        let axes = axes(source, result, (size_of::<T>() * 8) as u8);
        let mut out = vec![T::default(); result.row_len() * to.1 as usize];
        apply(&axes, &View::new(source, 0, samples), 0..to.1, &mut out);
        assert_eq!(out, formula(&axes, source, samples), "{source:?} to {to:?}");
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(200))]
        // Pictures are shrunk and enlarged, some are one pixel wide or high. The result must be what the formula gives
        // for each sample alone. Stripes of black and white make the kernel overshoot most.
        #[test]
        fn any_size_gives_the_formula_s_bytes(
            (width, height) in prop_oneof![(1..60_u32, 1..40_u32), (1..300_u32, 1..3_u32), (1..3_u32, 1..300_u32)],
            to in prop_oneof![(1..50_u32, 1..50_u32), (1..4_u32, 1..4_u32), (1..200_u32, 1..3_u32)],
            channels in prop::sample::select(vec![
                Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba,
            ]),
            stripes in 0..6_u64,
            seed in any::<u64>(),
        ) {
            let shape = Shape { width, height, channels };
            let len = (shape.row_len() * height as usize) as u64;
            let noise = |i: u64| match stripes {
                0..3 => (i ^ seed).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 40,
                wide => 0_u64.wrapping_sub(((i / channels.count() as u64) >> (wide - 3)) & 1),
            };
            is_the_formula(shape, to, &(0..len).map(|i| noise(i) as u8).collect::<Vec<_>>());
            is_the_formula(shape, to, &(0..len).map(|i| noise(i) as u16).collect::<Vec<_>>());
        }
    }

    #[test]
    fn weights_fit_their_words_and_sums_do() {
        let gray = |width, height| Shape { width, height, channels: Channels::Gray };
        let sides: Vec<u32> = (1..40).chain([64, 100, 1001, 20_000]).collect();
        for from in &sides {
            for to in sides.iter().filter(|to| **to < 200) {
                let [axis, _] = axes(gray(*from, 1), gray(*to, 1), 8);
                for at in 0..*to {
                    let (_, weights) = axis.taps(at);
                    assert!(weights.iter().all(|w| i16::try_from(*w).is_ok()), "{from} to {to}");
                    let up: i64 = weights.iter().map(|w| i64::from(*w).max(0)).sum();
                    let down = up - (1 << axis.bits);
                    // The largest and the smallest number between the passes, and the largest sum that they can make.
                    let (most, least) = ((255 * 64 * up) >> axis.bits, -((255 * 64 * down) >> axis.bits) - 1);
                    assert!(most < i16::MAX.into(), "{from} to {to}: {most}");
                    assert!(most * up - least * down < i64::from(i32::MAX) - (1 << 21), "{from} to {to}");
                }
            }
        }
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        let resized = |row: &[u8], to: u32| {
            let shape = |width| Shape { width, height: 1, channels: Channels::Gray };
            let from = shape(row.len() as u32);
            let mut out = vec![0; to as usize];
            apply(&axes(from, shape(to), 8), &View::new(from, 0, row), 0..1, &mut out);
            out
        };
        let row = [0, 0, 0, 0, 200, 200, 200, 200_u8];
        assert_eq!(resized(&row, 8), row);
        assert_eq!(resized(&row, 1), [100]);
        assert_eq!(resized(&[7], 3), [7, 7, 7]);
    }

    // The picture is noise, which has every frequency, so that any wrong weight shows.
    #[test]
    fn it_is_lanczos_in_real_numbers() {
        let sinc = |x: f64| {
            if x == 0.0 { 1.0 } else { (std::f64::consts::PI * x).sin() / (std::f64::consts::PI * x) }
        };
        let kernel = |d: f64| {
            if d.abs() < 3.0 { sinc(d) * sinc(d / 3.0) } else { 0.0 }
        };
        let weights = |from: u32, to: u32| -> Vec<Vec<f64>> {
            let scale = f64::from(from) / f64::from(to);
            let row = |i: u32| {
                let centre = (f64::from(i) + 0.5) * scale - 0.5;
                let row: Vec<f64> =
                    (0..from).map(|j| kernel((f64::from(j) - centre) / scale.max(1.0))).collect();
                let total: f64 = row.iter().sum();
                row.into_iter().map(|w| w / total).collect()
            };
            (0..to).map(row).collect()
        };
        let source = Shape { width: 90, height: 70, channels: Channels::Gray };
        let samples: Vec<u8> =
            (0..90 * 70_u64).map(|i| (i.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 56) as u8).collect();
        for (width, height) in [(13, 10), (45, 35), (89, 69), (200, 150), (1, 1)] {
            let result = Shape { width, height, ..source };
            let mut out = vec![0; (width * height) as usize];
            apply(&axes(source, result, 8), &View::new(source, 0, &samples), 0..height, &mut out);
            let [across, down] = [weights(90, width), weights(70, height)];
            for (i, found) in out.iter().enumerate() {
                let (x, y) = (i % width as usize, i / width as usize);
                let sum: f64 =
                    (0..90 * 70).map(|j| across[x][j % 90] * down[y][j / 90] * f64::from(samples[j])).sum();
                let error = (sum.clamp(0.0, 255.0) - f64::from(*found)).abs();
                // Rounding to a sample accounts for 0.5, the integer weights for the rest.
                assert!(error < 0.52, "{width}x{height} {i}: {error}");
            }
        }
    }
}
