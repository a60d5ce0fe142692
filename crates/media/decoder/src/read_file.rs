//! Reads a file that a user named, such as a photo to import. Each failure has an error code and a hint.

use std::io::{ErrorKind, Read as _};
use std::path::Path;

use codec::UndecodedMedia;
use messages::{Code, Failure};

/// Reads a file of at most `bytes_max` bytes. Fails if it cannot be read, is not a file, or is too large. The message does not name
/// the file; the caller adds its name.
pub fn read_file(path: &Path, bytes_max: u64) -> Result<Vec<u8>, Failure> {
    let metadata = std::fs::metadata(path).map_err(|error| read_failure(&error))?;
    if !metadata.is_file() {
        return Err(Failure::new(Code::NotAnImage, "not a file", "give image files or folders of them"));
    }
    if metadata.len() > bytes_max {
        let message = format!("{} bytes are more than the limit of {bytes_max}", metadata.len());
        return Err(Failure::new(Code::TooLarge, message, "scale it down, or save it in a smaller format"));
    }
    std::fs::read(path).map_err(|error| read_failure(&error))
}

/// As [`read_file`], for a picture to decode. Of a video it reads only the first bytes, by which the decoder refuses it.
pub fn read_picture_file(path: &Path, bytes_max: u64) -> Result<Vec<u8>, Failure> {
    match read_head(path) {
        Ok(head) if UndecodedMedia::sniff(&head).is_some_and(UndecodedMedia::is_film) => Ok(head),
        _ => read_file(path, bytes_max),
    }
}

/// The first bytes of a plain file, which tell its type.
pub fn read_head(path: &Path) -> std::io::Result<Vec<u8>> {
    let mut head = Vec::new();
    std::fs::File::open(path)?.take(codec::HEAD_BYTES).read_to_end(&mut head)?;
    Ok(head)
}

/// The failure for a file that cannot be read.
pub fn read_failure(error: &std::io::Error) -> Failure {
    let code = match error.kind() {
        ErrorKind::NotFound => {
            return Failure::new(Code::NotFound, "no such file", "check the path; quote it if it has spaces");
        }
        ErrorKind::PermissionDenied => Code::Denied,
        _ => Code::Internal,
    };
    Failure::new(code, format!("cannot be read: {error}"), "check the file's permissions")
}
