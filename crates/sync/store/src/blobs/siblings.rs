//! Lets the homes of one household store a blob once. A home that is about to store a blob which a *sibling* (another of these
//! homes) has, makes a hard link to the sibling's file instead.
//!
//! Nothing else changes for either home: nobody writes to a blob, and each deletes only its own link. Where the disk has no hard
//! links, or the sibling's file is damaged, the home keeps a copy of its own.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use platform::disk;
use tempfile::TempPath;

use crate::blobs::Blobs;
use crate::blobs::paths::BlobPaths;
use crate::blobs::verify::verify;
use crate::files::hex;
use crate::{Hash, backup};

/// The file in the household's folder that a home locks while it stores a blob which no sibling has.
const LOCK_FILE: &str = ".storing";
/// The lock is held for one rename. If it takes longer than this, its holder is suspended, and a second copy is the lesser harm.
const LOCK_WAIT: Duration = Duration::from_millis(200);
const LOCK_PAUSE: Duration = Duration::from_millis(1);

/// Where the other homes of a household are.
pub struct Siblings {
    /// The folder with the homes of the household's people. It may not exist, and it may lie inside this home.
    folder: PathBuf,
    /// Lists the other homes. People come and go while a home is open.
    list: Box<dyn Fn() -> Vec<PathBuf> + Send + Sync>,
}

impl Siblings {
    /// `folder` has the homes of the household's people, and `list` returns all homes but this one.
    pub fn new(folder: PathBuf, list: impl Fn() -> Vec<PathBuf> + Send + Sync + 'static) -> Siblings {
        Siblings { folder, list: Box::new(list) }
    }

    /// The siblings' files of a blob.
    pub fn files_of(&self, hash: &Hash) -> Vec<PathBuf> {
        let files = (self.list)().into_iter().map(|home| home.join(backup::blob_path(hash)));
        files.filter(|file| file.is_file()).collect()
    }

    /// `None` if there is no household, or the lock cannot be had in time.
    fn lock(&self) -> Option<File> {
        let file =
            platform::private::file().create(true).truncate(false).open(self.folder.join(LOCK_FILE)).ok()?;
        let deadline = Instant::now() + LOCK_WAIT;

        loop {
            match file.try_lock() {
                Ok(()) => return Some(file),
                Err(TryLockError::WouldBlock) if Instant::now() < deadline => std::thread::sleep(LOCK_PAUSE),
                Err(_) => return None,
            }
        }
    }
}

/// Which file is to become a blob. [`BlobPaths::move_to_blob_path`] takes it.
pub(super) enum Source {
    /// A verified link to a sibling's file, in `tmp/`.
    Link(TempPath),
    /// The file that this home has written. While the lock is held, no sibling stores the same blob as a second copy.
    Own { _lock: Option<File> },
}

impl BlobPaths {
    /// Looks for the blob in the siblings. This reads their file, which takes long for a film.
    pub(super) fn choose_source(&self, hash: &Hash) -> Source {
        let Some(siblings) = self.siblings.as_ref().filter(|siblings| !(siblings.list)().is_empty()) else {
            return Source::Own { _lock: None };
        };

        let lock = siblings.lock();
        let files = siblings.files_of(hash);
        if files.is_empty() {
            return Source::Own { _lock: lock };
        }

        // The others need not wait while the file is read.
        drop(lock);
        match files.iter().find_map(|file| self.verified_link(file, hash)) {
            Some(link) => Source::Link(link),
            None => Source::Own { _lock: None },
        }
    }

    /// The link is made first and verified then, because the sibling may replace its file at any time.
    fn verified_link(&self, file: &Path, hash: &Hash) -> Option<TempPath> {
        let make_link = |path: &Path| fs::hard_link(file, path);
        let link = tempfile::Builder::new().prefix(&hex(hash)[..8]).make_in(self.tmp(), make_link).ok()?;
        let link = link.into_temp_path();

        verify(&link, hash).ok()?;
        Some(link)
    }

    /// The folder of the people's homes, whose files are not this home's.
    pub(super) fn household_folder(&self) -> Option<&Path> {
        self.siblings.as_ref().map(|siblings| siblings.folder.as_path())
    }

    /// Gives bytes of their own to those of these files that have a second name. People may edit them, and that must not change a
    /// sibling's photo.
    pub(super) fn unshare(&self, files: impl Iterator<Item = PathBuf>) {
        if self.siblings.as_ref().is_none_or(|siblings| (siblings.list)().is_empty()) {
            return;
        }

        for path in files.filter(|path| path.is_file() && disk::name_count(path).is_ok_and(|count| count > 1))
        {
            if let Err(error) = self.replace_by_copy(&path) {
                tracing::warn!(
                    "{} is still linked to a stored photo; do not edit it: {error}",
                    path.display()
                );
            }
        }
    }

    fn replace_by_copy(&self, path: &Path) -> io::Result<()> {
        let mut original = File::open(path)?;
        self.require_room(original.metadata()?.len())?;

        let mut copy = self.temp()?;
        io::copy(&mut original, copy.as_file_mut())?;
        disk::sync(copy.as_file())?;

        drop(original);
        disk::persist(copy, path)
    }
}

impl Blobs {
    /// The same blobs, but those that a sibling has take no room again. Call this before the first clone is made.
    #[must_use]
    pub fn with_siblings(mut self, siblings: Siblings) -> Blobs {
        self.paths.siblings = Some(Arc::new(siblings));
        self
    }

    /// Replaces a blob by a link to a sibling's equal file, as is needed after the homes were copied to another disk. If that
    /// fails, the home keeps its own copy.
    pub fn share_with_siblings(&self, hash: &Hash) {
        let Some(siblings) = &self.paths.siblings else { return };

        // All homes choose the file with the lowest id, so they end at the same one in whichever order they do this.
        let with_id = |file: PathBuf| Some((disk::file_id(&file).ok()?, file));
        let Some((id, file)) = siblings.files_of(hash).into_iter().filter_map(with_id).min() else {
            return;
        };
        let is_better = || disk::file_id(&self.paths.blob(hash)).is_ok_and(|own_id| id < own_id);

        // It is asked twice, since the blob may be deleted while the sibling's file is read.
        if is_better()
            && let Some(link) = self.paths.verified_link(&file, hash)
            && is_better()
            && let Err(error) = self.paths.rename_to_blob(&link, hash)
        {
            tracing::info!("a file is not shared with another home: {error}");
        }
    }

    /// Stores those of these blobs durably that a sibling has and this home lacks. Returns how many they are.
    pub fn link_from_siblings(&self, hashes: &[Hash]) -> io::Result<usize> {
        let mut linked = Vec::new();
        for hash in hashes.iter().filter(|hash| !self.has(hash)) {
            if let Source::Link(link) = self.paths.choose_source(hash) {
                self.paths.rename_to_blob(&link, hash)?;
                linked.push(hash);
            }
        }

        self.paths.sync_folders(linked.iter().copied())?;
        Ok(linked.len())
    }
}
