//! Locks by which one process at a time owns a folder.

use std::fs::{File, TryLockError};

/// Locks a file until it is closed, unless another holds the lock. Others can still read the file, to learn who holds it.
#[cfg(unix)]
pub fn try_lock(file: &File) -> Result<(), TryLockError> {
    file.try_lock()
}

/// Locks a file until it is closed, unless another holds the lock. Others can still read the file, to learn who holds it.
#[cfg(windows)]
#[allow(unsafe_code)]
pub fn try_lock(file: &File) -> Result<(), TryLockError> {
    use std::os::windows::io::AsRawHandle as _;

    use windows_sys::Win32::Foundation::ERROR_LOCK_VIOLATION;
    use windows_sys::Win32::Storage::FileSystem::LockFile;

    // Nobody else can read locked bytes, so the lock is on one byte far behind the end.
    const LOCKED_BYTE: u32 = 1 << 30;
    // SAFETY: the file is open.
    match crate::windows::check(unsafe { LockFile(file.as_raw_handle(), LOCKED_BYTE, 0, 1, 0) }) {
        Err(error) if error.raw_os_error() == Some(ERROR_LOCK_VIOLATION.cast_signed()) => {
            Err(TryLockError::WouldBlock)
        }
        result => result.map_err(TryLockError::Error),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_locked_file_keeps_others_out_and_stays_readable() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("lock");
        std::fs::write(&path, "42").unwrap();
        let [first, second] = [(); 2].map(|()| File::options().write(true).open(&path).unwrap());
        try_lock(&first).unwrap();
        assert!(matches!(try_lock(&second), Err(TryLockError::WouldBlock)));
        assert_eq!(std::fs::read_to_string(&path).unwrap(), "42");
    }
}
