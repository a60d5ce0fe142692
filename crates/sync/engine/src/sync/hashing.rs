//! Hashes the facts of a large album in steps. A few thousand changes touch every bucket of its tree, and hashing a million facts
//! at once would hold up everything else.
//!
//! Until it is done, peers are told zeros in place of the root of the facts. No ops depend on that root: they are found by the heads.
//! Afterwards a new round tells the true one.

use crdt::id::{AlbumId, Digest};

use crate::Engine;
use crate::limits::{HASHED_AT_ONCE_MAX, HASHING_PAUSE_MS};
use crate::replica::{Replica, Roots};

/// The hashing of one album that is under way.
#[derive(Clone, Copy)]
pub(crate) struct Hashing {
    pub(crate) due_at: u64,
    /// The album's ops at the last step.
    op_count: usize,
}

const NOT_HASHED: Digest = Digest([0; 32]);

impl Replica {
    pub(crate) fn roots(&self) -> Roots {
        let is_at_hand = self.album.unhashed_facts() <= HASHED_AT_ONCE_MAX;
        Roots {
            heads: self.album.heads_root(),
            facts: if is_at_hand { self.album.facts_root() } else { NOT_HASHED },
        }
    }

    /// The roots for a peer.
    pub(crate) fn tell_roots(&mut self, now: u64) -> Roots {
        let roots = self.roots();
        if roots.facts == NOT_HASHED {
            self.hashing.get_or_insert(Hashing { due_at: now + 1, op_count: self.album.op_count() });
        }
        roots
    }

    /// Returns whether that was the last step.
    fn hash_if_due(&mut self, now: u64) -> bool {
        let Some(hashing) = self.hashing.filter(|hashing| hashing.due_at <= now) else { return false };
        self.album.hash_some_facts();
        let op_count = self.album.op_count();
        // While ops pour in, most of the work is in vain.
        let due_at = now + if op_count == hashing.op_count { 1 } else { HASHING_PAUSE_MS };
        self.hashing =
            (self.album.unhashed_facts() > HASHED_AT_ONCE_MAX).then_some(Hashing { due_at, op_count });
        self.hashing.is_none()
    }
}

impl Engine {
    pub(crate) fn hash_due(&mut self, now: u64) {
        let done = self.albums.iter_mut().filter_map(|(id, replica)| replica.hash_if_due(now).then_some(*id));
        for album in done.collect::<Vec<AlbumId>>() {
            self.sync_with_members(now, album);
        }
    }
}
