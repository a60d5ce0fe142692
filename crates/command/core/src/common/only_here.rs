//! Counts the files whose other copies would all be lost with this computer.

use node::custody::{Custody, Place};

use crate::prelude::*;

/// How many of these files of an album other homes on this computer have, and no other computer or separate vault.
pub fn count_copied_only_here(node: &Snapshot, album: &Album, files: impl Iterator<Item = BlobHash>) -> u64 {
    let custody = Custody::of(node, album);
    let is_copied_only_here = |file: &BlobHash| {
        let others = custody.verdict_of(file, |place| *place != Place::ThisHome);
        others.homes > 0 && !others.is_beyond_this_computer()
    };
    files.filter(is_copied_only_here).count() as u64
}
