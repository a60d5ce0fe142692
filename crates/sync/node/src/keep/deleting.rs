//! The only place where the files of albums are deleted. It takes the engine's permit, which names them. The engine knows only the
//! albums that are loaded, so it also takes the proof that all are.

use std::error::Error;
use std::fs::File;

use crdt::id::BlobHash;
use engine::Permit;
use platform::deleting::{self, Reason};

use crate::common::WholeHome;
use crate::run::Handle;

/// The system frees a file's room when it is closed. Above this size that takes long, and happens off the node's loop.
const LARGE_BYTES: u64 = 64 << 20;

/// What came of [`delete`]. Telling the engine and the index is left to the caller.
#[derive(Default)]
pub(crate) struct Deleted {
    /// The blobs that are not on the disk now, whether they were before or not.
    pub(crate) gone: Vec<BlobHash>,
    pub(crate) bytes: u64,
    /// The part of them that makes no room, because another home of the household links to the same files.
    pub(crate) shared_bytes: u64,
    /// Whether a copy for another program, or the like, could not be deleted.
    pub(crate) has_copies_left: bool,
    pub(crate) error: Option<Box<dyn Error>>,
}

/// If one blob fails, the others are still deleted.
pub(crate) fn delete(handle: &Handle, permit: Permit<'_>, _: WholeHome) -> Deleted {
    let (store, mut deleted) = (&handle.blobs, Deleted::default());
    let reason = if permit.is_chosen() { Reason::Chosen } else { Reason::Proved };

    if permit.takes_copies()
        && let Err(error) = store.remove_copies_with(
            deleting::Permit::because(reason),
            &permit.blobs().iter().map(|blob| blob.0).collect(),
        )
    {
        (deleted.has_copies_left, deleted.error) = (true, Some(error.into()));
    }
    for blob in permit.blobs().iter().filter(|blob| !handle.edit_turns.needs(blob)) {
        let size = store.size(&blob.0).unwrap_or(0);
        let is_shared = store
            .path(&blob.0)
            .is_some_and(|path| platform::disk::name_count(&path).is_ok_and(|count| count > 1));
        let large_file = store.path(&blob.0).filter(|_| size > LARGE_BYTES).map(File::open);
        handle.parts.close(*blob);
        let removed = store
            .remove_part(&blob.0)
            .and_then(|_| store.remove_with(deleting::Permit::because(reason), &blob.0));
        match removed {
            Ok(_) => {
                deleted.gone.push(*blob);
                deleted.bytes += size;
                deleted.shared_bytes += if is_shared { size } else { 0 };
            }
            Err(error) => deleted.error = Some(error.into()),
        }
        if let Some(file) = large_file {
            tokio::task::spawn_blocking(move || drop(file));
        }
    }

    super::fetched::forget(handle, deleted.gone.clone());
    deleted
}
