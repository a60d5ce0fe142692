//! A reserve of disk space (the *ballast*): a file of 4 MiB without content. Even to delete something, the database needs
//! some room. So on a full disk the thread that writes the database removes this file, and people can still leave an album
//! and delete images. The file is made again once there is room.

use std::fs::{self};
use std::io::{self, Write as _};
use std::path::PathBuf;

use crate::files;

/// Size of the reserve in bytes. It is enough for about 200 small commits, each of about five pages in SQLite's log.
pub(super) const BALLAST_BYTES: u64 = 4 * 1024 * 1024;
/// The reserve is made only if this many times its size is free.
const ROOM_FACTOR: u64 = 4;

/// The file that holds the reserve.
pub(super) struct Ballast {
    pub path: PathBuf,
    /// Whether the file is there at its full size.
    pub is_held: bool,
}

impl Ballast {
    /// Finds or makes the reserve. It is no error if there is none.
    pub(crate) fn open(path: PathBuf) -> Ballast {
        let is_held = fs::metadata(&path).is_ok_and(|m| m.len() == BALLAST_BYTES);
        let mut ballast = Ballast { path, is_held };
        ballast.restore();
        ballast
    }

    /// Deletes the reserve, so that its space is free. Returns false if there was none.
    pub(crate) fn release(&mut self) -> bool {
        let was_removed = self.is_held && files::remove_if_there(&self.path).unwrap_or(false);
        self.is_held = false;
        if was_removed {
            tracing::warn!(path = %self.path.display(), "disk full: the reserve was given up for a last change");
        }
        was_removed
    }

    /// Makes the reserve again if there is plenty of room.
    pub(crate) fn restore(&mut self) {
        if self.is_held || !self.has_room() {
            return;
        }
        match self.fill() {
            Ok(()) => self.is_held = true,
            Err(e) => {
                tracing::debug!(path = %self.path.display(), %e, "no reserve");
                let _ = files::remove_if_there(&self.path);
            }
        }
    }

    fn has_room(&self) -> bool {
        let folder = self.path.parent().unwrap_or(&self.path);
        files::disk_space(folder).is_some_and(|space| space.free_bytes > BALLAST_BYTES * ROOM_FACTOR)
    }

    fn fill(&self) -> io::Result<()> {
        let mut file = platform::private::file().create(true).truncate(true).open(&self.path)?;
        if platform::disk::reserve(&file, BALLAST_BYTES)? {
            return Ok(());
        }
        // This file system cannot reserve space. So the file is filled.
        let zeros = [0; 64 * 1024];
        (0..BALLAST_BYTES / zeros.len() as u64).try_for_each(|_| file.write_all(&zeros))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reserve_is_given_up_once_and_made_again() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("ballast");
        let mut ballast = Ballast::open(path.clone());
        assert!(ballast.is_held, "the machine that tests has 16 MiB free");
        assert_eq!(fs::metadata(&path).unwrap().len(), BALLAST_BYTES);
        assert!(Ballast::open(path.clone()).is_held);
        assert!(ballast.release());
        assert!(!path.exists());
        assert!(!ballast.release());
        ballast.restore();
        assert!(ballast.is_held && path.exists());
    }
}
