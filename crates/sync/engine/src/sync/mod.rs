//! Anti-entropy: finds out which *ops* (signed edits) of an album this device has missed, and gets them from a linked
//! peer (docs/internals/protocol.md §6). This file has the state that is kept for it.
//!
//! Each side has a hash tree over its *heads*, the last ops of each author. A *round* with one peer about one album is
//! a row of requests:
//!
//! 1. `hello`: are the *roots* of both trees equal? If they are, the round ends.
//! 2. `tree`: which nodes of the tree differ, and which of their leaves?
//! 3. `heads`: which heads are in those leaves?
//! 4. `ops`: the heads that are unknown here, and the ops before them.
//! 5. `refs`: single ops that those still lack.
//!
//! A round only fetches. The peer, told by the hello that something differs, makes a round of its own.
//!
//! A round ends whatever the peer says: each request takes what it asked for and no more, and the bytes of an answer
//! and the number of requests are limited.
//!
//! `schedule` says when a round starts. `steps` sends requests 1 to 3, `pull` 4 and 5, and `frames` takes in the
//! answers. `standing` and `lag` tell people how far both sides are apart.

mod frames;
mod hashing;
mod lag;
mod pull;
mod schedule;
mod standing;
mod steps;

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{ActorId, Digest, HeaderRef};

use crate::event::AskId;
use crate::replica::Roots;
use crate::wire::Head;
pub(crate) use frames::FrameError;
pub(crate) use hashing::Hashing;
use lag::DifferingSeqs;
pub use lag::Lag;
use pull::Pull;
pub(crate) use pull::Reach;
pub use standing::{Reception, Standing};

/// The state of the rounds with one peer about one album. All times are in the milliseconds of `Engine::handle`.
#[derive(Default, Clone)]
pub(crate) struct Round {
    /// When the next round is due.
    due_at: Option<u64>,
    /// The request under way, with what it asked and what came of it.
    request: Option<(AskId, Request)>,
    /// Bytes of the answer to it so far.
    answer_bytes: usize,
    /// The peer's roots, as it last told them.
    their_roots: Option<Roots>,
    /// Both sides' roots when the last round ended.
    last_difference: Option<HeadsRoots>,
    /// Number of new ops that the running round brought.
    new_ops: usize,
    /// Number of requests of the running round.
    request_count: usize,
    /// How far both were apart when differing heads were last compared.
    lag: Option<Lag>,
    /// Somebody asked for a comparison, and it has not been made yet.
    needs_comparison: bool,
    /// Number of rounds in a row that found a difference and brought nothing.
    fruitless_rounds: u32,
    /// Number of rounds in a row that failed.
    failures: u32,
    /// No round starts before this time.
    not_before: u64,
}

impl Round {
    /// When the next round is due; `None` while one is running.
    pub(crate) fn due_at(&self) -> Option<u64> {
        if self.request.is_some() { None } else { self.due_at }
    }

    /// Whether the peer has told its roots, and the last round has not failed.
    pub(crate) fn is_answered(&self) -> bool {
        self.their_roots.is_some() && self.failures == 0
    }

    /// The request for whose answer the running round waits.
    pub(crate) fn pending_ask(&self) -> Option<AskId> {
        self.request.as_ref().map(|(ask, _)| *ask)
    }
}

/// The roots of both sides' trees of heads.
#[derive(Clone, Copy, PartialEq, Eq)]
struct HeadsRoots {
    ours: Digest,
    theirs: Digest,
}

/// The requests of a round: what was asked, what came of it, and what is left to ask.
#[derive(Clone)]
enum Request {
    /// Asks for the peer's roots.
    Hello { is_answered: bool },
    /// Asks for the hashes of the tree's 64 nodes. `differing_nodes` come with the answer.
    Tree { differing_nodes: Option<Vec<u8>> },
    /// Asks for the hashes of the 64 leaves of a node.
    Node { node: u8, is_answered: bool, nodes_left: Vec<u8>, differing_leaves: Vec<u16> },
    /// Asks for the heads in differing leaves. `unknown_heads` are those that this device lacks.
    Heads { leaves_left: Vec<u16>, unknown_heads: Vec<Head>, differing_seqs: DifferingSeqs },
    /// Asks for unknown heads and the ops before them. `left` are the pulls for later requests, and `reached` says
    /// which ops came. `is_cut` is `None` until the answer ends, and then says whether it ended at its size limit.
    Ops { asked: Vec<Pull>, left: Vec<Pull>, reached: BTreeMap<ActorId, Reach>, is_cut: Option<bool> },
    /// Asks for single ops on which received ones build.
    Refs { asked: BTreeSet<Ref>, is_answered: bool },
}

/// Names an op as other ops do that build on it: (author, last sequence number, start of its hash).
type Ref = (ActorId, u64, HeaderRef);
