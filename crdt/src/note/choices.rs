//! The *choices* of a photo: the notes that say which picture the album shows for it.
//!
//! Choices that nobody has replaced knowingly are *rivals*. Merging two rivals takes their *base*, which is what the album showed with
//! only the ops that both had seen. An undo or a removal may have changed that since, so [`ChoiceHistory`] also reads what is not live.

use std::collections::{BTreeMap, BTreeSet};

use super::table::note_keys;
use super::{Field, RIVALS_MAX};
use crate::album::{Album, FactId};
use crate::fact::{Fact, Image};
use crate::graph::{FactPosition, OpNumber};
use crate::history::author_clock;
use crate::id::{BlobHash, PublicKey};
use crate::packed::Class;
use crate::purge::source_of;

/// One choice, as the album had it at some time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Choice {
    /// Its note.
    pub id: FactId,
    /// The chosen version. `None` for the original, and for a file that was no version of it in the album at that time.
    pub picture: Option<Image>,
    /// Whether that version was made in order to be shown by this choice.
    pub is_edit: bool,
    note: FactPosition,
}

/// All that was ever written about the pictures of one photo, by members who had the right.
pub struct ChoiceHistory<'a> {
    album: &'a Album,
    /// The newest first.
    notes: Vec<FactPosition>,
    /// The entries of the photo's versions, by their files.
    entries: BTreeMap<BlobHash, Vec<FactPosition>>,
    /// For each of these notes and entries, the ops that remove it.
    removals: BTreeMap<FactPosition, Vec<OpNumber>>,
}

impl Album {
    /// The photos that have had more than one choice. That reads only the live choices.
    pub fn photos_chosen_again(&self) -> BTreeSet<BlobHash> {
        let mut note_counts: BTreeMap<BlobHash, usize> = BTreeMap::new();
        for (_, note) in self.live.notes.of_fields(&[Field::Top]) {
            *note_counts.entry(note_keys(&self.graph, note).file).or_default() += 1;
        }
        note_counts.retain(|_, count| *count > 1);
        note_counts.into_keys().collect()
    }

    /// The photos whose rivals choose different pictures, and of whose rivals this device has written one.
    pub fn photos_with_rival_of(&self, device: &PublicKey) -> BTreeSet<BlobHash> {
        let has_own_rival = |photo: &BlobHash| {
            let rivals = self.unreplaced(self.live_choices(*photo));
            let differ = rivals.windows(2).any(|pair| self.chosen_file(pair[0]) != self.chosen_file(pair[1]));
            differ && rivals.iter().any(|rival| self.graph.intro(rival.op).device == *device)
        };
        self.photos_chosen_again().into_iter().filter(has_own_rival).collect()
    }

    /// The notes of the choices that this device has undone, while all rivals of their photos were built on them elsewhere.
    pub fn choices_undone_apart(&self, device: &PublicKey) -> Vec<FactId> {
        let graph = &self.graph;
        if !self.has_notes_in(Field::Top) {
            return Vec::new();
        }

        let mut undone = Vec::new();
        let is_own = |op: &OpNumber| graph.node(*op).valid && self.graph.intro(*op).device == *device;
        for undo in graph.numbers().filter(is_own) {
            for note in self.taken_out_by(undo) {
                let keys = graph.packed(note).note_keys();
                let Some(keys) = keys.filter(|keys| keys.field == Field::Top) else { continue };

                let rivals = self.unreplaced(self.live_choices(keys.file));
                let has_crossed =
                    |rival: &FactPosition| graph.sees(rival.op, note.op) && graph.are_apart(rival.op, undo);
                if !rivals.is_empty() && rivals.iter().all(has_crossed) {
                    undone.push(self.fact_id(note));
                }
            }
        }
        undone
    }

    /// The notes of a photo's rivals. The first one counts.
    pub fn rival_ids(&self, photo: &BlobHash) -> Vec<FactId> {
        let rivals = self.unreplaced(self.live_choices(*photo));
        rivals.into_iter().map(|note| self.fact_id(note)).collect()
    }

    /// Whether a version was made in order to be shown for this photo. Its entry then has the same millisecond as a choice of it,
    /// which a version that somebody made first and chose later has not.
    pub fn was_made_to_show(&self, photo: &BlobHash, version: &Image) -> bool {
        let mut choices = self.live_choices(*photo).take(RIVALS_MAX);
        choices.any(|note| {
            self.chosen_file(note) == Some(version.hash) && self.time_of(note) == Some(version.at)
        })
    }

    /// Whether a version is an edit that another choice has replaced, while its photo is still in the album.
    pub fn is_earlier_edit(&self, image: &Image) -> bool {
        let Some(version) = &image.version else { return false };
        let photo = version.source;
        let is_rival = |note: FactPosition| self.chosen_file(note) == Some(image.hash);

        self.was_made_to_show(&photo, image)
            && self.live.images.has_file(&self.graph, &photo)
            && !self.unreplaced(self.live_choices(photo)).into_iter().any(is_rival)
    }

    /// The histories of these photos. That takes a pass over all facts.
    pub fn choice_histories(&self, photos: &BTreeSet<BlobHash>) -> BTreeMap<BlobHash, ChoiceHistory<'_>> {
        let graph = &self.graph;
        let empty_history = || ChoiceHistory {
            album: self,
            notes: Vec::new(),
            entries: BTreeMap::new(),
            removals: BTreeMap::new(),
        };
        let mut histories: BTreeMap<_, _> = photos.iter().map(|photo| (*photo, empty_history())).collect();
        if histories.is_empty() {
            return histories;
        }

