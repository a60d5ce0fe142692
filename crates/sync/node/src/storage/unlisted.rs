//! Finds stored files that no album lists. If the database has lost edits, they may be the last copies of photos. Otherwise they are
//! left over from an import that was cut short. Nothing deletes them, and `fsck` sets them aside.
//!
//! The search takes too long for each `status` of a large home. So a search that finds nothing is noted, with the database's
//! incarnation and file. Whatever may have lost edits changes one of these, or deletes the note.

use std::collections::BTreeSet;
use std::time::{Duration, SystemTime};

use crate::common::stored::{INCARNATION, LINEAGE};
use crate::space::{IfUnreadable, Single, Space};
use crdt::id::BlobHash;
use messages::Failure;
use store::Db;

use crate::run::{Handle, Snapshot};

/// The folder of set-aside files that gets them.
pub(crate) const FOLDER: &str = "files without a name";

pub(crate) const ALL_LISTED: Single<Vec<u8>> =
    Space::plain("node", IfUnreadable::Remade).under(b"all-files-listed");

fn note_for(db: &Db, incarnation: &[u8]) -> Vec<u8> {
    let (disk, inode) = db.identity();
    [incarnation, &disk.to_be_bytes()[..], &inode.to_be_bytes()[..]].concat()
}

fn has_note(db: &Db, incarnation: &[u8]) -> bool {
    ALL_LISTED.value(db) == Some(note_for(db, incarnation))
}

/// Whether the database may have lost edits since it was last known to list all files.
pub fn may_have_lost_edits(db: &Db) -> bool {
    let incarnation = INCARNATION.value(db);
    incarnation.is_none_or(|incarnation| !has_note(db, &incarnation.0))
}

/// Notes that the albums list every stored file.
pub(crate) fn note_all_listed(node: &Snapshot) {
    let db = node.db();
    if !has_note(db, &node.incarnation.0) {
        let value = note_for(db, &node.incarnation.0);

        // Without the note the search is only repeated.
        db.commit(vec![ALL_LISTED.set(&value)], Box::new(drop));
    }
}

/// Notes that the database has lost edits. It may have lost settings too, so a backup keeps its earlier state. Blocks.
pub(crate) fn note_loss(db: &Db) {
    if let Err(error) = db.commit_wait(vec![ALL_LISTED.unset(), LINEAGE.unset()]) {
        tracing::warn!("cannot note that edits were lost: {error}");
    }
}

/// The number of stored files that no album lists.
pub async fn count(handle: &Handle) -> Result<u64, Failure> {
    handle.load_whole_home().await?;
    handle.read_snapshot(search).await
}

/// As [`count`], but 0 at once unless the database may have lost edits.
pub async fn count_after_loss(handle: &Handle) -> Result<u64, Failure> {
    handle.load_whole_home().await?;
    let search_if_due =
        |node: &Snapshot| if has_note(node.db(), &node.incarnation.0) { 0 } else { search(node) };
    handle.read_snapshot(search_if_due).await
}

fn search(node: &Snapshot) -> u64 {
    let mut files: BTreeSet<BlobHash> = node.engine.blobs_here().collect();
    for album in node.engine.all_albums() {
        album.keep_named(&mut files, &[]);
    }

    // A file is stored before the edit that lists it, so one that has come since the start may be part of a running import.
    let started = SystemTime::now() - Duration::from_millis(node.now());
    files.retain(|file| {
        let modified = node.handle.blobs.path(&file.0).and_then(|path| path.metadata().ok()?.modified().ok());
        modified.is_some_and(|modified| !(started..=SystemTime::now()).contains(&modified))
    });

    if files.is_empty() {
        note_all_listed(node);
    }
    files.len() as u64
}
