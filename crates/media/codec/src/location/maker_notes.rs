//! Removes the location from *maker notes*, the part of EXIF that each maker of cameras writes in a format of its own. The
//! formats are known from ExifTool 13. The functions read the original, and change `out`, which begins as a copy of it.
//!
//! Most notes are a directory as in a TIFF: a list of entries, each with a *tag* that says what it is.
//! [`Stripper::strip_maker_notes`] tries in this order:
//! 1. Nikon's format, and those of [`NOTE_FORMATS`]: the values of the tags that tell a location are overwritten.
//! 2. Any other notes are overwritten as a whole if they have words about a location. If they stay and their maker is unknown,
//!    the user is told.
//!
//! Adobe's converter moves the notes into a block of its own when it makes a DNG; [`Stripper::strip_adobe_data`] finds them
//! there.

use containers::boxes::read_number;

use super::{Stripper, readable};
use crate::exif::Exif;

/// Makers whose tags are all known. [`NOTE_FORMATS`] and [`NIKON_TAGS`] have those that tell a location.
const KNOWN_MAKERS: [&str; 27] = [
    "apple", "canon", "casio", "dji", "eastman kodak", "epson", "flir", "fujifilm", "general imaging",
    "google", "hasselblad", "hewlett-packard", "jvc", "kodak", "konica", "kyocera", "leica", "minolta",
    "nikon", "olympus", "om digital", "panasonic", "pentax", "ricoh", "samsung", "sigma", "sony",
];

/// A format of notes that are a TIFF directory with a location in it.
struct NoteFormat {
    /// The beginning of the maker's name, in lower case; empty for any maker.
    maker: &'static str,
    /// The first bytes of the notes; empty if they may have any.
    head: &'static [u8],
    /// Where the directory begins in the notes.
    directory: usize,
    /// Tags of the entries that tell the location.
    tags: &'static [u16],
}

/// Location, country, state, city and landmark (0x67 to 0x6f), and further tags that the same cameras write.
const PANASONIC_TAGS: &[u16] = &[0x67, 0x69, 0x6b, 0x6d, 0x6f, 0x80, 0x81, 0x82, 0x83, 0x84];
const NOTE_FORMATS: [NoteFormat; 3] = [
    NoteFormat { maker: "", head: b"Panasonic\0", directory: 12, tags: PANASONIC_TAGS },
    NoteFormat { maker: "", head: b"LEICA CAMERA AG\0", directory: 18, tags: PANASONIC_TAGS },
    NoteFormat { maker: "samsung", head: b"", directory: 0, tags: &[0x2f, 0x30, 0x31, 0x32, 0x33, 0x34] },
];
/// The beginning of Nikon's notes. A TIFF structure of their own follows it, with a location and an altitude.
const NIKON_HEAD: &[u8] = b"Nikon\0\x02";
/// Where that structure begins in the notes.
const NIKON_TIFF_START: usize = 10;
const NIKON_TAGS: [u16; 2] = [0x39, 0xc3];
/// The beginning of the private data that Adobe's converter puts into a DNG. Blocks follow: their kind (4 bytes), the length of
/// their content (4 bytes, big-endian), and the content, padded to an even length.
pub(super) const ADOBE_HEAD: &[u8] = b"Adobe\0";
/// Kinds of these blocks without a location: data of Canon, Sony and Fujifilm about the sensor.
const PLAIN_ADOBE_BLOCKS: [&[u8]; 3] = [b"CRW ", b"SR2 ", b"RAF "];
/// Where the notes of the camera may begin in their block. Before them stand their byte order (2 bytes) and their position in the
/// original file (4). If that was a JPEG, Camera Raw also copies the 12 bytes before the notes.
const ADOBE_NOTES_STARTS: [usize; 2] = [6, 18];

