//! A *backup*: a folder from which a home can be made again. It has only plain files with short names in lower case, so it
//! works on exFAT and on other systems.
//!
//! ```text
//! DIR/
//!   calotype-backup-DEVICE.txt   says whose backup this is, and is its lock
//!   blobs/xx/HASH                as in a home; a backup only adds to them
//!   state-NUMBER-SECONDS/        the database twice, the caller's small files, and checksums.txt
//!   kept-state-NUMBER-SECONDS/   an earlier state that may have more than the one after it
//!   tmp/                         unfinished files
//!   household/NAME/              the mark and the states of a person's home; its blobs are in DIR/blobs, so each is there once
//! ```
//!
//! The *state* with the highest number counts. A new one is written in `tmp/`, and gets its name only when it and all its blobs
//! are durable. So a backup that is cut short leaves the earlier one as it was.
//!
//! [`NewBackup`] writes, and [`Backup`] reads.

mod checksums;
mod comparing;
mod copy;
mod read;
mod write;

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

use crate::{Hash, files};

pub use comparing::LINEAGE;
pub use copy::{Copied, Flaw, OnProgress};
pub use read::HistoryState;
pub use read::{Backup, FileState};
pub use write::NewBackup;

/// Name of the home's database in a state.
pub const DATABASE: &str = "calotype.db";
/// Name of its second copy, which has the same bytes. The backups of earlier releases have none.
pub const SPARE_DATABASE: &str = "calotype-copy.db";
/// The name of the file that marks a backup begins with this, and goes on with the device.
const MARK_PREFIX: &str = "calotype-backup-";

/// The folder in a backup with the people of the household.
const PEOPLE_FOLDER: &str = "household";

/// Where the backup in `dir` has the home of this person.
pub fn folder_of_person(dir: &Path, name: &str) -> PathBuf {
    dir.join(PEOPLE_FOLDER).join(name)
}

/// Whether this folder is marked as a backup.
pub fn is_backup(path: &Path) -> bool {
    find_mark(path).is_ok_and(|mark| mark.is_some())
}

/// Whether a backup has a finished state with a database. Without one, a restore brings no album. It reads no file, and takes no lock.
pub fn has_state(path: &Path) -> bool {
    let names = names_in(path).unwrap_or_default();
    let mut states = names.iter().filter(|name| StateName::parse(name).is_some());

    let has_bytes = |file: PathBuf| fs::metadata(file).is_ok_and(|about| about.len() > 0);
    states.any(|state| [DATABASE, SPARE_DATABASE].iter().any(|name| has_bytes(path.join(state).join(name))))
}

/// Whether a file of this name marks its folder as a backup.
pub fn is_mark(name: &std::ffi::OsStr) -> bool {
    name.as_encoded_bytes().starts_with(MARK_PREFIX.as_bytes())
}

/// Whether a mark is that of the device with this key. The mark has the key's first hex digits.
pub fn is_mark_of(name: &std::ffi::OsStr, device: &str) -> bool {
    let digits = name.to_str().and_then(|name| name.strip_prefix(MARK_PREFIX)?.strip_suffix(".txt"));
    digits.is_some_and(|digits| device.starts_with(digits))
}

/// The folder with the blobs of the backup at `path`. For a person's backup that is the household's.
fn top_of(path: &Path) -> PathBuf {
    // The user may have typed `.`, or a link.
    let resolved = platform::dirs::canonical(path).unwrap_or_else(|_| path.to_owned());
    let people_folder = resolved.parent().filter(|folder| folder.ends_with(PEOPLE_FOLDER));
    let top = people_folder.and_then(Path::parent);

    match top {
        Some(top) if !path.join("blobs").exists() && is_backup(top) => top.to_owned(),
        _ => path.to_owned(),
    }
}

/// The name of the file that marks this folder as a backup.
fn find_mark(path: &Path) -> Result<Option<String>, BackupError> {
    Ok(names_in(path)?.into_iter().find(|name| name.starts_with(MARK_PREFIX)))
}

/// The start of the paths in `checksums.txt` for a state of the backup at `path`. They lead from the top.
fn state_prefix(path: &Path, top: &Path, state: StateName) -> String {
    if path == top {
        return state.text();
    }

    let resolved = platform::dirs::canonical(path).unwrap_or_else(|_| path.to_owned());
    let person = resolved.file_name().unwrap_or_default().to_string_lossy();
    format!("{PEOPLE_FOLDER}/{person}/{}", state.text())
}

