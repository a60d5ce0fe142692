//! Reads a file that is to become an image, and removes its location if that is wanted.

use std::path::Path;

use codec::CodecError;
use decoder::explain::{self, ExplainedError as _};
use messages::{Code, Failure};

use super::film::{Film, read_outline};
use crate::run::Handle;

/// What is kept in memory of a file.
pub struct FileBytes {
    /// The whole file, or the outline of a film.
    pub bytes: Vec<u8>,
    pub film: Option<Film>,
    /// Whether a location was removed.
    pub is_stripped: bool,
}

pub struct BytesError {
    pub failure: Failure,
    /// Whether the file may look damaged only because it is still being copied.
    pub may_be_copied: bool,
}

impl From<Failure> for BytesError {
    fn from(failure: Failure) -> BytesError {
        BytesError { failure, may_be_copied: false }
    }
}

impl FileBytes {
    /// Blocks.
    pub fn read(handle: &Handle, path: &Path, strips_place: bool) -> Result<FileBytes, BytesError> {
        let limits = handle.decoder.limits().codec;
        let (mut film, mut bytes) = match read_outline(path, strips_place)? {
            Some((film, outline)) => (Some(film), outline.bytes().to_vec()),
            None => (None, explain::read_file(path, limits.file_bytes_max)?),
        };

        let (mut is_stripped, mut unread) = (false, Vec::new());
        let has_boxes = codec::UndecodedMedia::sniff(&bytes).is_some_and(|kind| !kind.is_stream());
        if let Some(film) = film.as_mut().filter(|_| strips_place && has_boxes) {
            unread = film.strip(path)?;
            is_stripped = film.changes.is_some();
        } else if strips_place {
            let without_location = codec::strip_location(&bytes, &limits).map_err(|error| BytesError {
                may_be_copied: matches!(error, CodecError::Damaged { .. }),
                failure: error.failure(),
            })?;
            is_stripped = without_location.bytes.is_some();
            bytes = without_location.bytes.unwrap_or(bytes);
            unread = without_location.unread;
        }

        // The members would get what the user has asked to keep from them, and that cannot be taken back.
        if let Some(part) = unread.first() {
            let why =
                format!("its location cannot be removed: calotype cannot check {}", part.escape_debug());
            let hint = "convert it to JPEG or MP4, or add it with its location: without --strip-gps, and with the setting strip_gps off";
            return Err(Failure::new(Code::Partial, why, hint).into());
        }
        Ok(FileBytes { bytes, film, is_stripped })
    }
}
