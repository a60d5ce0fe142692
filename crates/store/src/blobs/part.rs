//! A download of an image that is under way (a *part*). Its chunks come in any order and from any peer, and each is
//! verified by itself. If the program ends before all are here, the download goes on later: the file has holes where
//! chunks are missing, so it says itself which are here.

use std::fs::{File, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::Hash;
use crate::blobs::list::{chaining_value, chunk_begin, chunk_count, chunk_len, verify_list};
use crate::blobs::parts::finish;
use crate::blobs::paths::BlobPaths;
use crate::blobs::{Blob, CHUNK_BYTES, ListError, PartError};
use crate::files::{self, FILE_MODE};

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

pub(super) struct Inner {
    paths: BlobPaths,
    pub hash: Hash,
    pub size: u64,
    pub file: File,
    state: Mutex<State>,
}

/// The part of a download that changes. [`Part::write_chunk`] hashes and writes while its lock is free, so that several
/// threads can do so at the same time.
pub(super) struct State {
    /// The chunk list, by which chunks are verified. `None` while a blob of several chunks has none.
    list: Option<Arc<[Hash]>>,
    /// For each chunk whether it is here.
    is_here: Vec<bool>,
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

    /// Whether [`Part::set_list`] must be called before the first chunk can be taken. True for a blob of several
    /// chunks, unless an earlier process stored its list.
    pub fn needs_list(&self) -> bool {
        self.inner.lock().list.is_none()
    }

    /// Takes the chunk list from any peer, if it is the true one, and stores it. Calling this again does nothing. The true
    /// list is refused too if the blob's size was stated falsely and makes another number of chunks.
    pub fn set_list(&self, list: &[Hash]) -> Result<(), PartError> {
        let inner = &self.inner;
        if !verify_list(&inner.hash, inner.size, list) {
            return Err(ListError { hash: inner.hash }.into());
        }
        let mut state = inner.lock_open()?;
        if state.list.is_none() {
            let path = inner.paths.part_list(&inner.hash);
            let store = || inner.paths.temp_with(list.as_flattened())?.persist(&path).map_err(|e| e.error);
            store().map_err(write_error(&path, inner.size))?;
            state.list = Some(list.into());
            // An earlier process may have left chunks and lost their list.
            let part_path = inner.paths.part(&inner.hash);
            inner.find_chunks(&mut state).map_err(write_error(&part_path, inner.size))?;
        }
        Ok(())
    }

    /// Numbers of the chunks that are not here, as ascending ranges.
    pub fn missing(&self) -> Vec<Range<u32>> {
        let state = self.inner.lock();
        let mut ranges: Vec<Range<u32>> = Vec::new();
        for (index, _) in (0..).zip(&state.is_here).filter(|(_, is_here)| !**is_here) {
            match ranges.last_mut() {
                Some(last) if last.end == index => last.end = index + 1,
                _ => ranges.push(index..index + 1),
            }
        }
        ranges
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
            match state.is_here.get(index as usize) {
                None => return Err(PartError::NoSuchChunk { hash: inner.hash, index }),
                Some(true) => return Ok(inner.progress(&state)),
                Some(false) => state.list.clone().ok_or(PartError::NoList { hash: inner.hash })?,
            }
        };
        inner.verify(&list, index, bytes)?;
        let path = inner.paths.part(&inner.hash);
        inner.file.write_all_at(bytes, chunk_begin(index)).map_err(|e| {
            let progress = self.progress();
            write_error(&path, progress.size - progress.have_bytes)(e)
        })?;
        let mut state = inner.lock_open()?;
        state.is_here[index as usize] = true;
        Ok(inner.progress(&state))
    }

    /// Turns the complete download into a blob, durably. After an error the download stays, unless only the last sync
    /// failed: then the blob is stored, but a power cut may lose it.
    pub fn finish(&self) -> Result<Blob, PartError> {
        finish(&self.inner.paths, std::slice::from_ref(self)).swap_remove(0)
    }

    /// Turns an error while finishing this download into a [`PartError`].
    pub(super) fn finish_error(&self, e: io::Error) -> PartError {
        write_error(&self.inner.paths.blob(&self.inner.hash), self.inner.size)(e)
    }
}

