//! The changes of members that were made in an old album, and that the heir did not know when they began its successor.
//!
//! A removal holds in the successor until a change there answers it. A grant admits nobody to the successor, so the heir is told.

use std::collections::BTreeSet;

use super::records::Record;
use crate::album::Album;
use crate::fact::Role;
use crate::graph::OpNumber;
use crate::id::UserId;
use crate::member_ops::RoleChange;

impl Album {
    /// The removals that keep somebody out of this album. It reads the whole history.
    pub fn standing_removals(&self) -> Vec<RoleChange> {
        let removals =
            self.role_changes().filter(|it| it.is_removal() && self.role_of(&it.user) == Role::None);
        removals
            .filter(|it| self.is_valid(&it.op) == Some(true) && self.grants_after(it).next().is_none())
            .collect()
    }

    /// The valid grants to a removal's user whose authors knew of it.
    pub fn grants_after(&self, removal: &RoleChange) -> impl Iterator<Item = RoleChange> {
        let is_later =
            |grant: &RoleChange| self.is_valid(&grant.op) == Some(true) && self.sees(&grant.op, &removal.op);
        self.grants_to(removal.user).filter(is_later)
    }

    /// Whether a user is out because they have quit, and nobody has lowered their role for another reason.
    pub fn has_only_quit(&self, user: &UserId) -> bool {
        let mut limits = self.role_changes().filter(|it| it.user == *user && it.is_limit).peekable();
        limits.peek().is_some() && limits.all(|limit| self.follows_quit(&limit))
    }

    /// Somebody who has only quit was not shut out. Their removal also removes their quit line.
    fn follows_quit(&self, removal: &RoleChange) -> bool {
        let node = self.graph.find(&removal.op).map(|op| self.graph.node(op));
        node.is_some_and(|node| !node.removed_facts().is_empty())
    }

    /// Those of the removals from `old` that this successor has not taken into account. It reads the whole history.
    pub fn unanswered_removals(&self, old: &Album, mut removals: Vec<RoleChange>) -> Vec<RoleChange> {
        // The heir knew of such a removal and left its member out. So a grant here is a decision to let them in again.
        let offer = old.first_offer_of(self).map(|(op, _)| old.graph.node(op).hash);
        let was_known_to_heir = |removal: &RoleChange| {
            offer.is_some_and(|offer| old.sees(&offer, &removal.op)) && !self.was_brought_along(removal.user)
        };
        removals
            .retain(|it| self.owner() != Some(it.user) && !old.follows_quit(it) && !was_known_to_heir(it));

        let concerned: BTreeSet<UserId> = removals.iter().map(|removal| removal.user).collect();
        for answer in self.role_changes().filter(|it| concerned.contains(&it.user) && it.by != it.user) {
            if self.is_valid(&answer.op) == Some(true) {
                let listed = self.overruled_by(&answer);
                removals.retain(|removal| removal.user != answer.user || !listed.contains(&removal.op));
            }
        }
        removals
    }

    /// Whether the heir has let a user into this successor as a member of the old album, that is, before finishing it.
    pub fn was_brought_along(&self, user: UserId) -> bool {
        let finish = self.finishing_op().map(|op| self.graph.node(op).hash);
        self.grants_to(user).any(|grant| finish.is_none_or(|finish| self.sees(&finish, &grant.op)))
    }

    /// The members whom the owner of a successor has first announced as left out.
    pub fn left_out_of(&self, successor: &Album) -> &[UserId] {
        self.first_offer_of(successor).map_or(&[], |(_, without)| without)
    }

    /// The op by which the owner of a successor has first announced it here, with the members who were left out.
    pub(super) fn first_offer_of(&self, successor: &Album) -> Option<(OpNumber, &[UserId])> {
        let offers = self.succession.all.iter().filter_map(|(fact, record)| match record {
            Record::Offer { next, without, .. } if *next == successor.id() => Some((fact.op, &without[..])),
            _ => None,
        });

        let by_heir = offers.filter(|(op, _)| successor.owner() == Some(self.graph.author(*op)));
        by_heir.min_by_key(|(op, _)| self.graph.op_order(*op))
    }
}
