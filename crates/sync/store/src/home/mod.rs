//! A *home*: the folder in which calotype keeps all that belongs to one user on this machine. It is closed to other users,
//! and locked by the one process that works in it.
//!
//! [`Home::open`] checks that the folder is the user's and is a home or empty, takes the lock, and makes the subfolders.
//! A lock may not reach other computers, so it also takes a *lease* (`lease.rs`).
//! The database and the stored images are then opened from the [`Home`].

mod holder;
mod lease;
mod private;
mod read_only;

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use self::lease::{Lease, Refusal};
use crate::checkpoints;
use crate::files::{self, private_dir, sync_dir};

pub use private::{PRIVATE_BYTES_MAX, PrivateError};
pub use read_only::CopyForReading;

/// How long to wait between two tries to take a lock that another process holds.
const LOCK_RETRY: Duration = Duration::from_millis(20);

/// Names that may be in a folder before it becomes a home. The program can run the account server
/// ("central") itself, and that server makes its folder first.
const NAMES_BEFORE_HOME: [&str; 1] = ["central"];

/// An open home. Clones share it. The lock is released when the last clone is gone, and the last [`crate::Db`] and
/// [`crate::Blobs`] of this home.
#[derive(Clone, Debug)]
pub struct Home {
    inner: Arc<Inner>,
}

#[derive(Debug)]
struct Inner {
    path: PathBuf,
    /// `None` if the disk had no room for it. It stands before the lock, so that it is dropped first.
    lease: Option<Lease>,
    /// The locked file. Its flock ends when the file is closed, by us or because the process was killed.
    _lock: File,
}

impl Home {
    /// Opens the folder and takes its lock. Creates it and what belongs in it where that is missing.
    ///
    /// Waits up to `wait` for another process that has the lock, such as one that is just ending. Empties `tmp/`. In a
    /// home that is refused, nothing but the lock file and the lease changes.
    ///
    /// If another computer had the home open and does not answer, this takes 15 seconds more.
    pub fn open(path: &Path, wait: Duration) -> Result<Home, HomeError> {
        Self::open_checked(path, wait, refuse_empty_database)
    }

    /// As [`Home::open`], but it also opens a home whose database is empty while its log is not. The log cannot be read without the
    /// database, and SQLite would delete it. So it is moved to `bad/`.
    pub fn open_for_repair(path: &Path, wait: Duration) -> Result<Home, HomeError> {
        let home = Self::open_checked(path, wait, |_| Ok(()))?;

        if refuse_empty_database(home.path()).is_err() {
            let log = home.path().join("calotype.db-wal");
            let bad = home.path().join("bad");
            let kept = files::free_path(|number| bad.join(format!("orphaned-{number}.db-wal")));

            platform::disk::rename(&log, &kept).map_err(error_at(&log))?;
            sync_dir(&bad).map_err(error_at(&bad))?;
        }
        Ok(home)
    }

