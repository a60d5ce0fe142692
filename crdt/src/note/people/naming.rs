//! Plans the notes that name people in files, and those that rename, merge, split, hide and forget them. Names are in the normal
//! form of a [`crate::note::tag`].

use std::collections::{BTreeMap, BTreeSet};

use super::{Area, Claim, FORGOTTEN, HIDDEN, NUMBER_SIGN, Person, Presence};
use crate::album::Album;
use crate::fail_if;
use crate::id::{BlobHash, UserId};
use crate::limits::{PEOPLE_PER_FILE_MAX, PEOPLE_PER_MEMBER_MAX};
use crate::note::{Field, Note, is_same_tag};

/// Why somebody cannot be named.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TooMany {
    /// See [`PEOPLE_PER_MEMBER_MAX`].
    #[error("a member can name at most {PEOPLE_PER_MEMBER_MAX} people in an album")]
    InAlbum,
    /// See [`PEOPLE_PER_FILE_MAX`].
    #[error("at most {PEOPLE_PER_FILE_MAX} people can be named in a photo")]
    InFile,
}

/// The notes about files that one command of a user is about to write.
pub struct Naming<'a> {
    album: &'a Album,
    user: Option<UserId>,
    at: u64,
    /// The keys of those who are new, by their names in lower case.
    new_keys: BTreeMap<String, String>,
    planned: BTreeMap<BlobHash, BTreeMap<String, Presence>>,
}

impl<'a> Naming<'a> {
    /// Without any note yet.
    pub fn new(album: &'a Album, user: Option<UserId>, at: u64) -> Self {
        Naming { album, user, at, new_keys: BTreeMap::new(), planned: BTreeMap::new() }
    }

    /// Plans what a member says. Naming without a box keeps the one that is there. Returns whether anything changes.
    pub fn say(&mut self, name: &str, file: BlobHash, presence: Presence) -> Result<bool, TooMany> {
        self.plan(name, self.album.people().key_of(name, Claim::Merged), file, presence)
    }

    /// Plans what a file or another album says, which only fills gaps. Who was taken off or forgotten stays so, and a former name
    /// means the renamed person.
    pub fn bring(&mut self, name: &str, file: BlobHash, area: Option<Area>) -> Result<bool, TooMany> {
        let people = self.album.people();
        let key = people.key_of(name, Claim::Forgotten);
        let is_gap = |person| matches!(self.album.presence(person, &file), None | Some(Presence::In(None)));
        // The name may have gone to somebody else since the file first came.
        let came_before =
            |(other, _): (&str, _)| Some(other) != key && is_same_tag(super::first_name(other), name);
        if key.is_some_and(|key| !people.of_key(key).is_some_and(is_gap))
            || self.album.presences_by_key(&file).any(came_before)
        {
            return Ok(false);
        }
        self.plan(name, key, file, Presence::In(area))
    }

    /// All that was planned.
    pub fn into_notes(self) -> Vec<Note> {
        let at = self.at;
        let notes = self.planned.into_iter().flat_map(|(file, said)| {
            said.into_iter()
                .map(move |(key, it)| Note { key, ..Note::of_file(file, Field::Person, Some(it.text()), at) })
        });
        notes.collect()
    }

    fn plan(
        &mut self,
        name: &str,
        key: Option<&str>,
        file: BlobHash,
        presence: Presence,
    ) -> Result<bool, TooMany> {
        let (album, people) = (self.album, self.album.people());
        let before = key.and_then(|key| album.presence(people.of_key(key)?, &file));
        let was_in = matches!(before, Some(Presence::In(_)));
        if before == Some(presence) || (was_in && presence == Presence::In(None)) {
            return Ok(false);
        }
        if !was_in && presence != Presence::Not {
            let count = album.presences_by_key(&file).filter(|it| it.1 != Presence::Not).count()
                + self.planned.get(&file).map_or(0, BTreeMap::len);
            fail_if(count >= PEOPLE_PER_FILE_MAX, TooMany::InFile)?;
        }
        let keys = match key {
            // The photo stays with the keys that it has, for a later split.
            Some(key) if was_in => {
                let is_theirs = |other: &str| people.by_key.get(other) == people.by_key.get(key);
                let theirs =
                    album.presences_by_key(&file).filter(|it| is_theirs(it.0) && it.1 != Presence::Not);
                theirs.map(|it| it.0.to_owned()).collect()
            }
            Some(key) => vec![key.to_owned()],
            None => vec![self.new_key(name)?],
        };
        for key in keys {
            self.planned.entry(file).or_default().entry(key).or_insert(presence);
        }
        Ok(true)
    }

