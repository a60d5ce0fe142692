//! Plans what one command says about people and photos. A name is written with one file, but is about its photo
//! ([`PhotoPeople`]). So taking a name off may need notes about several files.

use crdt::note::Note;
use crdt::note::people::{Area, Naming, Person, Presence, TooMany};
use node::stacks::PhotoPeople;

use super::tags;
use commands_core::prelude::*;

pub(crate) struct PeoplePlan<'a> {
    album: &'a Album,
    pub(crate) people: PhotoPeople<'a>,
    naming: Naming<'a>,
    /// The tags that go with names, by file and tag.
    taken_off: BTreeMap<(Option<BlobHash>, String), Note>,
    at: u64,
}

impl<'a> PeoplePlan<'a> {
    pub(crate) fn new(node: &Snapshot, album: &'a Album, at: u64) -> Self {
        let people = PhotoPeople::of(node, album);
        PeoplePlan {
            album,
            people,
            naming: Naming::new(album, node.user(), at),
            taken_off: BTreeMap::new(),
            at,
        }
    }

    /// Plans what a member says. Returns whether anything changes.
    pub(crate) fn say(&mut self, name: &str, file: BlobHash, presence: Presence) -> Result<bool, TooMany> {
        match (self.album.people().named(name), presence) {
            (Some(person), Presence::Not) => self.take_off(person, file),
            (Some(person), Presence::In(_)) if self.people.is_denied(person, &file) => {
                // The word about the top would count against this one.
                self.naming.say(name, file, presence)?;
                self.naming.say(name, self.people.top_of(&file), Presence::In(None))
            }
            _ => self.naming.say(name, file, presence),
        }
    }

    /// Plans what a file says, which only fills gaps. Returns whether anything changes.
    pub(crate) fn bring(&mut self, name: &str, file: BlobHash, area: Option<Area>) -> Result<bool, TooMany> {
        self.naming.bring(name, file, area)
    }

    /// Says that a person is not in the photo of a file. The tags of their name go too. Returns whether anything changes.
    pub(crate) fn take_off(&mut self, person: &Person, file: BlobHash) -> Result<bool, TooMany> {
        let top = self.people.top_of(&file);
        let mut changes = false;

        for source in self.people.sources(&file) {
            if source == top || person.is_in(&source) {
                changes |= self.naming.say(&person.name, source, Presence::Not)?;
            }
            for note in tags::take_off(self.album, person, &source, self.at) {
                self.taken_off.insert((note.image, note.key.clone()), note);
                changes = true;
            }
        }
        Ok(changes)
    }

    /// The people other than `name` who have their box on this face.
    pub(crate) fn others_at(&self, name: &str, file: &BlobHash, face: Area) -> Vec<&'a Person> {
        let meant = self.album.people().named(name);
        let mut people = self.people.people_at(file, face);
        people.retain(|person| meant.is_none_or(|meant| meant.name != person.name));
        people
    }

    pub(crate) fn into_notes(self) -> Vec<Note> {
        let mut notes = self.naming.into_notes();
        notes.extend(self.taken_off.into_values());
        notes
    }
}
