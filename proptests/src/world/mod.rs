//! A deterministic world with 1 to 200 engines and virtual time. Links have latency, loss, duplicates, reordering, flipped bits
//! and partitions. Disks fill and lose what was not synced, clocks are wrong, and some peers lie. The same seed gives the same
//! trace.
//!
//! At every step the world checks that the engine's tables agree ([`Engine::check_invariants`]), that no timer is due in the past
//! (that would be a hot loop), and that an honest peer sends no op that is not on its disk yet. `audit` has the checks for a
//! world that is quiet.

mod audit;
mod disk;
mod impostor;
pub mod member_news;
mod net;
mod peer;
pub mod people;
pub mod purging;
mod settle;
pub mod single_engine;
mod villain;

use std::collections::{BTreeMap, BTreeSet};

use std::sync::Arc;

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, Digest, HeaderHash, PublicKey};
use crdt::op::Op;
use engine::limits::{CHUNK_BYTES, SMALL_BYTES};
use engine::wire::{Bits, decode_message};
use engine::{Action, AskId, CallId, Config, Engine, Event, FetchId, Held, Outcome, Strategy, Token};
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha12Rng;
use serde_json::value::RawValue;

pub use disk::{Copy, Disk, Write};
pub use net::{Fault, Net, Shape};
pub use peer::Peer;
use villain::Reply;
pub use villain::{Evil, Mood};

/// The number of a peer in [`World::peers`].
pub type PeerIndex = usize;

/// Something that will happen. `life` and `link` say for which start of a peer or which link: if that has ended meanwhile, nothing happens.
enum Input {
    /// A peer's oldest write reaches the disk, or does not fit.
    Synced {
        at: PeerIndex,
        life: u64,
    },
    /// The engine hears about a write.
    Told {
        at: PeerIndex,
        life: u64,
        token: Token,
        album: AlbumId,
        /// `None`: the write failed.
        durable: Option<Vec<Arc<Op>>>,
    },
    /// An album was read again from the disk.
    Loaded {
        at: PeerIndex,
        life: u64,
        album: AlbumId,
    },
    Tick {
        at: PeerIndex,
        life: u64,
    },
    Gossip {
        to: PeerIndex,
        from: PeerIndex,
        link: u64,
        album: AlbumId,
        payload: Vec<u8>,
    },
    Call {
        to: PeerIndex,
        from: PeerIndex,
        link: u64,
        ask: AskId,
        body: Vec<u8>,
    },
    Frame {
        to: PeerIndex,
        from: PeerIndex,
        link: u64,
        ask: AskId,
        frame: Vec<u8>,
    },
    Ended {
        to: PeerIndex,
        from: PeerIndex,
        link: u64,
        ask: AskId,
        whole: bool,
    },
    Fetched {
        at: PeerIndex,
        life: u64,
        from: PeerIndex,
        link: u64,
        fetch: FetchId,
        blob: BlobHash,
        /// The blob was asked for among small ones and is longer, or by chunks and has another size. So it does not come.
        left_out: bool,
        /// If only some chunks are fetched: these.
        chunks: Option<Bits>,
    },
    /// Ops about members, without their album.
    News {
        to: PeerIndex,
        from: PeerIndex,
        link: u64,
        ops: Vec<Arc<crdt::member_ops::MemberOp>>,
    },
    /// Bring links up and down, as guards and partitions say.
    Links,
}

