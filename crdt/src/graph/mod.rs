//! The store of all ops that an album has received, as a graph that says which came after which (docs/internals/protocol.md §2).
//!
//! An *op* is a signed edit with some *facts* (an image, a rating …). Its author is an *actor*: one device of a user.
//! Its *parents* are `prev`, the op that the same actor wrote before, and `deps`, the newest ops of others that the
//! actor had received. An actor's ops form one chain along `prev`, a *branch*. If its database was copied and both
//! copies wrote on, two ops have the same `prev`. That is a *fork*, and the second op begins another branch.
//!
//! Ops, actors, users and branches are known here by numbers, given in the order of arrival, which take less room than
//! ids and hashes. This file has the tables and their plain accessors. The modules below do the rest:
//!
//! | module | job |
//! |---|---|
//! | `node`, `data` | what is kept of one op |
//! | `insert` | adds an op |
//! | `find` | finds an op by its hash |
//! | `past` | tells whether the author of one op had seen another one |
//! | `apart` | finds the ops whose authors did not know of each other |
//! | `rebuild` | writes an op's text again |
//! | `compare` | compares two graphs, for tests |

mod apart;
pub mod clock;
mod compare;
mod data;
pub(crate) mod deps;
mod find;
mod insert;
mod node;
mod past;
mod rebuild;
pub mod shared;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::carry::format::Label;
use crate::header::Intro;
use crate::id::{ActorId, AlbumId, HeaderHash, UserId};
use crate::index::Index;
pub(crate) use find::hash_prefix;
pub(crate) use insert::NewNode;
pub(crate) use node::{Node, RareFields};
pub(crate) use past::{Parents, Past};
use rebuild::OpCache;
use shared::{Shared, SharedMap};

/// The number of an op in the order of receipt, from 0.
pub(crate) type OpNumber = u32;
/// The number of an actor: its index in [`Graph::actors`].
pub(crate) type ActorNumber = u32;
/// The number of a user: its index in [`Graph::users`].
pub(crate) type UserNumber = u32;
/// The number of a branch: its index in `Graph::branches`.
pub(crate) type BranchNumber = u32;

/// Where a fact stands: in which op, and at which index among the facts of that op.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FactPosition {
    pub(crate) op: OpNumber,
    pub(crate) index: u16,
}

/// Nodes in one allocation.
const BLOCK_NODES: usize = 128;

