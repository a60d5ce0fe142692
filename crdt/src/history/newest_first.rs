//! Walks through the ops (signed edits) of an album from the newest to the oldest, so that the first page of its
//! history needs no sort of all ops.
//!
//! "Newest" means highest in `Graph::op_order`, on which all devices agree. In it an op stands above its *parents*, the
//! ops on which it builds. So the highest op not yet returned is always one on which nothing builds (a *tip*), or a
//! parent of a returned one. A heap holds just these: it starts with the tips, and takes in the parents of each op that
//! comes out.

use std::collections::BinaryHeap;

use crate::graph::{Graph, OpNumber};
use crate::id::{ActorId, HeaderHash};

pub(super) struct NewestFirst<'a> {
    graph: &'a Graph,
    /// The ops that may come next, each behind its position in the order.
    heap: BinaryHeap<((u64, ActorId, HeaderHash), OpNumber)>,
    /// One bit for each op: whether it was in the heap. Op n has bit n % 64 of word n / 64.
    seen: Vec<u64>,
}

impl<'a> NewestFirst<'a> {
    pub(super) fn new(graph: &'a Graph) -> Self {
        let seen = vec![0; graph.len().div_ceil(64)];
        let mut walk = NewestFirst { graph, heap: BinaryHeap::new(), seen };
        graph.tips.iter().for_each(|tip| walk.push(*tip));
        walk
    }

    fn push(&mut self, op: OpNumber) {
        let (word, bit) = (op as usize / 64, 1 << (op % 64));
        if self.seen[word] & bit == 0 {
            self.seen[word] |= bit;
            self.heap.push((self.graph.op_order(op), op));
        }
    }
}

impl Iterator for NewestFirst<'_> {
    type Item = OpNumber;

    fn next(&mut self) -> Option<OpNumber> {
        let (_, op) = self.heap.pop()?;
        let node = self.graph.node(op);
        node.parents().for_each(|parent| self.push(parent));
        Some(op)
    }
}
