//! Tells whether the disk of a folder is connected.
//!
//! A disk that is away may leave an empty folder where it was mounted. Writing there would fill the computer's own disk. So whoever
//! writes to a folder again and again remembers its [`mount_point`], and asks [`is_unmounted`] the next time.

use std::path::{Path, PathBuf};

use super::file_id;

/// The topmost folder of the disk on which a path is, or would be made.
pub fn mount_point(path: &Path) -> Option<PathBuf> {
    let disk_of = |folder: &Path| file_id(folder).ok().map(|(disk, _)| disk);
    let existing = path.ancestors().find_map(|folder| folder.canonicalize().ok())?;
    let disk = disk_of(&existing)?;

    let on_that_disk = existing.ancestors().take_while(|folder| disk_of(folder) == Some(disk));
    on_that_disk.last().map(Path::to_owned)
}

/// Whether a folder's disk is away, given the folder's [`mount_point`] of an earlier time and that of now.
pub fn is_unmounted(former: &Path, present: &Path) -> bool {
    former != present && former.starts_with(present)
}
