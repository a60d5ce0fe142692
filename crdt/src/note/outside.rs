//! What an album says of people outside it: where it is published, what came from guests, and whether phones add to it.
//!
//! A guest has no key, so the link's maker writes the image or comment. A source note says whose it is: it has the same author and
//! file, and the fact's time in its key. Older programs keep such a note, and show the fact as the maker's.

use super::table::{THE_ALBUM, note_keys};
use super::{Field, Note, NoteView};
use crate::album::Album;
use crate::fact::Fact;
use crate::graph::FactPosition;
use crate::history::Command;
use crate::id::{BlobHash, UserId};

/// A guest, as the maker of the link states it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Guest<'a> {
    /// The link's id.
    pub link: &'a str,
    /// Stands for the guest's browser; empty for an image.
    pub browser: &'a str,
    /// What the guest has typed; for an image the link's label. To be cleaned for display.
    pub name: &'a str,
}

/// It sorts after the keys that [`Album::source`] looks for.
fn key_for(at: u64) -> String {
    format!("via {at}")
}

impl Guest<'_> {
    /// The note which says that the image or comment of this file and time is this guest's.
    pub fn note(self, file: BlobHash, at: u64) -> Note {
        let value = format!("{} {} {}", self.link, self.browser, self.name);
        Note { key: key_for(at), ..Note::of_file(file, Field::Source, Some(value), at) }
    }

    /// What stands in the place of a member's name. No account has such a name.
    pub fn signature(self) -> String {
        format!("{} (guest)", self.name)
    }

    /// A comment as it is stored, so that older programs show whose it is.
    pub fn sign(self, text: &str) -> String {
        format!("{}: {text}", self.signature())
    }

    /// The opposite of [`Guest::sign`].
    pub fn text_of(self, comment: &str) -> String {
        comment.strip_prefix(&self.sign("")).unwrap_or(comment).to_owned()
    }
}

impl Note {
    /// A note that a user's computers read before they share an album which phones add to. It is a source note about no real file,
    /// since programs that do not know its key ignore such a note.
    pub fn about_phones(key: &str, at: u64) -> Note {
        Note { key: key.to_owned(), ..Note::of_file(THE_ALBUM, Field::Source, Some("phones".to_owned()), at) }
    }
}

impl Album {
    /// The notes of [`Note::about_phones`]. None hides another.
    pub fn notes_about_phones(&self) -> Vec<NoteView> {
        self.live_notes(&THE_ALBUM, Field::Source)
    }

    /// The guest for whom `author` wrote the image or comment of this file and time.
    pub fn guest_behind(&self, file: &BlobHash, at: u64, author: UserId) -> Option<Guest<'_>> {
        let key = key_for(at);
        let (note, keys) = self.live.notes.starting_at(&self.graph, *file, Field::Source, &key).next()?;
        let mut words =
            keys.value.filter(|_| keys.key == key && self.user_of(note) == author)?.splitn(3, ' ');
        Some(Guest { link: words.next()?, browser: words.next()?, name: words.next()? })
    }

    /// The same for a fact.
    pub fn guest_of(&self, fact: &Fact, author: UserId) -> Option<Guest<'_>> {
        match fact {
            Fact::Image(image) => self.guest_behind(&image.hash, image.at, author),
            Fact::Note(note) if matches!(note.field, Field::Comment | Field::Source) => {
                self.guest_behind(&note.image?, note.at, author)
            }
            _ => None,
        }
    }

    /// The same for a command.
    pub fn guest_in(&self, command: &Command) -> Option<Guest<'_>> {
        let op = self.graph.find(&command.id).filter(|_| command.at.is_some())?;
        self.guest_of(&self.graph.read_fact(self.graph.facts_of(op).next()?), command.user)
    }

    /// Whether a guest has added this entry. Most files have no source note, which is quick to tell.
    pub(crate) fn is_of_guest(&self, file: BlobHash, entry: FactPosition) -> bool {
        self.live.notes.starting_at(&self.graph, file, Field::Source, "via").next().is_some()
            && self.guest_of(&self.graph.read_fact(entry), self.user_of(entry)).is_some()
    }

    /// Whether a command is a guest's, or notes the end of a published link. An undo that names no command means neither.
    pub fn is_from_outside(&self, command: &Command) -> bool {
        let removed = self.graph.find(&command.id).and_then(|op| self.graph.node(op).removed_facts().first());
        removed.is_some_and(|fact| note_keys(&self.graph, *fact).field == Field::Published)
            || self.guest_in(command).is_some()
    }

    /// The notes that say where the album is published. None hides another.
    pub fn publications(&self) -> Vec<NoteView> {
        self.live_notes(&THE_ALBUM, Field::Published)
    }
}
