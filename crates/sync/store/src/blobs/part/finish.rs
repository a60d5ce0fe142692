//! Turns a complete download (a *part*) into a stored image (a *blob*), so that a power cut cannot leave a blob with missing
//! bytes:
//!
//! 1. Check that all chunks of the download have arrived.
//! 2. Sync its file.
//! 3. Rename the file to the blob's name. This ends the download.
//! 4. Sync the folders, which makes the new name durable.

use std::io;

use super::{Inner, Part, write_error};
use crate::blobs::early_sync::EarlySync;
use crate::blobs::{BLOB_BYTES_MAX, Blob, PartError};
use crate::files;

impl Part {
    /// Turns the complete download into a blob, durably. After an error the download stays, unless only the last sync
    /// failed: then the blob is stored, but a power cut may lose it.
    pub fn finish(&self) -> Result<Blob, PartError> {
        let blob = complete_blob(&self.inner)?;
        platform::disk::sync(&self.inner.file).map_err(|e| self.finish_error(e))?;
        move_to_blob(self)?;
        self.inner.paths.sync_folders(std::iter::once(&blob.hash)).map_err(|e| self.finish_error(e))?;
        Ok(blob)
    }

    /// Turns an error while finishing this download into a [`PartError`].
    fn finish_error(&self, e: io::Error) -> PartError {
        write_error(&self.inner.paths.blob(&self.inner.hash), self.inner.size)(e)
    }
}

/// The blob that a download will be, if all its chunks are here.
fn complete_blob(inner: &Inner) -> Result<Blob, PartError> {
    inner.sync_early(EarlySync::wait).map_err(write_error(&inner.paths.part(&inner.hash), inner.size))?;
    match inner.lock_open()?.missing.count() {
        0 => Ok(Blob { hash: inner.hash, size: inner.size, was_here: false }),
        missing => Err(PartError::Incomplete { hash: inner.hash, missing }),
    }
}

/// Moves a synced download to where its blob is stored, and ends it.
fn move_to_blob(part: &Part) -> Result<(), PartError> {
    let inner = &part.inner;
    // This may take long, so the download is not locked yet.
    let source = inner.paths.choose_source(&inner.hash);

    let mut state = inner.lock();
    if state.has_ended {
        // Another clone of this download was finished just now, or it was given up.
        let is_stored = inner.paths.size(&inner.hash).is_some();
        return if is_stored { Ok(()) } else { Err(PartError::Ended { hash: inner.hash }) };
    }
    let moved = inner.paths.move_to_blob_path(&inner.paths.part(&inner.hash), &inner.hash, source);
    moved.map_err(|e| part.finish_error(e))?;
    state.has_ended = true;
    if inner.size > BLOB_BYTES_MAX {
        // A list that is not stored is made when a peer asks for it.
        let _ = inner.paths.move_to_list_path(&inner.paths.part_list(&inner.hash), &inner.hash);
    }
    // Nothing reads the file with the chunks' hashes any more. If it cannot be removed now, `Blobs::open` tries again.
    let _ = files::remove_if_there(&inner.paths.part_list(&inner.hash));
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use platform::disk::write_all_at;

    use super::*;
    use crate::Home;
    use crate::blobs::list::chunk_begin;
    use crate::blobs::{Blobs, CHUNK_BYTES};

    /// A download that has all its chunks and is not finished yet.
    fn complete_part() -> (tempfile::TempDir, Blobs, Part) {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::open(&dir.path().join("home"), Duration::ZERO).unwrap();
        let blobs = Blobs::open(&home);
        let part = blobs.part_begin(blake3::hash(b"photo").as_bytes(), 5).unwrap();
        part.write_chunk(0, b"photo").unwrap();
        (dir, blobs, part)
    }

    #[test]
    fn a_download_given_up_while_it_is_finished_is_no_blob() {
        let (_dir, blobs, part) = complete_part();
        // `Part::finish` syncs the file between these two steps, while no lock is held.
        complete_blob(&part.inner).unwrap();
        blobs.remove_part(&part.hash()).unwrap();
        assert!(matches!(move_to_blob(&part), Err(PartError::Ended { .. })));
    }

    #[test]
    fn a_chunk_of_a_download_is_read_until_it_rots() {
        let (_dir, _, part) = complete_part();
        assert_eq!((part.read_chunk(0).unwrap(), part.read_chunk(1)), (b"photo".to_vec(), None));
        write_all_at(&part.inner.file, b"x", 0).unwrap();
        assert_eq!(part.read_chunk(0), None);
        assert!(matches!(part.finish(), Err(PartError::Incomplete { missing: 1, .. })));
    }

    #[test]
    fn an_error_names_the_file_that_cannot_be_read() {
        let (_dir, blobs, _) = complete_part();
        let bytes = vec![7_u8; CHUNK_BYTES + 5];
        let part = blobs.part_begin(blake3::hash(&bytes).as_bytes(), bytes.len() as u64).unwrap();
        // The file ends within the second chunk.
        write_all_at(&part.inner.file, b"x", chunk_begin(1)).unwrap();
        part.inner.file.set_len(chunk_begin(1) + 1).unwrap();
        let error = part.set_list(&crate::chunk_list_of(&bytes)).unwrap_err();
        let part_path = part.inner.paths.part(&part.hash());
        assert!(matches!(&error, PartError::Io { path, .. } if *path == part_path), "{error}");
    }

    #[test]
    fn a_download_is_finished_even_if_its_chunk_list_cannot_be_removed() {
        let (_dir, blobs, part) = complete_part();
        // A folder in place of the list: it cannot be removed as a file.
        std::fs::create_dir(part.inner.paths.part_list(&part.hash())).unwrap();
        part.finish().unwrap();
        assert_eq!(blobs.read(&part.hash()).unwrap(), b"photo");
    }
}
