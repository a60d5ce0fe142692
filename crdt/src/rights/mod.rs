//! Who may do what in an album (docs/internals/protocol.md §3). This file keeps the statements that decide it, the *member facts*:
//!
//! * A *grant* ([`Fact::Grant`]) gives a user a role.
//! * A *limit* ([`Fact::Role`]) gives a role too, and takes away any higher one.
//! * An *accept* lifts limits from the ops (signed edits) that it names.
//! * A *revocation* ends one device of a user.
//!
//! The first three are *in force* while their op is valid and by the owner or a curator; the album tells so by
//! [`Rights::set_in_force`]. A revocation counts from when it is received.
//!
//! The rules that judge an op by these facts are in `roles` and `revocations`. `explain` finds the reasons that people
//! are shown, and `as_known` tells how an op was judged at an earlier time.

mod as_known;
mod explain;
mod revocations;
mod roles;

use std::collections::{BTreeMap, BTreeSet};

use crate::fact::{AcceptRun, Fact, Role};
use crate::graph::{ActorNumber, FactPosition, Graph, OpNumber, UserNumber};
use crate::header::OpRef;
use crate::id::{PublicKey, UserId};

/// The member facts in force.
#[derive(Debug, Clone, Default)]
pub(crate) struct Rights {
    pub(crate) owner: Option<UserNumber>,
    /// By the user's number.
    members: Vec<Member>,
    /// Accepted runs, by the actor whose ops they are.
    accepted: BTreeMap<ActorNumber, BTreeSet<AcceptedRun>>,
    /// By the user whom they name, the grants and limits that may once have been in force.
    stated: BTreeMap<UserId, Vec<RoleFact>>,
}

/// The facts in force about one user, and the user's ops.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Member {
    facts: BTreeSet<RoleFact>,
    /// Revoked devices, each with the op that revoked it.
    revokes: Vec<(PublicKey, OpNumber)>,
    pub(crate) ops: Vec<OpNumber>,
}

/// A grant or a limit in force.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct RoleFact {
    op: OpNumber,
    /// Its index among the op's facts.
    index: u16,
    role: Role,
    /// Whether it is a limit. A limit is a grant of its role too.
    is_limit: bool,
    by_owner: bool,
}

impl RoleFact {
    fn position(&self) -> FactPosition {
        FactPosition { op: self.op, index: self.index }
    }
}

/// Consecutive ops of one actor (a user's device) that an accept in force names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct AcceptedRun {
    /// The op of the accept.
    op: OpNumber,
    /// The last op of the run.
    newest: OpNumber,
    /// Where the run begins: the number of its oldest op among the actor's ops, from 1.
    lowest_depth: u32,
    by_owner: bool,
}

/// As what an author wrote an op. It decides in which order ops are judged. A plain member may be a viewer, a
/// contributor or nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    Member,
    Curator,
    Owner,
}

/// The users whom a change of the facts in force concerns.
#[derive(Debug, Default)]
pub(crate) struct AffectedUsers {
    /// Users whose ops must be judged again.
    pub(crate) to_judge: BTreeSet<UserNumber>,
    /// Users whose present role may differ.
    pub(crate) role_changes: BTreeSet<UserNumber>,
}

impl Rights {
    /// Puts the member facts of `op` in force, or takes them out of force. `is_new` says that `op` has just arrived, so
    /// that no other op builds on it yet.
    pub(crate) fn set_in_force(
        &mut self,
        graph: &mut Graph,
        op: OpNumber,
        is_in_force: bool,
        is_new: bool,
    ) -> AffectedUsers {
        let mut affected = AffectedUsers::default();
        let by_owner = self.owner == Some(graph.user_of(op));
        let member_facts = graph.node(op).shared_member_facts();
        for (index, fact) in &*member_facts {
            match fact {
                Fact::Grant { user, role, .. } | Fact::Role { user, role, .. } => {
                    let user = graph.intern_user(user);
                    if self.owner == Some(user) {
                        continue; // The owner is owner, whatever anybody says.
                    }
                    let is_limit = matches!(fact, Fact::Role { .. });
                    let role_fact = RoleFact { op, index: *index, role: *role, is_limit, by_owner };
                    set_contained(&mut self.member(user).facts, role_fact, is_in_force);
                    affected.role_changes.insert(user);
                    // A grant gives rights only to ops that build on it, so a new one changes no verdict.
                    if is_limit || !is_new {
                        affected.to_judge.insert(user);
                    }
                }
                Fact::Accept { ops: runs, .. } => {
                    for run in runs.iter().filter_map(|run| find_accepted_run(graph, run, op, by_owner)) {
                        let runs_of_actor = self.accepted.entry(graph.node(run.newest).actor).or_default();
                        set_contained(runs_of_actor, run, is_in_force);
                        affected.to_judge.insert(graph.user_of(run.newest));
                    }
                }
                _ => {}
            }
        }
        affected
    }

