//! A home on a read-only disk, as a failing one often is, or on one without a free byte. It cannot be opened, since even SQLite has to write. So photos are read through
//! a temporary copy of its small files, which has links to the folders with the images.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::Path;

use super::{Home, lease};
use crate::files::private_dir;

/// The file by which a home is known to be such a copy.
const MARK: &str = "copy-for-reading";
/// The folders with images. Nothing deletes through the links, since the node of a copy runs no work in the background.
const LINKED: [&str; 2] = ["blobs", "set-aside"];
/// What belongs to the process that had the home open, or is not needed for reading.
const LEFT_OUT: [&str; 8] =
    [lease::FILE, "calotype.db-shm", "ballast", "tmp", "parts", "bad", "opened", "uploads"];

impl Home {
    /// Whether this is a home, and its whole disk refuses writes.
    pub fn is_read_only(path: &Path) -> bool {
        let opened = File::options().append(true).open(path.join("lock"));
        opened.is_err_and(|error| error.kind() == ErrorKind::ReadOnlyFilesystem)
    }

    /// Makes the folder `copy` a home with the same albums and images as the read-only one.
    pub fn copy_for_reading(read_only: &Path, copy: &Path) -> io::Result<()> {
        copy_small_files(&platform::dirs::canonical(read_only)?, copy)?;
        File::create(copy.join(MARK)).map(drop)
    }

    /// Such a copy has the keys of a device whose home lives on, so it must never speak to others or delete a file.
    pub fn is_copy_for_reading(&self) -> bool {
        self.path().join(MARK).exists()
    }
}

fn copy_small_files(from: &Path, to: &Path) -> io::Result<()> {
    private_dir(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let (name, kind) = (entry.file_name(), entry.file_type()?);
        let is_among = |names: &[&str]| names.iter().any(|listed| name == *listed);

        if is_among(&LEFT_OUT) {
            continue;
        }
        if is_among(&LINKED) && kind.is_dir() {
            platform::disk::link_folder(&entry.path(), &to.join(&name))?;
        } else if kind.is_dir() {
            copy_small_files(&entry.path(), &to.join(&name))?;
        } else if kind.is_file() {
            fs::copy(entry.path(), to.join(&name))?;
        }
    }
    Ok(())
}