    /// `check` may refuse the home once its lock is taken, before anything else in it changes.
    fn open_checked(
        path: &Path,
        wait: Duration,
        check: fn(&Path) -> Result<(), HomeError>,
    ) -> Result<Home, HomeError> {
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent).map_err(error_at(parent))?;
        }
        if !path.exists() {
            private_dir(path).map_err(error_at(path))?;
        }
        let path = platform::dirs::canonical(path).map_err(error_at(path))?;
        refuse_foreign(&path)?;
        let lock_path = path.join("lock");
        let lock = take_lock(&lock_path, wait).map_err(error_at(&lock_path))?;
        let Some(lock) = lock else {
            return Err(HomeError::Busy { pid: lock_owner(&lock_path), path });
        };
        check(&path)?;
        // Only now is an existing folder closed to others: one that is refused keeps its mode.
        private_dir(&path).map_err(error_at(&path))?;
        for name in ["blobs", "parts", "bad", checkpoints::FOLDER, "tmp"] {
            let folder = path.join(name);
            private_dir(&folder).map_err(error_at(&folder))?;
        }
        let lease = Lease::take(&path, &lock).map_err(|refusal| refusal_at(&path, refusal))?;
        let tmp = path.join("tmp");
        empty_folder(&tmp).map_err(error_at(&tmp))?;
        sync_dir(&path).map_err(error_at(&path))?;
        Ok(Home { inner: Arc::new(Inner { path, lease, _lock: lock }) })
    }

    /// The name of the computer that has the home at `path` open, or that had it and did not close it.
    pub fn computer_using(path: &Path) -> Option<String> {
        lease::holder_of(path).map(|holder| holder.computer)
    }

    /// Whether another process has taken the home over, because this one did not answer for long. Nothing can be written then.
    pub fn is_taken_over(&self) -> bool {
        self.inner.lease.as_ref().is_some_and(Lease::is_lost)
    }

    /// Whether the folder is no longer at its path, because it was moved or deleted, or its disk was taken away. The answer may be
    /// some seconds late. This never waits for a network disk.
    pub fn is_gone(&self) -> bool {
        match &self.inner.lease {
            Some(lease) => lease.is_home_gone(),
            // Only a home on a disk of this computer can be open without a lease.
            None => self.tmp().try_exists().is_ok_and(|exists| !exists),
        }
    }

    /// Lets other computers open the home at once. For a process that is about to end, and may not get to drop each clone.
    pub fn release_lease(&self) {
        if let Some(lease) = &self.inner.lease {
            lease.release();
        }
    }

    /// Calls `write`, unless the home was taken over. If that happens meanwhile, this fails too, since the write may be lost.
    pub(crate) fn write_unless_taken_over<T>(&self, write: impl FnOnce() -> T) -> io::Result<T> {
        match &self.inner.lease {
            Some(lease) => lease.write(write),
            None => Ok(write()),
        }
    }

    /// The folder, as an absolute path without links.
    pub fn path(&self) -> &Path {
        &self.inner.path
    }

    /// The first bytes of BLAKE3 of [`Home::path`]. They tell the homes of one machine apart in the names of sockets.
    pub fn id(&self) -> [u8; 4] {
        let hash = blake3::hash(self.inner.path.as_os_str().as_encoded_bytes());
        let [a, b, c, d, ..] = *hash.as_bytes();
        [a, b, c, d]
    }

    /// The folder where unfinished files are written. It is on the same file system as the rest of the home, so that a
    /// finished file only needs a rename.
    pub(crate) fn tmp(&self) -> PathBuf {
        self.inner.path.join("tmp")
    }

    /// The database.
    pub(crate) fn database(&self) -> PathBuf {
        self.inner.path.join("calotype.db")
    }
}

/// Turns an error of the system at this path into a [`HomeError`].
fn error_at(path: &Path) -> impl Fn(io::Error) -> HomeError + use<> {
    let path = path.to_path_buf();
    move |source| match files::is_full(&source) {
        true => HomeError::DiskFull { path: path.clone() },
        false => HomeError::Io { path: path.clone(), source },
    }
}

fn refusal_at(home: &Path, refusal: Refusal) -> HomeError {
    match refusal {
        Refusal::Held(Some(holder)) => HomeError::InUseElsewhere {
            path: home.into(),
            computer: holder.computer,
            pid: holder.pid,
            path_there: holder.home,
        },
        Refusal::Held(None) => HomeError::Busy { path: home.into(), pid: None },
        Refusal::Io(error) => error_at(&home.join(lease::FILE))(error),
    }
}

/// Refuses a folder that belongs to another user, or that is not empty and not a home.
fn refuse_foreign(path: &Path) -> Result<(), HomeError> {
    if let Some(uid) = platform::private::foreign_owner(path).map_err(error_at(path))? {
        return Err(HomeError::NotOurs { path: path.into(), uid });
    }
    let is_home = path.join("lock").exists() || path.join("calotype.db").exists();
    let is_empty =
        crate::is_empty_except(path, |name| NAMES_BEFORE_HOME.iter().any(|allowed| name == *allowed));
    if !is_empty.map_err(error_at(path))? && !is_home {
        return Err(HomeError::NotAHome { path: path.into() });
    }
    Ok(())
}

