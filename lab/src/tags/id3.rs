//! Reads a song's title and artist from the ID3 tag at the start of an MP3 file: versions 2.2, 2.3 and 2.4 (id3.org).
//!
//! ```text
//! tag:    "ID3", version, revision, flags, size (4 bytes), [extended header], frame, frame, …, zeros
//! frame:  id (4 bytes), size (4), flags (2), content      in 2.3 and 2.4
//!         id (3 bytes), size (3), content                 in 2.2
//! ```
//!
//! The id says what a frame holds, such as the title. The file may be damaged or cut off; then this returns what it has
//! found so far, or `None`.

use super::{Tags, parse_number};

const TAG_HEADER_BYTES: usize = 10;
/// A flag of the tag: see [`undo_unsynchronisation`].
const IS_UNSYNCHRONISED: u8 = 0x80;
/// A flag of the tag, from version 2.3 on.
const HAS_EXTENDED_HEADER: u8 = 0x40;

pub(super) fn read_id3(file: &[u8]) -> Option<Tags> {
    // The version is 2, 3 or 4, for 2.2 to 2.4.
    let (version, flags) = (*file.get(3)?, *file.get(5)?);
    let mut rest = file.get(TAG_HEADER_BYTES..)?;
    let restored_tag;
    // Before 2.4 the sizes do not count the inserted zeros, so these must go first. In 2.4 the sizes count them, and each frame
    // has a flag of its own, which is not read.
    if flags & IS_UNSYNCHRONISED != 0 && version < 4 {
        restored_tag = undo_unsynchronisation(rest);
        rest = &restored_tag;
    }
    if flags & HAS_EXTENDED_HEADER != 0 && version > 2 {
        // This header begins with its size, in 4 bytes. Only in 2.4 does the size count these 4 too.
        let size = parse_size(rest.get(..4)?, version);
        rest = rest.get(if version == 4 { size } else { size + 4 }..)?;
    }
    Some(read_frames(rest, version))
}

fn read_frames(mut rest: &[u8], version: u8) -> Tags {
    // In bytes. The size of a frame has as many bytes as its id.
    let (id_size, header_size) = if version == 2 { (3, 6) } else { (4, 10) };
    let mut tags = Tags::default();
    // Zeros follow the last frame.
    while let Some(header) = rest.get(..header_size).filter(|header| header[0] != 0) {
        let size = parse_size(&header[id_size..2 * id_size], version);
        let Some(content) = rest.get(header_size..header_size.saturating_add(size)) else { break };
        match &header[..id_size] {
            b"TIT2" | b"TT2" => tags.title = decode_id3_text(content),
            b"TPE1" | b"TP1" => tags.artist = decode_id3_text(content),
            _ => {}
        }
        rest = &rest[header_size + size..];
    }
    tags
}

/// In version 2.4 a size uses only the lower 7 bits of each byte.
fn parse_size(bytes: &[u8], version: u8) -> usize {
    parse_number(bytes, if version == 4 { 7 } else { 8 })
}

/// Removes the zero that *unsynchronisation* puts after a byte 0xff. Writers insert it so that old players take nothing in
/// the tag for the start of sound.
fn undo_unsynchronisation(tag: &[u8]) -> Vec<u8> {
    let mut previous = 0;
    let mut tag = tag.to_vec();
    tag.retain(|&byte| {
        let is_inserted = previous == 0xff && byte == 0;
        previous = byte;
        !is_inserted
    });
    tag
}

/// The content of a text frame is one byte that names the encoding, and then the text.
fn decode_id3_text(frame: &[u8]) -> String {
    let Some((encoding, text)) = frame.split_first() else { return String::new() };
    let decode_utf16 = |parse_unit: fn([u8; 2]) -> u16| {
        let units: Vec<u16> = text.as_chunks::<2>().0.iter().map(|pair| parse_unit(*pair)).collect();
        String::from_utf16_lossy(&units).replace('\u{feff}', "")
    };
    let has_little_endian_mark = text.starts_with(&[0xff, 0xfe]);
    let text = match encoding {
        // Latin-1, UTF-16 with a byte order mark, UTF-16 with the high byte first, UTF-8.
        0 => text.iter().copied().map(char::from).collect(),
        1 if has_little_endian_mark => decode_utf16(u16::from_le_bytes),
        1 | 2 => decode_utf16(u16::from_be_bytes),
        _ => String::from_utf8_lossy(text).into_owned(),
    };
    // There may be several values with zeros between them, and a zero at the end. Take the first value.
    text.split('\0').next().unwrap_or_default().to_owned()
}
