//! Reads the first directory of a TIFF file: a list of *entries*, each a *tag* (what it is) with its values. Sizes, colours and
//! the positions of the pixels are entries (TIFF 6.0, §2; BigTIFF: the Library of Congress's fdd000328):
//!
//! ```text
//! directory   number of entries (2 bytes; BigTIFF: 8) | entries | position of the next page's directory, or 0 (4; 8)
//! entry       tag (2) | type (2) | number of values (4; 8) | the values if they fit, else their position (4; 8)
//! ```
//!
//! The pixels are decoded by the crate `tiff` ("the decoder"). This file does three things around it:
//! - [`check_directory`] runs first, because the decoder allocates 32 bytes for each value that a directory merely claims to
//!   have.
//! - [`profile`] and [`xmp`] find metadata.
//! - [`Directory`] lets `scanned_tiff` read entries, and change them in a copy of the file.

use std::ops::Range;

/// Most values of one entry that the decoder may read: strips, tiles, colours.
const VALUES_MAX: u64 = 65_536;
/// Longest colour profile that earlier releases of calotype could read, in bytes.
const PROFILE_BYTES_MAX: u64 = 1 << 19;
/// Most entries of a directory; a BigTIFF may claim 2^64.
const ENTRIES_MAX: u64 = 65_535;

/// The tag of the colour profile.
const PROFILE: u16 = 34_675;
const XMP: u16 = 700;
/// Tags of metadata that the decoder is not asked for: XMP, IPTC, Photoshop's two, EXIF's maker note, the colour profile.
const UNREAD_TAGS: [u16; 6] = [XMP, 33_723, 34_377, 37_724, 37_500, PROFILE];

/// Checks that each entry of the first directory fits the file and has at most [`VALUES_MAX`] values. The error says why not.
pub(crate) fn check_directory(bytes: &[u8]) -> Result<(), String> {
    let Some(directory) = Directory::new(bytes) else {
        return Err("its directory lies outside the file".to_owned());
    };
    for index in 0..directory.entry_count {
        let Some(Entry { tag, kind, count, .. }) = directory.entry(index) else {
            return Err("its directory ends early".to_owned());
        };
        let len = count.saturating_mul(value_bytes(kind));
        if len > bytes.len() as u64 {
            return Err(format!("entry {tag} claims {len} bytes, the file has {}", bytes.len()));
        }
        let values_max = if UNREAD_TAGS.contains(&tag) { u64::MAX } else { VALUES_MAX };
        if count > values_max {
            return Err(format!("entry {tag} has {count} values, more than {values_max}"));
        }
    }
    Ok(())
}

/// The colour profile of the first page.
pub(crate) fn profile(bytes: &[u8]) -> Option<&[u8]> {
    let directory = Directory::new(bytes)?;
    bytes.get(directory.value_range(&directory.find(PROFILE)?)?)
}

/// The XMP packet of the first page.
pub(crate) fn xmp(bytes: &[u8]) -> Option<&[u8]> {
    let directory = Directory::new(bytes)?;
    bytes.get(directory.value_range(&directory.find(XMP)?)?)
}

/// Whether earlier releases took the file for damaged, because its colour profile is too long for them. A filtered picture of
/// such a file must name a decoder that they do not know, or they would call it false.
pub(crate) fn has_long_profile(bytes: &[u8]) -> bool {
    profile(bytes).is_some_and(|profile| profile.len() as u64 > PROFILE_BYTES_MAX)
}

/// Bytes of one value of a type. An unknown type counts as 1 byte, the least possible.
fn value_bytes(kind: u16) -> u64 {
    match kind {
        3 | 8 => 2,
        4 | 9 | 11 | 13 => 4,
        5 | 10 | 12 | 16..=18 => 8,
        _ => 1,
    }
}

/// An entry of a directory.
#[derive(Clone, Copy)]
pub(crate) struct Entry {
    tag: u16,
    /// The type of the values, such as 3 for numbers of two bytes.
    kind: u16,
    /// How many values there are.
    count: u64,
    /// Where the entry has its values, or the position of its values if they do not fit.
    value_field: usize,
}

/// The first directory of a TIFF.
pub(crate) struct Directory<'a> {
    bytes: &'a [u8],
    is_little_endian: bool,
    /// Whether counts and positions have 8 bytes instead of 4.
    is_big_tiff: bool,
    /// Where the first entry begins.
    entries_start: usize,
    entry_count: u64,
}

