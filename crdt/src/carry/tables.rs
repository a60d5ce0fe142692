//! Keeps track of which carried facts are *hidden* while ops arrive. A hidden fact counts in the digest, but is dead to all views.
//!
//! 1. A fact is hidden if its first author has withdrawn it, or if it came from the old album's trash.
//! 2. Inherited facts with one origin are *copies* of each other. Taking one out hides each copy that had not seen that.
//! 3. Of the copies that are left, all but the first are hidden.
//!
//! An album without labels pays one look at the first fact of each op.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::format::{Label, Withdrawal};
use crate::album::Album;
use crate::graph::{FactPosition, OpNumber};
use crate::id::UserId;
use crate::index::Index;
use crate::live::{Live, RatingTable};
use crate::shared::{SharedMap, SharedSet};

/// How many copies are weighed against each other, the oldest first. Honest members need one for each device that carried the fact
/// apart from the others. The limit keeps a cheat from making the album slow.
const COPIES_MAX: usize = 16;

#[derive(Debug, Clone, Default)]
pub(crate) struct Carried {
    /// All received inherited facts, by the first bytes of their origins, then in the total order.
    by_origin: Index,
    /// Each carried fact with each received op that takes it out.
    removals: SharedMap<(FactPosition, OpNumber), Removal>,
    /// The facts that each op takes out without removing them.
    withdrawn: SharedMap<OpNumber, Arc<[FactPosition]>>,
    pub(crate) hidden: SharedSet<FactPosition>,
    /// The owner's ops that have nothing but a label. One ends the first carrying.
    pub(super) closings: SharedSet<OpNumber>,
    /// For each user the first op in the total order whose label names them.
    pub(super) first_labels: SharedMap<UserId, OpNumber>,
    /// The facts that their first album does not have. This is one device's finding, so no other table depends on it.
    pub(crate) false_claims: Arc<BTreeSet<FactPosition>>,
}

/// How an op takes a carried fact out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Removal {
    Ordinary,
    Withdrawal,
    /// A removal that had seen the withdrawal in this op, and only repeats it for older programs.
    Confirmation(OpNumber),
}

