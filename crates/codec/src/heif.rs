//! Reads the items of a HEIF file (ISO/IEC 23008-12): the main picture with its size and orientation, and its EXIF, XMP and colour profile.
//! HEIC and AVIF are HEIF files.
//!
//! An *item* is a picture, or metadata of one. The box `meta` describes the items: `iinf` lists them, `iloc` says where their bytes
//! are, and `iprp` has their *properties*, such as sizes and turns.

use std::ops::Range;

use crate::boxes::{IsoBox, boxes, boxes_in_meta, find_box, read_number};

/// Most EXIF blocks that are read, and most XMP packets.
const ITEMS_MAX: usize = 64;

/// A HEIF file whose box `meta` was found.
pub(crate) struct Heif<'a> {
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
        let primary_item = read_number(pitm, 4, if pitm.first() == Some(&0) { 2 } else { 4 })? as u32;
        Some(Heif { file, meta, meta_start, primary_item })
    }

    /// Width and height of the picture as it is shown, except that a crop (the property `clap`) is ignored. This is for AVIF; the size
    /// of a HEIC comes from its decoder.
    pub fn size(&self) -> Option<(u32, u32)> {
        let ispe = self.property(b"ispe")?;
        let (width, height) = (read_number(ispe, 4, 4)? as u32, read_number(ispe, 8, 4)? as u32);
        // The last two bits say by how many quarters the decoded picture is turned before it is shown.
        let turn = self.property(b"irot").and_then(|body| body.first()).copied().unwrap_or(0);
        let is_on_its_side = turn & 1 == 1;
        Some(if is_on_its_side { (height, width) } else { (width, height) })
    }

    /// The colour profile, if it is an ICC profile.
    pub fn icc(&self) -> Option<&'a [u8]> {
        let is_icc = |body: &&[u8]| matches!(body.get(..4), Some(b"prof" | b"rICC"));
        let colors = self.properties().into_iter().filter(|property| property.kind == *b"colr");
        colors.map(|property| property.body).find(is_icc)?.get(4..)
    }

    /// Where the EXIF blocks are in the file, from the beginning of their TIFF structures. The first one counts as the picture's: the
    /// box `iref`, which says what each block belongs to, is not read.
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

    /// Whether [`Heif::exif`] and [`Heif::xmp`] leave out some EXIF or XMP. Most often that is split into several extents (pieces). It
    /// may also be in another file or damaged, or come after the first [`ITEMS_MAX`].
    pub fn has_split_metadata(&self) -> bool {
        self.items(|kind, rest| is_exif(kind, rest) || is_xmp(kind, rest)).len()
            != self.exif().len() + self.xmp().len()
    }

    /// The numbers of the items that `is_wanted` accepts. It gets an item's type and the bytes after that: the name and, for `mime`,
    /// the media type.
    fn items(&self, is_wanted: impl Fn(&[u8], &[u8]) -> bool) -> Vec<u32> {
        let Some(iinf) = find_box(self.meta, b"iinf") else { return Vec::new() };
        let entries = iinf.get(if iinf.first() == Some(&0) { 6 } else { 8 }..).unwrap_or_default();
        let wanted_item = |entry: IsoBox| {
            let id_width = if entry.body.first() == Some(&2) { 2 } else { 4 };
            let (kind, rest) = entry.body.get(4 + id_width + 2..)?.split_at_checked(4)?;
            if !is_wanted(kind, rest) {
                return None;
            }
            read_number(entry.body, 4, id_width).map(|id| id as u32)
        };
        boxes(entries).filter_map(wanted_item).collect()
    }

    /// The content of the picture's first property of a kind.
    fn property(&self, kind: &[u8; 4]) -> Option<&'a [u8]> {
        self.properties().into_iter().find(|property| property.kind == *kind).map(|property| property.body)
    }

    /// The properties of the picture, in their order.
    fn properties(&self) -> Vec<IsoBox<'a>> {
        let Some((all_properties, numbers)) = self.property_numbers() else { return Vec::new() };
        // The number 0 stands for no property.
        numbers.into_iter().filter_map(|number| all_properties.get(number.checked_sub(1)?).copied()).collect()
    }

    /// All properties of the file, and the numbers of those that the picture has. They count from 1.
    fn property_numbers(&self) -> Option<(Vec<IsoBox<'a>>, Vec<usize>)> {
        let all_properties = boxes(find_box(find_box(self.meta, b"iprp")?, b"ipco")?).collect();
        let mut numbers_of_picture = None;
        self.for_each_item_with_properties(|item, _, numbers| {
            if item == self.primary_item && numbers_of_picture.is_none() {
                numbers_of_picture = Some(numbers.to_vec());
            }
        });
        Some((all_properties, numbers_of_picture?))
    }

    /// Where the file names a property 0, which stands for none, and the number of another property of the same item to put there. The
    /// crate heic-decoder refuses files with a 0 there, so it gets a changed copy. Only for numbers of one byte.
    pub fn empty_properties(&self) -> Vec<(usize, u8)> {
        let mut replacements = Vec::new();
        self.for_each_item_with_properties(|_, numbers_start, numbers| {
            let used_number = numbers.iter().find(|number| **number != 0);
            if let (Some(start), Some(used_number)) = (numbers_start, used_number) {
                let empty = numbers.iter().enumerate().filter(|(_, number)| **number == 0);
                replacements.extend(empty.map(|(n, _)| (start + n, *used_number as u8)));
            }
        });
        replacements
    }

    /// Calls `visit` for each item with its number, the position in the file of the list that names its properties (only if each name
    /// takes one byte), and the numbers of these properties.
    fn for_each_item_with_properties(
        &self,
        mut visit: impl FnMut(u32, Option<usize>, &[usize]),
    ) -> Option<()> {
        let iprp = boxes(self.meta).find(|child| child.kind == *b"iprp")?;
        let ipma = boxes(iprp.body).find(|child| child.kind == *b"ipma")?;
        let ipma_start = self.meta_start + iprp.body_start + ipma.body_start;
        let id_width = if ipma.body.first()? == &0 { 2 } else { 4 };
        let number_width = 1 + usize::from(ipma.body.get(3)? & 1);
        // The highest bit says that a reader must understand the property.
        let mask = if number_width == 1 { 0x7f } else { 0x7fff };
        let mut reader = NumberReader { bytes: ipma.body, position: 4 };
        for _ in 0..reader.read(4)? {
            let (item, count) = (reader.read(id_width)? as u32, reader.read(1)?);
            let numbers_start = (number_width == 1).then_some(ipma_start + reader.position);
            let numbers: Option<Vec<usize>> =
                (0..count).map(|_| Some(reader.read(number_width)? as usize & mask)).collect();
            visit(item, numbers_start, &numbers?);
        }
        Some(())
    }

    /// Where the bytes of an item are, if they are in one extent and in this file.
    fn item_range(&self, wanted: u32) -> Option<Range<usize>> {
        let (mut item_range, mut extents) = (None, 0);
        self.for_each_extent(|item, range| {
            if item == wanted {
                (item_range, extents) = (range, extents + 1);
            }
        })?;
        item_range.filter(|range| extents == 1 && range.end <= self.file.len())
    }

    /// Whether the file has the bytes of all items.
    pub fn is_whole(&self) -> bool {
        let mut has_all_bytes = true;
        let is_readable = self.for_each_extent(|_, range| {
            has_all_bytes &= range.is_none_or(|range| range.end <= self.file.len());
        });
        is_readable.is_some() && has_all_bytes
    }

    /// Calls `visit` for each extent (piece) of each item with the item's number and the range of its bytes. The range may lie beyond
    /// the end of the file; it is `None` if the bytes are in another file or item.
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

