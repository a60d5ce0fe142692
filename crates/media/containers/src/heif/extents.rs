//! Finds the bytes of the *items* of a HEIF file (HEIC or AVIF). An item is a picture or a piece of metadata, and its bytes lie
//! in one or more pieces, its *extents*.
//!
//! The box `iloc` lists them (ISO/IEC 14496-12, §8.11.3). Sizes are in bytes:
//!
//! ```text
//! version (1) | flags (3) | widths of offset, length, base and index (half a byte each) | number of items (2; version 2: 4)
//! for each item:    its number (2; version 2: 4) | method (2; not in version 0) | other file, or 0 (2) | base | count (2)
//! for each extent:  index (not in version 0) | offset | length
//! ```
//!
//! An extent begins at base + offset; the method says from where that counts.

use std::ops::Range;

use super::{Heif, ITEMS_MAX, NumberReader, is_exif, is_xmp};
use crate::boxes::{boxes, boxes_in_meta, find_box};

/// The first extent of each EXIF item, and of each XMP item. It needs only the content of the box `meta`, and where that begins.
pub(crate) fn metadata_items(body: &[u8], body_start: usize) -> [Vec<Range<u64>>; 2] {
    let meta = boxes_in_meta(body);
    let heif = Heif { file: &[], meta, meta_start: body_start + body.len() - meta.len(), primary_item: 0 };
    [heif.items(is_exif), heif.items(is_xmp)].map(|mut items| {
        items.truncate(ITEMS_MAX);
        let mut extents = vec![None; items.len()];
        heif.for_each_extent(|item, range| {
            if let Some((index, range)) = items.iter().position(|wanted| *wanted == item).zip(range) {
                extents[index].get_or_insert(range.start as u64..range.end as u64);
            }
        });
        extents.into_iter().flatten().collect()
    })
}

impl Heif<'_> {
    /// Where the bytes of an item are, if they are in one extent and in this file.
    pub fn item_range(&self, wanted: u32) -> Option<Range<usize>> {
        let (mut item_range, mut extents) = (None, 0);
        self.for_each_extent(|item, range| {
            if item == wanted {
                (item_range, extents) = (range, extents + 1);
            }
        })?;
        item_range.filter(|range| extents == 1 && range.end <= self.file.len())
    }

    /// Whether bytes of an item may lie in this range of the file.
    pub fn has_item_in(&self, range: Range<usize>) -> bool {
        let mut is_found = false;
        let is_readable = self.for_each_extent(|_, extent| {
            is_found |= extent.is_some_and(|extent| extent.start < range.end && range.start < extent.end);
        });
        is_found || is_readable.is_none()
    }

    /// Whether the file has the bytes of all items.
    pub fn is_whole(&self) -> bool {
        let mut has_all_bytes = true;
        let is_readable = self.for_each_extent(|_, range| {
            has_all_bytes &= range.is_none_or(|range| range.end <= self.file.len());
        });
        is_readable.is_some() && has_all_bytes
    }

    /// Calls `visit` for each extent (piece) of each item with the item's number and the range of its bytes. The range may lie
    /// beyond the end of the file; it is `None` if the bytes are in another file or item.
    fn for_each_extent(&self, mut visit: impl FnMut(u32, Option<Range<usize>>)) -> Option<()> {
        let iloc = find_box(self.meta, b"iloc")?;
        let format_version = *iloc.first()?;
        // How many bytes each of these numbers has.
        let widths = [iloc.get(4)? >> 4, iloc.get(4)? & 15, iloc.get(5)? >> 4, iloc.get(5)? & 15];
        let [offset_width, length_width, base_width, index_width] = widths.map(usize::from);
        // Without this check, a small file could claim endless extents that take no bytes.
        if length_width == 0 || widths.iter().any(|width| !matches!(width, 0 | 4 | 8)) {
            return None;
        }
        let idat = boxes(self.meta).find(|found| found.kind == *b"idat");
        let idat_start = idat.map(|idat| self.meta_start + idat.body_start);
        let id_width = if format_version < 2 { 2 } else { 4 };
        let mut reader = NumberReader { bytes: iloc, position: 6 };
        for _ in 0..reader.read(id_width)? {
            let item = reader.read(id_width)? as u32;
            let method = if format_version == 0 { 0 } else { reader.read(2)? & 15 };
            let is_in_this_file = reader.read(2)? == 0;
            let base = reader.read(base_width)?;
            for _ in 0..reader.read(2)? {
                if format_version > 0 {
                    reader.read(index_width)?;
                }
                let (offset, length) = (reader.read(offset_width)?, reader.read(length_width)?);
                let range = || {
                    // Offsets count from the beginning of the file (method 0), of the box `idat` (1) or of another item.
                    let origin = match method {
                        0 => 0,
                        1 => idat_start?,
                        _ => return None,
                    };
                    let start = usize::try_from(base.checked_add(offset)?).ok()?.checked_add(origin)?;
                    Some(start..start.checked_add(usize::try_from(length).ok()?)?)
                };
                visit(item, if is_in_this_file { range() } else { None });
            }
        }
        Some(())
    }
}
