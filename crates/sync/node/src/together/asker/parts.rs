//! Cuts the rows of a filtered picture into parts that different devices can make, and joins the parts that they have made.

use std::ops::Range;
use std::sync::Arc;

use crdt::id::PublicKey;
use filters::{FilterError, Raster, Samples};

use super::wanted_picture::WantedPicture;
use crate::together::limits::{PART_BYTES_MAX, PART_PIXELS_MAX};
use crate::together::result_rows::ResultForm;

/// Some rows of a filtered picture.
pub struct MadePart {
    pub rows: Range<u32>,
    pub pixels: Raster,
    /// Number of rows of the whole picture.
    pub picture_height: u32,
    pub(in crate::together) picture: Arc<WantedPicture>,
    /// The device that made the rows.
    pub(super) maker: PublicKey,
}

/// Cuts the rows of a filtered picture into about this number of parts, none of them larger than the limits allow.
pub(super) fn cut_into_parts(result: &ResultForm, parts_wanted: u32, rows_min: u32) -> Vec<Range<u32>> {
    let outline = &result.outline;
    let height = outline.shape.height;
    let (row_bytes, row_pixels) = (result.count_bytes(&(0..1)), u64::from(outline.shape.width));
    // If cutting would cost much extra work, the picture is cut only as far as the limit on bytes demands.
    let (parts_wanted, part_pixels_max) =
        if outline.is_cheap_in_parts { (parts_wanted, PART_PIXELS_MAX) } else { (1, u64::MAX) };
    let rows_max = (PART_BYTES_MAX / row_bytes).min(part_pixels_max / row_pixels);
    let rows_max = u32::try_from(rows_max).unwrap_or(u32::MAX).max(1);
    let part_rows = height.div_ceil(parts_wanted).max(rows_min).min(rows_max);
    let starts = (0..height).step_by(part_rows as usize);
    starts.map(|start| start..height.min(start.saturating_add(part_rows))).collect()
}

/// Puts the parts of a picture together, from the top.
pub(super) fn join_parts(
    result: &ResultForm,
    mut parts: impl Iterator<Item = Raster>,
) -> Result<Raster, FilterError> {
    let Some(mut joined) = parts.next() else { return Err(FilterError::Cancelled) };
    for part in parts {
        match (&mut joined.samples, part.samples) {
            (Samples::U8(samples), Samples::U8(more)) => samples.extend(more),
            (Samples::U16(samples), Samples::U16(more)) => samples.extend(more),
            _ => return Err(FilterError::Cancelled),
        }
    }
    let shape = result.shape();
    Raster::new(shape.width, shape.height, shape.channels, joined.samples)
}
