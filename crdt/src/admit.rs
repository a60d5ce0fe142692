//! The checks that an *op*, a member's signed edit, must pass against what its author had received (docs/internals/protocol.md
//! §2, Receipt). The album calls [`missing_parents`] first, and [`check_op`] once none is missing. An op that fails is
//! refused for ever.
//!
//! The *parents* of an op are `prev`, the op that the same *actor* (one device of a user) wrote before, and `deps`, the
//! newest ops of others that the actor had. They, their parents and so on are its *past*. The checks look only at the
//! past, never at what else is here, so every device decides alike. Whether the author had the right role is not
//! decided here, but later by `rights`.

use std::collections::BTreeSet;

use crate::deps::Deps;
use crate::fact::{AcceptRun, Fact, Role};
use crate::fail_if;
use crate::graph::{FactPosition, Graph, OpNumber, Parents};
use crate::header::OpRef;
use crate::id::UserId;
use crate::op::{Op, Refusal};

/// What was found out about an op that may be received.
#[derive(Debug)]
pub(crate) struct CheckedOp {
    pub(crate) parents: Parents,
    /// The role that its author needs. Whether the author had it is judged later (`rights`).
    pub(crate) required_role: Role,
    pub(crate) removed_facts: Box<[FactPosition]>,
}

/// The parents that are not here yet.
pub(crate) fn missing_parents(graph: &Graph, op: &Op) -> Vec<OpRef> {
    let header = &op.header;
    let prev = header.prev.filter(|prev| graph.find(prev).is_none());
    let prev = prev.map(|prev| OpRef { actor: header.actor, seq: header.first - 1, header: prev.short() });
    let deps = header.deps.iter().filter(|dep| graph.resolve(dep).is_none()).copied();
    prev.into_iter().chain(deps).collect()
}

/// Checks an op whose parents are all here. `grants_of` tells which ops have a *grant* for a user: a fact that gives
/// them a role.
pub(crate) fn check_op<'a>(
    graph: &Graph,
    op: &Op,
    owner: Option<UserId>,
    grants_of: impl Fn(&UserId) -> &'a [OpNumber],
) -> Result<CheckedOp, Refusal> {
    let parents = check_parents(graph, op)?;
    let (user, is_root_actor) = author(graph, op, parents.prev);
    check_root_actor(op, is_root_actor)?;
    // Only an actor's first op needs a grant in its past. The later ones have it there through the first.
    let is_named = parents.prev.is_some()
        || op.is_genesis()
        || owner == Some(user)
        || grants_of(&user).iter().any(|grant| parents.past.has(graph.node(*grant)));
    fail_if(!is_named, Refusal::Stranger)?;
    check_accepts(graph, op, &parents)?;
    let (removed_facts, role_to_remove) = check_removes(graph, op, &parents, &user)?;
    let role_to_write = op.facts.iter().map(|text| text.fact.need()).max().unwrap_or(Role::Viewer);
    Ok(CheckedOp { parents, required_role: role_to_write.max(role_to_remove), removed_facts })
}

/// Finds an op's parents, and checks that its numbers follow from theirs: its facts are numbered on from those of
/// `prev`, and its Lamport clock is 1 + the highest of its parents.
fn check_parents(graph: &Graph, op: &Op) -> Result<Parents, Refusal> {
    let header = &op.header;
    let prev = header.prev.and_then(|prev| graph.find(&prev));
    let deps: Deps = header.deps.iter().filter_map(|dep| graph.resolve(dep)).collect();
    let follows =
        |prev| graph.actor_id(prev) == header.actor && graph.node(prev).last_seq() + 1 == header.first;
    fail_if(!prev.is_none_or(follows), Refusal::Prev { first: header.first })?;
    let parent_lamports = prev.iter().chain(&*deps).map(|parent| graph.node(*parent).lamport);
    let (found, expected) = (header.lamport, 1 + parent_lamports.max().unwrap_or(0));
    fail_if(found != expected, Refusal::Lamport { found, expected })?;
    let past = graph.past(prev, &deps);
    Ok(Parents { prev, deps, past })
}

/// The user who wrote an op, and whether its actor is a root actor: one that signs with the user's root key.
fn author(graph: &Graph, op: &Op, prev: Option<OpNumber>) -> (UserId, bool) {
    if let Some(prev) = prev {
        return (graph.author(prev), graph.intro(prev).is_root());
    }
    let intro = op.header.intro.expect("an op without prev has an intro, Header::read checked it");
    (intro.user(), intro.is_root())
}

/// The root key signs revocations of devices and empty ops and nothing else, and only it signs revocations.
fn check_root_actor(op: &Op, is_root_actor: bool) -> Result<(), Refusal> {
    let has_revoke = op.facts.iter().any(|text| matches!(text.fact, Fact::Revoke { .. }));
    let is_allowed = if is_root_actor { op.header.is_empty() || has_revoke } else { !has_revoke };
    if is_allowed { Ok(()) } else { Err(Refusal::RootActor) }
}

/// An *accept* lets ops count that had no effect. It names runs of ops, each by its newest op and a count. All must be
/// in its past.
fn check_accepts(graph: &Graph, op: &Op, parents: &Parents) -> Result<(), Refusal> {
    for text in &op.facts {
        let Fact::Accept { ops: runs, .. } = &text.fact else { continue };
        for run in runs {
            let AcceptRun { actor, seq, header, count } = *run;
            let newest = graph.resolve(&OpRef { actor, seq, header }).map(|op| graph.node(op));
            // If an op is in the past, so are all ops before it along `prev`. So a look at the newest one is enough.
            if !newest.is_some_and(|newest| parents.past.has(newest) && count <= u64::from(newest.depth)) {
                return Err(Refusal::AcceptsUnseen { actor, seq });
            }
        }
    }
    Ok(())
}

/// The facts that the op removes, and the role needed to remove them. The op names facts by *dots*: their actor, and
/// their number among that actor's facts (`seq`). Each dot must name a fact in the past that may be removed.
fn check_removes(
    graph: &Graph,
    op: &Op,
    parents: &Parents,
    user: &UserId,
) -> Result<(Box<[FactPosition]>, Role), Refusal> {
    let mut removed_facts = BTreeSet::new();
    let mut required_role = Role::None;
    for run in &op.header.removes {
        let actor = run.actor;
        // These loops are short: `Header::check` has limited the runs and their sum.
        for seq in run.first..run.first + run.count {
            let (mut found, mut found_member_fact) = (false, false);
            let facts = graph.facts_with_dot(&actor, seq);
            for fact in facts.filter(|fact| parents.past.has(graph.node(fact.op))) {
                let packed = graph.packed(fact);
                // A *member fact* decides who may do what, and is never removed. But it must not spoil the op: an actor
                // that cheats can give one dot to two facts, and could then shield an image for ever behind a member
                // fact.
                if packed.is_member() {
                    found_member_fact = true;
                    continue;
                }
                let is_own = graph.author(fact.op) == *user;
                required_role = required_role.max(packed.remove_need(is_own));
                removed_facts.insert(fact);
                found = true;
            }
            fail_if(!found && found_member_fact, Refusal::RemovesMember { actor, seq })?;
            fail_if(!found, Refusal::RemovesUnseen { actor, seq })?;
        }
    }
    Ok((removed_facts.into_iter().collect(), required_role))
}
