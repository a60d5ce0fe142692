//! Finds where a file names its photographer or its camera's owner, outside XMP and IPTC. `mask` overwrites those places.

use std::ops::Range;

use containers::Source;
use containers::quicktime::{keyed_value, named_text};
use containers::tiff::{self, Entry, Tiff};

/// `Artist` and the author of Windows are in the first directory of EXIF, and `CameraOwnerName` is in the one with most fields.
const ARTIST: u16 = 0x013b;
const WINDOWS_AUTHOR: u16 = 0x9c9d;
const CAMERA_OWNER: u16 = 0xa430;
const MAKER_NOTE: u16 = 0x927c;

/// Canon's `OwnerName`.
const CANON_TAGS: [u16; 1] = [0x0009];
/// Panasonic's `FaceRecInfo`, which has the names of the faces that the camera knows, and its two fields `BabyName`.
const PANASONIC_TAGS: [u16; 3] = [0x0061, 0x0066, 0x0080];
const PANASONIC_HEAD: &[u8] = b"Panasonic\0\0\0";

/// So much of a maker's notes is searched for names. Only pictures make them longer.
const NOTE_BYTES_MAX: usize = 256 << 10;
/// A shorter name could stand in the notes by chance.
const NAME_BYTES_MIN: usize = 4;
const NAME_BYTES_MAX: usize = 128;

/// The keywords of a PNG's texts. ImageMagick writes the fields of EXIF as texts too, with a prefix.
const PNG_KEYWORDS: [&str; 7] =
    ["Author", "Artist", "Creator", "XPAuthor", "WinXP-Author", "OwnerName", "CameraOwnerName"];

/// The keys and the four letters under which the index of a film has such a name.
const FILM_KEYS: [&str; 6] = ["author", "artist", "album_artist", "director", "producer", "performer"];
const FILM_NAMES: [&[u8; 4]; 9] =
    [b"\xa9ART", b"aART", b"\xa9aut", b"auth", b"perf", b"\xa9prf", b"\xa9dir", b"\xa9prd", b"\xa9wrt"];

pub(crate) fn is_png_keyword(keyword: &[u8]) -> bool {
    let without_prefix = keyword.rsplit(|byte| *byte == b':').next().unwrap_or(keyword);
    PNG_KEYWORDS.iter().any(|known| known.as_bytes().eq_ignore_ascii_case(without_prefix))
}

pub(crate) fn is_in_film_index(index: &[u8]) -> bool {
    // ffmpeg writes keys without Apple's prefix.
    let keys = FILM_KEYS.iter().flat_map(|key| [format!("com.apple.quicktime.{key}"), (*key).to_owned()]);
    let keyed = keys.filter_map(|key| keyed_value(index, key.as_bytes()));
    let named = FILM_NAMES.iter().filter_map(|name| named_text(index, name));

    keyed.chain(named).any(|text| text.iter().any(|byte| !matches!(byte, 0 | b' ')))
}

/// The ranges of an EXIF block that have such names. They may lie beyond its end.
pub(crate) fn in_exif(block: &dyn Source) -> Vec<Range<usize>> {
    let Some(exif) = Tiff::with_any_header(block) else { return Vec::new() };
    let in_exif_directory = |tag: u16| exif.find(exif.exif_ifd()?, tag);

    // Canon's CR3 has each directory in a block of its own, so the owner may be in the first one too.
    let in_first_directory = [ARTIST, WINDOWS_AUTHOR, CAMERA_OWNER].map(|tag| exif.find_first(tag));
    let mut entries: Vec<Entry> = in_first_directory.into_iter().flatten().collect();
    entries.extend(in_exif_directory(CAMERA_OWNER));

    let mut ranges = Vec::new();
    if let Some(note) = in_exif_directory(MAKER_NOTE) {
        entries.extend(entries_in_note(&exif, &note).unwrap_or_default());
        ranges.extend(repetitions_in_note(&exif, &note, &entries).unwrap_or_default());
    }

    // A name of up to three letters lies in the entry itself, and is claimed like any other.
    ranges.extend(entries.iter().filter_map(|entry| exif.claimed_range(entry)));
    ranges
}

/// The same for the block of a CR3 that has nothing but Canon's notes.
pub(crate) fn in_canon_notes(block: &dyn Source) -> Vec<Range<usize>> {
    let Some(notes) = Tiff::with_any_header(block) else { return Vec::new() };
    let entries = CANON_TAGS.iter().filter_map(|tag| notes.find_first(*tag));

    entries.filter_map(|entry| notes.claimed_range(&entry)).collect()
}

/// The notes of these two makers are a directory, whose positions count from the beginning of the EXIF.
fn entries_in_note<S: Source + ?Sized>(exif: &Tiff<'_, S>, note: &Entry) -> Option<Vec<Entry>> {
    let start = exif.claimed_range(note)?.start;
    let is_canon = || {
        let maker = exif.find_first(tiff::MAKE).and_then(|entry| exif.value(&entry, 5));
        maker.is_some_and(|maker| maker[..] == b"Canon"[..])
    };

    let (directory, tags) = if exif.value(note, PANASONIC_HEAD.len())?[..] == *PANASONIC_HEAD {
        (start + PANASONIC_HEAD.len(), &PANASONIC_TAGS[..])
    } else if is_canon() {
        (start, &CANON_TAGS[..])
    } else {
        return None;
    };

    // A program that has moved the notes may have left their positions wrong. They must not lead into the picture.
    let note_range = exif.claimed_range(note)?;
    let is_within_note = |entry: &Entry| {
        let range = exif.claimed_range(entry);
        range.is_some_and(|range| range.start >= note_range.start && range.end <= note_range.end)
    };
    Some(tags.iter().filter_map(|tag| exif.find(directory, *tag)).filter(is_within_note).collect())
}

/// Cameras repeat these names in their notes, whose form only the maker knows. So the names themselves are searched for.
fn repetitions_in_note<S: Source + ?Sized>(
    exif: &Tiff<'_, S>,
    note: &Entry,
    entries: &[Entry],
) -> Option<Vec<Range<usize>>> {
    let mut names = Vec::new();
    for entry in entries.iter().filter(|entry| entry.kind == tiff::ASCII) {
        let value = exif.value(entry, NAME_BYTES_MAX).unwrap_or_default();
        let name = value.split(|byte| *byte == 0).next().unwrap_or_default().trim_ascii();
        if name.len() >= NAME_BYTES_MIN {
            names.push(name.to_vec());
        }
    }
    if names.is_empty() {
        return None;
    }

    let start = exif.claimed_range(note)?.start;
    let bytes = exif.value(note, NOTE_BYTES_MAX)?;

    let mut ranges = Vec::new();
    for name in names {
        let mut from = 0;
        while let Some(distance) = bytes[from..].windows(name.len()).position(|window| *window == name[..]) {
            from += distance + name.len();
            ranges.push(start + from - name.len()..start + from);
        }
    }
    Some(ranges)
}
