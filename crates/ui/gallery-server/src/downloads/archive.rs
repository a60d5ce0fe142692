//! The bytes of a ZIP archive around its files, which are stored as they are (PKWARE's APPNOTE 6.3, sections 4.3 and 4.5.3).
//!
//! The crate `zip` writes an archive only from its beginning, and learns its length at the end. A download must state its length
//! first, and begin anywhere. That is possible because no header's length depends on the content of a file.

use cli::api::OriginalFile;
use cli::gallery::archive_time;

/// In a field of 32 bits this says that the number is in a field of ZIP64.
const IN_ZIP64: u64 = u32::MAX as u64;
/// Version 4.5 has brought ZIP64; 2.0 is enough without.
const VERSION_ZIP64: u16 = 45;
const VERSION_PLAIN: u16 = 20;
/// In "version made by": the attributes are those of Unix.
const MADE_ON_UNIX: u16 = 3 << 8;
/// The flag for a name in UTF-8.
const NAME_IS_UTF8: u16 = 1 << 11;
/// A regular file that all may read.
const ATTRIBUTES: u32 = 0o100_644 << 16;

/// Joins numbers, each in its own width and little-endian.
macro_rules! fields {
    ($($number:expr),* $(,)?) => { [$(&$number.to_le_bytes()[..]),*].concat() };
}

/// The header in front of a file.
pub(crate) fn file_header(file: &OriginalFile, crc: u32) -> Vec<u8> {
    let extra = zip64_field(&[file.size, file.size]);
    [b"PK\x03\x04", &shared_fields(file, crc, &extra)[..], file.name.as_bytes(), &extra].concat()
}

/// A file's entry in the directory. `offset` is where its header begins.
pub(crate) fn directory_entry(file: &OriginalFile, crc: u32, offset: u64) -> Vec<u8> {
    let extra = zip64_field(&[file.size, file.size, offset]);
    // No comment, the first disk, no internal attributes.
    let rest = fields![0_u16, 0_u16, 0_u16, ATTRIBUTES, unless_in(&extra, offset)];
    let made_by = fields![MADE_ON_UNIX | VERSION_ZIP64];
    [b"PK\x01\x02", &made_by[..], &shared_fields(file, crc, &extra), &rest, file.name.as_bytes(), &extra]
        .concat()
}

/// What follows a directory of `count` entries that begins at `offset` and has `len` bytes.
pub(crate) fn ending(count: u64, offset: u64, len: u64) -> Vec<u8> {
    let narrow_count = u16::try_from(count).unwrap_or(u16::MAX);
    let plain = fields![0_u16, 0_u16, narrow_count, narrow_count, narrow(len), narrow(offset), 0_u16];
    if narrow_count < u16::MAX && offset + len < IN_ZIP64 {
        return [b"PK\x05\x06", &plain[..]].concat();
    }
    let wide =
        fields![44_u64, MADE_ON_UNIX | VERSION_ZIP64, VERSION_ZIP64, 0_u32, 0_u32, count, count, len, offset];
    let locator = fields![0_u32, offset + len, 1_u32];
    [b"PK\x06\x06", &wide[..], b"PK\x06\x07", &locator, b"PK\x05\x06", &plain].concat()
}

/// The fields that header and entry have alike.
fn shared_fields(file: &OriginalFile, crc: u32, extra: &[u8]) -> Vec<u8> {
    let version = if extra.is_empty() { VERSION_PLAIN } else { VERSION_ZIP64 };
    let (time, size, stored) = (archive_time(&file.time), unless_in(extra, file.size), 0_u16);
    let (name_len, extra_len) = (file.name.len() as u16, extra.len() as u16);
    fields![
        version,
        NAME_IS_UTF8,
        stored,
        time.timepart(),
        time.datepart(),
        crc,
        size,
        size,
        name_len,
        extra_len
    ]
}

/// The extra field with all these numbers; empty if all fit into 32 bits. With only some in it, Info-ZIP's `unzip` misreads the
/// entry that follows a file of 4 GiB less one byte, the longest that a camera's card holds.
fn zip64_field(numbers: &[u64]) -> Vec<u8> {
    if numbers.iter().all(|number| *number < IN_ZIP64) {
        return Vec::new();
    }
    let wide: Vec<u8> = numbers.iter().flat_map(|number| number.to_le_bytes()).collect();
    [fields![1_u16, wide.len() as u16], wide].concat()
}

/// The field of 32 bits for a number that may be in the extra field.
fn unless_in(extra: &[u8], number: u64) -> u32 {
    if extra.is_empty() { narrow(number) } else { u32::MAX }
}

fn narrow(number: u64) -> u32 {
    number.min(IN_ZIP64) as u32
}

#[cfg(test)]
mod tests {
    use node::ids::Hex;

    use std::io::{Read as _, Seek as _, SeekFrom, Write as _};

    use super::*;

    /// The large file is a hole.
    #[test]
    fn sizes_and_offsets_beyond_32_bits_are_read_back() {
        for size in [IN_ZIP64 - 1, IN_ZIP64, 5 << 30] {
            let file = |name: &str, size| OriginalFile {
                name: name.into(),
                hash: Hex::default(),
                size,
                time: String::new(),
            };
            let (film, photo, crc) = (file("film.mp4", size), file("é.jpg", 3), crc32fast::hash(b"abc"));
            let mut archive = tempfile::tempfile().unwrap();
            archive.write_all(&file_header(&film, 0)).unwrap();
            let offset = archive.seek(SeekFrom::Current(size as i64)).unwrap();
            archive.write_all(&[file_header(&photo, crc), b"abc".to_vec()].concat()).unwrap();
            let directory = [directory_entry(&film, 0, 0), directory_entry(&photo, crc, offset)].concat();
            let end = ending(2, archive.stream_position().unwrap(), directory.len() as u64);
            archive.write_all(&[directory, end].concat()).unwrap();
            let (mut zip, mut text) = (zip::ZipArchive::new(archive).unwrap(), String::new());
            assert_eq!(zip.by_name("film.mp4").unwrap().size(), size);
            zip.by_name("é.jpg").unwrap().read_to_string(&mut text).unwrap();
            assert_eq!(text, "abc");
        }
    }
}