/// The whole simulation.
pub struct World {
    pub seed: u64,
    /// Virtual time in milliseconds.
    pub now: u64,
    pub net: Net,
    pub peers: Vec<Peer>,
    pub telling: Option<member_news::Telling>,
    rng: ChaCha12Rng,
    /// What will happen, by time; at the same time in the order of scheduling.
    queue: BTreeMap<(u64, u64), Input>,
    queued: u64,
    calls: u64,
    /// How many gossip messages, calls and frames reached an engine.
    pub delivered: u64,
    /// How many gossip payloads peers have published.
    pub published: u64,
    /// The largest answer of an honest peer, in bytes.
    pub answer_max: usize,
    pub calls_made: u64,
    /// How many messages and frames arrived with a flipped bit.
    pub flipped: u64,
    /// The engines' tables are checked after every `check_every` events.
    pub check_every: u64,
    events_fed: u64,
    /// All ops that honest peers have written.
    authored: BTreeSet<(AlbumId, HeaderHash)>,
    /// Honest devices, each in one incarnation, whose disk was restored from a backup. They may have used a sequence number twice.
    pub(crate) restored: BTreeSet<crdt::id::ActorId>,
    /// Ops that every honest peer had seen at some time. They must stay valid at the peers under which they are noted.
    seen_by_all: BTreeMap<AlbumId, BTreeMap<PeerIndex, BTreeSet<HeaderHash>>>,
    /// The peer of each device key.
    peer_by_key: BTreeMap<PublicKey, PeerIndex>,
    /// The true sizes of blobs in bytes. Facts may state others.
    blob_sizes: BTreeMap<BlobHash, u64>,
    trace: blake3::Hasher,
}

impl World {
    pub fn new(seed: u64) -> World {
        World {
            seed,
            now: 1_000,
            net: Net::default(),
            peers: Vec::new(),
            telling: None,
            rng: ChaCha12Rng::seed_from_u64(seed),
            queue: BTreeMap::new(),
            queued: 0,
            calls: 0,
            delivered: 0,
            published: 0,
            answer_max: 0,
            calls_made: 0,
            flipped: 0,
            check_every: 1,
            events_fed: 0,
            authored: BTreeSet::new(),
            restored: BTreeSet::new(),
            seen_by_all: BTreeMap::new(),
            peer_by_key: BTreeMap::new(),
            blob_sizes: BTreeMap::new(),
            trace: blake3::Hasher::new(),
        }
    }

    /// A world of `people` persons with one device each. All are linked with each other and use the same strategy.
    pub fn of(seed: u64, people: usize, strategy: Strategy) -> World {
        let mut world = World::new(seed);
        for _ in 0..people {
            world.add_peer(Config { strategy, anti_entropy: true });
        }
        world
    }

    pub fn rng(&mut self) -> &mut ChaCha12Rng {
        &mut self.rng
    }

    /// A hash of everything that has happened so far.
    pub fn trace(&self) -> String {
        self.trace.finalize().to_hex().to_string()
    }

    pub fn engine(&self, at: PeerIndex) -> &Engine {
        self.peers[at].engine.as_ref().expect("that peer runs")
    }

    pub fn album(&self, at: PeerIndex, album: AlbumId) -> &Album {
        self.engine(at).album(&album).expect("that album is there")
    }

    pub fn digest(&self, at: PeerIndex, album: AlbumId) -> Digest {
        self.album(at, album).digest()
    }

    /// Passes an event to a peer's engine, and carries out its actions.
    pub fn feed(&mut self, at: PeerIndex, event: Event) {
        let now = self.now + self.peers[at].base;
        let Some(engine) = self.peers[at].engine.as_mut() else {
            return;
        };
        engine.handle(now, event);
        let next = engine.next_timer();
        assert!(next.is_none_or(|due| due > now), "peer {at} is due at {next:?}, it is {now}: a hot loop");
        self.drain(at);
    }

    /// Carries out all actions of a peer's engine, and schedules its next timer.
    pub(crate) fn drain(&mut self, at: PeerIndex) {
        while let Some(action) = self.peers[at].engine.as_mut().and_then(Engine::poll) {
            self.carry_out(at, action);
        }
        let peer = &mut self.peers[at];
        let Some(engine) = &peer.engine else {
            return;
        };
        self.events_fed += 1;
        if self.events_fed.is_multiple_of(self.check_every) {
            engine.check_invariants();
        }
        let due = engine.next_timer().map(|due| due.saturating_sub(peer.base));
        let Some(due) = due.map(|due| due.max(self.now)) else {
            return;
        };
        if peer.tick_at.is_none_or(|tick| due < tick) {
            peer.tick_at = Some(due);
            let life = peer.life;
            self.schedule(due, Input::Tick { at, life });
        }
    }

