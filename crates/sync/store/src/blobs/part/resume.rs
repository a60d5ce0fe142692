//! Opens the files of a download, and finds out what an earlier process has downloaded already. `Blobs::part_begin` calls
//! this.
//!
//! A download of an image (a *blob*) has two files. `HASH.part` has the blob's full size from the start, with holes where
//! *chunks* of 256 KiB have not arrived. `HASH.list` has the *chunk list*: a hash of each chunk.
//!
//! No record says which chunks have arrived. Instead, each chunk that is not a hole is hashed and compared with the list.
//! So a chunk that a crash has left half written counts as missing.

use std::io;

use parking_lot::Mutex;

use super::{Gaps, Inner, State, write_error};
use crate::Hash;
use crate::blobs::list::{chunk_begin, chunk_count, chunk_len};
use crate::blobs::paths::BlobPaths;
use crate::blobs::{ChunkList, PartError};
use crate::files;

impl Inner {
    /// Opens the files of a download, or makes them. [`Inner::find_chunks_once`] finds out which chunks they hold.
    pub(crate) fn open(paths: &BlobPaths, hash: &Hash, size: u64) -> Result<Inner, PartError> {
        let (path, list_path) = (paths.part(hash), paths.part_list(hash));
        let write_failed = write_error(&path, size);
        let mut options = platform::private::file();
        options.read(true).create(true).truncate(false);
        let file = options.open(&path).map_err(&write_failed)?;
        let is_new = file.metadata().map_err(&write_failed)?.len() != size;
        let taken_bytes =
            if is_new { 0 } else { platform::disk::bytes_taken(&path).map_err(&write_failed)? };
        // Nothing is fetched for a file that cannot be completed, and nothing hashed each time that this is tried.
        let missing_bytes = size.saturating_sub(taken_bytes);
        paths.require_room(missing_bytes).map_err(write_error(&path, missing_bytes))?;
        if is_new {
            platform::disk::allow_holes(&file);
            // It may have been begun with a false size. Then its chunks may be at wrong positions, so it starts empty.
            file.set_len(0).and_then(|()| file.set_len(size)).map_err(&write_failed)?;
            files::remove_if_there(&list_path).map_err(&write_failed)?;
        }
        let chunks = chunk_count(size);
        let list = match chunks {
            // A blob of one chunk or none has the empty list. For one without bytes `part_begin` has checked the hash.
            0 | 1 => Some(ChunkList::in_memory([].into())),
            _ => ChunkList::load(&list_path, hash, size).map_err(&write_failed)?,
        };
        Ok(Inner {
            paths: paths.clone(),
            hash: *hash,
            size,
            file,
            state: Mutex::new(State { list, missing: Gaps::all(chunks), has_ended: false }),
            is_searched: Mutex::new(false),
            early_sync: Mutex::default(),
        })
    }

    /// Finds the chunks that the file holds, as soon as there is a list. Other callers wait for the first one.
    pub(crate) fn find_chunks_once(&self) -> Result<(), PartError> {
        let mut is_searched = self.is_searched.lock();
        let Some(list) = self.lock().list.clone().filter(|_| !*is_searched) else { return Ok(()) };
        self.find_chunks(&list).map_err(write_error(&self.paths.part(&self.hash), self.size))?;
        *is_searched = true;
        let resumed = self.progress(&self.lock()).have;
        if resumed > 0 {
            tracing::debug!(blob = %files::hex(&self.hash), resumed, "download resumed");
        }
        Ok(())
    }

    fn find_chunks(&self, list: &ChunkList) -> io::Result<()> {
        let mut bytes = Vec::new();
        for index in 0..chunk_count(self.size) {
            let (begin, len) = (chunk_begin(index), chunk_len(self.size, index));
            // Holes need not be hashed.
            if platform::disk::has_data(&self.file, begin, len) {
                bytes.resize(len, 0);
                platform::disk::read_exact_at(&self.file, &mut bytes, begin)?;
                if self.verify(list, index, &bytes).is_ok() {
                    self.lock().missing.remove(index);
                }
            }
        }
        Ok(())
    }
}