    fn new_key(&mut self, name: &str) -> Result<String, TooMany> {
        if let Some(key) = self.new_keys.get(&name.to_lowercase()) {
            return Ok(key.clone());
        }
        let people = self.album.people();
        let named = self.user.and_then(|user| people.named_counts.get(&self.album.graph.user(&user)?));
        fail_if(named.unwrap_or(&0) + self.new_keys.len() >= PEOPLE_PER_MEMBER_MAX, TooMany::InAlbum)?;
        let (mut key, mut number) = (name.to_owned(), 1);
        while people.by_key.contains_key(&key) {
            number += 1;
            key = format!("{name}{NUMBER_SIGN}{number}");
        }
        self.new_keys.insert(name.to_lowercase(), key.clone());
        Ok(key)
    }
}

impl Person {
    /// The notes that say once more what a field says of them now: in a file, or else in the whole album.
    pub fn repeat(&self, album: &Album, field: Field, file: Option<BlobHash>, at: u64) -> Vec<Note> {
        let repeated = self.keys.iter().filter_map(|key| {
            let value = album.live.notes.value(&album.graph, file.unwrap_or(super::THE_ALBUM), field, key);

            // Somebody who was never renamed has their name without a note.
            let is_named = field == Field::Alias && self.heads.contains(key);
            let value = value.or(is_named.then_some(self.name.as_str())).map(str::to_owned);

            let note = Note { image: file, field, key: key.clone(), value, at };
            note.is_well_formed().then_some(note)
        });
        repeated.collect()
    }

    /// Gives them another name. If somebody has it, the two become one.
    pub fn rename(&self, name: &str, at: u64) -> Vec<Note> {
        notes(self.heads.iter().filter(|_| self.name != name), Field::Alias, Some(name), at)
    }

    /// Makes them a part of another, whose name counts.
    pub fn merge_into(&self, other: &Person, at: u64) -> Vec<Note> {
        let heads = self.heads.iter().filter(|_| self.name != other.name);
        notes(heads, Field::Same, other.heads.first().map(String::as_str), at)
    }

    /// Makes a person again of the merged one with this name. Their own name stands for all.
    pub fn split(&self, album: &Album, name: &str, at: u64) -> Vec<Note> {
        let is_all = is_same_tag(name, &self.name);
        let merged = self.merged.iter().filter(|it| is_all || is_same_tag(&it.1, name)).map(|it| &it.0);
        // The head of a circle would follow its own merge, once the circle is open.
        let merge_of = |key: &str| album.live.notes.value(&album.graph, super::THE_ALBUM, Field::Same, key);
        let keys: BTreeSet<_> =
            merged.chain(self.heads.iter().filter(|key| merge_of(key).is_some())).collect();
        notes(keys.into_iter(), Field::Same, None, at)
    }

    /// Hides them, or shows them again.
    pub fn hide(&self, is_hidden: bool, at: u64) -> Vec<Note> {
        let heads = self.heads.iter().filter(|_| self.is_hidden != is_hidden);
        notes(heads, Field::Listed, is_hidden.then_some(HIDDEN), at)
    }

    /// Takes them off all files, and with them the tags that are a name of theirs.
    pub fn forget(&self, album: &Album, at: u64) -> Vec<Note> {
        let is_theirs = |tag| album.people().once_named(tag).is_some_and(|it| it.name == self.name);
        let tags = album
            .words()
            .filter(|(file, field, tag)| *field == Field::Tag && self.is_in(file) && is_theirs(*tag));
        let mut notes = notes(self.keys.iter(), Field::Listed, Some(FORGOTTEN), at);
        notes.extend(tags.map(|(file, _, tag)| Note::tag(file, tag, false, at)));
        notes
    }
}

fn notes<'a>(
    keys: impl Iterator<Item = &'a String>,
    field: Field,
    value: Option<&str>,
    at: u64,
) -> Vec<Note> {
    keys.map(|key| Note { key: key.clone(), ..Note::of_album(field, value.map(str::to_owned), at) }).collect()
}