    fn carry_out(&mut self, at: PeerIndex, action: Action) {
        match action {
            Action::Persist { token, album, ops, news } => {
                self.note_authored(at, album, &ops);
                self.store_news(at, news);
                self.begin_write(at, Write::Ops { token, album, ops });
            }
            Action::Remember { incarnation } => self.begin_write(at, Write::Incarnation(incarnation)),
            Action::Reload { album } => {
                let life = self.peers[at].life;
                self.peers[at].disk.reload(album);
                let time = self.now + self.rng.gen_range(self.net.sync_ms.clone());
                self.schedule(time, Input::Loaded { at, life, album });
                self.store_call(at);
            }
            Action::Publish { album, payload } => self.on_publish(at, album, &payload),
            Action::Ask { ask, peer, body } => self.call(at, peer, ask, body),
            Action::Answer { call, frames } => self.answer(at, call, frames),
            // Bytes travel by the fetches alone.
            Action::ServeBlobs { .. } | Action::ServeList { .. } | Action::ServeChunks { .. } => {}
            Action::Fetch { fetch, peer, blob, size, .. } => {
                self.begin_fetch(at, peer, fetch, (blob, size), None)
            }
            Action::FetchChunks { fetch, peer, blob, size, chunks, .. } => {
                self.begin_fetch(at, peer, fetch, (blob, size), Some(chunks))
            }
            Action::Changed { album, changes, .. } => {
                for change in changes {
                    if let crdt::Change::Live { id } = change {
                        let stored = self.peers[at].disk.has(album, &id.header);
                        assert!(stored, "peer {at} tells news of an op that is not durable");
                        self.peers[at].news += 1;
                    }
                }
            }
            Action::Arrived { .. } => {}
            Action::Access { news } => {
                self.store_news(at, news);
                self.peers[at].access = self.engine(at).access();
                self.follow_news(at);
                self.recheck_links_of(at);
            }
        }
    }

    fn on_publish(&mut self, at: PeerIndex, album: AlbumId, payload: &[u8]) {
        if let Some(mood) = self.peers[at].mood() {
            if let Some(bent) = self.change_message(mood, payload) {
                self.publish(at, album, &bent);
            }
            return;
        }
        let message = decode_message(payload).expect("an engine writes what it reads");
        self.must_be_durable(at, &message.ops);
        self.publish(at, album, payload);
    }

    fn begin_write(&mut self, at: PeerIndex, write: Write) {
        self.peers[at].disk.begin(write);
        let (life, wait) = (self.peers[at].life, self.rng.gen_range(self.net.sync_ms.clone()));
        // Writes reach the disk in the order in which they began.
        let time = self.peers[at].disk.next_sync(self.now + wait);
        self.schedule(time, Input::Synced { at, life });
        self.store_call(at);
    }

    /// Counts a call of the store. The peer crashes here if the scenario says so.
    fn store_call(&mut self, at: PeerIndex) {
        match &mut self.peers[at].crash_in {
            Some(0) => {
                self.peers[at].crash_in = None;
                self.crash(at);
            }
            Some(left) => *left -= 1,
            None => {}
        }
    }

    fn on_synced(&mut self, at: PeerIndex) {
        if let Some((Write::Ops { token, album, ops }, durable)) = self.peers[at].disk.sync_one() {
            let wait = self.rng.gen_range(self.net.told_ms.clone());
            let time = self.peers[at].disk.next_told(self.now + wait);
            let life = self.peers[at].life;
            let durable = durable.then_some(ops);
            self.schedule(time, Input::Told { at, life, token, album, durable });
        }
    }

    fn on_told(&mut self, at: PeerIndex, token: Token, album: AlbumId, durable: Option<Vec<Arc<Op>>>) {
        match durable {
            Some(ops) => {
                let told = ops.iter().map(|op| (album, op.hash));
                self.peers[at].acknowledged.extend(told);
                self.feed(at, Event::Persisted { token });
            }
            None => self.feed(at, Event::NotPersisted { token, album }),
        }
    }

