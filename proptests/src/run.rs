//! Runs a scenario step by step in a simulated world.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use crdt::FactId;
use crdt::fact::{AcceptRun, Fact, Role};
use crdt::id::{AlbumId, BlobHash, PublicKey};
use engine::{Config, Strategy};

use crate::forks::Forks;
use crate::scenario::{Act, PEERS_MAX, Quantity, Relation, Scenario, Setting, Step};
use crate::world::{Copy, PeerIndex, World, people};

/// Most days that a peer's clock may be wrong, in both directions.
const CLOCK_ERROR_DAYS_MAX: i64 = 700;
const DAY_MS: i64 = 86_400_000;

/// The result of a run without a failure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    /// How many messages, calls and frames reached an engine.
    pub delivered: u64,
    /// How many messages and frames arrived with a flipped bit.
    pub flipped: u64,
    /// A hash of everything that happened, in order. Two runs of the same scenario have the same one.
    pub trace: String,
    /// The albums' digests, as their owners see them.
    pub digests: Vec<String>,
}

/// Runs a scenario to its end. Then all honest members must have the same album, and the audit must find nothing wrong.
///
/// # Errors
/// The message of the check that failed.
pub fn run(scenario: &Scenario) -> Result<Report, String> {
    catch_panic(|| {
        let mut run = Run::new(scenario.seed);
        for step in &scenario.steps {
            run.run_step(step);
        }
        run.finish()
    })
}

/// Calls `body`. If it panics, returns the panic's message instead of printing it.
fn catch_panic<T>(body: impl FnOnce() -> T) -> Result<T, String> {
    thread_local! {
        static LAST_MESSAGE: RefCell<Option<String>> = const { RefCell::new(None) };
        static IS_QUIET: RefCell<bool> = const { RefCell::new(false) };
    }
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let print_message = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if IS_QUIET.with_borrow(|quiet| *quiet) {
                LAST_MESSAGE.with_borrow_mut(|last| *last = Some(info.to_string()));
            } else {
                print_message(info);
            }
        }));
    });
    IS_QUIET.with_borrow_mut(|quiet| *quiet = true);
    let outcome = panic::catch_unwind(AssertUnwindSafe(body));
    IS_QUIET.with_borrow_mut(|quiet| *quiet = false);
    outcome.map_err(|_| LAST_MESSAGE.with_borrow_mut(Option::take).unwrap_or_default())
}

/// The world of a scenario while its steps are run. In all methods `at` is the peer that acts.
struct Run {
    world: World,
    albums: Vec<AlbumId>,
    /// Counts the images and chat lines, to give each a name.
    names_given: usize,
    /// Copies of peers' disks, made by `backup`.
    backups: BTreeMap<PeerIndex, Copy>,
}

impl Run {
    fn new(seed: u64) -> Run {
        Run { world: World::new(seed), albums: Vec::new(), names_given: 0, backups: BTreeMap::new() }
    }

    fn run_step(&mut self, step: &Step) {
        match step {
            Step::People(count, strategy) => self.add_people(*count, *strategy),
            Step::Links(shape) => {
                self.world.net.shape = *shape;
                self.world.recheck_links();
            }
            Step::Net(setting, low, high) => self.change_net(*setting, *low, *high),
            Step::Mute(on) => self.world.net.mute = *on,
            Step::Peer(number, act) => {
                if let Some(at) = self.peer_index(*number) {
                    self.perform(at, *act);
                }
            }
            Step::Cut(one, other) => {
                if let (Some(one), Some(other)) = (self.peer_index(*one), self.peer_index(*other)) {
                    self.world.part(one, other);
                }
            }
            Step::Partition(group) => {
                let group: Vec<PeerIndex> =
                    group.iter().filter_map(|number| self.peer_index(*number)).collect();
                self.world.partition(&group);
            }
            Step::Heal => self.world.heal(),
            Step::Wait(ms) => self.world.run(*ms),
            Step::Settle => self.settle(),
            Step::Check => self.check_all_albums(),
            Step::Expect { peer, album, quantity, relation, number } => {
                if let (Some(at), Some(album)) = (self.peer_index(*peer), self.album_id(*album)) {
                    let found = self.measure(at, album, *quantity);
                    let holds = match relation {
                        Relation::Equal => found == *number,
                        Relation::Below => found < *number,
                        Relation::Above => found > *number,
                    };
                    assert!(holds, "{step}: it is {found}");
                }
            }
        }
    }

