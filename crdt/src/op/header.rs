//! The header of an *op*, a member's edit of an album (docs/internals/protocol.md §2). It is the part that the author signs: who
//! wrote the op, on which ops it builds, the hash of the *facts* (images, ratings …) that it adds, and which earlier
//! facts it removes. This file reads and writes its JSON, and makes the checks that need nothing but the header.
//!
//! An *actor* is an author of ops: one device of a user. Its ops take sequence numbers (*seq*) from 1: one for each
//! fact, or one where there is none. Actor and seq together, a *dot*, name a fact.

use serde::{Deserialize, Serialize};

use crate::fail_if;
use crate::id::{ActorId, AlbumId, Digest, HeaderHash, HeaderRef, Incarnation, PublicKey, Signature, UserId};
use crate::keys::{Certificate, actor_id, user_id};
use crate::limits::{
    DEPS_EMPTY_MAX, DEPS_MAX, FACTS_PER_OP_MAX, HEADER_BYTES_MAX, INTEGER_MAX, REMOVE_DOTS_MAX,
    REMOVE_RUNS_MAX,
};
use crate::op::{Refusal, at_most};
use crate::text::{self, Object};

/// Names an op by its actor, its last seq and the first bytes of its header hash.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct OpRef {
    /// Its author.
    pub actor: ActorId,
    /// The last seq it takes.
    pub seq: u64,
    /// First bytes of its header's hash.
    pub header: HeaderRef,
}

/// Consecutive dots of one actor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct DotRun {
    /// Their actor.
    pub actor: ActorId,
    /// The first seq.
    pub first: u64,
    /// How many, from 1.
    pub count: u64,
}

/// What an actor's first op says about the actor. With it every op can be verified from the ops alone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Intro {
    /// The device's key, which signs.
    pub device: PublicKey,
    /// A random number that tells this life of the device's database from others, such as a restored copy.
    pub incarnation: Incarnation,
    /// The user's root key.
    pub root: PublicKey,
    /// The root's signature of the device certificate.
    pub cert: Signature,
}

impl Intro {
    /// The user it speaks of.
    pub fn user(&self) -> UserId {
        user_id(&self.root)
    }

    /// The actor it makes.
    pub fn actor(&self) -> ActorId {
        actor_id(&self.user(), &self.device, &self.incarnation)
    }

    /// The certificate it carries.
    pub fn certificate(&self) -> Certificate {
        Certificate { root: self.root, device: self.device, sig: self.cert }
    }

    /// Whether the device key is the root key itself: an actor that revokes devices and does nothing else.
    pub fn is_root(&self) -> bool {
        self.device == self.root
    }
}

/// The values of a header.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Header {
    /// The album. `None` in the op that begins it, whose own header hash is the album's id.
    pub album: Option<AlbumId>,
    /// The author.
    pub actor: ActorId,
    /// First seq this op takes.
    pub first: u64,
    /// Number of its facts.
    pub count: u64,
    /// Its logical clock: 1 + the largest clock of `prev` and `deps` (Lamport 1978).
    pub lamport: u64,
    /// The author's previous op.
    pub prev: Option<HeaderHash>,
    /// The newest ops that the author had received, without `prev`. They build on all the others.
    pub deps: Vec<OpRef>,
    /// BLAKE3 over the fact hashes.
    pub root: Option<Digest>,
    /// The facts that it removes.
    pub removes: Vec<DotRun>,
    /// If a command takes several ops, the later ones name the first here. In the first op of an undo or a restore it
    /// marks what is taken back.
    pub batch: Option<HeaderRef>,
    /// Who the actor is. Every first op of an actor has it, and no other op.
    pub intro: Option<Intro>,
}

/// The header's JSON form. The order of the fields is the order of the keys.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct HeaderJson {
    v: u64,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "text::non_null")]
    album: Option<AlbumId>,
    actor: ActorId,
    first: u64,
    count: u64,
    lamport: u64,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "text::non_null")]
    prev: Option<HeaderHash>,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "text::non_null")]
    deps: Option<Vec<(ActorId, u64, HeaderRef)>>,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "text::non_null")]
    root: Option<Digest>,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "text::non_null")]
    removes: Option<Vec<(ActorId, u64, u64)>>,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "text::non_null")]
    batch: Option<HeaderRef>,
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "text::non_null_object")]
    intro: Option<Intro>,
}

