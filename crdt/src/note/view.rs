//! What the notes of an album amount to. New names and mended dates need no call of their own: an [`crate::ImageView`] has
//! them. The texts are as their authors wrote them, and must be cleaned before they are shown.

use serde::{Deserialize, Serialize};

use super::table::{THE_ALBUM, is_honoured, note_keys};
use super::{Field, Note};
use crate::album::{Album, FactId};
use crate::fact::Fact;
use crate::graph::{FactPosition, OpNumber};
use crate::id::{BlobHash, UserId};
use crate::packed::NoteKeys;
use crate::view::passes::read_ahead;

/// How many notes of a slot are weighed against each other, the newest first. Honest members need one for each who wrote
/// apart from the others; the limit keeps a cheat from making lists slow.
pub(crate) const RIVALS_MAX: usize = 64;

/// A live note with its author.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NoteView {
    /// Its identity.
    pub id: FactId,
    /// Who wrote it.
    pub user: UserId,
    /// What it says.
    pub note: Note,
}

/// What has become of a note.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NoteStanding {
    /// It is what people see.
    Counts,
    /// Somebody who had seen it wrote another.
    Replaced,
    /// Another, which was written without knowing of it, counts instead.
    Lost,
    /// It was removed, or its author lacked the right.
    Void,
}

impl Album {
    /// The value of a field of a file that has one value and no key.
    pub fn noted(&self, file: &BlobHash, field: Field) -> Option<&str> {
        self.live.notes.value(&self.graph, *file, field, "")
    }

    /// The values of such a field that no writer has replaced knowingly. The first counts; the others were written apart from it.
    /// Unlike the standing of a note, this looks at all notes, however many were written since.
    pub fn unreplaced_values(&self, file: &BlobHash, field: Field) -> Vec<Option<&str>> {
        if self.live.notes.totals[field as usize].count == 0 {
            return Vec::new();
        }

        let notes = self.live.notes.starting_at(&self.graph, *file, field, "");
        let slot = notes.take_while(|(_, keys)| keys.key.is_empty()).map(|(note, _)| note);
        self.unreplaced(slot).into_iter().map(|note| note_keys(&self.graph, note).value).collect()
    }

    /// Whether the album has any note of this field. It takes no pass over the notes.
    pub fn has_notes_in(&self, field: Field) -> bool {
        self.live.notes.totals[field as usize].count > 0
    }

    /// Those of these notes that none of the others has seen. They are of one slot, and the newest comes first.
    pub(super) fn unreplaced(&self, notes: impl Iterator<Item = FactPosition>) -> Vec<FactPosition> {
        let mut unreplaced: Vec<FactPosition> = Vec::new();
        let mut replaced: Vec<FactPosition> = Vec::new();

        for note in notes {
            if unreplaced.len() == RIVALS_MAX {
                break;
            }

            // A note that was on hold for the last author may have been replaced by an author before.
            let mut later_notes = unreplaced.iter().chain(replaced.iter().rev().take(RIVALS_MAX));
            if later_notes.any(|later| self.follows(*later, note)) {
                replaced.push(note);
            } else {
                unreplaced.push(note);
            }
        }
        unreplaced
    }

    /// A file's caption.
    pub fn caption(&self, file: &BlobHash) -> Option<&str> {
        self.noted(file, Field::Caption)
    }

    /// By how many degrees a file is shown turned, clockwise: 0, 90, 180 or 270.
    pub fn turn(&self, file: &BlobHash) -> u16 {
        self.noted(file, Field::Turn).and_then(|degrees| degrees.parse().ok()).unwrap_or(0)
    }

