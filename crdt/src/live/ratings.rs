//! The live ratings of an album in one sorted index: by file, then by user, then the oldest first. A user has several of one
//! file if two of their devices rated without knowing of each other.

use std::cmp::Ordering;

use crate::graph::{FactPosition, Graph};
use crate::id::BlobHash;
use crate::index::{Index, key_prefix};

#[derive(Debug, Clone, Default)]
pub(crate) struct RatingTable {
    pub(crate) index: Index,
}

impl RatingTable {
    pub(crate) fn of(graph: &Graph, ratings: impl Iterator<Item = FactPosition>) -> Self {
        let slot = |rating| Some((key_prefix(&graph.packed(rating).rated()?.0), rating));
        let mut slots: Vec<_> = ratings.filter_map(slot).collect();
        slots.sort_unstable_by(|a, b| a.0.cmp(&b.0).then_with(|| compare(graph, a.1, b.1)));
        RatingTable { index: Index::from_sorted(slots.into_iter()) }
    }

    pub(crate) fn insert(&mut self, graph: &Graph, file: BlobHash, rating: FactPosition) {
        self.index.insert(key_prefix(&file.0), rating, |other| compare(graph, other, rating));
    }

    pub(crate) fn remove(&mut self, graph: &Graph, file: BlobHash, rating: FactPosition) {
        self.index.remove(key_prefix(&file.0), |other| compare(graph, other, rating));
    }

    pub(crate) fn of_file(&self, graph: &Graph, file: BlobHash) -> impl Iterator<Item = FactPosition> {
        let order = |other| graph.packed(other).rated().cmp(&Some(file)).then(Ordering::Greater);
        let ratings = self.index.range_of_prefix(key_prefix(&file.0), &order);
        ratings.take_while(move |rating| graph.packed(*rating).rated() == Some(file))
    }
}

fn compare(graph: &Graph, rating: FactPosition, other: FactPosition) -> Ordering {
    let place = |fact: FactPosition| (graph.packed(fact).rated(), graph.user_of(fact.op), graph.order(fact));
    place(rating).cmp(&place(other))
}
