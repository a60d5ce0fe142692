//! Reads the few EXIF fields that matter, and changes them in place.
//!
//! EXIF is a TIFF: a header, then directories (IFDs) of 12-byte entries (EXIF 2.32, CIPA DC-008, §4.6). Every offset is checked
//! before it is followed. Values are changed without moving a byte, so that offsets within maker notes stay right.

use std::ops::Range;

use crate::moment::Moment;

// Tags: the numbers by which entries are known.
const ORIENTATION: u16 = 0x0112;
/// Points to the directory with most fields of EXIF.
const EXIF_IFD: u16 = 0x8769;
/// Tags of dates, the best one first: taken, digitized, changed. The second tag of each is that of the fraction of its second.
const DATE_TAGS: [(u16, u16); 3] = [(0x9003, 0x9291), (0x9004, 0x9292), (0x0132, 0x9290)];
/// Most bytes of a text that are read.
const TEXT_BYTES_MAX: usize = 64;
const WIDTH_TAGS: [u16; 2] = [0x0100, 0xa002];
const HEIGHT_TAGS: [u16; 2] = [0x0101, 0xa003];
/// Tags of the position and the length of a thumbnail, which is stored as a JPEG or as strips.
const THUMBNAIL_TAGS: [(u16, u16); 2] = [(0x0201, 0x0202), (0x0111, 0x0117)];

/// A TIFF structure: an EXIF block, or a TIFF file. Positions of directories and values count from its first byte.
#[derive(Clone, Copy)]
pub(crate) struct Exif<'a> {
    bytes: &'a [u8],
    is_little_endian: bool,
}

/// One entry of a directory: a field with its value.
#[derive(Clone, Copy)]
pub(crate) struct Entry {
    pub tag: u16,
    /// The type of the values: one of the constants below.
    kind: u16,
    /// How many values there are.
    count: u32,
    /// Where the entry has its value, or the position of its value if that takes more than 4 bytes.
    pub value_field: usize,
}

// Types of values.
const SHORT: u16 = 3;
const LONG: u16 = 4;
/// The offset of a directory, in the form of a LONG (TIFF Technical Note 1). Some writers use this type for all directories.
const IFD: u16 = 13;
const BYTE: u16 = 1;
const ASCII: u16 = 2;
const UNDEFINED: u16 = 7;
/// Most directories that one entry points to.
const POINTERS_MAX: u32 = 64;

