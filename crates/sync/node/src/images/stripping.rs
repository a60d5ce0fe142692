//! Removes the place from a file that is stored already. The result is the file that an import with `strip_gps` makes of it.

use std::fs::File;
use std::path::PathBuf;

use crdt::id::BlobHash;
use decoder::explain::{ExplainedError as _, read_failure};
use messages::{Code, Failure};
use store::Blob;

use super::film::Film;
use crate::images::file_bytes::FileBytes;
use crate::run::Handle;

/// A file without its place, which is not stored yet. Its methods block.
pub struct StrippedFile {
    source: PathBuf,
    content: FileBytes,
}

impl StrippedFile {
    /// `None` if nothing has to be removed.
    /// Errors: `partial` if a part cannot be checked; `not_found` if the file is not here.
    pub fn of_stored(handle: &Handle, file: BlobHash) -> Result<Option<Self>, Failure> {
        let Some(source) = handle.blobs.path(&file.0) else {
            return Err(Failure::new(
                Code::NotFound,
                "its file is not on this computer",
                "try \0/sync first",
            ));
        };

        let strips_place = true;
        let content = FileBytes::read(handle, &source, strips_place).map_err(|error| error.failure)?;
        Ok(content.is_stripped.then_some(StrippedFile { source, content }))
    }

    /// Returns once it is on the disk.
    pub fn store(self, handle: &Handle) -> Result<Blob, Failure> {
        let blobs = &handle.blobs;
        let stored = match self.content.film {
            Some(Film { size, changes: Some(changes) }) => {
                let file = File::open(&self.source).map_err(|error| read_failure(&error))?;
                let staged = blobs.stage(&mut changes.apply(file), &self.source, size);
                staged.and_then(|staged| blobs.store_staged(staged))
            }
            _ => blobs.import(&self.content.bytes),
        };
        stored.map_err(|error| error.failure())
    }
}
