//! Reads the small text files in which people keep a login, a password or a token for the job service.

use std::io::{self, ErrorKind};
use std::path::Path;

/// Reads a file in UTF-8, or in UTF-16 with a byte order mark, and leaves out that mark. Windows PowerShell writes UTF-16 when its
/// output is redirected into a file.
pub fn read_text_file(path: &Path) -> io::Result<String> {
    let bytes = std::fs::read(path)?;
    let (text, _, has_errors) = encoding_rs::UTF_8.decode(&bytes);

    // Replacing what cannot be decoded would silently change a password. So would the zeros of UTF-16 without its mark.
    if has_errors || text.contains('\0') {
        let why = "it is neither UTF-8 nor UTF-16 with a byte order mark; save it as UTF-8";
        return Err(io::Error::new(ErrorKind::InvalidData, why));
    }
    Ok(text.into_owned())
}
