//! One message between the node and a peer, as `net --follow` reports it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// docs/reference/json.md describes the keys.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MessageLine {
    pub at: String,
    /// [`MessageLine::IN`] or [`MessageLine::OUT`].
    pub direction: String,
    /// Whose the other device is, if that is known.
    pub user: Option<String>,
    pub device: String,
    pub album: Option<String>,
    /// The kind under which `net` counts it.
    pub kind: String,
    /// `gossip`, `answer`, or the name of a request.
    pub name: String,
    pub bytes: u64,
    /// The first few.
    pub ops: Vec<SentOp>,
    pub op_count: u64,
    /// How often each of `engine::Fate` applies.
    pub outcome: BTreeMap<String, u64>,
    /// How many messages before this one are not reported, because the reader was too slow.
    pub skipped: u64,
}

impl MessageLine {
    pub const IN: &str = "in";
    pub const OUT: &str = "out";
}

/// An op (a signed change) in a message.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SentOp {
    pub id: String,
    /// Its author, if that writer's first op has reached this node.
    pub user: Option<String>,
    /// Its writer and its first number.
    pub dot: (String, u64),
    pub last_seq: u64,
    /// What its first fact says, in a few words that must be cleaned before they are shown.
    pub says: Option<String>,
}