        // An op is received after the facts that it removes, so their photos are known by then.
        let mut photos_of_facts: BTreeMap<FactPosition, BlobHash> = BTreeMap::new();
        for op in graph.numbers().filter(|op| graph.node(*op).valid) {
            for fact in graph.facts_of(op) {
                let Some(photo) = self.photo_concerned_by(fact) else { continue };
                let Some(history) = histories.get_mut(&photo) else { continue };

                photos_of_facts.insert(fact, photo);
                match graph.packed(fact).image_keys() {
                    Some(keys) => history.entries.entry(keys.hash).or_default().push(fact),
                    None => history.notes.push(fact),
                }
            }

            for fact in self.taken_out_by(op) {
                if let Some(history) = photos_of_facts.get(&fact).and_then(|photo| histories.get_mut(photo)) {
                    history.removals.entry(fact).or_default().push(op);
                }
            }
        }

        // The order of receipt differs between devices.
        for history in histories.values_mut() {
            for facts in history.entries.values_mut().chain([&mut history.notes]) {
                facts.sort_unstable_by_key(|fact| std::cmp::Reverse(graph.order(*fact)));
            }
        }
        histories
    }

    /// For a choice its photo, and for the entry of a version its source.
    fn photo_concerned_by(&self, fact: FactPosition) -> Option<BlobHash> {
        let packed = self.graph.packed(fact);
        match packed.class() {
            Class::Image => source_of(&self.graph, fact),
            _ => packed.note_keys().filter(|keys| keys.field == Field::Top).map(|keys| keys.file),
        }
    }

    /// The newest first.
    fn live_choices(&self, photo: BlobHash) -> impl Iterator<Item = FactPosition> + '_ {
        self.live.notes.starting_at(&self.graph, photo, Field::Top, "").map(|(note, _)| note)
    }

    fn chosen_file(&self, note: FactPosition) -> Option<BlobHash> {
        BlobHash::from_hex(note_keys(&self.graph, note).value?)
    }

    fn time_of(&self, fact: FactPosition) -> Option<u64> {
        author_clock(&self.graph.read_fact(fact))
    }
}

impl ChoiceHistory<'_> {
    /// The rivals that the photo has now. The first one counts.
    pub fn rivals(&self) -> Vec<Choice> {
        self.rivals_among(&|fact| self.album.is_live(fact))
    }

    /// The rivals that the photo had with only the ops that both sides had seen. One side is `some` together, and the other is
    /// `other`. The list is empty if nobody had chosen anything.
    pub fn base(&self, some: &[Choice], other: &Choice) -> Vec<Choice> {
        let is_seen_by_both = |op: OpNumber| {
            let has_seen = |choice: &Choice| self.album.was_shown_to(choice.note.op, op);
            has_seen(other) && some.iter().any(has_seen)
        };

        self.rivals_among(&|fact| {
            let mut removals = self.removals.get(&fact).into_iter().flatten();
            is_seen_by_both(fact.op) && !removals.any(|removal| is_seen_by_both(*removal))
        })
    }

    /// The choice with this note, and the rivals that it replaced. `None` unless all rivals of now were made with knowledge of it.
    pub fn built_upon(&self, id: &FactId) -> Option<(Choice, Vec<Choice>)> {
        let album = self.album;
        let note = album.find_fact(id).filter(|note| self.notes.contains(note))?;
        let has_seen = |later: OpNumber, op: OpNumber| later != op && album.was_shown_to(later, op);

        let rivals = self.rivals();
        if rivals.is_empty() || !rivals.iter().all(|rival| has_seen(rival.note.op, note.op)) {
            return None;
        }

        let was_there = |earlier: &FactPosition| {
            let mut removals = self.removals.get(earlier).into_iter().flatten();
            has_seen(note.op, earlier.op) && !removals.any(|removal| has_seen(note.op, *removal))
        };
        // The entries of replaced edits are in the trash, and still tell their recipes.
        let with_any_entry = |note: FactPosition| self.choice(note, &|_| true);
        let replaced = album.unreplaced(self.notes.iter().copied().filter(was_there));
        Some((with_any_entry(note), replaced.into_iter().map(with_any_entry).collect()))
    }

    /// Whether two of these rivals were merged once, and somebody has taken that back.
    pub fn has_undone_merge(&self, rivals: &[Choice]) -> bool {
        let album = self.album;

        self.notes.iter().filter(|note| !album.is_live(**note)).any(|note| {
            let seen_rivals = rivals.iter().filter(|rival| album.graph.sees(note.op, rival.note.op));
            seen_rivals.count() > 1 && album.is_merge(&album.graph.node(note.op).hash)
        })
    }

    /// The rivals in an album that has only the facts for which `is_there` holds.
    fn rivals_among(&self, is_there: &dyn Fn(FactPosition) -> bool) -> Vec<Choice> {
        let notes = self.notes.iter().copied().filter(|note| is_there(*note));
        let rivals = self.album.unreplaced(notes);
        rivals.into_iter().map(|note| self.choice(note, is_there)).collect()
    }

    fn choice(&self, note: FactPosition, is_there: &dyn Fn(FactPosition) -> bool) -> Choice {
        let album = self.album;
        let entries = album.chosen_file(note).and_then(|file| self.entries.get(&file));
        let entries = entries.into_iter().flatten().take(RIVALS_MAX).filter(|entry| is_there(**entry));

        let mut pictures = Vec::new();
        for entry in entries {
            if let Fact::Image(image) = album.graph.read_fact(*entry) {
                pictures.push(image);
            }
        }

        // What was carried from another album does not tell what its author had seen.
        let own_time = album.time_of(note).filter(|_| !album.graph.is_inherited(note));
        let own_picture = pictures.iter().find(|picture| Some(picture.at) == own_time);
        Choice {
            id: album.fact_id(note),
            is_edit: own_picture.is_some(),
            picture: own_picture.or(pictures.first()).cloned(),
            note,
        }
    }
}
