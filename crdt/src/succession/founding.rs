//! What an heir writes into a successor, in this order: its genesis, its members, the content (which is not planned here), and
//! the heir's own choice. Each plan has only what is still missing, so a run that was killed can be repeated.

use std::collections::BTreeMap;

use super::records::{Record, Statement};
use crate::album::Album;
use crate::fact::{Fact, Role};
use crate::graph::OpNumber;
use crate::id::{PublicKey, UserId};
use crate::keys::user_id;
use crate::limits::FACT_BYTES_MAX;

/// The users whom a successor inherits, each with a role and a name. The role is none for those who are left out.
pub type Roster = BTreeMap<UserId, (Role, String)>;

impl Album {
    /// Whether the heir has finished this successor. The heir's choice builds on all the content, so that is here too.
    pub fn is_ready(&self) -> bool {
        self.finishing_op().is_some()
    }

    /// The heir's first choice of this successor.
    pub(super) fn finishing_op(&self) -> Option<OpNumber> {
        let is_heirs = |op| self.owner() == Some(self.graph.author(op));
        let choices = self.choices().filter(|(op, choice)| choice.follows == self.id() && is_heirs(*op));
        choices.map(|(op, _)| op).min_by_key(|op| self.graph.op_order(*op))
    }

    /// The present and former members, by this copy alone.
    pub fn roster(&self) -> Roster {
        // A user who only has a `role` fact has no name, and a grant needs one.
        let name_of = |user: UserId| self.granted_name(&user).unwrap_or_else(|| user.hex()[..8].to_owned());
        self.members().map(|member| (member.user, (member.role, name_of(member.user)))).collect()
    }

    /// Gives the users of the roster their roles in this successor, and passes the revocations of `old` on. Once the successor is
    /// ready its members are the heir's business, or the old album's curators could let people into it.
    pub fn inherit_members(&self, old: &Album, roster: &Roster, at: u64) -> Statement {
        let mut statement = Statement::default();

        for (&user, (role, name)) in roster.iter().filter(|(user, _)| self.owner() != Some(**user)) {
            let role = Role::Curator.min(*role);

            if role > self.role_of(&user) {
                statement.facts.push(Fact::Grant { user, role, name: name.clone(), at, invite: None });
            } else if role < self.role_of(&user) {
                statement.facts.push(Fact::Role { user, role, at });
            }
        }
        if self.is_ready() {
            statement.facts.clear();
        }

        let known = self.shut_out_devices();
        let unknown = old.revocation_records().into_iter().filter(|(device, _)| !known.contains(device));
        statement.records = unknown.map(|(_, record)| record.to_text()).collect();
        statement.records.retain(|text| text.len() <= FACT_BYTES_MAX);
        statement
    }

    /// Removes the members whom the heir leaves out, although this successor has never let them in. A device that has missed the
    /// hand-over can hear of a removal without the album, but not of a grant that is missing.
    pub fn leave_out(&self, members: impl Iterator<Item = UserId>, at: u64) -> Statement {
        let due = members.filter(|user| self.lowered(user).is_none());
        let facts = due.map(|user| Fact::Role { user, role: Role::None, at });
        Statement { facts: facts.collect(), ..Statement::default() }
    }

    /// A proof for each device that was revoked in this album or in an earlier one.
    fn revocation_records(&self) -> BTreeMap<(UserId, PublicKey), Record> {
        let mut records = BTreeMap::new();
        for (_, record) in self.succession.all.iter() {
            if let Record::Revoked { root, device, .. } = record {
                records.insert((user_id(root), *device), record.clone());
            }
        }

        for number in self.graph.numbers().filter(|op| self.graph.node(*op).is_revoke()) {
            let Some(op) = self.op(&self.graph.node(number).hash) else { continue };
            let root = self.graph.intro(number).root;

            if let Some(&Fact::Revoke { device, .. }) = op.facts.first().map(|text| &text.fact) {
                records.insert(
                    (user_id(&root), device),
                    Record::Revoked { root, device, op: op.bytes().to_owned() },
                );
            }
        }
        records
    }
}
