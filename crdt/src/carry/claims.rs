//! Compares what labels claim with the album that the facts came from.
//!
//! Only a device that has both albums can do that. It shows a fact whose claim is false as its writer's own, and does not count such
//! stars.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::format::{Label, Way, source_tag};
use super::view::Origin;
use crate::album::{Album, FactId};
use crate::graph::{FactPosition, OpNumber};
use crate::id::{AlbumId, FactHash};
use crate::packed::Class;

impl Album {
    /// Whether an op after the first `count` that were received says that it brings others' facts from the album `source`.
    pub fn has_claims_after(&self, count: u64, source: AlbumId) -> bool {
        self.claiming_ops(count, source).next().is_some()
    }

    /// The facts that are said to be somebody's in `source`, and that it has not received. This takes a pass over both albums.
    pub fn false_claims(&self, source: &Album) -> Vec<FactId> {
        let facts = || self.claiming_ops(0, source.id()).flat_map(|op| self.graph.facts_of(op));
        let claim_of = |fact: FactPosition| {
            let is_copied = !self.graph.label_of(fact)?.is_inherited();
            let origin = self.origin(fact);
            Some(self.origin_by_file(fact, origin).filter(|_| is_copied).unwrap_or(origin))
        };

        let mut is_true: BTreeMap<Origin, bool> =
            facts().filter_map(claim_of).map(|claim| (claim, false)).collect();
        for fact in source.all_facts() {
            let origin = source.origin_under(fact, source.believed_label(fact));
            for proven in [Some(origin), source.origin_by_file(fact, origin)].into_iter().flatten() {
                is_true.entry(proven).and_modify(|is_true| *is_true = true);
            }
        }

        let is_false =
            |fact: &FactPosition| claim_of(*fact).is_some_and(|claim| is_true.get(&claim) == Some(&false));
        facts().filter(is_false).map(|fact| self.fact_id(fact)).collect()
    }

    /// Sets all facts whose labels this device does not believe. A checkpoint does not save them.
    pub fn set_false_claims(&mut self, ids: &[FactId]) {
        let facts: BTreeSet<FactPosition> = ids.iter().filter_map(|id| self.find_fact(id)).collect();
        self.carried.false_claims = Arc::new(facts);
    }

    /// How many these are.
    pub fn false_claim_count(&self) -> usize {
        self.carried.false_claims.len()
    }

    fn claiming_ops(&self, count: u64, source: AlbumId) -> impl Iterator<Item = OpNumber> + '_ {
        let tag = source_tag(source, self.id());
        let is_successor = self.continues() == Some(source);
        let is_from_source = move |label: &Label| match label.way {
            Way::Copied { from } => from == tag,
            Way::Inherited { .. } => is_successor,
        };

        let labels = self.graph.labels.starting_at(&(count.min(self.received()) as OpNumber));
        let claims =
            labels.filter(move |(op, label)| is_from_source(label) && label.user != self.graph.author(**op));
        claims.map(|(op, _)| *op)
    }

    /// A copied entry has a new time, and perhaps another name. It only claims that its author added the file.
    fn origin_by_file(&self, fact: FactPosition, origin: Origin) -> Option<Origin> {
        let packed = self.graph.packed(fact);
        (packed.class() == Class::Image).then(|| Origin { text: FactHash(packed.file().0), ..origin })
    }
}
