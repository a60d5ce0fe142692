//! Who came into an album by which invite. The node reads here whether an invite is used up.
//!
//! A device that lets somebody in writes a *grant*, the statement that gives a user a role, and puts the invite's id
//! into it. All received grants count here, also *held* ones, which have no effect because their author lacked the
//! right.

use std::collections::{BTreeMap, BTreeSet};

use crate::album::Album;
use crate::fact::Fact;
use crate::graph::OpNumber;
use crate::id::{InviteId, UserId};

impl Album {
    /// The users who came in by this invite, sorted. There is more than one where two devices that could not hear each
    /// other both answered.
    pub fn invited(&self, invite: &InviteId) -> Vec<UserId> {
        let mut users = self.invited_in_order(&[*invite]);
        users.sort_unstable();
        users
    }

    /// The users who came in by these invites, in the order of their first grants, on which all devices agree.
    pub fn invited_in_order(&self, invites: &[InviteId]) -> Vec<UserId> {
        let mut users = Vec::new();
        for (user, ops) in &self.grants_received {
            let grants = ops.iter().filter(|op| self.lets_in(**op, user, invites));
            if let Some(first_grant) = grants.map(|op| self.graph.op_order(*op)).min() {
                users.push((first_grant, *user));
            }
        }
        users.sort_unstable();
        users.into_iter().map(|(_, user)| user).collect()
    }

    /// For each invite that was used: who came in by it.
    pub fn invited_by(&self) -> BTreeMap<InviteId, BTreeSet<UserId>> {
        let mut users: BTreeMap<InviteId, BTreeSet<UserId>> = BTreeMap::new();
        for op in self.grants_received.values().flatten() {
            for (_, fact) in self.graph.node(*op).member_facts() {
                if let Fact::Grant { user, invite: Some(id), .. } = fact {
                    users.entry(*id).or_default().insert(*user);
                }
            }
        }
        users
    }

    /// The invites by which several users came in, with these users.
    pub fn invited_twice(&self) -> Vec<(InviteId, Vec<UserId>)> {
        let several = self.invited_by().into_iter().filter(|(_, users)| users.len() > 1);
        several.map(|(id, users)| (id, users.into_iter().collect())).collect()
    }

    /// Whether an op (a signed edit) has a grant that lets this user in by one of these invites.
    fn lets_in(&self, op: OpNumber, user: &UserId, invites: &[InviteId]) -> bool {
        self.graph.node(op).member_facts().iter().any(|(_, fact)| match fact {
            Fact::Grant { user: granted, invite: Some(invite), .. } => {
                granted == user && invites.contains(invite)
            }
            _ => false,
        })
    }
}
