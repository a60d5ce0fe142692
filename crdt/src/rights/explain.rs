//! Questions about roles whose answers are only shown to people, in the history, the list of members and the list of
//! edits on hold. Nothing here decides whether an op (a signed edit) counts.
//!
//! A *grant* gives a user a role. A *limit* sets a user's role too, and takes away any higher one; a removal is a limit
//! to [`Role::None`]. An op *sees* the ops that its author had received. Where one of several facts must be chosen,
//! `Graph::op_order` decides, which is the same on all devices.

use super::{Rights, RoleFact};
use crate::fact::Role;
use crate::graph::{FactPosition, Graph, OpNumber, UserNumber};

impl Rights {
    /// The op and the role of the limit because of which `op` has no effect: its role is too low for `op`, and neither
    /// saw the other. Of several this is the lowest, and then the first.
    pub(crate) fn limit_on(&self, graph: &Graph, op: OpNumber) -> Option<(OpNumber, Role)> {
        let required_role = graph.node(op).required_role;
        let facts = &self.members.get(graph.user_of(op) as usize)?.facts;
        let holds_op = |fact: &&RoleFact| {
            fact.is_limit && fact.role < required_role && !graph.sees(fact.op, op) && !graph.sees(op, fact.op)
        };
        let limits = facts.iter().filter(holds_op);
        let lowest = limits.min_by_key(|fact| (fact.role, graph.op_order(fact.op)))?;
        Some((lowest.op, lowest.role))
    }

    /// The grants that name a user, in the order of receipt, without limits.
    pub(crate) fn grants(&self, user: UserNumber) -> impl Iterator<Item = FactPosition> + '_ {
        self.facts_about(user).filter(|fact| !fact.is_limit).map(RoleFact::position)
    }

    /// Whether a user was a member as far as `op` knew: it sees a grant, and no removal that this grant had not seen.
    pub(crate) fn was_member(&self, graph: &Graph, user: UserNumber, op: OpNumber) -> bool {
        let Some(member) = self.members.get(user as usize) else { return false };
        let seen_facts = || member.facts.iter().filter(|fact| graph.sees(op, fact.op));
        let has_ended = |grant: &RoleFact| {
            seen_facts().any(|removal| removal.role == Role::None && !graph.sees(grant.op, removal.op))
        };
        seen_facts().any(|grant| grant.role > Role::None && !has_ended(grant))
    }

    /// The last limit on a user, without those after which the user was given a role again.
    pub(crate) fn last_limit(&self, graph: &Graph, user: UserNumber) -> Option<FactPosition> {
        let facts = &self.members.get(user as usize)?.facts;
        let is_lifted = |limit: &RoleFact| {
            facts.iter().any(|grant| grant.role > Role::None && graph.sees(grant.op, limit.op))
        };
        let limits = facts.iter().filter(|fact| fact.is_limit && !is_lifted(fact));
        limits.max_by_key(|fact| graph.op_order(fact.op)).map(RoleFact::position)
    }
}
