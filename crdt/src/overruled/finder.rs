//! The rule that says whether one fact is overruled.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use super::imported::Imports;
use super::replaced::Replacements;
use super::{Cause, Overruled};
use crate::album::Album;
use crate::fact::Fact;
use crate::graph::{FactPosition, OpNumber};
use crate::id::BlobHash;
use crate::note::people::{FORGOTTEN, NO};
use crate::note::table::{THE_ALBUM, note_keys};
use crate::note::{Field, NoteStanding, RIVALS_MAX};
use crate::packed::Class;
use crate::purge::source_of;

/// How many ratings of a file are read for one of them. The limit keeps a cheat from making that slow.
const RATINGS_MAX: usize = 1024;

/// Examines facts. The tables that take a pass over the ops are made when a fact first needs them.
pub(super) struct Finder<'a> {
    album: &'a Album,
    imports: Imports<'a>,
    replacements: Replacements<'a>,
    /// For each file, the valid ops that removed an entry of it, with that entry.
    removals: OnceCell<BTreeMap<BlobHash, Vec<(OpNumber, FactPosition)>>>,
    /// The files that have an entry on hold.
    held_files: OnceCell<BTreeSet<BlobHash>>,
}

impl<'a> Finder<'a> {
    pub(super) fn new(album: &'a Album) -> Self {
        Finder {
            album,
            imports: Imports::new(album),
            replacements: Replacements::new(album),
            removals: OnceCell::new(),
            held_files: OnceCell::new(),
        }
    }

    pub(super) fn examine(&mut self, fact: FactPosition) -> Option<Overruled> {
        let album = self.album;
        if !self.imports.is_work_of_person(fact) {
            return None;
        }
        if !album.graph.node(fact.op).valid {
            return self.is_missed(fact).then(|| self.describe(fact, album.file_of(fact), Cause::Held, None));
        }

        // It gets no file, since a forgotten name must not show at a photo.
        if let Some(ending) = self.end_of_person(fact) {
            return Some(self.describe(fact, None, Cause::Lost, Some(ending.op)));
        }

        if let Some(removal) = self.end_of_chapter(fact) {
            let photo = Some(note_keys(&album.graph, fact).file).filter(|file| *file != THE_ALBUM);
            return Some(self.describe(fact, photo, Cause::Lost, Some(removal.op)));
        }

        let needed_files = self.needed_files(fact)?;
        let winner = self.winner_over(fact);
        let Some(file) = needed_files.into_iter().flatten().find(|file| !album.has_file(file)) else {
            return Some(self.describe(fact, album.file_of(fact), Cause::Lost, Some(winner?.op)));
        };

        let removals = self.removals_of(&file);
        if removals.is_empty() {
            return self.is_on_hold(&file).then(|| self.describe_without(fact, file, Cause::Held, None));
        }

        // Whoever removes a photo gives up the work on it that they have seen.
        let has_seen = |removal: OpNumber, op: OpNumber| removal == op || album.graph.sees(removal, op);
        if removals.iter().any(|removal| has_seen(*removal, fact.op)) || self.shows_on_source(fact) {
            return None;
        }
        let removal = removals.into_iter().find(|removal| album.graph.are_apart(*removal, fact.op))?;

        let entries = self.removed_entries(&file);
        let replacement = self.replacements.among(&entries[entries.len().saturating_sub(RIVALS_MAX)..]);
        Some(Overruled { replacement, ..self.describe_without(fact, file, Cause::Removed, Some(removal)) })
    }

    /// A held op that has no facts, and would remove something.
    pub(super) fn held_removal(&mut self, op: OpNumber) -> Option<Overruled> {
        let album = self.album;
        let node = album.graph.node(op);
        let is_missed = !node.valid
            && node.fact_count == 0
            && node.removed_facts().iter().any(|fact| album.is_live(*fact));

        is_missed.then(|| self.describe(FactPosition { op, index: 0 }, None, Cause::Held, None))
    }

