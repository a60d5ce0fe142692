//! The members of an album as people see them: their names, their roles, and their revoked devices.
//!
//! All of it follows from the *member facts*, the statements that decide who may do what. A *grant* lets a user in and
//! gives their name. The *genesis*, the album's first edit, names the owner. A member fact is *in force* if the owner
//! or a curator had the right to make it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::album::Album;
use crate::fact::{Called, Fact, Role};
use crate::id::{HeaderHash, PublicKey, UserId};
use crate::keys::Certificate;
use crate::name::clean_for_display;
use crate::op::Op;

/// How many of a user's names to show are compared, from the last on. The limit keeps a cheat from making pages slow.
const CALLED_RIVALS_MAX: usize = 16;

/// A member, present or former.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberView {
    /// The user.
    pub user: UserId,
    /// The member's name, cleaned for display.
    pub name: String,
    /// The member's present role.
    pub role: Role,
}

impl MemberView {
    /// Whether the user is a present member by this copy. See [`Album::lists`].
    pub fn is_listed(&self) -> bool {
        self.role > Role::None
    }
}

impl Album {
    /// Whether the user is a present member by this copy. A computer may have heard of a removal that its copy lacks. So this is
    /// for names, counts and warnings, where one too many does no harm. Whatever gives access asks `engine::Members`.
    pub fn lists(&self, user: &UserId) -> bool {
        self.may(user, Role::Viewer)
    }

    /// The users whom this copy [lists](Album::lists).
    pub fn listed_users(&self) -> BTreeSet<UserId> {
        self.roles().into_keys().collect()
    }

    /// Whether this copy says that a user has quit or was removed.
    pub fn is_former_member(&self, user: &UserId) -> bool {
        !self.lists(user) && self.present_and_former_users().any(|named| named == *user)
    }

    /// The owner, then every user whom a member fact in force names. Former members have the role none.
    pub fn members(&self) -> impl Iterator<Item = MemberView> + '_ {
        self.present_and_former_users().map(|user| MemberView {
            user,
            name: self.name_of(&user).unwrap_or_default(),
            role: self.role_of(&user),
        })
    }

    /// The users of [`Album::members`]. It is much quicker, since it decodes no names.
    pub fn present_and_former_users(&self) -> impl Iterator<Item = UserId> + '_ {
        let numbers = self.rights.owner.into_iter().chain(self.rights.named_users());
        numbers.map(|number| self.graph.users[number as usize])
    }

    /// The role of every present member, for comparing replicas.
    pub fn roles(&self) -> BTreeMap<UserId, Role> {
        let roles = self.present_and_former_users().map(|user| (user, self.role_of(&user)));
        roles.filter(|(_, role)| *role > Role::None).collect()
    }

    /// A member's name, cleaned for display: from the newest grant, or for the owner from the genesis.
    pub fn name_of(&self, user: &UserId) -> Option<String> {
        self.granted_name(user).map(|name| clean_for_display(&name))
    }

    /// That name as it was written. Cleaning it for display may have made it too long for a grant.
    pub(crate) fn granted_name(&self, user: &UserId) -> Option<String> {
        let number = self.graph.user(user)?;
        let newest_grant = self.rights.grants(number).max_by_key(|grant| self.graph.order(*grant));
        let genesis = self.genesis_fact().filter(|_| self.rights.owner == Some(number));
        match self.graph.read_fact(genesis.or(newest_grant)?) {
            Fact::Genesis { by: name, .. } | Fact::Grant { name, .. } => Some(name),
            _ => None,
        }
    }

    /// What a user has last asked to be called.
    pub fn called(&self, user: &UserId) -> Option<Called> {
        let facts = self.live.called.get(&self.graph.user(user)?)?.iter().rev().take(CALLED_RIVALS_MAX);
        let names = facts.filter_map(|fact| match self.graph.read_fact(*fact) {
            Fact::Called(called) => Some(called),
            _ => None,
        });
        names.max()
    }

    /// The op that removed a former member, and the certificate of the device that signed it.
    pub fn removal_of(&self, user: &UserId) -> Option<(Arc<Op>, Certificate)> {
        if self.role_of(user) > Role::None {
            return None;
        }

        let limit = self.rights.last_limit(&self.graph, self.graph.user(user)?)?;
        let op = self.op(&self.graph.node(limit.op).hash)?;
        Some((op.clone(), self.graph.intro(limit.op).certificate()))
    }

    /// The devices that are known to have an op, because they have written another one that builds on it.
    pub fn devices_that_saw(&self, op: &HeaderHash) -> BTreeSet<PublicKey> {
        let Some(op) = self.graph.find(op) else { return BTreeSet::new() };

        let mut devices = BTreeSet::new();
        for (number, actor) in (0..).zip(&self.graph.actors) {
            if self.graph.branch_tips(number).any(|tip| self.graph.sees(tip, op)) {
                devices.insert(actor.intro.device);
            }
        }
        devices
    }

    /// Devices that were revoked by their users' root keys.
    pub fn revoked_devices(&self) -> impl Iterator<Item = (UserId, PublicKey)> + '_ {
        self.rights.revoked_devices().map(|(user, device)| (self.graph.users[user as usize], device))
    }
}