impl Album {
    /// The facts that an op takes out of the album as people see it: with those that it withdraws, and without those whose
    /// withdrawal it only confirms.
    pub(crate) fn taken_out_by(&self, op: OpNumber) -> impl Iterator<Item = FactPosition> + '_ {
        let is_confirmed = move |fact: &FactPosition| {
            self.carried.removals.get(&(*fact, op)).is_some_and(|removal| self.only_confirms(*removal))
        };
        let removed = self.graph.node(op).removed_facts().iter().copied();
        removed.filter(move |fact| !is_confirmed(fact)).chain(self.withdrawn_by(op))
    }

    /// All that valid ops take out, each with its op, in the order of receipt.
    pub(crate) fn all_removals(&self) -> impl Iterator<Item = (OpNumber, FactPosition)> + '_ {
        let valid_ops = self.graph.numbers().filter(|op| self.graph.node(*op).valid);
        valid_ops.flat_map(|op| self.taken_out_by(op).map(move |fact| (op, fact)))
    }

    /// The valid ops that take a carried fact out in that sense.
    pub(crate) fn takers_of(&self, fact: FactPosition) -> impl Iterator<Item = OpNumber> + '_ {
        let counts =
            |(op, removal): &(OpNumber, Removal)| self.graph.node(*op).valid && !self.only_confirms(*removal);
        self.received_removals(fact).filter(counts).map(|(op, _)| op)
    }

    fn withdrawn_by(&self, op: OpNumber) -> impl Iterator<Item = FactPosition> + '_ {
        self.carried.withdrawn.get(&op).into_iter().flat_map(|facts| facts.iter().copied())
    }

    fn received_removals(&self, fact: FactPosition) -> impl Iterator<Item = (OpNumber, Removal)> + '_ {
        let removals = self.carried.removals.starting_at(&(fact, 0));
        removals.take_while(move |(key, _)| key.0 == fact).map(|(key, removal)| (key.1, *removal))
    }

    fn only_confirms(&self, removal: Removal) -> bool {
        matches!(removal, Removal::Confirmation(withdrawal) if self.graph.node(withdrawal).valid)
    }

    /// The copies of a fact in the total order, with the fact itself.
    pub(super) fn copies_of(&self, fact: FactPosition) -> Vec<FactPosition> {
        if !self.graph.is_inherited(fact) {
            return vec![fact];
        }

        let mut copies = self.first_with_prefix(self.origin(fact).prefix());
        if !copies.contains(&fact) {
            return vec![fact];
        }
        copies.retain(|other| *other == fact || self.origin(*other) == self.origin(fact));
        copies
    }

    fn first_with_prefix(&self, prefix: u64) -> Vec<FactPosition> {
        self.carried.by_origin.range_of_prefix(prefix, &|_| Ordering::Greater).take(COPIES_MAX).collect()
    }

    /// The three rules.
    fn should_hide(&self, fact: FactPosition) -> bool {
        if !self.is_in_digest(fact) {
            return false;
        }

        let copies = self.copies_of(fact);
        let is_left = |copy: &&FactPosition| {
            let mut takers = copies.iter().flat_map(|other| self.takers_of(*other));
            self.is_in_digest(**copy) && takers.all(|taker| self.graph.sees(copy.op, taker))
        };
        copies.iter().find(is_left) != Some(&fact)
    }

    /// To be called when `new_op` is judged and all removals are counted. Returns the facts that have become hidden or are no
    /// longer, each with whether it was hidden before. The caller updates the lookup tables.
    pub(crate) fn update_carried(
        &mut self,
        new_op: OpNumber,
        flipped_ops: &[OpNumber],
    ) -> BTreeMap<FactPosition, bool> {
        self.read_carried(new_op);
        if !self.has_carried_facts() {
            return BTreeMap::new();
        }

        let mut touched = BTreeSet::new();
        for (prefix, fact) in self.inherited_in(new_op) {
            let rivals = self.first_with_prefix(prefix);
            if !rivals.is_empty() {
                touched.extend(rivals.into_iter().chain([fact]));
            }

            let graph = &self.graph;
            self.carried.by_origin.insert(prefix, fact, |other| graph.order(other).cmp(&graph.order(fact)));
        }

        for op in flipped_ops.iter().copied() {
            let added = self.graph.facts_of(op).filter(|_| op != new_op);
            let removed = self.graph.node(op).removed_facts().iter().copied();
            let facts = added.chain(removed).chain(self.withdrawn_by(op));

            let carried = facts.filter(|fact| self.graph.label_of(*fact).is_some());
            touched.extend(carried.flat_map(|fact| self.copies_of(fact)));
        }
        self.settle(touched)
    }

    /// Fills the tables of an album that was read from a checkpoint, whose lookup tables have the hidden facts too.
    pub(crate) fn derive_carried(&mut self) {
        self.graph.numbers().for_each(|op| self.read_carried(op));
        let graph = &self.graph;

        let stars = self.labelled_facts().filter(|fact| graph.packed(*fact).others_stars().is_some());
        self.live.others_stars = RatingTable::of(graph, stars.filter(|fact| self.is_in_digest(*fact)));

        let mut slots: Vec<_> = graph.labels.keys().flat_map(|op| self.inherited_in(*op)).collect();
        slots.sort_unstable_by(|a, b| a.0.cmp(&b.0).then_with(|| graph.order(a.1).cmp(&graph.order(b.1))));

        let rivals = slots.chunk_by(|a, b| a.0 == b.0).filter(|same| same.len() > 1).flatten();
        let taken_out = self.carried.removals.keys().map(|(fact, _)| *fact);
        let touched = rivals.map(|(_, fact)| *fact).chain(taken_out).collect();

        self.carried.by_origin = Index::from_sorted(slots.into_iter());
        for fact in self.settle(touched).into_keys() {
            self.live.hide(&self.graph, fact);
        }
    }

    /// The lookup tables as older programs have them, which is how a checkpoint saves them. They lack the hash tree.
    pub(crate) fn tables_with_hidden(&self) -> Live {
        let mut tables = Live {
            images: self.indices_with_hidden().into_owned(),
            ratings: self.live.ratings.clone(),
            notes: self.live.notes.clone(),
            chat: self.live.chat.clone(),
            called: self.live.called.clone(),
            settings: self.live.settings.clone(),
            ..Live::default()
        };
        self.carried.hidden.iter().for_each(|fact| tables.show(&self.graph, *fact));
        tables
    }

    /// For the self-check: applies the rules to all carried facts at once.
    pub(crate) fn check_carried(&self) -> Result<(), String> {
        let hidden: Vec<_> = self.labelled_facts().filter(|fact| self.should_hide(*fact)).collect();
        if !self.carried.hidden.iter().eq(&hidden) {
            return Err(format!("hidden: found {:?}, expected {hidden:?}", self.carried.hidden));
        }

        let stars = self.labelled_facts().filter(|fact| self.graph.packed(*fact).others_stars().is_some());
        let stars = RatingTable::of(&self.graph, stars.filter(|fact| self.is_live(*fact)));
        match stars.index.iter().eq(self.live.others_stars.index.iter()) {
            true => Ok(()),
            false => Err(format!("others' stars: found {:?}, expected {stars:?}", self.live.others_stars)),
        }
    }

    /// All received facts of ops with labels.
    pub(super) fn labelled_facts(&self) -> impl Iterator<Item = FactPosition> + '_ {
        self.graph.labels.keys().flat_map(|op| self.graph.facts_of(*op))
    }

    fn inherited_in(&self, op: OpNumber) -> Vec<(u64, FactPosition)> {
        let inherited = self.graph.facts_of(op).filter(|fact| self.graph.is_inherited(*fact));
        inherited.map(|fact| (self.origin(fact).prefix(), fact)).collect()
    }

    fn settle(&mut self, facts: BTreeSet<FactPosition>) -> BTreeMap<FactPosition, bool> {
        let mut changed = BTreeMap::new();
        for fact in facts {
            let is_hidden = self.should_hide(fact);
            let has_changed = match is_hidden {
                true => self.carried.hidden.insert(fact),
                false => self.carried.hidden.remove(&fact),
            };
            if has_changed {
                changed.insert(fact, !is_hidden);
            }

            let is_removed = is_hidden || self.removal_counts.contains_key(&fact);
            self.removed_entries.set(&self.graph, fact, is_removed);
        }
        changed
    }

    /// Notes what a received op says about carried facts. That depends only on the op and its past, and on no verdict.
    fn read_carried(&mut self, op: OpNumber) {
        self.read_label(op);
        if !self.has_carried_facts() {
            return;
        }

        let graph = &self.graph;
        let mut withdrawn = self.read_withdrawals(op);
        for fact in graph.node(op).removed_facts().iter().filter(|fact| graph.label_of(**fact).is_some()) {
            let is_seen_withdrawal = |(other, removal): &(OpNumber, Removal)| {
                *removal == Removal::Withdrawal && graph.sees(op, *other)
            };
            let seen = self.received_removals(*fact).filter(is_seen_withdrawal).map(|(other, _)| other);
            let first_seen = seen.min_by_key(|other| graph.op_order(*other));

            self.carried
                .removals
                .insert((*fact, op), first_seen.map_or(Removal::Ordinary, Removal::Confirmation));
            withdrawn.remove(fact);
        }

        for fact in &withdrawn {
            self.carried.removals.insert((*fact, op), Removal::Withdrawal);
        }
        if !withdrawn.is_empty() {
            self.carried.withdrawn.insert(op, withdrawn.into_iter().collect());
        }
    }

    fn read_label(&mut self, op: OpNumber) {
        let graph = &self.graph;
        let first_text = graph.facts_of(op).next().and_then(|fact| graph.packed(fact).reader());
        let Some(label) = first_text.and_then(|mut text| Label::read(&mut text)) else { return };

        // Inherited facts include words, and can hide each other. So only the heir may bring those of others.
        let writer = graph.author(op);
        let is_by_heir = self.owner() == Some(writer) && self.continues().is_some();
        if label.is_inherited() && label.user != writer && !is_by_heir {
            return;
        }

        if is_by_heir && graph.node(op).fact_count == 1 {
            self.carried.closings.insert(op);
        }
        let first = self.carried.first_labels.get(&label.user);
        if first.is_none_or(|first| graph.op_order(op) < graph.op_order(*first)) {
            self.carried.first_labels.insert(label.user, op);
        }
        self.graph.labels.insert(op, label);
    }

    fn read_withdrawals(&self, op: OpNumber) -> BTreeSet<FactPosition> {
        let graph = &self.graph;
        if let Some(label) = graph.labels.get(&op) {
            let trash = graph.facts_of(op).filter(|fact| label.is_of_trash() && graph.is_inherited(*fact));
            return trash.collect();
        }

        let mut withdrawn = BTreeSet::new();
        let withdrawals =
            graph.facts_of(op).filter_map(|fact| Withdrawal::read(&mut graph.packed(fact).reader()?));
        for withdrawal in withdrawals {
            let Some(named) = graph.find(&withdrawal.op).filter(|named| graph.sees(op, *named)) else {
                continue;
            };
            let is_own = |fact: &FactPosition| {
                fact.index < graph.node(named).fact_count
                    && graph.label_of(*fact).is_some_and(|label| label.user == graph.author(op))
            };

            let facts = withdrawal.indices.into_iter().map(|index| FactPosition { op: named, index });
            withdrawn.extend(facts.filter(is_own));
        }
        withdrawn
    }
}
