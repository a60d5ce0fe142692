//! A home on a read-only disk, as a failing one often is, or on one without a free byte. It cannot be opened, since even SQLite has to write.
//! So photos are read through a temporary home, which has a copy of the database and links to all else, keys and images included.
//!
//! ```text
//! TEMP/calotype-copies-USER/   private
//!   RANDOM/in-use              locked by the process that reads
//!   RANDOM/home/               the temporary home
//! ```

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use platform::private;
use tempfile::TempDir;

use super::{Home, lease};
use crate::files::private_dir;
use crate::{cache_table, checkpoints};

/// The link to the real home, by which a home is known to be such a copy.
const MARK: &str = "copy-for-reading";
const IN_USE: &str = "in-use";
const HOME: &str = "home";
/// What even a node that only reads writes to. Nothing changes through the links, since such a node runs no work in the background.
const COPIED: [&str; 4] = ["calotype.db", "calotype.db-wal", checkpoints::FOLDER, cache_table::FOLDER];
/// What belongs to the process that had the home open, or is not needed for reading.
const LEFT_OUT: [&str; 13] = [
    "lock",
    lease::FILE,
    "sockets",
    "sockets.new",
    "calotype.db-shm",
    "calotype.db-journal",
    "ballast",
    "tmp",
    "parts",
    "lists",
    "bad",
    "opened",
    "uploads",
];

/// A temporary home with the same albums and images as one that cannot be written. It is removed when this is dropped.
#[derive(Debug)]
pub struct CopyForReading {
    /// It stands before the folder, so that it is closed first.
    _in_use: File,
    folder: TempDir,
}

impl CopyForReading {
    /// Makes it below `temp`, the folder for temporary files.
    pub fn of(read_only: &Path, temp: &Path) -> io::Result<Self> {
        let copies = folder_of_copies(temp);
        private::folder().recursive(true).create(&copies)?;
        require_own(&copies)?;

        // The lock comes before the home, so that no other process takes that for a leftover.
        let folder = private::temp_folder(&copies)?;
        let copy = CopyForReading { _in_use: lock(folder.path())?, folder };
        fill(&platform::dirs::canonical(read_only)?, &copy.home())?;
        Ok(copy)
    }

    /// The path by which it is opened.
    pub fn home(&self) -> PathBuf {
        self.folder.path().join(HOME)
    }

    /// Removes the copies that killed processes have left below `temp`.
    pub fn remove_leftovers(temp: &Path) {
        let copies = folder_of_copies(temp);
        let Ok(entries) = require_own(&copies).and_then(|()| fs::read_dir(&copies)) else { return };

        for folder in entries.flatten().map(|entry| entry.path()) {
            let is_left = folder.join(HOME).exists() && lock(&folder).is_ok();
            if is_left && let Err(error) = platform::scratch::remove_folder(&folder) {
                tracing::warn!(path = %folder.display(), %error, "a leftover copy of a database stays");
            }
        }
    }
}

impl Home {
    /// Whether this is a home, and its whole disk refuses writes.
    pub fn is_read_only(path: &Path) -> bool {
        let opened = File::options().append(true).open(path.join("lock"));
        opened.is_err_and(|error| error.kind() == ErrorKind::ReadOnlyFilesystem)
    }

    /// Such a copy uses the keys of a device whose home lives on, so it must never speak to others or delete a file.
    pub fn is_copy_for_reading(&self) -> bool {
        self.path().join(MARK).is_symlink()
    }

    /// The folder that has the home's files themselves, and not links to them.
    pub fn real_path(&self) -> PathBuf {
        fs::read_link(self.path().join(MARK)).unwrap_or_else(|_| self.path().to_owned())
    }
}

fn folder_of_copies(temp: &Path) -> PathBuf {
    temp.join(format!("calotype-copies-{}", private::own_user()))
}

/// Anybody may have made a folder or a link of that name before us.
fn require_own(folder: &Path) -> io::Result<()> {
    let is_own = fs::symlink_metadata(folder)?.is_dir() && private::foreign_owner(folder)?.is_none();
    if !is_own {
        return Err(io::Error::other(format!("{} is not yours", folder.display())));
    }
    private::close_to_others(folder)
}

/// Fails while another process reads through the copy in this folder.
fn lock(folder: &Path) -> io::Result<File> {
    let file = private::file().create(true).truncate(false).open(folder.join(IN_USE))?;
    platform::lock::try_lock(&file).map_err(io::Error::other)?;
    Ok(file)
}

fn fill(real: &Path, copy: &Path) -> io::Result<()> {
    private_dir(copy)?;
    link(real, &copy.join(MARK))?;

    for entry in fs::read_dir(real)? {
        let name = entry?.file_name();
        let is_among = |names: &[&str]| names.iter().any(|listed| name == *listed);

        if is_among(&COPIED) {
            copy_all(&real.join(&name), &copy.join(&name))?;
        } else if !is_among(&LEFT_OUT) {
            link(&real.join(&name), &copy.join(&name))?;
        }
    }
    Ok(())
}

fn link(target: &Path, new: &Path) -> io::Result<()> {
    if target.is_dir() {
        return platform::disk::link_folder(target, new);
    }
    #[expect(deprecated, reason = "it links to a file on every system")]
    let linked = fs::soft_link(target, new);
    linked.map_err(|error| io::Error::new(error.kind(), format!("{}: {error}", target.display())))
}

fn copy_all(from: &Path, to: &Path) -> io::Result<()> {
    if !from.is_dir() {
        return fs::copy(from, to).map(drop);
    }

    private_dir(to)?;
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        copy_all(&from.join(&name), &to.join(&name))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    // On Windows a link needs the developer mode.
    #[cfg(unix)]
    mod with_links {
        use std::time::Duration;

        use super::super::*;

        /// Whether a file below this path has these bytes. Follows no link.
        fn holds(path: &Path, bytes: &[u8]) -> bool {
            let about = fs::symlink_metadata(path).unwrap();
            match about.is_dir() {
                true => fs::read_dir(path).unwrap().any(|entry| holds(&entry.unwrap().path(), bytes)),
                false => about.is_file() && fs::read(path).unwrap() == bytes,
            }
        }

        #[test]
        fn a_copy_has_no_key_and_goes_once_nobody_reads_through_it() {
            let (disk, temp) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
            let (disk, temp) = (disk.path(), temp.path());
            let real = Home::open(disk, Duration::ZERO).unwrap();
            real.write_private("account.json", b"key").unwrap();
            fs::create_dir(disk.join("gallery")).unwrap();
            fs::write(disk.join("gallery/record.json"), "key").unwrap();
            fs::write(real.database(), "albums").unwrap();

            let copy = CopyForReading::of(disk, temp).unwrap();
            let home = Home::open(&copy.home(), Duration::ZERO).unwrap();
            assert_eq!(home.read_private("account.json").unwrap().unwrap(), b"key");
            assert_eq!(home.real_path(), real.path());
            home.write_private("account.json", b"key").unwrap();
            drop(home);

            CopyForReading::remove_leftovers(temp);
            assert!(holds(temp, b"albums") && !holds(temp, b"key"));
            assert!(!private::is_open(&folder_of_copies(temp)).unwrap());

            // A kill ends the lock, and leaves the folder.
            let CopyForReading { _in_use: in_use, folder } = copy;
            let left = folder.keep();
            drop(in_use);
            CopyForReading::remove_leftovers(temp);
            assert!(!left.exists());
            assert!(holds(&disk.join("gallery"), b"key") && disk.join("account.json").exists());
        }
    }
}
