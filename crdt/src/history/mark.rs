//! The *mark* by which an undo or a restore says what it takes back (docs/internals/protocol.md §2, Commands).
//!
//! A person's command becomes one or more *ops*, signed edits. Each op's header has an optional field `batch` of 16
//! bytes. In the later ops of a command it holds the short hash of the first op. In the first op it is free, and
//! carries the mark:
//!
//! ```text
//! batch = short hash of the op that is taken back  XOR  the mask for "undo", or that for "restore"
//! ```
//!
//! The mask says which of the two it is, and keeps the value from being read as "this op continues that command". To
//! read a mark, each mask is tried: the right one gives the hash of a known op.

use std::sync::LazyLock;

use super::first_op::{FirstOps, first_op_of};
use crate::album::Album;
use crate::graph::OpNumber;
use crate::id::{HeaderHash, HeaderRef};

/// What a command takes back, as the `batch` of its first op tells.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mark {
    /// The author's own command that begins with this op.
    Undo(HeaderHash),
    /// The removal of images, the first of which came in this op.
    Restore(HeaderHash),
}

impl Mark {
    /// The value of the header's `batch`: the op's short hash under a mask. Masking it again gives the hash back.
    pub(crate) fn batch(&self) -> HeaderRef {
        match self {
            Mark::Undo(header) => masked(header.short(), &UNDO_MASK),
            Mark::Restore(header) => masked(header.short(), &RESTORE_MASK),
        }
    }
}

static UNDO_MASK: LazyLock<[u8; 32]> = LazyLock::new(|| blake3::derive_key("calotype 1 undo", b""));
static RESTORE_MASK: LazyLock<[u8; 32]> = LazyLock::new(|| blake3::derive_key("calotype 1 restore", b""));

/// A short hash XOR a mask, see docs/internals/protocol.md §2, Commands.
fn masked(short: HeaderRef, mask: &[u8; 32]) -> HeaderRef {
    let mut bytes = short.0;
    bytes.iter_mut().zip(mask).for_each(|(byte, mask_byte)| *byte ^= mask_byte);
    HeaderRef(bytes)
}

impl Album {
    /// What the command with this first op takes back. `None` if it has no mark, or one that does not count: the marked
    /// op must be one that the author had received, and for an undo the first op of a command of the same user.
    pub(super) fn mark(&self, first_op: OpNumber, first_ops: &mut FirstOps) -> Option<Mark> {
        let batch = self.graph.node(first_op).batch()?;
        if let Some(undone_op) = self.find_seen_op(first_op, masked(batch, &UNDO_MASK)) {
            let is_own = self.graph.user_of(first_op) == self.graph.user_of(undone_op);
            let is_first = first_op_of(&self.graph, undone_op, first_ops) == undone_op;
            return (is_own && is_first).then(|| Mark::Undo(self.graph.node(undone_op).hash));
        }
        let restored_op = self.find_seen_op(first_op, masked(batch, &RESTORE_MASK))?;
        Some(Mark::Restore(self.graph.node(restored_op).hash))
    }

    /// The op with this short hash, if the author of `later_op` had received it.
    fn find_seen_op(&self, later_op: OpNumber, short: HeaderRef) -> Option<OpNumber> {
        let mut candidates = self.graph.ops_with_prefix(&short.0);
        candidates.find(|op| self.graph.node(*op).hash.short() == short && self.graph.sees(later_op, *op))
    }

    /// Whether an op belongs to an undo or a restore.
    pub(crate) fn is_undo_or_restore(&self, op: OpNumber) -> bool {
        let mut first_ops = FirstOps::new();
        let first_op = first_op_of(&self.graph, op, &mut first_ops);
        self.mark(first_op, &mut first_ops).is_some()
    }
}
