//! The reasons for which an *op*, a member's signed edit, is refused. A refusal is for ever, and all devices refuse the
//! same ops. (An op whose author merely lacks the role is not refused. It is kept without effect.)
//!
//! An op adds *facts* and removes earlier ones. Its author is an *actor*, one device of a user, and numbers its facts
//! (*seq*). Actor and seq together, a *dot*, name a fact. The *past* of an op is all that its author had received.

use crate::fact::FactError;
use crate::fail_if;
use crate::id::ActorId;
use crate::text::TextError;

/// Why an op is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// It is not JSON, breaks the strict rule for JSON ([`crate::text`]), or has other keys than an op.
    #[error("not an op: {0}")]
    Text(TextError),
    /// Written by a rule this program does not know.
    #[error("op of version {0}, this program knows 1")]
    Version(u64),
    /// The keys do not fit each other.
    #[error("malformed op: {0}")]
    Form(&'static str),
    /// A limit is passed.
    #[error("too many {what}, at most {limit} are allowed")]
    TooLarge {
        /// What there is too much of, with its unit.
        what: &'static str,
        /// The limit.
        limit: u64,
    },
    /// One of its facts is malformed.
    #[error(transparent)]
    Fact(#[from] FactError),
    /// The facts are not those whose hash (`root`) the signed header has.
    #[error("the facts do not fit the header's root")]
    Root,
    /// It belongs to another album.
    #[error("op of another album")]
    Album,
    /// The actor's id does not follow from its intro, which says who the actor is.
    #[error("the actor id does not fit its intro")]
    Actor,
    /// The user's root key did not certify the device.
    #[error("the device certificate is not the root's")]
    Certificate,
    /// The device did not sign the header.
    #[error("the signature is not the device's")]
    Signature,
    /// A root key may do nothing but revoke devices, and no other key may do that.
    #[error("revokes are the root key's, alone in their op, and its only facts")]
    RootActor,
    /// The op that it names as its actor's previous one (`prev`) is another actor's, or does not end just before it.
    #[error("prev is no op of this actor that ends before {first}")]
    Prev {
        /// The first seq the op takes.
        first: u64,
    },
    /// Its Lamport clock is not 1 + the highest in its past.
    #[error("lamport {found}, its past gives {expected}")]
    Lamport {
        /// As written.
        found: u64,
        /// As its past demands.
        expected: u64,
    },
    /// It removes a dot that has no fact in its past.
    #[error("it removes dot {seq} of {actor}, which has no fact in its past")]
    RemovesUnseen {
        /// The dot's actor.
        actor: ActorId,
        /// The dot's seq.
        seq: u64,
    },
    /// It removes a fact that decides who may do what. Those are never removed.
    #[error("it removes dot {seq} of {actor}, a member fact")]
    RemovesMember {
        /// The dot's actor.
        actor: ActorId,
        /// The dot's seq.
        seq: u64,
    },
    /// It accepts an op that is not in its past.
    #[error("it accepts op {seq} of {actor}, which is not in its past")]
    AcceptsUnseen {
        /// The op's actor.
        actor: ActorId,
        /// The op's last seq.
        seq: u64,
    },
    /// Nobody in its past ever named its author a member.
    #[error("no grant in its past names its author")]
    Stranger,
}

impl Refusal {
    /// All values of [`Self::kind`].
    pub const KINDS: [&str; 17] = [
        "op_text", "op_version", "op_form", "op_too_large", "op_fact", "op_root", "op_album", "op_actor",
        "op_certificate", "op_signature", "op_root_actor", "op_prev", "op_lamport", "op_removes_unseen",
        "op_removes_member", "op_accepts_unseen", "op_stranger",
    ];

    /// The refusal as one word, for counters. docs/reference/errors.md says what each means to a user.
    pub fn kind(&self) -> &'static str {
        match self {
            Refusal::Text(_) => "op_text",
            Refusal::Version(_) => "op_version",
            Refusal::Form(_) => "op_form",
            Refusal::TooLarge { .. } => "op_too_large",
            Refusal::Fact(_) => "op_fact",
            Refusal::Root => "op_root",
            Refusal::Album => "op_album",
            Refusal::Actor => "op_actor",
            Refusal::Certificate => "op_certificate",
            Refusal::Signature => "op_signature",
            Refusal::RootActor => "op_root_actor",
            Refusal::Prev { .. } => "op_prev",
            Refusal::Lamport { .. } => "op_lamport",
            Refusal::RemovesUnseen { .. } => "op_removes_unseen",
            Refusal::RemovesMember { .. } => "op_removes_member",
            Refusal::AcceptsUnseen { .. } => "op_accepts_unseen",
            Refusal::Stranger => "op_stranger",
        }
    }
}

/// Refuses more than `limit` of something.
pub(crate) fn at_most(what: &'static str, found: usize, limit: usize) -> Result<(), Refusal> {
    fail_if(found > limit, Refusal::TooLarge { what, limit: limit as u64 })
}
