//! Remembers on which disk each folder of backups was, so that no backup is written into the empty folder that an unmounted disk
//! leaves behind.

use std::path::Path;

use messages::{Code, Failure};
use platform::disk::{is_unmounted, mount_point};
use store::{Db, Write};

/// The database's space with the mount point of each folder, by the hash of the folder's path.
const SPACE: &str = "backup-disks";

fn key_of(dir: &Path) -> Vec<u8> {
    // Collecting the parts drops a slash at the end.
    let path: std::path::PathBuf = dir.components().collect();
    blake3::hash(path.as_os_str().as_encoded_bytes()).as_bytes().to_vec()
}

/// Fails if the disk that had this folder at the last backup is not connected. Blocks.
pub(super) fn require_mounted(db: &Db, dir: &Path) -> Result<(), Failure> {
    let Ok(Some(former)) = db.get(SPACE, &key_of(dir)) else { return Ok(()) };
    let former = String::from_utf8_lossy(&former).into_owned();

    if mount_point(dir).is_some_and(|present| is_unmounted(Path::new(&former), &present)) {
        let message = format!("the disk of {} is not connected at {former}", dir.display());
        return Err(Failure::new(Code::NotFound, message, "connect it, or name another folder"));
    }
    Ok(())
}

/// Notes where the folder's disk is mounted now. Blocks.
pub(super) fn remember(db: &Db, dir: &Path) {
    let Some(disk) = mount_point(dir) else { return };
    let write = Write::Put { space: SPACE, key: key_of(dir), value: disk.display().to_string().into_bytes() };

    // A backup has to work also if the home's disk is full.
    if let Err(error) = db.commit_wait(vec![write]) {
        tracing::warn!("the disk of a backup is not remembered: {error}");
    }
}
