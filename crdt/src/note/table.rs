//! The live notes of an album in one sorted index: by file, field and key, and within such a slot the newest first.

use std::cmp::Ordering;
use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};

use super::Field;
use super::people::People;
use crate::graph::{FactPosition, Graph};
use crate::id::BlobHash;
use crate::index::{Index, Total, key_prefix};
use crate::packed::NoteKeys;

/// Stands for the album where notes are sorted by their files.
pub(crate) const THE_ALBUM: BlobHash = BlobHash([0; 32]);
/// So many changes of positions are remembered. After more, it is quicker to put the album's order together anew.
const RECENT_MOVES_MAX: usize = 32;

#[derive(Debug, Clone, Default)]
pub(crate) struct NoteTable {
    pub(crate) index: Index,
    /// By field. Most albums have no note of most fields, so these need no search.
    pub(crate) totals: [Total; Field::ALL.len()],
    /// What the notes about people amount to, until one comes or goes.
    pub(super) people: OnceLock<Arc<People>>,
    /// The files whose positions have changed last, each with the mark that all positions had before.
    recent_moves: VecDeque<(u64, BlobHash)>,
}

impl NoteTable {
    pub(crate) fn of(index: Index) -> Self {
        let mut table = NoteTable::default();
        for (prefix, note) in index.slots() {
            table.total_of(prefix).add(prefix, note);
        }
        NoteTable { index, ..table }
    }

    pub(crate) fn insert(&mut self, graph: &Graph, note: FactPosition) {
        self.outdate_people(graph, note);
        if is_honoured(graph, note) {
            let prefix = prefix_of(graph, note);
            self.index.insert(prefix, note, |other| compare(graph, other, note));
            self.remember_move(graph, note);
            self.total_of(prefix).add(prefix, note);
        }
    }

    pub(crate) fn remove(&mut self, graph: &Graph, note: FactPosition) {
        self.outdate_people(graph, note);
        let (prefix, count_before) = (prefix_of(graph, note), self.index.len());
        self.index.remove(prefix, |other| compare(graph, other, note));
        if self.index.len() < count_before {
            self.remember_move(graph, note);
            self.total_of(prefix).take_off(prefix, note);
        }
    }

    /// Call it before the note is counted or taken off.
    fn remember_move(&mut self, graph: &Graph, note: FactPosition) {
        let keys = note_keys(graph, note);
        if keys.field != Field::Position {
            return;
        }
        if self.recent_moves.len() == RECENT_MOVES_MAX {
            self.recent_moves.pop_front();
        }
        self.recent_moves.push_back((self.totals[Field::Position as usize].mark, keys.file));
    }

    /// The files whose positions have changed since they had this mark. `None` if that is too long ago.
    pub(crate) fn moved_since(&self, mark: u64) -> Option<impl Iterator<Item = BlobHash>> {
        let first = self.recent_moves.iter().rposition(|(mark_before, _)| *mark_before == mark)?;
        Some(self.recent_moves.range(first..).map(|(_, file)| *file))
    }

    fn total_of(&mut self, prefix: u64) -> &mut Total {
        &mut self.totals[usize::from(prefix as u8) % Field::ALL.len()]
    }

    fn outdate_people(&mut self, graph: &Graph, note: FactPosition) {
        if note_keys(graph, note).field.is_about_people() {
            self.people.take();
        }
    }

    /// The notes of one field of a file, from the slot of `key` on.
    pub(crate) fn starting_at<'a>(
        &'a self,
        graph: &'a Graph,
        file: BlobHash,
        field: Field,
        key: &str,
    ) -> impl Iterator<Item = (FactPosition, NoteKeys<'a>)> + use<'a> {
        let order = |other| note_keys(graph, other).slot().cmp(&(file, field, key)).then(Ordering::Greater);
        let prefix = prefix(&file, field);
        // Most files have no such note, which the prefixes tell without a look at any fact.
        let notes = self.index.range_of_prefix(prefix, &order).map(|note| (note, note_keys(graph, note)));
        notes.take_while(move |(_, keys)| (keys.file, keys.field) == (file, field))
    }

    /// The notes of these fields with their prefixes, found without a look at any fact.
    pub(crate) fn of_fields(&self, fields: &[Field]) -> impl Iterator<Item = (u64, FactPosition)> {
        let count = fields.iter().map(|field| self.totals[*field as usize].count).sum();
        let is_wanted = |prefix: u64| fields.iter().any(|field| *field as u8 == prefix as u8);
        self.index.slots().filter(move |(prefix, _)| is_wanted(*prefix)).take(count)
    }

    /// The value of the newest note of a slot.
    pub(crate) fn value<'a>(
        &'a self,
        graph: &'a Graph,
        file: BlobHash,
        field: Field,
        key: &str,
    ) -> Option<&'a str> {
        if self.totals[field as usize].count == 0 {
            return None;
        }
        self.starting_at(graph, file, field, key).next().filter(|(_, keys)| keys.key == key)?.1.value
    }
}

/// Older programs let any contributor write a fact that they do not know. So whose notes about the album count is not a
/// matter of rights, but decided here.
pub(crate) fn is_honoured(graph: &Graph, note: FactPosition) -> bool {
    let genesis = 0;
    let field = note_keys(graph, note).field;
    !field.is_of_album()
        || field == Field::Published
        || field.is_of_person()
        || field.is_of_chapter()
        || graph.user_of(note.op) == graph.user_of(genesis)
}

/// Seven bytes of the file's hash, and the field. So a search for tags reads no captions: reading a fact is a cache miss.
fn prefix(file: &BlobHash, field: Field) -> u64 {
    key_prefix(&file.0[..7]) | field as u64
}

fn prefix_of(graph: &Graph, note: FactPosition) -> u64 {
    let keys = note_keys(graph, note);
    prefix(&keys.file, keys.field)
}

/// The order of the index.
pub(crate) fn compare(graph: &Graph, note: FactPosition, other: FactPosition) -> Ordering {
    let place = |note| {
        let keys = note_keys(graph, note);
        (prefix(&keys.file, keys.field), keys.slot())
    };
    place(note).cmp(&place(other)).then_with(|| graph.order(other).cmp(&graph.order(note)))
}

/// Any fact but a note would give empty keys.
pub(crate) fn note_keys(graph: &Graph, note: FactPosition) -> NoteKeys<'_> {
    let keys = graph.packed(note).note_keys();
    keys.unwrap_or(NoteKeys { file: THE_ALBUM, field: Field::Caption, key: "", value: None })
}
