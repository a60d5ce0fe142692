//! Copies files from a backup into the home that has lost them.

use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;

use crdt::id::BlobHash;
use store::Hash;

use node::run::{Handle, Snapshot};

/// Why a file was not given back.
pub(super) enum NotGivenBack {
    /// Its bytes do not have its hash.
    Damaged,
    /// It could not be read or stored, for this reason.
    NotCopied(String),
}

impl std::fmt::Display for NotGivenBack {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            NotGivenBack::Damaged => write!(formatter, "damaged in the backup"),
            NotGivenBack::NotCopied(error) => {
                write!(formatter, "cannot be copied back from the backup: {error}")
            }
        }
    }
}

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

/// Stores the backup's file at `path` in the home durably, and tells the engine. Blocks.
pub(super) fn give_back(handle: &Handle, path: &Path, hash: &Hash) -> Result<(), NotGivenBack> {
    let failed = |error: &dyn std::fmt::Display| NotGivenBack::NotCopied(error.to_string());

    let mut file = File::open(path).map_err(|error| failed(&error))?;
    let size = file.metadata().map_err(|error| failed(&error))?.len();
    let staged = handle.blobs.stage(&mut file, path, size).map_err(|error| failed(&error))?;
    if staged.blob().hash != *hash {
        return Err(NotGivenBack::Damaged);
    }
    handle.blobs.store_staged(staged).map_err(|error| failed(&error))?;

    let blobs = vec![BlobHash(*hash)];
    handle.enqueue(move |node| node.feed(engine::Event::BlobsHere { blobs }));
    Ok(())
}
