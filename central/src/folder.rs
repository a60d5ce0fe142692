//! A central's data folder. Only its user can read it (0700), and files are written whole or not at all. One process at
//! a time owns the folder, by a lock on one of its files.

use std::fs::{File, TryLockError};
use std::io::{self, Read as _, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use platform::disk::{self, Readers, Synced};
use platform::private;
use serde::{Deserialize, Serialize};

/// Name of the lock file. It holds the owner's process id as text.
pub const LOCK: &str = "lock";
/// Name of the file that says where the central listens; see [`Address`].
pub(crate) const ADDRESS: &str = "address";
/// Most bytes that are read of a file in the folder.
const SMALL_FILE_BYTES_MAX: u64 = 64 * 1024;

/// Content of the address file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Address {
    /// Where the central listens.
    pub address: SocketAddr,
    /// The id of its process.
    pub pid: u32,
}

/// Why a folder cannot be used. Each variant calls for another reaction.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// Another central has the folder: use that central.
    #[error("{path} is held by the central of process {pid}")]
    Held {
        /// The folder.
        path: PathBuf,
        /// The owner's process id. While the owner is starting, this may be 0 or the id of the owner before it.
        pid: u32,
    },
    /// The folder belongs to another user, or is open to other users and holds other things: choose another folder.
    #[error("{path} cannot be a central's data folder: {reason}")]
    NotOurs {
        /// The folder.
        path: PathBuf,
        /// Why.
        reason: &'static str,
    },
    /// The system reported an error.
    #[error("{path}: {source}")]
    Io {
        /// The file or folder concerned.
        path: PathBuf,
        /// Why.
        source: io::Error,
    },
}

/// A folder that this process owns. Dropping this releases it.
#[derive(Debug)]
pub struct Folder {
    path: PathBuf,
    _lock: File,
}

impl Folder {
    /// Creates the folder if need be, and takes its lock. Fails at once if another process has the lock.
    pub fn take(path: &Path) -> Result<Self, FolderError> {
        create_private_folder(path)?;
        let lock_path = path.join(LOCK);
        let lock_error = |source| io_error(&lock_path, source);
        let mut lock =
            private::file().read(true).create(true).truncate(false).open(&lock_path).map_err(lock_error)?;
        match platform::lock::try_lock(&lock) {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                return Err(FolderError::Held {
                    path: path.to_owned(),
                    pid: read_owner_pid(path).unwrap_or(0),
                });
            }
            Err(TryLockError::Error(source)) => return Err(lock_error(source)),
        }
        // The old address file is removed before our process id is written. So an address file next to our id is always
        // ours, not that of a dead owner.
        remove_file(&path.join(ADDRESS))?;
        lock.set_len(0).map_err(lock_error)?;
        lock.write_all(format!("{}\n", std::process::id()).as_bytes()).map_err(lock_error)?;
        Ok(Self { path: path.to_owned(), _lock: lock })
    }

    /// The folder's path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The path of a file in the folder.
    pub fn file(&self, name: &str) -> PathBuf {
        self.path.join(name)
    }

    /// Writes the address file: the central listens at `address`.
    pub fn write_address(&self, address: SocketAddr) -> Result<(), FolderError> {
        let address = Address { address, pid: std::process::id() };
        let json = serde_json::to_vec(&address).map_err(|error| io_error(&self.path, error.into()))?;
        write_whole(&self.file(ADDRESS), &json)
    }

    /// Removes the address file: the central no longer listens.
    pub(crate) fn remove_address(&self) -> Result<(), FolderError> {
        remove_file(&self.file(ADDRESS))
    }
}

/// The process id in the lock file.
fn read_owner_pid(path: &Path) -> Option<u32> {
    String::from_utf8(read_small(&path.join(LOCK)).ok()?).ok()?.trim().parse().ok()
}

/// Where the folder's owner listens; `None` if it does not. If the owner died without removing its address file, this
/// still returns the old address: only a connection shows whether somebody listens.
pub fn read_address(path: &Path) -> Option<Address> {
    let address: Address = serde_json::from_slice(&read_small(&path.join(ADDRESS)).ok()?).ok()?;
    (read_owner_pid(path) == Some(address.pid)).then_some(address)
}

