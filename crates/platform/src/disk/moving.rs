//! Moves a file within a disk without ever replacing another.

use std::io;
use std::path::Path;

/// Renames a file. Fails with `AlreadyExists` if something has the new name.
#[doc(hidden)]
pub fn move_without_replacing(from: &Path, to: &Path) -> io::Result<()> {
    // Some disks refuse the flag, each with an error of its own. Any other cause will fail the second way too.
    #[cfg(any(target_os = "linux", target_os = "macos"))]
    {
        use rustix::fs::{CWD, RenameFlags, renameat_with};

        if renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE).is_ok() {
            return Ok(());
        }
    }

    // An empty file takes the name first, which every file system does atomically.
    std::fs::File::create_new(to)?;
    super::rename(from, to).inspect_err(|_| _ = crate::scratch::remove_file(to))
}