impl Header {
    /// Reads a header and makes all checks that need nothing else. `json` has passed [`text::check`].
    pub fn read(json: &str) -> Result<Header, Refusal> {
        at_most("header bytes", json.len(), HEADER_BYTES_MAX)?;
        let Object(values) = text::read::<Object<HeaderJson>>(json).map_err(Refusal::Text)?;
        fail_if(values.v != 1, Refusal::Version(values.v))?;
        let has_empty_list = values.deps.as_deref() == Some(&[]) || values.removes.as_deref() == Some(&[]);
        fail_if(has_empty_list, Refusal::Form("an empty list is left out"))?;
        let deps = values.deps.into_iter().flatten();
        let deps = deps.map(|(actor, seq, header)| OpRef { actor, seq, header }).collect();
        let removes = values.removes.into_iter().flatten();
        let removes = removes.map(|(actor, first, count)| DotRun { actor, first, count }).collect();
        let HeaderJson { album, actor, first, count, lamport, prev, root, batch, intro, .. } = values;
        let header = Header { album, actor, first, count, lamport, prev, deps, root, removes, batch, intro };
        header.check().map(|()| header)
    }

    /// The header in the canonical spelling, the one in which this program writes.
    pub fn to_text(&self) -> String {
        let deps: Vec<_> = self.deps.iter().map(|dep| (dep.actor, dep.seq, dep.header)).collect();
        let removes: Vec<_> = self.removes.iter().map(|run| (run.actor, run.first, run.count)).collect();
        text::write(&HeaderJson {
            v: 1,
            album: self.album,
            actor: self.actor,
            first: self.first,
            count: self.count,
            lamport: self.lamport,
            prev: self.prev,
            deps: (!deps.is_empty()).then_some(deps),
            root: self.root,
            removes: (!removes.is_empty()).then_some(removes),
            batch: self.batch,
            intro: self.intro,
        })
    }

    /// The last seq this op takes. Cannot overflow in a checked header.
    pub fn last_seq(&self) -> u64 {
        self.first.saturating_add(self.count.max(1) - 1)
    }

    /// Whether it has neither facts nor removes.
    pub fn is_empty(&self) -> bool {
        self.count == 0 && self.removes.is_empty()
    }

    /// Checks the values of a header against each other and against the limits.
    pub(crate) fn check(&self) -> Result<(), Refusal> {
        if self.count > FACTS_PER_OP_MAX as u64 {
            return Err(Refusal::TooLarge { what: "facts", limit: FACTS_PER_OP_MAX as u64 });
        }
        let is_out_of_range = self.first == 0 || self.lamport == 0 || self.last_seq() > INTEGER_MAX;
        fail_if(is_out_of_range, Refusal::Form("seq or lamport out of range"))?;
        // An actor's first op, and no other, takes seq 1, has an intro and lacks a `prev`.
        let is_first = self.first == 1;
        let is_consistent = self.prev.is_none() == is_first && self.intro.is_some() == is_first;
        fail_if(!is_consistent, Refusal::Form("prev and intro must fit first"))?;
        fail_if(self.root.is_some() != (self.count > 0), Refusal::Form("root must fit count"))?;
        self.check_deps()?;
        self.check_removes()?;
        match &self.intro {
            Some(intro) if intro.actor() != self.actor => Err(Refusal::Actor),
            Some(intro) if intro.is_root() => self.check_root_actor(),
            _ => Ok(()),
        }
    }

    fn check_deps(&self) -> Result<(), Refusal> {
        let limit = if self.is_empty() { DEPS_EMPTY_MAX } else { DEPS_MAX };
        at_most("deps", self.deps.len(), limit)?;
        fail_if(!self.deps.is_sorted_by(|a, b| a < b), Refusal::Form("deps must ascend"))
    }

    fn check_removes(&self) -> Result<(), Refusal> {
        at_most("runs in removes", self.removes.len(), REMOVE_RUNS_MAX)?;
        let mut dots = 0u64;
        for run in &self.removes {
            let is_out_of_range =
                run.first == 0 || run.count == 0 || run.first.saturating_add(run.count - 1) > INTEGER_MAX;
            fail_if(is_out_of_range, Refusal::Form("a run in removes is out of range"))?;
            dots = dots.saturating_add(run.count);
        }
        fail_if(dots > REMOVE_DOTS_MAX, Refusal::TooLarge { what: "dots removed", limit: REMOVE_DOTS_MAX })
    }

    /// An op that the root key signs is empty or has one revocation. [`crate::op::Op::decode`] checks the kind of the
    /// fact.
    fn check_root_actor(&self) -> Result<(), Refusal> {
        fail_if(self.count > 1 || !self.removes.is_empty(), Refusal::RootActor)
    }
}
