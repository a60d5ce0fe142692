//! Small helpers for the files in a user's data folder (the *home*): hashes as file names, private folders, durable
//! renames, and noticing a full disk.

use std::io;
use std::path::{Path, PathBuf};

pub(crate) use platform::disk::{space as disk_space, sync_folder as sync_dir};

use crate::Hash;

/// Lower-case hex of a hash: its file name.
pub fn hex(hash: &Hash) -> String {
    blake3::Hash::from_bytes(*hash).to_string()
}

/// The hash that 64 lower-case hex digits name; `None` for anything else.
pub fn unhex(text: &str) -> Option<Hash> {
    let hash: Hash = blake3::Hash::from_hex(text).ok()?.into();
    // `from_hex` takes capitals too, and a file has only one name.
    (hex(&hash) == text).then_some(hash)
}

/// What is in a folder, as far as it can be read.
pub(crate) fn entries(folder: &Path) -> impl Iterator<Item = std::fs::DirEntry> + use<> {
    std::fs::read_dir(folder).into_iter().flatten().flatten()
}

/// The path with the lowest number, from 1 on, at which nothing is.
pub(crate) fn free_path(with_number: impl Fn(u64) -> PathBuf) -> PathBuf {
    let mut number = 1;
    while with_number(number).symlink_metadata().is_ok() {
        number += 1;
    }
    with_number(number)
}

/// Creates a folder with mode 0700, or gives an existing one that mode.
pub(crate) fn private_dir(path: &Path) -> io::Result<()> {
    match platform::private::folder().create(path) {
        Err(e) if e.kind() == io::ErrorKind::AlreadyExists => platform::private::close_to_others(path),
        other => other,
    }
}

/// Makes the names in a folder of the user's durable, as far as it can be synced: some folders may be written to but not
/// read, and some file systems sync no folders.
pub fn sync_user_dir(path: &Path) -> io::Result<()> {
    match sync_dir(path) {
        Err(e) if matches!(e.kind(), io::ErrorKind::PermissionDenied | io::ErrorKind::InvalidInput) => Ok(()),
        other => other,
    }
}

/// Whether an error means that there is no room: the disk or the user's quota is full, or the file may not grow any
/// more (`ulimit -f`). SQLite's failures are sorted in the same way (`db::sqlite`).
pub fn is_full(e: &io::Error) -> bool {
    use io::ErrorKind::{FileTooLarge, QuotaExceeded, StorageFull};
    matches!(e.kind(), StorageFull | QuotaExceeded | FileTooLarge)
}

/// Removes one of the program's own files. Returns false if there was none.
pub(crate) fn remove_if_there(path: &Path) -> io::Result<bool> {
    was_there(platform::scratch::remove_file(path))
}

/// Reads the result of removing a file. One that was not there is no error.
pub(crate) fn was_there(removed: io::Result<()>) -> io::Result<bool> {
    match removed {
        Ok(()) => Ok(true),
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(e) => Err(e),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hex_goes_both_ways_and_takes_nothing_else() {
        let hash: Hash = std::array::from_fn(|i| (i * 37) as u8);
        let text = hex(&hash);
        assert_eq!(unhex(&text), Some(hash));
        for wrong in [&text[1..], &text.to_uppercase(), &format!("{text}0"), &text.replace('0', "g"), "../x"]
        {
            assert_eq!(unhex(wrong), None, "{wrong}");
        }
    }
}
