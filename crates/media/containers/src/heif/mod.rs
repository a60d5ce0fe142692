//! Finds the main picture of a HEIF file, and its EXIF and XMP (ISO/IEC 23008-12). HEIC and AVIF are HEIF files. No pixels are
//! decoded here.
//!
//! The file consists of nested *boxes*, each named by four letters. It holds *items*: pictures, and metadata of these. The boxes
//! within `meta` describe them:
//!
//! | box | what it says | read in |
//! |---|---|---|
//! | `pitm` | which item is the main picture | this file |
//! | `iinf` | the type of each item | this file |
//! | `iref` | which items are tiles or thumbnails of others | `references` |
//! | `iloc` | where the bytes of each item are | `extents` |
//! | `iprp` | the properties of each item, such as its size | `properties` |
//!
//! Most of these boxes begin with a version (1 byte) and flags (3). The version says whether the numbers of items have 2 or 4
//! bytes.

mod extents;
mod properties;
mod references;

use std::ops::Range;

use crate::boxes::{IsoBox, boxes, boxes_in_meta, find_box, read_number};
pub(crate) use extents::metadata_items;

/// Most EXIF blocks that are read, and most XMP packets.
const ITEMS_MAX: usize = 64;

/// A HEIF file whose box `meta` was found.
pub struct Heif<'a> {
    file: &'a [u8],
    /// The boxes within `meta`.
    meta: &'a [u8],
    /// Where they begin in the file.
    meta_start: usize,
    /// The number of the item that is the main picture.
    primary_item: u32,
}

impl<'a> Heif<'a> {
    /// Reads the boxes; `None` if the file does not name a main picture.
    pub fn new(file: &'a [u8]) -> Option<Heif<'a>> {
        let meta_box = boxes(file).find(|found| found.kind == *b"meta")?;
        let meta = boxes_in_meta(meta_box.body);
        let meta_start = meta_box.body_start + meta_box.body.len() - meta.len();
        let pitm = find_box(meta, b"pitm")?;
        let id_width = if pitm.first() == Some(&0) { 2 } else { 4 };
        let primary_item = read_number(pitm, 4, id_width)? as u32;
        Some(Heif { file, meta, meta_start, primary_item })
    }

    /// The number of the item that is the main picture.
    pub fn primary_item(&self) -> u32 {
        self.primary_item
    }

    /// Where the EXIF blocks are in the file, from the beginning of their TIFF structures. The first one counts as the picture's,
    /// whatever the box `iref` says that it belongs to.
    pub fn exif(&self) -> Vec<Range<usize>> {
        let tiff_structure = |item| {
            let range = self.item_range(item)?;
            // A number of 4 bytes says how many more bytes stand before the structure.
            let skipped = usize::try_from(read_number(&self.file[range.clone()], 0, 4)?).ok()?;
            let start =
                range.start.checked_add(skipped.checked_add(4)?).filter(|start| *start < range.end)?;
            Some(start..range.end)
        };
        self.items(is_exif).into_iter().take(ITEMS_MAX).filter_map(tiff_structure).collect()
    }

    /// Where the XMP packets are in the file.
    pub fn xmp(&self) -> Vec<Range<usize>> {
        self.items(is_xmp).into_iter().take(ITEMS_MAX).filter_map(|item| self.item_range(item)).collect()
    }

    /// Whether [`Heif::exif`] and [`Heif::xmp`] leave out some EXIF or XMP. Most often that is split into several extents
    /// (pieces). It may also be in another file or damaged, or come after the first 64.
    pub fn has_split_metadata(&self) -> bool {
        self.items(|kind, rest| is_exif(kind, rest) || is_xmp(kind, rest)).len()
            != self.exif().len() + self.xmp().len()
    }

    /// The numbers of the items that `is_wanted` accepts. It gets an item's type and the bytes after that: the name and, for `mime`,
    /// the media type.
    fn items(&self, is_wanted: impl Fn(&[u8], &[u8]) -> bool) -> Vec<u32> {
        let Some(iinf) = find_box(self.meta, b"iinf") else { return Vec::new() };
        // Version and flags, the number of items, then a box for each item.
        let count_width = if iinf.first() == Some(&0) { 2 } else { 4 };
        let entries = iinf.get(4 + count_width..).unwrap_or_default();
        let wanted_item = |entry: IsoBox| {
            // Version and flags, the item's number, its protection (2 bytes), its type (4), and the rest.
            let id_width = if entry.body.first() == Some(&2) { 2 } else { 4 };
            let (kind, rest) = entry.body.get(4 + id_width + 2..)?.split_at_checked(4)?;
            if !is_wanted(kind, rest) {
                return None;
            }
            read_number(entry.body, 4, id_width).map(|id| id as u32)
        };
        boxes(entries).filter_map(wanted_item).collect()
    }
}

fn is_exif(kind: &[u8], _: &[u8]) -> bool {
    kind == b"Exif"
}

/// `rest` has the name and the media type, each ended by a zero.
fn is_xmp(kind: &[u8], rest: &[u8]) -> bool {
    kind == b"mime" && rest.split(|byte| *byte == 0).nth(1) == Some(b"application/rdf+xml")
}

/// Reads numbers that follow each other.
struct NumberReader<'a> {
    bytes: &'a [u8],
    position: usize,
}

impl NumberReader<'_> {
    /// Reads a number of `width` bytes.
    fn read(&mut self, width: usize) -> Option<u64> {
        let number = read_number(self.bytes, self.position, width)?;
        self.position += width;
        Some(number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::boxes::make_box;

    /// A file with this many EXIF blocks and XMP packets. All of them are the same 8 bytes.
    fn file_with_metadata(exif_count: u16, xmp_count: u16) -> Vec<u8> {
        let count = exif_count + xmp_count;
        let (mut entries, mut places) = (Vec::<u8>::new(), Vec::<u8>::new());
        for item in 1..=count {
            let kind = if item <= exif_count { &b"Exif\0"[..] } else { b"mime\0application/rdf+xml\0" };
            let entry = [&[2, 0, 0, 0][..], &item.to_be_bytes(), &[0, 0], kind].concat();
            entries.extend(make_box(b"infe", &entry));
            // No other file, one extent, 8 bytes from position 8 on.
            places.extend([&item.to_be_bytes()[..], &[0, 0, 0, 1, 0, 0, 0, 8, 0, 0, 0, 8]].concat());
        }
        let meta = [
            vec![0; 4],
            make_box(b"pitm", &[0, 0, 0, 0, 0, 1]),
            make_box(b"iinf", &[&[0; 4][..], &count.to_be_bytes(), &entries].concat()),
            make_box(b"iloc", &[&[0, 0, 0, 0, 0x44, 0][..], &count.to_be_bytes(), &places].concat()),
        ];
        [make_box(b"mdat", &[0; 8]), make_box(b"meta", &meta.concat())].concat()
    }

    #[test]
    fn metadata_beyond_the_limit_is_noticed() {
        let most = ITEMS_MAX as u16;
        for (exif_count, xmp_count, is_left_out) in
            [(1, 0, false), (most, most, false), (most + 1, 0, true), (0, most + 1, true)]
        {
            let file = file_with_metadata(exif_count, xmp_count);
            let heif = Heif::new(&file).unwrap();
            assert_eq!(heif.exif(), vec![12..16; usize::from(exif_count.min(most))]);
            assert_eq!(heif.xmp(), vec![8..16; usize::from(xmp_count.min(most))]);
            assert_eq!(heif.has_split_metadata(), is_left_out, "{exif_count} and {xmp_count}");
        }
    }
}
