//! Rebuilds an album from those log files that the user's recovery words open, and compares it with the album of this home.
//!
//! A node has the key of its device, and not the account's main key, for which the words stand. But each log file has a signed
//! list of the keys for which it is sealed. So the device's key opens the files, and only those count that the main key reaches.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::id::{AlbumId, HeaderHash, PublicKey};
use crdt::op::Op;
use crdt::{Album, Trust};
use messages::{Code, Failure};
use vault_format::{Catalog, LogFile, Name, Survey, Unreadable};

use crate::Result;
use crate::opening::newer_format;

/// All log files that this computer's key has opened.
pub(super) struct OpenedLog {
    pub catalog: Catalog,
    pub ops: BTreeMap<Name, Vec<Op>>,
}

/// What this home believed before the log was listed. It is used for the verdict only.
pub(super) struct Expected {
    pub album: Album,
    /// What the vault should have. Both are empty for a vault that this home does not use.
    pub survey: Arc<Survey>,
    pub log_files: Vec<Arc<LogFile>>,
    pub previews_only: bool,
}

/// What a new computer would know after it has read the log.
pub(super) struct Restored {
    pub album: Album,
    pub catalog: Catalog,
    pub survey: Survey,
    /// Why the other files were not opened.
    unreadable: Vec<Unreadable>,
}

/// Builds an album beside the node, and verifies every op. Blocks.
pub fn album_of(id: AlbumId, mut ops: Vec<Op>) -> Album {
    // An album lets only a limited number of ops wait for earlier ones, so it gets them in order.
    ops.sort_by_key(|op| op.header.lamport);
    let mut album = Album::empty(id);
    for op in ops {
        album.receive(Arc::new(op), Trust::Verify);
        album.drain_changes();
    }
    album
}

/// The files that are sealed for a reader, and those whose keys are in a file that the reader reaches.
fn reached_by(catalog: &Catalog, reader: &PublicKey) -> BTreeSet<Name> {
    let files = catalog.files();
    let mut pending: Vec<_> = files.values().filter(|file| file.log.readers.contains(reader)).collect();
    let mut reached: BTreeSet<Name> = pending.iter().map(|file| file.name).collect();

    while let Some(file) = pending.pop() {
        for (name, key) in &file.log.keys {
            if let Some(next) = files.get(name)
                && catalog.key_of(name) == Some(*key)
                && reached.insert(*name)
            {
                pending.push(next);
            }
        }
    }
    reached
}

impl Restored {
    /// Verifies every op. Blocks.
    pub(crate) fn of(id: AlbumId, log: OpenedLog, main_key: &PublicKey) -> Restored {
        let reached = reached_by(&log.catalog, main_key);
        let files = log.catalog.files().values().filter(|file| reached.contains(&file.name));
        let catalog = Catalog::new(id, files.map(|file| LogFile::clone(file)));

        let reached_ops = log.ops.into_iter().filter(|(name, _)| reached.contains(name));
        let album = album_of(id, reached_ops.flat_map(|(_, ops)| ops).collect());

        let survey = Survey::new(&catalog, &album);
        let unreadable = log.catalog.unreadable().map(|(_, why)| why).collect();
        Restored { album, catalog, survey, unreadable }
    }

    /// Whether a log file has no whole copy. A new computer cannot tell what was in it, so `recover` fails.
    pub(crate) fn has_incomplete_log(&self) -> bool {
        self.unreadable.contains(&Unreadable::Incomplete)
    }

    /// The ops of this home that a restore would not bring.
    pub(crate) fn lacking_ops(&self, expected: &Expected) -> BTreeSet<HeaderHash> {
        let lacking = expected.album.op_views().filter(|op| op.needed && !self.album.knows(&op.hash));
        lacking.map(|op| op.hash).collect()
    }

    /// Whether the vault has lost a part of the album's history. Fails if this computer cannot tell.
    pub(crate) fn has_lost_history(&self, expected: &Expected) -> Result<bool> {
        let has_lost = if expected.log_files.is_empty() {
            !self.album.has_genesis() || self.album.waiting_count() > 0 || self.has_incomplete_log()
        } else {
            let lacking = self.lacking_ops(expected);
            let is_of_member =
                |file: &&Arc<LogFile>| vault_format::is_member(&expected.album, &file.log.visit.by);
            let mut logged = expected.log_files.iter().filter(is_of_member).flat_map(|file| &file.log.ops);

            !self.album.has_genesis() || logged.any(|op| lacking.contains(op))
        };

        if has_lost && self.unreadable.contains(&Unreadable::Newer) {
            return Err(newer_format());
        }
        if has_lost && self.unreadable.contains(&Unreadable::Closed) {
            let message =
                "a part of the vault was not written for this computer, so it cannot be judged here";
            return Err(Failure::new(
                Code::Denied,
                message,
                "type \0/rehearse on the computer that wrote it",
            ));
        }
        Ok(has_lost)
    }
}
