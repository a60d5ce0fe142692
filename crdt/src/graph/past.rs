//! Answers whether the author of one op (a signed edit) had received another one: whether the op *sees* it, or has it
//! in its *past*. Rights and removals depend on this question, so it is answered without a walk through the graph.
//!
//! An op's *parents* are `prev`, the op that its author wrote before, and `deps`, the newest ops of others that the
//! author had. A *branch* is an unbroken chain of ops along `prev`; an author has one, unless their database was copied
//! and both copies wrote on. The *depth* of an op is its number along `prev`, from 1. Who has seen an op has seen all
//! before it on its branch. So a past is one depth for each branch, a [`Clock`]:
//!
//! ```text
//! branch a:  a1 <- a2 <- a3         past of b2: {a: 2}
//!                  ^                b2 sees a1 and a2 by its clock, b1 by its depth, and not a3.
//! branch b:  b1 <- b2
//! ```
//!
//! A clock need not have the op's own branch. So ops that follow each other without new deps share one clock.

use std::collections::BTreeMap;

use super::node::Node;
use super::{BranchPosition, Graph, OpNumber};
use crate::clock::Clock;
use crate::deps::Deps;
use crate::id::ActorId;

/// The parents of an op that is being received, and the past that follows from them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Parents {
    pub(crate) prev: Option<OpNumber>,
    pub(crate) deps: Deps,
    pub(crate) past: Past,
}

/// The past of an op that is not in the graph yet, so that its own branch is still unknown.
#[derive(Debug, Clone, Default)]
pub(crate) struct Past {
    pub(super) clock: Clock,
    /// The op's `prev`, whose branch may be missing in the clock.
    prev: Option<BranchPosition>,
}

impl Past {
    pub(crate) fn has(&self, node: &Node) -> bool {
        self.prev.is_some_and(|prev| prev.branch == node.branch && node.depth <= prev.depth)
            || self.clock.get(node.branch) >= node.depth
    }

    /// Adds an op and its past.
    pub(crate) fn add(&mut self, node: &Node) {
        self.clock.merge(&node.past);
        self.clock.raise(node.branch, node.depth);
    }
}

impl Graph {
    /// Whether `earlier` is in the past of `later`. An op is not in its own past.
    pub(crate) fn sees(&self, later: OpNumber, earlier: OpNumber) -> bool {
        let (later, earlier) = (self.node(later), self.node(earlier));
        later.branch == earlier.branch && later.depth > earlier.depth
            || later.past.get(earlier.branch) >= earlier.depth
    }

    /// The past of an op as a version vector: for each actor the last seq that the op sees.
    pub(crate) fn last_seqs_seen_by(&self, op: OpNumber) -> BTreeMap<ActorId, u64> {
        let mut last_seqs = BTreeMap::new();
        for actor in &self.actors {
            // Without a fork, the seen ops of an actor are its first ones, and a binary search finds the last of them.
            let seen_ops = match actor.branches.len() {
                1 => &actor.ops[..actor.ops.partition_point(|earlier| self.sees(op, *earlier))],
                _ => &actor.ops[..],
            };
            if let Some(last) = seen_ops.iter().rfind(|earlier| self.sees(op, **earlier)) {
                last_seqs.insert(actor.id, self.node(*last).last_seq());
            }
        }
        last_seqs
    }

    /// The past of an op with these parents: their pasts merged, and the parents themselves.
    pub(crate) fn past(&self, prev: Option<OpNumber>, deps: &[OpNumber]) -> Past {
        let (mut clock, deps_to_merge) = match (prev, deps) {
            // Mostly the first dep has seen `prev`. Then its past contains that of `prev`, which saves one merge.
            (Some(prev), [first_dep, other_deps @ ..]) if self.sees(*first_dep, prev) => {
                let first_dep = self.node(*first_dep);
                let mut clock = first_dep.past.clone();
                clock.raise(first_dep.branch, first_dep.depth);
                (clock, other_deps)
            }
            (Some(prev), _) => (self.node(prev).past.clone(), deps),
            (None, _) => (Clock::default(), deps),
        };
        for dep in deps_to_merge {
            let dep = self.node(*dep);
            clock.merge(&dep.past);
            clock.raise(dep.branch, dep.depth);
        }
        Past { clock, prev: prev.map(|prev| self.position(prev)) }
    }

    /// The ops that a past lacks. The time grows with their number, and not with that of the others.
    pub(crate) fn ops_outside(&self, is_in_past: impl Fn(&Node) -> bool) -> Vec<OpNumber> {
        let mut ops = Vec::new();
        for (number, branch) in (0..).zip(&self.branches) {
            let backwards = std::iter::successors(Some(branch.tip), |op| self.node(*op).prev);
            ops.extend(
                backwards.take_while(|op| self.node(*op).branch == number && !is_in_past(self.node(*op))),
            );
        }
        ops
    }

    /// The op that follows this one along `prev`, on its branch.
    pub(crate) fn next_on_branch(&self, op: OpNumber) -> Option<OpNumber> {
        let node = self.node(op);
        let ops = &self.actors[node.actor as usize].ops;
        let later_ops = &ops[ops.partition_point(|other| self.node(*other).first <= node.first)..];
        later_ops.iter().copied().find(|later| self.node(*later).branch == node.branch)
    }

    pub(super) fn position(&self, op: OpNumber) -> BranchPosition {
        let node = self.node(op);
        BranchPosition { branch: node.branch, depth: node.depth }
    }

    /// Whether `earlier` is `later` or before it along `prev`.
    pub(crate) fn is_on_chain(&self, later: OpNumber, earlier: OpNumber) -> bool {
        let (later, earlier) = (self.node(later), self.node(earlier));
        // Goes from each branch to the op at which it forked off, until it is on the branch of `earlier`.
        let mut position = BranchPosition { branch: later.branch, depth: later.depth };
        while position.branch != earlier.branch {
            match self.branches[position.branch as usize].origin {
                Some(origin) if origin.depth >= earlier.depth => position = origin,
                _ => return false,
            }
        }
        position.depth >= earlier.depth
    }
}
