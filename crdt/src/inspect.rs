//! An album's inner state, for those who want to see how the CRDT works (the command `get-or-set`).
//!
//! An album is a set of *facts* (an image, a rating …). *Ops*, the members' signed edits, add and remove them; the
//! facts that are in the set now are *live*. An *actor* is one device of a user, and gives its facts rising sequence
//! numbers (*seq*). Lists of facts are in the *total order*, which is the same on all devices. The order of receipt is
//! this device's own.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::album::{Album, FactId};
use crate::graph::FactPosition;
use crate::id::{ActorId, HeaderHash, PublicKey, UserId};
use crate::op::Op;

/// A received op without its text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OpView {
    /// Its header's hash.
    pub hash: HeaderHash,
    /// Its author.
    pub actor: ActorId,
    /// The first seq it takes.
    pub first: u64,
    /// The last one.
    pub last: u64,
    /// Its lamport clock.
    pub lamport: u64,
    /// Number of its facts.
    pub facts: u16,
    /// Whether its author had the right to write it. Otherwise it is kept without effect.
    pub valid: bool,
    /// Whether it is valid or a valid op builds on it. Devices compare these ops, and the strategy `state` sends them.
    pub needed: bool,
}

/// Who writes under an actor id.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ActorView {
    /// The id.
    pub actor: ActorId,
    /// Whose it is.
    pub user: UserId,
    /// The device's key.
    pub device: PublicKey,
}

/// A fact that was in the set and is no more: a tombstone, whose text stays in its op.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tombstone {
    /// The fact.
    pub id: FactId,
    /// The valid ops that remove it, as (actor, last seq), sorted. More than one where they did not see each other.
    pub by: Vec<(ActorId, u64)>,
}

impl Album {
    /// All received ops in the order of receipt.
    pub fn op_views(&self) -> impl Iterator<Item = OpView> + '_ {
        self.graph.numbers().map(|op| {
            let node = self.graph.node(op);
            OpView {
                hash: node.hash,
                actor: self.graph.actor_id(op),
                first: node.first,
                last: node.last_seq(),
                lamport: node.lamport,
                facts: node.fact_count,
                valid: node.valid,
                needed: node.is_needed(),
            }
        })
    }

    /// All actors with a received op, by id.
    pub fn actor_views(&self) -> Vec<ActorView> {
        let actors = self.graph.actors.iter().map(|actor| ActorView {
            actor: actor.id,
            user: self.graph.users[actor.user as usize],
            device: actor.intro.device,
        });
        let mut actors: Vec<ActorView> = actors.collect();
        actors.sort_unstable_by_key(|view| view.actor);
        actors
    }

    /// The ops received after the first `received` ones, in the order of receipt. Each is written when the iterator
    /// gets to it, and not kept.
    pub fn ops_after(&self, received: usize) -> impl Iterator<Item = Arc<Op>> + '_ {
        self.graph.numbers().skip(received).map(|op| self.graph.op(op))
    }

    /// The live facts in the total order: the same list on every replica that has them.
    pub fn live_facts(&self) -> Vec<FactId> {
        self.sorted_ids(self.live.tree.all().collect())
    }

    /// What was removed, in the total order: facts of valid ops that a valid op's remove names.
    pub fn tombstones(&self) -> Vec<Tombstone> {
        // For each removed fact the ops that remove it, as (actor, last seq).
        let mut removals: BTreeMap<FactPosition, Vec<(ActorId, u64)>> = BTreeMap::new();
        for op in self.graph.numbers().filter(|op| self.graph.node(*op).valid) {
            let node = self.graph.node(op);
            for fact in node.removed_facts().iter().filter(|fact| self.graph.node(fact.op).valid) {
                removals.entry(*fact).or_default().push((self.graph.actor_id(op), node.last_seq()));
            }
        }
        let mut removals: Vec<_> = removals.into_iter().collect();
        removals.sort_unstable_by_key(|(fact, _)| self.graph.order(*fact));
        let tombstones = removals.into_iter().map(|(fact, mut by)| {
            by.sort_unstable();
            Tombstone { id: self.fact_id(fact), by }
        });
        tombstones.collect()
    }
}
