//! Looks for damaged ops in the database after a start, and repairs them. An *op* is one signed change to an album.
//!
//! A start that restores an album from a checkpoint (a snapshot file) does not read the ops that the checkpoint covers, so
//! damage to them would go unnoticed. [`Node::check_unread_ops`] starts a thread of the lowest priority that reads them. The
//! album in memory still has every op, so [`Node::repair_ops`] writes the damaged ones anew from there.

use std::sync::{Arc, Weak};
use std::time::Duration;

use crdt::id::{AlbumId, HeaderHash};
use store::{Db, Hash, ReadError, Write};

use crate::news;
use crate::run::{Handle, Node, write_of};

/// Largest number of ops that are written anew in one batch.
const REPAIR_BATCH_OPS: usize = 256;

/// After this many ops of an album, each further slice follows a pause. A life's photos are then read in a quarter of an hour, and
/// not in the seconds after a start, in which people wait for the same disk.
const UNPAUSED_OPS: usize = 8192;
const PAUSE: Duration = Duration::from_secs(3);

/// The first ops of an album, which were not read at the start.
pub(super) struct UnreadOps {
    pub(super) album: AlbumId,
    pub(super) count: usize,
    /// All of them have lower arrival numbers, by which the database orders an album's ops.
    pub(super) until: u64,
}

impl Node {
    /// Begins to read the ops that the start did not read, to find damaged ones.
    pub(crate) fn check_unread_ops(&mut self) {
        let unread = std::mem::take(&mut self.checkpoints.unread);
        if unread.is_empty() {
            return;
        }
        // The node may end meanwhile. So the thread holds the database only while it reads one slice of ops.
        let (db, handle) = (Arc::downgrade(self.db()), self.handle.clone());
        let work = move || find_damaged_ops(&db, &handle, unread);
        if let Err(error) = std::thread::Builder::new().name("scrub".into()).spawn(work) {
            tracing::warn!("no thread to look for damage: {error}");
        }
    }

    /// Writes those of an album's first `count` ops anew that are damaged in the database. `good_ops` has the hashes of
    /// the undamaged ones, sorted.
    fn repair_ops(&mut self, id: AlbumId, count: usize, good_ops: &[Hash]) {
        let Some(album) = self.engine.album(&id) else {
            return;
        };
        let is_damaged = |hash: &HeaderHash| good_ops.binary_search(&hash.0).is_err();
        let damaged = album.hashes().take(count).filter(is_damaged);
        let writes: Vec<Write> = damaged.filter_map(|hash| Some(write_of(id, album.op(&hash)?))).collect();
        let text = format!(
            "{} damaged entries of an album on disk were repaired; `calotype fsck` repairs the rest",
            writes.len()
        );
        for batch in writes.chunks(REPAIR_BATCH_OPS) {
            self.write_later("repair an album", batch.to_vec());
        }
        news::warn(self, text);
    }
}

/// The work of the thread: reads each album's unread ops, and has the node's loop repair the album if some are damaged.
fn find_damaged_ops(db: &Weak<Db>, handle: &Handle, unread: Vec<UnreadOps>) {
    platform::process::lower_this_thread();
    for UnreadOps { album, count, until } in unread {
        let Some(good_ops) = read_good_ops(db, album, until) else { return };
        match good_ops {
            Ok(good_ops) if good_ops.len() >= count => {}
            Ok(good_ops) => handle.enqueue(move |node| node.repair_ops(album, count, &good_ops)),
            Err(error) => {
                let album = album.hex();
                let text = format!(
                    "cannot read album {album} on disk: {error}; end calotype and run `calotype fsck`"
                );
                handle.enqueue(move |node| news::warn(node, text));
            }
        }
    }
}

/// Hashes of an album's undamaged ops with arrival numbers below `until`, sorted; `None` if the node has ended.
fn read_good_ops(db: &Weak<Db>, album: AlbumId, until: u64) -> Option<Result<Vec<Hash>, ReadError>> {
    let (mut good_ops, mut next) = (Vec::new(), 0);
    while next < until {
        if good_ops.len() >= UNPAUSED_OPS {
            std::thread::sleep(PAUSE);
        }
        let (loaded, good_in_slice) = match db.upgrade()?.check_some(&album.0, next) {
            Ok(slice) => slice,
            Err(error) => return Some(Err(error)),
        };
        if loaded.next == next {
            // The database has no further ops of this album.
            break;
        }
        next = loaded.next;
        good_ops.extend(good_in_slice);
    }
    good_ops.sort_unstable();
    good_ops.dedup();
    Some(Ok(good_ops))
}
