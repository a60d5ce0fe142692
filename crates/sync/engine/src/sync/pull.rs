//! The second half of a *round*, in which this device compares an album with a peer: it asks for the *ops* (signed
//! edits) that it lacks.
//!
//! The first half has found *heads* that are unknown here: last ops of *actors*, the users' devices. An actor's ops
//! form a chain with rising sequence numbers (*seq*). So one [`Pull`] asks for a head and all before it above the last
//! seq that is here:
//!
//! ```text
//! here:  1 - 2 - 3                      pull: head 6, after 3
//! peer:  1 - 2 - 3 - 4 - 5 - 6          4, 5 and 6 come; 4 follows an op that is here, so the pull is *joined*
//! ```
//!
//! Two things can go wrong. A long answer is cut; then the pull goes on after the last op that came. Or the actor is
//! *forked*, because a copy of its database wrote too, and the peer's 4 follows another 3. Then the pull is not joined,
//! and is repeated from the beginning.
//!
//! At last, single ops on which the new ones build and that are still missing are asked for by name.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{ActorId, AlbumId, HeaderHash, PublicKey};
use crdt::op::Op;

use super::{Ref, Request};
use crate::Engine;
use crate::limits::WANTS_MAX;
use crate::wire::{Call, Head};

/// A head that the peer has and this device lacks, with the ops to ask for.
#[derive(Clone, Copy)]
pub(super) struct Pull {
    pub(super) actor: ActorId,
    hash: HeaderHash,
    /// Ops up to this seq of the actor are here, so they are not asked for.
    after: u64,
    /// Whether it is known that nothing is missing below `after`.
    is_joined: bool,
}

/// Which ops of one actor came in an answer.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Reach {
    /// The highest seq.
    last_seq: u64,
    /// Whether one of them follows an op that was here, or is the actor's first.
    is_joined: bool,
}

impl Reach {
    /// The reach of a single op that `album` is about to receive.
    pub(crate) fn of(op: &Op, album: &Album) -> Reach {
        Reach { last_seq: op.last_seq(), is_joined: op.header.prev.is_none_or(|prev| album.knows(&prev)) }
    }

    pub(crate) fn merge(&mut self, other: Reach) {
        self.last_seq = self.last_seq.max(other.last_seq);
        self.is_joined |= other.is_joined;
    }
}

impl Engine {
    /// Begins to pull the heads that are unknown here.
    pub(super) fn pull_heads(&mut self, now: u64, peer: PublicKey, album: AlbumId, unknown_heads: Vec<Head>) {
        let Some(replica) = self.albums.get(&album) else { return };
        let pulls = unknown_heads.into_iter().map(|(actor, _, hash)| {
            let (after, _) = replica.album.last_seq(&actor);
            Pull { actor, hash, after, is_joined: false }
        });
        let pulls = pulls.collect();
        self.ask_ops(now, peer, album, pulls);
    }

    /// Sends a request with as many pulls as fit, or goes on to single ops if there is none. A request has one pull for
    /// each actor at most, so that the ops that come tell which pull they belong to.
    pub(super) fn ask_ops(&mut self, now: u64, peer: PublicKey, album: AlbumId, pulls: Vec<Pull>) {
        if pulls.is_empty() {
            let asked_refs = BTreeSet::new();
            return self.ask_refs(now, peer, album, asked_refs);
        }
        let mut actors = BTreeSet::new();
        let (mut asked, mut left) = (Vec::new(), Vec::new());
        for pull in pulls {
            if asked.len() < WANTS_MAX && actors.insert(pull.actor) {
                asked.push(pull);
            } else {
                left.push(pull);
            }
        }
        let want = asked.iter().map(|pull| (pull.actor, pull.hash, pull.after)).collect();
        let request = Request::Ops { asked, left, reached: BTreeMap::new(), is_cut: None };
        self.send_request(now, peer, request, &Call::Ops { album, want });
    }

    /// What to pull after an answer: those of the `asked` pulls that are not done, then those that were `left` for later.
    /// `reached` says which ops came, `is_cut` whether the answer ended at its size limit.
    pub(super) fn next_pulls(
        &self,
        album: AlbumId,
        asked: Vec<Pull>,
        left: Vec<Pull>,
        reached: &BTreeMap<ActorId, Reach>,
        is_cut: bool,
    ) -> Vec<Pull> {
        let Some(replica) = self.albums.get(&album) else { return Vec::new() };
        let reach_of = |pull: &Pull| reached.get(&pull.actor).copied().unwrap_or_default();
        // A peer that says "there is more" and sends nothing new is not believed.
        let has_more = is_cut && asked.iter().any(|pull| reach_of(pull).last_seq > pull.after);
        let mut next_pulls = Vec::new();
        for pull in asked.into_iter().filter(|pull| !replica.album.knows(&pull.hash)) {
            let reach = reach_of(&pull);
            let is_joined = pull.is_joined || reach.is_joined;
            let has_brought_nothing = reach.last_seq <= pull.after;
            if has_more && (is_joined || has_brought_nothing) {
                // The cut came in the middle of this pull, or before its turn.
                next_pulls.push(Pull { after: pull.after.max(reach.last_seq), is_joined, ..pull });
            } else if pull.after > 0 && !is_joined {
                // The actor is forked.
                next_pulls.push(Pull { after: 0, is_joined: true, ..pull });
            }
        }
        next_pulls.extend(left);
        next_pulls
    }

    /// Ends a round that found equal heads, unless the past of a detached op (`member_news`) is wanted. The peer may have such an op
    /// on hold, and then no head leads to it.
    pub(super) fn ask_for_detached_ops(&mut self, now: u64, peer: PublicKey, album: AlbumId) {
        if self.verdict(&album).is_some_and(|verdict| !verdict.wanted.is_empty()) {
            self.ask_refs(now, peer, album, BTreeSet::new());
        } else {
            self.end_round(now, peer, album);
        }
    }

    /// Asks by name for the ops that the album misses because others, which have to wait, build on them, and for the
    /// detached ops. Each is asked for once in a round; `asked` are those so far. Ends the round if none is left.
    pub(super) fn ask_refs(&mut self, now: u64, peer: PublicKey, album: AlbumId, mut asked: BTreeSet<Ref>) {
        let Some(replica) = self.albums.get(&album) else { return };
        let mut missing = replica.album.missing();
        missing.extend(self.verdict(&album).into_iter().flat_map(|it| &it.wanted).map(|op| op.reference));

        let missing = missing.into_iter().map(|op| (op.actor, op.seq, op.header));
        let refs: Vec<_> = missing.filter(|op| !asked.contains(op)).take(WANTS_MAX).collect();
        if refs.is_empty() {
            return self.end_round(now, peer, album);
        }
        asked.extend(refs.iter().copied());
        let request = Request::Refs { asked, is_answered: false };
        self.send_request(now, peer, request, &Call::Refs { album, refs });
    }
}
