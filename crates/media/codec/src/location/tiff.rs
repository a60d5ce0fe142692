//! Removes the location from a TIFF structure: an EXIF block, a TIFF file or camera RAW. The functions read the original from
//! `bytes`, and change `out`, which begins as a copy of it.
//!
//! The structure has *directories* (IFDs) of *entries*. An entry has a *tag*, the number that says what it is, and a value; a
//! value of more than 4 bytes lies elsewhere in the structure ([`containers::tiff`] has the layout). Each entry of each directory is
//! one of these:
//! - it tells the location, as the pointer to the GPS directory does: its value is overwritten, and the entry is removed;
//! - it holds metadata in another format, such as XMP: that is stripped where it stands;
//! - it is harmless, and stays.

use std::ops::Range;

use containers::tiff::{GPS_IFD, IPTC, MAKE, PHOTOSHOP, XMP};

use super::maker_notes::ADOBE_HEAD;
use super::names::mentions_location;
use super::{Stripper, photoshop};
use crate::exif::{Entry, Exif};

// Tags of entries.
/// Entries that point to subdirectories: that of EXIF, and those of smaller pictures.
const SUB_IFDS: [u16; 2] = [0x8769, 0x014a];
const MAKER_NOTES: u16 = 0x927c;
/// Private data of a DNG: maker notes, or what Adobe's converter took over from the original file.
const PRIVATE_DATA: u16 = 0xc634;
/// The original file in a DNG, packed.
const ORIGINAL_FILE: u16 = 0xc68c;
/// The JPEG in an RW2.
const RW2_JPEG: u16 = 0x002e;
/// The position and the length of a thumbnail, which is a JPEG.
const THUMBNAIL_START: u16 = 0x0201;
const THUMBNAIL_LEN: u16 = 0x0202;
/// Entries that say which area of the earth the picture shows (GeoTIFF 1.1), and GDAL's text.
const EARTH_AREA: [u16; 8] = [0x830e, 0x8480, 0x8482, 0x85d8, 0x87af, 0x87b0, 0x87b1, 0xa480];
/// Content credentials (C2PA): signed statements about the picture.
const CREDENTIALS: u16 = 0xcd41;
/// Texts that people write, such as titles and names. They are never removed. Other texts come from programs, and may have a
/// location in them.
const PERSONAL_TEXTS: [u16; 10] =
    [0x010d, 0x010e, 0x011d, 0x013b, 0x8298, 0x9c9b, 0x9c9c, 0x9c9d, 0x9c9e, 0x9c9f];
/// Photoshop's layers. They are part of the picture, so they are never removed.
const LAYERS: u16 = 0x935c;
/// Most directories that are searched. A TIFF file has one for each page.
const DIRECTORIES_MAX: usize = 1000;

/// Protects the header and the directories, whose ranges it has: a damaged file may claim that a value lies within them.
struct DirectoryGuard(Vec<Range<usize>>);

impl DirectoryGuard {
    fn may_change(&self, range: &Range<usize>) -> bool {
        // The header of a TIFF has 8 bytes.
        let overlaps = |directory: &Range<usize>| range.start < directory.end && directory.start < range.end;
        range.start >= 8 && !self.0.iter().any(overlaps)
    }

    fn wipe(&self, out: &mut [u8], range: Range<usize>) {
        let range = range.start..range.end.min(out.len());
        if range.start < range.end && self.may_change(&range) {
            out[range].fill(0);
        }
    }
}

/// The structure that is being stripped.
struct Structure<'a> {
    bytes: &'a [u8],
    /// Reads its directories and entries.
    exif: &'a Exif<'a>,
    /// The name of the camera's maker, which tells the format of the maker's notes.
    maker: &'a [u8],
    guard: &'a DirectoryGuard,
}

impl Stripper {
    /// Strips a TIFF structure. `None` if `bytes` are none.
    pub(super) fn strip_tiff(&mut self, bytes: &[u8], out: &mut [u8]) -> Option<()> {
        self.strip_directories(Exif::new(bytes)?, out);
        Some(())
    }

    /// The same whatever its first bytes are.
    pub(super) fn strip_directories(&mut self, exif: Exif<'_>, out: &mut [u8]) {
        let bytes = exif.bytes();
        let directories = exif.directories(&SUB_IFDS, DIRECTORIES_MAX);
        // A directory ends with its link to the next one, of 4 bytes.
        let directory_range = |start: &usize| Some(*start..exif.next_ifd_link(*start)? + 4);
        let guard = DirectoryGuard(directories.iter().filter_map(directory_range).collect());
        let maker = exif.find(exif.first_ifd(), MAKE).and_then(|entry| exif.value_range(&entry));
        let maker = maker.map_or(&[][..], |range| &bytes[range]);
        let tiff = Structure { bytes, exif: &exif, maker, guard: &guard };
        for directory in &directories {
            let entries: Vec<Entry> = exif.entries(*directory).collect();
            // From the last to the first, as the removal of an entry moves those after it.
            for (index, entry) in entries.iter().enumerate().rev() {
                let value = exif.value_range(entry).filter(|range| guard.may_change(range));
                if self.strip_entry(&tiff, entry, &value, out) {
                    if let Some(range) = value {
                        guard.wipe(out, range);
                    }
                    remove_entry(&exif, out, *directory, index);
                }
            }
            self.strip_thumbnail(&exif, *directory, &guard, out);
        }
    }

