//! A world whose peers delete purged images, as the node does: each gives a [`Purger`] its turns, stores its timers, asks linked
//! peers for their clocks and deletes what it is told to.
//!
//! Each deletion is checked against what the test says was purged, and against the world's true time.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{AlbumId, BlobHash, HeaderHash};
use crdt::{Draft, Revision};
use engine::Event;
use engine::purge::{Progress, Purger, Rehearsal, Timers, draft};

use super::{PeerIndex, World, people};

/// The purge delay of all peers, in milliseconds.
pub const DELAY_MS: u64 = 120_000;
/// Milliseconds between two turns.
const TURN_MS: u64 = 1_000;

#[derive(Default)]
struct Machine {
    /// With the life of the peer to which it belongs.
    purger: Option<(u64, Purger)>,
    rehearsal: Option<(u64, Rehearsal)>,
    stored: Timers,
    /// Number of ops when the purger's plan was last checked.
    checked_at: usize,
    /// The world's time before which the peer did not have an op.
    lacked_until: BTreeMap<HeaderHash, u64>,
}

/// A purge that the test has ordered from somebody who has the right.
struct Order {
    album: AlbumId,
    by: PeerIndex,
    blobs: BTreeSet<BlobHash>,
}

pub struct Purging {
    pub world: World,
    /// This peer crashes after so many more steps of its turns: storing timers, and each blob.
    pub crash_in: Option<(PeerIndex, u32)>,
    /// Blobs that may be deleted without an order.
    pub expiring: BTreeSet<BlobHash>,
    /// All that peers have deleted. The disks do not tell, as a blob that is named again comes back.
    pub deleted: BTreeSet<(PeerIndex, BlobHash)>,
    machines: BTreeMap<PeerIndex, Machine>,
    orders: BTreeMap<HeaderHash, Order>,
}

/// The file and the preview of the images that [`people::image`] makes of these names.
pub fn blobs_of(names: &[&str]) -> BTreeSet<BlobHash> {
    names.iter().flat_map(|name| [people::blob(name), people::blob(&format!("{name} small"))]).collect()
}

impl Purging {
    pub fn new(world: World) -> Purging {
        Purging {
            world,
            crash_in: None,
            expiring: BTreeSet::new(),
            deleted: BTreeSet::new(),
            machines: BTreeMap::new(),
            orders: BTreeMap::new(),
        }
    }

    /// Purges the first of `names`; the others are its versions. Returns the op.
    pub fn purge(&mut self, at: PeerIndex, album: AlbumId, names: &[&str]) -> HeaderHash {
        let (here, user) = (self.world.album(at, album), self.world.peers[at].user);
        let plans = here.plan_purges(&user, &[people::blob(names[0])].into());
        assert!(plans[0].is_allowed, "peer {at} may not purge {names:?}");
        let draft = draft(here, &user, &plans, self.world.clock(at), false);
        let op = self.write(at, album, &draft);
        self.orders.insert(op, Order { album, by: at, blobs: blobs_of(names) });
        for peer in 0..self.world.peers.len() {
            self.machines.entry(peer).or_default().lacked_until.insert(op, self.world.now);
        }
        op
    }

    /// Calls back the purge in an op. Returns the op that does so; `None` if the purge is not in force at this peer.
    pub fn call_back(&mut self, at: PeerIndex, album: AlbumId, op: HeaderHash) -> Option<HeaderHash> {
        let now = self.world.now + self.world.peers[at].base;
        let engine = self.world.peers[at].engine.as_mut()?;
        let here = engine.album(&album)?;
        let purges: Vec<_> = here.purges().into_iter().filter(|purge| purge.id.header == op).collect();
        let revision: Revision = here.call_back(&purges)?;
        let written = engine.write_revision(now, album, &revision).expect("the peer may call it back");
        self.world.drain(at);
        Some(written.command)
    }

    fn write(&mut self, at: PeerIndex, album: AlbumId, draft: &Draft) -> HeaderHash {
        let now = self.world.now + self.world.peers[at].base;
        let engine = self.world.peers[at].engine.as_mut().expect("that peer runs");
        let written = engine.write(now, album, draft).expect("the command works");
        self.world.drain(at);
        written.command
    }

    /// Whether a peer's disk has all of these images, or none. Panics if it has only some of their blobs.
    pub fn holds(&self, at: PeerIndex, names: &[&str]) -> bool {
        let (disk, blobs) = (&self.world.peers[at].disk, blobs_of(names));
        let has_all = blobs.is_subset(&disk.blobs);
        let has_none = blobs.iter().all(|blob| !disk.blobs.contains(blob) && !disk.parts.contains_key(blob));
        assert!(has_all || has_none, "seed {}: peer {at} has a part of {names:?}", self.world.seed);
        has_all
    }

