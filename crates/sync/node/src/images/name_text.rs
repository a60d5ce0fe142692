//! Reads the names of files from before UTF-8, as old disks and CDs have them.

use std::ffi::OsStr;

use encoding_rs::WINDOWS_1252;

/// The name of a file as text. Bytes that are not UTF-8 are read as Windows-1252, the most common of the older encodings.
pub fn name_as_text(name: &OsStr) -> String {
    let mut text = String::new();
    for chunk in name.as_encoded_bytes().utf8_chunks() {
        text += chunk.valid();

        // Five bytes mean nothing in Windows-1252, and come as control characters.
        let (letters, _) = WINDOWS_1252.decode_without_bom_handling(chunk.invalid());
        text += &letters.replace(char::is_control, "_");
    }
    text
}
