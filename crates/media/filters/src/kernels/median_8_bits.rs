//! The [`median`](crate::median) filter for 8-bit samples, in a time that does not grow with the radius R (S. Perreault and
//! P. Hébert, "Median Filtering in Constant Time", 2007).
//!
//! The *window* is the square of `side` = 2R + 1 pixels around a result pixel. Each source column has a histogram of its `side`
//! samples around the current row. The window's histogram is the sum of `side` neighbouring ones:
//!
//! ```text
//! column histograms      0  1  2  3  4  5 …
//! window at position 0   └─────┘              (side = 3)
//! window at position 1      └─────┘           adds histogram 3 and subtracts histogram 0
//! ```
//!
//! For the next row, each column histogram loses its top sample and gets a new one at the bottom.
//!
//! Adding 256 counts for each pixel would be slow, so the histograms have two tiers. The 16 *coarse* counts, one for each group
//! of 16 values, are always kept up to date, and tell in which group the median is. Only then are the 16 *fine* counts of that
//! one group brought up to date.

use std::ops::{AddAssign, Range, SubAssign};

use crate::median_window::{Count, Window, find_median};
use crate::sample::Sample;

/// Writes the medians of the window's channel for the result columns `columns`. `out` has the whole rows `rows`.
///
/// `C` must hold the weight of a whole window. With R at most 50, `u16` does for plain counts; weights by alpha need `u32`.
pub(crate) fn filter_tile<T: Sample, C: Count>(
    window: &Window<T>,
    columns: Range<u32>,
    rows: Range<u32>,
    out: &mut [T],
) {
    let len = window.source.shape.row_len();
    // These are R more at either end, mirrored at the borders of the picture.
    let source_columns = window.source_columns(&columns);
    let mut histograms = vec![TieredHistogram::<C>::EMPTY; source_columns.len()];
    let (first, last) = (rows.start, rows.end - 1);
    for y in window.window_rows(first) {
        let row = window.row(y);
        for (histogram, x) in histograms.iter_mut().zip(&source_columns) {
            histogram.change_count(window.value_and_weight(row, *x), AddAssign::add_assign);
        }
    }
    for (y, out) in rows.zip(out.chunks_exact_mut(len)) {
        filter_row(window, &histograms, columns.clone(), out);
        if y < last {
            let window_rows = window.window_rows(y);
            let (leaving_row, entering_row) = (window.row(window_rows.start), window.row(window_rows.end));
            for (histogram, x) in histograms.iter_mut().zip(&source_columns) {
                histogram.change_count(window.value_and_weight(leaving_row, *x), SubAssign::sub_assign);
                histogram.change_count(window.value_and_weight(entering_row, *x), AddAssign::add_assign);
            }
        }
    }
}

/// Slides the window along one row, over the column histograms. At `position` it covers `side` of them, from that index on.
#[inline(always)]
fn filter_row<T: Sample, C: Count>(
    window: &Window<T>,
    histograms: &[TieredHistogram<C>],
    columns: Range<u32>,
    out: &mut [T],
) {
    // Samples per pixel.
    let count = window.source.shape.channels.count();
    let side = 2 * window.radius as usize + 1;
    let mut in_window = TieredHistogram::<C>::EMPTY;
    // For each group, the position for which its fine counts were last brought up to date.
    let mut updated_at: [Option<usize>; 16] = [None; 16];
    for histogram in &histograms[..side - 1] {
        add_counts(&mut in_window.coarse, &histogram.coarse);
    }
    for (position, x) in columns.enumerate() {
        add_counts(&mut in_window.coarse, &histograms[position + side - 1].coarse);
        let total = match window.weight_channel {
            Some(_) => in_window.coarse.iter().map(|n| Into::<u32>::into(*n)).sum(),
            None => (side * side) as u32,
        };
        // `counted` carries the weight below the group into the second search. If `total` is 0 (all transparent), both find 0.
        let mut counted = 0;
        let group = find_median(&in_window.coarse, &mut counted, total);
        update_fine_counts(&mut in_window.fine[group], group, updated_at[group], position, side, histograms);
        updated_at[group] = Some(position);
        let value = 16 * group + find_median(&in_window.fine[group], &mut counted, total);
        out[x as usize * count + window.channel] = T::saturate(value as i64);
        subtract_counts(&mut in_window.coarse, &histograms[position].coarse);
    }
}

/// Makes the window's fine counts of `group` right for `position`. They were last right at the position `updated_at`.
#[inline(always)]
fn update_fine_counts<C: Count>(
    counts: &mut [C; 16],
    group: usize,
    updated_at: Option<usize>,
    position: usize,
    side: usize,
    histograms: &[TieredHistogram<C>],
) {
    match updated_at.filter(|from| position - from < side) {
        // The old window overlaps this one, so the counts catch up column by column.
        Some(from) => {
            for leaving in from..position {
                add_counts(counts, &histograms[leaving + side].fine[group]);
                subtract_counts(counts, &histograms[leaving].fine[group]);
            }
        }
        None => {
            *counts = [C::ZERO; 16];
            for histogram in &histograms[position..position + side] {
                add_counts(counts, &histogram.fine[group]);
            }
        }
    }
}

/// A histogram of 256 values in two tiers: the weight of each value (`fine`), and of each group of sixteen (`coarse`).
/// A sample weighs 1, or as much as its alpha.
#[derive(Clone)]
struct TieredHistogram<C> {
    coarse: [C; 16],
    fine: [[C; 16]; 16],
}

impl<C: Count> TieredHistogram<C> {
    const EMPTY: TieredHistogram<C> = TieredHistogram { coarse: [C::ZERO; 16], fine: [[C::ZERO; 16]; 16] };

    /// Adds a sample or removes it: `change` is [`AddAssign::add_assign`] or [`SubAssign::sub_assign`].
    fn change_count(&mut self, (value, weight): (usize, u32), change: impl Fn(&mut C, C)) {
        change(&mut self.coarse[value / 16], C::from_weight(weight));
        change(&mut self.fine[value / 16][value % 16], C::from_weight(weight));
    }
}

fn add_counts<C: Count>(sums: &mut [C; 16], counts: &[C; 16]) {
    sums.iter_mut().zip(counts).for_each(|(sum, count)| *sum += *count);
}

fn subtract_counts<C: Count>(sums: &mut [C; 16], counts: &[C; 16]) {
    sums.iter_mut().zip(counts).for_each(|(sum, count)| *sum -= *count);
}