#[derive(Debug, Clone, Default)]
pub(crate) struct Graph {
    pub(crate) album: Option<AlbumId>,
    /// Blocks of [`BLOCK_NODES`] nodes, all full but the last. Unlike in one large `Vec`, no node moves when another is
    /// added, and no room is kept for as many nodes again.
    nodes: Vec<Shared<Vec<Node>>>,
    len: u32,
    /// Number of facts in all ops.
    pub(crate) fact_count: usize,
    /// If the album was read from a checkpoint, a saved copy of its memory: the bytes of the ops that were in it.
    pub(crate) base: Arc<Vec<u8>>,
    /// The ops by the first 8 bytes of their hash, then by their number. Each stands here as the position of index 0, even if it
    /// has no fact. This is a sorted list and not a hash table, so nobody can make it slow by choosing hashes.
    pub(crate) by_hash: Index,
    /// The texts of those few ops that cannot be written again from their nodes, mostly as their JSON is spelt otherwise.
    pub(crate) uncanonical_texts: Shared<BTreeMap<OpNumber, Box<str>>>,
    op_cache: OpCache,
    pub(crate) actors: Vec<Actor>,
    by_actor: BTreeMap<ActorId, ActorNumber>,
    branches: Vec<Branch>,
    pub(crate) users: Vec<UserId>,
    by_user: BTreeMap<UserId, UserNumber>,
    /// Ops that no other op has as parent.
    pub(crate) tips: BTreeSet<OpNumber>,
    /// For the ops that bring facts from another album: whose these are (`carry`).
    pub(crate) labels: SharedMap<OpNumber, Label>,
}

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Actor {
    pub(crate) id: ActorId,
    pub(crate) user: UserNumber,
    /// The bucket of its last ops in the hash tree by which devices compare albums.
    pub(crate) bucket: u16,
    /// Its keys and its certificate, from its first op.
    pub(crate) intro: Intro,
    pub(crate) branches: Vec<BranchNumber>,
    /// All its ops, sorted by their first seq and then by their number.
    ops: Vec<OpNumber>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Branch {
    /// The op that the branch's first op has as `prev`. `None` if the actor begins with this branch.
    origin: Option<BranchPosition>,
    /// The branch's last op.
    tip: OpNumber,
}

/// An op, by its branch and its *depth*: its number along `prev`, from 1.
#[derive(Debug, Clone, Copy, PartialEq)]
struct BranchPosition {
    branch: BranchNumber,
    depth: u32,
}

impl Graph {
    pub(crate) fn len(&self) -> usize {
        self.len as usize
    }

    /// The numbers of all ops.
    pub(crate) fn numbers(&self) -> std::ops::Range<OpNumber> {
        0..self.len
    }

    /// A node by the number of its op. Such numbers come from this graph only.
    pub(crate) fn node(&self, op: OpNumber) -> &Node {
        &self.nodes[op as usize / BLOCK_NODES][op as usize % BLOCK_NODES]
    }

    pub(crate) fn node_mut(&mut self, op: OpNumber) -> &mut Node {
        &mut self.nodes[op as usize / BLOCK_NODES][op as usize % BLOCK_NODES]
    }

    pub(crate) fn facts_of(&self, op: OpNumber) -> impl Iterator<Item = FactPosition> + use<> {
        (0..self.node(op).fact_count).map(move |index| FactPosition { op, index })
    }

    /// A fact's number among all facts of its actor.
    pub(crate) fn seq(&self, fact: FactPosition) -> u64 {
        self.node(fact.op).first + u64::from(fact.index)
    }

    /// An op's position in the *total order*. Unlike the order of receipt, it is the same on all devices. No op comes
    /// before its parents.
    pub(crate) fn op_order(&self, op: OpNumber) -> (u64, ActorId, HeaderHash) {
        let node = self.node(op);
        (node.lamport, self.actor_id(op), node.hash)
    }

    /// A fact's position in the total order: (lamport, actor, header hash, index).
    pub(crate) fn order(&self, fact: FactPosition) -> (u64, ActorId, HeaderHash, u16) {
        let (lamport, actor, hash) = self.op_order(fact.op);
        (lamport, actor, hash, fact.index)
    }

    /// The number of a known actor.
    pub(crate) fn actor(&self, id: &ActorId) -> Option<ActorNumber> {
        self.by_actor.get(id).copied()
    }

    pub(crate) fn actor_id(&self, op: OpNumber) -> ActorId {
        self.actors[self.node(op).actor as usize].id
    }

    /// The keys and the certificate of the actor that wrote an op.
    pub(crate) fn intro(&self, op: OpNumber) -> &Intro {
        &self.actors[self.node(op).actor as usize].intro
    }

    /// The number of a known user.
    pub(crate) fn user(&self, id: &UserId) -> Option<UserNumber> {
        self.by_user.get(id).copied()
    }

    /// The user who wrote an op.
    pub(crate) fn user_of(&self, op: OpNumber) -> UserNumber {
        self.actors[self.node(op).actor as usize].user
    }

    /// As [`Graph::user_of`], but the user's id.
    pub(crate) fn author(&self, op: OpNumber) -> UserId {
        self.users[self.user_of(op) as usize]
    }

    /// The last op of each branch of an actor.
    pub(crate) fn branch_tips(&self, actor: ActorNumber) -> impl Iterator<Item = OpNumber> + '_ {
        self.actors[actor as usize].branches.iter().map(|branch| self.branches[*branch as usize].tip)
    }
}
