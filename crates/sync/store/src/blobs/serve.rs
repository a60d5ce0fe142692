//! Serves a stored image (a *blob*) to peers, which fetch it in *chunks* of 256 KiB.
//!
//! Each chunk is verified before a peer gets it. That needs the blob's *chunk list*, which has a hash of each chunk
//! (BLAKE3's *chaining value*). To make the list the whole blob must be read, so the newest lists are kept in memory
//! ([`ListCache`]). The list of a film of more than 256 MiB is stored in `lists/`, and made again if it is lost or damaged.

use std::collections::{HashMap, VecDeque};
use std::fs::File;
use std::sync::Arc;

use parking_lot::Mutex;

use crate::Hash;
use crate::blobs::list::{chaining_value, chunk_begin, chunk_count, chunk_len};
use crate::blobs::paths::{BlobPaths, read_error, write_error};
use crate::blobs::verify::verify;
use crate::blobs::{BLOB_BYTES_MAX, BlobError, Blobs, ChunkList};

/// Most hashes in the chunk lists that are kept in memory, at 32 bytes each. That is 1 MiB, for about 8 GiB of blobs.
const LIST_HASHES_MAX: usize = 32 * 1024;
/// Most chunk lists that are kept in memory. This limit is for small blobs, whose lists are empty, but are kept as well
/// when a peer asks for them ([`Blobs::chunk_list`]).
const LISTS_MAX: usize = 4096;

impl Blobs {
    /// One chunk of at most [`crate::CHUNK_BYTES`], verified. A blob of 0 bytes has no chunks. After [`BlobError::Corrupt`]
    /// the caller should call [`Blobs::set_aside`].
    pub fn read_chunk(&self, hash: &Hash, index: u32) -> Result<Vec<u8>, BlobError> {
        self.read_chunk_behind(hash, index, Vec::new(), 0)
    }

    /// As [`Blobs::read_chunk`], but the chunk replaces what follows the first `head_len` bytes of `frame`. So a sender needs no
    /// new memory for each chunk.
    pub fn read_chunk_behind(
        &self,
        hash: &Hash,
        index: u32,
        mut frame: Vec<u8>,
        head_len: usize,
    ) -> Result<Vec<u8>, BlobError> {
        let path = self.paths.blob(hash);
        let read_failed = read_error(&path, hash);
        let file = File::open(&path).map_err(&read_failed)?;
        let size = file.metadata().map_err(&read_failed)?.len();
        let chunks = chunk_count(size);
        if index >= chunks {
            return Err(BlobError::NoSuchChunk { hash: *hash, index, chunks });
        }
        frame.resize(head_len + chunk_len(size, index), 0);
        let bytes = &mut frame[head_len..];
        platform::disk::read_exact_at(&file, bytes, chunk_begin(index)).map_err(&read_failed)?;
        let is_right = match chunks {
            // A blob of one chunk has no list: its own hash verifies that chunk.
            1 => blake3::hash(bytes).as_bytes() == hash,
            _ => {
                let value = Some(chaining_value(index, bytes));
                // A stored list need not be verified where it agrees with the chunk: they do not rot alike.
                let stored_value = || {
                    let file = File::open(self.paths.list(hash)).ok()?;
                    ChunkList::unchecked(file, size).get(index).ok()?
                };
                (size > BLOB_BYTES_MAX && stored_value() == value)
                    || self.paged_chunk_list(hash)?.get(index).map_err(&read_failed)? == value
            }
        };
        match is_right {
            true => Ok(frame),
            false => Err(BlobError::Corrupt { hash: *hash }),
        }
    }

