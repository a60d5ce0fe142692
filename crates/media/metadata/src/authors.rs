//! Finds where a file names its photographer or its camera's owner, outside XMP and IPTC. `mask` overwrites those places.

use std::ops::Range;

use containers::tiff::{self, Entry, Tiff};
use containers::{Source, quicktime};

use crate::credits::{ARTIST, WINDOWS_AUTHOR};

/// `Artist` and the author of Windows are in the first directory of EXIF, and `CameraOwnerName` is in the one with most fields.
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
    quicktime::texts(index, &FILM_KEYS, &FILM_NAMES)
        .iter()
        .any(|text| text.iter().any(|byte| !matches!(byte, 0 | b' ')))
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

#[cfg(test)]
mod tests {
    use containers::boxes::make_box;

    use crate::NameMask;

    /// A little-endian directory of entries with a tag, a type, a count and a value or position.
    fn directory(entries: &[(u16, u16, u32, u32)]) -> Vec<u8> {
        let mut bytes = (entries.len() as u16).to_le_bytes().to_vec();
        for (tag, kind, count, value) in entries {
            bytes.extend([tag.to_le_bytes(), kind.to_le_bytes()].concat());
            bytes.extend([count.to_le_bytes(), value.to_le_bytes()].concat());
        }
        bytes.extend([0; 4]);
        bytes
    }

    /// Canon's EXIF with the owner in a field of the notes, and once more in their private data.
    fn canon_exif() -> Vec<u8> {
        let first = directory(&[(0x010f, 2, 6, 38), (0x8769, 4, 1, 44)]);
        let second = directory(&[(0x927c, 7, 39, 62)]);
        let notes = directory(&[(0x0009, 2, 8, 80)]);
        [&b"II*\0\x08\0\0\0"[..], &first, b"Canon\0", &second, &notes, b"Grandma\0", b"lensGrandma\0\0"]
            .concat()
    }

    fn png_chunk(kind: &[u8; 4], content: &[u8]) -> Vec<u8> {
        let checked = [&kind[..], content].concat();
        [&(content.len() as u32).to_be_bytes()[..], &checked, &crc32fast::hash(&checked).to_be_bytes()]
            .concat()
    }

    fn masked(file: &[u8]) -> Vec<u8> {
        let fetch = |start: u64, len: usize| Ok(file[start as usize..][..len].to_vec());
        let mut masked = file.to_vec();
        NameMask::of(file.len() as u64, fetch).unwrap().apply(0, &mut masked);
        masked
    }

    fn has(bytes: &[u8], text: &str) -> bool {
        bytes.windows(text.len()).any(|window| window == text.as_bytes())
    }

    #[test]
    fn the_owner_goes_from_a_makers_notes_and_the_rest_stays() {
        let tiff = masked(&canon_exif());
        assert!(!has(&tiff, "Grandma") && has(&tiff, "lens") && has(&tiff, "Canon"));

        // The chunk keeps its kind, and gets a right checksum.
        let png = |exif: &[u8]| [&b"\x89PNG\r\n\x1a\n"[..], &png_chunk(b"eXIf", exif)].concat();
        assert_eq!(masked(&png(&canon_exif())), png(&tiff));
    }

    #[test]
    fn a_png_loses_only_the_texts_that_name_its_author() {
        let texts: [&[u8]; 3] = [b"Author\0Grandma", b"exif:Artist\0Grandma", b"Title\0Birthday"];
        let chunks = texts.map(|text| png_chunk(b"tEXt", text)).concat();

        let png = masked(&[&b"\x89PNG\r\n\x1a\n"[..], &chunks].concat());
        assert!(!has(&png, "Grandma") && has(&png, "Birthday"));
    }

    #[test]
    fn a_film_loses_its_author_also_if_it_has_no_keywords() {
        let film = |name: &[u8; 4]| {
            let index = make_box(b"udta", &make_box(name, b"\0\x07\0\0Grandma"));
            [make_box(b"ftyp", b"qt  \0\0\0\0"), make_box(b"moov", &index)].concat()
        };

        assert!(!has(&masked(&film(b"\xa9ART")), "Grandma"));
        assert_eq!(masked(&film(b"\xa9nam")), film(b"\xa9nam"));
    }

    #[test]
    fn the_owner_goes_from_the_boxes_of_a_cr3() {
        let block =
            |tag: u16| [&b"II*\0\x08\0\0\0"[..], &directory(&[(tag, 2, 8, 26)]), b"Grandma\0"].concat();
        let canon =
            [vec![0; 16], make_box(b"CMT2", &block(0xa430)), make_box(b"CMT3", &block(0x0009))].concat();
        let file =
            [make_box(b"ftyp", b"crx \0\0\0\0"), make_box(b"moov", &make_box(b"uuid", &canon))].concat();

        assert!(!has(&masked(&file), "Grandma"));
    }
}
