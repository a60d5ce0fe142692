//! Copies of stored images (*blobs*) for other programs, such as the viewer that opens when a user wants to see one.
//! Whatever those programs do to a copy does not change the album.
//!
//! A copy is the read-only file `opened/KEY/NAME` in the user's data folder; KEY is a hash of the blob's id and the name.
//! Unused copies are removed after a day. But an editor may have saved over a copy, and that work must never be removed.
//!
//! Two modification times tell the cases apart, so that no record is needed. Whenever a copy is handed out, its folder's
//! time is set to now, and the file's to exactly [`TIMES_APART`] before. If a program writes to the file, or puts another
//! in its place, one of the two times changes. Such a folder is left alone, and the next copy gets a new one,
//! `opened/KEY-2`.
//!
//! An unused copy is read before it is removed, and so is its blob. If the blob is damaged or has vanished, the copy takes its
//! place. A blob that is deleted with a permit leaves the empty file `opened/KEY.given-up`, so that it does not come back like that.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use platform::deleting::{Permit, Reason};
use platform::disk;

use crate::Hash;
use crate::blobs::paths::{BlobPaths, read_error, write_error};
use crate::blobs::verify::verify;
use crate::blobs::{Aside, BLOB_BYTES_MAX, BlobError, Blobs};
use crate::files::{self, entries, hex, private_dir, unhex};

/// The ending of the file beside a copy's folder which says that the blob was deleted with a permit.
const GIVEN_UP_ENDING: &str = "given-up";

/// How long an unchanged copy is kept after it was last handed out.
pub(super) const COPY_LIFETIME: Duration = Duration::from_secs(24 * 60 * 60);
/// How long a copy is kept on a full disk after it was handed out, since another program may be just about to open it.
const OPENING_TIME: Duration = Duration::from_secs(60);
/// An unchanged copy's modification time is this much older than that of its folder. An hour is so long that no program
/// sets the two times this far apart by chance. It is a multiple of two seconds, since some file systems count in such
/// steps.
const TIMES_APART: Duration = Duration::from_secs(60 * 60);

impl Blobs {
    /// Makes a verified copy of a blob for another program, and returns the copy's path. The copy is read-only and
    /// called `name`. It is removed a day after it was last asked for, unless somebody changed it.
    pub fn lend(&self, hash: &Hash, name: &str) -> Result<PathBuf, BlobError> {
        self.lend_file(hash, name, None)
    }

    /// As [`Blobs::lend`], for a file that was made of the blob. [`Blobs::remove_copies_with`] counts it as a copy of that blob.
    pub fn lend_made(&self, hash: &Hash, name: &str, bytes: &[u8]) -> Result<PathBuf, BlobError> {
        self.lend_file(hash, name, Some(bytes))
    }

    fn lend_file(&self, hash: &Hash, name: &str, made: Option<&[u8]>) -> Result<PathBuf, BlobError> {
        // Only one call at a time works in the folder.
        let _lending = self.lending.lock();
        if Path::new(name).file_name() != Some(name.as_ref()) {
            return Err(BlobError::Io { path: name.into(), source: io::ErrorKind::InvalidFilename.into() });
        }
        remove_unused_copies(self, COPY_LIFETIME, BLOB_BYTES_MAX);
        match find_or_make_copy(self, hash, name, made) {
            Err(BlobError::DiskFull { .. }) if remove_unused_copies(self, OPENING_TIME, u64::MAX) > 0 => {
                find_or_make_copy(self, hash, name, made)
            }
            copied => copied,
        }
    }

    /// Where a copy of a film for playing may be kept. Its folder holds only such copies, and is emptied at each start.
    pub fn playing_copy_path(&self, hash: &Hash) -> PathBuf {
        self.playing_folder().join(hex(hash))
    }

    fn playing_folder(&self) -> PathBuf {
        self.paths.tmp().join("playing")
    }

    /// Returns a test for blobs that are not here: whether the home still has a copy, a download or the list of chunks. It reads
    /// the disk once, however many are tested.
    pub fn leftovers(&self) -> impl Fn(&Hash) -> bool + use<> {
        let folders =
            [self.playing_folder(), self.paths.bad_folder(), self.paths.parts(), self.paths.lists()];
        let files = folders.iter().flat_map(|folder| entries(folder));
        let hashes: BTreeSet<Hash> =
            files.filter_map(|file| unhex(file.path().file_stem()?.to_str()?)).collect();
        let copies: Vec<PathBuf> = self.unchanged_copies().collect();
        move |hash| hashes.contains(hash) || copies.iter().any(|copy| is_copy_of(copy, hash))
    }