    /// A file's tags, sorted by their bytes.
    pub fn tags(&self, file: &BlobHash) -> impl Iterator<Item = &str> + use<'_> {
        self.words_of(self.live.notes.starting_at(&self.graph, *file, Field::Tag, "")).map(|(.., tag)| tag)
    }

    /// All captions, tags and comments in one pass, which is much quicker than asking for each file's. They come in the order of
    /// the first seven bytes of their files' hashes, and also for files that are not in the album.
    pub fn words(&self) -> impl Iterator<Item = (BlobHash, Field, &str)> {
        self.words_in(&[Field::Caption, Field::Tag, Field::Comment])
    }

    /// [`Album::words`] of some of those fields. Other notes are not read.
    pub fn words_in(&self, fields: &'static [Field]) -> impl Iterator<Item = (BlobHash, Field, &str)> {
        let notes = read_ahead(&self.graph, self.live.notes.of_fields(fields).map(|(_, note)| note));
        self.words_of(notes.map(|note| (note, note_keys(&self.graph, note))))
    }

    /// What counts of these notes, which are in the order of their table.
    pub(crate) fn words_of<'a>(
        &'a self,
        notes: impl Iterator<Item = (FactPosition, NoteKeys<'a>)>,
    ) -> impl Iterator<Item = (BlobHash, Field, &'a str)> {
        let mut notes = notes.peekable();
        std::iter::from_fn(move || {
            loop {
                let (newest, keys) = notes.next()?;
                let is_rival =
                    |other: &NoteKeys<'_>| keys.field != Field::Comment && other.slot() == keys.slot();
                let mut older = std::iter::from_fn(|| Some(notes.next_if(|(_, other)| is_rival(other))?.0));
                let text = match keys.field {
                    Field::Tag => {
                        let slot = std::iter::once(newest).chain(older.by_ref());
                        (keys.value.is_some() || self.has_unseen_tag(slot)).then_some(keys.key)
                    }
                    _ => keys.value,
                };
                older.for_each(drop);
                if let Some(text) = text {
                    return Some((keys.file, keys.field, text));
                }
            }
        })
    }

    /// A file's comments, the oldest first, in the same order on all devices.
    pub fn comments(&self, file: &BlobHash) -> Vec<NoteView> {
        let mut comments = self.live_notes(file, Field::Comment);
        comments.retain(|view| super::CopyLine::of(&view.note).is_none());
        comments
    }

    /// The notes of a file that are a [`super::CopyLine`], the oldest first.
    pub fn copy_lines(&self, file: &BlobHash) -> Vec<NoteView> {
        let mut lines = self.live_notes(file, Field::Comment);
        lines.retain(|view| super::CopyLine::of(&view.note).is_some());
        lines
    }

    pub(super) fn live_notes(&self, file: &BlobHash, field: Field) -> Vec<NoteView> {
        let notes = self.live.notes.starting_at(&self.graph, *file, field, "");
        let view = |(fact, _)| match self.said(fact) {
            Fact::Note(note) => Some(NoteView { id: self.fact_id(fact), user: self.user_of(fact), note }),
            _ => None,
        };
        let mut views: Vec<NoteView> = notes.filter_map(view).collect();
        views.reverse();
        views
    }

    /// A received note, live or not, with the names of people for their keys. `None` for other facts, and for a note about
    /// the album that is not the owner's.
    pub fn note(&self, id: &FactId) -> Option<Note> {
        let is_note = |fact: &FactPosition| self.graph.packed(*fact).note_keys().is_some();
        let note = self.find_fact(id).filter(|fact| is_note(fact) && is_honoured(&self.graph, *fact))?;
        let Fact::Note(read) = self.said(note) else { return None };
        Some(self.with_names_then(read, Some(note)))
    }

    /// What has become of a received note. `None` for other facts.
    pub fn standing_of(&self, id: &FactId) -> Option<NoteStanding> {
        let note = self.find_fact(id).filter(|fact| self.graph.packed(*fact).note_keys().is_some())?;
        Some(self.note_standing(note))
    }

    /// The album's description.
    pub fn description(&self) -> Option<&str> {
        self.noted(&THE_ALBUM, Field::Description)
    }

    /// The file that the owner chose as the album's cover, while it is in the album.
    pub fn cover(&self) -> Option<BlobHash> {
        let file = BlobHash::from_hex(self.noted(&THE_ALBUM, Field::Cover)?)?;
        self.live.images.has_file(&self.graph, &file).then_some(file)
    }

    /// Whether the owner has deleted the album.
    pub fn is_deleted(&self) -> bool {
        self.noted(&THE_ALBUM, Field::Deleted).is_some()
    }

    /// Whether one of these notes of a slot, the newest first, puts the tag on and was seen by none that takes it off.
    pub(crate) fn has_unseen_tag(&self, slot: impl Iterator<Item = FactPosition>) -> bool {
        let mut removals = Vec::new();
        for note in slot.take(RIVALS_MAX) {
            match note_keys(&self.graph, note).value {
                None => removals.push(note),
                Some(_) if removals.iter().any(|removal| self.follows(*removal, note)) => {}
                Some(_) => return true,
            }
        }
        false
    }

    /// Whether the author of a note knew of another.
    fn follows(&self, later: FactPosition, earlier: FactPosition) -> bool {
        let is_later_in_op = later.op == earlier.op && later.index > earlier.index;
        if note_keys(&self.graph, later).field != Field::Top {
            return is_later_in_op || self.graph.sees(later.op, earlier.op);
        }

        // The op of an inherited choice of a version does not tell what its author knew. A crop that has lost must stay known.
        !self.graph.is_inherited(later) && (is_later_in_op || self.was_shown_to(later.op, earlier.op))
    }

    /// Whether the author of `later` had an op that is valid now, and saw its effect. A choice that was on hold for them stays a
    /// rival of theirs, so that its cuts count once it is accepted.
    pub(super) fn was_shown_to(&self, later: OpNumber, op: OpNumber) -> bool {
        // In most albums no op has ever been on hold.
        if self.held_count() == 0 && !self.rights.has_exceptions() {
            return self.graph.sees(later, op);
        }
        self.rights.was_valid_for(&self.graph, later, op)
    }

    /// The live notes that compete with this one, the newest first. It is among them if it is live.
    pub(crate) fn slot_of(&self, note: FactPosition) -> impl Iterator<Item = FactPosition> + '_ {
        let keys = note_keys(&self.graph, note);
        let notes = self.live.notes.starting_at(&self.graph, keys.file, keys.field, keys.key);
        notes.take_while(move |(_, other)| other.key == keys.key).map(|(other, _)| other)
    }

    pub(crate) fn note_standing(&self, note: FactPosition) -> NoteStanding {
        let keys = note_keys(&self.graph, note);
        if !self.is_live(note) || !is_honoured(&self.graph, note) {
            return NoteStanding::Void;
        }
        if keys.field == Field::Comment {
            return NoteStanding::Counts;
        }
        let is_forgotten = keys.field == Field::Person && self.is_forgotten(keys.key);
        if is_forgotten || self.slot_of(note).take(RIVALS_MAX).any(|other| self.follows(other, note)) {
            return NoteStanding::Replaced;
        }
        let counts = match keys.field {
            Field::Tag => self.has_unseen_tag(self.slot_of(note)) == keys.value.is_some(),
            _ => {
                self.slot_of(note).next().is_some_and(|last| note_keys(&self.graph, last).value == keys.value)
            }
        };
        if counts { NoteStanding::Counts } else { NoteStanding::Lost }
    }
}