impl<'a> Directory<'a> {
    pub fn new(bytes: &'a [u8]) -> Option<Directory<'a>> {
        let (is_little_endian, is_big_tiff) = match bytes.get(..4)? {
            b"II*\0" => (true, false),
            b"MM\0*" => (false, false),
            b"II+\0" => (true, true),
            b"MM\0+" => (false, true),
            _ => return None,
        };
        let mut directory =
            Directory { bytes, is_little_endian, is_big_tiff, entries_start: 0, entry_count: 0 };
        // The header ends with the position of the directory, which begins with the number of its entries.
        let (link_position, link_width) = if is_big_tiff { (8, 8) } else { (4, 4) };
        let start = usize::try_from(directory.number(link_position, link_width)?).ok()?;
        let count_width = if is_big_tiff { 8 } else { 2 };
        directory.entry_count = directory.number(start, count_width)?.min(ENTRIES_MAX);
        directory.entries_start = start.checked_add(count_width)?;
        Some(directory)
    }

    /// Whether another directory follows: that of the next page.
    pub fn has_next(&self) -> bool {
        // Behind the last entry stands the position of the next directory, or 0.
        let link = self.entry_start(self.entry_count);
        link.and_then(|link| self.number(link, self.position_width())).is_some_and(|next| next != 0)
    }

    /// Where the entry with this index begins.
    fn entry_start(&self, index: u64) -> Option<usize> {
        let len = if self.is_big_tiff { 20 } else { 12 };
        self.entries_start.checked_add(usize::try_from(index).ok()?.checked_mul(len)?)
    }

    fn entry(&self, index: u64) -> Option<Entry> {
        let start = self.entry_start(index)?;
        let u16_at = |position| Some(self.number(position, 2)? as u16);
        let width = self.position_width();
        let (tag, kind, count) = (u16_at(start)?, u16_at(start + 2)?, self.number(start + 4, width)?);
        Some(Entry { tag, kind, count, value_field: start + 4 + width })
    }

    /// The number of bytes that a count or a position has.
    fn position_width(&self) -> usize {
        if self.is_big_tiff { 8 } else { 4 }
    }

    fn find(&self, tag: u16) -> Option<Entry> {
        (0..self.entry_count).map_while(|index| self.entry(index)).find(|entry| entry.tag == tag)
    }

    /// Where the values of an entry are in the file.
    fn value_range(&self, entry: &Entry) -> Option<Range<usize>> {
        let len = usize::try_from(entry.count.checked_mul(value_bytes(entry.kind))?).ok()?;
        let width = self.position_width();
        let start = match len <= width {
            true => entry.value_field,
            false => usize::try_from(self.number(entry.value_field, width)?).ok()?,
        };
        Some(start..start.checked_add(len)?)
    }

    /// The values of an entry, at most [`VALUES_MAX`]. Empty if there is no such entry.
    pub fn values(&self, tag: u16) -> Vec<u64> {
        let read = || {
            let entry = self.find(tag)?;
            let width = value_bytes(entry.kind) as usize;
            let positions = self.value_range(&entry)?.step_by(width).take(VALUES_MAX as usize);
            Some(positions.map_while(|position| self.number(position, width)).collect())
        };
        read().unwrap_or_default()
    }

    /// The first value of an entry.
    pub fn value(&self, tag: u16) -> Option<u64> {
        self.values(tag).first().copied()
    }

    /// Changes an entry in `copy`, a copy of the file, so that it has the single value `value`. Does nothing if there is no
    /// such entry.
    pub fn set_value(&self, copy: &mut [u8], tag: u16, value: u32) {
        /// The type of a number of four bytes.
        const LONG: u64 = 4;
        let Some(entry) = self.find(tag) else { return };
        let mut write = |position: usize, number: u64, width: usize| {
            let bytes = match self.is_little_endian {
                true => number.to_le_bytes(),
                // The first `width` bytes are written, so the number is moved there.
                false => (number << (64 - 8 * width)).to_be_bytes(),
            };
            copy[position..position + width].copy_from_slice(&bytes[..width]);
        };
        // Before the value stand the type, in two bytes, and the count.
        let count_width = self.position_width();
        let count_field = entry.value_field - count_width;
        write(count_field - 2, LONG, 2);
        write(count_field, 1, count_width);
        write(entry.value_field, value.into(), 4);
    }

    /// An unsigned number of `width` bytes, in the byte order of the file.
    fn number(&self, position: usize, width: usize) -> Option<u64> {
        let bytes = self.bytes.get(position..position.checked_add(width)?)?;
        let append = |number: u64, byte: &u8| number << 8 | u64::from(*byte);
        Some(match self.is_little_endian {
            true => bytes.iter().rev().fold(0, append),
            false => bytes.iter().fold(0, append),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A directory of one entry and what lies behind it.
    fn tiff(big: bool, tag: u16, kind: u16, count: u64, rest: usize) -> Vec<u8> {
        let mut out = Vec::new();
        if big {
            out.extend(b"MM\0+\0\x08\0\0");
            out.extend(16u64.to_be_bytes());
            out.extend(1u64.to_be_bytes());
        } else {
            out.extend(b"MM\0*");
            out.extend(8u32.to_be_bytes());
            out.extend(1u16.to_be_bytes());
        }
        out.extend(tag.to_be_bytes());
        out.extend(kind.to_be_bytes());
        match big {
            true => out.extend(count.to_be_bytes()),
            false => out.extend((count as u32).to_be_bytes()),
        }
        out.resize(out.len() + if big { 16 } else { 8 } + rest, 0);
        out
    }

    #[test]
    fn lists_at_their_limits_and_one_past_them() {
        for big in [false, true] {
            let check =
                |tag, kind, count, rest: u64| check_directory(&tiff(big, tag, kind, count, rest as usize));
            assert_eq!(check(273, 4, VALUES_MAX, 4 * VALUES_MAX), Ok(()));
            assert!(check(273, 4, VALUES_MAX + 1, 4 * VALUES_MAX + 4).is_err());
            // The decoder is not asked for these: they may be long, but must be there.
            for tag in [700, PROFILE] {
                assert_eq!(check(tag, 1, PROFILE_BYTES_MAX * 2, PROFILE_BYTES_MAX * 2), Ok(()));
            }
            assert!(check(700, 1, u64::from(u32::MAX), 0).is_err());
        }
        let whole = tiff(false, 256, 3, 1, 0).len() as u64;
        assert_eq!(check_directory(&tiff(false, 256, 2, whole, 0)), Ok(()));
        assert!(check_directory(&tiff(false, 256, 2, whole + 1, 0)).is_err());
    }

    #[test]
    fn values_are_read_and_overwritten() {
        for big in [false, true] {
            let mut file = tiff(big, 258, 3, 5, 0);
            let behind = file.len() as u64;
            let at = if big { 36 } else { 18 };
            let wide = if big { 8 } else { 4 };
            file[at..at + wide].copy_from_slice(&behind.to_be_bytes()[8 - wide..]);
            file.extend([0, 8, 0, 9, 0, 10, 0, 11, 0, 12]);
            let directory = Directory::new(&file).unwrap();
            assert_eq!(directory.values(258), [8, 9, 10, 11, 12]);
            assert_eq!((directory.value(258), directory.value(259)), (Some(8), None));
            let mut copy = file.clone();
            directory.set_value(&mut copy, 258, 70_000);
            directory.set_value(&mut copy, 259, 1);
            assert_eq!(Directory::new(&copy).unwrap().values(258), [70_000]);
            // Values that are not there.
            assert_eq!(Directory::new(&file[..behind as usize]).unwrap().values(258), [0; 0]);
        }
    }

    #[test]
    fn a_second_page_is_noticed() {
        let has_next = |file: &[u8]| Directory::new(file).unwrap().has_next();
        for big in [false, true] {
            let mut file = tiff(big, 256, 3, 1, 0);
            assert!(!has_next(&file));
            *file.last_mut().unwrap() = 8;
            assert!(has_next(&file));
            // The position of the next page is cut off.
            assert!(!has_next(&file[..file.len() - 1]));
        }
    }

    #[test]
    fn a_profile_is_found_however_long() {
        let mut file =
            tiff(false, PROFILE, 7, PROFILE_BYTES_MAX as u32 as u64 + 1, PROFILE_BYTES_MAX as usize + 1);
        file[18..22].copy_from_slice(&26_u32.to_be_bytes());
        assert_eq!(profile(&file).map(<[u8]>::len), Some(PROFILE_BYTES_MAX as usize + 1));
        assert!(has_long_profile(&file));
        file[14..18].copy_from_slice(&(PROFILE_BYTES_MAX as u32).to_be_bytes());
        assert!(!has_long_profile(&file));
    }

    #[test]
    fn directories_that_are_not_there_are_refused() {
        let whole = tiff(true, 256, 16, u64::MAX, 0);
        assert!(check_directory(&whole).is_err());
        for len in 0..whole.len() - 16 {
            assert!(check_directory(&whole[..len]).is_err(), "cut to {len}");
        }
        let mut far = tiff(true, 256, 3, 1, 0);
        far[8..16].copy_from_slice(&u64::MAX.to_be_bytes());
        assert!(check_directory(&far).is_err());
    }
}
