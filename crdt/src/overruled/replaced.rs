//! Finds the edits that have to come back from the trash, because somebody worked on them while they were being replaced.
//!
//! A command that shows a new edit of a photo also removes the earlier edit, unless somebody has rated or described that one. If
//! the two happen apart, the earlier edit is restored afterwards. Nobody meant to give that work up.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use crate::album::{Album, FactId};
use crate::graph::{FactPosition, OpNumber};
use crate::history::{FirstOps, first_op_of};
use crate::id::PublicKey;
use crate::note::Field;
use crate::purge::source_of;

impl Album {
    /// The entries that this device has to restore. Only the device that replaced an edit does so, since each restore adds an entry.
    pub fn missed_edits(&self, device: &PublicKey) -> Vec<FactId> {
        let replacements = self.overruled().into_iter().filter_map(|work| work.replacement);
        let own_replacements = replacements.filter(|replacement| replacement.device == *device);

        let entries: BTreeSet<FactId> = own_replacements.map(|replacement| replacement.entry).collect();
        entries.into_iter().collect()
    }
}

/// The removal of an edit by the command that shows another one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Replacement {
    /// The device that wrote that command.
    device: PublicKey,
    entry: FactId,
}

/// Tells such removals from those that a person asked for.
pub(super) struct Replacements<'a> {
    album: &'a Album,
    /// The first ops of the commands that choose a picture to show. Finding them takes a pass over all facts.
    choosing_commands: OnceCell<BTreeSet<OpNumber>>,
}

impl<'a> Replacements<'a> {
    pub(super) fn new(album: &'a Album) -> Self {
        Replacements { album, choosing_commands: OnceCell::new() }
    }

    /// `removals` are the ops that removed one file, each with its entry. `None` if a person has removed the file or its source on
    /// purpose, or if it is purged.
    pub(super) fn among(&self, removals: &[(OpNumber, FactPosition)]) -> Option<Replacement> {
        let (album, graph) = (self.album, &self.album.graph);

        // All devices must pick the same one, in whatever order they have received the ops.
        let (op, entry) =
            *removals.iter().max_by_key(|(op, entry)| (graph.op_order(*op), graph.order(*entry)))?;
        if !album.has_file(&source_of(graph, entry)?) || album.purges.covers(entry) {
            return None;
        }

        // A removal that the last one has seen belongs to an earlier time in the trash, for example before an undo.
        let mut last_removals =
            removals.iter().filter(|(other, _)| *other == op || graph.are_apart(*other, op));
        if !last_removals.all(|(other, _)| self.is_replacing(*other)) {
            return None;
        }

        let device = graph.intro(op).device;
        Some(Replacement { device, entry: album.fact_id(entry) })
    }

    fn is_replacing(&self, op: OpNumber) -> bool {
        let (album, graph) = (self.album, &self.album.graph);
        let mut first_ops = FirstOps::new();

        let choosing_commands = self.choosing_commands.get_or_init(|| {
            let is_choice = |fact: &FactPosition| {
                graph.packed(*fact).note_keys().is_some_and(|keys| keys.field == Field::Top)
            };
            album
                .all_facts()
                .filter(is_choice)
                .map(|fact| first_op_of(graph, fact.op, &mut first_ops))
                .collect()
        });

        choosing_commands.contains(&first_op_of(graph, op, &mut first_ops)) && !album.is_undo_or_restore(op)
    }
}