/// Why a backup could not be made or restored.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The folder holds other things.
    #[error("{} holds other files and is no backup of calotype", .path.display())]
    NotABackup {
        /// The folder.
        path: PathBuf,
    },
    /// The folder is the backup of another device.
    #[error("{} is the backup of another home", .path.display())]
    OtherHome {
        /// The folder.
        path: PathBuf,
    },
    /// No backup into this folder has come to its end.
    #[error("{} holds no finished backup", .path.display())]
    Unfinished {
        /// The folder.
        path: PathBuf,
    },
    /// Another backup or restore has the folder.
    #[error("another backup or restore works in {}", .path.display())]
    Busy {
        /// The folder.
        path: PathBuf,
    },
    /// A database cannot be copied, or its copy is not good.
    #[error("cannot copy the database {}: {why}", .path.display())]
    Database {
        /// The database.
        path: PathBuf,
        /// What is wrong.
        why: String,
    },
    /// The disk that is written to is full.
    #[error("disk full: {} needs about {needed} more bytes", .path.display())]
    DiskFull {
        /// What could not be written.
        path: PathBuf,
        /// Bytes that are still to be written, as far as known.
        needed: u64,
    },
    /// Anything else that the system says.
    #[error("{}: {source}", .path.display())]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
}

/// Turns an error of the system at this path into a [`BackupError`]. `needed`: the bytes that are still to be written.
fn error_at(path: &Path, needed: u64) -> impl Fn(io::Error) -> BackupError + use<> {
    let path = path.to_path_buf();
    move |source| match files::is_full(&source) {
        true => BackupError::DiskFull { path: path.clone(), needed: needed.max(1) },
        false => BackupError::Io { path: path.clone(), source },
    }
}

/// The path of a blob within a home or a backup.
pub(crate) fn blob_path(hash: &Hash) -> String {
    let hex = files::hex(hash);
    format!("blobs/{}/{hex}", &hex[..2])
}

/// The size of a blob in a home or a backup, if it is there.
fn blob_size(root: &Path, hash: &Hash) -> Option<u64> {
    fs::metadata(root.join(blob_path(hash))).ok().filter(fs::Metadata::is_file).map(|about| about.len())
}

/// The names in a folder, without hidden ones and others that operating systems leave there.
fn names_in(folder: &Path) -> Result<Vec<String>, BackupError> {
    let name = |entry: fs::DirEntry| entry.file_name().to_string_lossy().into_owned();
    let list = || fs::read_dir(folder)?.map(|entry| entry.map(name)).collect::<io::Result<Vec<_>>>();
    let mut names = list().map_err(error_at(folder, 0))?;
    names.retain(|name| !name.starts_with('.') && !crate::is_left_by_system(name.as_ref()));
    Ok(names)
}

/// Creates a folder unless it is there. Its rights are not set again, since exFAT refuses that.
fn make_folder(path: &Path) -> io::Result<()> {
    match platform::private::folder().create(path) {
        Err(e) if e.kind() == io::ErrorKind::AlreadyExists => Ok(()),
        other => other,
    }
}

/// Opens the file that marks a backup, and locks it with `try_lock`.
fn lock(
    folder: &Path,
    mark: io::Result<File>,
    try_lock: fn(&File) -> Result<(), TryLockError>,
) -> Result<File, BackupError> {
    let mark = mark.map_err(error_at(folder, 0))?;
    match try_lock(&mark) {
        Err(TryLockError::WouldBlock) => Err(BackupError::Busy { path: folder.into() }),
        // Some network disks have no locks.
        Ok(()) | Err(TryLockError::Error(_)) => Ok(mark),
    }
}

/// The name of a state's folder.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct StateName {
    number: u64,
    /// When it was made, in seconds since 1970.
    seconds: u64,
}

impl StateName {
    fn parse(name: &str) -> Option<Self> {
        let (number, seconds) = name.strip_prefix("state-")?.split_once('-')?;
        Some(StateName { number: number.parse().ok()?, seconds: seconds.parse().ok()? })
    }

    fn text(self) -> String {
        format!("state-{}-{}", self.number, self.seconds)
    }

    fn newest(names: &[String]) -> Option<Self> {
        names.iter().filter_map(|name| Self::parse(name)).max()
    }
}
