//! What the engine keeps for one album: this device's copy of it (*replica*), and the state of its *gossip*, the
//! messages by which members tell each other of new *ops* (signed edits).
//!
//! For sending, the `Strategy` decides which fields are used. `op` sends at once and keeps nothing. `delta` *gathers*
//! the ops of a moment for one message. `state` sends all ops of the album, its *state*, part by part. `publish` drives
//! these fields.
//!
//! For receiving, it remembers the number of each peer's last message, so that a lost one is noticed.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use crdt::Album;
use crdt::id::{Digest, HeaderHash, PublicKey, UserId};
use crdt::op::Op;
use crdt::shared::Shared;

use crate::keep::Quitters;
use crate::limits::{HEARD_MAX, STATE_MS, STATE_PACE_MS};
use crate::sync::Hashing;
use crate::wire::Epoch;

/// Two hashes of an album: over the last ops of each author (`heads`), and over what it contains (`facts`). Two
/// replicas whose roots are equal show the same album.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Roots {
    pub(crate) heads: Digest,
    pub(crate) facts: Digest,
}

#[derive(Clone)]
pub(crate) struct Replica {
    pub(crate) album: Shared<Album>,
    pub(crate) quitters: Quitters,
    pub(crate) hashing: Option<Hashing>,
    /// Drawn anew whenever the album is loaded. By it receivers notice that the numbers of our messages begin anew.
    pub(crate) epoch: Epoch,
    /// Number of messages published about this album since it was loaded.
    pub(crate) published: u64,
    /// Ops that are gathered for the next message. None with the strategy `state`, which sends all ops of the album.
    gathered: Vec<Arc<Op>>,
    /// When the next message is sent; `None` if nothing waits to be sent.
    pub(crate) flush_at: Option<u64>,
    /// With the strategy `state`: the ops that are left to be sent of the state that is going out.
    pub(crate) state_left: VecDeque<Arc<Op>>,
    /// With the strategy `state`: whether something changed since that state began to go out.
    has_newer_state: bool,
    /// Epoch and number (`seq`) of each peer's last message.
    last_messages: BTreeMap<PublicKey, (Epoch, u64)>,
    /// See [`crate::Engine::last_shared_arrival`].
    pub(crate) shared_arrivals: BTreeMap<UserId, HeaderHash>,
    /// Lengths of the ops' texts in the order of receipt. `cost` adds missing ones when somebody compares how much each
    /// strategy would send.
    pub(crate) text_lengths: Vec<usize>,
}

impl Replica {
    pub(crate) fn new(album: Album, epoch: Epoch) -> Self {
        Self {
            album: album.into(),
            quitters: Quitters::default(),
            hashing: None,
            epoch,
            published: 0,
            gathered: Vec::new(),
            flush_at: None,
            state_left: VecDeque::new(),
            has_newer_state: false,
            last_messages: BTreeMap::new(),
            shared_arrivals: BTreeMap::new(),
            text_lengths: Vec::new(),
        }
    }

    /// Gathers ops for a message at `flush_at`, or earlier if one is due before that.
    pub(crate) fn gather(&mut self, ops: Vec<Arc<Op>>, flush_at: u64) {
        self.gathered.extend(ops);
        self.has_newer_state = true;
        self.flush_at = Some(self.flush_at.map_or(flush_at, |at| at.min(flush_at)));
    }

    /// Plans what follows a part of a state: the next part, or the newer state if there is one, or nothing.
    pub(crate) fn plan_next_part(&mut self, now: u64) {
        self.flush_at = if !self.state_left.is_empty() {
            Some(now + STATE_PACE_MS)
        } else if self.has_newer_state {
            Some(now + STATE_MS)
        } else {
            None
        };
    }

    pub(crate) fn is_due(&self, now: u64) -> bool {
        self.flush_at.is_some_and(|at| at <= now)
    }

    /// Begins the next message: returns its ops, and clears its time. With the strategy `state` this begins a new
    /// state, so no part of the last one may be left.
    pub(crate) fn take_gathered(&mut self) -> Vec<Arc<Op>> {
        self.flush_at = None;
        self.has_newer_state = false;
        std::mem::take(&mut self.gathered)
    }

    /// Notes epoch and seq of a publisher's message. Returns false if earlier messages were missed.
    pub(crate) fn note_message(&mut self, from: PublicKey, epoch: Epoch, seq: u64) -> bool {
        if self.last_messages.len() >= HEARD_MAX && !self.last_messages.contains_key(&from) {
            self.last_messages.pop_first();
        }
        match self.last_messages.get_mut(&from) {
            Some((last_epoch, last_seq)) if *last_epoch == epoch => {
                let is_next_or_old = seq <= last_seq.saturating_add(1);
                *last_seq = seq.max(*last_seq);
                is_next_or_old
            }
            _ => {
                self.last_messages.insert(from, (epoch, seq));
                // Messages are numbered from 1.
                seq == 1
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crdt::id::AlbumId;

    #[test]
    fn a_gap_a_new_life_and_a_late_start_are_noticed() {
        let mut replica = Replica::new(Album::empty(AlbumId([1; 32])), Epoch([0; 8]));
        let (peer, first, second) = (PublicKey([2; 32]), Epoch([1; 8]), Epoch([2; 8]));
        assert!(replica.note_message(peer, first, 1));
        assert!(replica.note_message(peer, first, 2));
        assert!(replica.note_message(peer, first, 2), "a repetition misses nothing");
        assert!(replica.note_message(peer, first, 1), "nor does a late one");
        assert!(replica.note_message(peer, first, 3), "which does not move its publisher back");
        assert!(replica.note_message(peer, first, 2));
        assert!(!replica.note_message(peer, first, 5), "4 was lost");
        assert!(replica.note_message(peer, first, 6), "which does not stop what follows");
        assert!(!replica.note_message(peer, second, 9), "a new life, joined late");
        assert!(replica.note_message(peer, first, 1), "and back");
        assert!(!replica.note_message(PublicKey([3; 32]), first, u64::MAX));
        assert!(replica.note_message(PublicKey([3; 32]), first, u64::MAX), "no overflow");
    }

    #[test]
    fn strangers_do_not_fill_the_table() {
        let mut replica = Replica::new(Album::empty(AlbumId([1; 32])), Epoch([0; 8]));
        for number in 0..=HEARD_MAX {
            let mut key = [0; 32];
            key[..8].copy_from_slice(&(number as u64).to_be_bytes());
            replica.note_message(PublicKey(key), Epoch([1; 8]), 1);
        }
        assert_eq!(replica.last_messages.len(), HEARD_MAX);
    }
}
