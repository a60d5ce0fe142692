//! What an heir writes into a successor, in this order: its genesis, its members, the content (which is not planned here), and
//! the heir's own choice. Each plan has only what is still missing, so a run that was killed can be repeated.

use std::collections::{BTreeMap, BTreeSet};

use super::records::{Record, Statement, intro_of};
use crate::album::Album;
use crate::fact::{Fact, Role};
use crate::id::{PublicKey, UserId};
use crate::keys::user_id;
use crate::limits::FACT_BYTES_MAX;

impl Album {
    /// Whether the heir has finished this successor. The heir's choice builds on all the content, so that is here too.
    pub fn is_ready(&self) -> bool {
        let is_heirs = |op| self.owner() == Some(self.graph.author(op));
        self.choices().any(|(op, choice)| choice.follows == self.id() && is_heirs(op))
    }

    /// Gives the members of `old` their roles in this successor, and passes its revocations on. Once the successor is ready its
    /// members are the heir's business, or the old album's curators could let people into it.
    pub fn inherit_members(&self, old: &Album, without: &BTreeSet<UserId>, at: u64) -> Statement {
        let mut statement = Statement::default();

        for member in old.members().filter(|member| self.owner() != Some(member.user)) {
            let user = member.user;
            let role = if without.contains(&user) { Role::None } else { member.role.min(Role::Curator) };

            if role > self.role_of(&user) {
                // A user who only has a `role` fact has no name, and a grant needs one.
                let name = old.granted_name(&user).unwrap_or_else(|| user.hex()[..8].to_owned());
                statement.facts.push(Fact::Grant { user, role, name, at, invite: None });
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

    /// A member's name as it was written. Cleaning it for display may have made it too long for a grant.
    fn granted_name(&self, user: &UserId) -> Option<String> {
        let newest_grant = self.rights.grants(self.graph.user(user)?).max_by_key(|it| self.graph.order(*it));
        let genesis = self.genesis_fact().filter(|_| self.owner() == Some(*user));

        match self.graph.read_fact(genesis.or(newest_grant)?) {
            Fact::Genesis { by: name, .. } | Fact::Grant { name, .. } => Some(name),
            _ => None,
        }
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
            let root = intro_of(&self.graph, number).root;

            if let Some(&Fact::Revoke { device, .. }) = op.facts.first().map(|text| &text.fact) {
                records.insert(
                    (user_id(&root), device),
                    Record::Revoked { root, device, op: op.bytes().to_owned() },
                );
            }
        }
        records
    }

    /// The members of this successor who were removed from `old`. That is not repeated by itself, or a former owner could empty
    /// the successor. Those who have only quit the old album are left out: their removal also removes their quit line.
    pub fn members_removed_from(&self, old: &Album) -> Vec<UserId> {
        let was_removed = |user: &UserId| {
            let limit = old.graph.user(user).and_then(|number| old.rights.last_limit(&old.graph, number));
            old.role_of(user) == Role::None
                && limit.is_some_and(|limit| old.graph.node(limit.op).removed_facts().is_empty())
        };
        self.roles().into_keys().filter(|user| self.owner() != Some(*user) && was_removed(user)).collect()
    }
}
