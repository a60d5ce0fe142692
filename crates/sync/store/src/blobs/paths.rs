//! Where the files of images (*blobs*) lie in the user's data folder (the *home*), and how a file gets there safely: it is
//! written to `tmp/`, synced, renamed to `blobs/xx/HASH`, and its folder is synced. `xx` is the first two digits of the
//! hash. Imports and finished downloads both use these steps.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

use parking_lot::Mutex;
use platform::disk;
use tempfile::NamedTempFile;

use crate::blobs::BlobError;
use crate::blobs::siblings::{Siblings, Source};
use crate::files::{self, hex, private_dir};
use crate::{Hash, Home};

/// Threads that sync the files of one group at the same time. The disk joins their flushes, which is faster than one
/// after the other.
const SYNC_THREADS: usize = 4;

/// The paths of a home's blobs, by their hashes.
#[derive(Clone)]
pub(super) struct BlobPaths {
    pub home: Home,
    /// Bytes of the disk that blobs leave free (`room.rs`).
    pub reserve_bytes: u64,
    /// For the folders that were listed: when each had last changed, and the bytes of its blobs.
    pub folder_sizes: Arc<Mutex<BTreeMap<PathBuf, (SystemTime, u64)>>>,
    /// The other homes of the household (`siblings.rs`).
    pub siblings: Option<Arc<Siblings>>,
}

impl BlobPaths {
    pub(crate) fn new(home: &Home) -> BlobPaths {
        BlobPaths { home: home.clone(), reserve_bytes: 0, folder_sizes: Arc::default(), siblings: None }
    }

    pub(crate) fn blobs(&self) -> PathBuf {
        self.home.path().join("blobs")
    }

    pub(crate) fn parts(&self) -> PathBuf {
        self.home.path().join("parts")
    }

    /// The folder of copies for other programs.
    pub(crate) fn opened(&self) -> PathBuf {
        self.home.path().join("opened")
    }

    /// The folders in which the gallery receives files: the user's, and those of guests.
    pub(crate) fn uploads(&self) -> [PathBuf; 2] {
        [self.home.path().join("uploads"), self.home.path().join("gallery").join("uploads")]
    }

    pub(crate) fn aside(&self) -> PathBuf {
        self.home.path().join("set-aside")
    }

    pub(crate) fn tmp(&self) -> PathBuf {
        self.home.tmp()
    }

    /// The folder of a blob: there is one for each first byte of a hash.
    pub(crate) fn folder(&self, hash: &Hash) -> PathBuf {
        self.blobs().join(&hex(hash)[..2])
    }

    /// The file of a blob, whether it is there or not.
    pub(crate) fn blob(&self, hash: &Hash) -> PathBuf {
        self.folder(hash).join(hex(hash))
    }

    /// The stored chunk list of a film.
    pub(crate) fn list(&self, hash: &Hash) -> PathBuf {
        self.lists().join(hex(hash))
    }

    /// Makes a file the stored chunk list of a film. It is not synced, since a lost list is made again from the film.
    pub(crate) fn move_to_list_path(&self, from: &Path, hash: &Hash) -> io::Result<()> {
        private_dir(&self.lists())?;
        disk::rename(from, self.list(hash))
    }

    /// Where a damaged blob is moved to.
    pub(crate) fn bad(&self, hash: &Hash) -> PathBuf {
        self.bad_folder().join(hex(hash))
    }

    pub(crate) fn lists(&self) -> PathBuf {
        self.home.path().join("lists")
    }

    pub(crate) fn bad_folder(&self) -> PathBuf {
        self.home.path().join("bad")
    }

    /// The file of a download under way.
    pub(crate) fn part(&self, hash: &Hash) -> PathBuf {
        self.parts().join(format!("{}.part", hex(hash)))
    }

    /// The file with the hashes by which a download under way verifies each chunk that arrives.
    pub(crate) fn part_list(&self, hash: &Hash) -> PathBuf {
        self.parts().join(format!("{}.list", hex(hash)))
    }

    /// Size of a blob that is here.
    pub(crate) fn size(&self, hash: &Hash) -> Option<u64> {
        fs::metadata(self.blob(hash)).ok().filter(fs::Metadata::is_file).map(|m| m.len())
    }

