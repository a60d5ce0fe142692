//! The commands `set-role USER owner`, `continue-album` and `enter-album`, in the steps that `cli::succession` takes.

use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, AlbumSeed};
use crdt::succession::Unfit;
use proptests::world::people;
use rand::Rng;

use super::content::{Occasion, Writer};
use super::edits::saying;
use super::family::Family;
use super::home::user;

/// With more albums the members would hardly ever be in the same one.
const ALBUMS_MAX: usize = 5;

impl Family {
    /// A device of the owner of the album that this device uses, if it uses that album too.
    pub(crate) fn owners_device(&self, device: usize) -> Option<usize> {
        let album = self.homes[device].album();
        self.devices().into_iter().find(|other| {
            let home = &self.homes[*other];
            home.in_use == album.id() && album.owner() == Some(home.user())
        })
    }

    pub(crate) fn name_heir(&mut self, owner: usize, heir: usize) -> Option<()> {
        let heir = self.homes[heir].person;
        let home = &mut self.homes[owner];
        (home.album().owner() == Some(home.user()) && heir != home.person).then_some(())?;

        let statement = home.album().hand_over(&home.root(self.now).device, user(heir), self.now);
        home.state(home.in_use, &statement)?;
        self.consent.hand_overs.insert((home.in_use, heir));
        self.tell(owner, "hands over", &format!("to {heir}"));
        Some(())
    }

    pub(crate) fn hand_over(&mut self, heir: usize) -> Option<()> {
        let owner = self.owners_device(heir)?;
        self.name_heir(owner, heir)?;
        self.pull(heir, owner, usize::MAX);
        self.continue_album(heir)
    }

    pub(crate) fn remove_hostile_member(&mut self, device: usize) -> Option<()> {
        let owner = self.owners_device(device).filter(|it| self.homes[*it].trust == Writer::Honest)?;
        self.write(owner, saying(people::role(b'M', Role::None)))?;
        self.tell(owner, "removes the hostile member", "");
        Some(())
    }

    pub(crate) fn continue_album(&mut self, device: usize) -> Option<()> {
        self.settle(device);
        let home = &self.homes[device];
        let (old, new) = if home.album().owner() == Some(home.user()) {
            (home.album().continues().filter(|old| home.archives().contains(old))?, home.in_use)
        } else {
            (home.in_use, self.find_or_begin(device)?)
        };

        if self.unfinished.contains_key(&new) && self.random.gen_ratio(1, 3) {
            self.kill_half_way(device, old, new);
            self.random.gen_ratio(2, 3).then_some(())?;
            self.meet_another(device);
            (self.homes[device].in_use == old).then_some(())?;
            self.tell(device, "finishes after a kill", "");
        }

        self.write_members(device, old, new);
        if let Some(known) = self.unfinished.remove(&new) {
            self.carry(device, old, new, Occasion::Founding);
            self.content.promise(&self.homes[device].albums[&new], known);
        } else {
            self.tell(device, "continues again", &self.label(new));
            self.carry(device, old, new, Occasion::Repetition);
        }
        if self.homes[device].in_use != new {
            self.choose(device, new)?;
        }

        let home = &mut self.homes[device];
        if home.albums[&old].offers().iter().all(|offer| offer.next != new) {
            let offer = home.albums[&old].offer(&home.albums[&new], self.now);
            home.state(old, &offer);
        }
        Some(())
    }

