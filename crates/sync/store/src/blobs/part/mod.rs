//! One download under way (a *part*) of an image's bytes (a *blob*). The blob is known by its hash, and its size was stated
//! by a peer. The network code drives a download in four steps:
//!
//! 1. `Blobs::part_begin` opens it, and finds what an earlier process has left (`resume.rs`).
//! 2. [`Part::set_list`] takes the *chunk list*, which has a hash of each *chunk* of 256 KiB. A blob of one chunk needs
//!    none.
//! 3. [`Part::write_chunk`] takes the [`Part::missing`] chunks, in any order and from any peer. It verifies each by the
//!    list, and writes it to its place in the file.
//! 4. [`Part::finish`] turns the file into a stored blob (`finish.rs`).

mod finish;
mod gaps;
mod new_list;
mod resume;

use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::Hash;
use crate::blobs::early_sync::EarlySync;
use crate::blobs::list::{chaining_value, chunk_begin, chunk_count, chunk_len};
use crate::blobs::paths::BlobPaths;
use crate::blobs::{CHUNK_BYTES, ChunkList, PartError};
use crate::files;

use gaps::Gaps;
pub use new_list::NewList;

/// How far a download is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// Number of chunks that are here.
    pub have: u32,
    /// Number of chunks of the blob.
    pub chunks: u32,
    /// Number of bytes that are here.
    pub have_bytes: u64,
    /// Size of the blob in bytes.
    pub size: u64,
}

impl Progress {
    /// Whether every chunk is here, so that [`Part::finish`] can be called.
    pub fn is_complete(&self) -> bool {
        self.have == self.chunks
    }
}

/// A download under way. Clones share it, so that several sources can feed it from several threads. All callers of
/// [`crate::Blobs::part_begin`] for one blob get clones of the same download.
#[derive(Clone)]
pub struct Part {
    pub(super) inner: Arc<Inner>,
}

/// What the clones of a [`Part`] share.
pub(super) struct Inner {
    paths: BlobPaths,
    pub hash: Hash,
    pub size: u64,
    /// It has holes where chunks are missing.
    pub file: File,
    state: Mutex<State>,
    /// Whether the file was searched for the chunks of an earlier process. Locked during that search.
    is_searched: Mutex<bool>,
    early_sync: Mutex<EarlySync>,
}

/// What changes during a download. [`Part::write_chunk`] hashes and writes while its lock is free, so that several
/// threads can do so at the same time.
pub(super) struct State {
    /// The chunk list, by which chunks are verified. `None` while a blob of several chunks has none.
    list: Option<ChunkList>,
    missing: Gaps,
    /// Whether the download was finished or given up.
    pub has_ended: bool,
}

impl Part {
    /// The blob.
    pub fn hash(&self) -> Hash {
        self.inner.hash
    }

    /// The blob's size in bytes.
    pub fn size(&self) -> u64 {
        self.inner.size
    }

    /// Its file, in which each chunk that is here lies at its place. It is renamed when the download is finished.
    pub fn path(&self) -> PathBuf {
        self.inner.paths.part(&self.inner.hash)
    }

    /// Whether [`Part::set_list`] must be called before the first chunk can be taken. True for a blob of several
    /// chunks, unless an earlier process stored its list.
    pub fn needs_list(&self) -> bool {
        self.inner.lock().list.is_none()
    }

    /// Numbers of the chunks that are not here, as ascending ranges.
    pub fn missing(&self) -> Vec<Range<u32>> {
        self.inner.lock().missing.ranges()
    }

    /// Whether a chunk is here.
    pub fn has_chunk(&self, index: u32) -> bool {
        index < chunk_count(self.inner.size) && !self.inner.lock().missing.contains(index)
    }

    /// The chunk list, for a peer that fetches chunks of this download; `None` until there is one.
    pub fn list(&self) -> Option<ChunkList> {
        self.inner.lock().list.clone()
    }

    /// A chunk that is here, verified. One that cannot be read rightly counts as missing from then on.
    pub fn read_chunk(&self, index: u32) -> Option<Vec<u8>> {
        let inner = &self.inner;
        let list = self.list().filter(|_| self.has_chunk(index))?;
        let mut bytes = vec![0; chunk_len(inner.size, index)];
        let is_read = platform::disk::read_exact_at(&inner.file, &mut bytes, chunk_begin(index)).is_ok();
        if !is_read || inner.verify(&list, index, &bytes).is_err() {
            inner.lock().missing.insert(index);
            return None;
        }
        Some(bytes)
    }