    fn begin_fetch(
        &mut self,
        at: PeerIndex,
        peer: PublicKey,
        fetch: FetchId,
        (blob, size): (BlobHash, u64),
        chunks: Option<Bits>,
    ) {
        let from = self.peer_of(peer);
        let link = self.net.link(at, from).unwrap_or(0);
        let life = self.peers[at].life;
        let true_size = self.blob_sizes.get(&blob).copied().unwrap_or(size);
        let left_out =
            (size <= SMALL_BYTES && true_size > SMALL_BYTES) || (chunks.is_some() && size != true_size);
        // Blobs travel at 10,000 bytes a millisecond.
        let time = self.now + self.net.latency(&mut self.rng) + true_size / 10_000;
        self.schedule(time, Input::Fetched { at, life, from, link, fetch, blob, left_out, chunks });
    }

    fn on_fetched(
        &mut self,
        at: PeerIndex,
        from: PeerIndex,
        link: u64,
        fetch: FetchId,
        (blob, chunks): (BlobHash, Option<Bits>),
        left_out: bool,
    ) {
        let broken = self.net.link(at, from) != Some(link) || self.rng.gen_bool(self.net.broken_fetches);
        let source = &self.peers[from].disk;
        let has_chunks = chunks.as_ref().zip(source.parts.get(&blob));
        let has_chunks =
            has_chunks.is_some_and(|(chunks, part)| chunks.iter().all(|chunk| part.contains(chunk)));
        let there = (source.blobs.contains(&blob) || has_chunks) && !left_out;
        let outcome = match (broken, self.peers[from].mood()) {
            (true, _) => Outcome::Broken,
            (false, Some(mood)) => self.fetch_outcome(mood, there),
            (false, None) if !there => Outcome::NotThere,
            (false, None) if self.peers[at].disk.is_full => Outcome::NoRoom,
            (false, None) => Outcome::Done,
        };
        if let Some(chunks) = chunks {
            let count = self.blob_sizes.get(&blob).map(|size| size.div_ceil(CHUNK_BYTES) as usize);
            let disk = &mut self.peers[at].disk;
            let part = disk.parts.entry(blob).or_default();
            part.extend(chunks.iter().filter(|_| outcome == Outcome::Done));
            disk.blobs.extend((Some(part.iter().count()) == count).then_some(blob));
            let here = if disk.blobs.contains(&blob) { Held::Whole } else { Held::Chunks(part.clone()) };
            return self.feed(at, Event::ChunksFetched { fetch, outcome, here });
        }
        if outcome == Outcome::Done {
            self.peers[at].disk.blobs.insert(blob);
        }
        self.feed(at, Event::Fetched { fetch, outcome });
    }

    fn schedule(&mut self, time: u64, input: Input) {
        self.queued += 1;
        self.queue.insert((time, self.queued), input);
    }

    /// Lets the next thing happen. Returns `false` if nothing happens up to `until`.
    pub fn step(&mut self, until: u64) -> bool {
        let Some(entry) = self.queue.first_entry().filter(|entry| entry.key().0 <= until) else {
            self.now = self.now.max(until);
            return false;
        };
        let ((time, _), input) = entry.remove_entry();
        self.now = time;
        self.happen(input);
        true
    }

