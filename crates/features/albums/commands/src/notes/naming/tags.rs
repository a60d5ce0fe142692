//! Photo programs repeat a person's name as a keyword, and so an import makes a tag of it. Such a tag follows the name.

use crdt::note::people::Person;
use crdt::note::{Note, is_same_tag};

use commands_core::prelude::*;

/// Who had this name before they were renamed, if nobody has it now.
pub(crate) fn renamed_from<'a>(album: &'a Album, name: &str) -> Option<&'a Person> {
    album.people().once_named(name).filter(|_| album.people().named(name).is_none())
}

/// The tags of a file that are or were a name of this person.
pub fn naming<'a>(album: &'a Album, person: &Person, file: &BlobHash) -> Vec<&'a str> {
    let is_theirs =
        |tag: &&str| album.people().once_named(tag).is_some_and(|other| other.name == person.name);
    album.tags(file).filter(is_theirs).collect()
}

pub(crate) fn take_off(album: &Album, person: &Person, file: &BlobHash, at: u64) -> Vec<Note> {
    naming(album, person, file).into_iter().map(|tag| Note::tag(*file, tag, false, at)).collect()
}

/// Replaces the tags that are a person's present name by their new one, on the files that they are named in.
pub(super) fn rename(album: &Album, person: &Person, new_name: &str, at: u64) -> Vec<Note> {
    let mut notes = Vec::new();
    for file in album.files_with(person) {
        let is_outdated = |tag: &&str| is_same_tag(tag, &person.name) && !is_same_tag(tag, new_name);
        let outdated: Vec<&str> = album.tags(&file).filter(is_outdated).collect();

        if !outdated.is_empty() && !album.tags(&file).any(|tag| is_same_tag(tag, new_name)) {
            notes.push(Note::tag(file, new_name, true, at));
        }
        notes.extend(outdated.into_iter().map(|tag| Note::tag(file, tag, false, at)));
    }
    notes
}