    /// The peer with this number; it wraps around at how many there are.
    fn peer_index(&self, number: usize) -> Option<PeerIndex> {
        number.checked_rem(self.world.peers.len())
    }

    fn album_id(&self, number: usize) -> Option<AlbumId> {
        let at = number.checked_rem(self.albums.len())?;
        self.albums.get(at).copied()
    }

    fn add_people(&mut self, count: usize, strategy: Option<Strategy>) {
        let all = [Strategy::Op, Strategy::Delta, Strategy::State];
        for _ in 0..count.min(PEERS_MAX.saturating_sub(self.world.peers.len())) {
            let strategy = strategy.unwrap_or(all[self.world.peers.len() % 3]);
            self.world.add_peer(Config { strategy, anti_entropy: true });
        }
        // In big worlds the engines' tables are checked less often, as they grow with the number of links.
        let peers = self.world.peers.len() as u64;
        self.world.check_every = 1 + peers * peers / 50;
    }

    fn change_net(&mut self, setting: Setting, low: u64, high: u64) {
        let net = &mut self.world.net;
        let chance = low as f64 / 100.0;
        match setting {
            Setting::Loss => net.loss = chance,
            Setting::Duplicates => net.duplicates = chance,
            Setting::Flips => net.flips = chance,
            Setting::Broken => net.broken_requests = chance,
            Setting::Fetches => net.broken_fetches = chance,
            Setting::Latency => net.latency_ms = low..=high,
            Setting::Sync => net.sync_ms = low..=high,
            Setting::Told => net.told_ms = low..=high,
        }
    }

    fn is_running(&self, at: PeerIndex) -> bool {
        self.world.peers[at].engine.is_some()
    }

    /// Whether a peer runs and has at least the album's first op.
    fn may_command(&self, at: PeerIndex, album: AlbumId) -> bool {
        let peer = &self.world.peers[at];
        let replica = peer.engine.as_ref().and_then(|engine| engine.album(&album));
        replica.is_some_and(crdt::Album::has_genesis)
    }

    fn perform(&mut self, at: PeerIndex, act: Act) {
        match act {
            Act::Device => {
                if self.world.peers.len() < PEERS_MAX {
                    self.world.add_device_of(at);
                }
            }
            Act::Start => {
                let peer = &self.world.peers[at];
                if peer.engine.is_none() && !peer.has_left {
                    self.world.start(at);
                }
            }
            Act::Restore => self.restore(at),
            Act::Full => self.world.peers[at].disk.is_full = true,
            Act::FullAt(writes) => self.world.peers[at].disk.room_for = Some(writes),
            Act::Room => {
                let disk = &mut self.world.peers[at].disk;
                (disk.is_full, disk.room_for) = (false, None);
            }
            Act::Backup => {
                self.backups.insert(at, self.world.peers[at].disk.copy());
            }
            Act::Clock(days) => {
                self.world.set_clock(at, days.clamp(-CLOCK_ERROR_DAYS_MAX, CLOCK_ERROR_DAYS_MAX) * DAY_MS)
            }
            _ if !self.is_running(at) => {}
            Act::Create => {
                self.names_given += 1;
                let album = self.world.create(at, &format!("album {}", self.names_given));
                self.albums.push(album);
            }
            Act::Crash(kept) => {
                let unsynced = self.world.peers[at].disk.unsynced();
                match kept {
                    Some(kept) => self.world.crash_after(at, kept.min(unsynced)),
                    None => self.world.crash(at),
                }
            }
            Act::CrashAt(calls) => self.world.peers[at].crash_in = Some(calls),
            Act::Leave => {
                self.world.crash(at);
                self.world.peers[at].has_left = true;
            }
            Act::Turn(mood) => self.world.turn(at, mood),
            Act::Open(album_number) => {
                if let Some(album) = self.album_id(album_number) {
                    self.world.open(at, album);
                }
            }
            _ => self.perform_in_album(at, act),
        }
    }

