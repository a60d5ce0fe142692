//! Finds who first added an image that was brought back (docs/internals/protocol.md §4).
//!
//! A restore or an undo writes the removed *entry* again, byte for byte. The rights take this *copy* for a fact of
//! whoever wrote it. People are shown the author of its *original*: the oldest removed entry with the same text that
//! the copy's author had received.

use crate::album::{Album, FactId};
use crate::graph::{FactPosition, Graph, hash_prefix};
use crate::id::{HeaderHash, UserId};
use crate::packed::Class;
use crate::shared::SharedSet;

/// How many removed entries with one text are examined, the oldest first. Honest members make the original the oldest;
/// the limit keeps a cheat from making lists slow.
const CANDIDATES_MAX: usize = 8;

/// The entries that valid ops remove, by the first bytes of their text's hash, then by their Lamport clock.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct RemovedEntries(SharedSet<(u64, u64, FactPosition)>);

impl RemovedEntries {
    /// Notes whether a valid op removes this fact. Facts other than images are passed over.
    pub(crate) fn set(&mut self, graph: &Graph, fact: FactPosition, is_removed: bool) {
        if graph.packed(fact).class() != Class::Image {
            return;
        }
        let key = (hash_prefix(&graph.fact_hash(fact).0), graph.node(fact.op).lamport, fact);
        if is_removed {
            self.0.insert(key);
        } else {
            self.0.remove(&key);
        }
    }

    /// The original of an entry; `None` if it is no copy.
    fn original_of(&self, graph: &Graph, entry: FactPosition) -> Option<FactPosition> {
        // All ops of an undo or a restore have a `batch`.
        graph.node(entry.op).batch()?;
        self.first_with_text_of(graph, entry)
    }

    /// The first removed entry that has the same text as this one, and that its author had seen.
    fn first_with_text_of(&self, graph: &Graph, entry: FactPosition) -> Option<FactPosition> {
        let text = graph.fact_hash(entry);
        let first_key = (hash_prefix(&text.0), 0, FactPosition { op: 0, index: 0 });
        let candidates = self.0.starting_at(&first_key).take_while(|key| key.0 == first_key.0);
        let is_original = |other: &FactPosition| {
            graph.fact_hash(*other) == text && graph.node(other.op).valid && graph.sees(entry.op, other.op)
        };
        let originals = candidates.take(CANDIDATES_MAX).map(|key| key.2).filter(is_original);
        originals.min_by_key(|original| graph.order(*original))
    }
}

impl Album {
    /// Who first added the image of this entry, also if another member has brought it back since. `None` if the entry
    /// was not received.
    pub fn added_by(&self, entry: &FactId) -> Option<UserId> {
        self.find_fact(entry).map(|entry| self.first_adder(entry))
    }

    /// Whether an op adds an image again by copying an earlier entry. The time in such a copy is that of the first addition.
    pub fn repeats_entry(&self, op: &HeaderHash) -> bool {
        let graph = &self.graph;
        let Some(entry) = graph.find(op).and_then(|op| graph.facts_of(op).next()) else { return false };
        let Some(file) = graph.packed(entry).image_keys().map(|keys| keys.hash) else { return false };

        let is_original = |other: FactPosition| {
            graph.sees(entry.op, other.op) && graph.fact_hash(other) == graph.fact_hash(entry)
        };
        self.live.images.of_file(graph, &file).into_iter().any(is_original)
            || self.removed_entries.first_with_text_of(graph, entry).is_some()
    }

    pub(crate) fn first_adder(&self, entry: FactPosition) -> UserId {
        if self.graph.label_of(entry).is_some() {
            return self.first_author(entry);
        }
        self.first_author(self.removed_entries.original_of(&self.graph, entry).unwrap_or(entry))
    }
}