/// Takes the lock. Returns the locked file, or `None` if another process kept the lock for all of `wait`.
fn take_lock(path: &Path, wait: Duration) -> io::Result<Option<File>> {
    let lock = platform::private::file().read(true).create(true).truncate(false).open(path)?;
    let deadline = Instant::now() + wait;
    loop {
        match platform::lock::try_lock(&lock) {
            Ok(()) => break,
            Err(fs::TryLockError::WouldBlock) => {}
            Err(fs::TryLockError::Error(e)) => return Err(e),
        }
        let time_left = deadline.saturating_duration_since(Instant::now());
        if time_left.is_zero() {
            return Ok(None);
        }
        std::thread::sleep(time_left.min(LOCK_RETRY));
    }
    // This is one write of constant length, so that a reader sees the old pid or the new one, never a part.
    platform::disk::write_all_at(&lock, format!("{:>10}\n", std::process::id()).as_bytes(), 0)?;
    Ok(Some(lock))
}

/// The pid that a lock file names.
fn lock_owner(lock: &Path) -> Option<u32> {
    fs::read_to_string(lock).ok()?.trim().parse().ok()
}

/// Refuses a home whose database is empty while its log is not, as SQLite would delete the log.
fn refuse_empty_database(home: &Path) -> Result<(), HomeError> {
    let path = home.join("calotype.db");
    let size = |path: &Path| fs::metadata(path).map_or(0, |about| about.len());
    match size(&path) == 0 && size(&home.join("calotype.db-wal")) > 0 {
        true => Err(HomeError::EmptyDatabase { path }),
        false => Ok(()),
    }
}

fn empty_folder(folder: &Path) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        match entry.file_type()?.is_dir() {
            true => platform::scratch::remove_folder(entry.path())?,
            false => platform::scratch::remove_file(entry.path())?,
        }
    }
    Ok(())
}

/// Why a home could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum HomeError {
    /// Another living process holds the lock. It is left alone and nothing is repaired.
    #[error("{} is in use by process {}", .path.display(), .pid.map_or("unknown".into(), |p| p.to_string()))]
    Busy {
        /// The home.
        path: PathBuf,
        /// The process that the lock file names; `None` if it cannot be read.
        pid: Option<u32>,
    },
    /// A process that the lock does not reach works in the home: on another computer, or through another mount of the disk.
    #[error("{} is in use on the computer {computer}, by process {pid}, as {path_there}", .path.display())]
    InUseElsewhere {
        /// The home.
        path: PathBuf,
        /// The name of that computer.
        computer: String,
        /// The process there.
        pid: u32,
        /// The home as that process names it.
        path_there: String,
    },
    /// The folder belongs to another user of this machine.
    #[error("{} belongs to user {uid} of this computer, not to you", .path.display())]
    NotOurs {
        /// The home.
        path: PathBuf,
        /// Its owner.
        uid: u32,
    },
    /// The folder has other files in it. It is not made private, locked or filled.
    #[error("{} holds other files and no lock file of calotype; name an empty or new folder", .path.display())]
    NotAHome {
        /// The folder.
        path: PathBuf,
    },
    /// The database is missing or has 0 bytes, and its write-ahead log is not empty. SQLite would delete that log.
    #[error("{} is empty or missing but its log {}-wal is not; restore the database file or move the log away", .path.display(), .path.display())]
    EmptyDatabase {
        /// The database.
        path: PathBuf,
    },
    /// The disk is full.
    #[error("disk full: {} needs a few more bytes", .path.display())]
    DiskFull {
        /// What could not be written.
        path: PathBuf,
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
