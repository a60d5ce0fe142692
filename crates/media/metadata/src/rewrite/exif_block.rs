//! Changes the fields of an EXIF block in memory.
//!
//! A maker's notes point into the block by positions, so nothing in it may move. A directory that grows is written anew at the end.

use std::collections::BTreeMap;

use containers::tiff::{self, Entry, Tiff};

use super::second_pictures::{INTEROPERABILITY_IFD, is_harmless};

const RATIONAL: u16 = 5;
const EMPTY_BLOCK: &[u8] = b"MM\0*\0\0\0\x08\0\0\0\0\0\0";
const HEADER_BYTES: usize = 8;
/// The longest value that a compact copy keeps. In a damaged block, thousands of entries may claim the same long value.
const COMPACT_VALUE_BYTES_MAX: usize = 2048;
/// The length of a date, with the zero that ends it.
const DATE_BYTES: usize = 20;

pub(super) enum Value<'a> {
    Short(u16),
    Long(u32),
    /// Each with its numerator and its denominator.
    Fractions(&'a [(u32, u32)]),
    Text(&'a str),
    /// Values of any type, already in the block's byte order.
    Encoded {
        kind: u16,
        count: usize,
        bytes: &'a [u8],
    },
    /// The field is removed.
    Absent,
}

/// The standard directories of EXIF.
#[derive(Clone, Copy)]
pub(super) enum Directory {
    First,
    /// It has most fields, among them the dates.
    Main,
    Gps,
    Interoperability,
}

impl Directory {
    /// The directory that points to this one, and the tag of that pointer.
    fn parent(self) -> Option<(Directory, u16)> {
        match self {
            Directory::First => None,
            Directory::Main => Some((Directory::First, tiff::EXIF_IFD)),
            Directory::Gps => Some((Directory::First, tiff::GPS_IFD)),
            Directory::Interoperability => Some((Directory::Main, INTEROPERABILITY_IFD)),
        }
    }

    /// `None` if the block lacks it. A damaged pointer to the header or to the parent counts as missing.
    fn position(self, exif: Tiff<'_>) -> Option<usize> {
        let Some((parent, tag)) = self.parent() else { return Some(exif.first_ifd()) };
        let parent_position = parent.position(exif)?;
        let position = exif.pointer(&exif.find(parent_position, tag)?)?;

        let is_possible = (HEADER_BYTES..exif.bytes().len()).contains(&position);
        (is_possible && position != parent_position).then_some(position)
    }

    fn entries(self, exif: Tiff<'_>) -> Vec<Entry> {
        self.position(exif).map(|position| exif.entries(position).collect()).unwrap_or_default()
    }
}

/// An EXIF block without its prefix.
pub(super) struct ExifBlock(Vec<u8>);

impl ExifBlock {
    /// A copy of `old`, or an empty block if that is missing or unreadable.
    pub(super) fn new(old: Option<&[u8]>) -> ExifBlock {
        let readable = old.and_then(Tiff::new).filter(|exif| exif.bytes().len() >= HEADER_BYTES);
        ExifBlock(readable.map_or(EMPTY_BLOCK, |exif| exif.bytes()).to_vec())
    }

    pub(super) fn into_bytes(self) -> Vec<u8> {
        self.0
    }

    pub(super) fn has(&self, directory: Directory) -> bool {
        Tiff::new(&self.0).and_then(|exif| directory.position(exif)).is_some()
    }

    /// Sets fields in a directory, which is created if it is missing. `None` if the block is too damaged.
    pub(super) fn set(&mut self, directory: Directory, fields: &[(u16, Value<'_>)]) -> Option<()> {
        let before = self.0.clone();
        let exif = Tiff::new(&before)?;
        let old_entries = directory.entries(exif);

        let mut new_entries = BTreeMap::new();
        let mut removed_tags = Vec::new();
        for (tag, value) in fields {
            let old = old_entries.iter().find(|old| old.tag == *tag);

            // An old date or time zone would stay readable. A longer text may be a damaged one that claims other fields' bytes.
            let old_text = old.filter(|old| old.kind == tiff::ASCII).and_then(|old| exif.value_range(old));
            if let Some(range) =
                old_text.filter(|range| range.start >= HEADER_BYTES && range.len() <= DATE_BYTES)
            {
                self.0[range].fill(0);
            }

            match (self.make_entry(exif, *tag, value), old) {
                (Some(entry), Some(old)) => self.0[entry_range(old)].copy_from_slice(&entry),
                (Some(entry), None) => _ = new_entries.insert(*tag, entry),
                (None, Some(_)) => removed_tags.push(*tag),
                (None, None) => {}
            }
        }
        if new_entries.is_empty() && removed_tags.is_empty() {
            return Some(());
        }

        for old in old_entries.iter().filter(|old| !removed_tags.contains(&old.tag)) {
            new_entries.insert(old.tag, self.0[entry_range(old)].to_vec());
        }
        let next_directory = directory.position(exif).and_then(|position| exif.next_ifd(position));

        let mut bytes = number(exif, new_entries.len(), 2);
        bytes.extend(new_entries.into_values().flatten());
        bytes.extend(number(exif, next_directory.unwrap_or(0), 4));
        let position = self.append(&bytes);

        match directory.parent() {
            Some((parent, tag)) => self.set(parent, &[(tag, Value::Long(u32::try_from(position).ok()?))]),
            None => {
                exif.write(&mut self.0[4..HEADER_BYTES], position as u64);
                Some(())
            }
        }
    }

    /// Overwrites a directory and its values with zeros, which leaves it empty.
    pub(super) fn clear(&mut self, directory: Directory) -> Option<()> {
        let before = self.0.clone();
        let exif = Tiff::new(&before)?;
        let Some(position) = directory.position(exif) else { return Some(()) };

        // In a damaged block all entries may claim the same long value.
        let mut bytes_left = before.len();
        for entry in exif.entries(position) {
            let values = exif.value_range(&entry);
            if let Some(range) =
                values.filter(|range| range.start >= HEADER_BYTES && range.len() <= bytes_left)
            {
                bytes_left -= range.len();
                self.0[range].fill(0);
            }
            self.0[entry_range(&entry)].fill(0);
        }

        self.0.get_mut(position..position + 2)?.fill(0);
        Some(())
    }

    /// A copy with only the short fields of the standard directories. It lacks the thumbnail and the maker's notes.
    pub(super) fn compact_copy(&self) -> Option<ExifBlock> {
        const POINTER_TAGS: [u16; 3] = [tiff::EXIF_IFD, tiff::GPS_IFD, INTEROPERABILITY_IFD];
        let exif = Tiff::new(&self.0)?;

        // The values are copied as they are, so the copy needs the same byte order. Its first directory is empty.
        let mut copy = ExifBlock([&self.0[..4], &number(exif, HEADER_BYTES, 4), &[0; 6]].concat());

        for directory in [Directory::First, Directory::Main, Directory::Gps, Directory::Interoperability] {
            let mut fields = Vec::new();
            for entry in directory.entries(exif) {
                let Some(bytes) = exif.claimed_range(&entry).and_then(|range| self.0.get(range)) else {
                    continue;
                };
                let is_short = bytes.len() <= COMPACT_VALUE_BYTES_MAX;
                if is_short && !POINTER_TAGS.contains(&entry.tag) && is_harmless(&entry, bytes) {
                    let value = Value::Encoded { kind: entry.kind, count: entry.count as usize, bytes };
                    fields.push((entry.tag, value));
                }
            }
            copy.set(directory, &fields)?;
        }
        Some(copy)
    }

    /// The twelve bytes of an entry. A value that does not fit into them is appended to the block. `None` for [`Value::Absent`].
    fn make_entry(&mut self, exif: Tiff<'_>, tag: u16, value: &Value<'_>) -> Option<Vec<u8>> {
        let long = |value: u32| number(exif, value as usize, 4);
        let (kind, count, mut bytes) = match *value {
            Value::Short(short) => (tiff::SHORT, 1, number(exif, short.into(), 2)),
            Value::Long(value) => (tiff::LONG, 1, long(value)),
            Value::Fractions(fractions) => {
                let numbers = fractions.iter().flat_map(|(above, below)| [*above, *below]);
                (RATIONAL, fractions.len(), numbers.flat_map(long).collect())
            }
            Value::Text(text) => (tiff::ASCII, text.len() + 1, [text.as_bytes(), &[0]].concat()),
            Value::Encoded { kind, count, bytes } => (kind, count, bytes.to_vec()),
            Value::Absent => return None,
        };

        if bytes.len() > 4 {
            bytes = number(exif, self.append(&bytes), 4);
        }
        bytes.resize(4, 0);

        Some(
            [number(exif, tag.into(), 2), number(exif, kind.into(), 2), number(exif, count, 4), bytes]
                .concat(),
        )
    }

    /// Returns where the bytes begin, which is at an even position.
    fn append(&mut self, bytes: &[u8]) -> usize {
        let position = self.0.len().next_multiple_of(2);
        self.0.resize(position, 0);
        self.0.extend(bytes);
        position
    }
}

fn entry_range(entry: &Entry) -> std::ops::Range<usize> {
    entry.value_field - 8..entry.value_field + 4
}

/// A number of `width` bytes in the byte order of `exif`.
fn number(exif: Tiff<'_>, value: usize, width: usize) -> Vec<u8> {
    let mut bytes = vec![0; width];
    exif.write(&mut bytes, value as u64);
    bytes
}
