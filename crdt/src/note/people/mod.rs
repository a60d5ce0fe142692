//! Who is in the photos (docs/internals/protocol.md §22).
//!
//! Notes speak of somebody by a *key*: the name under which they were first named. So two members who name "Grandma" apart write
//! the same key. Renaming, merging, hiding and forgetting are notes about a key, and change no note about a file. That is why they
//! also reach photos that were named meanwhile, and why a merge can be split again.
//!
//! `gather` works out the people from the notes, and `naming` plans new notes.

mod area;
mod gather;
mod naming;

use std::collections::{BTreeMap, BTreeSet};

use super::table::{THE_ALBUM, note_keys};
use super::{Field, Note, YES};
use crate::album::Album;
use crate::graph::{FactPosition, UserNumber};
use crate::id::BlobHash;
use crate::limits::TAG_BYTES_MAX;
pub use area::Area;
pub use naming::{Naming, TooMany};

/// The value of a note that says "is not in this file", or that forbids grouping faces.
pub const NO: &str = "no";
/// A value of [`Field::Listed`].
pub const HIDDEN: &str = "hidden";
/// The other one.
pub const FORGOTTEN: &str = "forgotten";

/// Stands between the name and the number in the key of somebody whose name was another's key before. No name has it.
const NUMBER_SIGN: char = '\t';

/// What members say of a person and a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    /// They are in it, perhaps at a known spot.
    In(Option<Area>),
    /// They are not, whatever a machine or the file may say.
    Not,
}

impl Presence {
    /// The spot, if one is known.
    pub fn area(self) -> Option<Area> {
        if let Presence::In(area) = self { area } else { None }
    }

    /// What counts if it is said under two keys of one person: the first box, and "in" before "not".
    fn or(self, other: Presence) -> Presence {
        if self.area().is_some() || other == Presence::Not { self } else { other }
    }

    pub(super) fn read(value: &str) -> Option<Presence> {
        match value {
            YES => Some(Presence::In(None)),
            NO => Some(Presence::Not),
            area => Area::read(area).map(|area| Presence::In(Some(area))),
        }
    }

    fn text(self) -> String {
        match self {
            Presence::In(area) => area.map_or(YES.to_owned(), Area::text),
            Presence::Not => NO.to_owned(),
        }
    }
}

/// Somebody whom members have named. Names must be cleaned before they are shown.
#[derive(Debug, Clone, Default)]
pub struct Person {
    /// No other person of the album has it, in any letter case.
    pub name: String,
    /// Whether lists, searches and suggestions leave them out.
    pub is_hidden: bool,
    /// The files that they are in, sorted; also those that are not in the album.
    pub files: Vec<BlobHash>,
    /// All their keys, sorted.
    keys: Vec<String>,
    /// Those that are merged into no other. There is at least one.
    heads: Vec<String>,
    /// Their other keys, each with the name that it has by itself.
    merged: Vec<(String, String)>,
}

impl Person {
    /// Whether they are in this file.
    pub fn is_in(&self, file: &BlobHash) -> bool {
        self.files.binary_search(file).is_ok()
    }

    /// The names of those who were merged into them.
    pub fn merged_names(&self) -> BTreeSet<&str> {
        let names = self.merged.iter().map(|(_, name)| name.as_str());
        names.filter(|name| !super::is_same_tag(name, &self.name)).collect()
    }
}

/// The people of an album.
#[derive(Debug, Clone, Default)]
pub struct People {
    all: Vec<Person>,
    /// For each key its person's place in `all`; `None` if it is forgotten.
    by_key: BTreeMap<String, Option<usize>>,
    /// For each name that anybody has or had, in lower case, the key with the best claim to it.
    by_name: BTreeMap<String, (Claim, String)>,
    /// How many keys that are not forgotten each member was the first to use.
    named_counts: BTreeMap<UserNumber, usize>,
    mark: u64,
}

/// How a key comes by a name, the best way first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    Present,
    Merged,
    Former,
    Forgotten,
}

impl People {
    /// From A to Z, also those who are hidden or in no file.
    pub fn all(&self) -> &[Person] {
        &self.all
    }

    /// Who has this name in any letter case, or has somebody with it merged into them.
    pub fn named(&self, name: &str) -> Option<&Person> {
        self.of_key(self.key_of(name, Claim::Merged)?)
    }

    /// Who is meant by a name in a file or a tag, which may be older than a renaming.
    pub fn once_named(&self, name: &str) -> Option<&Person> {
        self.of_key(self.key_of(name, Claim::Former)?)
    }

    /// The key of whoever has this name, or else had it. It stands for that person whatever they are called later.
    pub fn lasting_key(&self, name: &str) -> Option<&str> {
        self.key_of(name, Claim::Former)
    }

    /// The person behind a key. `None` if they were forgotten, or if no note speaks of them any more.
    pub fn of_key(&self, key: &str) -> Option<&Person> {
        self.all.get((*self.by_key.get(key)?)?)
    }

    /// Whether a tag, or a level of it as in `People/Anna`, is a name that anybody has or had.
    pub fn is_name(&self, tag: &str) -> bool {
        tag.split(['/', '|']).chain([tag]).any(|name| self.key_of(name.trim(), Claim::Forgotten).is_some())
    }

    /// Whether only somebody who was forgotten had this name.
    pub fn has_forgotten(&self, name: &str) -> bool {
        self.by_name.get(&name.to_lowercase()).is_some_and(|(claim, _)| *claim == Claim::Forgotten)
    }

    /// A number that changes with any note about people. It means nothing to another device.
    pub fn mark(&self) -> u64 {
        self.mark
    }

