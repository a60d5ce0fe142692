//! Hands out an album's *ops*, its signed edits, to the engine, which sends them to peers that lack them
//! (docs/internals/protocol.md §6).
//!
//! An *actor* is one device of a user. Its ops form a chain, in which each names the one before as `prev`, and they
//! take rising sequence numbers (*seq*). So a peer can ask for "this last op (*head*) of that actor, and all before it
//! after seq 17". An actor is *forked* if two copies of its database wrote on, so that its chain has branches and a seq
//! does not say which ops are here.
//!
//! Ops are handed out in the *total order*, which is the same on all devices and has no op before one on which it builds.

use std::sync::Arc;

use crate::album::Album;
use crate::graph::OpNumber;
use crate::header::OpRef;
use crate::id::{ActorId, HeaderHash};
use crate::op::Op;

impl Album {
    /// Whether an op is received.
    pub fn knows(&self, hash: &HeaderHash) -> bool {
        self.graph.find(hash).is_some()
    }

    /// Whether the author of a received op had the right to write it; `None` if the op is not received.
    pub fn is_valid(&self, hash: &HeaderHash) -> Option<bool> {
        self.graph.find(hash).map(|op| self.graph.node(op).valid)
    }

    /// A received op, as it was received. It is written again from its values and kept until the next op comes, here
    /// and in the other methods that return references to ops.
    pub fn op(&self, hash: &HeaderHash) -> Option<&Arc<Op>> {
        self.graph.find(hash).map(|number| self.graph.cached_op(number))
    }

    /// The album's first op, once it is here.
    pub fn genesis_op(&self) -> Option<&Arc<Op>> {
        self.genesis.map(|number| self.graph.cached_op(number))
    }

    /// All received ops, with or without effect, in the order of receipt. Each comes after those on which it builds.
    pub fn ops(&self) -> impl Iterator<Item = &Arc<Op>> {
        self.graph.numbers().map(|op| self.graph.cached_op(op))
    }

    /// The ops that a peer needs to get the same album, in the total order: the valid ones and all on which they build.
    pub fn needed_ops(&self) -> impl Iterator<Item = &Arc<Op>> {
        let mut needed: Vec<OpNumber> =
            self.graph.numbers().filter(|op| self.graph.node(*op).is_needed()).collect();
        needed.sort_unstable_by_key(|op| self.graph.op_order(*op));
        needed.into_iter().map(|op| self.graph.cached_op(op))
    }

    /// The highest Lamport clock of a received op; 0 if there is none.
    pub fn lamport(&self) -> u64 {
        self.graph.tips.iter().map(|op| self.graph.node(*op).lamport).max().unwrap_or(0)
    }

    /// The last seq received of an actor, 0 for none, and whether the actor is forked.
    pub fn last_seq(&self, actor: &ActorId) -> (u64, bool) {
        let Some(number) = self.graph.actor(actor) else { return (0, false) };
        let last_seqs = self.graph.branch_tips(number).map(|tip| self.graph.node(tip).last_seq());
        let is_forked = self.graph.actors[number as usize].branches.len() > 1;
        (last_seqs.max().unwrap_or(0), is_forked)
    }

    /// Answers a peer's request for ops. Each want is (actor, hash of an op, after), and means that op and its
    /// predecessors, as far as their last seq is above `after`. Each op comes once, in the total order. Its text is
    /// written only when the iterator gets to it, since a long answer is cut.
    pub fn ops_wanted(&self, wants: &[(ActorId, HeaderHash, u64)]) -> impl Iterator<Item = Arc<Op>> + '_ {
        // Each want is a walk back along `prev`, which ends at an op that an earlier walk has seen. That loses nothing
        // if the walks that go furthest back, with the lowest `after`, come first.
        let mut wants: Vec<_> = wants.iter().collect();
        wants.sort_by_key(|(_, _, after)| *after);
        let (mut seen, mut ops) = (vec![false; self.graph.len()], Vec::new());
        for (actor, head, after) in wants {
            let mut next = self.graph.find(head);
            while let Some(op) = next {
                let node = self.graph.node(op);
                if self.graph.actor_id(op) != *actor || node.last_seq() <= *after || seen[op as usize] {
                    break;
                }
                seen[op as usize] = true;
                ops.push((node.lamport, op));
                next = node.prev;
            }
        }
        let order = |op| self.graph.op_order(op);
        ops.sort_by(|one, other| one.0.cmp(&other.0).then_with(|| order(one.1).cmp(&order(other.1))));
        ops.into_iter().map(|(_, op)| self.graph.op(op))
    }

    /// Those of the named ops that are here, in the total order.
    pub fn ops_by_refs(&self, refs: &[OpRef]) -> Vec<Arc<Op>> {
        let found = refs.iter().filter_map(|reference| self.graph.resolve(reference));
        let mut ops: Vec<Arc<Op>> = found.map(|number| self.graph.op(number)).collect();
        ops.sort_unstable_by_key(|op| op.order());
        ops.dedup_by_key(|op| op.hash);
        ops
    }

    /// The op `head` of `actor` and its predecessors whose last seq is above `after`, the oldest first. Nothing if the
    /// op is not here.
    pub fn ops_back(&self, actor: &ActorId, head: &HeaderHash, after: u64) -> Vec<Arc<Op>> {
        let mut ops = Vec::new();
        let mut next = self.graph.find(head);
        while let Some(op) = next {
            let node = self.graph.node(op);
            let is_head = ops.is_empty();
            if self.graph.actor_id(op) != *actor || (node.last_seq() <= after && !is_head) {
                break;
            }
            ops.push(op);
            next = node.prev;
        }
        // The lamport clock rises from an op's `prev` to the op, so this is the total order.
        ops.into_iter().rev().map(|op| self.graph.op(op)).collect()
    }
}
