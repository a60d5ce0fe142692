//! Opens the files of a download, and finds out what an earlier process has downloaded already. `Blobs::part_begin` calls
//! this.
//!
//! A download of an image (a *blob*) has two files. `HASH.part` has the blob's full size from the start, with holes where
//! *chunks* of 256 KiB have not arrived. `HASH.list` has the *chunk list*: a hash of each chunk.
//!
//! No record says which chunks have arrived. Instead, each chunk that is not a hole is hashed and compared with the list.
//! So a chunk that a crash has left half written counts as missing.

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex};

use super::{Inner, State, write_error};
use crate::Hash;
use crate::blobs::PartError;
use crate::blobs::list::{chunk_begin, chunk_count, chunk_len, verify_list};
use crate::blobs::paths::BlobPaths;
use crate::files;

impl Inner {
    /// Opens the files of a download. Makes them, or finds out which chunks they hold.
    pub fn open(paths: &BlobPaths, hash: &Hash, size: u64) -> Result<Inner, PartError> {
        let path = paths.part(hash);
        let mut options = platform::private::file();
        options.read(true).create(true).truncate(false);
        let file = options.open(&path).map_err(write_error(&path, size))?;
        let chunks = chunk_count(size) as usize;
        // A blob of one chunk or none has the empty list. For one without bytes `part_begin` has checked the hash.
        let list = (chunks <= 1).then(|| Vec::new().into());
        let state = State { list, is_here: vec![false; chunks], has_ended: false };
        let inner = Inner { paths: paths.clone(), hash: *hash, size, file, state: Mutex::new(state) };
        let resumed = inner.resume().map_err(write_error(&path, size))?;
        if resumed > 0 {
            tracing::debug!(blob = %files::hex(hash), resumed, "download resumed");
        }
        // Nothing is fetched for a file that cannot be completed.
        let missing_bytes = size - inner.progress(&inner.lock()).have_bytes;
        paths.require_room(missing_bytes).map_err(write_error(&path, missing_bytes))?;
        Ok(inner)
    }

    /// Finds the chunks that an earlier process left, by the chunk list that it left. Returns their number.
    fn resume(&self) -> io::Result<usize> {
        let list_path = self.paths.part_list(&self.hash);
        if self.file.metadata()?.len() != self.size {
            // The file is new, or was begun with a false size. In that case its chunks may be at wrong positions, so it
            // starts empty.
            self.file.set_len(0)?;
            self.file.set_len(self.size)?;
            files::remove_if_there(&list_path)?;
            return Ok(0);
        }
        let mut state = self.lock();
        if state.list.is_none() {
            state.list = read_list(&list_path, &self.hash, self.size)?;
        }
        self.find_chunks(&mut state)
    }

    /// Finds the chunks that the file holds, by hashing them. Returns their number.
    pub(super) fn find_chunks(&self, state: &mut State) -> io::Result<usize> {
        let Some(list) = state.list.clone() else { return Ok(0) };
        let mut bytes = Vec::new();
        for (index, is_here) in (0..).zip(&mut state.is_here) {
            let (begin, len) = (chunk_begin(index), chunk_len(self.size, index));
            // Holes need not be hashed.
            if platform::disk::has_data(&self.file, begin, len) {
                bytes.resize(len, 0);
                platform::disk::read_exact_at(&self.file, &mut bytes, begin)?;
                *is_here = self.verify(&list, index, &bytes).is_ok();
            }
        }
        Ok(state.is_here.iter().filter(|is_here| **is_here).count())
    }
}

/// The stored chunk list; `None` if there is none or it is damaged.
fn read_list(path: &Path, hash: &Hash, size: u64) -> io::Result<Option<Arc<[Hash]>>> {
    let bytes = match std::fs::read(path) {
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
        other => other?,
    };
    let (list, _) = bytes.as_chunks::<32>();
    Ok(verify_list(hash, size, list).then(|| list.into()))
}
