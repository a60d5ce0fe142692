//! Judges an op as the author of a later op did, who had only that op's past.
//!
//! An op that counts now may have been on hold for them: it was accepted afterwards, or the removal of its author was overruled.
//! They had received it then, but their album did not show it, so they cannot have meant to replace it.

use super::roles::FactsBy;
use super::{Rights, RoleFact, Standing};
use crate::fact::{Fact, Role};
use crate::graph::{Graph, OpNumber};

impl Rights {
    /// Notes the grants and limits of a received op, whether it is valid or not.
    pub(crate) fn note_stated_roles(&mut self, graph: &Graph, op: OpNumber) {
        let by_owner = self.owner == Some(graph.user_of(op));

        for (index, fact) in graph.node(op).member_facts() {
            let (Fact::Grant { user, role, .. } | Fact::Role { user, role, .. }) = fact else { continue };

            // What others state has never been in force, and they must not be able to make the list long.
            let mut about_author = self.stated.get(&graph.author(op)).into_iter().flatten();
            if by_owner || about_author.any(|stated| stated.by_owner && stated.role == Role::Curator) {
                let is_limit = matches!(fact, Fact::Role { .. });
                let stated = RoleFact { op, index: *index, role: *role, is_limit, by_owner };
                self.stated.entry(*user).or_default().push(stated);
            }
        }
    }

    /// Whether there is any accept or revocation.
    pub(crate) fn has_exceptions(&self) -> bool {
        !self.accepted.is_empty() || self.revoked_devices().next().is_some()
    }

    /// Whether the author of `later` had received `op`, and it was not on hold for them.
    pub(crate) fn was_valid_for(&self, graph: &Graph, later: OpNumber, op: OpNumber) -> bool {
        self.standing_for(graph, later, op, FactsBy::OwnerAndCurators).is_some()
    }

    /// The standing of `op` in the past of `later`. `None` if it is not there, or is on hold there.
    fn standing_for(
        &self,
        graph: &Graph,
        later: OpNumber,
        op: OpNumber,
        facts_by: FactsBy,
    ) -> Option<Standing> {
        if !graph.sees(later, op) {
            return None;
        }
        let (user, actor) = (graph.user_of(op), graph.node(op).actor);
        let mut known = Rights { owner: self.owner, ..Rights::default() };

        let revokes = self.members.get(user as usize).into_iter().flat_map(|member| &member.revokes);
        known.member(user).revokes =
            revokes.filter(|(_, revoke)| graph.sees(later, *revoke)).copied().collect();

        // A curator's op is judged by the owner's alone, and the owner's by none, so the recursion ends after two steps.
        if self.owner != Some(user) {
            let was_in_force = |stating: OpNumber, by_owner: bool| {
                facts_by.counts(by_owner)
                    && self.standing_for(graph, later, stating, FactsBy::Owner) > Some(Standing::Member)
            };

            let stated = self.stated.get(&graph.author(op)).into_iter().flatten();
            known.member(user).facts =
                stated.filter(|it| was_in_force(it.op, it.by_owner)).copied().collect();

            let accepts = self.accepts_of(graph, op).filter(|it| was_in_force(it.op, it.by_owner));
            known.accepted.insert(actor, accepts.copied().collect());
        }

        let standing = known.standing(graph, op);
        known.is_valid(graph, op, standing).then_some(standing)
    }
}
