//! Tells on which disk a folder is, and whether two folders would be lost together.

use std::path::Path;

use super::{file_id, space};

/// How much the free space of one disk may change between two questions.
const FREE_BYTES_DRIFT: u64 = 256 << 20;

/// The number that the system has now for the disk of a path. It follows links. `None` if nothing is at that path.
pub fn disk_number(path: &Path) -> Option<u64> {
    let real_path = crate::dirs::canonical(path).ok()?;
    file_id(&real_path).ok().map(|(disk, _)| disk)
}

/// Whether two paths may be on one disk. If one of them cannot be looked at, they may.
pub fn may_share_disk(one: &Path, other: &Path) -> bool {
    // The volumes of one Btrfs or APFS have numbers of their own, but share their disk space.
    let shares_space = space(one).zip(space(other)).is_some_and(|(one, other)| {
        one.total_bytes == other.total_bytes && one.free_bytes.abs_diff(other.free_bytes) < FREE_BYTES_DRIFT
    });

    shares_space || disk_number(one).zip(disk_number(other)).is_none_or(|(one, other)| one == other)
}
