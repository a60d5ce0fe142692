//! Compares the album at two points: which *facts* (an image, a rating …) are live at only one of them.
//!
//! Only the *recent* ops are read, those that one of the points lacks. That is enough while every op has the same verdict at both
//! points as now. But a recent op that takes rights away, or gives them back, can flip the verdict on any older op. Then both albums
//! are built from their ops.

use std::collections::{BTreeMap, BTreeSet};

use super::Point;
use crate::album::{Album, FactId};
use crate::fact::Fact;
use crate::graph::{FactPosition, OpNumber, Past};

/// What turns the live facts of one point into those of another. Both lists are in the total order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Difference {
    /// The facts that are live only at the second point.
    pub added: Vec<FactId>,
    /// The facts that are live only at the first point.
    pub removed: Vec<FactId>,
}

impl Album {
    /// What differs between the [`Album::live_facts`] of two points. Neither needs to be earlier than the other.
    pub fn diff(&self, from: &Point, to: &Point) -> Difference {
        let (past_from, past_to) = (self.past_of(from), self.past_of(to));
        let recent_ops = self.graph.ops_outside(|node| past_from.has(node) && past_to.has(node));

        let (live_from, live_to) = if recent_ops.iter().any(|op| self.may_flip_verdicts(*op)) {
            (self.all_live_at(from), self.all_live_at(to))
        } else {
            (self.touched_live_at(&past_from, &recent_ops), self.touched_live_at(&past_to, &recent_ops))
        };

        Difference {
            added: self.sorted_ids(live_to.difference(&live_from).copied().collect()),
            removed: self.sorted_ids(live_from.difference(&live_to).copied().collect()),
        }
    }

    /// A grant gives rights only to the ops that build on it, and a change of role also concerns those that were made apart from it.
    /// All other member facts concern older ops too.
    fn may_flip_verdicts(&self, op: OpNumber) -> bool {
        self.graph.node(op).member_facts().iter().any(|(_, fact)| match fact {
            Fact::Grant { .. } => false,
            Fact::Role { .. } => self.has_ops_apart_from(op),
            _ => true,
        })
    }

    fn has_ops_apart_from(&self, op: OpNumber) -> bool {
        let past = self.graph.past(None, &[op]);
        let unseen_ops = self.graph.ops_outside(|node| past.has(node));
        unseen_ops.into_iter().any(|other| !self.graph.sees(other, op))
    }

    fn all_live_at(&self, point: &Point) -> BTreeSet<FactPosition> {
        let album = self.replay(point);
        album.live.tree.all().filter_map(|fact| self.find_fact(&album.fact_id(fact))).collect()
    }

    /// Of the facts that the recent ops add or remove, those that are live in `past`.
    fn touched_live_at(&self, past: &Past, recent_ops: &[OpNumber]) -> BTreeSet<FactPosition> {
        // For each of these facts, how many of its removals have not happened yet.
        let mut later_removals: BTreeMap<FactPosition, u32> = BTreeMap::new();
        for op in recent_ops.iter().filter(|op| self.graph.node(**op).valid) {
            for fact in self.graph.facts_of(*op) {
                later_removals.entry(fact).or_default();
            }

            let node = self.graph.node(*op);
            for fact in node.removed_facts() {
                *later_removals.entry(*fact).or_default() += u32::from(!past.has(node));
            }
        }

        later_removals.retain(|fact, later_count| {
            let node = self.graph.node(fact.op);
            let all_removals = self.removal_counts.get(fact).copied().unwrap_or_default();
            node.valid && past.has(node) && all_removals == *later_count
        });
        later_removals.into_keys().collect()
    }
}
