//! Gives back a received op (a signed edit) with the very text in which it came, so that it can be sent on and its
//! signature still fits.
//!
//! To save memory the graph keeps an op's values, not its JSON. Nearly all ops are in the *canonical* spelling, the one
//! that this program writes, so writing the values gives the same text again. Only the other ops are kept as text.

use std::sync::{Arc, OnceLock};

use super::{BLOCK_NODES, Graph, OpNumber};
use crate::header::Header;
use crate::op::{FactParts, Op, facts_root};

impl Graph {
    /// An op as it was received, written again.
    pub(crate) fn op(&self, number: OpNumber) -> Arc<Op> {
        if let Some(op) = self.uncanonical_texts.get(&number).and_then(|text| Op::decode(text).ok()) {
            return Arc::new(op);
        }
        let facts = self.facts_of(number).map(|position| {
            let packed = self.packed(position);
            FactParts {
                hash: self.fact_hash(position),
                fact: packed.fact(),
                canonical: packed.is_without_text(),
                text: packed.text().into_owned(),
            }
        });
        let (header, hash) = (self.header(number), self.node(number).hash);
        Arc::new(Op::from_parts(header, hash, self.signature(number), facts.collect()))
    }

    /// An op's header, from the values of its node.
    fn header(&self, op: OpNumber) -> Header {
        let node = self.node(op);
        // The album's first op names no album.
        let is_genesis = op == 0;
        let rare = node.rare.as_deref();
        let fact_hashes = self.facts_of(op).map(|fact| self.fact_hash(fact));
        Header {
            album: self.album.filter(|_| !is_genesis),
            actor: self.actor_id(op),
            first: node.first,
            count: u64::from(node.fact_count),
            lamport: node.lamport,
            prev: node.prev.map(|prev| self.node(prev).hash),
            deps: node.deps.iter().map(|dep| self.reference(*dep)).collect(),
            root: (node.fact_count > 0).then(|| facts_root(fact_hashes)),
            removes: rare.map_or(vec![], |rare| rare.removes.to_vec()),
            batch: rare.and_then(|rare| rare.batch),
            // Only an author's first op says who the author is.
            intro: node.prev.is_none().then(|| *self.intro(op)),
        }
    }

    /// As [`Graph::op`], for callers that want a reference. The op is kept until the next one is received.
    pub(crate) fn cached_op(&self, op: OpNumber) -> &Arc<Op> {
        let blocks = self.op_cache.0.get_or_init(|| empty_cells(self.nodes.len()));
        let block = blocks[op as usize / BLOCK_NODES].get_or_init(|| empty_cells(BLOCK_NODES));
        block[op as usize % BLOCK_NODES].get_or_init(|| self.op(op))
    }
}

/// The ops that [`Graph::cached_op`] has written, in blocks like those of the nodes. The list of blocks, each block and
/// each op is made on first use. `OnceLock` lets that happen behind `&self`.
#[derive(Debug, Default)]
pub(super) struct OpCache(OnceLock<Cells<Cells<Arc<Op>>>>);

type Cells<T> = Box<[OnceLock<T>]>;

fn empty_cells<T>(count: usize) -> Cells<T> {
    (0..count).map(|_| OnceLock::new()).collect()
}

impl OpCache {
    pub(super) fn clear(&mut self) {
        self.0.take();
    }
}

/// A clone of a graph begins with an empty cache.
impl Clone for OpCache {
    fn clone(&self) -> Self {
        Self::default()
    }
}
