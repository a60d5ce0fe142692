//! What the two methods of [`median`](crate::median) share: reading the samples around a pixel, and finding the median in a
//! histogram of them.
//!
//! The *window* is the square of 2R + 1 by 2R + 1 pixels around a result pixel; beyond the picture's edge it sees mirrored pixels.
//! Each sample in it counts with a *weight*: 1, or the pixel's alpha, so that invisible colours do not count. A histogram holds
//! the sum of the weights for each value.

use std::ops::{AddAssign, Range, SubAssign};

use crate::sample::Sample;
use crate::view::{View, reflect};

/// Reads the windows of one channel of a picture.
pub(crate) struct Window<'a, T> {
    pub radius: u32,
    pub source: &'a View<'a, T>,
    pub channel: usize,
    /// The channel that gives the samples their weight: alpha, if `channel` is a colour and there is alpha.
    pub weight_channel: Option<usize>,
}

impl<T: Sample> Window<'_, T> {
    /// Value and weight of the sample at `x` of a row.
    #[inline]
    pub(crate) fn value_and_weight(&self, row: &[T], x: u32) -> (usize, u32) {
        let pixel = &row[x as usize * self.source.shape.channels.count()..];
        let value: u32 = pixel[self.channel].into();
        (value as usize, self.weight_channel.map_or(1, |alpha| pixel[alpha].into()))
    }

    /// Row `y`, or its mirror image if it is outside of the picture.
    #[inline]
    pub(crate) fn row(&self, y: i64) -> &[T] {
        self.source.row(reflect(y, self.source.shape.height))
    }

    /// The rows in the window of result row `y`.
    #[inline]
    pub(crate) fn window_rows(&self, y: u32) -> Range<i64> {
        i64::from(y) - i64::from(self.radius)..i64::from(y) + i64::from(self.radius) + 1
    }

    /// Source columns that the windows of the result columns `columns` reach, from the left: R more at either end,
    /// mirrored where they are outside of the picture.
    #[inline]
    pub(crate) fn source_columns(&self, columns: &Range<u32>) -> Vec<u32> {
        (i64::from(columns.start) - i64::from(self.radius)..i64::from(columns.end) + i64::from(self.radius))
            .map(|x| reflect(x, self.source.shape.width))
            .collect()
    }
}

/// A sum of weights. `u16` holds the 101² samples of the largest window, `u32` also if each weighs 65535.
pub(crate) trait Count: Copy + AddAssign + SubAssign + Into<u32> {
    const ZERO: Self;
    fn from_weight(weight: u32) -> Self;
}

impl Count for u16 {
    const ZERO: u16 = 0;
    fn from_weight(weight: u32) -> u16 {
        weight as u16
    }
}

impl Count for u32 {
    const ZERO: u32 = 0;
    fn from_weight(weight: u32) -> u32 {
        weight
    }
}

/// Finds the median in a histogram whose weights sum to `total`: the first index at which twice the weights so far reach `total`.
///
/// Callers search twice: first among groups of values, then among the values of the group that was found. `counted` carries
/// over between the two. It is the weight of all values below `counts`, and becomes that of all values below the returned index.
#[inline]
pub(crate) fn find_median<C: Count>(counts: &[C], counted: &mut u32, total: u32) -> usize {
    for (i, n) in counts.iter().enumerate() {
        let after = *counted + Into::<u32>::into(*n);
        if 2 * after >= total {
            return i;
        }
        *counted = after;
    }
    unreachable!("all counts together are at least half of their own sum")
}
