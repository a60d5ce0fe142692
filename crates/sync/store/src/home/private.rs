//! *Private files*: small files, such as keys and settings, that the caller keeps by name in the user's data folder (the
//! *home*). Only their owner may read them, and a crash never leaves half of one.

use std::fs::File;
use std::io::{self, Read};
use std::path::PathBuf;

use platform::disk::{self, Synced};

use crate::files::{self, sync_dir};
use crate::{Home, cache_table, checkpoints};

/// Longest file that [`Home::write_private`] keeps, in bytes. Such files are keys and small settings, never images.
pub const PRIVATE_BYTES_MAX: usize = 64 * 1024;
/// Longest name of a private file, in bytes.
const PRIVATE_NAME_BYTES_MAX: usize = 64;
/// Names in a home that belong to the store itself.
const OWN_NAMES: [&str; 14] = [
    "lock",
    super::lease::FILE,
    "calotype.db",
    "calotype.db-wal",
    "calotype.db-shm",
    "calotype.db-journal",
    "blobs",
    "parts",
    "bad",
    "opened",
    checkpoints::FOLDER,
    cache_table::FOLDER,
    "tmp",
    "ballast",
];

impl Home {
    /// Reads a private file; `None` if there is none. One that others may read is made private first.
    pub fn read_private(&self, name: &str) -> Result<Option<Vec<u8>>, PrivateError> {
        let path = self.private_path(name)?;
        let read_error = |source| PrivateError::Io { path: path.clone(), source };
        let file = match File::open(&path) {
            Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(None),
            opened => opened.map_err(read_error)?,
        };
        if platform::private::is_open(&path).map_err(read_error)? && !self.is_copy_for_reading() {
            tracing::warn!(path = %path.display(), "private file was open to others; closing it to them");
            platform::private::close_to_others(&path).map_err(read_error)?;
        }
        let mut bytes = Vec::new();
        // One byte more than the limit shows that the file is too long.
        (&file).take(PRIVATE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes).map_err(read_error)?;
        match bytes.len() > PRIVATE_BYTES_MAX {
            true => Err(PrivateError::TooLarge { bytes: file.metadata().map_err(read_error)?.len(), path }),
            false => Ok(Some(bytes)),
        }
    }

    /// Writes a private file, mode 0600, durably: the old content or the new one, never half of it.
    pub fn write_private(&self, name: &str, bytes: &[u8]) -> Result<(), PrivateError> {
        let path = self.private_path(name)?;
        // A copy for reading remembers nothing, and no key may come to lie in the folder for temporary files.
        if self.is_copy_for_reading() {
            return Ok(());
        }
        if bytes.len() > PRIVATE_BYTES_MAX {
            return Err(PrivateError::TooLarge { path, bytes: bytes.len() as u64 });
        }
        let write = || -> io::Result<()> {
            disk::write_whole_through(disk::temp_file(&self.tmp())?, &path, bytes, Synced::Content)?;
            sync_dir(self.path())
        };
        self.write_unless_taken_over(write).and_then(|written| written).map_err(
            |source| match files::is_full(&source) {
                true => PrivateError::DiskFull { path: path.clone(), needed: bytes.len() as u64 },
                false => PrivateError::Io { path: path.clone(), source },
            },
        )
    }

    /// Removes a private file; `false` if there was none.
    pub fn remove_private(&self, name: &str) -> Result<bool, PrivateError> {
        let path = self.private_path(name)?;
        let remove = || -> io::Result<bool> {
            let was_there = files::remove_if_there(&path)?;
            sync_dir(self.path())?;
            Ok(was_there)
        };
        let removed = self.write_unless_taken_over(remove).and_then(|removed| removed);
        removed.map_err(|source| PrivateError::Io { path: path.clone(), source })
    }

    fn private_path(&self, name: &str) -> Result<PathBuf, PrivateError> {
        let is_allowed_byte = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b"._-".contains(&b);
        let is_allowed = (1..=PRIVATE_NAME_BYTES_MAX).contains(&name.len())
            && name.bytes().all(is_allowed_byte)
            && name.starts_with(|c: char| c.is_ascii_lowercase())
            && !OWN_NAMES.contains(&name);
        if is_allowed { Ok(self.path().join(name)) } else { Err(PrivateError::Name { name: name.into() }) }
    }
}

/// Why a private file could not be read or written.
#[derive(Debug, thiserror::Error)]
pub enum PrivateError {
    /// The name is not allowed. Names have 1 to 64 characters of `a-z 0-9 . _ -`, begin with a letter, and are not
    /// used by the store itself.
    #[error("{name:?} cannot be the name of a private file")]
    Name {
        /// The name.
        name: String,
    },
    /// The file is longer than [`PRIVATE_BYTES_MAX`].
    #[error("{} has {bytes} bytes, more than {PRIVATE_BYTES_MAX}", .path.display())]
    TooLarge {
        /// The file.
        path: PathBuf,
        /// Its size.
        bytes: u64,
    },
    /// The disk is full; the old content, if any, is unchanged.
    #[error("disk full: {} needs {needed} bytes", .path.display())]
    DiskFull {
        /// The file.
        path: PathBuf,
        /// Bytes to be written.
        needed: u64,
    },
    /// Anything else that the system says.
    #[error("{}: {source}", .path.display())]
    Io {
        /// The file.
        path: PathBuf,
        /// What the system said.
        source: io::Error,
    },
}
