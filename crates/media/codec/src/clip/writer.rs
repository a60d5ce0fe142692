//! What the writers of clips (animations) have in common: the trait that those for GIF and WebP implement, and the search for
//! the area of a frame that changed, which is all that they store of it.

use std::io;
use std::ops::Range;

use filters::Raster;
use thiserror::Error;

use super::RGBA;
use super::canvas::Area;
use crate::encode::EncodeError;

/// Writes the frames of a clip to a file.
pub trait ClipWriter {
    /// Adds a frame that is shown for `ms` milliseconds. All frames must have the same width and height.
    ///
    /// # Errors
    /// The file cannot be written, or cannot hold such a picture.
    fn add(&mut self, frame: &Raster, ms: u32) -> Result<(), ClipError>;

    /// Writes the end of the file. Without this call the file is not complete.
    ///
    /// # Errors
    /// The file cannot be written, or there was no frame.
    fn finish(&mut self) -> Result<(), ClipError>;

    /// How many of the added frames were left out, because the format cannot show them that quickly.
    fn dropped_frames(&self) -> u64 {
        0
    }
}

/// Why a clip could not be written.
#[derive(Debug, Error)]
pub enum ClipError {
    /// The file format cannot hold such a picture.
    #[error(transparent)]
    Encode(#[from] EncodeError),
    /// The file cannot be written.
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// The smallest area that has all changes since the frame before. Both pictures are `width` pixels wide.
pub(super) fn changed_area(previous: &[u8], current: &[u8], width: u32) -> Area {
    let row_len = width as usize * RGBA;
    // The columns `left..right` begin empty, with `left` at the right edge and `right` at the left one.
    let (mut left, mut right, mut rows) = (width, 0, None::<Range<u32>>);
    let row_pairs = previous.chunks_exact(row_len).zip(current.chunks_exact(row_len));
    for (y, (previous, current)) in (0..).zip(row_pairs) {
        if previous == current {
            continue;
        }
        let differs = |x: &u32| {
            let pixel = *x as usize * RGBA..(*x as usize + 1) * RGBA;
            previous[pixel.clone()] != current[pixel]
        };
        // Only pixels outside of the columns found so far can widen the area.
        left = (0..left).find(differs).unwrap_or(left);
        right = (right..width).rev().find(differs).map_or(right, |x| x + 1);
        rows = Some(rows.map_or(y, |rows| rows.start)..y + 1);
    }
    // A frame needs at least one pixel, even if nothing changed.
    let Some(rows) = rows else { return Area { left: 0, top: 0, width: 1, height: 1 } };
    Area { left, top: rows.start, width: right - left, height: rows.end - rows.start }
}
