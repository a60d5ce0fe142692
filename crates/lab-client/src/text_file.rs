//! Reads the small text files in which people keep a login, a password or a token for the job service.

use std::io::{self, ErrorKind};
use std::path::Path;

/// Reads a file in UTF-8 or UTF-16, and leaves out its byte order mark. Windows PowerShell writes UTF-16 when its output is
/// redirected into a file.
pub fn read_text_file(path: &Path) -> io::Result<String> {
    let bytes = std::fs::read(path)?;

    // Replacing what cannot be decoded would silently change a password.
    decode(&bytes).ok_or_else(|| {
        io::Error::new(ErrorKind::InvalidData, "it is neither UTF-8 nor UTF-16; save it as UTF-8")
    })
}

fn decode(bytes: &[u8]) -> Option<String> {
    // Without a byte order mark, UTF-16 can be told by the zero beside each Latin letter.
    let text = match bytes {
        [0xff, 0xfe, ..] | [1..=0xff, 0, ..] => decode_utf16(bytes, u16::from_le_bytes)?,
        [0xfe, 0xff, ..] | [0, 1..=0xff, ..] => decode_utf16(bytes, u16::from_be_bytes)?,
        _ => String::from_utf8(bytes.to_vec()).ok()?,
    };
    Some(text.trim_start_matches('\u{feff}').to_owned())
}

fn decode_utf16(bytes: &[u8], read_unit: fn([u8; 2]) -> u16) -> Option<String> {
    let (pairs, odd_byte) = bytes.as_chunks::<2>();
    if !odd_byte.is_empty() {
        return None;
    }

    let units: Vec<u16> = pairs.iter().copied().map(read_unit).collect();
    String::from_utf16(&units).ok()
}