/// Reads a small file: at most its first 64 KiB.
pub fn read_small(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    File::open(path)?.take(SMALL_FILE_BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Writes a private file, durably and in one step.
pub fn write_whole(path: &Path, bytes: &[u8]) -> Result<(), FolderError> {
    disk::write_whole(path, bytes, Readers::Owner, Synced::ContentAndName)
        .map_err(|source| io_error(path, source))
}

fn remove_file(path: &Path) -> Result<(), FolderError> {
    remove_if_there(path).map_err(|source| io_error(path, source))
}

pub(crate) fn remove_if_there(path: &Path) -> io::Result<()> {
    match platform::scratch::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Creates the folder if need be, and closes it to other users. If it is open to them and holds other things, it is
/// refused and left as it is, because closing it could lock somebody out. A folder that is closed already may hold
/// anything.
fn create_private_folder(path: &Path) -> Result<(), FolderError> {
    let folder_error = |source| io_error(path, source);
    let not_ours = |reason| FolderError::NotOurs { path: path.to_owned(), reason };
    private::folder().recursive(true).create(path).map_err(folder_error)?;
    if private::foreign_owner(path).map_err(folder_error)?.is_some() {
        return Err(not_ours("it belongs to another user"));
    }
    if !private::is_open(path).map_err(folder_error)? {
        return Ok(());
    }
    let is_empty = ::store::is_empty_folder(path).map_err(folder_error)?;
    if !is_empty && !path.join(LOCK).exists() && !path.join(crate::identity::KEY).exists() {
        return Err(not_ours("it is open to other users and holds other things; give an empty or new one"));
    }
    private::close_to_others(path).map_err(folder_error)
}

fn io_error(path: &Path, source: io::Error) -> FolderError {
    FolderError::Io { path: path.to_owned(), source }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    fn mode(path: &Path) -> u32 {
        std::fs::metadata(path).unwrap().permissions().mode() & 0o777
    }

    #[test]
    fn a_folder_has_one_owner_and_is_closed_to_other_users() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("a/central");
        let folder = Folder::take(&path).unwrap();
        assert_eq!(mode(&path), 0o700);
        assert_eq!(mode(&path.join(LOCK)), 0o600);
        let pid = std::process::id();
        assert!(matches!(Folder::take(&path), Err(FolderError::Held { pid: held, .. }) if held == pid));
        assert_eq!(read_address(&path), None);
        let address = "127.0.0.1:7".parse().unwrap();
        folder.write_address(address).unwrap();
        assert_eq!(mode(&path.join(ADDRESS)), 0o600);
        assert_eq!(read_address(&path), Some(Address { address, pid }));
        drop(folder);
        // A new owner removes the address of the old one.
        let _folder = Folder::take(&path).unwrap();
        assert_eq!(read_address(&path), None);
    }

    #[test]
    fn an_address_file_of_another_process_is_ignored() {
        let temp = tempfile::tempdir().unwrap();
        std::fs::write(temp.path().join(LOCK), "12\n").unwrap();
        std::fs::write(temp.path().join(ADDRESS), r#"{"address":"127.0.0.1:7","pid":11}"#).unwrap();
        assert_eq!(read_address(temp.path()), None);
        std::fs::write(temp.path().join(ADDRESS), r#"{"address":"127.0.0.1:7","pid":12}"#).unwrap();
        assert!(read_address(temp.path()).is_some());
    }

    #[test]
    fn an_open_folder_with_other_files_is_refused_and_not_changed() {
        let temp = tempfile::tempdir().unwrap();
        let path = temp.path().join("photos");
        std::fs::create_dir(&path).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
        std::fs::write(path.join("a.jpg"), b"").unwrap();
        assert!(matches!(Folder::take(&path), Err(FolderError::NotOurs { .. })));
        assert_eq!(mode(&path), 0o755);
        platform::scratch::remove_file(path.join("a.jpg")).unwrap();
        drop(Folder::take(&path).unwrap());
        assert_eq!(mode(&path), 0o700);
    }
}
