//! *Namesakes*: people who became one because members who were apart gave them the same name. Nobody has merged them, so they are
//! known by the names that they had first.

use crdt::note::people::Person;
use crdt::note::{Field, Note, is_same_tag};

use commands_core::prelude::*;

/// The first names of a person's namesakes, without the name that all have now. Empty for a single person, however often renamed.
pub(super) fn first_names(person: &Person) -> Vec<String> {
    let mut names: Vec<String> = heads(person).iter().map(|key| first_name(key).to_owned()).collect();
    names.sort_by_key(|name| name.to_lowercase());
    names.dedup_by(|one, other| is_same_tag(one, other));

    let is_single = names.len() < 2;
    names.retain(|name| !is_single && !is_same_tag(name, &person.name));
    names
}

/// Gives these namesakes their first names again. If somebody else has such a name by now, a number follows it.
pub(super) fn part(album: &Album, person: &Person, first_names: &[String], at: u64) -> Vec<Note> {
    let mut notes = Vec::new();
    for key in heads(person) {
        let Some(first) = first_names.iter().find(|name| is_same_tag(name, first_name(&key))) else {
            continue;
        };

        let numbered = (2_u32..).map(|number| format!("{first} {number}"));
        let name =
            [first.clone()].into_iter().chain(numbered).find(|name| album.people().named(name).is_none());
        notes.push(Note { key, ..Note::of_album(Field::Alias, name, at) });
    }
    notes
}

/// The keys of a person that are merged into no other (docs/internals/protocol.md §22). Hiding would write a note for just these.
fn heads(person: &Person) -> Vec<String> {
    person.hide(!person.is_hidden, 0).into_iter().map(|note| note.key).collect()
}

/// A key is the first name, and perhaps a tab and a number.
fn first_name(key: &str) -> &str {
    key.split('\t').next().unwrap_or(key)
}
