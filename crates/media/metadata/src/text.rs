//! Turns the bytes of a caption or a sidecar into text.

use std::borrow::Cow;

use encoding_rs::{UTF_8, WINDOWS_1252};

/// Reads UTF-8, or what a byte order mark names. All else is read as Windows-1252, in which old programs wrote captions.
pub(crate) fn decode_text(bytes: &[u8]) -> Cow<'_, str> {
    let (text, _, has_errors) = UTF_8.decode(bytes);
    if has_errors { WINDOWS_1252.decode(bytes).0 } else { text }
}

/// Whether a sidecar is not Unicode, so that its letters may come garbled.
pub fn is_encoding_guessed(bytes: &[u8]) -> bool {
    let (.., has_errors) = UTF_8.decode(bytes);
    has_errors
}
