//! Finds ops (signed edits) and their facts in the graph by the names that peers and people use for them: by a hash, by
//! the first bytes of a hash, or by author and sequence number. The answer is the op's number in this graph.
//!
//! The index `by_hash` holds only the first 8 bytes of each hash, its *prefix*. It yields candidates, which are then
//! compared in full.

use std::cmp::Ordering;

use super::{FactPosition, Graph, OpNumber};
use crate::header::OpRef;
use crate::id::{ActorId, HeaderHash};
use crate::limits::FACTS_PER_OP_MAX;

/// How many of the last ops a search looks at before it uses the index.
const NEWEST_OPS: u32 = 16;

impl Graph {
    /// The op with this header hash.
    pub(crate) fn find(&self, hash: &HeaderHash) -> Option<OpNumber> {
        let has_hash = |op: &OpNumber| self.node(*op).hash == *hash;
        self.newest_ops().find(has_hash).or_else(|| self.ops_with_prefix(&hash.0).find(has_hash))
    }

    /// The op that a reference names, such as one in another op's `deps`.
    pub(crate) fn resolve(&self, reference: &OpRef) -> Option<OpNumber> {
        let is_named = |op: &OpNumber| {
            let node = self.node(*op);
            node.hash.0.starts_with(&reference.header.0) && self.reference(*op) == *reference
        };
        self.newest_ops().find(is_named).or_else(|| self.ops_with_prefix(&reference.header.0).find(is_named))
    }

    /// The reverse of [`Graph::resolve`].
    pub(crate) fn reference(&self, op: OpNumber) -> OpRef {
        let node = self.node(op);
        OpRef { actor: self.actor_id(op), seq: node.last_seq(), header: node.hash.short() }
    }

    /// The last ops received. Most searches are for an op on which a new one builds, and that is mostly among them.
    fn newest_ops(&self) -> impl Iterator<Item = OpNumber> + '_ {
        (self.len.saturating_sub(NEWEST_OPS)..self.len).rev()
    }

    /// The ops whose hashes begin with the first 8 bytes of `hash`.
    pub(crate) fn ops_with_prefix(&self, hash: &[u8]) -> impl Iterator<Item = OpNumber> + '_ {
        self.by_hash.range_of_prefix(hash_prefix(hash), &|_| Ordering::Greater).map(|position| position.op)
    }

    /// Candidates for a hash of which a person has typed the first digits, at least 6. `hash` is these digits filled up
    /// with zeros. The candidates have the same first 3 bytes, and a prefix that is not lower.
    pub(crate) fn ops_from_hash(&self, hash: &[u8]) -> impl Iterator<Item = OpNumber> + '_ {
        const LAST_FIVE_BYTES: u64 = u64::MAX >> 24;
        let lowest = hash_prefix(hash);
        let highest = lowest | LAST_FIVE_BYTES;
        let ops = self.by_hash.range(lowest, |_| Ordering::Greater).map(|position| position.op);
        ops.take_while(move |op| hash_prefix(&self.node(*op).hash.0) <= highest)
    }

    /// The facts with this *dot*: an actor (one device of a user), and the number `seq` among that actor's facts. An
    /// op's facts have the numbers from its `first` on. A dot has several facts only if two copies of the actor's
    /// database both wrote on.
    pub(crate) fn facts_with_dot(
        &self,
        actor: &ActorId,
        seq: u64,
    ) -> impl Iterator<Item = FactPosition> + '_ {
        // An op that begins at a lower seq has too few facts to reach `seq`.
        let lowest_first = seq.saturating_sub(FACTS_PER_OP_MAX as u64 - 1);
        let actor = self.actor(actor).map(|number| &self.actors[number as usize]);
        let candidates = actor.into_iter().flat_map(move |actor| {
            let begin = actor.ops.partition_point(|op| self.node(*op).first < lowest_first);
            actor.ops[begin..].iter().take_while(move |op| self.node(**op).first <= seq)
        });
        candidates.filter_map(move |op| {
            let index = seq - self.node(*op).first;
            let has_fact = index < u64::from(self.node(*op).fact_count);
            has_fact.then_some(FactPosition { op: *op, index: index as u16 })
        })
    }
}

/// The first 8 bytes of a hash, as a number that sorts as the hashes do.
pub(crate) fn hash_prefix(hash: &[u8]) -> u64 {
    u64::from_be_bytes(hash.first_chunk().copied().unwrap_or_default())
}