    /// As [`Blobs::chunk_list`], but the list of a film stays on the disk.
    pub fn paged_chunk_list(&self, hash: &Hash) -> Result<ChunkList, BlobError> {
        let Some(size) = self.size(hash).filter(|size| *size > BLOB_BYTES_MAX) else {
            return self.lists.get_or_read(&self.paths, hash).map(ChunkList::in_memory);
        };
        let path = self.paths.list(hash);
        let load = || ChunkList::load(&path, hash, size).ok().flatten();
        if let Some(list) = load() {
            return Ok(list);
        }
        // Peers ask again while a film is read for minutes. They all wait for that one reading.
        let _making = self.lists.making.lock();
        if let Some(list) = load() {
            return Ok(list);
        }
        let list = verify(&self.paths.blob(hash), hash)?;
        let store = || {
            let temp = self.paths.temp_with(list.as_flattened())?;
            self.paths.move_to_list_path(temp.path(), hash)?;
            Ok(ChunkList::unchecked(temp.into_file(), size))
        };
        store().map_err(write_error(&path, list.as_flattened().len() as u64))
    }
}

/// The chunk lists that were made last, kept in memory.
#[derive(Default)]
pub(super) struct ListCache {
    cached: Mutex<CachedLists>,
    /// Held while the list of a film is made.
    making: Mutex<()>,
}

#[derive(Default)]
struct CachedLists {
    lists: HashMap<Hash, Arc<[Hash]>>,
    /// The blobs in the order in which their lists were made.
    order: VecDeque<Hash>,
    /// Number of hashes in all lists.
    hash_count: usize,
}

impl ListCache {
    /// The chunk list of a blob, from memory or from the blob's bytes. Reading them verifies the blob.
    pub(crate) fn get_or_read(&self, paths: &BlobPaths, hash: &Hash) -> Result<Arc<[Hash]>, BlobError> {
        if let Some(list) = self.cached.lock().lists.get(hash) {
            return Ok(Arc::clone(list));
        }
        let list: Arc<[Hash]> = verify(&paths.blob(hash), hash)?.into();
        self.cached.lock().insert_list(*hash, Arc::clone(&list));
        Ok(list)
    }

    /// Forgets the list of a blob whose file is removed, or moved aside because it is damaged. Otherwise `get_or_read`
    /// would go on answering from memory.
    pub(crate) fn forget(&self, hash: &Hash) {
        let mut cached = self.cached.lock();
        if let Some(list) = cached.lists.remove(hash) {
            cached.hash_count -= list.len();
            cached.order.retain(|other| other != hash);
        }
    }
}

impl CachedLists {
    /// Adds a list, and forgets the oldest ones while a limit is exceeded.
    fn insert_list(&mut self, hash: Hash, list: Arc<[Hash]>) {
        let len = list.len();
        if self.lists.insert(hash, list).is_some() {
            return;
        }
        self.order.push_back(hash);
        self.hash_count += len;
        while self.hash_count > LIST_HASHES_MAX || self.order.len() > LISTS_MAX {
            let Some(oldest) = self.order.pop_front() else { break };
            self.hash_count -= self.lists.remove(&oldest).map_or(0, |list| list.len());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_in_memory_stay_within_their_limits() {
        let mut cached = CachedLists::default();
        let name = |i: usize| std::array::from_fn(|b| (i >> (8 * (b % 4))) as u8);
        for i in 0..=LISTS_MAX {
            cached.insert_list(name(i), Vec::new().into());
        }
        assert_eq!((cached.order.len(), cached.lists.len()), (LISTS_MAX, LISTS_MAX));
        assert!(!cached.lists.contains_key(&name(0)) && cached.lists.contains_key(&name(LISTS_MAX)));
        let mut cached = CachedLists::default();
        cached.insert_list(name(0), vec![[0; 32]; LIST_HASHES_MAX - 1].into());
        cached.insert_list(name(1), vec![[0; 32]; 1].into());
        assert_eq!((cached.hash_count, cached.lists.len()), (LIST_HASHES_MAX, 2));
        cached.insert_list(name(2), vec![[0; 32]; 1].into());
        assert_eq!((cached.hash_count, cached.lists.len()), (2, 2));
    }
}