    /// Makes a file in `tmp/` with mode 0600. It is removed again unless it is renamed.
    pub(crate) fn temp(&self) -> io::Result<NamedTempFile> {
        disk::temp_file(&self.tmp())
    }

    /// Writes bytes to a new file in `tmp/`, without a sync.
    pub(crate) fn temp_with(&self, bytes: &[u8]) -> io::Result<NamedTempFile> {
        let mut temp = self.temp()?;
        temp.write_all(bytes)?;
        Ok(temp)
    }

    /// Removes a file that may be open; false if there was none. On some disks of Windows such a file keeps its name until it is
    /// closed. So it is moved to `tmp/` first, if there is room for that.
    pub(crate) fn remove_open_file(&self, path: &Path) -> io::Result<bool> {
        let move_away = |temp: NamedTempFile| disk::rename(path, temp.into_temp_path());
        if path.is_file() && self.temp().and_then(move_away).is_ok() {
            return Ok(true);
        }
        files::remove_if_there(path)
    }

    /// Moves a synced file to where its blob is stored, or removes it in favour of a sibling's. This is durable only after
    /// [`BlobPaths::sync_folders`].
    pub(crate) fn move_to_blob_path(&self, from: &Path, hash: &Hash, source: Source) -> io::Result<()> {
        match &source {
            Source::Own { .. } => self.rename_to_blob(from, hash),
            Source::Link(link) => {
                self.rename_to_blob(link, hash)?;

                // The blob is stored by now, so a file that stays is no failure.
                let _ = self.remove_open_file(from);
                Ok(())
            }
        }
    }

    pub(crate) fn rename_to_blob(&self, from: &Path, hash: &Hash) -> io::Result<()> {
        let folder = self.folder(hash);
        if !folder.exists() {
            private_dir(&folder)?;
        }
        disk::rename(from, self.blob(hash))
    }

    /// Makes the names of these blobs durable, and also those of their folders, which may be new.
    pub(crate) fn sync_folders<'a>(&self, hashes: impl Iterator<Item = &'a Hash>) -> io::Result<()> {
        let folders: BTreeSet<PathBuf> = hashes.map(|hash| self.folder(hash)).collect();
        if folders.is_empty() {
            return Ok(());
        }
        let folders: Vec<PathBuf> = [self.blobs()].into_iter().chain(folders).collect();
        sync_each(&folders, |folder| disk::sync_folder(folder)).into_iter().collect()
    }
}

/// Syncs many files. Returns one result for each, in order.
pub(crate) fn sync_all(files: &[&File]) -> Vec<io::Result<()>> {
    sync_each(files, |file| disk::sync(file))
}

/// Calls `sync` for many files or folders on several threads. Returns one result for each, in order.
pub(crate) fn sync_each<T: Sync>(files: &[T], sync: fn(&T) -> io::Result<()>) -> Vec<io::Result<()>> {
    if let [only_file] = files {
        return vec![sync(only_file)];
    }
    let files_per_thread = files.len().div_ceil(SYNC_THREADS).max(1);
    std::thread::scope(|scope| {
        let shares = files.chunks(files_per_thread);
        let sync_share = move |share: &[T]| share.iter().map(sync).collect::<Vec<_>>();
        let threads: Vec<_> = shares.map(|share| scope.spawn(move || sync_share(share))).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("syncing does not panic")).collect()
    })
}

/// Turns an error while writing a file of `needed` bytes into a [`BlobError`].
pub(super) fn write_error(path: &Path, needed: u64) -> impl Fn(io::Error) -> BlobError + use<> {
    let path = path.to_path_buf();
    move |source| match files::is_full(&source) {
        true => BlobError::DiskFull { path: path.clone(), needed },
        false => BlobError::Io { path: path.clone(), source },
    }
}

/// Turns an error while reading a blob into a [`BlobError`].
pub(super) fn read_error(path: &Path, hash: &Hash) -> impl Fn(io::Error) -> BlobError + use<> {
    let (path, hash) = (path.to_path_buf(), *hash);
    move |source| match source.kind() {
        io::ErrorKind::NotFound => BlobError::Missing { hash },
        _ => BlobError::Io { path: path.clone(), source },
    }
}
