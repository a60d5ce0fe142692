//! Reads the names of files from before UTF-8, as old disks, CDs and ZIP files have them.

use std::ffi::OsStr;

/// What the bytes 0x80 to 0x9f mean in Windows-1252, with `_` for those that mean nothing. All others are as in Latin-1.
const WINDOWS_SIGNS: &str = "€_‚ƒ„…†‡ˆ‰Š‹Œ_Ž__‘’“”•–—˜™š›œ_žŸ";

/// The name of a file as text. Bytes that are not UTF-8 are read as Windows-1252, the most common of the older encodings.
pub fn name_as_text(name: &OsStr) -> String {
    let sign = |byte: &u8| WINDOWS_SIGNS.chars().nth(usize::from(byte & 0x7f)).unwrap_or(char::from(*byte));
    let chunks = name.as_encoded_bytes().utf8_chunks();
    chunks.flat_map(|chunk| chunk.valid().chars().chain(chunk.invalid().iter().map(sign))).collect()
}
