//! The simulated net: links with latency, loss, duplicates, flipped bits and partitions. As in the real program, a link needs the
//! consent of both peers' guards.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;

use crdt::fact::Role;
use crdt::id::{AlbumId, PublicKey};
use engine::wire::{Answer, decode_answer};
use engine::{AskId, CallId, Event};
use rand::Rng as _;
use rand_chacha::ChaCha12Rng;

use super::{Input, PeerIndex, World};

/// After this time without progress the asking program gives up a request, in milliseconds.
const STALLED_MS: u64 = 10_000;

/// How much later a delayed or repeated message arrives, in milliseconds. Later messages overtake it under every strategy.
const LATE_MS: u64 = 700;

/// What happens to one gossip message because a test says so, and not by chance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fault {
    Lost,
    /// It arrives on time, and once more later.
    Repeated,
    /// It arrives late, and so out of order.
    Delayed,
}

/// Which peers can reach each other at all.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Shape {
    /// Everybody to everybody.
    #[default]
    All,
    /// Those whose numbers differ by a power of two. So each peer has few links, and there are few steps between any two.
    Chords,
    /// Those with neighbouring numbers.
    Line,
}

/// How the net and the disks behave. Chances are from 0 to 1.
pub struct Net {
    pub latency_ms: RangeInclusive<u64>,
    /// How long a write takes until it is durable.
    pub sync_ms: RangeInclusive<u64>,
    /// How long it takes until the engine hears of that.
    pub told_ms: RangeInclusive<u64>,
    /// Chance that a gossip message is lost. Requests are never lost in part: they arrive whole, or break.
    pub loss: f64,
    pub duplicates: f64,
    /// Chance that a gossip message or a frame of an answer arrives with a flipped bit.
    pub flips: f64,
    pub broken_requests: f64,
    pub broken_fetches: f64,
    pub shape: Shape,
    /// Pairs that cannot reach each other.
    apart: BTreeSet<(PeerIndex, PeerIndex)>,
    /// Pairs that can reach each other whatever the shape.
    bridges: BTreeSet<(PeerIndex, PeerIndex)>,
    /// The links that are up, each with its number.
    up: BTreeMap<(PeerIndex, PeerIndex), u64>,
    /// How many links there were. Each new one gets the next number.
    numbers: u64,
    /// No gossip arrives.
    pub mute: bool,
    /// For each peer, what happens to the next gossip messages that are sent to it.
    planned_faults: BTreeMap<PeerIndex, VecDeque<Fault>>,
    /// The planned faults that have hit a message.
    pub past_faults: Vec<Fault>,
    /// Peers whose links must be checked again. `None` means all.
    recheck: Option<BTreeSet<PeerIndex>>,
    is_recheck_due: bool,
}

impl Default for Net {
    fn default() -> Net {
        Net {
            latency_ms: 1..=20,
            sync_ms: 1..=5,
            told_ms: 0..=2,
            loss: 0.0,
            duplicates: 0.0,
            flips: 0.0,
            broken_requests: 0.0,
            broken_fetches: 0.0,
            shape: Shape::All,
            apart: BTreeSet::new(),
            bridges: BTreeSet::new(),
            up: BTreeMap::new(),
            numbers: 0,
            mute: false,
            planned_faults: BTreeMap::new(),
            past_faults: Vec::new(),
            recheck: Some(BTreeSet::new()),
            is_recheck_due: false,
        }
    }
}

fn pair(a: PeerIndex, b: PeerIndex) -> (PeerIndex, PeerIndex) {
    (a.min(b), a.max(b))
}

impl Net {
    pub(crate) fn latency(&self, rng: &mut ChaCha12Rng) -> u64 {
        rng.gen_range(self.latency_ms.clone())
    }

    /// The number of the link between two, if it is up.
    pub fn link(&self, a: PeerIndex, b: PeerIndex) -> Option<u64> {
        self.up.get(&pair(a, b)).copied()
    }

    /// Plans a fault for the next gossip message to this peer that has none yet.
    pub fn plan_fault(&mut self, to: PeerIndex, fault: Fault) {
        self.planned_faults.entry(to).or_default().push_back(fault);
    }

    /// How many links are up.
    pub fn links(&self) -> usize {
        self.up.len()
    }

    fn is_open(&self, a: PeerIndex, b: PeerIndex) -> bool {
        let near = match self.shape {
            Shape::All => true,
            Shape::Chords => a.abs_diff(b).is_power_of_two(),
            Shape::Line => a.abs_diff(b) == 1,
        };
        (near || self.bridges.contains(&pair(a, b))) && !self.apart.contains(&pair(a, b))
    }
}

impl World {
    /// Separates two peers.
    pub fn part(&mut self, a: PeerIndex, b: PeerIndex) {
        self.net.apart.insert(pair(a, b));
        self.net.recheck = None;
        self.update_links();
    }