    fn restore(&mut self, at: PeerIndex) {
        if let Some(copy) = self.backups.get(&at).cloned()
            && !self.world.peers[at].has_left
        {
            self.world.restore(at, copy);
            self.world.start(at);
        }
    }

    /// Runs a command in an album. If the engine refuses it, nothing changes.
    fn perform_in_album(&mut self, at: PeerIndex, act: Act) {
        let album_number = match act {
            Act::Share(album_number, ..)
            | Act::Grant(album_number, ..)
            | Act::Limit(album_number, ..)
            | Act::Rename(album_number)
            | Act::Add(album_number)
            | Act::Version(album_number, _)
            | Act::Remove(album_number, _)
            | Act::Rate(album_number, ..)
            | Act::Say(album_number)
            | Act::Accept(album_number, _)
            | Act::Revoke(album_number, _)
            | Act::Evil(_, album_number, _) => album_number,
            _ => return,
        };
        let Some(album) = self.album_id(album_number).filter(|album| self.may_command(at, *album)) else {
            return;
        };
        self.names_given += 1;
        // Names repeat after 40, so an album can have several images of one name.
        let name = format!("{}.jpg", self.names_given % 40);
        let person = |run: &Run, number: usize| {
            let at = run.peer_index(number).unwrap_or_default();
            run.world.peers[at].person
        };
        match act {
            Act::Share(_, role) => self.share_album(at, album, role),
            Act::Grant(_, number, role) => {
                let fact = people::grant(person(self, number), role);
                self.write_facts(at, album, vec![fact], vec![]);
            }
            Act::Limit(_, number, role) => {
                let fact = people::role(person(self, number), role);
                self.write_facts(at, album, vec![fact], vec![]);
            }
            Act::Rename(_) => {
                let old = self.world.album(at, album).setting_ids();
                let fact = Fact::Album { name, at: 0 };
                self.write_facts(at, album, vec![fact], old);
            }
            Act::Add(_) => self.add_image(at, album, people::image(&name)),
            Act::Version(_, number) => {
                if let Some((_, source)) = self.find_image(at, album, number) {
                    self.add_image(at, album, people::version(&format!("sepia {name}"), source));
                }
            }
            Act::Remove(_, number) => {
                if let Some((id, _)) = self.find_image(at, album, number) {
                    self.write_facts(at, album, vec![], vec![id]);
                }
            }
            Act::Rate(_, number, stars) => {
                if let Some((_, blob)) = self.find_image(at, album, number) {
                    let me = self.world.peers[at].user();
                    let old = self.world.album(at, album).rating_ids(&me, &blob);
                    let stars = u8::try_from(stars % 6).unwrap_or_default();
                    self.write_facts(at, album, vec![people::rating(blob, stars)], old);
                }
            }
            Act::Say(_) => {
                let line = people::chat(&format!("line {}", self.names_given));
                self.write_facts(at, album, vec![line], vec![]);
            }
            Act::Accept(_, number) => self.accept_held_ops(at, album, number),
            Act::Revoke(_, number) => self.revoke_device(at, album, number),
            Act::Evil(evil, _, number) => {
                let other = self.peer_index(number).unwrap_or_default();
                self.world.evil(at, album, evil, other);
            }
            _ => {}
        }
    }

    /// Writes facts with the peer's own clock.
    fn write_facts(&mut self, at: PeerIndex, album: AlbumId, facts: Vec<Fact>, removes: Vec<FactId>) {
        let clock = self.world.clock(at);
        let facts = facts.into_iter().map(|fact| people::dated(fact, clock)).collect();
        // A refusal is fine: it changes nothing.
        let _: Result<_, _> = self.world.edit(at, album, facts, removes);
    }

    fn add_image(&mut self, at: PeerIndex, album: AlbumId, fact: Fact) {
        // As in the real program, the bytes are on the disk before the op that names them.
        self.world.add_bytes(at, &fact);
        self.write_facts(at, album, vec![fact], vec![]);
    }

    fn find_image(&self, at: PeerIndex, album: AlbumId, number: usize) -> Option<(FactId, BlobHash)> {
        let images = self.world.album(at, album).images();
        let images: Vec<_> = images.map(|view| (view.id, view.image.hash)).collect();
        images.get(number.checked_rem(images.len())?).copied()
    }

