//! Members free, borrow and purge originals in random order, with two vaults, two homes on one computer, and a cheat whose proofs
//! are wrong. The test does the node's work (`freeing`, `vaults`), and compares the engine's decisions with what is on the disks.
//!
//! `CUSTODY_SEEDS` runs more histories.

mod freeing;
mod vaults;

use std::collections::{BTreeMap, BTreeSet};

use crdt::fact::Role;
use crdt::id::{AlbumId, BlobHash, HeaderHash};
use engine::{Policy, ProofRule, Strategy};
use proptests::world::purging::{DELAY_MS, Purging};
use proptests::world::{PeerIndex, World, people};
use rand::Rng as _;

use freeing::Work;
use vaults::{Download, Vault};

/// Two homes on one computer.
const HOUSEMATES: [PeerIndex; 2] = [1, 2];
/// It claims to have every file, but its proofs are wrong and its disk does not count. The peers before it are honest.
const CHEAT: PeerIndex = 4;
/// It has added all the photos.
const ADDER: PeerIndex = 0;
const NAMES: [&str; 4] = ["a.jpg", "b.jpg", "c.jpg", "d.jpg"];
const STEPS: usize = 400;

/// Each of these must happen in some history, or the checks that concern it prove nothing.
const EVENTS: [&str; 15] = [
    "freed",
    "freed thanks to a vault",
    "freed by its adder",
    "kept by its adder although one other person has it",
    "kept although a housemate has it",
    "kept although a vault lists it",
    "kept because it is in use",
    "offered by an untrusted vault",
    "wrong proof",
    "home deleted",
    "downloaded from a vault",
    "purged before its download began",
    "purged during its download",
    "purge learned from a vault",
    "purged from a vault",
];

/// Where a copy can be. Two copies in one place count as one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    Computer(PeerIndex),
    Vault(usize),
}

fn computer_of(at: PeerIndex) -> Place {
    Place::Computer(if HOUSEMATES.contains(&at) { HOUSEMATES[0] } else { at })
}

fn housemate_of(at: PeerIndex) -> Option<PeerIndex> {
    HOUSEMATES.into_iter().find(|other| *other != at && HOUSEMATES.contains(&at))
}

/// What a node has in its memory, and loses in a crash.
#[derive(Default)]
struct Node {
    work: Option<Work>,
    download: Option<Download>,
    /// The files that each vault offered at the last visit.
    offers: [BTreeSet<BlobHash>; 2],
    /// When each file that is in use was asked for.
    uses: BTreeMap<BlobHash, u64>,
}

struct History {
    purging: Purging,
    album: AlbumId,
    rule: ProofRule,
    step: usize,
    nodes: [Node; CHEAT],
    vaults: [Vault; 2],
    /// For each freed file, the freeing that began last: its first step, and its computer.
    last_freeings: BTreeMap<BlobHash, (usize, Place)>,
    /// The copies that were lost without any decision of an engine, each with its step.
    accidents: Vec<(usize, Place, BlobHash)>,
    /// For each purged file, the op and the time of its purge.
    purges: BTreeMap<BlobHash, (HeaderHash, u64)>,
    events: Vec<&'static str>,
}

impl History {
    fn new(seed: u64) -> History {
        let mut world = World::of(seed, CHEAT + 1, Strategy::Op);
        let album = world.shared_album(Role::Curator);
        NAMES.iter().for_each(|name| world.add_image(ADDER, album, name));
        world.settle(album);

        let mut history = History {
            purging: Purging::new(world),
            album,
            rule: ProofRule { copies: 1 + seed as usize % 2, trusts_one_person: seed % 4 == 2 },
            step: 0,
            nodes: Default::default(),
            vaults: [Vault::new(true), Vault::new(seed.is_multiple_of(3))],
            last_freeings: BTreeMap::new(),
            accidents: Vec::new(),
            purges: BTreeMap::new(),
            events: Vec::new(),
        };
        (0..CHEAT).for_each(|at| history.configure(at));
        history
    }

    fn world(&self) -> &World {
        &self.purging.world
    }

    fn draw(&mut self, count: usize) -> usize {
        self.purging.world.rng().gen_range(0..count)
    }

    fn holds(&self, at: PeerIndex, file: &BlobHash) -> bool {
        self.world().peers[at].disk.blobs.contains(file)
    }

    fn note_if(&mut self, has_happened: bool, event: &'static str) {
        self.events.extend(has_happened.then_some(event));
    }

    /// Tells an engine what the node tells it at its start.
    fn configure(&mut self, at: PeerIndex) {
        let policy = Policy { previews_only: BTreeSet::from([self.album]), ..Policy::default() };
        let housemate = housemate_of(at).map(|other| self.world().peers[other].key());

        self.purging.world.with_engine(at, |engine, now| {
            engine.set_policy(now, policy);
            engine.set_housemates(housemate.into_iter().collect());
        });
        self.purging.turn(at);
    }

    fn crash(&mut self, at: PeerIndex) {
        self.nodes[at] = Node::default();
        self.purging.world.crash(at);
    }

