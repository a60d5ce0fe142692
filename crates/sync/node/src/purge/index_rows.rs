//! Has the features forget purged files. The index of the search reads all its tables for that, so it happens off the loop, after the files are deleted.
//!
//! At a start all purged files are due again. A stored *mark* of those that have left the index spares it the pass.

use crate::space::{IfUnreadable, Single, Space};
use crdt::id::BlobHash;
use crdt::shared::SharedSet;
use engine::Engine;
use store::Db;

use super::Purging;
use crate::common::blocking;
use crate::run::Handle;

/// The mark of the files that the features have forgotten.
pub(crate) const MARK: Single<u64> = Space::json("node", IfUnreadable::Remade).under(b"purge-index-mark");

#[derive(Default, Clone)]
pub(super) struct IndexRows {
    /// Deleted files that may still have rows.
    due: SharedSet<BlobHash>,
    /// Of all that were due since the start.
    sum: u64,
}

impl IndexRows {
    pub(super) fn add(&mut self, files: &[BlobHash]) {
        self.sum =
            files.iter().filter(|file| self.due.insert(**file)).map(|file| file.0).fold(self.sum, add_hash);
    }

    pub(super) fn is_any_due(&self) -> bool {
        !self.due.is_empty()
    }
}

fn add_hash(sum: u64, [a, b, c, d, e, f, g, h, ..]: [u8; 32]) -> u64 {
    sum.wrapping_add(u64::from_le_bytes([a, b, c, d, e, f, g, h]))
}

impl Purging {
    /// For rows that were stored after their files had been deleted.
    pub(super) fn forget_rows_soon(&mut self, files: &[BlobHash]) {
        if !files.is_empty() {
            self.index_rows.add(files);
            self.wake.notify_one();
        }
    }

    fn due_with_mark(&mut self, engine: &Engine, db: &Db) -> Option<(Vec<BlobHash>, u64)> {
        if !self.index_rows.is_any_due() {
            return None;
        }
        // The purges count too, since a file can be added and purged a second time.
        let mut mark = self.index_rows.sum;
        for album in engine.all_albums() {
            mark = self.purger.ops_of(&album.id()).map(|op| op.0).fold(mark, add_hash);
        }
        if MARK.value(db) == Some(mark) {
            self.index_rows.due = SharedSet::default();
            return None;
        }
        Some((self.index_rows.due.iter().copied().collect(), mark))
    }
}

/// Removes the rows that are due. After a failure they stay due.
pub(super) async fn forget(handle: &Handle) {
    let due = handle.with(|node| {
        let db = node.db().clone();
        node.readable.purging.due_with_mark(&node.readable.engine, &db)
    });
    let Ok(Some((files, mark))) = due.await else { return };
    let features = handle.features.clone();
    let result = blocking(move || features.forget(&files).map(|()| files)).await;
    let noted = super::with(handle, move |purging, _, _| match result {
        Ok(files) => {
            files.iter().for_each(|file| _ = purging.index_rows.due.remove(file));
            purging.effects.writes.push(MARK.set(&mark));
        }
        Err(error) => purging.warn_once(&error),
    });
    let _ = noted.await;
}
