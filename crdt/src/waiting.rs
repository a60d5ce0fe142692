//! A bounded buffer for ops (signed edits) that arrived before the ops on which they build, their *parents*
//! (docs/internals/protocol.md §2). The album puts such an op in here. After each op that it receives, it takes out those that
//! waited for that one, and tries them again.
//!
//! When the buffer is full, the newest op is dropped, the one with the highest Lamport clock. It is not lost: devices
//! compare their albums from time to time and send what is missing, the oldest first.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::header::OpRef;
use crate::id::{ActorId, HeaderHash, HeaderRef};
use crate::limits::{WAITING_BYTES_MAX, WAITING_OPS_MAX};
use crate::op::Op;

/// What ops are sorted by, the oldest first: (Lamport clock, author, hash).
type Order = (u64, ActorId, HeaderHash);

#[derive(Debug, Clone)]
pub(crate) struct WaitingOp {
    pub(crate) op: Arc<Op>,
    /// Whether the signature is verified.
    pub(crate) is_verified: bool,
    /// The missing parent that it waits for; `None` for the album's first op, its *genesis*. An op that lacks several
    /// waits for one after the other.
    missing: Option<HeaderRef>,
}

/// The buffer of one album.
#[derive(Debug, Clone, Default)]
pub(crate) struct Waiting {
    ops: BTreeMap<Order, WaitingOp>,
    hashes: BTreeSet<HeaderHash>,
    /// The waiting ops by [`WaitingOp::missing`].
    by_missing: BTreeMap<Option<HeaderRef>, BTreeSet<Order>>,
    /// Length of all waiting ops, in bytes.
    bytes: usize,
}

impl Waiting {
    pub(crate) fn len(&self) -> usize {
        self.ops.len()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(crate) fn contains(&self, hash: &HeaderHash) -> bool {
        self.hashes.contains(hash)
    }

    pub(crate) fn ops(&self) -> impl Iterator<Item = &Arc<Op>> {
        self.ops.values().map(|waiting| &waiting.op)
    }

    /// Keeps `op` until its parent `missing` is received, or without one until the genesis is. `is_verified` says
    /// whether its signature is verified.
    pub(crate) fn insert(&mut self, op: Arc<Op>, is_verified: bool, missing: Option<&OpRef>) {
        let order = op.order();
        let missing = missing.map(|reference| reference.header);
        self.bytes += op.bytes().len();
        self.hashes.insert(op.hash);
        self.by_missing.entry(missing).or_default().insert(order);
        self.ops.insert(order, WaitingOp { op, is_verified, missing });
        while self.ops.len() > WAITING_OPS_MAX || self.bytes > WAITING_BYTES_MAX {
            let Some(highest) = self.ops.last_key_value().map(|(order, _)| *order) else { break };
            self.remove(&highest);
        }
    }

    /// Takes out the ops that waited for `received`.
    pub(crate) fn take_waiting_for(&mut self, received: &Op) -> Vec<WaitingOp> {
        let mut freed_ops = if received.is_genesis() { self.take_by_missing(None) } else { Vec::new() };
        freed_ops.extend(self.take_by_missing(Some(received.hash.short())));
        freed_ops
    }

    /// Takes out the ops with this [`WaitingOp::missing`]. The oldest comes last, as the album pops them from the end.
    fn take_by_missing(&mut self, missing: Option<HeaderRef>) -> Vec<WaitingOp> {
        let orders = self.by_missing.get(&missing).cloned().unwrap_or_default();
        orders.iter().rev().filter_map(|order| self.remove(order)).collect()
    }

    fn remove(&mut self, order: &Order) -> Option<WaitingOp> {
        let waiting = self.ops.remove(order)?;
        let WaitingOp { op, missing, .. } = &waiting;
        self.bytes -= op.bytes().len();
        self.hashes.remove(&op.hash);
        if let Some(orders) = self.by_missing.get_mut(missing) {
            orders.remove(order);
            if orders.is_empty() {
                self.by_missing.remove(missing);
            }
        }
        Some(waiting)
    }
}