    /// Separates a group of peers from all others.
    pub fn partition(&mut self, group: &[PeerIndex]) {
        for a in group {
            for b in (0..self.peers.len()).filter(|b| !group.contains(b)) {
                self.net.apart.insert(pair(*a, b));
            }
        }
        self.net.recheck = None;
        self.update_links();
    }

    /// Separates a peer from all others. Unlike with [`World::partition`], no link comes up or goes down before time passes.
    pub fn isolate(&mut self, at: PeerIndex) {
        self.net.apart.extend((0..self.peers.len()).map(|other| pair(at, other)));
        self.recheck_links();
    }

    /// Ends all separations.
    pub fn heal(&mut self) {
        self.net.apart.clear();
        self.net.recheck = None;
        self.schedule_link_check();
    }

    /// Lets each of these peers reach the next one, whatever the shape.
    pub(crate) fn bridge(&mut self, chain: &[PeerIndex]) {
        let before = self.net.bridges.len();
        let pairs = chain.windows(2).map(|two| pair(two[0], two[1]));
        self.net.bridges.extend(pairs);
        if self.net.bridges.len() > before {
            self.recheck_links();
        }
    }

    /// Checks all links again. To be called after changing [`Net::shape`].
    pub(crate) fn recheck_links(&mut self) {
        self.net.recheck = None;
        self.schedule_link_check();
    }

    pub(super) fn recheck_links_of(&mut self, at: PeerIndex) {
        if let Some(peers) = &mut self.net.recheck {
            peers.insert(at);
        }
        self.schedule_link_check();
    }

    fn schedule_link_check(&mut self) {
        if !std::mem::replace(&mut self.net.is_recheck_due, true) {
            self.schedule(self.now + 2, Input::Links);
        }
    }

    pub(super) fn break_links_of(&mut self, at: PeerIndex) {
        for other in (0..self.peers.len()).filter(|other| *other != at) {
            self.take_down(at, other);
        }
    }

    /// Whether the guard of peer `at` accepts a link with another one. It does if the other may read any album here; or if its
    /// own user is no member of some album yet, as then the central names the devices to link with. The guard of a cheat accepts
    /// everybody.
    fn guard_accepts(&self, at: PeerIndex, other: PeerIndex) -> bool {
        let (me, other) = (&self.peers[at], &self.peers[other]);
        let Some(engine) = &me.engine else {
            return false;
        };
        let joins = engine.all_albums().any(|album| album.role_of(&me.user) == Role::None);
        let is_carrier = engine.carriers().any(|(_, user)| user == other.user)
            && !me.access.is_revoked(&other.certificate);
        joins
            || is_carrier
            || !me.is_honest()
            || me.access.readers.keys().any(|album| me.lets_read(album, other))
    }

    /// Brings links up and down, as guards and partitions say.
    pub(super) fn update_links(&mut self) {
        self.net.is_recheck_due = false;
        let recheck = self.net.recheck.replace(BTreeSet::new());
        let count = self.peers.len();
        let pairs: BTreeSet<(PeerIndex, PeerIndex)> = match recheck {
            None => (0..count).flat_map(|a| (a + 1..count).map(move |b| (a, b))).collect(),
            Some(peers) => {
                let of = |a: PeerIndex| (0..count).filter(move |b| *b != a).map(move |b| pair(a, b));
                peers.into_iter().flat_map(of).collect()
            }
        };
        for (a, b) in pairs {
            let wanted = self.net.is_open(a, b) && self.guard_accepts(a, b) && self.guard_accepts(b, a);
            match (wanted, self.net.link(a, b)) {
                (true, None) => self.bring_up(a, b),
                (false, Some(_)) => self.take_down(a, b),
                _ => {}
            }
        }
    }

    fn bring_up(&mut self, a: PeerIndex, b: PeerIndex) {
        self.net.numbers += 1;
        self.net.up.insert((a, b), self.net.numbers);
        for (at, other) in [(a, b), (b, a)] {
            let certificate = self.peers[other].certificate.clone();
            let peer = certificate.device;
            self.feed(at, Event::LinkUp { peer, certificate, is_dialled: at == a });
        }

        if self.telling.is_some() {
            for (at, other) in [(a, b), (b, a)] {
                self.tell_news(at, other);
                self.feed(at, Event::Tick);
            }
        }
    }

    pub(crate) fn take_down(&mut self, a: PeerIndex, b: PeerIndex) {
        if self.net.up.remove(&pair(a, b)).is_some() {
            for (at, other) in [(a, b), (b, a)] {
                let peer = self.peers[other].key();
                self.feed(at, Event::LinkDown { peer });
            }
        }
    }

    pub(super) fn peer_of(&self, key: PublicKey) -> PeerIndex {
        *self.peer_by_key.get(&key).expect("that device is in this world")
    }

