//! The answers to the requests by which members pass on the signed ops about an album's members (docs/internals/protocol.md §8).

use crdt::id::Digest;
use crdt::member_ops::UncheckedOp;
use serde::{Deserialize, Serialize};

use crate::limits::PAGE_BYTES_MAX;

/// `ok` of `member-ops`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MemberOpsPage {
    pub(crate) ops: Vec<UncheckedOp>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) more: bool,
}

/// `ok` of `member-ops-put`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MemberOpsPutOk {
    /// Whether the central has all of them now.
    pub(crate) stored: bool,
}

/// Which ops the central has of one album. The answer to `albums` has it, so that a client who has the same asks for nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberOpsSummary {
    /// How many there are.
    pub count: usize,
    /// See [`crdt::member_ops::digest_of_ids`].
    pub digest: Digest,
}

/// How many of these ops, from the first on, fit into one frame. Each op fits by itself.
pub(crate) fn count_fitting<'a>(ops: impl Iterator<Item = &'a UncheckedOp>) -> usize {
    let mut bytes = 0;
    let fits = |op: &&UncheckedOp| {
        bytes += serde_json::to_vec(op).map_or(0, |json| json.len()) + 1;
        bytes <= PAGE_BYTES_MAX
    };
    ops.take_while(fits).count()
}
