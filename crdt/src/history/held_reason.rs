//! Tells people why an op (a signed edit) is *held*: kept, but without effect, since its author lacked the right to
//! write it (docs/internals/protocol.md §3). The history, the story of an image and the list of held commands show the reason.

use crate::album::Album;
use crate::fact::Role;
use crate::graph::OpNumber;
use crate::id::UserId;
use crate::rights::Standing;

/// Why an op is held.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HeldReason {
    /// Its device was revoked, and whoever revoked it had not received the op.
    Revoked,
    /// Its author's role is too low.
    Role {
        /// The role that the op needs.
        need: Role,
        /// The role that the author had.
        have: Role,
        /// Who lowered the author's role without having received the op, and to what.
        limit: Option<(UserId, Role)>,
    },
}

impl Album {
    /// Why a held op is held.
    pub(crate) fn held_reason(&self, op: OpNumber) -> HeldReason {
        let user = self.graph.user_of(op);
        if self.rights.is_held_by_revoke(&self.graph, user, op) {
            return HeldReason::Revoked;
        }
        let node = self.graph.node(op);
        let limit = self.rights.limit_on(&self.graph, op);
        HeldReason::Role {
            need: node.required_role,
            have: match node.standing {
                Standing::Curator => Role::Curator,
                _ => self.rights.plain_role(&self.graph, user, Some(op)),
            },
            limit: limit.map(|(limiting_op, role)| (self.graph.author(limiting_op), role)),
        }
    }
}
