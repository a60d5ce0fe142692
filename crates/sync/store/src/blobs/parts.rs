//! Keeps track of all downloads under way (*parts*) of images (*blobs*): begins or resumes them, lists them and gives them
//! up. `part/` has what one download does.
//!
//! On the disk a download is the file `parts/HASH.part` with the bytes so far, and `parts/HASH.list` with the hashes of its
//! chunks (the *chunk list*). In memory, [`OpenParts`] makes sure that all callers who want the same blob share one
//! download.

use std::collections::HashMap;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;

use crate::Hash;
use crate::blobs::list::verify_list;
use crate::blobs::part::{Inner, Part};
use crate::blobs::paths::BlobPaths;
use crate::blobs::{BlobError, Blobs, FILM_BYTES_MAX, ListError, PartError};
use crate::files::{self, unhex};

/// A download, as [`crate::Blobs::parts`] lists it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PartInfo {
    /// The blob.
    pub hash: Hash,
    /// Its size in bytes.
    pub size: u64,
    /// Number of bytes that are here. If the download is open in this process they are verified, otherwise they are
    /// the bytes that its file takes on the disk.
    pub have_bytes: u64,
}

/// Downloads that somebody in this process holds. The references are weak, so a file closes with its last [`Part`].
pub(super) type OpenParts = Mutex<HashMap<Hash, Weak<Inner>>>;

/// Removes chunk lists whose download is gone. One is left if the process is killed between the last two steps of
/// finishing a download.
pub(super) fn remove_orphaned_lists(paths: &BlobPaths) {
    let is_list = |path: &PathBuf| path.extension().is_some_and(|ending| ending == "list");
    for list in files::entries(&paths.parts()).map(|entry| entry.path()).filter(is_list) {
        if !list.with_extension("part").exists() {
            // Nothing reads it; the next start tries again.
            let _ = files::remove_if_there(&list);
        }
    }
}

impl Blobs {
    /// Begins or resumes a download. Several callers for one blob share one [`Part`].
    pub fn part_begin(&self, hash: &Hash, size: u64) -> Result<Part, PartError> {
        if size > FILM_BYTES_MAX {
            return Err(PartError::TooLarge { size });
        }
        // An empty blob has no chunk by which its hash could be verified later. So that is done now.
        if size == 0 && !verify_list(hash, size, &[]) {
            return Err(ListError { hash: *hash }.into());
        }
        let part = self.open_part(hash, size)?;
        // This takes minutes for a film, so other downloads must not wait for it.
        part.inner.find_chunks_once()?;
        Ok(part)
    }

    fn open_part(&self, hash: &Hash, size: u64) -> Result<Part, PartError> {
        // This lock is held to the end, since two callers must not open the same files.
        let mut open_parts = self.open_parts.lock();
        if self.paths.size(hash).is_some() {
            return Err(PartError::Here { hash: *hash });
        }
        let open_part = open_parts.get(hash).and_then(Weak::upgrade);
        if let Some(inner) = open_part.filter(|inner| !inner.lock().has_ended) {
            return match inner.size == size {
                true => Ok(Part { inner }),
                false => Err(PartError::OtherSize { hash: *hash, size, begun: inner.size }),
            };
        }
        let inner = Arc::new(Inner::open(&self.paths, hash, size)?);
        // Parts that nobody holds any more are forgotten.
        open_parts.retain(|_, part| part.strong_count() > 0);
        open_parts.insert(*hash, Arc::downgrade(&inner));
        Ok(Part { inner })
    }

    /// Downloads under way, in this process or left by an earlier one.
    pub fn parts(&self) -> Result<Vec<PartInfo>, BlobError> {
        let folder = self.paths.parts();
        let open_parts = self.open_parts.lock();
        let list = || -> io::Result<Vec<PartInfo>> {
            let mut infos = Vec::new();
            for entry in std::fs::read_dir(&folder)? {
                let entry = entry?;
                let name = entry.file_name();
                let Some(hash) = name.to_str().and_then(|name| unhex(name.strip_suffix(".part")?)) else {
                    continue;
                };
                let about = match entry.path().symlink_metadata() {
                    // It was finished or given up meanwhile.
                    Err(e) if e.kind() == io::ErrorKind::NotFound => continue,
                    other => other?,
                };
                let have_bytes = match open_parts.get(&hash).and_then(Weak::upgrade) {
                    Some(inner) => inner.progress(&inner.lock()).have_bytes,
                    None => about.len().min(platform::disk::bytes_taken(&entry.path()).unwrap_or(0)),
                };
                infos.push(PartInfo { hash, size: about.len(), have_bytes });
            }
            infos.sort_unstable_by_key(|info| info.hash);
            Ok(infos)
        };
        list().map_err(|source| BlobError::Io { path: folder.clone(), source })
    }

    /// Gives up a download. Every method of a [`Part`] that somebody still holds fails from then on. Returns false if
    /// there was no such download.
    pub fn remove_part(&self, hash: &Hash) -> Result<bool, BlobError> {
        let mut open_parts = self.open_parts.lock();
        if let Some(inner) = open_parts.remove(hash).and_then(|part| part.upgrade()) {
            inner.lock().has_ended = true;
        }
        let remove = |path: PathBuf| {
            self.paths.remove_open_file(&path).map_err(|source| BlobError::Io { path: path.clone(), source })
        };
        remove(self.paths.part_list(hash))?;
        remove(self.paths.part(hash))
    }
}
