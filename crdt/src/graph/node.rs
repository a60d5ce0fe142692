//! What an album keeps in memory of one received *op*, a signed edit that adds *facts* (an image, a rating …) and may
//! remove earlier ones. The op's author is an *actor*: one device of a user. The *parents* of an op are the ops on
//! which it builds directly.
//!
//! A large album has 100,000 nodes. So they name ops and actors by their numbers in the graph, and keep rare fields
//! apart. The fields down to `data` never change. The last four are the album's verdict on the op, which later ops may
//! change.

use std::sync::Arc;

use super::data::Data;
use super::{ActorNumber, BranchNumber, FactPosition, OpNumber};
use crate::clock::Clock;
use crate::deps::Deps;
use crate::fact::{Fact, Role};
use crate::header::DotRun;
use crate::id::{HeaderHash, HeaderRef};
use crate::rights::Standing;

#[derive(Debug, Clone)]
pub(crate) struct Node {
    pub(crate) hash: HeaderHash,
    /// The first *seq* that it takes. An actor numbers its facts from 1 through all its ops.
    pub(crate) first: u64,
    pub(crate) fact_count: u16,
    /// Its Lamport clock: 1 + the highest one of its parents.
    pub(crate) lamport: u64,
    pub(crate) actor: ActorNumber,
    /// The unbroken chain of its actor's ops to which it belongs.
    pub(crate) branch: BranchNumber,
    /// Its number along `prev`, from 1.
    pub(crate) depth: u32,
    /// The op that its actor wrote before it.
    pub(crate) prev: Option<OpNumber>,
    /// The newest ops of others that its actor had received.
    pub(crate) deps: Deps,
    /// All that its actor had received: for each other branch the depth up to which it had its ops.
    pub(super) past: Clock,
    /// The role that its author needs, given its facts and removes.
    pub(crate) required_role: Role,
    pub(super) rare: Option<Arc<RareFields>>,
    /// Its signature and its facts, as bytes.
    pub(super) data: Data,
    /// Whether its author had the right to write it. Otherwise it is *held*: kept, but without effect.
    pub(crate) valid: bool,
    /// Whether its author wrote it as the owner, as a curator or as a plain member.
    pub(crate) standing: Standing,
    /// Counts 1 if the op is valid, and 1 for each needed op that has it as parent. The op is *needed* while this is
    /// above 0: it is valid or in the past of a valid op.
    pub(crate) needed_count: u32,
    /// Number of needed ops that have it as `prev`. A needed op without any is a *head*, the last of its actor.
    pub(crate) needed_successors: u32,
}

/// Fields that few ops have. They are kept apart, so that the other nodes are small.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct RareFields {
    /// The facts that the op removes, each once.
    pub(crate) removed_facts: Box<[FactPosition]>,
    /// The same as it stands in the op's header, so that the header can be written again.
    pub(crate) removes: Box<[DotRun]>,
    /// Joins the ops of one command: a later op names the first one. In the first op it names what the command takes
    /// back.
    pub(crate) batch: Option<HeaderRef>,
    /// Its *member facts*, which decide who may do what, each with its index among the op's facts.
    pub(crate) member_facts: Arc<[(u16, Fact)]>,
}

impl Node {
    /// `prev` and `deps`.
    pub(crate) fn parents(&self) -> impl Iterator<Item = OpNumber> + '_ {
        self.prev.iter().chain(&*self.deps).copied()
    }

    /// The last seq that it takes. An op without facts takes one seq too.
    pub(crate) fn last_seq(&self) -> u64 {
        self.first + u64::from(self.fact_count.max(1)) - 1
    }

    /// The facts that it removes, each once.
    pub(crate) fn removed_facts(&self) -> &[FactPosition] {
        self.rare.as_ref().map_or(&[], |rare| &rare.removed_facts)
    }

    /// Its member facts, each with its index among the op's facts.
    pub(crate) fn member_facts(&self) -> &[(u16, Fact)] {
        self.rare.as_ref().map_or(&[], |rare| &rare.member_facts)
    }

    /// As [`Node::member_facts`], for callers that change the graph while they look at them.
    pub(crate) fn shared_member_facts(&self) -> Arc<[(u16, Fact)]> {
        self.rare.as_ref().map_or_else(Default::default, |rare| rare.member_facts.clone())
    }

    /// Whether it is valid or in the past of a valid op.
    pub(crate) fn is_needed(&self) -> bool {
        self.needed_count > 0
    }

    pub(crate) fn batch(&self) -> Option<HeaderRef> {
        self.rare.as_ref().and_then(|rare| rare.batch)
    }

    /// Whether it revokes a device.
    pub(crate) fn is_revoke(&self) -> bool {
        self.member_facts().iter().any(|(_, fact)| matches!(fact, Fact::Revoke { .. }))
    }

    pub(crate) fn rare(&self) -> Option<&RareFields> {
        self.rare.as_deref()
    }
}
