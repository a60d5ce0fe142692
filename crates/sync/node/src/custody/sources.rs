//! Whether a file can be fetched, through any album. These answers decide whether to wait for a file, and never call one safe.

use crdt::id::BlobHash;

use crate::run::Snapshot;

/// For how many milliseconds after the start a command waits for the link with a holder.
const FIRST_LINKS_MS: u64 = 5_000;

/// Whether links with members who are online may still be missing.
pub fn is_starting(node: &Snapshot) -> bool {
    node.signed_in && node.now() < FIRST_LINKS_MS
}

/// Whether a vault or a device that has a file is within reach, or may be in a moment because the node has just started.
pub fn is_holder_near(node: &Snapshot, blob: &BlobHash) -> bool {
    let engine = &node.engine;
    let mut holders = engine
        .albums_and_archives()
        .filter(|it| it.names_blob(blob))
        .flat_map(|it| engine.copies_in(it).elsewhere(blob));
    engine.is_vault_near(blob)
        || holders
            .any(|holder| is_starting(node) || engine.linked().any(|(device, _)| device == holder.device))
}

/// Whether the log of some vault says that it has a file.
pub fn is_in_any_vault(node: &Snapshot, blob: &BlobHash) -> bool {
    node.handle.features.copy_places().iter().any(|place| place.may_give(blob))
}