    fn start_if_off(&mut self, at: PeerIndex) {
        if self.world().peers[at].engine.is_none() {
            self.purging.world.start(at);
            self.configure(at);
        }
    }

    /// Purges the file that this peer is downloading, since that is the hardest moment, or else the last one. Then it
    /// visits a vault, from which a peer that is cut off can learn of the purge.
    fn purge(&mut self, at: PeerIndex, vault: usize) {
        let download = self.nodes[at].download.as_ref();
        let is_downloaded = |name: &&str| download.is_some_and(|it| it.file == people::blob(name));
        let name = NAMES.into_iter().find(is_downloaded).unwrap_or(NAMES[3]);

        if !self.purges.contains_key(&people::blob(name)) {
            let op = self.purging.purge(at, self.album, &[name]);
            self.purges.insert(people::blob(name), (op, self.world().now));
            self.purging.run(1_000);
            self.visit(at, vault);
        }
    }

    /// Asks for all missing files while no peer can be reached, since only then does the engine turn to a vault.
    fn borrow_while_alone(&mut self, at: PeerIndex, vault: usize) {
        self.purging.world.partition(&[at]);
        for file in NAMES.map(people::blob) {
            if !self.holds(at, &file) {
                self.use_file(at, file);
            }
        }
        self.visit(at, vault);
        self.download(at, vault);
    }

    fn take_step(&mut self) {
        self.step += 1;
        let at = self.draw(CHEAT);
        let vault = self.draw(2);
        let file = people::blob(NAMES[self.draw(NAMES.len())]);
        self.start_if_off(at);

        match self.draw(100) {
            0 => self.crash(at),
            1 => self.delete_home(at),
            2..4 => self.purging.world.partition(&[at]),
            4..9 => self.purging.world.heal(),
            9..11 => self.vaults[vault].is_away ^= true,
            11..13 => self.damage(vault, file),
            13 => self.forge_purge(at, vault, file),
            14..18 => self.purge(at, vault),
            18 => self.purging.world.run(DELAY_MS),
            19..27 => self.purging.run(1_000),
            27..31 => self.use_file(at, file),
            31..35 => self.end_uses(at),
            35..40 => self.borrow_while_alone(at, vault),
            40..48 => self.visit(at, vault),
            48..64 => self.download(at, vault),
            _ => self.free(at),
        }
    }

    /// The promise of `engine::Freeing`: of all who have freed a file, the one who began last has left enough copies elsewhere.
    fn check_copies(&self) {
        for (file, (began_at, freer)) in &self.last_freeings {
            let computers = (0..CHEAT).filter(|at| self.holds(*at, file)).map(computer_of);
            let vaults = (0..2).filter(|vault| self.vaults[*vault].intact.contains(file)).map(Place::Vault);
            let lost_since = self.accidents.iter().filter(|(step, _, lost)| step > began_at && lost == file);

            let mut places: BTreeSet<Place> = computers.chain(vaults).collect();
            places.extend(lost_since.map(|(_, place, _)| *place));
            places.retain(|place| match place {
                Place::Computer(_) => place != freer,
                Place::Vault(vault) => self.vaults[*vault].is_trusted,
            });

            // Each computer is one person's, and a trusted vault is as good as the adder's own disk.
            let is_in_vault = places.iter().any(|place| matches!(place, Place::Vault(_)));
            let needs_two_people =
                *freer == computer_of(ADDER) && !self.rule.trusts_one_person && !is_in_vault;
            let needed = if needs_two_people { 2 } else { self.rule.copies };

            let is_safe = places.len() >= needed || self.purges.contains_key(file);
            assert!(is_safe, "{self}: {freer:?} has freed a file that is only in {places:?}");
        }
    }

    /// Ends the faults, and checks that no purged file is left.
    fn finish(&mut self) {
        self.purging.world.heal();
        (0..CHEAT).for_each(|at| self.start_if_off(at));
        for _ in 0..3 {
            self.purging.world.run(DELAY_MS);
            self.purging.run(2_000);
        }

        for (file, (op, _)) in &self.purges {
            // A crash may have taken a purge that was not durable yet.
            let is_purged = (0..CHEAT).any(|at| self.world().album(at, self.album).knows(op));
            let is_left = (0..CHEAT).any(|at| self.holds(at, file));
            assert!(!(is_purged && is_left), "{self}: a purged file is left");
        }
    }
}

impl std::fmt::Display for History {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "seed {}, step {}", self.world().seed, self.step)
    }
}

#[test]
fn vaults_and_housemates_cost_no_last_copy_and_bring_no_purged_file_back() {
    let seeds = std::env::var("CUSTODY_SEEDS").map_or(24, |text| text.parse().unwrap());
    let mut counts: BTreeMap<&str, usize> = EVENTS.map(|event| (event, 0)).into();

    for seed in 0..seeds {
        let mut history = History::new(seed);
        for _ in 0..STEPS {
            history.take_step();
            history.check_copies();
        }
        history.finish();
        history.events.iter().for_each(|event| *counts.get_mut(event).unwrap() += 1);
    }

    println!("events in {seeds} histories: {counts:?}");
    assert!(counts.values().all(|count| *count > 0), "some kind of event never happened: {counts:?}");
}