    fn key_of(&self, name: &str, weakest: Claim) -> Option<&str> {
        self.by_name.get(&name.to_lowercase()).filter(|(claim, _)| *claim <= weakest).map(|(_, key)| &key[..])
    }
}

/// The name that a key has until it is renamed.
fn first_name(key: &str) -> &str {
    key.split_once(NUMBER_SIGN).map_or(key, |(name, _)| name)
}

pub(super) fn is_key(text: &str) -> bool {
    let (name, number) = text.split_once(NUMBER_SIGN).unwrap_or((text, ""));
    (1..=TAG_BYTES_MAX).contains(&name.len()) && number.len() <= 10
}

impl Album {
    /// Its people. The first call after a note about people came or went reads all such notes.
    pub fn people(&self) -> &People {
        self.live.notes.people.get_or_init(|| gather::gather(self).into())
    }

    /// All who are said to be in a file or not in it, from A to Z.
    pub fn presences(&self, file: &BlobHash) -> Vec<(&Person, Presence)> {
        let mut found = BTreeMap::new();
        for (key, presence) in self.presences_by_key(file) {
            let Some(Some(person)) = self.people().by_key.get(key) else { continue };
            let counting = found.entry(*person).or_insert(presence);
            *counting = counting.or(presence);
        }
        found.into_iter().map(|(person, presence)| (&self.people().all[person], presence)).collect()
    }

    /// What is said of one person and a file.
    pub fn presence(&self, person: &Person, file: &BlobHash) -> Option<Presence> {
        let said =
            |key: &String| Presence::read(self.live.notes.value(&self.graph, *file, Field::Person, key)?);
        person.keys.iter().filter_map(said).reduce(Presence::or)
    }

    /// Where a person is in a file.
    pub fn area_of(&self, person: &Person, file: &BlobHash) -> Option<Area> {
        self.presence(person, file)?.area()
    }

    /// The files of the album that a person is in.
    pub fn files_with(&self, person: &Person) -> impl Iterator<Item = BlobHash> {
        person.files.iter().copied().filter(|file| self.live.images.has_file(&self.graph, file))
    }

    /// Who is in a file and where, from A to Z.
    pub fn people_in(&self, file: &BlobHash) -> impl Iterator<Item = (&Person, Option<Area>)> + use<'_> {
        let present = self.presences(file).into_iter().filter(|(_, presence)| *presence != Presence::Not);
        present.map(|(person, presence)| (person, presence.area()))
    }

    /// The names of those in a file who are not hidden.
    pub fn names_in(&self, file: &BlobHash) -> Vec<String> {
        self.people_in(file).filter(|it| !it.0.is_hidden).map(|it| it.0.name.clone()).collect()
    }

    /// Where people who were forgotten are in a file.
    pub fn forgotten_areas(&self, file: &BlobHash) -> Vec<Area> {
        let forgotten = self.presences_by_key(file).filter(|(key, _)| self.is_forgotten(key));
        forgotten.filter_map(|(_, presence)| presence.area()).collect()
    }

    /// Whether the owner forbids members' machines to group the faces in it.
    pub fn forbids_faces(&self) -> bool {
        self.noted(&THE_ALBUM, Field::Faces).is_some()
    }

    pub(crate) fn is_forgotten(&self, key: &str) -> bool {
        self.live.notes.value(&self.graph, THE_ALBUM, Field::Listed, key) == Some(FORGOTTEN)
    }

    /// Whether a note renames, merges, hides or forgets somebody who was named in this file.
    pub(crate) fn is_about_somebody_in(&self, note: FactPosition, file: &BlobHash) -> bool {
        let keys = note_keys(&self.graph, note);
        keys.field.is_of_person()
            && self.live.notes.value(&self.graph, *file, Field::Person, keys.key).is_some()
    }

    /// A note as people read it: with names and titles in the place of keys, as they were before it, and without the words about a purged photo.
    /// `position` is `None` if it is not written yet.
    pub(crate) fn with_names_then(&self, mut note: Note, position: Option<FactPosition>) -> Note {
        // A renaming that was made apart can be earlier in the order, but the note's author did not know that name.
        let was_known = |alias: FactPosition, note: FactPosition| {
            let is_in_past = alias.op == note.op || self.graph.sees(note.op, alias.op);
            is_in_past && self.graph.order(alias) < self.graph.order(note)
        };

        let name = |key: &str| {
            let notes = self.live.notes.starting_at(&self.graph, THE_ALBUM, Field::Alias, key);
            let mut aliases = notes.take(super::view::RIVALS_MAX).take_while(|(_, alias)| alias.key == key);
            let alias = aliases.find(|(alias, _)| position.is_none_or(|it| was_known(*alias, it)));
            alias.and_then(|(_, alias)| alias.value).unwrap_or(first_name(key)).to_owned()
        };
        if note.field.is_about_people() {
            note.key = name(&note.key);
        }
        if note.field.is_of_chapter() || note.field == Field::Position {
            note.key = self.title_for(&note, position);
        }
        if note.field == Field::Same {
            note.value = note.value.as_deref().map(name);
        }
        self.without_purged_words(note)
    }

    /// A note that is about to be written, with people's names in the place of their keys.
    pub fn with_names(&self, note: Note) -> Note {
        self.with_names_then(note, None)
    }

    fn presences_by_key(&self, file: &BlobHash) -> impl Iterator<Item = (&str, Presence)> + use<'_> {
        let mut last_key = None;
        let notes = self.live.notes.starting_at(&self.graph, *file, Field::Person, "").map(|(_, keys)| keys);
        let newest = notes.filter(move |keys| last_key.replace(keys.key) != Some(keys.key));
        newest.filter_map(|keys| Some((keys.key, Presence::read(keys.value?)?)))
    }
}
