//! Reads a file that a user named, such as a photo to import. Each failure has an error code and a hint.

use std::io::ErrorKind;
use std::path::Path;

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

fn read_failure(error: &std::io::Error) -> Failure {
    let code = match error.kind() {
        ErrorKind::NotFound => {
            return Failure::new(Code::NotFound, "no such file", "check the path; quote it if it has spaces");
        }
        ErrorKind::PermissionDenied => Code::Denied,
        _ => Code::Internal,
    };
    Failure::new(code, format!("cannot be read: {error}"), "check the file's permissions")
}
