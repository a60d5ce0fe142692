//! What an album's own ops say about members, for those who weigh them against ops that have come without their past
//! ([`crate::member_ops`]). Nothing here changes a verdict of the album.

use std::borrow::Cow;
use std::collections::BTreeSet;

use crate::album::Album;
use crate::fact::{Fact, Role};
use crate::graph::{Graph, OpNumber};
use crate::id::{HeaderHash, PublicKey, UserId};
use crate::member_ops::{MemberOp, RoleChange, UncheckedOp, overruled_by};
use crate::rights::{Rights, Standing};

/// The roles that an album would have if some of its ops had no effect.
pub struct RolesWithout<'a> {
    graph: Cow<'a, Graph>,
    rights: Cow<'a, Rights>,
    left_out: BTreeSet<OpNumber>,
}

impl RolesWithout<'_> {
    /// A user's present role.
    pub fn role_of(&self, user: &UserId) -> Role {
        self.graph.user(user).map_or(Role::None, |user| self.rights.present_role(&self.graph, user))
    }

    /// Whether a user would be out if curators could remove each other.
    pub fn is_removed_by_anybody(&self, user: &UserId) -> bool {
        self.graph.user(user).is_none_or(|user| self.rights.is_removed_by_anybody(&self.graph, user))
    }

    /// Whether an op about members has its effect.
    pub fn counts(&self, op: &HeaderHash) -> bool {
        let op = self.graph.find(op).filter(|op| !self.left_out.contains(op));
        op.is_some_and(|op| self.rights.is_valid(&self.graph, op, self.rights.standing(&self.graph, op)))
    }
}

impl Album {
    /// Judges the members again, without these ops.
    pub fn roles_without(&self, ops: &BTreeSet<HeaderHash>) -> RolesWithout<'_> {
        let left_out: BTreeSet<OpNumber> = ops.iter().filter_map(|op| self.graph.find(op)).collect();
        if left_out.is_empty() {
            let (graph, rights) = (Cow::Borrowed(&self.graph), Cow::Borrowed(&self.rights));
            return RolesWithout { graph, rights, left_out };
        }

        let kept: Vec<OpNumber> = self.ops_with_member_facts().filter(|op| !left_out.contains(op)).collect();
        let mut graph = self.graph.clone();
        let rights = self.rights.judge_only(&mut graph, &kept);
        RolesWithout { graph: Cow::Owned(graph), rights: Cow::Owned(rights), left_out }
    }

    /// All grants and limits, also those that are on hold. It reads the whole history.
    pub fn role_changes(&self) -> impl Iterator<Item = RoleChange> + '_ {
        self.ops_with_member_facts().flat_map(|op| self.role_changes_in(op))
    }

    /// The grants and limits that give this user a role, also those that are on hold, in the order of receipt.
    pub fn grants_to(&self, user: UserId) -> impl Iterator<Item = RoleChange> + '_ {
        let ops = self.grants_received.get(&user).into_iter().flatten();
        let changes = ops.flat_map(|op| self.role_changes_in(*op));

        changes.filter(move |change| change.user == user && !change.is_removal())
    }

    /// The hash and the signer of each op that gives or ends a role, or revokes a device. It reads the whole history.
    pub fn ops_about_members(&self) -> impl Iterator<Item = (HeaderHash, UserId)> + '_ {
        let is_about_members = |op: &OpNumber| {
            let node = self.graph.node(*op);
            let is_counted =
                |(_, fact): &&(u16, Fact)| !matches!(fact, Fact::Genesis { .. } | Fact::Accept { .. });
            node.member_facts().iter().filter(is_counted).count() == usize::from(node.fact_count)
        };

        let ops = self.ops_with_member_facts().filter(is_about_members);
        ops.map(|op| (self.graph.node(op).hash, self.graph.author(op)))
    }

    /// One of these ops, in the form in which it travels alone. `None` if it is too long for that.
    pub fn member_op(&self, hash: &HeaderHash) -> Option<MemberOp> {
        let number = self.graph.find(hash)?;
        let by = self.graph.intro(number).certificate();

        UncheckedOp { op: self.graph.op(number).bytes().to_owned(), by }.trust()
    }

    /// Whether the owner or a curator wrote this change, and only the revocation of their device keeps it on hold.
    pub fn is_held_by_revocation(&self, change: &RoleChange) -> bool {
        let node = self.graph.find(&change.op).map(|op| self.graph.node(op));
        node.is_some_and(|node| !node.valid && node.standing >= Standing::Curator)
            && self.device_revoked(&change.by, &change.device)
    }

    /// The ops that this change lists under its key `over`.
    pub fn overruled_by(&self, change: &RoleChange) -> Vec<HeaderHash> {
        let Some(number) = self.graph.find(&change.op) else { return Vec::new() };
        let op = self.graph.op(number);

        let is_about_user = |index: &usize| match &op.facts[*index].fact {
            Fact::Grant { user, .. } | Fact::Role { user, .. } => *user == change.user,
            _ => false,
        };
        (0..op.facts.len()).filter(is_about_user).flat_map(|index| overruled_by(&op, index)).collect()
    }

    /// The user and the device that have signed a received op.
    pub fn signer_of(&self, op: &HeaderHash) -> Option<(UserId, PublicKey)> {
        let op = self.graph.find(op)?;
        Some((self.graph.author(op), self.graph.intro(op).device))
    }

    /// Whether the author of `later` had received `earlier`.
    pub fn sees(&self, later: &HeaderHash, earlier: &HeaderHash) -> bool {
        let ops = self.graph.find(later).zip(self.graph.find(earlier));
        ops.is_some_and(|(later, earlier)| self.graph.sees(later, earlier))
    }

    /// Whether the author of an op had received a revocation of this user's device.
    pub fn sees_revocation(&self, op: &HeaderHash, user: &UserId, device: &PublicKey) -> bool {
        let Some((op, user)) = self.graph.find(op).zip(self.graph.user(user)) else { return false };
        self.rights.revokes(user, device).any(|revocation| self.graph.sees(op, revocation))
    }

    fn ops_with_member_facts(&self) -> impl Iterator<Item = OpNumber> + '_ {
        self.graph.numbers().filter(|op| !self.graph.node(*op).member_facts().is_empty())
    }

    fn role_changes_in(&self, op: OpNumber) -> impl Iterator<Item = RoleChange> + '_ {
        let node = self.graph.node(op);
        let by = self.graph.author(op);
        let device = self.graph.intro(op).device;

        let facts = node.member_facts().iter();
        facts.filter_map(move |(_, fact)| RoleChange::of(fact, (node.hash, node.lamport), by, device))
    }
}
