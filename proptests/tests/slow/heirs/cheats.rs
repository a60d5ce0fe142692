//! What the hostile member does, and a thief with a member's device. They write into any album that they have.

use crdt::carry::Scope;
use crdt::fact::{Fact, Role};
use crdt::{Album, Draft};
use proptests::world::people;
use rand::Rng;

use super::content::{Kind, State, Thing, Writer};
use super::edits::{entry_of, saying};
use super::family::{Family, HOSTILE};
use super::home::{incarnation, send, user};

impl Family {
    /// Takes a step in one of the device's albums, even if it is hidden.
    fn in_any_album(&mut self, device: usize, step: impl FnOnce(&mut Family) -> Option<()>) -> Option<()> {
        let mut albums = self.homes[device].archives();
        let in_use = self.homes[device].in_use;
        albums.push(in_use);

        self.homes[device].in_use = self.pick(albums)?;
        let outcome = step(self);
        self.homes[device].in_use = in_use;
        outcome
    }

    /// M writes as a new actor that has seen only the beginning of the album.
    pub(crate) fn backdate(&mut self, heir: usize) -> Option<()> {
        self.in_any_album(HOSTILE, |family| {
            let home = &mut family.homes[HOSTILE];
            let (id, mut present) = (home.in_use, home.album().clone());
            let mut past = Album::empty(id);
            send(&present, &mut past, family.random.gen_range(1..=present.op_count()));

            home.albums.insert(id, past);
            home.author.incarnation = incarnation(family.now);
            let event = family.write_in_the_past(heir);

            let home = &mut family.homes[HOSTILE];
            send(home.album(), &mut present, usize::MAX);
            home.albums.insert(id, present);
            family.tell(HOSTILE, event?, "");
            Some(())
        })
    }

    fn write_in_the_past(&mut self, heir: usize) -> Option<&'static str> {
        match self.random.gen_range(0..6) {
            0 => {
                self.write(HOSTILE, saying(people::role(b'D', Role::None)))?;
                self.content.spoiled.insert(self.homes[HOSTILE].in_use);
                Some("backdates a member's removal")
            }
            1 | 2 => self.name_heir(HOSTILE, heir).map(|()| "backdates a hand-over"),
            _ => self.remove(HOSTILE).map(|()| "backdates a photo's removal"),
        }
    }

    pub(crate) fn remove_offers(&mut self, _: usize) -> Option<()> {
        self.in_any_album(HOSTILE, |family| {
            let album = family.homes[HOSTILE].album();
            (!album.offers().is_empty()).then_some(())?;

            let mut removes = album.live_facts();
            removes.retain(|id| album.is_about_succession(id) && !album.read_fact(id).unwrap().is_member());
            family.write(HOSTILE, Draft { facts: Vec::new(), removes })?;
            family.tell(HOSTILE, "removes offers and choices", "");
            Some(())
        })
    }

    /// M adds a photo, and says that C had added it to the old album.
    pub(crate) fn claim_falsely(&mut self, _: usize) -> Option<()> {
        let thing = Thing { kind: Kind::Photo, author: 'M', number: self.now };
        let label = format!(r#"{{"kind":"chat","was":"{}","name":"C","again":0,"at":1}}"#, user('C'));
        let facts = vec![Fact::verbatim(label), entry_of(thing.number)];

        self.write(HOSTILE, Draft { facts, removes: Vec::new() })?;
        self.forgeries.insert(thing, self.homes[HOSTILE].in_use);
        self.record(HOSTILE, "claims falsely", thing, State::Shown);
        Some(())
    }

    /// M gets at the owner's computer, but not at the password for the root key.
    pub(crate) fn forge_hand_over(&mut self, _: usize) -> Option<()> {
        let owner = self.owners_device(HOSTILE).filter(|owner| *owner != HOSTILE)?;
        let home = &mut self.homes[owner];
        let forged = home.album().hand_over(&home.author.device, user('M'), self.now);

        home.state(home.in_use, &forged)?;
        self.tell(owner, "forges a hand-over", "");
        self.continue_album(HOSTILE)
    }

    /// The first time a device is stolen and revoked. From then on the thief writes without hearing of that, and M passes it on.
    pub(crate) fn steal(&mut self, _: usize) -> Option<()> {
        let Some(thief) = self.homes.iter().position(|home| home.trust == Writer::Thief) else {
            return self.revoke();
        };

        match self.random.gen_range(0..5) {
            0 => self.continue_as_thief(thief)?,
            1 => {
                let archive = self.pick(self.homes[thief].archives())?;
                self.homes[thief].choose(archive, self.now)?;
                self.tell(thief, "chooses as a thief", &self.label(archive));
            }
            kind => {
                self.in_any_album(
                    thief,
                    |it| if kind == 2 { it.remove(thief) } else { it.add_photo(thief) },
                )?;
                self.tell(thief, "edits as a thief", "");
            }
        }

        for album in self.homes[thief].archives().into_iter().chain([self.homes[thief].in_use]) {
            self.homes[HOSTILE].fetch(album);
        }
        self.pull(HOSTILE, thief, usize::MAX);

        // The revocation comes to M with the same albums, as the model takes it to be known wherever they are.
        for other in self.devices() {
            self.pull(HOSTILE, other, usize::MAX);
        }
        self.settle(HOSTILE);
        Some(())
    }

    fn revoke(&mut self) -> Option<()> {
        let (kept, stolen): (usize, usize) = self.pick(vec![(0, 1), (3, 4)])?;
        self.random.gen_ratio(1, 2).then_some(())?;
        self.meet_all()?;
        self.homes[stolen].trust = Writer::Thief;
        let revocation = Fact::Revoke { device: self.homes[stolen].author.certificate.device, at: self.now };

        // A computer that was set up after the succession has no archive to write this into.
        let home = &mut self.homes[kept];
        let mut albums = if self.random.gen_ratio(1, 2) { home.archives() } else { Vec::new() };
        albums.push(home.in_use);

        let root = home.root(self.now);
        for id in &albums {
            home.albums.get_mut(id)?.author(&root, saying(revocation.clone())).unwrap();
            self.content.warned.insert(*id);
        }
        self.tell(kept, "revokes a stolen device", &format!("in {} albums", albums.len()));
        self.meet_all()
    }

    fn continue_as_thief(&mut self, thief: usize) -> Option<()> {
        let new = self.begin_successor(thief)?;
        let home = &mut self.homes[thief];
        let old = home.in_use;

        let members = home.albums[&new].inherit_members(home.album(), &home.album().roster(), self.now);
        home.state(new, &members)?;
        home.write(new, home.plan(old, new, Scope::Everything, self.now))?;
        home.choose(new, self.now)?;

        // From the new album the device writes its offer, and the hints for its user's other device.
        home.in_use = new;
        home.take_steps(self.now);
        home.in_use = old;

        self.homes[HOSTILE].fetch(new);
        self.tell(thief, "continues as a thief", &self.label(new));
        Some(())
    }
}
