//! Estimates how far this device and a peer are apart in an album, for people to see. Nothing depends on it.
//!
//! Each *actor*, one device of a user, numbers its changes from 1 (*seq*). While two devices compare an album, they
//! learn the last seq that each has of the actors in which they may differ. If the peer has 12 of one actor and this
//! device 9, then 3 changes are missing here.

use std::collections::BTreeMap;

use crdt::Album;
use crdt::id::ActorId;

use crate::limits::HEADS_PER_ROUND_MAX;

/// How far two devices were apart when they last compared an album, in changes. A change is one added image, rating and
/// so on, or an edit that adds nothing. The peer's part rests on what it says of itself, so a liar can make it
/// anything.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Lag {
    /// The peer has them, this device has not.
    pub missing_here: u64,
    /// This device has them, the peer has not.
    pub missing_there: u64,
}

/// The last seq of each actor.
type Seqs = BTreeMap<ActorId, u64>;

/// The last seqs of the actors in which both sides may differ, here and at the peer.
#[derive(Default, Clone)]
pub(super) struct DifferingSeqs {
    ours: Seqs,
    theirs: Seqs,
}

impl DifferingSeqs {
    pub(super) fn add_ours(&mut self, actor: ActorId, seq: u64) {
        raise(&mut self.ours, actor, seq);
    }

    pub(super) fn add_theirs(&mut self, actor: ActorId, seq: u64) {
        raise(&mut self.theirs, actor, seq);
    }

    /// Sums up the differences. `album` is this device's copy.
    pub(super) fn lag(&self, album: &Album) -> Lag {
        // The album may have more of an actor than `ours` says: edits without effect are not compared.
        let last_seq_here = |actor: &ActorId| last_seq(&self.ours, actor).max(album.last_seq(actor).0);
        Lag {
            missing_here: count_beyond(&self.theirs, last_seq_here),
            missing_there: count_beyond(&self.ours, |actor| last_seq(&self.theirs, actor)),
        }
    }
}

/// Raises an actor's last seq. The table is bounded, since a peer may name any number of actors.
fn raise(seqs: &mut Seqs, actor: ActorId, seq: u64) {
    if seqs.len() < HEADS_PER_ROUND_MAX || seqs.contains_key(&actor) {
        let last = seqs.entry(actor).or_default();
        *last = seq.max(*last);
    }
}

fn last_seq(seqs: &Seqs, actor: &ActorId) -> u64 {
    seqs.get(actor).copied().unwrap_or(0)
}

/// How many changes `seqs` has beyond those of the other side.
fn count_beyond(seqs: &Seqs, last_seq_of_other: impl Fn(&ActorId) -> u64) -> u64 {
    let missing = seqs.iter().map(|(actor, seq)| seq.saturating_sub(last_seq_of_other(actor)));
    missing.fold(0, u64::saturating_add)
}