    fn share_album(&mut self, at: PeerIndex, album: AlbumId, role: Role) {
        let mine = self.world.peers[at].person;
        let mut persons: Vec<u8> = self.world.peers.iter().map(|peer| peer.person).collect();
        persons.sort_unstable();
        persons.dedup();
        let others = persons.into_iter().filter(|person| *person != mine);
        let facts = others.map(|person| people::grant(person, role)).collect();
        self.write_facts(at, album, facts, vec![]);
        for other in 0..self.world.peers.len() {
            if self.is_running(other) {
                self.world.open(other, album);
            }
        }
    }

    fn accept_held_ops(&mut self, at: PeerIndex, album: AlbumId, number: usize) {
        let user = self.world.peers[self.peer_index(number).unwrap_or_default()].user();
        let replica = self.world.album(at, album);
        let held = replica
            .ops()
            .filter(|op| replica.is_valid(&op.hash) == Some(false))
            .filter(|op| replica.author_of(&op.hash) == Some(user));
        let runs = held.map(|op| AcceptRun {
            actor: op.header.actor,
            seq: op.last_seq(),
            header: op.hash.short(),
            count: 1,
        });
        let ops: Vec<AcceptRun> = runs.take(crdt::limits::ACCEPT_ENTRIES_MAX).collect();
        if !ops.is_empty() {
            self.write_facts(at, album, vec![Fact::Accept { ops, at: 0 }], vec![]);
        }
    }

    fn revoke_device(&mut self, at: PeerIndex, album: AlbumId, number: usize) {
        let person = self.world.peers[at].person;
        let devices = self.world.peers.iter().filter(|peer| peer.person == person);
        let devices: Vec<PublicKey> = devices.map(crate::world::Peer::key).collect();
        if let Some(device) = number.checked_rem(devices.len()).and_then(|number| devices.get(number)) {
            // The engine refuses this if the user is not in the album yet. That is fine: it changes nothing.
            let _: Result<_, _> = self.world.revoke(at, album, *device);
        }
    }

    fn measure(&self, at: PeerIndex, album: AlbumId, quantity: Quantity) -> u64 {
        let peer = &self.world.peers[at];
        let Some(engine) = &peer.engine else { return 0 };
        let Some(replica) = engine.album(&album) else {
            return 0;
        };
        let count = match quantity {
            Quantity::Images => replica.image_count(),
            Quantity::Lines => replica.chat().count(),
            Quantity::Ratings => replica.images().map(|view| replica.ratings(&view.image.hash).count()).sum(),
            Quantity::Ops => replica.op_count(),
            Quantity::Held => replica.held_count(),
            Quantity::Waiting => replica.waiting_count(),
            Quantity::Forks => replica.forks().len(),
            Quantity::Members => replica.members().filter(|member| member.role > Role::None).count(),
            Quantity::Blobs => replica.blobs().filter(|(blob, _)| peer.disk.blobs.contains(blob)).count(),
            Quantity::Refused => {
                let counts = engine.refused().values();
                counts.map(|count| *count as usize).sum()
            }
        };
        count as u64
    }

    fn check_all_albums(&mut self) {
        for at in 0..self.world.peers.len() {
            if self.is_running(at) && self.world.peers[at].is_honest() {
                for album in &self.albums {
                    self.world.judge(at, *album);
                }
            }
        }
    }

    fn settle(&mut self) {
        self.world.end_faults();
        for album in self.albums.clone() {
            self.world.settle_whole(album);
        }
        for album in &self.albums {
            self.world.note_seen_by_all(*album);
        }
    }

    fn finish(&mut self) -> Report {
        for at in 0..self.world.peers.len() {
            let peer = &self.world.peers[at];
            if peer.engine.is_none() && !peer.has_left {
                self.world.start(at);
            }
        }
        self.settle();
        for album in &self.albums {
            self.world.audit(*album);
        }
        let digests = self.albums.iter().filter_map(|album| {
            let reference = self.world.reference(*album)?;
            Some(self.world.digest(reference, *album).hex())
        });
        Report {
            delivered: self.world.delivered,
            flipped: self.world.flipped,
            digests: digests.collect(),
            trace: self.world.trace(),
        }
    }
}
