//! What an undo has really done, given all that was written since the command that it takes back.

use std::collections::{BTreeMap, BTreeSet};

use crate::album::{Album, FactId};
use crate::graph::FactPosition;
use crate::history::Command;
use crate::id::{BlobHash, UserId};
use crate::note::table::note_keys;
use crate::note::{Field, NoteStanding};

/// The result of an undo.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct UndoOutcome {
    /// Whether it took back notes only, and the album shows the same values as before.
    pub shows_the_same: bool,
    /// The work that it has touched.
    pub later_work: Vec<LaterWork>,
}

/// A fact that the undone command had not seen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LaterWork {
    /// The fact.
    pub id: FactId,
    /// Its author.
    pub user: UserId,
    /// The file that it is about.
    pub file: Option<BlobHash>,
    /// What the undo means for it.
    pub fate: LaterFate,
}

/// What an undo means for later work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LaterFate {
    /// It shows as before.
    Stays,
    /// It had lost against the undone value, and shows now.
    Shows,
    /// It has gone to the trash with its photo.
    Goes,
}

impl Album {
    /// The result of an undo that was just written.
    pub fn undo_outcome(&self, undo: &Command) -> UndoOutcome {
        let graph = &self.graph;
        let removed =
            || undo.ops.iter().flat_map(|op| self.taken_out_by(*op)).filter(|fact| !graph.is_label(*fact));
        let writes_facts = undo.ops.iter().any(|op| graph.node(*op).fact_count > 0);

        let mut shows_the_same = !writes_facts && removed().next().is_some();
        let mut fates = BTreeMap::new();
        for fact in removed() {
            let Some((shown, fate)) = self.shown_in_place_of(fact) else {
                shows_the_same = false;
                continue;
            };
            shows_the_same &= fate == LaterFate::Stays;
            if !graph.sees(fact.op, shown.op) {
                fates.insert(shown, fate);
            }
        }

        let files = removed().filter_map(|fact| Some(graph.packed(fact).image_keys()?.hash));
        let gone_files: BTreeSet<BlobHash> = files.filter(|file| !self.has_file(file)).collect();
        for fact in gone_files.iter().flat_map(|file| self.words_and_stars(*file)) {
            let has_counted =
                graph.packed(fact).rated().is_some() || self.note_standing(fact) == NoteStanding::Counts;
            fates.remove(&fact);
            if has_counted && self.user_of(fact) != undo.user {
                fates.insert(fact, LaterFate::Goes);
            }
        }
        fates.extend(
            self.versions_by_others(&gone_files, undo.user)
                .into_iter()
                .map(|entry| (entry, LaterFate::Stays)),
        );

        let describe = |(fact, fate)| LaterWork {
            id: self.fact_id(fact),
            user: self.user_of(fact),
            file: self.file_of(fact),
            fate,
        };
        UndoOutcome { shows_the_same, later_work: fates.into_iter().map(describe).collect() }
    }

    /// The note that counts in the slot of one that was taken back, and whether its value showed before too.
    fn shown_in_place_of(&self, undone: FactPosition) -> Option<(FactPosition, LaterFate)> {
        let graph = &self.graph;
        let keys = graph
            .packed(undone)
            .note_keys()
            .filter(|keys| !matches!(keys.field, Field::Comment | Field::Source))?;
        let mut slot = self.slot(keys.file, keys.field, keys.key);
        let shown = slot.find(|note| self.note_standing(*note) == NoteStanding::Counts)?;

        let had_won = match keys.field {
            // Putting a tag on wins over taking it off, whatever their order.
            Field::Tag if graph.are_apart(shown.op, undone.op) => keys.value.is_none(),
            _ => graph.order(shown) > graph.order(undone),
        };
        let stays = had_won || note_keys(graph, shown).value == keys.value;
        Some((shown, if stays { LaterFate::Stays } else { LaterFate::Shows }))
    }

    fn versions_by_others(&self, sources: &BTreeSet<BlobHash>, user: UserId) -> Vec<FactPosition> {
        if sources.is_empty() {
            return Vec::new();
        }

        let versions = self.versions_from(BlobHash([0; 32])).filter(|(_, image, author)| {
            *author != user && image.version.as_ref().is_some_and(|version| sources.contains(&version.source))
        });
        versions.filter_map(|(id, ..)| self.find_fact(&id)).collect()
    }
}