impl Stripper {
    /// Strips the notes of a camera. In known formats the location is overwritten, and nothing moves. `original_start` is where the
    /// notes began in the camera's file, in bytes from the TIFF header of its EXIF.
    pub(super) fn strip_maker_notes(
        &mut self,
        notes: &Exif<'_>,
        original_start: usize,
        maker: &[u8],
        out: &mut [u8],
    ) {
        let bytes = notes.bytes();
        let maker = readable(maker);
        let lower_maker = maker.to_ascii_lowercase();
        let is_nikon = bytes.starts_with(NIKON_HEAD);
        if is_nikon
            && let Some(tiff) = bytes.get(NIKON_TIFF_START..).and_then(Exif::new)
            && has_entries(&tiff, tiff.first_ifd())
        {
            // Nikon's offsets count from the beginning of `tiff`.
            let notes_start = 0;
            let tiff_out = &mut out[NIKON_TIFF_START..];
            wipe_values(&tiff, tiff.first_ifd(), &NIKON_TAGS, notes_start, tiff_out);
            return;
        }
        let is_format =
            |format: &&NoteFormat| lower_maker.starts_with(format.maker) && bytes.starts_with(format.head);
        let format = NOTE_FORMATS.iter().find(is_format);
        if let Some(format) = format {
            // Some cameras count the offsets of values from the beginning of the EXIF block, so that the notes begin at
            // `original_start`; others count from the notes, which then begin at 0. With the right choice all values lie within
            // them.
            let fits = |notes_start: usize| {
                let entries = notes.entries(format.directory);
                // Values of up to 4 bytes stand in their entry and have no offset, so they are left out.
                let mut values = entries.filter_map(|entry| notes.claimed_value_range(&entry));
                values.all(|value| value.start >= notes_start && value.end - notes_start <= bytes.len())
            };
            if has_entries(notes, format.directory)
                && let Some(notes_start) = [original_start, 0].into_iter().find(|start| fits(*start))
            {
                wipe_values(notes, format.directory, format.tags, notes_start, out);
                return;
            }
        }
        // Notes in one of these formats that got here could not be read, so they count as unknown.
        let is_unread = is_nikon || format.is_some();
        let is_known = !is_unread && KNOWN_MAKERS.iter().any(|known| lower_maker.starts_with(known));
        let name = match maker.is_empty() {
            true => "notes of the camera".to_owned(),
            false => format!("notes of the camera ({maker})"),
        };
        let name_to_report = if is_known { None } else { Some(name) };
        self.strip_unknown(bytes, out, name_to_report);
    }

    /// Strips the private data of Adobe's converter, which has the notes of the camera and other data of the original file.
    pub(super) fn strip_adobe_data(&mut self, data: &[u8], maker: &[u8], out: &mut [u8]) {
        let mut start = ADOBE_HEAD.len();
        while let Some(len) = read_number(data, start + 4, 4) {
            let kind = &data[start..start + 4];
            let content_start = start + 8;
            // The last block may be cut off.
            let content_end = content_start.saturating_add(len as usize).min(data.len());
            let (block, block_out) =
                (&data[content_start..content_end], &mut out[content_start..content_end]);
            let notes = if kind == b"MakN" { notes_in_adobe_block(block) } else { None };
            if let Some((notes, original_start)) = notes {
                let notes_out = &mut block_out[block.len() - notes.bytes().len()..];
                self.strip_maker_notes(&notes, original_start, maker, notes_out);
            } else {
                let name = format!("data of Adobe's converter ({})", readable(kind));
                self.strip_unknown(block, block_out, (!PLAIN_ADOBE_BLOCKS.contains(&kind)).then_some(name));
            }
            start = content_end.next_multiple_of(2);
        }
    }
}

/// The notes of the camera in a block of Adobe's converter, and where they began in the original file.
fn notes_in_adobe_block(block: &[u8]) -> Option<(Exif<'_>, usize)> {
    let original_start = read_number(block, 2, 4)? as usize;
    let has_head = |start: &usize| {
        let notes = block.get(*start..).unwrap_or_default();
        let mut heads = NOTE_FORMATS.iter().map(|format| format.head).chain([NIKON_HEAD]);
        heads.any(|head| !head.is_empty() && notes.starts_with(head))
    };
    let start = ADOBE_NOTES_STARTS.into_iter().find(has_head).unwrap_or(ADOBE_NOTES_STARTS[0]);
    Some((Exif::without_header(block.get(start..)?, &block[..2])?, original_start))
}

/// Whether there is a directory. Where it cannot be read, it has no entries.
fn has_entries(notes: &Exif<'_>, directory: usize) -> bool {
    notes.entries(directory).next().is_some()
}

/// Overwrites the values of some tags of a directory in maker notes. `notes_start` is subtracted from the offsets of the
/// values, to get positions within the notes.
fn wipe_values(notes: &Exif<'_>, directory: usize, tags: &[u16], notes_start: usize, out: &mut [u8]) {
    for entry in notes.entries(directory).filter(|entry| tags.contains(&entry.tag)) {
        let value = match notes.claimed_value_range(&entry) {
            Some(value) => value.start.saturating_sub(notes_start)..value.end.saturating_sub(notes_start),
            // The value has at most 4 bytes, and stands in the entry itself.
            None => entry.value_field..entry.value_field + 4,
        };
        if let Some(value) = out.get_mut(value) {
            value.fill(0);
        }
    }
}
