//! Writes a small file in one step: into a temporary file first, which then gets the name. So a reader, a crash or a full disk
//! meets the old content or the new one, and never half of it.

use std::io::{self, Write as _};
use std::path::Path;

use tempfile::NamedTempFile;

use super::{persist, sync, sync_folder, temp_file};

/// Who may read a new file.
#[derive(Clone, Copy)]
pub enum Readers {
    /// Only this user. On Windows the file is as private as its folder.
    Owner,
    /// Whoever may read the person's other new files.
    Usual,
}

/// What is on the disk when a write returns, and so survives a power cut.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Synced {
    /// After a power cut the file may be empty.
    Nothing,
    /// After a power cut the file is whole, but it may be the old one.
    Content,
    /// After a power cut the file is the new one.
    ContentAndName,
}

/// Creates or replaces the file at `path`.
pub fn write_whole(path: &Path, bytes: &[u8], readers: Readers, synced: Synced) -> io::Result<()> {
    let temp = match readers {
        Readers::Owner => temp_file(folder_of(path))?,
        Readers::Usual => crate::private::ordinary_temp_file(folder_of(path))?,
    };
    write_whole_through(temp, path, bytes, synced)
}

/// As [`write_whole`], for a caller that chooses the folder or the rights of the temporary file. It must be empty, and on the same
/// file system as `path`.
pub fn write_whole_through(
    mut temp: NamedTempFile,
    path: &Path,
    bytes: &[u8],
    synced: Synced,
) -> io::Result<()> {
    temp.write_all(bytes)?;
    if synced != Synced::Nothing {
        sync(temp.as_file())?;
    }

    persist(temp, path)?;
    if synced == Synced::ContentAndName {
        sync_folder(folder_of(path))?;
    }
    Ok(())
}

pub(super) fn folder_of(path: &Path) -> &Path {
    // The parent of a bare name is the empty path, which cannot be opened.
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_file_is_replaced_and_no_temporary_file_stays() {
        let dir = crate::private::temp_folder(&std::env::temp_dir()).unwrap();
        let path = dir.path().join("file");

        for (text, synced) in
            [("first", Synced::Nothing), ("2", Synced::Content), ("third", Synced::ContentAndName)]
        {
            write_whole(&path, text.as_bytes(), Readers::Owner, synced).unwrap();
            assert_eq!(fs::read_to_string(&path).unwrap(), text);
            assert!(!crate::private::is_open(&path).unwrap());
        }

        // A folder cannot be replaced, so this write fails in its last step.
        let taken = dir.path().join("folder");
        fs::create_dir(&taken).unwrap();
        assert!(write_whole(&taken, b"text", Readers::Usual, Synced::Content).is_err());

        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 2);
    }
}