    /// Removes the location from what an entry holds or points to. Returns whether the entry itself must be removed.
    ///
    /// `value` is where its value is, if that lies outside the entry and may be changed.
    fn strip_entry(
        &mut self,
        tiff: &Structure<'_>,
        entry: &Entry,
        value: &Option<Range<usize>>,
        out: &mut [u8],
    ) -> bool {
        let Structure { bytes, exif, maker, guard } = *tiff;
        if entry.tag == GPS_IFD {
            wipe_gps_directory(exif, entry, guard, out);
        }
        if matches!(entry.tag, GPS_IFD | CREDENTIALS) || EARTH_AREA.contains(&entry.tag) {
            return true;
        }
        // Without a range the value fits the entry itself, which is too short for a location, or it is not where the entry says.
        let Some(range) = value else { return false };
        let (data, data_out) = (&bytes[range.clone()], &mut out[range.clone()]);
        match entry.tag {
            XMP => self.strip_xmp(data, data_out),
            IPTC => photoshop::strip_data_sets(data, data_out),
            PHOTOSHOP => self.strip_resources(data, data_out),
            PRIVATE_DATA if data.starts_with(ADOBE_HEAD) => self.strip_adobe_data(data, maker, data_out),
            MAKER_NOTES | PRIVATE_DATA => {
                self.strip_maker_notes(&exif.with_bytes(data), range.start, maker, data_out)
            }
            // It is stripped as the JPEGs of all RAW files are.
            RW2_JPEG if bytes.starts_with(b"IIU\0") => {}
            ORIGINAL_FILE => _ = self.unread.insert("the original RAW file in it".to_owned()),
            tag if entry.is_text() && !PERSONAL_TEXTS.contains(&tag) && mentions_location(data) => {
                if tag != LAYERS {
                    return true;
                }
                self.unread.insert("Photoshop's layers".to_owned());
            }
            _ => {}
        }
        false
    }

    /// Strips the thumbnail of a directory, which may have metadata of its own.
    fn strip_thumbnail(&mut self, exif: &Exif<'_>, directory: usize, guard: &DirectoryGuard, out: &mut [u8]) {
        let number = |tag| exif.find(directory, tag).and_then(|entry| exif.pointer(&entry));
        let (Some(start), Some(len)) = (number(THUMBNAIL_START), number(THUMBNAIL_LEN)) else { return };
        let range = start..start.saturating_add(len).min(exif.bytes().len());
        let thumbnail = exif.bytes().get(range.clone()).unwrap_or_default();
        if thumbnail.starts_with(&[0xff, 0xd8]) && guard.may_change(&range) {
            self.strip_inner_jpeg(thumbnail, &mut out[range]);
        }
    }
}

/// Overwrites the GPS directory, to which `entry` points, and its values.
fn wipe_gps_directory(exif: &Exif<'_>, entry: &Entry, guard: &DirectoryGuard, out: &mut [u8]) {
    let Some(start) = exif.pointer(entry) else { return };
    for gps_entry in exif.entries(start) {
        if let Some(value) = exif.value_range(&gps_entry) {
            guard.wipe(out, value);
        }
    }
    let end = exif.next_ifd_link(start).map_or(start.saturating_add(2), |link| link + 4);
    guard.wipe(out, start..end);
}

/// Removes an entry from a directory of `out`. The entries after it and the link to the next directory move up.
fn remove_entry(exif: &Exif<'_>, out: &mut [u8], directory: usize, index: usize) {
    /// Bytes of an entry.
    const ENTRY_LEN: usize = 12;
    let entry_start = directory + 2 + index * ENTRY_LEN;
    let current = exif.with_bytes(out);
    let (Some(count), Some(link)) = (current.u16(directory), current.next_ifd_link(directory)) else {
        // A directory that is cut off has no end up to which entries could move.
        return out[entry_start..entry_start + ENTRY_LEN].fill(0);
    };
    // Directories that overlap may have lost the entry already.
    if index >= usize::from(count) {
        return;
    }
    let end = link + 4;
    out.copy_within(entry_start + ENTRY_LEN..end, entry_start);
    out[end - ENTRY_LEN..end].fill(0);
    exif.write(&mut out[directory..directory + 2], u64::from(count - 1));
}
