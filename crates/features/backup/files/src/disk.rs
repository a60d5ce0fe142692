//! Keeps a backup from being written into the empty folder that an unmounted disk leaves behind.

use std::path::Path;

use messages::{Code, Failure};
use platform::disk::{is_unmounted, mount_point};

use node::custody::further::{CopyKind, FurtherCopies};
use node::run::Snapshot;

/// Fails if the folder is on a disk that is known from an earlier backup or export, and that is not connected. Blocks.
pub(super) fn require_mounted(node: &Snapshot, dir: &Path) -> Result<(), Failure> {
    let copies = FurtherCopies::of(node);
    let last_backup =
        copies.records().find(|record| record.kind == CopyKind::Backup && Path::new(&record.place) == dir);
    let last_disk = last_backup.and_then(|record| record.disk.clone());
    let Some(former) = copies.absent_disk_of(dir).or(last_disk) else { return Ok(()) };

    if mount_point(dir).is_some_and(|present| is_unmounted(Path::new(&former), &present)) {
        let message = format!("the disk of {} is not connected at {former}", dir.display());
        return Err(Failure::new(Code::NotFound, message, "connect it, or name another folder"));
    }
    Ok(())
}
