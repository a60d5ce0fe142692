//! A buffer for the newest rows of a layer's result, with the border that the next layer reads around them.
//!
//! A network is run row by row, and a layer reads only the few source rows under its kernel. So [`Rows`] is a ring: row y is
//! stored in place y % `capacity`, over the oldest row. Each row is stored with the border to its left and right. For rows
//! above and below the picture the layer asks [`Border::inside`] which row to read instead.
//!
//! To add a row, write it to [`Rows::pixels_mut`] and call [`Rows::fill_border`].

use std::ops::Range;

/// The pixels around a picture, which a kernel reads at the edges.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Border {
    /// Width of the border in pixels.
    pub pixels: u32,
    /// Whether the picture is mirrored at its edge (… 2 1 | 0 1 2 …); otherwise the edge is repeated.
    pub mirrored: bool,
}

impl Border {
    /// The row or column to read for one that may lie outside of the picture. `side` is the number of rows or columns that
    /// there are.
    pub(crate) fn inside(&self, position: i64, side: u32) -> u32 {
        let last = i64::from(side) - 1;
        if last == 0 || !self.mirrored {
            return position.clamp(0, last) as u32;
        }
        // Mirrored again and again, the picture repeats every 2 · `last` pixels.
        let phase = position.rem_euclid(2 * last);
        (if phase > last { 2 * last - phase } else { phase }) as u32
    }
}

/// The newest rows of a picture with any number of channels, and the border to their left and right.
pub(crate) struct Rows {
    /// Of the whole picture, without the border.
    pub width: u32,
    /// Of the whole picture.
    pub height: u32,
    channels: usize,
    border: Border,
    /// For how many rows there is room.
    capacity: u32,
    /// The rows that were written so far. Only the last `capacity` of them are still here.
    written: Range<u32>,
    samples: Vec<i16>,
}

impl Rows {
    /// A buffer with room for `capacity` rows, or for all rows if there are fewer.
    pub(crate) fn new([width, height]: [u32; 2], channels: usize, border: Border, capacity: u32) -> Rows {
        let capacity = capacity.min(height);
        let mut rows = Rows { width, height, channels, border, capacity, written: 0..0, samples: Vec::new() };
        rows.samples = vec![0; rows.row_len() * capacity as usize];
        rows
    }

    /// Samples of a row with its border, and one more: kernels read samples in pairs.
    fn row_len(&self) -> usize {
        (self.width + 2 * self.border.pixels) as usize * self.channels + 1
    }

    /// Where row `y` begins in `samples`.
    fn row_start(&self, y: u32) -> usize {
        (y % self.capacity) as usize * self.row_len()
    }

    /// Where the pixels of row `y` are, without the border.
    fn pixel_range(&self, y: u32) -> Range<usize> {
        let start = self.row_start(y) + self.border.pixels as usize * self.channels;
        start..start + self.width as usize * self.channels
    }

    /// Row `y` with its border.
    pub(crate) fn row(&self, y: u32) -> &[i16] {
        let is_here = self.written.contains(&y) && y + self.capacity >= self.written.end;
        debug_assert!(is_here, "row {y} of {:?}", self.written);
        &self.samples[self.row_start(y)..][..self.row_len()]
    }

    /// Row `y` without its border.
    pub(crate) fn pixels(&self, y: u32) -> &[i16] {
        &self.samples[self.pixel_range(y)]
    }

    /// Which of `rows` are missing. `rows` must overlap or follow the rows that were written, unless there are none yet.
    pub(crate) fn missing_rows(&mut self, rows: &Range<u32>) -> Range<u32> {
        if self.written.is_empty() {
            // These rows are written next, and the buffer begins with the first of them.
            self.written = rows.start..rows.start;
        }
        self.written.end..rows.end.max(self.written.end)
    }

    /// Forgets all rows.
    pub(crate) fn clear(&mut self) {
        self.written = 0..0;
    }

    /// The place to write row `y` into, without its border. It replaces the oldest row. Call [`Rows::fill_border`] afterwards.
    pub(crate) fn pixels_mut(&mut self, y: u32) -> &mut [i16] {
        let pixels = self.pixel_range(y);
        &mut self.samples[pixels]
    }

    /// Fills the border of row `y`, whose pixels were just written. From now on the row counts as written.
    pub(crate) fn fill_border(&mut self, y: u32) {
        let (pixels, channels) = (self.pixel_range(y), self.channels);
        for i in 1..=self.border.pixels {
            // The border pixel that lies `i` columns to the left of the row, and the one to its right.
            for (x, to) in [
                (-i64::from(i), pixels.start - i as usize * channels),
                (i64::from(self.width + i) - 1, pixels.end + (i as usize - 1) * channels),
            ] {
                let from = pixels.start + self.border.inside(x, self.width) as usize * channels;
                self.samples.copy_within(from..from + channels, to);
            }
        }
        self.written.end = y + 1;
    }
}