    /// Puts the member facts of `op` in force, for callers that judge no other op again.
    pub(crate) fn put_in_force(&mut self, graph: &mut Graph, op: OpNumber) {
        let (is_in_force, is_new) = (true, false);
        self.set_in_force(graph, op, is_in_force, is_new);
    }

    /// The rights that follow from these ops and from all revocations, as if no other op had member facts.
    pub(crate) fn judge_only(&self, graph: &mut Graph, ops: &[OpNumber]) -> Rights {
        let mut rights = Rights { owner: self.owner, ..Rights::default() };
        for (user, member) in (0..).zip(&self.members) {
            rights.member(user).revokes.clone_from(&member.revokes);
        }

        // The curators' ops are judged by the owner's, so those come first.
        for stage in [Standing::Owner, Standing::Curator] {
            for &op in ops {
                if rights.standing(graph, op) == stage && rights.is_valid(graph, op, stage) {
                    rights.put_in_force(graph, op);
                }
            }
        }
        rights
    }

    /// The entry of a user, which is made if there is none.
    pub(crate) fn member(&mut self, user: UserNumber) -> &mut Member {
        let user = user as usize;
        if self.members.len() <= user {
            self.members.resize_with(user + 1, Member::default);
        }
        &mut self.members[user]
    }

    pub(crate) fn ops_of(&self, user: UserNumber) -> &[OpNumber] {
        self.members.get(user as usize).map_or(&[], |member| &member.ops)
    }

    /// Users with a grant or a limit in force.
    pub(crate) fn named_users(&self) -> impl Iterator<Item = UserNumber> + '_ {
        let named_members = (0..).zip(&self.members).filter(|(_, member)| !member.facts.is_empty());
        named_members.map(|(user, _)| user)
    }

    /// The grants and limits in force about a user, in the order of receipt.
    fn facts_about(&self, user: UserNumber) -> impl DoubleEndedIterator<Item = &RoleFact> {
        self.members.get(user as usize).map(|member| member.facts.iter()).unwrap_or_default()
    }

    /// The accepts in force that name `op`.
    fn accepts_of<'a>(
        &'a self,
        graph: &'a Graph,
        op: OpNumber,
    ) -> impl Iterator<Item = &'a AcceptedRun> + 'a {
        let node = graph.node(op);
        let runs = self.accepted.get(&node.actor).into_iter().flatten();
        runs.filter(move |run| run.lowest_depth <= node.depth && graph.is_on_chain(run.newest, op))
    }

    /// For tests: whether both have the same facts in force. A user or an actor without any counts as absent.
    pub(crate) fn has_same_facts(&self, other: &Rights) -> bool {
        let member = |rights: &Rights, user: usize| rights.members.get(user).cloned().unwrap_or_default();
        let user_count = self.members.len().max(other.members.len());
        let accepted = |rights: &Rights| {
            let filled = rights.accepted.clone().into_iter().filter(|(_, runs)| !runs.is_empty());
            filled.collect::<Vec<_>>()
        };
        self.owner == other.owner
            && (0..user_count).all(|user| member(self, user) == member(other, user))
            && accepted(self) == accepted(other)
    }
}

/// Looks up in the graph the ops that the accept in `op` names by `run`.
fn find_accepted_run(graph: &Graph, run: &AcceptRun, op: OpNumber, by_owner: bool) -> Option<AcceptedRun> {
    let newest = graph.resolve(&OpRef { actor: run.actor, seq: run.seq, header: run.header })?;
    let lowest_depth = (graph.node(newest).depth + 1).saturating_sub(run.count as u32);
    Some(AcceptedRun { op, newest, lowest_depth, by_owner })
}

/// Adds an item to a set, or removes it.
fn set_contained<T: Ord>(set: &mut BTreeSet<T>, item: T, is_contained: bool) {
    if is_contained {
        set.insert(item);
    } else {
        set.remove(&item);
    }
}
