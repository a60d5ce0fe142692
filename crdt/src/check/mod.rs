//! An album's self-check, which tests, the fuzzer and the simulation call.
//!
//! An album is built from *ops*, the signed edits of its members. Each op adds *facts* (an image, a rating …) and may
//! remove earlier ones. The album updates its state step by step as ops arrive, which is fast but easy to get wrong.
//! [`Album::check_invariants`] computes the same state the slow and simple way, from all ops at once, and compares the
//! two.
//!
//! Two further checks stand beside it: `same` compares two albums, and `texts` checks that no op was changed in memory.

mod indices;
mod same;
mod texts;
mod verdicts;

use std::collections::BTreeSet;

use crate::album::Album;
use crate::graph::{FactPosition, OpNumber};
use verdicts::judge_all_ops;

impl Album {
    /// Computes the album's state from all its ops, in O(n log n), and compares it with the state that the album keeps.
    /// The error names the first thing that differs.
    pub fn check_invariants(&self) -> Result<(), String> {
        // Each later step builds on the ops that this one finds *valid*: their authors had the right to write them.
        let judged = judge_all_ops(self);
        self.check_verdicts(&judged)?;
        let valid_ops = judged.valid_ops();
        check_equal("held ops", &self.held_count(), &(self.graph.len() - valid_ops.len()))?;
        // The texts of older ops were checked when each of them was the newest.
        if let Some(newest_op) = self.graph.numbers().next_back() {
            self.check_text(newest_op)?;
        }
        let needed_ops = self.check_needed_ops(&valid_ops)?;
        self.check_heads(&needed_ops)?;
        let mut live_facts = self.check_live_facts(&valid_ops)?;
        self.check_carried()?;
        live_facts.retain(|fact| !self.carried.hidden.contains(fact));
        self.check_purges()?;
        self.check_indices(&live_facts)?;
        self.check_roles(&judged)
    }

    /// An op is *needed* if it is valid, or if a valid op builds on it, directly or through others. Returns these ops.
    fn check_needed_ops(&self, valid_ops: &[OpNumber]) -> Result<BTreeSet<OpNumber>, String> {
        let mut needed = BTreeSet::new();
        let mut to_visit = valid_ops.to_vec();
        while let Some(op) = to_visit.pop() {
            if needed.insert(op) {
                to_visit.extend(self.graph.node(op).parents());
            }
        }
        let kept: BTreeSet<OpNumber> =
            self.graph.numbers().filter(|op| self.graph.node(*op).is_needed()).collect();
        check_equal("needed ops", &kept, &needed)?;
        Ok(needed)
    }

    /// The *heads* are the last needed ops of each author: those that no needed op names as its author's previous op.
    fn check_heads(&self, needed_ops: &BTreeSet<OpNumber>) -> Result<(), String> {
        let followed: BTreeSet<OpNumber> =
            needed_ops.iter().filter_map(|op| self.graph.node(*op).prev).collect();
        let heads: BTreeSet<OpNumber> = needed_ops.difference(&followed).copied().collect();
        check_equal("heads", &self.heads.all().collect(), &heads)
    }

    /// A fact is *live* if a valid op added it and no valid op removes it. Returns these facts.
    fn check_live_facts(&self, valid_ops: &[OpNumber]) -> Result<BTreeSet<FactPosition>, String> {
        let removed = valid_ops.iter().flat_map(|op| self.graph.node(*op).removed_facts());
        let removed: BTreeSet<FactPosition> = removed.copied().collect();
        let added = valid_ops.iter().flat_map(|op| self.graph.facts_of(*op));
        let live: BTreeSet<FactPosition> = added.filter(|fact| !removed.contains(fact)).collect();
        check_equal("live facts", &self.live.all(), &live)?;
        Ok(live)
    }
}

/// Fails with a message that begins with `name` unless the album has what was `expected`.
fn check_equal<T: PartialEq + std::fmt::Debug>(name: &str, found: &T, expected: &T) -> Result<(), String> {
    if found == expected { Ok(()) } else { Err(format!("{name}: found {found:?}, expected {expected:?}")) }
}