impl<'a> Exif<'a> {
    /// The structure in `bytes`, which some writers prefix with `Exif\0\0`.
    pub fn new(bytes: &'a [u8]) -> Option<Exif<'a>> {
        let bytes = strip_prefix(bytes);
        let is_little_endian = match bytes.get(..4)? {
            b"II*\0" => true,
            b"MM\0*" => false,
            _ => return None,
        };
        Some(Exif { bytes, is_little_endian })
    }

    /// Reads a section without a header of its own. `byte_order` is `II` or `MM`, as in a header.
    pub fn without_header(bytes: &'a [u8], byte_order: &[u8]) -> Option<Exif<'a>> {
        let is_little_endian = match byte_order {
            b"II" => true,
            b"MM" => false,
            _ => return None,
        };
        Some(Exif { bytes, is_little_endian })
    }

    /// The orientation, 1 to 8. It is 1 if the field is missing or has another value.
    pub fn orientation(&self) -> u8 {
        let entry = self.find(self.first_ifd(), ORIENTATION);
        let value = entry.and_then(|entry| self.number(&entry)).unwrap_or(1);
        if (1..=8).contains(&value) { value as u8 } else { 1 }
    }

    /// When the picture was taken, by the first field that holds a date. Some writers put these fields in the first directory.
    pub fn capture_time(&self) -> Option<Moment> {
        let first_ifd = self.first_ifd();
        let exif_ifd = self.find(first_ifd, EXIF_IFD).and_then(|entry| self.number(&entry));
        let text = |tag| {
            let ifds = exif_ifd.map(|ifd| ifd as usize).into_iter().chain([first_ifd]);
            ifds.into_iter().find_map(|ifd| self.text(&self.find(ifd, tag)?))
        };
        DATE_TAGS.into_iter().find_map(|(date_tag, fraction_tag)| {
            let moment = Moment::read(text(date_tag)?)?;
            Some(match text(fraction_tag) {
                Some(digits) => moment.with_fraction(digits),
                None => moment,
            })
        })
    }

    /// The first [`TEXT_BYTES_MAX`] bytes of a text. A text of up to 4 bytes is stored in the entry itself.
    pub fn text(&self, entry: &Entry) -> Option<&'a [u8]> {
        if !self.is_text(entry) {
            return None;
        }
        let range = match entry.count {
            count @ 0..=4 => entry.value_field..entry.value_field + count as usize,
            _ => self.value_range(entry)?,
        };
        self.bytes.get(range.start..range.end.min(range.start.saturating_add(TEXT_BYTES_MAX)))
    }

    /// The block for a version (a filtered picture) of `width` × `height` pixels, which is always upright: it has orientation 1 and
    /// these sizes. The thumbnail is wiped, since it would show the unfiltered picture.
    pub fn patched_for_version(&self, width: u32, height: u32) -> Vec<u8> {
        let mut out = self.bytes.to_vec();
        let first_ifd = self.first_ifd();
        let exif_ifd = self.find(first_ifd, EXIF_IFD).and_then(|entry| self.number(&entry));
        let exif_entries = exif_ifd.into_iter().flat_map(|ifd| self.entries(ifd as usize));
        for entry in self.entries(first_ifd).chain(exif_entries) {
            match entry.tag {
                ORIENTATION => self.overwrite_number(&mut out, &entry, 1),
                tag if WIDTH_TAGS.contains(&tag) => self.overwrite_number(&mut out, &entry, width),
                tag if HEIGHT_TAGS.contains(&tag) => self.overwrite_number(&mut out, &entry, height),
                _ => {}
            }
        }
        self.wipe_thumbnail(&mut out);
        out
    }

    /// Reads other bytes in the same byte order: a changed copy, or a section that is a structure of its own.
    pub fn with_bytes<'b>(&self, bytes: &'b [u8]) -> Exif<'b> {
        Exif { bytes, is_little_endian: self.is_little_endian }
    }

    /// The structure's bytes, from which all offsets count.
    pub fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// Where the file claims to have a value that is too long for its entry; `None` if the entry itself has the value. The
    /// range may lie beyond the end of the block.
    pub fn claimed_value_range(&self, entry: &Entry) -> Option<Range<usize>> {
        // Bytes of one value, by its type (TIFF 6.0, §2). The types without a name here are signed numbers, fractions and
        // floating-point numbers.
        let bytes_each: u64 = match entry.kind {
            BYTE | ASCII | 6 | UNDEFINED => 1,
            SHORT | 8 => 2,
            LONG | 9 | 11 | IFD => 4,
            _ => 8,
        };
        let len = usize::try_from(bytes_each * u64::from(entry.count)).ok()?;
        let start = self.u32(entry.value_field)? as usize;
        (len > 4).then_some(start..start.checked_add(len)?)
    }

    /// The same, but `None` if the range lies outside of the block.
    pub fn value_range(&self, entry: &Entry) -> Option<Range<usize>> {
        self.claimed_value_range(entry).filter(|range| range.end <= self.bytes.len())
    }

    /// Whether a value is text or bytes of any meaning.
    pub fn is_text(&self, entry: &Entry) -> bool {
        [BYTE, ASCII, UNDEFINED].contains(&entry.kind)
    }

    /// Where an entry points to, whichever type it says that the offset has.
    pub fn pointer(&self, entry: &Entry) -> Option<usize> {
        match entry.kind {
            SHORT => self.u16(entry.value_field).map(usize::from),
            _ => self.u32(entry.value_field).map(|position| position as usize),
        }
    }

    /// The same for an entry that may point to several positions.
    pub fn pointers(&self, entry: &Entry) -> Vec<usize> {
        match self.value_range(entry) {
            Some(range) if entry.count <= POINTERS_MAX => {
                let positions = (0..entry.count as usize).map_while(|n| self.u32(range.start + n * 4));
                positions.map(|position| position as usize).collect()
            }
            _ => self.pointer(entry).into_iter().collect(),
        }
    }

    /// The value of an entry of the first directory, read as numbers of four bytes.
    pub fn numbers_of_4_bytes(&self, tag: u16) -> Option<Vec<u32>> {
        let range = self.value_range(&self.find(self.first_ifd(), tag)?)?;
        Some(range.step_by(4).map_while(|position| self.u32(position)).collect())
    }

    /// A number in the byte order of the block.
    pub fn u16_bytes(&self, value: u16) -> [u8; 2] {
        if self.is_little_endian { value.to_le_bytes() } else { value.to_be_bytes() }
    }

    /// Overwrites the thumbnail, which is in the second directory, with zeros. Then unlinks that directory.
    fn wipe_thumbnail(&self, out: &mut [u8]) {
        let first_ifd = self.first_ifd();
        let Some(second_ifd) = self.next_ifd(first_ifd).filter(|ifd| *ifd != 0) else { return };
        for (start_tag, len_tag) in THUMBNAIL_TAGS {
            let number = |tag| self.find(second_ifd, tag).and_then(|entry| self.number(&entry));
            if let (Some(start), Some(len)) = (number(start_tag), number(len_tag)) {
                let (start, end) = (start as usize, (start as usize).saturating_add(len as usize));
                let end = end.min(out.len());
                // One that claims to begin before a directory is only unlinked: overwriting it could wipe the directory.
                let is_behind_directories = start > second_ifd.max(first_ifd);
                if let Some(thumbnail) = out.get_mut(start..end).filter(|_| is_behind_directories) {
                    thumbnail.fill(0);
                }
            }
        }
        let link = self.next_ifd_link(first_ifd);
        let link = link.expect("the first directory has a link: it was followed just now");
        out[link..link + 4].fill(0);
    }

    /// The position of the first directory; if the block ends before it says that, `usize::MAX`, where no directory is found.
    pub fn first_ifd(&self) -> usize {
        self.u32(4).map_or(usize::MAX, |position| position as usize)
    }

    /// Where the directory at `ifd` has the position of the next directory: behind its entries.
    pub fn next_ifd_link(&self, ifd: usize) -> Option<usize> {
        let link = ifd.checked_add(2 + usize::from(self.u16(ifd)?) * 12)?;
        self.u32(link).map(|_| link)
    }

    /// The position of the directory after the one at `ifd`; 0 if there is none.
    pub fn next_ifd(&self, ifd: usize) -> Option<usize> {
        self.u32(self.next_ifd_link(ifd)?).map(|position| position as usize)
    }

    /// The entries of the directory at `ifd`, as far as the block has them.
    pub fn entries(&self, ifd: usize) -> impl Iterator<Item = Entry> + use<'_, 'a> {
        let count = usize::from(self.u16(ifd).unwrap_or(0));
        (0..count).map_while(move |i| {
            let start = ifd.checked_add(2 + i * 12)?;
            let (tag, kind, count) = (self.u16(start)?, self.u16(start + 2)?, self.u32(start + 4)?);
            self.u32(start + 8).map(|_| Entry { tag, kind, count, value_field: start + 8 })
        })
    }

    pub fn find(&self, ifd: usize, tag: u16) -> Option<Entry> {
        self.entries(ifd).find(|entry| entry.tag == tag)
    }

    /// The value of an entry that holds a single SHORT or LONG.
    pub fn number(&self, entry: &Entry) -> Option<u32> {
        match (entry.kind, entry.count) {
            (SHORT, 1) => self.u16(entry.value_field).map(u32::from),
            (LONG, 1) => self.u32(entry.value_field),
            _ => None,
        }
    }

    /// Overwrites the value of an entry that holds a single number, if `value` fits its type.
    fn overwrite_number(&self, out: &mut [u8], entry: &Entry, value: u32) {
        let start = entry.value_field;
        match (entry.kind, entry.count) {
            (SHORT, 1) if value <= u32::from(u16::MAX) => {
                out[start..start + 2].copy_from_slice(&self.u16_bytes(value as u16));
            }
            (LONG, 1) => {
                let bytes = if self.is_little_endian { value.to_le_bytes() } else { value.to_be_bytes() };
                out[start..start + 4].copy_from_slice(&bytes);
            }
            _ => {}
        }
    }

    pub fn u16(&self, position: usize) -> Option<u16> {
        let bytes = self.bytes.get(position..position.checked_add(2)?)?.try_into().ok()?;
        Some(if self.is_little_endian { u16::from_le_bytes(bytes) } else { u16::from_be_bytes(bytes) })
    }

    pub fn u32(&self, position: usize) -> Option<u32> {
        let bytes = self.bytes.get(position..position.checked_add(4)?)?.try_into().ok()?;
        Some(if self.is_little_endian { u32::from_le_bytes(bytes) } else { u32::from_be_bytes(bytes) })
    }
}

