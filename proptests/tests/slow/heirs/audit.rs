//! Compares the honest devices with the models.

use std::collections::BTreeMap;

use crdt::fact::Role;

use super::content::{Kind, State, Thing, Writer};
use super::edits::{file_of, sightings};
use super::family::Family;
use super::home::user;

impl Family {
    /// Called whenever a device has gone to another album.
    pub(crate) fn audit_move(&mut self, device: usize) {
        let (person, album) = (self.homes[device].person, self.homes[device].in_use);
        let event = if self.consent.has_chosen(person, album) { "arrives" } else { "follows unasked" };
        self.tell(device, event, "");

        if self.homes[device].trust == Writer::Honest && !self.consent.allows_meanwhile(person, album) {
            self.fail("moved without consent, or back", &format!("device {device}"));
        }
    }

    /// Called when all have met.
    pub(crate) fn audit(&mut self) {
        let mut honest = self.devices();
        honest.retain(|device| self.homes[*device].trust == Writer::Honest);

        let mut places = BTreeMap::new();
        for device in honest.iter().copied() {
            let (person, album) = (self.homes[device].person, self.homes[device].in_use);
            if *places.entry(person).or_insert(album) != album {
                self.fail("one person's devices are in two albums", &format!("device {device}"));
            }
            if !self.consent.allows_in_the_end(person, album) {
                self.fail("the last choice does not count", &format!("device {device}"));
            }
            self.consent.arrive(person, album);
            self.promise_own_changes(device);
        }

        for device in honest {
            for thing in self.content.things() {
                self.audit_author(device, thing);
                self.audit_state(device, thing);
            }
        }
    }

    fn promise_own_changes(&mut self, device: usize) {
        let home = &self.homes[device];
        if home.album().may(&home.user(), Role::Contributor) {
            for archive in home.archives() {
                self.content.promise_own_changes(home.person, &home.albums[&archive], home.album());
            }
        }
    }

    fn audit_author(&mut self, device: usize, thing: Thing) {
        let home = &self.homes[device];
        let album = home.album();
        let seen = sightings(album, thing);

        // Only a device that has the old album can tell that an heir has lied.
        if let Some(forged_in) = self.forgeries.get(&thing) {
            let is_by_heir = album.continues().is_some() && album.owner() == Some(user(thing.author));
            if *forged_in != album.id() || (is_by_heir && home.source_of(album).is_none()) {
                return;
            }
            if is_by_heir && album.false_claim_count() > 0 {
                self.events.push("sees through a claim");
            }
        }

        // In any album, a restored photo is the restorer's while its first entry, or the removal of that, is on hold.
        let may_be_held =
            self.content.may_be_held(thing) || (thing.author == 'D' && !self.content.spoiled.is_empty());
        let has_other_author = seen.iter().any(|it| it.author != user(thing.author));

        let details = format!("device {device}, {thing:?}");
        if has_other_author && !(may_be_held && self.content.was_restored(thing)) {
            self.fail("another author", &details);
        }
        if seen.len() > self.content.entries_max(thing) {
            self.fail("doubled", &details);
        }
    }

    fn audit_state(&mut self, device: usize, thing: Thing) {
        let album = self.homes[device].album();
        let photo = match thing.kind {
            Kind::Stars => Some(thing.number),
            Kind::Comment { photo } => Some(photo),
            Kind::Photo | Kind::Line => None,
        };
        let is_gone = |photo: u64| self.content.was_purged(photo) || !album.names_blob(&file_of(photo));
        if photo.is_some_and(is_gone) || self.content.spoiled.contains(&album.id()) {
            return;
        }

        let state = sightings(album, thing).first().map_or(State::Absent, |seen| seen.state);
        let allowed = self.content.allowed(album.id(), thing);
        if album.continues().is_some() {
            self.looks += 1;
            self.strict_looks += usize::from(allowed.len() == 1);
        }
        if allowed.contains(&state) {
            return;
        }

        let fault = match thing.kind {
            Kind::Photo => format!("a photo is {state:?} instead of {allowed:?}"),
            Kind::Stars if state.is_shown() => "wrong stars".to_owned(),
            Kind::Stars => "lost stars".to_owned(),
            _ => format!("words are {state:?}"),
        };
        let details = format!("device {device} in {}, {thing:?}, {state:?}", self.label(album.id()));
        self.fail(&fault, &details);
    }
}
