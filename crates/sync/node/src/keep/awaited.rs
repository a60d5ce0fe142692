//! Remembers the user's originals that were freed and are to come back, so that `fsck` does not take them to have vanished.

use std::collections::BTreeSet;

use crate::space::{IfUnreadable, Marks, Space};
use crdt::id::BlobHash;
use decoder::explain::ExplainedError as _;
use engine::Policy;
use messages::Failure;
use store::{Blobs, Db, Write};

use super::WRITES_AT_ONCE;
use crate::common::blocking;
use crate::run::{Handle, Snapshot};

/// The database's space with a key for each of the user's originals that was freed, and that is to come back.
pub(crate) const AWAITED: Marks<BlobHash> = Space::marks("awaited", IfUnreadable::Absent);

/// Remembers which of the user's originals are absent when a limit is lifted, so that they are not taken to have vanished.
pub(crate) async fn note_awaited(handle: &Handle) -> Result<(), Failure> {
    let list = |node: &Snapshot| {
        let (policy, me) = (node.engine.policy(), node.user());
        let mut writes = Vec::new();

        for album in node.engine.albums().filter(|album| !policy.previews_only.contains(&album.id())) {
            for view in album.images().filter(|view| Some(view.user) == me && view.image.shape.is_some()) {
                let file = view.image.hash;
                if !node.engine.is_here(&file) && !policy.freed.contains(&(album.id(), file)) {
                    writes.push(AWAITED.mark(&file));
                }
            }
        }
        (writes, node.db().clone())
    };
    let (writes, db) = handle.read_snapshot(list).await?;

    let commit = move || writes.chunks(WRITES_AT_ONCE).try_for_each(|batch| db.commit_wait(batch.to_vec()));
    blocking(commit).await.map_err(|error| error.failure())
}

/// The writes that remember the same for the originals which the present policy gives up, and the `next` one does not.
pub(crate) fn awaited_under(node: &Snapshot, next: &Policy) -> Vec<Write> {
    let (present, me) = (node.engine.policy(), node.user());
    let mut files: BTreeSet<BlobHash> =
        present.freed.difference(&next.freed).map(|(_, file)| *file).collect();

    for id in present.previews_only.difference(&next.previews_only) {
        let Some(album) = node.engine.album(id) else { continue };
        let own = album.images().filter(|view| Some(view.user) == me && view.image.shape.is_some());
        files.extend(own.map(|view| view.image.hash));
    }

    files.retain(|file| !node.engine.is_here(file) && !present.pinned.contains(file));
    files.iter().map(|file| AWAITED.mark(file)).collect()
}

/// Forgets those of them that have come back. Blocks.
pub(crate) fn forget_arrived(db: &Db, blobs: &Blobs) {
    let mut writes = Vec::new();
    for (file, ()) in AWAITED.scan(db, &()) {
        if blobs.has(&file.0) {
            writes.push(AWAITED.delete(&file));
        }
    }

    for batch in writes.chunks(WRITES_AT_ONCE) {
        // If this cannot be stored, it is done again at the next start.
        let _ = db.commit_wait(batch.to_vec());
    }
}
