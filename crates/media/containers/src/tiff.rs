//! The structure of a TIFF file, which is also that of an EXIF block and of most camera RAW (TIFF 6.0, §2; CIPA DC-008, §4.6). It
//! consists of *directories* (IFDs) of *entries*:
//!
//! ```text
//! header      byte order "II" or "MM" (2 bytes) | 42 (2) | position of the first directory (4)
//! directory   number of entries (2) | entries | link: position of the next directory, or 0 (4)
//! entry       tag: what it is (2) | type (2) | number of values (4) | the values if they fit, else their position (4)
//! ```
//!
//! In a BigTIFF each number of entries or values and each position has 8 bytes. Every position is checked before it is followed.

use std::borrow::Cow;
use std::ops::Range;

use crate::source::{Source, array};

/// The tag of the camera's maker.
pub const MAKE: u16 = 0x010f;
/// The tag of its model.
pub const MODEL: u16 = 0x0110;
/// The tag that says how the picture must be turned.
pub const ORIENTATION: u16 = 0x0112;
/// The tag of an XMP packet.
pub const XMP: u16 = 0x02bc;
/// The tag of IPTC's data sets.
pub const IPTC: u16 = 0x83bb;
/// The tag of Photoshop's resources.
pub const PHOTOSHOP: u16 = 0x8649;
/// The tag that points to the directory with most fields of EXIF.
pub const EXIF_IFD: u16 = 0x8769;
/// The tag that points to the directory of GPS.
pub const GPS_IFD: u16 = 0x8825;

/// The type of a text.
pub const ASCII: u16 = 2;
/// The type of a number of 2 bytes.
pub const SHORT: u16 = 3;
/// The type of a number of 4 bytes.
pub const LONG: u16 = 4;
const BYTE: u16 = 1;
const UNDEFINED: u16 = 7;
/// Since EXIF 3.0.
const UTF_8: u16 = 129;

/// What JPEG demands before the structure, and some writers add in other files too.
pub(crate) const PREFIX: &[u8] = b"Exif\0\0";
/// Most bytes that [`Tiff::text`] gives.
const TEXT_BYTES_MAX: usize = 64;
/// Most directories that one entry points to.
const POINTERS_MAX: u64 = 64;
/// Most entries of a directory; a BigTIFF may claim 2^64.
const ENTRIES_MAX: u64 = 65_535;

/// A TIFF structure. Positions count from its first byte.
pub struct Tiff<'a, S: ?Sized = [u8]> {
    source: &'a S,
    is_little_endian: bool,
    is_big: bool,
}

impl<S: ?Sized> Copy for Tiff<'_, S> {}

impl<S: ?Sized> Clone for Tiff<'_, S> {
    fn clone(&self) -> Self {
        *self
    }
}

/// An entry of a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// What it is.
    pub tag: u16,
    /// The type of its values.
    pub kind: u16,
    /// How many values there are.
    pub count: u64,
    /// Where the entry has its values, or their position if they do not fit.
    pub value_field: usize,
}

impl Entry {
    /// Bytes of one value. An unknown type counts as 1 byte, the least possible.
    fn width(&self) -> usize {
        match self.kind {
            SHORT | 8 => 2,
            LONG | 9 | 11 | 13 => 4,
            5 | 10 | 12 | 16..=18 => 8,
            _ => 1,
        }
    }

    /// Bytes of all its values.
    pub fn value_bytes(&self) -> u64 {
        self.count.saturating_mul(self.width() as u64)
    }

    /// Whether its value is text, or bytes of any meaning.
    pub fn is_text(&self) -> bool {
        [BYTE, ASCII, UNDEFINED, UTF_8].contains(&self.kind)
    }
}

/// An EXIF block without the prefix `Exif\0\0`.
pub fn strip_prefix(bytes: &[u8]) -> &[u8] {
    bytes.strip_prefix(PREFIX).unwrap_or(bytes)
}

/// Where the structure of a RAW begins. Minolta has it in the block `TTW`, one of the first.
pub fn start_in_raw(file: &(impl Source + ?Sized)) -> usize {
    let head = file.up_to(0, 519).filter(|head| head.starts_with(b"\0MRM")).unwrap_or_default();
    head.windows(8).position(|block| block.starts_with(b"\0TTW")).map_or(0, |start| start + 8)
}

impl<'a> Tiff<'a> {
    /// The structure with the usual header in `bytes`, which may have the prefix `Exif\0\0`.
    pub fn new(bytes: &'a [u8]) -> Option<Self> {
        Tiff::with_any_header(strip_prefix(bytes)).filter(|tiff| tiff.u16(2) == Some(42))
    }

