//! Copies files from a backup into the home that has lost them.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;

use crdt::id::BlobHash;
use store::Hash;

use node::run::{Handle, Snapshot};

/// Why a file is not given back if its bytes do not have its hash.
pub(super) const DAMAGED_IN_BACKUP: &str = "damaged in the backup";

/// The files that this home waits for, and the originals that no place has. One that was freed and is safe elsewhere stays away.
pub(super) fn missed_files(node: &Snapshot) -> BTreeSet<Hash> {
    let mut missed = BTreeSet::new();

    for album in node::albums::Inventory::of(node).albums() {
        missed.extend(node.engine.wanted_blobs(album.id()).into_iter().map(|file| file.0));

        let custody = node::custody::Custody::of(node, album);
        let is_missed = |file: &BlobHash| !node.engine.is_here(file) && !custody.verdict(file).exists();
        let in_trash = album.gone().into_iter().map(|gone| gone.image.hash);
        let originals = album.entry_refs().map(|entry| entry.file()).chain(in_trash);
        missed.extend(originals.filter(is_missed).map(|file| file.0));
    }
    missed
}

/// Stores the backup's file at `path` in the home durably, and tells the engine. The error says why it was not, for people. Blocks.
pub(super) fn give_back(handle: &Handle, path: &Path, hash: &Hash) -> Result<(), String> {
    let failed = |error: &dyn std::fmt::Display| format!("cannot be copied back from the backup: {error}");

    let mut file = File::open(path).map_err(|error| failed(&error))?;
    let size = file.metadata().map_err(|error| failed(&error))?.len();
    let staged = handle.blobs.stage(&mut file, path, size).map_err(|error| failed(&error))?;
    if staged.blob().hash != *hash {
        return Err(DAMAGED_IN_BACKUP.to_owned());
    }
    handle.blobs.store_staged(staged).map_err(|error| failed(&error))?;

    let blobs = vec![BlobHash(*hash)];
    handle.enqueue(move |node| node.feed(engine::Event::BlobsHere { blobs }));
    Ok(())
}