    fn unchanged_copies(&self) -> impl Iterator<Item = PathBuf> {
        entries(&self.paths.opened()).filter_map(|folder| unchanged_copy(&folder.path()))
    }

    /// Removes what the home has of these blobs besides the blobs themselves and their downloads: copies for other programs and
    /// for playing, damaged files that were set aside, and broken-off uploads. A copy that somebody has changed is their work, and
    /// stays. Call this before the blobs are removed, as uploads are compared with them.
    pub fn remove_copies_with(&self, permit: Permit, hashes: &BTreeSet<Hash>) -> io::Result<()> {
        let _lending = self.lending.lock();
        for copy in self.unchanged_copies().filter(|copy| hashes.iter().any(|hash| is_copy_of(copy, hash))) {
            copy.parent().map_or(Ok(()), |folder| remove_copy(permit, folder))?;
        }
        for hash in hashes {
            files::remove_if_there(&self.playing_copy_path(hash))?;
        }
        for file in entries(&self.paths.bad_folder()) {
            if file.file_name().to_str().and_then(unhex).is_some_and(|hash| hashes.contains(&hash)) {
                permit.remove_file(file.path())?;
            }
        }
        self.remove_uploads_of(hashes)
    }

    /// Notes beside each copy of a blob that the blob is deleted on purpose. If that fails, the blob only comes back later.
    pub(super) fn note_given_up(&self, hash: &Hash) {
        for copy in self.unchanged_copies().filter(|copy| is_copy_of(copy, hash)) {
            if let Some(folder) = copy.parent() {
                let _ = File::create(folder.with_extension(GIVEN_UP_ENDING));
            }
        }
    }

    /// Removes the copies that were not handed out for a day, also those of long films, which take long to read.
    pub fn remove_old_copies(&self) {
        let _lending = self.lending.lock();
        remove_unused_copies(self, COPY_LIFETIME, u64::MAX);
    }
}

fn is_copy_of(copy: &Path, hash: &Hash) -> bool {
    let mut names = copy.iter().rev().map(|name| name.to_string_lossy());
    names.next().zip(names.next()).is_some_and(|(name, folder)| folder.starts_with(&copy_key(hash, &name)))
}

/// Removes unchanged copies that were not handed out for this long, and have at most `bytes_max`. Returns their number.
pub(super) fn remove_unused_copies(blobs: &Blobs, unused_for: Duration, bytes_max: u64) -> usize {
    let is_unused = |folder: &Path| {
        let time = fs::metadata(folder).and_then(|about| about.modified());
        // A time in the future means that the clock was set back. Such a copy is kept until the time has come.
        time.is_ok_and(|time| time.elapsed().is_ok_and(|unused| unused >= unused_for))
    };
    let mut removed_count = 0;
    for folder in entries(&blobs.paths.opened()).map(|entry| entry.path()) {
        if is_unused(&folder)
            && let Some(copy) = unchanged_copy(&folder)
            && copy.metadata().is_ok_and(|about| about.len() <= bytes_max)
            && let Some(permit) = permit_for_copy(blobs, &folder, &copy)
            && remove_copy(permit, &folder).is_ok()
        {
            removed_count += 1;
        }
    }
    removed_count
}

/// Finds out why an unchanged copy may go. `None` if it has to stay.
fn permit_for_copy(blobs: &Blobs, folder: &Path, copy: &Path) -> Option<Permit> {
    if folder.with_extension(GIVEN_UP_ENDING).exists() {
        return Some(Permit::because(Reason::Proved));
    }

    // With other bytes than those of its blob, it was made of the blob, or it is damaged itself.
    let hash = Aside::hash_of(copy).ok()?;
    if !is_copy_of(copy, &hash) {
        return Some(Permit::because(Reason::NoOriginal));
    }

    let is_stored = verify(&blobs.paths.blob(&hash), &hash).is_ok() || store_copy(blobs, copy) == Some(hash);
    is_stored.then_some(Permit::because(Reason::Proved))
}

/// Stores the bytes of a copy durably, and returns their hash.
fn store_copy(blobs: &Blobs, copy: &Path) -> Option<Hash> {
    let mut file = File::open(copy).ok()?;
    let size = file.metadata().ok()?.len();
    let staged = blobs.stage(&mut file, copy, size).ok()?;
    blobs.store_staged(staged).ok().map(|blob| blob.hash)
}

fn remove_copy(permit: Permit, folder: &Path) -> io::Result<()> {
    files::remove_if_there(&folder.with_extension(GIVEN_UP_ENDING))?;
    permit.remove_folder(folder)
}

