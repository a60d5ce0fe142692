//! The rows of a picture that a filter is given, with their global coordinates.
//!
//! A filter gets the rows that it needs, not necessarily all of them. Coordinates are always those of the whole
//! picture, so the result does not depend on how the picture was cut.

use std::ops::Range;

use crate::raster::Shape;

/// Some rows of a picture of `shape`, from row `first` on.
#[derive(Clone, Copy)]
pub(crate) struct View<'a, T> {
    /// Size and channels of the *whole* picture.
    pub shape: Shape,
    first: u32,
    samples: &'a [T],
}

impl<'a, T> View<'a, T> {
    /// The rows of `samples`, the first of which is row `first` of a picture of `shape`.
    pub(crate) fn new(shape: Shape, first: u32, samples: &'a [T]) -> View<'a, T> {
        debug_assert_eq!(samples.len() % shape.row_len(), 0, "whole rows");
        View { shape, first, samples }
    }

    /// Row `y` of the picture. The view has the rows that the step asked for in `source_rows`.
    pub(crate) fn row(&self, y: u32) -> &'a [T] {
        let len = self.shape.row_len();
        &self.samples[(y - self.first) as usize * len..][..len]
    }

    /// The rows `rows` of the picture, one after the other in memory.
    pub(crate) fn rows(&self, rows: Range<u32>) -> &'a [T] {
        let len = self.shape.row_len();
        &self.samples[(rows.start - self.first) as usize * len..(rows.end - self.first) as usize * len]
    }
}

/// Copies pixels of `count` samples to `out`, one after the other.
pub(crate) fn copy_pixels<'a, T: Copy + 'a>(
    out: &mut [T],
    count: usize,
    pixels: impl Iterator<Item = &'a [T]>,
) {
    for (to, from) in out.chunks_exact_mut(count).zip(pixels) {
        to.copy_from_slice(from);
    }
}

/// The row or column that is read for a position outside the picture. The picture is mirrored without repeating its
/// edge: `… 2 1 | 0 1 2 … n−1 | n−2 …`. This is "reflect 101", the default of OpenCV. A position far outside is
/// mirrored again and again, with period 2(n − 1). For a side of 1 the result is always 0.
pub(crate) fn reflect(position: i64, side: u32) -> u32 {
    let last = i64::from(side) - 1;
    if last == 0 {
        return 0;
    }
    let phase = position.rem_euclid(2 * last);
    (if phase > last { 2 * last - phase } else { phase }) as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_border_mirrors_without_repeating_the_edge() {
        let read: Vec<u32> = (-5..9).map(|i| reflect(i, 4)).collect();
        assert_eq!(read, [1, 2, 3, 2, 1, 0, 1, 2, 3, 2, 1, 0, 1, 2]);
        let two: Vec<u32> = (-3..4).map(|i| reflect(i, 2)).collect();
        assert_eq!(two, [1, 0, 1, 0, 1, 0, 1]);
        assert_eq!(reflect(-150, 1), 0);
        assert_eq!(reflect(150, 1), 0);
    }
}