    /// How far the download is.
    pub fn progress(&self) -> Progress {
        self.inner.progress(&self.inner.lock())
    }

    /// Verifies one chunk and writes it. A chunk that is here already is not written again. A written chunk survives
    /// a kill at once. A power cut may lose it, which the next [`crate::Blobs::part_begin`] finds out.
    ///
    /// After [`PartError::FalseSize`] whoever stated the size is to blame. After [`PartError::WrongChunk`] it is the sender,
    /// except if the stated size makes a single chunk: then that size may be false instead.
    pub fn write_chunk(&self, index: u32, bytes: &[u8]) -> Result<Progress, PartError> {
        let inner = &self.inner;
        let list = {
            let state = inner.lock_open()?;
            if index >= chunk_count(inner.size) {
                return Err(PartError::NoSuchChunk { hash: inner.hash, index });
            }
            if !state.missing.contains(index) {
                return Ok(inner.progress(&state));
            }
            state.list.clone().ok_or(PartError::NoList { hash: inner.hash })?
        };
        inner.verify(&list, index, bytes)?;
        let path = inner.paths.part(&inner.hash);
        let has_room = inner.paths.require_room(bytes.len() as u64);
        has_room
            .and_then(|()| platform::disk::write_all_at(&inner.file, bytes, chunk_begin(index)))
            .and_then(|()| inner.sync_early(|sync| sync.note_written(&inner.file, bytes.len())))
            .map_err(|e| {
                let progress = self.progress();
                write_error(&path, progress.size - progress.have_bytes)(e)
            })?;
        let mut state = inner.lock_open()?;
        state.missing.remove(index);
        Ok(inner.progress(&state))
    }
}

impl Inner {
    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// As [`Inner::lock`], but fails if the download has ended.
    fn lock_open(&self) -> Result<MutexGuard<'_, State>, PartError> {
        let state = self.lock();
        if state.has_ended { Err(PartError::Ended { hash: self.hash }) } else { Ok(state) }
    }

    pub(crate) fn progress(&self, state: &State) -> Progress {
        let chunks = chunk_count(self.size);
        let have = chunks - state.missing.count();
        // Only the last chunk can be short.
        let lacks_last = state.missing.contains(chunks.saturating_sub(1));
        let shortfall = if lacks_last { 0 } else { chunk_begin(chunks) - self.size };
        Progress { have, chunks, have_bytes: chunk_begin(have) - shortfall, size: self.size }
    }

    /// Takes a step of the early syncs. If one has failed, any chunk may be lost, so all count as missing.
    fn sync_early(&self, step: impl FnOnce(&mut EarlySync) -> io::Result<()>) -> io::Result<()> {
        let result = step(&mut self.early_sync.lock());
        result.inspect_err(|_| self.lock().missing = Gaps::all(chunk_count(self.size)))
    }

    /// Checks the bytes of a chunk by the chunk list, and their number by the blob's size.
    fn verify(&self, list: &ChunkList, index: u32, bytes: &[u8]) -> Result<(), PartError> {
        let wrong_chunk = PartError::WrongChunk { hash: self.hash, index };
        if bytes.is_empty() || bytes.len() > CHUNK_BYTES {
            return Err(wrong_chunk);
        }
        let unreadable = |source| PartError::Io { path: self.paths.part_list(&self.hash), source };
        let is_right = match list.get(index).map_err(unreadable)? {
            // A blob of one chunk has the empty list: its own hash verifies that chunk.
            None => *blake3::hash(bytes).as_bytes() == self.hash,
            // A chaining value is BLAKE3's hash of a chunk at its position.
            Some(value) => value == chaining_value(index, bytes),
        };
        if !is_right {
            return Err(wrong_chunk);
        }
        if bytes.len() != chunk_len(self.size, index) {
            // The chunk is the true one, so the stated size is false: the blob ends where this chunk does.
            let actual = chunk_begin(index) + bytes.len() as u64;
            return Err(PartError::FalseSize { hash: self.hash, size: self.size, actual });
        }
        Ok(())
    }
}

/// Turns an error while writing a file that still needs `needed` bytes into a [`PartError`].
fn write_error(path: &Path, needed: u64) -> impl Fn(io::Error) -> PartError + use<> {
    let path = path.to_path_buf();
    move |source| match files::is_full(&source) {
        true => PartError::DiskFull { path: path.clone(), needed },
        false => PartError::Io { path: path.clone(), source },
    }
}
