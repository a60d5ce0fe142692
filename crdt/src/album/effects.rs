//! Brings an album's state up to date after `judge` has found ops (signed edits) *valid*, or found them *held*: without
//! effect, since their authors lacked the right. A new op starts as held, so mostly just that one op has *flipped*, to
//! valid.
//!
//! Three things follow from the verdicts:
//! * A fact (an image, a rating …) is *live* if its op is valid and no valid op removes it.
//! * An op is *needed* if it is valid or a valid op builds on it. The last needed op of an author is a *head*.
//! * The members' roles and the album's name.
//!
//! [`Album::apply_effects`] works in two passes. The first updates counters and notes the old state of all that it
//! touches. The second compares old and new, updates the tables, and records a [`Change`] for the caller. So each
//! change is reported once, without the steps in between.

use std::collections::{BTreeMap, BTreeSet};

use super::Album;
use crate::change::Change;
use crate::fact::{Fact, Role};
use crate::graph::{FactPosition, OpNumber, UserNumber};
use crate::name::clean_for_display;
use crate::packed::Class;

/// What the receipt of one op has touched.
#[derive(Default)]
pub(super) struct Effects {
    /// Ops that became valid, and ops that became held.
    pub(super) flipped_ops: Vec<OpNumber>,
    /// Users whose role may have changed.
    pub(super) users: BTreeSet<UserNumber>,
    /// Facts, with whether they were in the digest before.
    facts: BTreeMap<FactPosition, bool>,
    /// Carried facts that were hidden before (`true`), or have become so.
    were_hidden: BTreeMap<FactPosition, bool>,
    /// Ops, with whether they were heads before.
    heads: BTreeMap<OpNumber, bool>,
}

impl Album {
    pub(super) fn apply_effects(&mut self, new_op: OpNumber, mut effects: Effects) {
        // First pass: the counters.
        let flipped_ops = std::mem::take(&mut effects.flipped_ops);
        self.note_old_state_of_facts(&flipped_ops, &mut effects);
        for op in flipped_ops.iter().copied() {
            let is_valid = self.graph.node(op).valid;
            self.held_ops = if is_valid { self.held_ops - 1 } else { self.held_ops + 1 };
            let header = self.graph.node(op).hash;
            self.changes.push(if is_valid { Change::Valid { header } } else { Change::Held { header } });
            // By index, since `count_removal` borrows all of `self`.
            for index in 0..self.graph.node(op).removed_facts().len() {
                let fact = self.graph.node(op).removed_facts()[index];
                self.count_removal(fact, is_valid, &mut effects);
            }
            self.count_needed(op, is_valid, &mut effects);
        }
        effects.were_hidden = self.update_carried(new_op, &flipped_ops);
        for fact in effects.were_hidden.keys() {
            effects.facts.entry(*fact).or_insert(self.is_in_digest(*fact));
        }
        // Second pass: the tables.
        self.apply_heads(&effects);
        let first_change = self.changes.len();
        let may_rename = self.apply_facts(&effects);
        self.graph.facts_of(new_op).for_each(|fact| self.rare_files.receive(&self.graph, fact));
        self.graph.facts_of(new_op).for_each(|fact| self.succession.receive(&self.graph, fact));
        self.late_previews.receive(&self.graph, self.graph.facts_of(new_op));
        self.update_purges(new_op, &effects.facts.keys().copied().collect::<Vec<_>>(), first_change);
        self.apply_roles(&effects);
        if may_rename {
            self.update_name();
        }
    }

    /// Notes which facts of the flipped ops were live before. This must run while `removal_counts` is still as it was.
    fn note_old_state_of_facts(&self, flipped_ops: &[OpNumber], effects: &mut Effects) {
        for op in flipped_ops {
            // The verdict in the graph has flipped already.
            let was_valid = !self.graph.node(*op).valid;
            for fact in self.graph.facts_of(*op) {
                effects.facts.insert(fact, was_valid && !self.removal_counts.contains_key(&fact));
            }
        }
    }

    /// Notes that an op which removes `fact` has become valid, or is no longer.
    fn count_removal(&mut self, fact: FactPosition, is_valid: bool, effects: &mut Effects) {
        let was_live = self.is_in_digest(fact);
        effects.facts.entry(fact).or_insert(was_live);
        let count = self.removal_counts.get_or_default(fact);
        *count = if is_valid { *count + 1 } else { *count - 1 };
        self.removed_entries.set(&self.graph, fact, *count > 0);
        if *count == 0 {
            self.removal_counts.remove(&fact);
        }
    }

