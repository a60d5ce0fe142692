//! Takes every second picture out of the file of an edit, since it would show the photo as it was before.
//!
//! Cameras keep previews in notes whose form only their maker knows, and in parts of EXIF to which no standard field points. Not all
//! of them are JPEGs. So pictures are not searched for: what is known to be text or a few numbers stays, and the rest is overwritten.
//! The file keeps its length. It was written by our own encoders, which pass on unknown data only in EXIF and XMP.

use std::collections::BTreeSet;

use containers::blocks::Container;
use containers::tiff::{self, Entry, Tiff};
use containers::{Source, jpeg, png, webp, xmp};

use super::png_chunk;

pub(super) const INTEROPERABILITY_IFD: u16 = 0xa005;
/// The maker's notes, and the fields that point to pictures: strips, tiles, further directories, a JPEG.
const PICTURE_TAGS: [u16; 8] = [0x927c, 0x0111, 0x0117, 0x0144, 0x0145, 0x014a, 0x0201, 0x0202];
/// Texts that are stored as bytes: the user's comment, and the five fields of Windows.
const TEXT_TAGS: [u16; 6] = [0x9286, 0x9c9b, 0x9c9c, 0x9c9d, 0x9c9e, 0x9c9f];
/// The types of ASCII and of UTF-8.
const TEXT_TYPES: [u16; 2] = [tiff::ASCII, 129];
/// No picture in which anything can be recognised fits into so many bytes.
const HARMLESS_BYTES_MAX: usize = 256;
/// No word is as long as a line of Base64.
const ENCODED_LINE_MIN: usize = 60;
const JPEG_START: [u8; 3] = [0xff, 0xd8, 0xff];

/// Overwrites the second pictures in the file of an edit.
pub fn wipe_second_pictures(file: &mut [u8]) {
    let covers = covers(&*file);
    overwrite(file, covers);
}

/// Writes each of these runs of bytes at its position.
pub(super) fn overwrite(file: &mut [u8], runs: Vec<(u64, Vec<u8>)>) {
    for (start, run) in runs {
        for (old, new) in file.iter_mut().skip(start as usize).zip(run) {
            *old = new;
        }
    }
}

/// The bytes that take the place of a file's EXIF and XMP, each with their position.
pub(crate) fn covers(file: &(impl Source + ?Sized)) -> Vec<(u64, Vec<u8>)> {
    replacements(file, &clean_exif, &clean_xmp)
}

/// What these two functions make of a file's EXIF and XMP, each with its position. Both must keep the length.
pub(super) fn replacements(
    file: &(impl Source + ?Sized),
    clean_exif: &dyn Fn(&[u8]) -> Vec<u8>,
    clean_xmp: &dyn Fn(&[u8]) -> Vec<u8>,
) -> Vec<(u64, Vec<u8>)> {
    match Container::of(file) {
        Some(Container::Jpeg(start)) => {
            let cover = |segment: jpeg::Segment| {
                let body = file.bytes_at(segment.body.clone())?;
                let clean = match body.strip_prefix(jpeg::XMP_HEAD) {
                    Some(packet) => [jpeg::XMP_HEAD, &clean_xmp(packet)].concat(),
                    None => clean_exif(&body),
                };
                Some((segment.body.start, clean))
            };
            jpeg::headers(file, start)
                .filter(|segment| segment.marker == jpeg::APP1)
                .filter_map(cover)
                .collect()
        }
        Some(Container::Png) => {
            let cover = |chunk: containers::Part| {
                let clean = match &chunk.kind {
                    b"eXIf" => clean_exif(&file.bytes_at(chunk.body)?),
                    b"iTXt" => {
                        // Five zeros follow the keyword of a text that is not compressed and names no language.
                        let body =
                            file.bytes_at(chunk.body).filter(|body| body.starts_with(png::XMP_KEYWORD))?;
                        let (head, packet) = body.split_at_checked(png::XMP_KEYWORD.len() + 5)?;
                        [head, &clean_xmp(packet)].concat()
                    }
                    _ => return None,
                };
                Some((chunk.start, png_chunk(&chunk.kind, &clean)))
            };
            png::headers(file).filter_map(cover).collect()
        }
        Some(Container::Webp) => {
            let cover = |chunk: containers::Part| match &chunk.kind {
                b"EXIF" => Some((chunk.body.start, clean_exif(&file.bytes_at(chunk.body)?))),
                b"XMP " => Some((chunk.body.start, clean_xmp(&file.bytes_at(chunk.body)?))),
                _ => None,
            };
            // Our clips have no metadata, and a walk over their frames would read the whole file.
            webp::chunks(file, webp::CHUNKS_START)
                .take_while(|chunk| chunk.kind != *b"ANMF")
                .filter_map(cover)
                .collect()
        }
        _ => Vec::new(),
    }
}