fn is_exif(kind: &[u8], _: &[u8]) -> bool {
    kind == b"Exif"
}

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

    fn iso_box(kind: &[u8; 4], body: &[u8]) -> Vec<u8> {
        [&(body.len() as u32 + 8).to_be_bytes()[..], kind, body].concat()
    }

    /// A file with this many EXIF blocks and XMP packets. All of them are the same 8 bytes.
    fn file_with_metadata(exif_count: u16, xmp_count: u16) -> Vec<u8> {
        let count = exif_count + xmp_count;
        let (mut entries, mut places) = (Vec::<u8>::new(), Vec::<u8>::new());
        for item in 1..=count {
            let kind = if item <= exif_count { &b"Exif\0"[..] } else { b"mime\0application/rdf+xml\0" };
            let entry = [&[2, 0, 0, 0][..], &item.to_be_bytes(), &[0, 0], kind].concat();
            entries.extend(iso_box(b"infe", &entry));
            // No other file, one extent, 8 bytes from position 8 on.
            places.extend([&item.to_be_bytes()[..], &[0, 0, 0, 1, 0, 0, 0, 8, 0, 0, 0, 8]].concat());
        }
        let meta = [
            vec![0; 4],
            iso_box(b"pitm", &[0, 0, 0, 0, 0, 1]),
            iso_box(b"iinf", &[&[0; 4][..], &count.to_be_bytes(), &entries].concat()),
            iso_box(b"iloc", &[&[0, 0, 0, 0, 0x44, 0][..], &count.to_be_bytes(), &places].concat()),
        ];
        [iso_box(b"mdat", &[0; 8]), iso_box(b"meta", &meta.concat())].concat()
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