    /// Updates which ops are needed, by reference counting: an op has one reason to be needed if it is valid, and one
    /// for each needed op that builds on it directly. `flipped_op` gains a reason if `is_valid`, and else loses one. If
    /// that was its first or its last reason, the same happens to its parents, and so on.
    fn count_needed(&mut self, flipped_op: OpNumber, is_valid: bool, effects: &mut Effects) {
        let step = |count: u32| if is_valid { count + 1 } else { count - 1 };
        let mut to_count = vec![flipped_op];
        while let Some(op) = to_count.pop() {
            let was_head = self.is_head(op);
            let node = self.graph.node_mut(op);
            let was_needed = node.is_needed();
            node.needed_count = step(node.needed_count);
            if was_needed == node.is_needed() {
                continue;
            }
            to_count.extend(node.parents());
            effects.heads.entry(op).or_insert(was_head);
            // The author's previous op gains or loses a needed successor, which decides whether it is a head.
            if let Some(prev) = node.prev {
                let prev_was_head = self.is_head(prev);
                effects.heads.entry(prev).or_insert(prev_was_head);
                let prev_node = self.graph.node_mut(prev);
                prev_node.needed_successors = step(prev_node.needed_successors);
            }
        }
    }

    /// Updates the hash tree of heads, in which each author has a fixed bucket.
    fn apply_heads(&mut self, effects: &Effects) {
        // The newest first: if an author's old head went before the new one came, the tree would free a node and make it again.
        for (op, was_head) in effects.heads.iter().rev() {
            let bucket = self.graph.actors[self.graph.node(*op).actor as usize].bucket;
            match (*was_head, self.is_head(*op)) {
                (false, true) => self.heads.insert(bucket, *op),
                (true, false) => self.heads.remove(bucket, *op),
                _ => {}
            }
        }
    }

    /// Updates the tables of live facts. Returns whether the album's name may have changed.
    fn apply_facts(&mut self, effects: &Effects) -> bool {
        let mut may_rename = self.shown_name.is_empty();
        for (fact, was_in_digest) in &effects.facts {
            let is_in_digest = self.is_in_digest(*fact);
            if *was_in_digest != is_in_digest {
                self.live.set_in_digest(&self.graph, *fact, is_in_digest);
            }

            let is_hidden = self.carried.hidden.contains(fact);
            let was_live = *was_in_digest && !effects.were_hidden.get(fact).copied().unwrap_or(is_hidden);
            let is_live = is_in_digest && !is_hidden;
            if was_live != is_live {
                may_rename |= self.graph.packed(*fact).class() == Class::Album;
                let id = self.fact_id(*fact);
                if is_live {
                    self.live.show(&self.graph, *fact);
                    self.changes.push(Change::Live { id });
                } else {
                    // A purged entry was reported as dead when it was hidden.
                    let was_hidden = self.unhide(*fact);
                    self.live.hide(&self.graph, *fact);
                    self.changes.extend((!was_hidden).then_some(Change::Dead { id }));
                }
            }
        }
        may_rename
    }

    fn apply_roles(&mut self, effects: &Effects) {
        for user in &effects.users {
            let before = self.roles.get(user).copied().unwrap_or(Role::None);
            let after = self.rights.present_role(&self.graph, *user);
            if before != after {
                self.roles.insert(*user, after);
                let user = self.graph.users[*user as usize];
                self.changes.push(Change::Role { user, before, after });
            }
        }
    }

    /// Finds the album's name again, and notes the change if there is one.
    pub(crate) fn update_name(&mut self) {
        let name = self.current_name();
        if name != self.shown_name {
            let before = std::mem::replace(&mut self.shown_name, name.clone());
            if !before.is_empty() {
                self.changes.push(Change::Renamed { before, after: name });
            }
        }
    }

    /// The name that was set last, or else the one from the album's beginning.
    fn current_name(&self) -> String {
        let naming_fact = self.live.settings.last().copied().or(self.genesis_fact());
        match naming_fact.map(|fact| self.graph.read_fact(fact)) {
            Some(Fact::Album { name, .. } | Fact::Genesis { name, .. }) => clean_for_display(&name),
            _ => String::new(),
        }
    }
}
