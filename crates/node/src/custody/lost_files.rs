//! What a rehearsal of a restore could not read, although the vault's log lists it.

use std::collections::BTreeSet;

use crdt::id::BlobHash;
use serde::{Deserialize, Serialize};

/// The files that a vault should have given to a rehearsal, and did not. The vault does not count as a copy of them.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum LostFiles {
    These(BTreeSet<BlobHash>),
    /// The history is damaged, or there are too many to remember.
    Any,
}

impl LostFiles {
    const REMEMBERED_MAX: usize = 256;

    pub(crate) fn of(files: BTreeSet<BlobHash>) -> Self {
        if files.len() > Self::REMEMBERED_MAX { LostFiles::Any } else { LostFiles::These(files) }
    }

    pub(crate) fn contains(&self, file: &BlobHash) -> bool {
        match self {
            LostFiles::These(files) => files.contains(file),
            LostFiles::Any => true,
        }
    }
}

impl Default for LostFiles {
    fn default() -> Self {
        LostFiles::These(BTreeSet::new())
    }
}
