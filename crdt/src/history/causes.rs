//! Says which commands of a history build on which, so that the history can be drawn as a graph.
//!
//! The parents in an op's header do not serve for that. They may be lines of chat or empty ops, which a history leaves out, and a
//! list may have only some of the commands. So the parents are found among the listed commands, by what each author had seen.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use super::{Command, FirstOps, first_op_of};
use crate::album::Album;
use crate::graph::{BranchNumber, OpNumber};
use crate::id::{ActorId, HeaderHash};

/// Where a command stands in the causal history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Causes {
    /// The newest of the listed commands that its author had seen, as positions in the list. None of them has seen another one.
    pub parents: Vec<usize>,
    /// The seqs that it takes. With its actor, each is a dot.
    pub seqs: RangeInclusive<u64>,
    /// The dots of the facts that it removes.
    pub removes: Vec<(ActorId, u64)>,
    /// Its vector clock: the last seq of each actor that its author had seen, and its own last seq.
    pub clock: BTreeMap<ActorId, u64>,
}

impl Album {
    /// The causes of each of these commands. They must be in the order of [`Album::history`], but any may be left out.
    pub fn causes_of(&self, commands: &[Command]) -> Vec<Causes> {
        let first_ops: Vec<OpNumber> = commands.iter().map(|command| command.ops[0]).collect();

        let mut positions_by_branch: BTreeMap<BranchNumber, Vec<usize>> = BTreeMap::new();
        for (position, op) in first_ops.iter().enumerate() {
            positions_by_branch.entry(self.graph.node(*op).branch).or_default().push(position);
        }

        let causes = commands.iter().map(|command| {
            let first_op = command.ops[0];
            let last_op = command.ops[command.ops.len() - 1];
            let last_seq = self.graph.node(last_op).last_seq();

            let mut clock = self.graph.last_seqs_seen_by(first_op);
            clock.insert(command.actor, last_seq);

            let removed = command.ops.iter().flat_map(|op| self.graph.node(*op).removed_facts());
            Causes {
                parents: self.parents_among(first_op, &first_ops, &positions_by_branch),
                seqs: self.graph.node(first_op).first..=last_seq,
                removes: removed.map(|fact| (self.graph.actor_id(fact.op), self.graph.seq(*fact))).collect(),
                clock,
            }
        });
        causes.collect()
    }

    /// The ids of the newest commands of the whole history that a command's author had seen. None of them has seen another one.
    pub fn parents_of(&self, command: &Command) -> Vec<HeaderHash> {
        let mut first_ops = FirstOps::new();
        let mut parents: Vec<OpNumber> = Vec::new();

        // The last received comes first, so a parent is found before all that it has seen.
        let mut to_visit: BTreeSet<OpNumber> = self.graph.node(command.ops[0]).parents().collect();
        while let Some(op) = to_visit.pop_last() {
            if parents.iter().any(|parent| self.graph.sees(*parent, op)) {
                continue;
            }

            let is_listed = first_op_of(&self.graph, op, &mut first_ops) == op
                && (self.mark(op, &mut first_ops).is_some()
                    || self.rest_of_command(op).iter().any(|op| self.changes_more_than_chat(*op)));
            if is_listed {
                parents.push(op);
            } else {
                to_visit.extend(self.graph.node(op).parents());
            }
        }

        parents.sort_unstable_by_key(|op| std::cmp::Reverse(self.graph.op_order(*op)));
        parents.into_iter().map(|op| self.graph.node(op).hash).collect()
    }

    fn parents_among(
        &self,
        op: OpNumber,
        listed: &[OpNumber],
        positions_by_branch: &BTreeMap<BranchNumber, Vec<usize>>,
    ) -> Vec<usize> {
        // Whoever has seen an op has seen all older ones of its branch, so a binary search finds the newest.
        let newest_seen = positions_by_branch.values().filter_map(|positions| {
            let unseen_count = positions.partition_point(|position| !self.graph.sees(op, listed[*position]));
            positions.get(unseen_count).copied()
        });
        let mut candidates: Vec<usize> = newest_seen.collect();
        candidates.sort_unstable();

        // A candidate that a newer parent has seen is reached through that parent.
        let mut parents: Vec<usize> = Vec::new();
        for candidate in candidates {
            if !parents.iter().any(|parent| self.graph.sees(listed[*parent], listed[candidate])) {
                parents.push(candidate);
            }
        }
        parents
    }
}