    fn happen(&mut self, input: Input) {
        self.add_to_trace(&input);
        match input {
            Input::Synced { at, life } => {
                if self.peers[at].life == life {
                    self.on_synced(at);
                }
            }
            Input::Told { at, life, token, album, durable } => {
                if self.peers[at].life == life {
                    self.on_told(at, token, album, durable);
                }
            }
            Input::Loaded { at, life, album } => {
                if self.peers[at].life == life {
                    let ops = self.peers[at].disk.ops(album);
                    self.feed(at, Event::Loaded { album, ops });
                }
            }
            Input::Tick { at, life } => {
                if self.peers[at].life == life && self.peers[at].tick_at == Some(self.now) {
                    self.peers[at].tick_at = None;
                    self.feed(at, Event::Tick);
                }
            }
            Input::Gossip { to, from, link, album, payload } if self.net.link(to, from) == Some(link) => {
                self.delivered += 1;
                let from = self.peers[from].key();
                self.feed(to, Event::Gossip { album, from, payload });
            }
            Input::Call { to, from, link, ask, body } if self.net.link(to, from) == Some(link) => {
                self.delivered += 1;
                self.on_call(to, from, link, ask, body);
            }
            Input::Frame { to, from, link, ask, frame } if self.net.link(to, from) == Some(link) => {
                self.delivered += 1;
                self.feed(to, Event::Frame { ask, frame });
            }
            Input::Ended { to, from, link, ask, whole } if self.net.link(to, from) == Some(link) => {
                self.feed(to, Event::Ended { ask, whole });
            }
            Input::News { to, from, link, ops } if self.net.link(to, from) == Some(link) => {
                self.on_news(to, from, link, &ops);
            }
            // Its link has ended, so the message is lost.
            Input::Gossip { .. }
            | Input::Call { .. }
            | Input::Frame { .. }
            | Input::Ended { .. }
            | Input::News { .. } => {}
            Input::Fetched { at, life, from, link, fetch, blob, left_out, chunks } => {
                if self.peers[at].life == life {
                    self.on_fetched(at, from, link, fetch, (blob, chunks), left_out);
                }
            }
            Input::Links => self.update_links(),
        }
    }

    fn on_call(&mut self, to: PeerIndex, from: PeerIndex, link: u64, ask: AskId, body: Vec<u8>) {
        self.tell_news(to, from);

        self.calls += 1;
        let call = CallId(self.calls);
        self.peers[to].calls.insert(call, (from, link, ask));
        match self.peers[to].mood().map(|mood| self.reply(mood, &body)) {
            None | Some(Reply::AsItIs) => {
                let peer = self.peers[from].key();
                self.feed(to, Event::Called { call, peer, body });
            }
            Some(Reply::Frames(frames)) => self.answer(to, call, frames),
            Some(Reply::NoEnd(frames)) => self.answer_without_end(to, call, frames),
        }
    }

    /// Adds what happens to the trace.
    fn add_to_trace(&mut self, input: &Input) {
        let (kind, who, what): (u8, PeerIndex, &[u8]) = match input {
            Input::Synced { at, .. } => (1, *at, &[]),
            Input::Tick { at, .. } => (2, *at, &[]),
            Input::Told { at, durable, .. } => (9, *at, if durable.is_some() { &[1] } else { &[0] }),
            Input::Loaded { at, album, .. } => (10, *at, &album.0),
            Input::Gossip { to, payload, .. } => (3, *to, payload),
            Input::Call { to, body, .. } => (4, *to, body),
            Input::Frame { to, frame, .. } => (5, *to, frame),
            Input::Ended { to, whole, .. } => (6, *to, if *whole { &[1] } else { &[0] }),
            Input::Fetched { at, blob, .. } => (7, *at, &blob.0),
            Input::News { to, .. } => (11, *to, &[]),
            Input::Links => (8, 0, &[]),
        };
        self.trace.update(&self.now.to_le_bytes());
        self.trace.update(&[kind]);
        self.trace.update(&(who as u64).to_le_bytes());
        self.trace.update(&(what.len() as u64).to_le_bytes());
        self.trace.update(what);
    }

    /// Lets this many milliseconds pass.
    pub fn run(&mut self, ms: u64) {
        let until = self.now + ms;
        while self.step(until) {}
    }

    /// Runs until `holds` is true, for at most `ms` milliseconds. Returns whether it became true.
    pub fn run_until(&mut self, ms: u64, mut holds: impl FnMut(&World) -> bool) -> bool {
        let until = self.now + ms;
        while !holds(self) {
            if self.now >= until {
                return false;
            }
            self.run(50.min(until - self.now));
        }
        true
    }

    /// Checks that ops which leave a peer are on its disk.
    fn must_be_durable(&self, at: PeerIndex, texts: &[Box<RawValue>]) {
        for text in texts {
            let op = Op::decode(text.get()).expect("an engine sends what it received");
            let album = op.header.album.unwrap_or(AlbumId(op.hash.0));
            let stored = self.peers[at].disk.has(album, &op.hash);
            assert!(stored, "peer {at} spoke of an op that its disk does not have");
        }
    }
}
