//! An event on an album's live stage, where members vote on a style for a picture.
//!
//! An event is an act of a member, such as a vote, or a decision of the coordinator: the one device that puts all events in
//! order. It has two forms. An [`Entry`] travels between devices, and has an act with its signature. Once `Log::push` has checked
//! it, it becomes a [`StageEvent`], which says what happened and is shown to people.

use crdt::id::{PublicKey, UserId};
use serde::{Deserialize, Serialize};

use crate::act::{MemberAct, SignedAct};

/// An event as it travels.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Entry {
    /// Lamport time (a logical clock): higher than any that the coordinator had seen.
    pub lamport: u64,
    /// Whose event: the member's device, or the coordinator.
    pub device: PublicKey,
    /// Wall clock of the coordinator, milliseconds since 1970; for people only.
    pub at: u64,
    pub what: EntryKind,
}

/// What an [`Entry`] says.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum EntryKind {
    /// A member acted.
    Act(SignedAct),
    /// The entry's `device` coordinates from now on. The term is a number that grows with each new coordinator.
    Lead { term: u64 },
    /// The right to propose went to somebody, or to nobody.
    Turn { user: Option<UserId> },
    /// The vote ended.
    Decide {},
    /// Nobody did anything for an hour, so the stage closes.
    End {},
}

/// An event as screens show it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StageEvent {
    /// Lamport time.
    pub lamport: u64,
    /// Whose event: the member's device, or the coordinator.
    pub device: PublicKey,
    /// Wall clock of the coordinator, milliseconds since 1970.
    pub at: u64,
    /// What happened.
    pub kind: EventKind,
}

/// What happened.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EventKind {
    /// A member acted.
    MemberActed(UserId, MemberAct),
    /// The device coordinates from now on.
    CoordinatorChanged {
        /// Its term.
        term: u64,
    },
    /// Who may propose now.
    TurnChanged(Option<UserId>),
    /// The vote ended.
    VoteEnded {
        /// Of which round.
        round: u64,
        /// What won; none without a ballot.
        winner: Option<String>,
        /// Ballots for it.
        ballots: usize,
    },
    /// Nobody did anything for an hour, so the stage was closed.
    StageTimedOut,
}
