//! Turns the bytes of a file that a person has saved into text.

use cli::api::{Code, Failure, Result};

/// Reads UTF-8, or UTF-16 with a byte order mark, and leaves out that mark. `name` is what the failure calls the file.
pub(crate) fn decode(bytes: &[u8], name: &str) -> Result<String> {
    let (text, _, has_errors) = encoding_rs::UTF_8.decode(bytes);

    // No text has zeros, but UTF-16 without its mark reads so.
    if has_errors || text.contains('\0') {
        return Err(not_utf_8(Code::Usage, name));
    }
    Ok(text.into_owned())
}

/// The failure for what cannot be decoded. `name` says what it is.
pub(crate) fn not_utf_8(code: Code, name: &str) -> Failure {
    Failure::new(code, format!("{name} is not UTF-8"), "save it as UTF-8")
}