    /// A peer's purger, as of its last turn.
    pub fn purger(&self, at: PeerIndex) -> &Purger {
        let (_, purger) = self.machines[&at].purger.as_ref().expect("that peer has had a turn");
        purger
    }

    /// What a peer would confirm.
    pub fn progress(&self, at: PeerIndex, op: HeaderHash) -> Progress {
        self.purger(at).progress(self.world.engine(at), &self.orders[&op].album, &op)
    }

    /// Lets this many milliseconds pass, in whole turns.
    pub fn run(&mut self, ms: u64) {
        for _ in 0..ms.div_ceil(TURN_MS) {
            self.world.run(TURN_MS);
            (0..self.world.peers.len()).for_each(|at| self.turn(at));
        }
    }

    pub fn turn(&mut self, at: PeerIndex) {
        let world = &mut self.world;
        let machine = self.machines.entry(at).or_default();
        for (op, order) in &self.orders {
            let album = world.peers[at].engine.as_ref().and_then(|engine| engine.album(&order.album));
            if !album.is_some_and(|album| album.knows(op)) && !world.peers[at].disk.has(order.album, op) {
                machine.lacked_until.insert(*op, world.now);
            }
        }
        let is_witness = |other: &PeerIndex| world.net.link(at, *other).is_some();
        let witnesses = (0..world.peers.len()).filter(is_witness);
        let witnesses: Vec<_> =
            witnesses.map(|other| (world.peers[other].key(), world.clock(other))).collect();
        let clock = world.clock(at);
        let peer = &mut world.peers[at];
        let (now, key, life) = (world.now + peer.base, peer.key(), peer.life);
        let Some(engine) = peer.engine.as_mut() else { return };
        machine.purger.take_if(|(of_life, _)| *of_life != life);
        let (_, purger) =
            machine.purger.get_or_insert_with(|| (life, Purger::new(now, machine.stored.clone())));
        purger.set_delay(DELAY_MS);
        // Sometimes a fresh rehearsal is adopted, and sometimes one that is a step old.
        let mut rehearsal = purger.rehearse(engine, now, Some(key)).map(|it| (life, it));
        if (now / 1000).is_multiple_of(2) {
            std::mem::swap(&mut rehearsal, &mut machine.rehearsal);
        }
        rehearsal.into_iter().filter(|(of_life, _)| *of_life == life).for_each(|(_, it)| purger.adopt(it));
        let sweep = purger.step(engine, now, Some(key), clock);
        let op_count: usize = engine.albums().map(crdt::Album::op_count).sum();
        if std::mem::replace(&mut machine.checked_at, op_count) != op_count {
            purger.check_plan(engine, Some(key));
        }
        witnesses
            .into_iter()
            .for_each(|(witness, their_clock)| purger.meet(now, witness, clock, their_clock));
        let timers = purger.timers().clone();
        world.drain(at);
        if sweep.has_new_timers && self.crashes(at) {
            return;
        }
        if !self.world.peers[at].disk.is_full {
            self.machines.entry(at).or_default().stored = timers;
        }
        for blob in sweep.blobs {
            if self.world.peers[at].engine.is_none() || self.crashes(at) {
                return;
            }
            self.delete(at, blob);
        }
    }

    fn crashes(&mut self, at: PeerIndex) -> bool {
        match &mut self.crash_in {
            Some((peer, 0)) if *peer == at => {
                self.crash_in = None;
                self.world.crash(at);
                return true;
            }
            Some((peer, steps)) if *peer == at => *steps -= 1,
            _ => {}
        }
        false
    }

    fn delete(&mut self, at: PeerIndex, blob: BlobHash) {
        let machine = self.machines.entry(at).or_default();
        let disk = &mut self.world.peers[at].disk;
        let allows = |(op, order): (&HeaderHash, &Order)| {
            let has_waited = self.world.now - machine.lacked_until[op] >= DELAY_MS;
            order.blobs.contains(&blob) && disk.has(order.album, op) && (order.by == at || has_waited)
        };
        let is_allowed = self.expiring.contains(&blob) || self.orders.iter().any(allows);
        assert!(is_allowed, "seed {}: peer {at} deletes {blob:?} at {} ms", self.world.seed, self.world.now);
        self.deleted.insert((at, blob));
        disk.blobs.remove(&blob);
        disk.parts.remove(&blob);
        machine.purger.iter_mut().for_each(|(_, purger)| purger.note_deleted(blob));
        self.world.feed(at, Event::BlobGone { blob });
    }
}
