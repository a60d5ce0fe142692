//! Reads the structure of an EXIF block, which is also that of a TIFF file and of most camera RAW (EXIF 2.32, CIPA DC-008,
//! §4.6). It consists of *directories* (IFDs) of *entries*:
//!
//! ```text
//! header      byte order "II" or "MM" (2 bytes) | 42 (2) | position of the first directory (4)
//! directory   number of entries (2) | entries (12 each) | link: position of the next directory, or 0 (4)
//! entry       tag: what it is (2) | type (2) | number of values (4) | the values if they fit, else their position (4)
//! ```
//!
//! The file may be hostile, so every position is checked before it is followed. On top of this, `fields` reads orientation and
//! date, `patch` adapts a block for a filtered picture, and [`crate::location`] removes where a photo was taken.

mod camera;
mod fields;
mod patch;

use std::ops::Range;

pub use camera::Camera;
pub(crate) use fields::DateField;

// Tags: the numbers by which entries are known.
const ORIENTATION: u16 = 0x0112;
/// Points to the directory with most fields of EXIF.
const EXIF_IFD: u16 = 0x8769;
/// Most bytes of a text that are read.
const TEXT_BYTES_MAX: usize = 64;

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

    /// Reads other bytes in the same byte order: a changed copy, or a section that is a structure of its own.
    pub fn with_bytes<'b>(&self, bytes: &'b [u8]) -> Exif<'b> {
        Exif { bytes, is_little_endian: self.is_little_endian }
    }

    /// The structure's bytes, from which all offsets count.
    pub fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    // Directories.

    /// The position of the first directory. If the header is cut off it is `usize::MAX`, where no entries are found.
    pub fn first_ifd(&self) -> usize {
        self.u32(4).map_or(usize::MAX, |position| position as usize)
    }

    /// The position of the directory that has most fields of EXIF. The first directory points to it.
    fn exif_ifd(&self) -> Option<usize> {
        let entry = self.find(self.first_ifd(), EXIF_IFD)?;
        self.number(&entry).map(|position| position as usize)
    }

    /// The position of the directory after the one at `ifd`; 0 if there is none.
    pub fn next_ifd(&self, ifd: usize) -> Option<usize> {
        self.u32(self.next_ifd_link(ifd)?).map(|position| position as usize)
    }

    /// Where the directory at `ifd` has the position of the next directory: behind its entries.
    pub fn next_ifd_link(&self, ifd: usize) -> Option<usize> {
        let link = ifd.checked_add(2 + usize::from(self.u16(ifd)?) * 12)?;
        self.u32(link).map(|_| link)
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

    // Values of entries.

    /// The value of an entry that holds a single SHORT or LONG.
    pub fn number(&self, entry: &Entry) -> Option<u32> {
        match (entry.kind, entry.count) {
            (SHORT, 1) => self.u16(entry.value_field).map(u32::from),
            (LONG, 1) => self.u32(entry.value_field),
            _ => None,
        }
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

    // Numbers in the byte order of the block.

    /// The bytes to write for a number.
    pub fn u16_bytes(&self, value: u16) -> [u8; 2] {
        if self.is_little_endian { value.to_le_bytes() } else { value.to_be_bytes() }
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
