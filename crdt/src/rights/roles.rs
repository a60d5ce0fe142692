//! Decides whether the author of an op (a signed edit) had the right to write it, and which role a user has now. The
//! numbered rules are those of docs/internals/protocol.md §3.
//!
//! A *grant* gives a user a role. A *limit* sets a user's role too, and takes away any higher one; a removal is a limit
//! to no role. An *accept* lifts limits from the ops that it names. Members edit without waiting for each other, so
//! what counts is not when an op arrived, but what it *sees*: which ops its author had received.
//!
//! An op has a role if it sees a grant of at least that role, and no lower limit *cuts* that grant. For example, the
//! owner lets Ben in (G) and later removes him (L). Ben, who has seen G, adds one image that the owner receives before
//! L (x), and one offline (y):
//!
//! ```text
//! owner:  G <------- L      L sees x, so x stays valid.
//!         ^         /       L does not see y, so L cuts G for y, and y has no effect.
//! Ben:    +-- x <--+        An accept that names y and sees L would make y valid.
//!             ^
//!             +-- y
//! ```

use super::{Rights, RoleFact, Standing};
use crate::fact::Role;
use crate::graph::{Graph, OpNumber, UserNumber};

impl Rights {
    /// Rule 4: whether an op was written by the owner, a curator or a plain member. Only the owner can make curators.
    pub(crate) fn standing(&self, graph: &Graph, op: OpNumber) -> Standing {
        let user = graph.user_of(op);
        if self.owner == Some(user) {
            Standing::Owner
        } else if self.has_role(graph, user, Some(op), Role::Curator, FactsBy::Owner) {
            Standing::Curator
        } else {
            Standing::Member
        }
    }

    /// Rule 5: whether an op's author had the role that the op requires, on a device that was not revoked. An op that
    /// revokes a device is always valid.
    pub(crate) fn is_valid(&self, graph: &Graph, op: OpNumber, standing: Standing) -> bool {
        let node = graph.node(op);
        if node.is_revoke() {
            return true;
        }
        let user = graph.user_of(op);
        let has_required_role = match standing {
            Standing::Owner => true,
            Standing::Curator => node.required_role <= Role::Curator,
            Standing::Member => {
                node.required_role <= Role::Contributor
                    && self.has_role(graph, user, Some(op), node.required_role, FactsBy::OwnerAndCurators)
            }
        };
        has_required_role && !self.is_held_by_revoke(graph, user, op)
    }

    /// A user's present role: the role of an imagined next op that sees everything.
    pub(crate) fn present_role(&self, graph: &Graph, user: UserNumber) -> Role {
        if self.owner == Some(user) {
            return Role::Owner;
        }
        let next_op = None;
        if self.has_role(graph, user, next_op, Role::Curator, FactsBy::Owner) {
            return Role::Curator;
        }
        self.plain_role(graph, user, next_op)
    }

    /// The role with which `op` was written, or without one the present role, of a user who is neither owner nor curator.
    pub(crate) fn plain_role(&self, graph: &Graph, user: UserNumber, op: Option<OpNumber>) -> Role {
        [Role::Contributor, Role::Viewer]
            .into_iter()
            .find(|role| self.has_role(graph, user, op, *role, FactsBy::OwnerAndCurators))
            .unwrap_or(Role::None)
    }

    /// Whether a user would have no role if the limits of curators counted against other curators too.
    pub(crate) fn is_removed_by_anybody(&self, graph: &Graph, user: UserNumber) -> bool {
        let next_op = None;
        !self.has_role(graph, user, next_op, Role::Viewer, FactsBy::OwnerAndCurators)
    }

    /// Rule 3: whether `op` of `user` has at least this role. Without `op` this asks for an imagined next op that sees
    /// everything.
    pub(super) fn has_role(
        &self,
        graph: &Graph,
        user: UserNumber,
        op: Option<OpNumber>,
        role: Role,
        facts_by: FactsBy,
    ) -> bool {
        let facts = || self.facts_about(user).filter(|fact| facts_by.counts(fact.by_owner));
        let is_seen = |grant: &RoleFact| op.is_none_or(|op| graph.sees(op, grant.op));
        let is_cut = |grant: &RoleFact| {
            let mut lower_limits = facts().filter(|fact| fact.is_limit && fact.role < role);
            lower_limits.any(|limit| self.cuts(graph, limit, grant, op, facts_by))
        };
        // The newest first: it is the one that mostly decides.
        facts().rev().any(|grant| grant.role >= role && is_seen(grant) && !is_cut(grant))
    }

    /// Whether a limit takes away from `op` what a grant gave.
    fn cuts(
        &self,
        graph: &Graph,
        limit: &RoleFact,
        grant: &RoleFact,
        op: Option<OpNumber>,
        facts_by: FactsBy,
    ) -> bool {
        // A grant that saw the limit overrides it: the user was let in again.
        let limit_outranks_grant = limit.position() != grant.position() && !graph.sees(grant.op, limit.op);
        limit_outranks_grant && op.is_none_or(|op| !self.is_spared(graph, limit, op, facts_by))
    }

    /// Whether a limit leaves `op` alone: it saw `op`, or an accept that saw the limit names `op`.
    fn is_spared(&self, graph: &Graph, limit: &RoleFact, op: OpNumber, facts_by: FactsBy) -> bool {
        let mut accepts = self.accepts_of(graph, op).filter(|accept| facts_by.counts(accept.by_owner));
        graph.sees(limit.op, op) || accepts.any(|accept| graph.sees(accept.op, limit.op))
    }
}

/// Whose grants, limits and accepts a question about a role counts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FactsBy {
    Owner,
    OwnerAndCurators,
}

impl FactsBy {
    pub(super) fn counts(self, is_by_owner: bool) -> bool {
        is_by_owner || self == FactsBy::OwnerAndCurators
    }
}