    /// Whether the album would differ if this held fact counted.
    fn is_missed(&self, fact: FactPosition) -> bool {
        let album = self.album;
        match album.graph.read_fact(fact) {
            Fact::Preview { .. } | Fact::Called(_) => false,
            Fact::Image(image) => !album.has_file(&image.hash),
            Fact::Rating { image, stars, .. } => {
                !album.ratings(&image).any(|rating| rating == (album.user_of(fact), stars))
            }
            Fact::Note(note) => {
                let shown = album.slot_of(fact).next().and_then(|other| note_keys(&album.graph, other).value);
                shown != note.value.as_deref()
            }
            _ => true,
        }
    }

    /// For a note about a person: the note, made apart, by which they were forgotten, or merged into somebody whose name counts.
    fn end_of_person(&self, fact: FactPosition) -> Option<FactPosition> {
        let (album, graph) = (self.album, &self.album.graph);
        let keys = graph.packed(fact).note_keys()?;
        let made_apart = |field| {
            let other = album
                .slot(THE_ALBUM, field, keys.key)
                .next()
                .filter(|other| graph.are_apart(other.op, fact.op))?;
            Some((other, note_keys(graph, other).value?))
        };
        let forgetting = || made_apart(Field::Listed).filter(|(_, value)| *value == FORGOTTEN);

        let (ending, _) = match (keys.field, keys.value) {
            (Field::Person, Some(NO)) | (Field::Listed, Some(FORGOTTEN)) => None,
            (Field::Person | Field::Same, _) => forgetting(),
            (Field::Alias | Field::Listed, Some(_)) => forgetting().or_else(|| made_apart(Field::Same)),
            _ => None,
        }?;
        (album.slot_of(fact).next() == Some(fact)).then_some(ending)
    }

    /// For the text of a chapter, or a photo's place in one: the note, made apart, by which that chapter was removed.
    fn end_of_chapter(&self, fact: FactPosition) -> Option<FactPosition> {
        let (album, graph) = (self.album, &self.album.graph);
        let keys = graph.packed(fact).note_keys()?;
        let id = match keys.field {
            Field::Intro => keys.value.and(Some(keys.key)),
            Field::Position => crate::order::chapter_named_by(keys.value?),
            _ => None,
        }?;

        let title = album.slot(THE_ALBUM, Field::Chapter, id).next()?;
        let is_removed_apart = note_keys(graph, title).value.is_none() && graph.are_apart(title.op, fact.op);
        (is_removed_apart && album.slot_of(fact).next() == Some(fact)).then_some(title)
    }

    /// The files that must be in the album for a fact to show. `None` if it cannot be overruled, or somebody has knowingly ended it.
    fn needed_files(&self, fact: FactPosition) -> Option<[Option<BlobHash>; 2]> {
        let album = self.album;
        let files = match album.graph.packed(fact).class() {
            Class::Image => [Some(source_of(&album.graph, fact)?), None],
            Class::Rating | Class::Album => [album.file_of(fact), None],
            Class::Note if matches!(album.note_standing(fact), NoteStanding::Counts | NoteStanding::Lost) => {
                let keys = note_keys(&album.graph, fact);
                let chosen = keys.value.filter(|_| matches!(keys.field, Field::Top | Field::Cover));
                [album.file_of(fact), chosen.and_then(BlobHash::from_hex)]
            }
            _ => return None,
        };
        album.is_live(fact).then_some(files)
    }

    /// The fact that counts in the place of this one, if it says something else.
    fn winner_over(&self, fact: FactPosition) -> Option<FactPosition> {
        let (album, graph) = (self.album, &self.album.graph);
        match graph.read_fact(fact) {
            Fact::Note(note) if album.note_standing(fact) == NoteStanding::Lost => {
                let value_of = |other| note_keys(graph, other).value;
                let mut slot = album.slot_of(fact).take(RIVALS_MAX);
                let winner = slot.find(|other| value_of(*other) != value_of(fact))?;

                // Two members who name the same person agree, even if their boxes differ.
                let says_present = |other| value_of(other).is_some_and(|value| value != NO);
                let agrees = note.field == Field::Person && says_present(fact) == says_present(winner);
                (!agrees).then_some(winner)
            }
            Fact::Rating { image, stars, .. } => {
                let ratings = album.live.ratings.of_file(graph, image).take(RATINGS_MAX);
                let last =
                    ratings.filter(|other| graph.user_of(other.op) == graph.user_of(fact.op)).last()?;
                let differs =
                    matches!(graph.read_fact(last), Fact::Rating { stars: shown, .. } if shown != stars);
                (differs && graph.are_apart(fact.op, last.op)).then_some(last)
            }
            Fact::Album { name, .. } => {
                let last = *album.live.settings.last()?;
                let differs =
                    matches!(graph.read_fact(last), Fact::Album { name: shown, .. } if shown != name);
                (differs && graph.are_apart(fact.op, last.op)).then_some(last)
            }
            _ => None,
        }
    }

