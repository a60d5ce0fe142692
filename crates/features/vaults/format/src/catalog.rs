//! What one device has read of a vault's log, and what it has yet to read.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::Album;
use crdt::id::AlbumId;
use crdt::keys::KeyPair;
use crdt::op::Op;
use serde::{Deserialize, Serialize};

use crate::{Key, Listing, Log, Name, Unreadable};

/// Most bytes of log files that a catalog takes. 50,000 photos make about 30 MB.
const CATALOG_BYTES_MAX: u64 = 512 << 20;
/// A former member's ops are taken while the album has fewer on hold. Such a person may still be able to write to the storage.
const HELD_OPS_MAX: usize = 10_000;

/// A log file that was opened or written. The shell stores these, so that a start need not read the vault anew.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogFile {
    /// Its name.
    pub name: Name,
    /// Its length.
    pub bytes: u64,
    pub(crate) key: Key,
    /// What it says.
    pub log: Log,
}

impl LogFile {
    /// Checks and opens the file of this name.
    pub fn open(
        name: Name,
        file: &[u8],
        key: Option<Key>,
        readers: &[KeyPair],
    ) -> Result<(LogFile, Vec<Op>), Unreadable> {
        if Name::of(file) != name {
            return Err(Unreadable::Incomplete);
        }
        let (key, log, ops) = Log::open(file, key, readers)?;
        Ok((LogFile { name, bytes: file.len() as u64, key, log }, ops))
    }
}

/// One device's knowledge of a log.
#[derive(Debug, Clone)]
pub struct Catalog {
    album: AlbumId,
    /// The last listing, with the lengths that it gave.
    listed: BTreeMap<Name, Option<u64>>,
    /// Also those that have vanished: only they may have the keys of some packs.
    pub(crate) files: BTreeMap<Name, Arc<LogFile>>,
    keys: BTreeMap<Name, Key>,
    unreadable: BTreeMap<Name, Unreadable>,
    /// The incomplete files that are to be read again. They stay unreadable until that has worked.
    to_retry: BTreeSet<Name>,
    /// How many ops the album had when a file was last read.
    read_at: BTreeMap<Name, usize>,
}

impl Catalog {
    /// Begins with what an earlier run has stored.
    pub fn new(album: AlbumId, stored: impl IntoIterator<Item = LogFile>) -> Catalog {
        let (listed, files, keys, unreadable, read_at) = Default::default();
        let mut catalog =
            Catalog { album, listed, files, keys, unreadable, to_retry: BTreeSet::new(), read_at };
        stored.into_iter().for_each(|file| catalog.insert(file));
        catalog
    }

    /// What [`Catalog::missed_in`] and [`Catalog::note_listing`] take. A file is there if any of its copies is.
    pub fn lengths_in(&self, listing: &Listing) -> BTreeMap<Name, Option<u64>> {
        listing.lengths(|name| self.files.get(name).map(|file| file.bytes))
    }

    /// The files that a listing lacks although nothing replaces them. Listings may be stale, so the shell asks for each.
    pub fn missed_in(&self, listing: &BTreeMap<Name, Option<u64>>) -> Vec<(Name, u64)> {
        let replaced = self.said_replaced();
        let missed =
            self.present().filter(|it| !listing.contains_key(&it.name) && !replaced.contains(&it.name));
        missed.map(|file| (file.name, file.bytes)).collect()
    }

    /// Takes in a listing of `log/`. Returns whether it differs from the last.
    pub fn note_listing(&mut self, listing: BTreeMap<Name, Option<u64>>) -> bool {
        self.unreadable.retain(|name, _| listing.get(name) == self.listed.get(name));
        self.read_at.retain(|name, _| listing.contains_key(name));
        std::mem::replace(&mut self.listed, listing) != self.listed
    }

    /// Has the files read again that were incomplete, or whose ops the album did not take.
    pub fn try_again(&mut self) {
        // One that has rotted since it was read must not count again unread.
        let incomplete = self.unreadable.iter().filter(|(_, why)| **why == Unreadable::Incomplete);
        self.to_retry =
            incomplete.map(|(name, _)| *name).filter(|name| !self.files.contains_key(name)).collect();
        self.read_at.clear();
    }

    /// Has the files read again that none of the keys opened, since there is a further key now.
    pub fn try_closed_again(&mut self) {
        self.unreadable.retain(|_, why| *why != Unreadable::Closed);
    }

    /// The files to read now. A file is done only when the album knows all its ops.
    pub fn to_read(&self, album: &Album) -> Vec<Name> {
        let is_due = |name: &&Name| match self.files.get(name) {
            _ if self.unreadable.contains_key(name) => self.to_retry.contains(name),
            None => true,
            Some(file) => {
                self.read_at.get(name) != Some(&album.op_count())
                    && !file.log.ops.iter().all(|op| album.knows(op))
                    && self.takes_ops(name, album)
            }
        };
        self.listed.keys().filter(is_due).copied().collect()
    }

