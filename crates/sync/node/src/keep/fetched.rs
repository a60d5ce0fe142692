//! Remembers which originals were fetched and not deleted since, so that `fsck` can tell one that has vanished from one that is
//! still on its way.

use crate::space::{IfUnreadable, Marks, Space};
use crdt::id::{AlbumId, BlobHash};

use super::WRITES_AT_ONCE;
use crate::run::{Handle, Node};

/// The database's space with a key for each such original.
pub(crate) const FETCHED: Marks<BlobHash> = Space::marks("fetched", IfUnreadable::Absent);

/// Called when a file has arrived. Previews are left out.
pub(crate) fn note(node: &Node, album: AlbumId, file: BlobHash) {
    let is_original = node.engine.album(&album).is_some_and(|album| album.glances_of(&file).next().is_some());
    if is_original {
        node.queue(FETCHED.mark(&file));
    }
}

/// Called when files were deleted on purpose.
pub(super) fn forget(handle: &Handle, files: Vec<BlobHash>) {
    handle.enqueue(move |node| {
        for batch in files.chunks(WRITES_AT_ONCE) {
            let writes = batch.iter().map(|file| FETCHED.delete(file));
            node.write_later("forget fetched files", writes.collect());
        }
    });
}
