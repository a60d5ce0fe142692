//! Finds the tiles and the thumbnail of the main picture of a HEIF file. The box `iref` has a version (1 byte), flags (3), and a box
//! for each reference, whose kind says what it means (ISO/IEC 14496-12, §8.11.12):
//!
//! ```text
//! from which item (2 bytes; from version 1 on, 4) | count (2) | to which items (2 or 4 each)
//! ```

use super::Heif;
use crate::boxes::{boxes, find_box, read_number};

impl Heif<'_> {
    /// The items of which the picture is put together, row by row.
    pub fn tiles(&self) -> Vec<u32> {
        self.references(b"dimg")
            .find(|(from, _)| *from == self.primary_item)
            .map(|(_, to)| to)
            .unwrap_or_default()
    }

    /// The item that is a small copy of the picture.
    pub fn thumbnail(&self) -> Option<u32> {
        self.references(b"thmb").find(|(_, to)| to.contains(&self.primary_item)).map(|(from, _)| from)
    }

    /// Names another item as the main picture, in a copy of the file.
    pub fn set_primary_item(&self, copy: &mut [u8], item: u32) -> Option<()> {
        let pitm = boxes(self.meta).find(|found| found.kind == *b"pitm")?;
        let width = if pitm.body.first() == Some(&0) { 2 } else { 4 };
        let start = self.meta_start + pitm.body_start + 4;
        copy.get_mut(start..start + width)?.copy_from_slice(&item.to_be_bytes()[4 - width..]);
        Some(())
    }

    fn references(&self, kind: &[u8; 4]) -> impl Iterator<Item = (u32, Vec<u32>)> {
        let iref = find_box(self.meta, b"iref").unwrap_or_default();
        let width = if iref.first() == Some(&0) { 2 } else { 4 };
        let of_kind = boxes(iref.get(4..).unwrap_or_default()).filter(move |found| found.kind == *kind);
        of_kind.filter_map(move |found| {
            let item = |start| read_number(found.body, start, width).map(|item| item as u32);
            let count = read_number(found.body, width, 2)? as usize;
            Some((item(0)?, (0..count).map_while(|n| item(width + 2 + n * width)).collect()))
        })
    }
}