/// A block of the same length, with only the harmless fields of the four standard directories.
fn clean_exif(block: &[u8]) -> Vec<u8> {
    let mut clean = vec![0; block.len()];
    let Some(exif) = Tiff::new(block).filter(|exif| exif.bytes().len() >= 8) else { return clean };

    let prefix_len = block.len() - exif.bytes().len();
    clean[..prefix_len + 8].copy_from_slice(&block[..prefix_len + 8]);

    let pointed_to = |from: Option<usize>, tag| exif.pointer(&exif.find(from?, tag)?);
    let first = Some(exif.first_ifd());
    let main = pointed_to(first, tiff::EXIF_IFD);
    let directories = [first, main, pointed_to(first, tiff::GPS_IFD), pointed_to(main, INTEROPERABILITY_IFD)];

    for directory in directories.into_iter().flatten().filter(|position| *position >= 8) {
        copy_harmless_entries(exif, directory, &mut clean[prefix_len..]);
    }
    clean
}

/// The entries move together, and their values stay where they are. The link to a next directory stays zero.
fn copy_harmless_entries(exif: Tiff<'_>, directory: usize, clean: &mut [u8]) {
    let source = exif.bytes();
    let mut count = 0;
    // In a damaged block all entries may claim the same long value.
    let mut bytes_left = source.len();

    for entry in exif.entries(directory) {
        let Some(range) = exif.claimed_range(&entry) else { continue };
        let Some(value) = source.get(range.clone()).filter(|value| value.len() <= bytes_left) else {
            continue;
        };
        bytes_left -= value.len();
        if !is_harmless(&entry, value) {
            continue;
        }

        if value.len() > 4 {
            clean[range].copy_from_slice(value);
        }
        let start = directory + 2 + 12 * count;
        clean[start..start + 12].copy_from_slice(&source[entry.value_field - 8..entry.value_field + 4]);
        count += 1;
    }

    if count > 0 {
        exif.write(&mut clean[directory..directory + 2], count as u64);
    }
}

pub(super) fn is_harmless(entry: &Entry, value: &[u8]) -> bool {
    if PICTURE_TAGS.contains(&entry.tag) {
        return false;
    }
    if value.len() <= HARMLESS_BYTES_MAX {
        return true;
    }

    let is_text = TEXT_TYPES.contains(&entry.kind) || TEXT_TAGS.contains(&entry.tag);
    is_text && !is_encoded_data(value) && !value.windows(3).any(|bytes| bytes == JPEG_START)
}

/// A packet of the same length, without the properties that have encoded data. One that cannot be read becomes blank.
fn clean_xmp(packet: &[u8]) -> Vec<u8> {
    let with_data =
        xmp::properties(packet).into_iter().filter(|(_, value)| is_encoded_data(value.as_bytes()));
    let names: BTreeSet<&str> = with_data.map(|(name, _)| name).collect();

    // Data may also stand where no property is read, as in a comment.
    let has_no_data = |rest: &Vec<u8>| !rest.split(|byte| b"<>\"'".contains(byte)).any(is_encoded_data);
    let rest = xmp::without_properties(packet, |name| names.contains(name)).filter(has_no_data);

    let mut clean = rest.unwrap_or_default();
    clean.resize(packet.len(), b' ');
    clean
}

/// Whether a text has enough Base64 or hex digits for a picture.
fn is_encoded_data(text: &[u8]) -> bool {
    let runs = text.split(|byte| !byte.is_ascii_alphanumeric() && !b"+/".contains(byte));
    let encoded_bytes: usize = runs.map(<[u8]>::len).filter(|len| *len >= ENCODED_LINE_MIN).sum();
    encoded_bytes > HARMLESS_BYTES_MAX
}
