//! The part of an album's self-check that concerns its lookup tables (`live`): images by name, by file and by preview,
//! ratings, notes, chat lines and settings.
//!
//! The album keeps each table sorted while *facts*, its single statements, come and go. Here each table is built from
//! scratch: collect the facts of its kind, then sort them.

use std::collections::BTreeSet;

use super::check_equal;
use crate::album::Album;
use crate::fact::Fact;
use crate::graph::{FactPosition, Graph};
use crate::note::{Field, table};

impl Album {
    /// `live_facts` are the facts that the album consists of now. Each table must hold those of its kind, in its order.
    pub(super) fn check_indices(&self, live_facts: &BTreeSet<FactPosition>) -> Result<(), String> {
        let graph = &self.graph;
        // Each list gets pairs of a sort key and a fact. Chat lines and settings have no key.
        let (mut by_name, mut by_file, mut by_preview) = (Vec::new(), Vec::new(), Vec::new());
        let (mut ratings, mut chat, mut settings) = (Vec::new(), Vec::new(), Vec::new());
        let mut called = Vec::new();
        let is_note = |fact: &FactPosition| {
            graph.packed(*fact).note_keys().is_some() && table::is_honoured(graph, *fact)
        };
        let mut notes: Vec<FactPosition> = live_facts.iter().copied().filter(is_note).collect();
        notes.sort_unstable_by(|note, other| table::compare(graph, *note, *other));
        check_equal("notes", &self.live.notes.index.iter().collect(), &notes)?;
        for &fact in live_facts {
            match graph.read_fact(fact) {
                Fact::Image(image) if !self.purges.covers(fact) => {
                    let new_name = self.live.notes.value(graph, image.hash, Field::Name, &image.name);
                    by_name.push((new_name.map_or(image.name, str::to_owned), fact));
                    by_file.push((image.hash, fact));
                    if let Some(preview) = image.preview {
                        by_preview.push((preview.hash, fact));
                    }
                }
                Fact::Rating { image, .. } => ratings.push(((image, graph.user_of(fact.op)), fact)),
                Fact::Chat { .. } => chat.push(((), fact)),
                Fact::Called(_) => called.push((graph.user_of(fact.op), fact)),
                Fact::Album { .. } => settings.push(((), fact)),
                _ => {}
            }
        }
        let kept = &self.live;
        check_equal("index of names", &kept.images.by_name.iter().collect(), &sorted(graph, by_name))?;
        let by_age = by_file.iter().map(|(_, fact)| ((), *fact)).collect();
        check_equal("index of ages", &kept.images.by_age.iter().collect(), &sorted(graph, by_age))?;
        let recounted = table::NoteTable::of(kept.notes.index.clone());
        check_equal("totals of notes", &kept.notes.totals, &recounted.totals)?;
        check_equal("total of files", &kept.images.by_file.total(), &kept.images.by_file.slots().collect())?;
        check_equal("index of files", &kept.images.by_file.iter().collect(), &sorted(graph, by_file))?;
        check_equal(
            "index of previews",
            &kept.images.by_preview.iter().collect(),
            &sorted(graph, by_preview),
        )?;
        check_equal("ratings", &kept.ratings.index.iter().collect(), &sorted(graph, ratings))?;
        check_equal("chat", &kept.chat, &sorted(graph, chat))?;
        check_equal(
            "names to show",
            &kept.called.values().flatten().copied().collect(),
            &sorted(graph, called),
        )?;
        check_equal("settings", &kept.settings, &sorted(graph, settings))
    }
}

/// Sorts facts by their keys. Those with equal keys follow the order on which all members agree (`Graph::order`).
fn sorted<K: Ord>(graph: &Graph, mut entries: Vec<(K, FactPosition)>) -> Vec<FactPosition> {
    entries.sort_unstable_by(|(key, fact), (other_key, other)| {
        key.cmp(other_key).then_with(|| graph.order(*fact).cmp(&graph.order(*other)))
    });
    entries.into_iter().map(|(_, fact)| fact).collect()
}
