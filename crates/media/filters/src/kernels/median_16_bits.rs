//! The [`median`](crate::median) filter for 16-bit samples, by the sliding histogram of T. Huang (1979).
//!
//! The *window* is the square of 2R + 1 by 2R + 1 pixels around a result pixel. One histogram counts its samples, each with a
//! weight: 1, or the pixel's alpha. When the window moves one pixel to the right, the samples of one column enter the histogram
//! and those of another leave it, so the cost grows with R. (The faster method for 8 bits needs a histogram for each column,
//! which is too much with 65,536 values.)
//!
//! The histogram has two tiers, so that the median is found in two short searches: first its high byte, among the `coarse`
//! counts, then its low byte, among the 256 `fine` counts with that high byte.

use std::ops::Range;

use crate::median_window::{Window, find_median};
use crate::sample::Sample;

/// Writes the medians of the window's channel for the result columns `columns`. `out` has the whole rows `rows`.
pub(crate) fn filter_tile<T: Sample>(
    window: &Window<T>,
    columns: Range<u32>,
    rows: Range<u32>,
    out: &mut [T],
) {
    let count = window.source.shape.channels.count();
    let len = window.source.shape.row_len();
    let source_columns = window.source_columns(&columns);
    let side = 2 * window.radius as usize + 1;
    // The weight of each value, of each group of 256 values, and of all. R is at most 50, so twice 101² · 65,535 fits a `u32`.
    let (mut fine, mut coarse, mut total) = (vec![0_u32; T::MAX as usize + 1], vec![0_u32; 256], 0);
    for (y, out) in rows.zip(out.chunks_exact_mut(len)) {
        let window_rows: Vec<&[T]> = window.window_rows(y).map(|y| window.row(y)).collect();
        let column = |x: u32| window_rows.iter().map(move |row| window.value_and_weight(row, x));
        for (entering, entering_column) in source_columns.iter().enumerate() {
            for (value, weight) in column(*entering_column) {
                fine[value] += weight;
                coarse[value >> 8] += weight;
                total += weight;
            }
            // The window is complete once `side` columns have entered. `left` is the index of its first one.
            let Some(left) = (entering + 1).checked_sub(side) else { continue };
            // `counted` carries the weight below the group into the second search. A fully transparent window gives 0.
            let mut counted = 0;
            let high = find_median(&coarse, &mut counted, total);
            let value = 256 * high + find_median(&fine[256 * high..][..256], &mut counted, total);
            out[(columns.start as usize + left) * count + window.channel] = T::saturate(value as i64);
            // After the last window of a row, all its columns are removed, so that the next row begins with an empty histogram.
            // That touches at most 101² fine counts; clearing would touch all 65,536.
            let is_last = left + side == source_columns.len();
            let leaving_columns = if is_last { left..source_columns.len() } else { left..left + 1 };
            for (value, weight) in source_columns[leaving_columns].iter().flat_map(|x| column(*x)) {
                fine[value] -= weight;
                coarse[value >> 8] -= weight;
                total -= weight;
            }
        }
    }
}
