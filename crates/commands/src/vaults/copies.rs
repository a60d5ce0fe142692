//! Which of an album's vaults count as a second place for its files.

use std::sync::Arc;

use node::computers::Computers;
use node::vaults::Vault;

use crate::prelude::*;

/// The vaults of one album that this computer uses.
pub(crate) struct AlbumVaults {
    pub(crate) separate: Vec<Arc<Vault>>,
    on_own_disk: Vec<Arc<Vault>>,
}

impl AlbumVaults {
    pub fn of(node: &Handle, album: AlbumId) -> Self {
        let (separate, on_own_disk) =
            node.vaults.of(album).into_iter().partition(|vault| vault.is_separate_copy());
        AlbumVaults { separate, on_own_disk }
    }

    /// How many of them have a file, and would outlast this computer's disk.
    pub fn copies_of(&self, file: &BlobHash) -> u32 {
        self.separate.iter().map(|vault| u32::from(vault.holds(file))).sum()
    }

    pub(crate) fn have_on_own_disk(&self, file: &BlobHash) -> bool {
        self.on_own_disk.iter().any(|vault| vault.holds(file))
    }
}

/// How many of these files of an album other homes on this computer have, and no other computer or separate vault.
pub(crate) fn count_copied_only_here(
    node: &Snapshot,
    album: &Album,
    files: impl Iterator<Item = BlobHash>,
) -> u64 {
    let computers = Computers::new(&node.known_devices);
    if !node.known_devices.keys().any(|device| computers.is_here(device)) {
        return 0;
    }

    let copies = node.engine.copies_in(album);
    let vaults = AlbumVaults::of(&node.handle, album.id());
    let is_copied_only_here = |file: &BlobHash| {
        copies.count_elsewhere(file) > 0
            && computers.spread(&copies, file).is_only_on_this_computer()
            && vaults.copies_of(file) == 0
    };
    files.filter(is_copied_only_here).count() as u64
}