/// The TIFF structure without the prefix that JPEG demands and some WebP writers add too.
pub(crate) fn strip_prefix(bytes: &[u8]) -> &[u8] {
    bytes.strip_prefix(b"Exif\0\0").unwrap_or(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first field that holds a date counts, with its own fraction; each may lie in the first directory.
    #[test]
    fn the_first_field_with_a_date_says_when_a_picture_was_taken() {
        let block = |fields: &[(u16, &str)], in_first: bool| {
            let count = (fields.len() as u16).to_le_bytes();
            let mut out = b"II*\0\x08\0\0\0".to_vec();
            if !in_first {
                out.extend([1, 0, 0x69, 0x87, 4, 0, 1, 0, 0, 0, 26, 0, 0, 0, 0, 0, 0, 0]);
            }
            out.extend(count);
            let mut texts = Vec::new();
            let behind = out.len() + fields.len() * 12 + 4;
            for (tag, text) in fields {
                out.extend([&tag.to_le_bytes()[..], &[2, 0], &(text.len() as u32).to_le_bytes()].concat());
                let mut value = text.as_bytes().to_vec();
                value.resize(4, 0);
                if text.len() > 4 {
                    value = ((behind + texts.len()) as u32).to_le_bytes().to_vec();
                    texts.extend(text.as_bytes());
                }
                out.extend(value);
            }
            [&out[..], &[0; 4], &texts].concat()
        };
        let none = "0000:00:00 00:00:00\0";
        for in_first in [false, true] {
            let check = |fields: &[(u16, &str)], expect: Option<(&str, u32)>| {
                let found = Exif::new(&block(fields, in_first)).unwrap().capture_time();
                let found = found.as_ref().map(|moment| (&moment.second[..], moment.micros));
                assert_eq!(found, expect, "{fields:?}");
            };
            check(&[(0x9003, "2019:07:21 23:06:38\0\0")], Some(("2019-07-21T23:06:38", 0)));
            check(&[(0x9004, "2019:07:21 23:06:38\0")], Some(("2019-07-21T23:06:38", 0)));
            check(
                &[(0x9003, none), (0x9004, "2019:07:21 23:06:38"), (0x9291, "9"), (0x9292, "25\0")],
                Some(("2019-07-21T23:06:38", 250_000)),
            );
            check(
                &[(0x0132, "2020:01:01 00:00:00\0"), (0x9003, "2019:07:21 23:06:38\0"), (0x9291, "123456\0")],
                Some(("2019-07-21T23:06:38", 123_456)),
            );
            check(&[(0x0132, "2020:01:01 00:00:00\0"), (0x9003, none)], Some(("2020-01-01T00:00:00", 0)));
            check(&[(0x9003, none), (0x9004, "    :  :     :  :  \0")], None);
            check(&[], None);
        }
    }

    /// A camera's own notes point into the block by absolute offsets, in a format that only the camera's maker knows. So they
    /// must not move, whatever is changed or removed around them.
    #[test]
    fn maker_notes_do_not_move() {
        let entry = |tag: u16, kind: u16, count: u32, value: u32| {
            let words = [tag.to_le_bytes(), kind.to_le_bytes()].concat();
            [&words[..], &count.to_le_bytes(), &value.to_le_bytes()].concat()
        };
        let directory = |entries: &[Vec<u8>], next: u32| {
            let count = (entries.len() as u16).to_le_bytes();
            [&count[..], &entries.concat(), &next.to_le_bytes()].concat()
        };
        // The first directory has the orientation, and points to the directories of EXIF (at byte 50) and of the location (at
        // 80). A second one, with a thumbnail, follows at 98.
        let first =
            [entry(ORIENTATION, SHORT, 1, 6), entry(EXIF_IFD, LONG, 1, 50), entry(0x8825, LONG, 1, 80)];
        let notes = [&b"Acme\0II*\0"[..], &128_u32.to_le_bytes(), b" see offset 141"].concat();
        let sub = [entry(WIDTH_TAGS[1], LONG, 1, 4000), entry(0x927c, 7, notes.len() as u32, 128)];
        let second = [entry(0x0201, LONG, 1, 160), entry(0x0202, LONG, 1, 8)];
        let mut block = [&b"II*\0\x08\0\0\0"[..], &directory(&first, 98)].concat();
        block.resize(50, 0);
        block.extend(directory(&sub, 0));
        block.extend(directory(&[entry(1, ASCII, 2, u32::from(b'N'))], 0));
        block.extend(directory(&second, 0));
        assert_eq!(block.len(), 128);
        block.extend(&notes);
        block.resize(160, 0);
        block.extend(b"the face");
        let exif = Exif::new(&block).unwrap();
        let patched = exif.patched_for_version(30, 20);
        let without = crate::location::exif_without_location(&patched);
        assert!(patched.ends_with(&[0; 8]) && without[80..98] == [0; 18]);
        for out in [&patched, &without] {
            let found = Exif::new(out).unwrap();
            assert_eq!((out.len(), found.orientation()), (block.len(), 1));
            assert_eq!(out[128..128 + notes.len()], notes);
            let entry = found.find(50, 0x927c).unwrap();
            assert_eq!((found.u32(entry.value_field), entry.count), (Some(128), notes.len() as u32));
            assert_eq!(found.number(&found.find(50, WIDTH_TAGS[1]).unwrap()), Some(30));
        }
    }

    #[test]
    fn positions_outside_of_the_block_are_not_followed() {
        assert!(Exif::new(b"").is_none());
        assert!(Exif::new(b"Exif\0\0").is_none());
        for tail in [&b""[..], b"\xff\xff\xff\xff", b"\0\0\0\x08", b"\0\0\0\x08\xff\xff", b"\0\0\0\x00"] {
            let bytes = [b"MM\0*", tail].concat();
            let exif = Exif::new(&bytes).unwrap();
            assert_eq!(exif.orientation(), 1);
            assert_eq!(exif.capture_time(), None);
            assert_eq!(exif.patched_for_version(5, 5), bytes);
        }
    }
}
