//! Moves a file within a disk without ever replacing another.

use std::io;
use std::path::Path;

use tempfile::NamedTempFile;

/// Gives a complete temporary file its name, unless something has that name already (`AlreadyExists`).
pub fn persist_without_replacing(temp: NamedTempFile, dest: &Path) -> io::Result<()> {
    match temp.persist_noclobber(dest) {
        Ok(_) => Ok(()),
        Err(e) if e.error.kind() == io::ErrorKind::AlreadyExists => Err(e.error),
        // That needs RENAME_NOREPLACE or hard links. exFAT through FUSE and some network disks have neither, and each refuses
        // with an error of its own. Any other cause will fail the second way too.
        Err(e) => {
            // This closes the file, because some network disks rename no open one.
            let mut path = e.file.into_temp_path();
            move_without_replacing(&path, dest)?;
            path.disable_cleanup(true);
            Ok(())
        }
    }
}

/// Renames a file. Fails with `AlreadyExists` if something has the new name.
pub fn move_without_replacing(from: &Path, to: &Path) -> io::Result<()> {
    // Some disks refuse the flag, each with an error of its own. Any other cause will fail the second way too.
    #[cfg(any(target_os = "linux", target_os = "macos"))]
    {
        use rustix::fs::{CWD, RenameFlags, renameat_with};

        if renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE).is_ok() {
            return Ok(());
        }
    }

    move_over_placeholder(from, to)
}

/// Takes the name with an empty file, which every file system does atomically, and then replaces that. A crash in between leaves
/// the empty file; only looking whether the name is free could cost somebody else's file.
fn move_over_placeholder(from: &Path, to: &Path) -> io::Result<()> {
    std::fs::File::create_new(to)?;
    super::rename(from, to).inspect_err(|_| _ = crate::scratch::remove_file(to))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_placeholder_replaces_nothing_and_does_not_stay() {
        let folder = tempfile::tempdir().unwrap();
        let [first, second, target] = ["first", "second", "a.jpg"].map(|name| folder.path().join(name));
        assert!(move_over_placeholder(&first, &target).is_err() && !target.exists());

        fs::write(&first, "first").unwrap();
        move_over_placeholder(&first, &target).unwrap();

        fs::write(&second, "second").unwrap();
        let refusal = move_over_placeholder(&second, &target).unwrap_err();
        assert_eq!(refusal.kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(fs::read_to_string(&target).unwrap(), "first");
    }
}
