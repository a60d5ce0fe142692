//! The plain model of where a person may be: in the album that they last chose, or in one to which owners handed it on.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::AlbumId;

use super::content::Person;

#[derive(Default)]
pub(crate) struct Consent {
    /// Each successor with the album that it continues, and its heir.
    pub successors: BTreeMap<AlbumId, (AlbumId, Person)>,
    /// The heirs whom an album's owner has named with the root key.
    pub hand_overs: BTreeSet<(AlbumId, Person)>,
    /// Where each person was when all last met, and then what they have typed since.
    choices: BTreeMap<Person, Vec<AlbumId>>,
}

impl Consent {
    pub(crate) fn choose(&mut self, person: Person, album: AlbumId) {
        self.choices.entry(person).or_default().push(album);
    }

    /// All devices of the person are in this album, so no earlier choice may move them any more.
    pub(crate) fn arrive(&mut self, person: Person, album: AlbumId) {
        self.choices.insert(person, vec![album]);
    }

    /// Whether a device may go there that has perhaps not heard of the person's last choice.
    pub(crate) fn allows_meanwhile(&self, person: Person, album: AlbumId) -> bool {
        self.choices[&person].iter().any(|chosen| self.leads(*chosen, album))
    }

    pub(crate) fn allows_in_the_end(&self, person: Person, album: AlbumId) -> bool {
        self.choices[&person].last().is_some_and(|chosen| self.leads(*chosen, album))
    }

    pub(crate) fn has_chosen(&self, person: Person, album: AlbumId) -> bool {
        self.choices[&person].contains(&album)
    }

    fn leads(&self, from: AlbumId, to: AlbumId) -> bool {
        let handed_over = self.successors.get(&to).filter(|founding| self.hand_overs.contains(*founding));
        from == to || handed_over.is_some_and(|(old, _)| self.leads(from, *old))
    }
}
