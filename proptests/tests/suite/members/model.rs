//! A plain model of who is a member, which knows every op that was ever written and its whole past. It shares no code with the
//! album or the engine. It knows revocations only of the owner's computers.

use std::collections::BTreeMap;

use crdt::fact::{Fact, Role};
use crdt::id::{HeaderHash, PublicKey, UserId};
use crdt::op::Op;

/// A set of ops: bit N stands for the op with the number N.
pub(crate) type Ops = u128;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Says {
    NothingAboutMembers,
    Grant(UserId, Role),
    Limit(UserId, Role),
    Revoke(PublicKey),
}

pub(crate) struct Entry {
    pub bit: Ops,
    pub by: UserId,
    pub device: PublicKey,
    pub says: Says,
    pub past: Ops,
    /// What it lists under the key `over`.
    pub overrules: Ops,
}

impl Entry {
    pub(crate) fn is_in(&self, ops: Ops) -> bool {
        ops & self.bit != 0
    }

    /// The role that it gives this user, if it is about them.
    pub(crate) fn role_for(&self, user: UserId) -> Option<Role> {
        match self.says {
            Says::Grant(named, role) | Says::Limit(named, role) if named == user => Some(role),
            _ => None,
        }
    }
}

/// What a set of ops says.
#[derive(Clone, Copy)]
pub(crate) struct Judgement {
    /// The owner's grants and limits that count.
    owners: Ops,
    /// Those, and the curators' that count.
    pub valid: Ops,
    /// The owner's grants and limits that a revocation has put on hold.
    pub on_hold: Ops,
}

pub(crate) struct Model {
    owner: UserId,
    entries: Vec<Entry>,
    by_hash: BTreeMap<HeaderHash, usize>,
}

impl Model {
    pub(crate) fn new(owner: UserId) -> Model {
        Model { owner, entries: Vec::new(), by_hash: BTreeMap::new() }
    }

    pub(crate) fn bit_of(&self, op: &HeaderHash) -> Option<Ops> {
        self.by_hash.get(op).map(|number| self.entries[*number].bit)
    }

    /// Adds an op whose parents were added before.
    pub(crate) fn add(&mut self, op: &Op, by: UserId, device: PublicKey) -> Ops {
        let is_parent = |hash: &HeaderHash| {
            op.header.prev == Some(*hash) || op.header.deps.iter().any(|dep| dep.header == hash.short())
        };
        let parents =
            self.by_hash.iter().filter(|(hash, _)| is_parent(hash)).map(|(_, at)| &self.entries[*at]);
        let past = parents.fold(0, |past, parent| past | parent.bit | parent.past);

        let says = match op.facts.first().map(|text| &text.fact) {
            Some(Fact::Grant { user, role, .. }) => Says::Grant(*user, *role),
            Some(Fact::Role { user, role, .. }) => Says::Limit(*user, *role),
            Some(Fact::Revoke { device, .. }) => Says::Revoke(*device),
            _ => Says::NothingAboutMembers,
        };

        let json: serde_json::Value = serde_json::from_str(op.fact_text(0).unwrap_or("{}")).unwrap();
        let listed: Vec<HeaderHash> = serde_json::from_value(json["over"].clone()).unwrap_or_default();
        let overrules = listed.iter().fold(0, |all, hash| all | self.bit_of(hash).unwrap());

        let bit = Ops::checked_shl(1, self.entries.len() as u32).expect("a history has at most 128 ops");
        self.by_hash.insert(op.hash, self.entries.len());
        self.entries.push(Entry { bit, by, device, says, past, overrules });
        bit
    }

    pub(crate) fn among(&self, ops: Ops) -> impl Iterator<Item = &Entry> {
        self.entries.iter().filter(move |entry| entry.is_in(ops))
    }

    pub(crate) fn select(&self, ops: Ops, holds: impl Fn(&Entry) -> bool) -> Ops {
        self.among(ops).filter(|entry| holds(entry)).fold(0, |all, entry| all | entry.bit)
    }

    /// Those of the ops that are about members, and whose signer is the owner or has an appointment among them.
    pub(crate) fn by_entitled_signers(&self, ops: Ops) -> Ops {
        let is_appointed = |user| {
            self.among(ops).any(|entry| entry.by == self.owner && entry.role_for(user) == Some(Role::Curator))
        };
        self.select(ops, |it| {
            it.says != Says::NothingAboutMembers && (it.by == self.owner || is_appointed(it.by))
        })
    }

    pub(crate) fn revocations_of(&self, device: PublicKey, ops: Ops) -> Ops {
        self.select(ops, |entry| entry.says == Says::Revoke(device))
    }

    /// Section 3 of the protocol. The `believed` ops count whatever their verdict would be.
    pub(crate) fn judge(&self, ops: Ops, believed: Ops) -> Judgement {
        let changes = self.select(ops, |entry| matches!(entry.says, Says::Grant(..) | Says::Limit(..)));
        let is_cut_off = |entry: &Entry| {
            self.among(self.revocations_of(entry.device, ops)).any(|it| !entry.is_in(it.past))
        };

        let on_hold = self.select(changes & !believed, is_cut_off);
        let owners = self.select(changes & !on_hold, |entry| entry.by == self.owner);

        let curators = self.select(changes, |entry| {
            let (Says::Grant(_, role) | Says::Limit(_, role)) = entry.says else { return false };
            let was_curator = self.role_at(entry.by, entry.past, entry.bit, owners) == Role::Curator;
            entry.by != self.owner && role < Role::Curator && (was_curator || entry.is_in(believed))
        });
        Judgement { owners, valid: owners | curators, on_hold }
    }

    pub(crate) fn role_of(&self, user: UserId, judgement: Judgement) -> Role {
        let (seen, no_op) = (Ops::MAX, 0);

        if user == self.owner {
            Role::Owner
        } else if self.role_at(user, seen, no_op, judgement.owners) == Role::Curator {
            Role::Curator
        } else {
            self.role_at(user, seen, no_op, judgement.valid).min(Role::Contributor)
        }
    }

    /// The role with which a user writes `op`, having seen `seen`, if the changes in `counted` count.
    fn role_at(&self, user: UserId, seen: Ops, op: Ops, counted: Ops) -> Role {
        let what_is_left_of = |grant: &Entry| {
            let limits = self.among(counted & !grant.past).filter(|it| matches!(it.says, Says::Limit(..)));
            let cutting =
                limits.filter(|limit| limit.past & op == 0).filter_map(|limit| limit.role_for(user));
            grant.role_for(user).map(|role| cutting.fold(role, Role::min))
        };
        self.among(counted & seen).filter_map(what_is_left_of).max().unwrap_or(Role::None)
    }
}
