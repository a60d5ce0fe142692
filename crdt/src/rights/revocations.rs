//! Decides which ops (signed edits) of a revoked device still count (docs/internals/protocol.md §3, rules 1 and 2).
//!
//! A user revokes a lost device with their *root key*, the key that certifies their devices. The revocation is an op
//! itself. It *sees* the ops that its author had received, and these stay valid. All other ops of that device are
//! *held*: kept, but without effect.
//!
//! A user could abuse this to wipe out their old ops, by a revocation that pretends not to have seen them. So the
//! album's owner can protect the ops of other members in two ways: by an *accept* that names the op, or by a *limit* (a
//! change of that member's role, or their removal) that saw it. A limit protects the op only from revocations that the owner
//! had not yet received. Say Ben's laptop adds an image, and Ben's revocation of the laptop does not see that op:
//!
//! | what the owner does | the image is |
//! |---|---|
//! | nothing | held |
//! | accepts the op | valid |
//! | receives the op, removes Ben, then receives the revocation | valid: Ben cannot take it away afterwards |
//! | receives the op and the revocation, then removes Ben | held, as it was when the owner acted |

use std::collections::BTreeSet;

use super::Rights;
use crate::graph::{Graph, OpNumber, UserNumber};
use crate::id::PublicKey;

impl Rights {
    /// Notes that `user` has revoked `device` by `op`.
    pub(crate) fn add_revoke(&mut self, user: UserNumber, device: PublicKey, op: OpNumber) {
        self.member(user).revokes.push((device, op));
    }

    /// Whether `op`, which `user` wrote, is held because its device was revoked.
    pub(crate) fn is_held_by_revoke(&self, graph: &Graph, user: UserNumber, op: OpNumber) -> bool {
        // The *intro* of an op's author says which key signs for it.
        let intro = graph.intro(op);
        // Ops that the root key itself signed cannot be revoked.
        if intro.is_root() || !self.is_revoked(user, &intro.device) {
            return false;
        }
        // Whether a revocation has missed the op.
        let unseen = |revoke: OpNumber| !graph.sees(revoke, op);
        // Nothing protects the owner's own ops.
        if self.owner == Some(user) {
            return self.revokes(user, &intro.device).any(unseen);
        }
        if self.accepts_of(graph, op).any(|accept| accept.by_owner) {
            return false;
        }
        let limits = self.owners_limits_that_saw(graph, user, op);
        if limits.is_empty() {
            return self.revokes(user, &intro.device).any(unseen);
        }
        // The op is held only if, at each of these limits, the owner already had a revocation that missed it.
        let holds = |limit: &OpNumber| {
            self.revokes(user, &intro.device).any(|revoke| graph.sees(*limit, revoke) && unseen(revoke))
        };
        limits.iter().all(holds)
    }

    /// Whether the owner has named an op of her own in an accept. That changes no verdict, but says that she has written its facts again.
    pub(crate) fn is_repeated_by_owner(&self, graph: &Graph, op: OpNumber) -> bool {
        self.owner == Some(graph.user_of(op)) && self.accepts_of(graph, op).any(|accept| accept.by_owner)
    }

    /// The ops in which the owner limited `user` after receiving `op`.
    fn owners_limits_that_saw(&self, graph: &Graph, user: UserNumber, op: OpNumber) -> BTreeSet<OpNumber> {
        let limits = self.facts_about(user).filter(|fact| fact.is_limit && fact.by_owner);
        limits.map(|limit| limit.op).filter(|limit| graph.sees(*limit, op)).collect()
    }

    pub(crate) fn is_revoked(&self, user: UserNumber, device: &PublicKey) -> bool {
        self.revokes(user, device).next().is_some()
    }

    pub(crate) fn revoked_devices(&self) -> impl Iterator<Item = (UserNumber, PublicKey)> + '_ {
        (0..)
            .zip(&self.members)
            .flat_map(|(user, member)| member.revokes.iter().map(move |(device, _)| (user, *device)))
    }

    /// The ops that revoked a device.
    pub(crate) fn revokes(
        &self,
        user: UserNumber,
        device: &PublicKey,
    ) -> impl Iterator<Item = OpNumber> + '_ {
        let device = *device;
        let all = self.members.get(user as usize).into_iter().flat_map(|member| &member.revokes);
        all.filter(move |(revoked, _)| *revoked == device).map(|(_, op)| *op)
    }
}
