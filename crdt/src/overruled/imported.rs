//! Tells the words that a person typed from those that came along with a file. Nobody misses the latter.
//!
//! The first fact of a command decides. An import begins with an entry, or with a note of the field [`Field::Source`].

use crate::album::Album;
use crate::fact::Fact;
use crate::graph::{FactPosition, OpNumber};
use crate::history::{FirstOps, first_op_of};
use crate::id::{BlobHash, HeaderHash};
use crate::note::table::note_keys;
use crate::note::{Field, Note, YES};
use crate::packed::Class;

/// The key of the source note that begins an import without entries.
const IMPORT_KEY: &str = "words";
/// The key of the one that begins the turns which a device writes by itself.
pub(super) const UPRIGHT_KEY: &str = "upright";
/// The key of the one that begins a command which moves edits to the trash, after their photos.
pub(super) const FOLLOWING_KEY: &str = "following";
/// The key of the one that begins a command which merges edits.
const MERGED_KEY: &str = "merged";

/// Makes the facts of a command count as imported, also if they have no entry.
pub fn mark_as_imported(facts: &mut Vec<Fact>, at: u64) {
    begin_with_source(facts, IMPORT_KEY, at);
}

/// Makes the words of a command count as typed, although it has entries.
pub fn mark_as_typed(facts: &mut [Fact]) {
    // A copied comment has an old time, which must not become that of the command.
    let can_begin = |fact: &Fact| match fact {
        Fact::Note(note) => !matches!(note.field, Field::Source | Field::Comment),
        other => matches!(other, Fact::Rating { .. }),
    };
    if let Some(position) = facts.iter().position(can_begin) {
        facts[..=position].rotate_right(1);
    }
}

/// Makes a command known as one that merges edits. `picture` is one of its results.
pub fn mark_as_merge(facts: &mut Vec<Fact>, picture: BlobHash, at: u64) {
    facts.insert(0, source_note(picture, MERGED_KEY, at));
}

impl Album {
    /// Whether a received op belongs to a command that merges edits.
    pub fn is_merge(&self, op: &HeaderHash) -> bool {
        self.graph.find(op).is_some_and(|op| Imports::new(self).source_key(op) == Some(MERGED_KEY))
    }
}

pub(super) fn begin_with_source(facts: &mut Vec<Fact>, key: &str, at: u64) {
    if let Some(&(Fact::Note(Note { image: Some(file), .. }) | Fact::Rating { image: file, .. })) =
        facts.first()
    {
        facts.insert(0, source_note(file, key, at));
    }
}

pub(super) fn source_note(file: BlobHash, key: &str, at: u64) -> Fact {
    let note = Note::of_file(file, Field::Source, Some(YES.to_owned()), at);
    Note { key: key.to_owned(), ..note }.into()
}

/// Finds the beginnings of commands, and remembers them.
pub(super) struct Imports<'a> {
    album: &'a Album,
    first_ops: FirstOps,
}

impl<'a> Imports<'a> {
    pub(super) fn new(album: &'a Album) -> Self {
        Imports { album, first_ops: FirstOps::new() }
    }

    pub(super) fn first_op(&mut self, op: OpNumber) -> OpNumber {
        first_op_of(&self.album.graph, op, &mut self.first_ops)
    }

    /// False for imported and carried words and stars, and for notes that only the program reads.
    pub(super) fn is_work_of_person(&mut self, fact: FactPosition) -> bool {
        let graph = &self.album.graph;
        let packed = graph.packed(fact);
        if graph.is_label(fact) || graph.is_inherited(fact) || packed.others_stars().is_some() {
            return false;
        }

        match (packed.class(), packed.note_field()) {
            (_, Some(Field::Source | Field::Published)) => false,
            // A version is added and chosen in one command.
            (_, Some(Field::Top)) => true,
            (Class::Note | Class::Rating, _) => !self.is_import(fact.op),
            _ => true,
        }
    }

    /// The key of the source note that begins the command of an op.
    pub(super) fn source_key(&mut self, op: OpNumber) -> Option<&'a str> {
        let album = self.album;
        let keys = note_keys(&album.graph, self.first_fact(op)?);
        (keys.field == Field::Source).then_some(keys.key)
    }

    fn is_import(&mut self, op: OpNumber) -> bool {
        let first_class = self.first_fact(op).map(|fact| self.album.graph.packed(fact).class());

        // A source note with such a key names the guest who has typed a comment.
        first_class == Some(Class::Image) || self.source_key(op).is_some_and(|key| !key.starts_with("via "))
    }

    fn first_fact(&mut self, op: OpNumber) -> Option<FactPosition> {
        let first_op = self.first_op(op);
        self.album.graph.facts_of(first_op).next()
    }
}
