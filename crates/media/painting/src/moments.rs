//! Measures the mean and the variance of each channel of a layer over a whole picture, and derives from them how to normalise it.
//!
//! The input is the layer's *sums*: the results of its convolution. [`Moments::of_channels`] goes over them twice, for the
//! means and then for the squared distances from the means. [`Moments::affine`] turns that into the factor and the offset that
//! compute
//!
//! ```text
//! (sum − own mean) / own deviation · the style's deviation + the style's mean
//! ```
//!
//! [`Look`](crate::Look) does this once for a picture.

use crate::kernel::{LANES, Lanes};
use crate::norm::Affine;

/// Bits after the point in the deviations and means of a style.
const STYLE_BITS: u32 = 16;
/// Largest factor of a channel. It keeps the product of a factor and a distance from the mean within 64 bits.
const FACTOR_MAX: i128 = 1 << 30;

/// How a layer stores its sums. They come by *position*, a place in a row that covers one or two pixels. A position has `groups`
/// groups of eight numbers, or *lanes*: the channels of its first pixel, those of its second pixel, and perhaps some unused ones.
#[derive(Clone, Copy)]
pub(crate) struct SumLayout {
    pub groups: usize,
    /// Pixels of a position.
    pub pixels: usize,
    pub channels: usize,
}

/// What the mean and the variance of a channel are computed from.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Moments {
    /// In how many pixels the channel was summed.
    count: u64,
    /// The sums of all these pixels, added up.
    sum: i64,
    /// The squared distances from the mean, added up. Each distance is first shifted right by [`SPREAD_SHIFT`].
    squares: u128,
}

/// Bits that a distance from the mean loses before it is squared, so that the squares of a whole row fit 64 bits together.
const SPREAD_SHIFT: u32 = 5;

impl Moments {
    /// The moments of each channel. `all_sums` has the sums of all `height` rows.
    pub(crate) fn of_channels(all_sums: &[Lanes], height: u32, layout: SumLayout) -> Vec<Moments> {
        let SumLayout { groups, pixels, channels: channel_count } = layout;
        let used_lanes = pixels * channel_count;

        // The means: each lane is added up by itself, then the lanes of one channel together.
        let mut totals = vec![[0_i64; LANES]; groups];
        for position in all_sums.chunks_exact(groups) {
            for (total, sum) in totals.as_flattened_mut().iter_mut().zip(position.as_flattened()) {
                *total += i64::from(*sum);
            }
        }
        let count = (all_sums.len() / groups * pixels) as u64;
        let mut channels = vec![Moments { count, ..Moments::default() }; channel_count];
        for (lane, total) in totals.as_flattened()[..used_lanes].iter().enumerate() {
            channels[lane % channel_count].sum += total;
        }

        // The squares: within a row they are added up in 64 bits, which is fast, and the rows in 128.
        let means: Vec<i64> = (0..groups * LANES).map(|lane| channels[lane % channel_count].mean()).collect();
        let mut row_squares = vec![0_u64; means.len()];
        for row in all_sums.chunks_exact(all_sums.len() / height as usize) {
            for position in row.chunks_exact(groups) {
                for ((square, sum), mean) in row_squares.iter_mut().zip(position.as_flattened()).zip(&means) {
                    *square += ((i64::from(*sum) - mean) >> SPREAD_SHIFT).unsigned_abs().pow(2);
                }
            }
            for (lane, squares) in row_squares[..used_lanes].iter().enumerate() {
                channels[lane % channel_count].squares += u128::from(*squares);
            }
            row_squares.fill(0);
        }
        channels
    }

    /// The mean, rounded towards 0.
    fn mean(&self) -> i64 {
        self.sum / self.count.max(1) as i64
    }

    /// The factor and the offset that give the channel the style's deviation and mean, which have [`STYLE_BITS`] bits after the
    /// point. In the result, `one` stands for 1. `epsilon` is added to the variance, so that a flat picture stays flat.
    pub(crate) fn affine(&self, epsilon: u64, [style_deviation, style_mean]: [i32; 2], one: i64) -> Affine {
        let variance = (self.squares << (2 * SPREAD_SHIFT)) / u128::from(self.count.max(1));
        // With 8 bits after the point: the root halves the shift.
        let deviation = ((variance + u128::from(epsilon)) << 16).isqrt().max(1) as i128;
        let one = i128::from(one);
        // Factor and offset get 32 bits after the point.
        let factor = ((i128::from(style_deviation) * one) << (32 + 8 - STYLE_BITS)) / deviation;
        let factor = factor.clamp(-FACTOR_MAX, FACTOR_MAX);
        let new_mean = (i128::from(style_mean) * one) << (32 - STYLE_BITS);
        let own_mean = i128::from(self.sum) * factor / i128::from(self.count.max(1));
        // The last term is half of 2³², so that the result is rounded and not cut.
        Affine { factor: factor as i32, offset: (new_mean - own_mean + (1 << 31)) as i64 }
    }
}
