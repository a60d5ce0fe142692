//! A simulated disk. In a crash it loses writes that were not synced, and it can be full.
//!
//! It keeps the contract of the real store: when a write of ops fails, all later writes of ops to the same album fail too, until
//! the engine has read the album again. The engine may hand in more writes before it hears of the failure. Without this rule an
//! op could be durable, and even acknowledged, though an op that it builds on was lost.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use crdt::id::{AlbumId, BlobHash, HeaderHash, Incarnation};
use crdt::op::Op;
use engine::Token;

/// A write that has begun and is not on the disk yet.
pub enum Write {
    Ops { token: Token, album: AlbumId, ops: Vec<Arc<Op>> },
    Incarnation(Incarnation),
}

/// A peer's disk.
pub struct Disk {
    /// All ops on the disk, in the order of writing.
    ops: BTreeMap<AlbumId, Vec<Arc<Op>>>,
    hashes: BTreeSet<(AlbumId, HeaderHash)>,
    /// Albums that the peer has opened.
    pub entered: BTreeSet<AlbumId>,
    pub blobs: BTreeSet<BlobHash>,
    /// The chunks that have come of blobs.
    pub(super) parts: BTreeMap<BlobHash, engine::wire::Bits>,
    pub incarnation: Incarnation,
    /// The disk is full: writes of ops fail.
    pub is_full: bool,
    /// How many more writes of ops fit before the disk is full.
    pub room_for: Option<u32>,
    unfinished: VecDeque<Write>,
    /// Albums that had a failed write and were not read again since.
    failed: BTreeSet<AlbumId>,
    /// Times of the last events, so that later ones do not overtake them.
    last_sync: u64,
    last_told: u64,
}

/// A backup of a disk.
#[derive(Clone)]
pub struct Copy {
    ops: BTreeMap<AlbumId, Vec<Arc<Op>>>,
    hashes: BTreeSet<(AlbumId, HeaderHash)>,
    pub incarnation: Incarnation,
}

impl Disk {
    /// Deletes a blob, and the chunks in which it came.
    pub fn free(&mut self, blob: &BlobHash) {
        self.blobs.remove(blob);
        self.parts.remove(blob);
    }

    pub fn new(incarnation: Incarnation) -> Disk {
        Disk {
            ops: BTreeMap::new(),
            hashes: BTreeSet::new(),
            entered: BTreeSet::new(),
            blobs: BTreeSet::new(),
            parts: BTreeMap::new(),
            incarnation,
            is_full: false,
            room_for: None,
            unfinished: VecDeque::new(),
            failed: BTreeSet::new(),
            last_sync: 0,
            last_told: 0,
        }
    }

    pub fn begin(&mut self, write: Write) {
        self.unfinished.push_back(write);
    }

    /// When a write is on the disk that would be there at `time`: not before the writes before it.
    pub(crate) fn next_sync(&mut self, time: u64) -> u64 {
        self.last_sync = self.last_sync.max(time);
        self.last_sync
    }

    /// When the engine hears of a write that it would hear of at `time`: not before it has heard of earlier ones.
    pub(crate) fn next_told(&mut self, time: u64) -> u64 {
        self.last_told = self.last_told.max(time);
        self.last_told
    }

    pub(crate) fn unsynced(&self) -> usize {
        self.unfinished.len()
    }

    /// Completes the oldest unfinished write. Returns it, and whether it is durable now; if not, nothing of it is on the disk.
    /// Small values such as an incarnation fit even on a full disk.
    pub fn sync_one(&mut self) -> Option<(Write, bool)> {
        let write = self.unfinished.pop_front()?;
        match &write {
            Write::Ops { album, .. } if !self.fits(*album) => return Some((write, false)),
            Write::Ops { album, ops, .. } => {
                for op in ops {
                    assert!(self.hashes.insert((*album, op.hash)), "an op is written twice");
                }
                self.ops.entry(*album).or_default().extend(ops.iter().cloned());
            }
            Write::Incarnation(incarnation) => self.incarnation = *incarnation,
        }
        Some((write, true))
    }

    fn fits(&mut self, album: AlbumId) -> bool {
        match &mut self.room_for {
            Some(0) => (self.is_full, self.room_for) = (true, None),
            Some(room) => *room -= 1,
            None => {}
        }
        if self.is_full {
            self.failed.insert(album);
        }
        !self.failed.contains(&album)
    }

    /// The engine reads the album again, so writes to it work again.
    pub fn reload(&mut self, album: AlbumId) {
        assert!(!self.writes(album), "read while writing");
        self.failed.remove(&album);
    }

    /// The process has ended: drops all unfinished writes.
    pub fn lose_unsynced(&mut self) {
        self.unfinished.clear();
        self.failed.clear();
        (self.last_sync, self.last_told) = (0, 0);
    }

    pub fn writes(&self, album: AlbumId) -> bool {
        self.unfinished.iter().any(|write| matches!(write, Write::Ops { album: of, .. } if *of == album))
    }

    pub fn ops(&self, album: AlbumId) -> Vec<Arc<Op>> {
        self.ops.get(&album).cloned().unwrap_or_default()
    }

    pub fn has(&self, album: AlbumId, hash: &HeaderHash) -> bool {
        self.hashes.contains(&(album, *hash))
    }

    /// Makes a backup.
    pub fn copy(&self) -> Copy {
        Copy { ops: self.ops.clone(), hashes: self.hashes.clone(), incarnation: self.incarnation }
    }

    /// Replaces the content of the disk by a backup.
    pub fn restore(&mut self, copy: Copy) {
        (self.ops, self.hashes, self.incarnation) = (copy.ops, copy.hashes, copy.incarnation);
    }
}