    /// Sends gossip to all linked peers that may read the album, as the sender sees it.
    pub(super) fn publish(&mut self, at: PeerIndex, album: AlbumId, payload: &[u8]) {
        self.published += 1;
        for to in (0..self.peers.len()).filter(|to| *to != at) {
            if self.net.link(at, to).is_some() && self.peers[at].lets_read(&album, &self.peers[to]) {
                self.send_gossip(at, to, album, payload);
            }
        }
    }

    /// Sends gossip over a link. It may get lost or arrive twice.
    pub(super) fn send_gossip(&mut self, at: PeerIndex, to: PeerIndex, album: AlbumId, payload: &[u8]) {
        let Some(link) = self.net.link(at, to) else {
            return;
        };
        if self.net.mute || self.rng.gen_bool(self.net.loss) {
            return;
        }

        let fault = self.net.planned_faults.get_mut(&to).and_then(VecDeque::pop_front);
        self.net.past_faults.extend(fault);

        // Each copy that arrives has a delay, on top of the latency.
        let delays: &[u64] = match fault {
            Some(Fault::Lost) => &[],
            Some(Fault::Repeated) => &[0, LATE_MS],
            Some(Fault::Delayed) => &[LATE_MS],
            None if self.rng.gen_bool(self.net.duplicates) => &[0, 0],
            None => &[0],
        };
        for delay in delays {
            let time = self.now + self.net.latency(&mut self.rng) + delay;
            let payload = self.flip_sometimes(payload.to_vec());
            self.schedule(time, Input::Gossip { to, from: at, link, album, payload });
        }
    }

    /// Flips a bit of a message, sometimes.
    fn flip_sometimes(&mut self, mut bytes: Vec<u8>) -> Vec<u8> {
        if !bytes.is_empty() && self.net.flips > 0.0 && self.rng.gen_bool(self.net.flips) {
            let at = self.rng.gen_range(0..bytes.len());
            bytes[at] ^= 1 << self.rng.gen_range(0..8);
            self.flipped += 1;
        }
        bytes
    }

    pub(super) fn call(&mut self, at: PeerIndex, peer: PublicKey, ask: AskId, body: Vec<u8>) {
        self.calls_made += 1;
        let to = self.peer_of(peer);
        // The link is gone. The engine was told so, and needs no answer.
        let Some(link) = self.net.link(at, to) else { return };
        let time = self.now + self.net.latency(&mut self.rng);
        if self.rng.gen_bool(self.net.broken_requests) {
            self.end(time, at, to, link, ask, false);
        } else {
            self.schedule(time, Input::Call { to, from: at, link, ask, body });
        }
    }

    fn end(&mut self, time: u64, to: PeerIndex, from: PeerIndex, link: u64, ask: AskId, whole: bool) {
        self.schedule(time, Input::Ended { to, from, link, ask, whole });
    }

    pub(super) fn answer(&mut self, at: PeerIndex, call: CallId, frames: Vec<Vec<u8>>) {
        let Some((to, link, ask)) = self.peers[at].calls.remove(&call) else {
            return;
        };
        let time = self.now + self.net.latency(&mut self.rng);
        let breaks = self.rng.gen_bool(self.net.broken_requests);
        let sent = if breaks { self.rng.gen_range(0..=frames.len()) } else { frames.len() };
        let whole = !breaks && !frames.is_empty();
        self.send_frames(time, at, (to, link, ask), frames.into_iter().take(sent));
        self.end(time, to, at, link, ask, whole);
    }

    /// Sends frames, but never the end of the answer. The asking program gives up after a while.
    pub(super) fn answer_without_end(&mut self, at: PeerIndex, call: CallId, frames: Vec<Vec<u8>>) {
        let Some((to, link, ask)) = self.peers[at].calls.remove(&call) else {
            return;
        };
        let time = self.now + self.net.latency(&mut self.rng);
        self.send_frames(time, at, (to, link, ask), frames.into_iter());
        self.end(time + STALLED_MS, to, at, link, ask, false);
    }

    fn send_frames(
        &mut self,
        time: u64,
        at: PeerIndex,
        (to, link, ask): (PeerIndex, u64, AskId),
        frames: impl Iterator<Item = Vec<u8>>,
    ) {
        let mut bytes = 0;
        for frame in frames {
            bytes += frame.len();
            if self.peers[at].is_honest()
                && let Ok(Answer::Ops(ops)) = decode_answer(&frame)
            {
                self.must_be_durable(at, &ops);
            }
            let frame = self.flip_sometimes(frame);
            self.schedule(time, Input::Frame { to, from: at, link, ask, frame });
        }
        if self.peers[at].is_honest() {
            self.answer_max = self.answer_max.max(bytes);
        }
    }
}