    /// Its bytes.
    pub fn bytes(&self) -> &'a [u8] {
        self.source
    }

    /// The first 64 bytes of a text.
    pub fn text(&self, entry: &Entry) -> Option<&'a [u8]> {
        let text = self.source.get(self.claimed_range(entry)?).filter(|_| entry.is_text())?;
        Some(&text[..text.len().min(TEXT_BYTES_MAX)])
    }
}

impl<'a, S: Source + ?Sized> Tiff<'a, S> {
    /// Also reads a BigTIFF, and camera RAW that has its own number in place of 42.
    pub fn with_any_header(source: &'a S) -> Option<Self> {
        let tiff = Tiff::without_header(source, &array::<2>(source, 0)?)?;
        Some(Tiff { is_big: tiff.u16(2)? == 43, ..tiff })
    }

    /// Reads a section without a header of its own. `byte_order` is `II` or `MM`, as in a header.
    pub fn without_header(source: &'a S, byte_order: &[u8]) -> Option<Self> {
        matches!(byte_order, b"II" | b"MM").then_some(Tiff {
            source,
            is_little_endian: byte_order == b"II",
            is_big: false,
        })
    }

    /// Reads other bytes in the same way: a changed copy, or a section that is a structure of its own.
    pub fn with_bytes<'b>(&self, source: &'b [u8]) -> Tiff<'b> {
        Tiff { source, is_little_endian: self.is_little_endian, is_big: self.is_big }
    }

    /// Bytes of a position, and of a number of values.
    pub fn position_width(&self) -> usize {
        if self.is_big { 8 } else { 4 }
    }

    fn entry_count_width(&self) -> usize {
        if self.is_big { 8 } else { 2 }
    }

    fn entry_len(&self) -> usize {
        4 + 2 * self.position_width()
    }

    // Directories.

    /// The position of the first directory. If the header is cut off it is `usize::MAX`, where no entries are found.
    pub fn first_ifd(&self) -> usize {
        self.position_at(self.position_width()).unwrap_or(usize::MAX)
    }

    /// The position of the directory that has most fields of EXIF.
    pub fn exif_ifd(&self) -> Option<usize> {
        self.number(&self.find_first(EXIF_IFD)?).map(|position| position as usize)
    }

    /// The position of the directory after the one at `ifd`; 0 if there is none.
    pub fn next_ifd(&self, ifd: usize) -> Option<usize> {
        self.position_at(self.next_ifd_link(ifd)?)
    }

    /// Where the directory at `ifd` has the position of the next directory: behind its entries.
    pub fn next_ifd_link(&self, ifd: usize) -> Option<usize> {
        self.entry_start(ifd, self.entry_count(ifd)?).filter(|link| self.position_at(*link).is_some())
    }

    /// The positions of at most `most` directories, each once: the first, and all to which links and the entries with these tags lead.
    pub fn directories(&self, pointer_tags: &[u16], most: usize) -> Vec<usize> {
        let mut directories = vec![self.first_ifd()];
        let mut visited = 0;
        while let Some(ifd) = directories.get(visited).copied() {
            let pointers = self.entries(ifd).filter(|entry| pointer_tags.contains(&entry.tag));
            for next in self.next_ifd(ifd).into_iter().chain(pointers.flat_map(|entry| self.pointers(&entry)))
            {
                if directories.len() >= most {
                    return directories;
                }
                if next != 0 && !directories.contains(&next) {
                    directories.push(next);
                }
            }
            visited += 1;
        }
        directories
    }

    /// How many entries the directory at `ifd` claims.
    pub fn entry_count(&self, ifd: usize) -> Option<usize> {
        Some(self.unsigned(ifd, self.entry_count_width())?.min(ENTRIES_MAX) as usize)
    }

    fn entry_start(&self, ifd: usize, index: usize) -> Option<usize> {
        ifd.checked_add(self.entry_count_width() + index * self.entry_len())
    }

    /// The entries of the directory at `ifd`, as far as they are there.
    pub fn entries(&self, ifd: usize) -> impl Iterator<Item = Entry> + use<'a, S> {
        let (tiff, head_len) = (*self, 4 + self.position_width());
        (0..tiff.entry_count(ifd).unwrap_or(0)).map_while(move |index| {
            let start = tiff.entry_start(ifd, index)?;
            let bytes = tiff.read(start, tiff.entry_len())?;
            let (tag, kind) = (tiff.decode(&bytes[..2]) as u16, tiff.decode(&bytes[2..4]) as u16);
            Some(Entry { tag, kind, count: tiff.decode(&bytes[4..head_len]), value_field: start + head_len })
        })
    }

    /// The first entry with this tag in the directory at `ifd`.
    pub fn find(&self, ifd: usize, tag: u16) -> Option<Entry> {
        self.entries(ifd).find(|entry| entry.tag == tag)
    }

    /// The same in the first directory.
    pub fn find_first(&self, tag: u16) -> Option<Entry> {
        self.find(self.first_ifd(), tag)
    }

    // Values of entries.

    /// The orientation, 1 to 8. It is 1 if the field is missing or has another value.
    pub fn orientation(&self) -> u8 {
        let value = self.find_first(ORIENTATION).and_then(|entry| self.number(&entry));
        value.filter(|value| (1..=8).contains(value)).unwrap_or(1) as u8
    }

    /// The value of an entry that holds a single SHORT or LONG.
    pub fn number(&self, entry: &Entry) -> Option<u32> {
        match (entry.kind, entry.count) {
            (SHORT, 1) => self.u16(entry.value_field).map(u32::from),
            (LONG, 1) => self.u32(entry.value_field),
            _ => None,
        }
    }

    /// The values of an entry as unsigned numbers, as far as they are there.
    pub fn numbers(&self, entry: &Entry) -> impl Iterator<Item = u64> + use<'a, S> {
        let (tiff, width) = (*self, entry.width());
        self.claimed_range(entry)
            .unwrap_or_default()
            .step_by(width)
            .map_while(move |start| tiff.unsigned(start, width))
    }

    /// At most the first `bytes_max` bytes of the values of an entry.
    pub fn value(&self, entry: &Entry, bytes_max: usize) -> Option<Cow<'a, [u8]>> {
        let range = self.claimed_range(entry)?;
        self.read(range.start, range.len().min(bytes_max))
    }

    /// Where an entry claims to have its values: in itself, or elsewhere, perhaps beyond the end.
    pub fn claimed_range(&self, entry: &Entry) -> Option<Range<usize>> {
        let len = usize::try_from(entry.value_bytes()).ok()?;
        let start = if len <= self.position_width() {
            entry.value_field
        } else {
            self.position_at(entry.value_field)?
        };
        Some(start..start.checked_add(len)?)
    }

    /// The same, but `None` if the entry itself has the values.
    pub fn claimed_value_range(&self, entry: &Entry) -> Option<Range<usize>> {
        self.claimed_range(entry).filter(|range| range.len() > self.position_width())
    }

    /// The same, but also `None` if they lie beyond the end.
    pub fn value_range(&self, entry: &Entry) -> Option<Range<usize>> {
        self.claimed_value_range(entry).filter(|range| range.end as u64 <= self.source.size())
    }

    /// Where an entry points to, whichever type it says that the position has.
    pub fn pointer(&self, entry: &Entry) -> Option<usize> {
        match entry.kind {
            SHORT => self.u16(entry.value_field).map(usize::from),
            _ if entry.width() == 8 => self.position_at(entry.value_field),
            _ => self.u32(entry.value_field).map(|position| position as usize),
        }
    }

    /// The same for an entry that may point to several positions.
    fn pointers(&self, entry: &Entry) -> Vec<usize> {
        match self.value_range(entry) {
            Some(range) if entry.count <= POINTERS_MAX => {
                let starts = (0..entry.count as usize).map(|n| range.start + n * self.position_width());
                starts.map_while(|start| self.position_at(start)).collect()
            }
            _ => self.pointer(entry).into_iter().collect(),
        }
    }

    // Numbers in the byte order of the structure.

    /// The number of 2 bytes at a position.
    pub fn u16(&self, position: usize) -> Option<u16> {
        self.unsigned(position, 2).map(|number| number as u16)
    }

    /// The number of 4 bytes at a position.
    pub fn u32(&self, position: usize) -> Option<u32> {
        self.unsigned(position, 4).map(|number| number as u32)
    }

    /// Fills a field of up to 8 bytes with a number.
    pub fn write(&self, field: &mut [u8], number: u64) {
        field.copy_from_slice(&number.to_le_bytes()[..field.len()]);
        if !self.is_little_endian {
            field.reverse();
        }
    }

    fn position_at(&self, position: usize) -> Option<usize> {
        usize::try_from(self.unsigned(position, self.position_width())?).ok()
    }

    fn unsigned(&self, position: usize, width: usize) -> Option<u64> {
        Some(self.decode(&self.read(position, width)?))
    }

    fn read(&self, start: usize, len: usize) -> Option<Cow<'a, [u8]>> {
        self.source.bytes_at(start as u64..start.checked_add(len)? as u64)
    }

    fn decode(&self, bytes: &[u8]) -> u64 {
        let append = |number: u64, byte: &u8| number << 8 | u64::from(*byte);
        if self.is_little_endian { bytes.iter().rev().fold(0, append) } else { bytes.iter().fold(0, append) }
    }
}
