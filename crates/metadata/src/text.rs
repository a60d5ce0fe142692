//! Finds the encoding of a text: by its byte order mark, its zeros, or its XML declaration.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// An XML declaration ends within so many bytes.
const DECLARATION_BYTES_MAX: usize = 100;

/// A text that does not tell its encoding is taken for Windows-1252.
pub(crate) fn decode_text(bytes: &[u8]) -> Cow<'_, str> {
    encoding_of(bytes).unwrap_or(WINDOWS_1252).decode(bytes).0
}

/// Whether a sidecar is not Unicode, and does not say what it is.
pub fn is_encoding_guessed(bytes: &[u8]) -> bool {
    encoding_of(bytes).is_none()
}

fn encoding_of(bytes: &[u8]) -> Option<&'static Encoding> {
    match bytes {
        [1..0x80, 0, 1..0x80, 0, ..] => Some(UTF_16LE),
        [0, 1..0x80, 0, 1..0x80, ..] => Some(UTF_16BE),
        // Editors save as UTF-8, and leave the declaration as it was.
        _ if str::from_utf8(bytes).is_ok() => Some(UTF_8),
        _ => Encoding::for_bom(bytes).map(|(encoding, _)| encoding).or_else(|| declared(bytes)),
    }
}

fn declared(xml: &[u8]) -> Option<&'static Encoding> {
    let head = String::from_utf8_lossy(&xml[..xml.len().min(DECLARATION_BYTES_MAX)]);
    let (_, rest) = head.strip_prefix("<?xml")?.split_once("encoding")?;
    let encoding = Encoding::for_label(rest.split(['"', '\'']).nth(1)?.as_bytes())?;
    (encoding.is_ascii_compatible() && encoding != UTF_8).then_some(encoding)
}
