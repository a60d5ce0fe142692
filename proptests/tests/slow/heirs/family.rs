//! Five people with seven devices, and how those meet. In stories `C3` is device 3, which is C's, and `#0` the first album.

use std::collections::BTreeMap;

use crdt::carry::Scope;
use crdt::fact::Role;
use crdt::id::{AlbumId, AlbumSeed};
use crdt::{Album, Draft};
use proptests::world::people;
use rand::{Rng, RngCore, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::consent::Consent;
use super::content::{Content, Occasion, Person, Promises, Thing, Writer};
use super::home::{Home, incarnation, send};

/// The owner of each device.
const PEOPLE: [Person; 7] = ['A', 'A', 'B', 'C', 'C', 'D', 'M'];
/// The device of M, the hostile member.
pub(crate) const HOSTILE: usize = 6;
/// What repeats itself more often than this never ends.
const ROUNDS_MAX: usize = 32;

pub(crate) struct Family {
    pub random: ChaCha8Rng,
    pub now: u64,
    pub homes: Vec<Home>,
    /// In the order of their founding.
    pub albums: Vec<AlbumId>,
    /// The successors that are not finished, each with what its heir knew at the beginning.
    pub unfinished: BTreeMap<AlbumId, Promises>,
    /// Photos that M has added in another's name, and where.
    pub forgeries: BTreeMap<Thing, AlbumId>,
    pub content: Content,
    pub consent: Consent,

    pub story: Vec<String>,
    pub events: Vec<&'static str>,
    /// The kind of the first fault. The story has its details.
    pub fault: Option<String>,
    pub looks: usize,
    pub strict_looks: usize,
}

impl Family {
    /// By the seed M is a contributor, a curator or the first owner.
    pub(crate) fn new(seed: u64) -> Family {
        let hostile_role = [Role::Contributor, Role::Curator, Role::Owner][seed as usize % 3];
        let owner = if hostile_role == Role::Owner { b'M' } else { b'A' };
        let roles = [
            (b'A', Role::Curator),
            (b'B', Role::Curator),
            (b'C', Role::Contributor),
            (b'D', Role::Contributor),
            (b'M', hostile_role),
        ];

        let founder = people::device(owner, incarnation(0));
        let (mut album, _) =
            Album::create(&founder, AlbumSeed([0; 16]), "trip", &people::name(owner), 0).unwrap();
        let others = roles.into_iter().filter(|(person, _)| *person != owner);
        let facts = others.map(|(person, role)| people::grant(person, role)).collect();
        album.author(&founder, Draft { facts, removes: Vec::new() }).unwrap();

        let mut consent = Consent::default();
        let mut homes = Vec::new();
        for (device, person) in PEOPLE.into_iter().enumerate() {
            let trust = if device == HOSTILE { Writer::Hostile } else { Writer::Honest };
            homes.push(Home::new(person, device as u8, trust, &album));
            consent.arrive(person, album.id());
        }

        Family {
            random: ChaCha8Rng::seed_from_u64(seed),
            now: 0,
            homes,
            albums: vec![album.id()],
            unfinished: BTreeMap::new(),
            forgeries: BTreeMap::new(),
            content: Content::default(),
            consent,
            story: vec![format!("M is {hostile_role}")],
            events: Vec::new(),
            fault: None,
            looks: 0,
            strict_looks: 0,
        }
    }

    pub(crate) fn pick<T>(&mut self, mut choices: Vec<T>) -> Option<T> {
        let index = (self.random.next_u32() as usize).checked_rem(choices.len())?;
        Some(choices.swap_remove(index))
    }

    /// The devices that are not stolen.
    pub(crate) fn devices(&self) -> Vec<usize> {
        (0..self.homes.len()).filter(|device| self.homes[*device].trust != Writer::Thief).collect()
    }

    pub(crate) fn any_device(&mut self) -> usize {
        self.pick(self.devices()).unwrap()
    }

    pub(crate) fn label(&self, album: AlbumId) -> String {
        format!("#{}", self.albums.iter().position(|other| *other == album).unwrap())
    }

    pub(crate) fn tell(&mut self, device: usize, event: &'static str, details: &str) {
        let home = &self.homes[device];
        let line = format!("{}{device} in {} {event} {details}", home.person, self.label(home.in_use));
        self.story.push(line);
        self.events.push(event);
    }

    pub(crate) fn fail(&mut self, fault: &str, details: &str) {
        if self.fault.is_none() {
            self.story.push(format!("FAULT: {fault}: {details}"));
            self.fault = Some(fault.to_owned());
        }
    }

    /// A device gets at most `limit` ops of each album that both have. Returns whether any came.
    pub(crate) fn pull(&mut self, device: usize, other: usize, limit: usize) -> bool {
        let Ok([home, other]) = self.homes.get_disjoint_mut([device, other]) else { return false };
        let mut count = 0;
        for (id, album) in &mut home.albums {
            count += other.albums.get(id).map_or(0, |theirs| send(theirs, album, limit));
        }
        count > 0
    }

    /// One link in four breaks after a few ops.
    pub(crate) fn meet_another(&mut self, device: usize) -> Option<()> {
        let other = self.any_device();
        let is_cut = self.random.gen_ratio(1, 4);
        let limit = if is_cut { self.random.gen_range(1..6) } else { usize::MAX };

        self.pull(device, other, limit).then_some(())?;
        self.tell(device, if is_cut { "hears a little of" } else { "hears" }, &other.to_string());
        self.settle(device);
        Some(())
    }

    /// All meet until nothing changes any more, and are then audited.
    pub(crate) fn meet_all(&mut self) -> Option<()> {
        self.story.push("all meet".to_owned());
        for round in 0..ROUNDS_MAX {
            let mut is_quiet = true;
            for device in self.devices() {
                let mut is_due = round == 0;
                for other in self.devices() {
                    is_due |= self.pull(device, other, usize::MAX);
                }
                if is_due {
                    self.settle(device);
                    is_quiet = false;
                }
            }

            if is_quiet {
                self.audit();
                return Some(());
            }
        }
        self.fail("the devices never stop writing", "");
        None
    }

    /// All that a node does unasked.
    pub(crate) fn settle(&mut self, device: usize) {
        self.now += 1;
        self.homes[device].check_claims();

        for _ in 0..ROUNDS_MAX {
            if self.homes[device].switch() {
                self.audit_move(device);
            }
            if !self.homes[device].take_steps(self.now) {
                break;
            }
        }

        self.carry_late_changes(device);
    }

    fn carry_late_changes(&mut self, device: usize) {
        for _ in 0..ROUNDS_MAX {
            let home = &mut self.homes[device];
            let followed = home.in_use;
            let Some(archive) = home.archives().into_iter().find(|it| home.renew_mark(*it)) else { return };

            // What came from this archive may have been taken out in another.
            if self.carry(device, archive, followed, Occasion::Following) {
                self.homes[device].marks.retain(|other, _| *other == archive);
            }
        }
        self.fail("archives undo each other's changes", &format!("device {device}"));
    }

    pub(crate) fn plan(
        &mut self,
        device: usize,
        from: AlbumId,
        to: AlbumId,
        occasion: Occasion,
    ) -> Option<Draft> {
        let home = &self.homes[device];
        self.content.allow_carrying(&home.albums[&from], &home.albums[&to], home.person, occasion);

        let scope = if occasion == Occasion::Following { Scope::Own } else { Scope::Everything };
        Some(home.plan(from, to, scope, self.now)).filter(|draft| *draft != Draft::default())
    }

    /// Returns whether anything was written.
    pub(crate) fn carry(&mut self, device: usize, from: AlbumId, to: AlbumId, occasion: Occasion) -> bool {
        let source = format!("from {}", self.label(from));
        for round in 0..4 {
            let Some(draft) = self.plan(device, from, to, occasion) else { return round > 0 };
            if occasion == Occasion::Following {
                let event =
                    if draft.facts.is_empty() { "carries late removals" } else { "carries late additions" };
                self.tell(device, event, &source);
            }

            if self.homes[device].write(to, draft).is_none() {
                self.fail("a plan is refused", &source);
            }
        }
        self.fail("the plans do not end", &source);
        false
    }
}
