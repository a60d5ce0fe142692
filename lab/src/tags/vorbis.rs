//! Reads a song's title and artist from *Vorbis comments* (xiph.org), which are the tags of FLAC and OGG files.
//!
//! ```text
//! comments:  text (the program that wrote them), count (4 bytes), then that many texts such as "TITLE=Yesterday"
//! text:      length (4 bytes), UTF-8
//! ```
//!
//! These numbers are little-endian. The file may be damaged or cut off; then this returns what it has found so far, or
//! `None`.

use super::{Tags, parse_number};

/// FLAC (RFC 9639, 8): after `fLaC` come blocks, each with its kind (1 byte), its size (3 bytes) and its content.
pub(super) fn read_flac(file: &[u8]) -> Option<Tags> {
    const COMMENTS_KIND: u8 = 4;
    let mut rest = file.get(4..)?;
    loop {
        let size = parse_number(rest.get(1..4)?, 8);
        // The highest bit is no part of the kind: it marks the last block.
        let kind = rest[0] & 0x7f;
        if kind == COMMENTS_KIND {
            return read_vorbis_comments(&rest[4..]);
        }
        rest = rest.get(4 + size..)?;
    }
}

/// OGG: finds the comments by the bytes that Vorbis and Opus put before them.
pub(super) fn read_ogg(file: &[u8]) -> Option<Tags> {
    let read_after = |mark: &[u8]| {
        let position = file.windows(mark.len()).position(|bytes| bytes == mark)?;
        read_vorbis_comments(&file[position + mark.len()..])
    };
    read_after(b"\x03vorbis").or_else(|| read_after(b"OpusTags"))
}

fn read_vorbis_comments(mut rest: &[u8]) -> Option<Tags> {
    let _writing_program = take_text(&mut rest)?;
    let (count, mut rest) = rest.split_first_chunk()?;
    let mut tags = Tags::default();
    for _ in 0..u32::from_le_bytes(*count) {
        let Some(text) = take_text(&mut rest) else { break };
        match String::from_utf8_lossy(text).split_once('=') {
            Some((name, value)) if name.eq_ignore_ascii_case("title") => tags.title = value.into(),
            Some((name, value)) if name.eq_ignore_ascii_case("artist") => tags.artist = value.into(),
            _ => {}
        }
    }
    Some(tags)
}

/// Takes a length from the beginning of `rest`, and then that many bytes.
fn take_text<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, after_length) = rest.split_first_chunk()?;
    let text = after_length.get(..u32::from_le_bytes(*length) as usize)?;
    *rest = &after_length[text.len()..];
    Some(text)
}