    /// Whether the album is to get a file's ops: an unknown writer's admission may be among them. Those of a former member
    /// or a revoked device end up on hold, where a curator can accept them.
    pub fn takes_ops(&self, name: &Name, album: &Album) -> bool {
        self.files.get(name).is_some_and(|file| {
            let (writer, user) = (&file.log.visit.by, file.log.visit.by.user());
            crate::is_member(album, writer)
                || album.held_count() < HELD_OPS_MAX
                || !album.members().any(|member| member.user == user)
        })
    }

    /// A file's key, if another has named it.
    pub fn key_of(&self, name: &Name) -> Option<Key> {
        self.keys.get(name).copied()
    }

    /// Notes what came of reading a file while the album had `op_count` ops.
    pub fn note_read(&mut self, name: Name, read: Result<LogFile, Unreadable>, op_count: usize) {
        self.read_at.insert(name, op_count);
        if self.to_retry.remove(&name) {
            self.unreadable.remove(&name);
        }

        match read {
            Ok(file) if file.log.album == self.album => self.insert(file),
            other => drop(self.unreadable.insert(name, other.err().unwrap_or(Unreadable::Malformed))),
        }
    }

    /// Notes a file that is in the vault.
    pub fn insert(&mut self, file: LogFile) {
        for (name, key) in &file.log.keys {
            let is_new = !self.files.contains_key(name) && self.keys.insert(*name, *key) != Some(*key);
            if is_new && self.unreadable.get(name) == Some(&Unreadable::Closed) {
                self.unreadable.remove(name);
            }
        }
        self.keys.insert(file.name, file.key);
        self.listed.insert(file.name, Some(file.bytes));
        self.files.insert(file.name, Arc::new(file));
    }

    /// Notes that this device has deleted a file.
    pub fn note_deleted(&mut self, name: &Name) {
        self.listed.remove(name);
        self.unreadable.remove(name);
    }

    /// Forgets the files that are gone, once all that is needed of them has been written again.
    pub fn forget_vanished(&mut self) {
        self.files.retain(|name, _| self.listed.contains_key(name));
        self.keys = self.files.values().flat_map(|file| file.log.keys.clone()).collect();
        self.keys.extend(self.files.values().map(|file| (file.name, file.key)));
    }

    /// All that the shell is to store.
    pub fn files(&self) -> &BTreeMap<Name, Arc<LogFile>> {
        &self.files
    }

    /// Whether no further file may be read.
    pub fn is_full(&self) -> bool {
        self.present().map(|file| file.bytes).sum::<u64>() >= CATALOG_BYTES_MAX
    }

    /// The files that could not be read, and that nothing replaces.
    pub fn unreadable(&self) -> impl Iterator<Item = (Name, Unreadable)> {
        let replaced = self.said_replaced();
        self.unreadable
            .iter()
            .filter(move |(name, _)| !replaced.contains(name))
            .map(|(name, why)| (*name, *why))
    }

    /// The files whose contents this device does not have in full: they are damaged or closed, or the album lacks their ops
    /// or what those build on. Any pack may be named only there, so nothing may be deleted as unused while there is one.
    pub fn unread(&self, album: &Album) -> Vec<Name> {
        let replaced = self.said_replaced();
        let is_read = |name: &Name| self.files.get(name).is_some_and(|file| file.log.is_known_in(album));

        self.listed.keys().filter(|name| !is_read(name) && !replaced.contains(name)).copied().collect()
    }

    /// The files that were read whole once, and of which the vault has only damaged copies now.
    pub fn rotten(&self) -> Vec<Arc<LogFile>> {
        let present: BTreeSet<Name> = self.present().map(|file| file.name).collect();
        let listed = self.files.values().filter(|file| self.listed.contains_key(&file.name));

        listed.filter(|file| !present.contains(&file.name)).cloned().collect()
    }

    /// The present files that no other says it replaces. These are kept twice.
    pub fn lasting(&self) -> Vec<Arc<LogFile>> {
        let replaced = self.said_replaced();
        self.present().filter(|file| !replaced.contains(&file.name)).cloned().collect()
    }

    /// The opened files that are in the vault now.
    pub fn present(&self) -> impl Iterator<Item = &Arc<LogFile>> {
        self.files.values().filter(|file| {
            self.listed.get(&file.name).is_some_and(|bytes| bytes.is_none_or(|bytes| bytes == file.bytes))
                && !self.unreadable.contains_key(&file.name)
        })
    }

    fn said_replaced(&self) -> BTreeSet<Name> {
        self.present().flat_map(|file| &file.log.replaces).copied().collect()
    }
}