/// The copy in a folder, if nothing was changed since it was handed out.
fn unchanged_copy(folder: &Path) -> Option<PathBuf> {
    let mut entries = fs::read_dir(folder).ok()?;
    // The folder must have exactly one entry.
    let (file, None) = (entries.next()?.ok()?.path(), entries.next()) else { return None };
    let time = |path: &Path| fs::symlink_metadata(path).and_then(|about| about.modified()).ok();
    (time(&file)? + TIMES_APART == time(folder)?).then_some(file)
}

fn copy_key(hash: &Hash, name: &str) -> String {
    hex(blake3::Hasher::new().update(hash).update(name.as_bytes()).finalize().as_bytes())
}

/// Finds an unchanged copy or makes one.
fn find_or_make_copy(
    blobs: &Blobs,
    hash: &Hash,
    name: &str,
    made: Option<&[u8]>,
) -> Result<PathBuf, BlobError> {
    let paths = &blobs.paths;
    let key = copy_key(hash, name);
    let content_hash = made.map_or(*hash, |bytes| *blake3::hash(bytes).as_bytes());
    let mut number = 1;
    loop {
        let folder = match number {
            1 => paths.opened().join(&key),
            _ => paths.opened().join(format!("{key}-{number}")),
        };
        let file = folder.join(name);
        let write_failed = write_error(&file, paths.size(hash).unwrap_or(0));
        if folder.symlink_metadata().is_err() {
            match made {
                Some(bytes) => write_copy(paths, bytes, &folder, name).map_err(&write_failed)?,
                None => make_copy(blobs, hash, &folder, name)?,
            }
        } else if unchanged_copy(&folder).as_ref() != Some(&file) {
            // Somebody has changed this copy. The next folder is tried.
            number += 1;
            continue;
        } else if let Err(error) = blobs.read_copy_in_pieces(&file, &content_hash, &mut |_| Ok(())) {
            if !matches!(error, BlobError::Corrupt { .. }) {
                return Err(error);
            }
            // The bytes rotted, or a power cut came before they were on the disk. The next round makes the copy again.
            remove_copy(Permit::because(Reason::NoOriginal), &folder).map_err(write_failed)?;
            continue;
        }

        // The blob may have come back since it was given up.
        if blobs.has(hash) {
            files::remove_if_there(&folder.with_extension(GIVEN_UP_ENDING)).map_err(&write_failed)?;
        }
        mark_handed_out(&folder, &file).map_err(write_failed)?;
        return Ok(file);
    }
}

/// Makes a folder with a verified copy, whole or not at all.
fn make_copy(blobs: &Blobs, hash: &Hash, folder: &Path, name: &str) -> Result<(), BlobError> {
    let (paths, size) = (&blobs.paths, blobs.size(hash).unwrap_or(0));
    let blob = paths.blob(hash);
    let from = File::open(&blob).map_err(read_error(&blob, hash))?;
    let write_failed = write_error(&folder.join(name), size);
    // A film must not take the database's room, even for a moment.
    if size > BLOB_BYTES_MAX {
        paths.require_room(size).map_err(&write_failed)?;
    }
    private_dir(&paths.opened()).map_err(&write_failed)?;
    let temp_folder = platform::private::temp_folder(&paths.tmp()).map_err(&write_failed)?;
    let file = temp_folder.path().join(name);
    let mut to = platform::private::create_read_only(&file).map_err(&write_failed)?;
    blobs.copy_file(&from, &mut to, &folder.join(name), size)?;
    blobs.read_copy_in_pieces(&file, hash, &mut |_| Ok(()))?;
    // Windows renames no folder with an open file in it.
    drop(to);
    disk::rename(temp_folder.path(), folder).map_err(&write_failed)
}

/// Makes a folder with a file of these bytes, whole or not at all.
fn write_copy(paths: &BlobPaths, bytes: &[u8], folder: &Path, name: &str) -> io::Result<()> {
    private_dir(&paths.opened())?;
    let temp_folder = platform::private::temp_folder(&paths.tmp())?;
    platform::private::create_read_only(&temp_folder.path().join(name))?.write_all(bytes)?;
    disk::rename(temp_folder.path(), folder)
}

/// Sets the times that mark a copy as unchanged and handed out now.
fn mark_handed_out(folder: &Path, file: &Path) -> io::Result<()> {
    let now = SystemTime::now();
    disk::set_modified(file, now - TIMES_APART)?;
    disk::set_modified(folder, now)
}