    /// Whether this is a note about a removed version, and its source shows the same. A photo's date or tag is written for its
    /// versions too, and is not missed there.
    fn shows_on_source(&self, fact: FactPosition) -> bool {
        let (album, graph) = (self.album, &self.album.graph);
        let Some(keys) = graph.packed(fact).note_keys() else { return false };

        let source = self.removed_entries(&keys.file).first().and_then(|(_, entry)| source_of(graph, *entry));
        source.is_some_and(|source| {
            album.has_file(&source)
                && album.live.notes.value(graph, source, keys.field, keys.key) == keys.value
        })
    }

    fn removed_entries(&self, file: &BlobHash) -> &[(OpNumber, FactPosition)] {
        let graph = &self.album.graph;
        let by_file = self.removals.get_or_init(|| {
            let mut by_file: BTreeMap<BlobHash, Vec<_>> = BTreeMap::new();
            for op in graph.numbers().filter(|op| graph.node(*op).valid) {
                let removed = self.album.taken_out_by(op);
                for entry in removed.filter(|fact| graph.packed(*fact).class() == Class::Image) {
                    by_file.entry(graph.packed(entry).file()).or_default().push((op, entry));
                }
            }
            by_file
        });
        by_file.get(file).map_or(&[], Vec::as_slice)
    }

    /// The last ops that removed or purged a file, the newest first.
    fn removals_of(&self, file: &BlobHash) -> Vec<OpNumber> {
        let (album, graph) = (self.album, &self.album.graph);
        let removals = self.removed_entries(file).iter().map(|(op, _)| *op).rev().take(RIVALS_MAX);
        let purges = album.purges.of_file(file).take(RIVALS_MAX).filter(|purge| album.is_live(*purge));
        let mut ops: Vec<OpNumber> = removals.chain(purges.map(|purge| purge.op)).collect();
        ops.sort_unstable_by_key(|op| std::cmp::Reverse(graph.op_order(*op)));
        ops
    }

    fn is_on_hold(&self, file: &BlobHash) -> bool {
        let file_of_entry = |fact| Some(self.album.graph.packed(fact).image_keys()?.hash);
        self.held_files
            .get_or_init(|| self.album.held_facts().filter_map(file_of_entry).collect())
            .contains(file)
    }

    fn describe(
        &mut self,
        fact: FactPosition,
        file: Option<BlobHash>,
        cause: Cause,
        by: Option<OpNumber>,
    ) -> Overruled {
        let album = self.album;
        Overruled {
            id: album.fact_id(fact),
            command: album.graph.node(self.imports.first_op(fact.op)).hash,
            user: album.user_of(fact),
            file,
            cause,
            by: by.map(|op| album.graph.author(op)),
            replacement: None,
            only_lacks_original: false,
        }
    }

    /// Describes a valid fact that needs a file which is not in the album.
    fn describe_without(
        &mut self,
        fact: FactPosition,
        file: BlobHash,
        cause: Cause,
        by: Option<OpNumber>,
    ) -> Overruled {
        let packed = self.album.graph.packed(fact);
        let version = match packed.note_keys() {
            Some(keys) if keys.field == Field::Top => keys.value.and_then(BlobHash::from_hex),
            _ => packed.image_keys().map(|keys| keys.hash),
        };

        let only_lacks_original = version.is_some_and(|version| self.album.has_file(&version));
        Overruled { only_lacks_original, ..self.describe(fact, Some(file), cause, by) }
    }
}