impl Inner {
    pub fn lock(&self) -> MutexGuard<'_, State> {
        // A panic cannot leave this state half changed, since each change is one assignment.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// As [`Inner::lock`], but fails if the download has ended.
    fn lock_open(&self) -> Result<MutexGuard<'_, State>, PartError> {
        let state = self.lock();
        if state.has_ended { Err(PartError::Ended { hash: self.hash }) } else { Ok(state) }
    }

    pub fn progress(&self, state: &State) -> Progress {
        let mut progress =
            Progress { have: 0, chunks: chunk_count(self.size), have_bytes: 0, size: self.size };
        for (index, _) in (0..).zip(&state.is_here).filter(|(_, is_here)| **is_here) {
            progress.have += 1;
            progress.have_bytes += chunk_len(self.size, index) as u64;
        }
        progress
    }

    /// Checks the bytes of a chunk by the chunk list, and their number by the blob's size.
    fn verify(&self, list: &[Hash], index: u32, bytes: &[u8]) -> Result<(), PartError> {
        let wrong_chunk = PartError::WrongChunk { hash: self.hash, index };
        if bytes.is_empty() || bytes.len() > CHUNK_BYTES {
            return Err(wrong_chunk);
        }
        let is_right = match list {
            [] => *blake3::hash(bytes).as_bytes() == self.hash,
            _ => list.get(index as usize) == Some(&chaining_value(index, bytes)),
        };
        match is_right {
            false => Err(wrong_chunk),
            true if bytes.len() == chunk_len(self.size, index) => Ok(()),
            true => Err(PartError::FalseSize {
                hash: self.hash,
                size: self.size,
                actual: chunk_begin(index) + bytes.len() as u64,
            }),
        }
    }

    /// Opens the files of a download. Makes them, or finds out which chunks they hold.
    pub fn open(paths: &BlobPaths, hash: &Hash, size: u64) -> Result<Inner, PartError> {
        let path = paths.part(hash);
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false).mode(FILE_MODE);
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
    fn find_chunks(&self, state: &mut State) -> io::Result<usize> {
        let Some(list) = state.list.clone() else { return Ok(0) };
        let mut bytes = Vec::new();
        for (index, is_here) in (0..).zip(&mut state.is_here) {
            let (begin, len) = (chunk_begin(index), chunk_len(self.size, index));
            if has_data(&self.file, begin, len) {
                bytes.resize(len, 0);
                self.file.read_exact_at(&mut bytes, begin)?;
                *is_here = self.verify(&list, index, &bytes).is_ok();
            }
        }
        Ok(state.is_here.iter().filter(|is_here| **is_here).count())
    }
}

fn write_error(path: &Path, needed: u64) -> impl Fn(io::Error) -> PartError + use<> {
    let path = path.to_path_buf();
    move |source| match files::is_full(&source) {
        true => PartError::DiskFull { path: path.clone(), needed },
        false => PartError::Io { path: path.clone(), source },
    }
}

/// Whether anything was ever written to this part of the file. Holes need not be hashed. If the system cannot tell,
/// the answer is yes.
fn has_data(file: &File, begin: u64, len: usize) -> bool {
    match rustix::fs::seek(file, rustix::fs::SeekFrom::Data(begin)) {
        Ok(data) => data < begin + len as u64,
        Err(rustix::io::Errno::NXIO) => false,
        Err(_) => true,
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

/// The blob that a download will be, if all its chunks are here.
pub(super) fn complete_blob(inner: &Inner) -> Result<Blob, PartError> {
    let state = inner.lock_open()?;
    match state.is_here.iter().filter(|is_here| !**is_here).count() {
        0 => Ok(Blob { hash: inner.hash, size: inner.size, was_here: false }),
        missing => Err(PartError::Incomplete { hash: inner.hash, missing: missing as u32 }),
    }
}

/// Moves a synced download to where its blob is stored, and ends it.
pub(super) fn move_to_blob(part: &Part) -> Result<(), PartError> {
    let inner = &part.inner;
    let mut state = inner.lock();
    if state.has_ended {
        // Another clone of this download was finished just now, perhaps in the same group; or it was given up.
        let is_stored = inner.paths.size(&inner.hash).is_some();
        return if is_stored { Ok(()) } else { Err(PartError::Ended { hash: inner.hash }) };
    }
    let moved = inner.paths.move_to_blob_path(&inner.paths.part(&inner.hash), &inner.hash);
    moved.map_err(|e| part.finish_error(e))?;
    state.has_ended = true;
    // Nothing reads the list any more. If it cannot be removed now, `Blobs::open` tries again.
    let _ = files::remove_if_there(&inner.paths.part_list(&inner.hash));
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::Home;
    use crate::blobs::Blobs;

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
    fn an_error_names_the_file_that_cannot_be_read() {
        let (_dir, blobs, _) = complete_part();
        let bytes = vec![7_u8; CHUNK_BYTES + 5];
        let part = blobs.part_begin(blake3::hash(&bytes).as_bytes(), bytes.len() as u64).unwrap();
        // The file ends within the second chunk.
        part.inner.file.write_all_at(b"x", chunk_begin(1)).unwrap();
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