    fn find_or_begin(&mut self, device: usize) -> Option<AlbumId> {
        let home = &self.homes[device];
        let (old, me) = (home.album(), home.user());
        let is_usable = |album: &&Album| {
            (album.continues(), album.owner()) == (Some(old.id()), Some(me))
                && old.check_successor(album, &me) != Err(Unfit::Disowned)
        };

        // One that the person's other device has finished may have arrived only in part.
        if let Some(begun) = home.albums.values().find(is_usable) {
            return (begun.is_ready() || self.unfinished.contains_key(&begun.id())).then_some(begun.id());
        }

        let rivals = self.consent.successors.values().filter(|(from, _)| *from == old.id()).count();
        if self.albums.len() >= ALBUMS_MAX || rivals >= 2 || old.offers().iter().any(|offer| offer.by == me) {
            return None;
        }
        let event = match rivals {
            0 if old.continues().is_some() => "continues a successor",
            0 => "continues",
            _ => "continues beside another heir",
        };

        let (known, founding) = (self.content.known_in(old), (old.id(), home.person));
        let new = self.begin_successor(device)?;
        self.unfinished.insert(new, known);
        self.consent.successors.insert(new, founding);
        self.tell(device, event, &format!("as {}", self.label(new)));
        Some(new)
    }

    pub(crate) fn begin_successor(&mut self, device: usize) -> Option<AlbumId> {
        let home = &mut self.homes[device];
        let (name, seed) = (home.person.to_string(), AlbumSeed([0; 16]));
        let (album, _) = Album::create_successor(&home.author, seed, home.album(), &name, self.now).ok()?;

        let id = album.id();
        home.albums.insert(id, album);
        self.albums.push(id);
        Some(id)
    }

    fn write_members(&mut self, device: usize, old: AlbumId, new: AlbumId) {
        let mut roster = self.homes[device].albums[&old].roster();
        if self.unfinished.contains_key(&new) && self.random.gen_ratio(1, 5) {
            let left_out = user(if self.homes[device].person == 'M' { 'D' } else { 'M' });
            roster.entry(left_out).and_modify(|(role, _)| *role = Role::None);
            self.tell(device, "continues without a member", "");
        }

        let home = &mut self.homes[device];
        let members = home.albums[&new].inherit_members(&home.albums[&old], &roster, self.now);
        home.state(new, &members);
        if self.unfinished.contains_key(&new) && self.content.warned.contains(&old) {
            self.content.warned.insert(new);
        }
    }

    fn kill_half_way(&mut self, device: usize, old: AlbumId, new: AlbumId) {
        self.write_members(device, old, new);
        if let Some(draft) = self.plan(device, old, new, Occasion::Founding) {
            let count = self.random.gen_range(0..=draft.facts.len() / 2);
            self.homes[device].write_partly(new, draft, count);
            self.tell(device, "is killed while carrying", &format!("after {count} ops"));
        }
    }

    /// Any finished album can be asked for by its name, whether it is offered or not.
    pub(crate) fn enter_album(&mut self, device: usize) -> Option<()> {
        let id = self.pick(self.albums.clone()).filter(|id| !self.unfinished.contains_key(id))?;
        let has_it = |other: &usize| self.homes[*other].albums.get(&id).is_some_and(Album::has_genesis);
        let sources: Vec<usize> = self.devices().into_iter().filter(has_it).collect();
        let source = self.pick(sources)?;

        self.homes[device].fetch(id);
        if self.pull(device, source, usize::MAX) {
            self.tell(device, "hears", &format!("{source}, also about {}", self.label(id)));
        }
        self.settle(device);

        let home = &self.homes[device];
        let (album, archives) = (&home.albums[&id], home.archives());
        if archives.contains(&id) {
            (album.may(&home.user(), Role::Viewer) && self.random.gen_ratio(1, 3)).then_some(())?;
            self.tell(device, "goes back", &self.label(id));
            return self.choose(device, id);
        }

        let old = album.continues().filter(|old| *old == home.in_use || archives.contains(old))?;
        (id != home.in_use).then_some(())?;
        home.albums[&old].check_successor(album, &home.user()).ok()?;

        // Only a thief's album is no successor to the model.
        if !self.consent.successors.contains_key(&id) {
            self.fail("a thief's album can be followed", &self.label(id));
        }
        self.tell(device, "says yes", &self.label(id));
        self.choose(device, id)
    }

    fn choose(&mut self, device: usize, album: AlbumId) -> Option<()> {
        self.homes[device].choose(album, self.now)?;
        self.consent.choose(self.homes[device].person, album);
        self.settle(device);
        Some(())
    }
}
