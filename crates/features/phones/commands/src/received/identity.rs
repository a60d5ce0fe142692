//! Finds out under which hashes an album may know a file that a connection has sent. All functions block.

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::ops::Range;
use std::path::Path;

use containers::boxes::find_in;
use containers::tiff::{self, Tiff};
use containers::{Budget, Pieces, Source as _};

use commands_core::prelude::*;

/// Largest photo that is read into memory for a comparison.
const PHOTO_BYTES_MAX: u64 = 128 << 20;
/// The last tag of GPS that Android is taken to overwrite, and the last one of latitude, longitude and altitude.
const LAST_HIDDEN_TAGS: [u16; 3] = [u16::MAX, 0x1e, 0x06];
/// What the versions of Android write over the kind of the box that has a film's place.
const HIDDEN_KINDS: [&[u8; 4]; 2] = [b"free", b"\0\0\0\0"];

fn hash_of(bytes: &[u8]) -> BlobHash {
    BlobHash(*blake3::hash(bytes).as_bytes())
}

fn read_photo(path: &Path) -> Option<Vec<u8>> {
    let size = path.metadata().ok()?.len();
    if size <= PHOTO_BYTES_MAX { fs::read(path).ok() } else { None }
}

pub(crate) fn own_hash(path: &Path) -> Option<BlobHash> {
    let mut hasher = blake3::Hasher::new();
    hasher.update_reader(File::open(path).ok()?).ok()?;
    Some(BlobHash(*hasher.finalize().as_bytes()))
}

/// The hash that a photo has in an album if `strip_gps` has changed it.
pub(crate) fn stripped_hash(path: &Path, node: &Handle) -> Option<BlobHash> {
    let stripped = codec::strip_location(&read_photo(path)?, &node.decoder.limits().codec).ok()?;
    stripped.bytes.as_deref().map(hash_of)
}

/// The hashes that a photo or film may have had while Android hid its place. Android writes zeros over the place, and leaves all
/// other bytes as they are.
pub(super) fn hashes_with_hidden_place(path: &Path) -> Vec<BlobHash> {
    match place_of_film(path) {
        Some(place) => hashes_of_hidden_film(path, place).unwrap_or_default(),
        None => hashes_of_hidden_photo(path),
    }
}

/// Where the content of the box is into which Android's cameras write the place of a film.
fn place_of_film(path: &Path) -> Option<Range<u64>> {
    let film = Pieces::of_file(File::open(path).ok()?, Budget::METADATA).ok()?;
    let index = find_in(&film, 0..film.size(), b"moov")?;
    let user_data = find_in(&film, index, b"udta")?;

    find_in(&film, user_data, b"\xa9xyz")
}

/// A film may have gigabytes, so it is not read into memory. What lies before its place is read only once.
fn hashes_of_hidden_film(path: &Path, place: Range<u64>) -> io::Result<Vec<BlobHash>> {
    let mut film = File::open(path)?;

    // The four letters of the box's kind stand before its content.
    let mut beginning = blake3::Hasher::new();
    beginning.update_reader((&film).take(place.start - 4))?;

    let mut hashes = Vec::new();
    for kind in HIDDEN_KINDS {
        let mut hasher = beginning.clone();
        hasher.update(kind);
        hasher.update_reader(io::repeat(0).take(place.end - place.start))?;

        film.seek(SeekFrom::Start(place.end))?;
        hasher.update_reader(&film)?;
        hashes.push(BlobHash(*hasher.finalize().as_bytes()));
    }
    Ok(hashes)
}

/// In a photo the zeros take the place of the values of the GPS fields.
fn hashes_of_hidden_photo(path: &Path) -> Vec<BlobHash> {
    let Some(photo) = read_photo(path) else { return Vec::new() };
    let Some(values) = gps_values(&photo) else { return Vec::new() };

    let mut hashes = Vec::new();
    for last_tag in LAST_HIDDEN_TAGS {
        let mut hidden = photo.clone();
        for (_, range) in values.iter().filter(|(tag, _)| *tag <= last_tag) {
            if let Some(bytes) = hidden.get_mut(range.clone()) {
                bytes.fill(0);
            }
        }
        hashes.push(hash_of(&hidden));
    }
    hashes
}

/// The tag of each GPS field, and where its values are in the file.
fn gps_values(photo: &[u8]) -> Option<Vec<(u16, Range<usize>)>> {
    // JPEG and HEIC have the same mark before their EXIF. A DNG is such a structure itself.
    let is_mark = |bytes: &[u8]| bytes == b"Exif\0\0II" || bytes == b"Exif\0\0MM";
    let start = match Tiff::new(photo) {
        Some(_) => 0,
        None => photo.windows(8).position(is_mark)? + 6,
    };

    let exif = Tiff::new(&photo[start..])?;
    let directory = exif.pointer(&exif.find_first(tiff::GPS_IFD)?)?;
    let mut values = Vec::new();
    for entry in exif.entries(directory) {
        let range = exif.claimed_range(&entry)?;
        values.push((entry.tag, start.checked_add(range.start)?..start.checked_add(range.end)?));
    }
    Some(values)
}
