//! One album with many members, whose engines choose their own links and share narrow uplinks. [`crate::world`] has bad disks and
//! forged ops; this one has the dialling (`links`) and the bytes (`lines`), and is light enough for a thousand members.

mod lines;
mod links;

use std::collections::{BTreeMap, BTreeSet};

use crdt::fact::{Fact, Image, Preview, Role};
use crdt::id::{AlbumId, AlbumSeed, BlobHash, Incarnation, PublicKey};
use crdt::keys::{Certificate, KeyPair};
use crdt::{Album, Author, Change, Draft};
use engine::limits::PLAN_MS;
use engine::wire::{Bits, BucketStock, Call, decode_call, encode_answer};
use engine::{Action, AskId, CallId, Config, Engine, Event, Me, Strategy};
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha12Rng;

use crate::world::people;
use lines::Fetch;

/// Milliseconds that a message takes.
const LATENCY_MS: u64 = 50;
/// Milliseconds that a write takes.
const SYNC_MS: u64 = 5;
/// Milliseconds after which a request without an answer is given up.
const STALL_MS: u64 = 30_000;

/// How a member's device behaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Manner {
    Honest,
    /// Its uplink is a hundredth of the others'.
    Slow,
    /// Its disk has room for edits only.
    Full,
    /// It keeps its links, and answers and publishes nothing.
    Silent,
    /// It sends wrong bytes.
    Wrong,
    /// It passes nothing on, and says that it has just what the asker has.
    Withholds,
}

pub struct Member {
    pub manner: Manner,
    /// `None` while it is switched off.
    pub engine: Option<Engine>,
    author: Author,
    /// The album on its disk while it is switched off.
    stored: Album,
    blobs: BTreeSet<BlobHash>,
    parts: BTreeMap<BlobHash, Bits>,
    /// Counts its starts, so that events for an earlier life are ignored.
    life: u64,
    tick_at: Option<u64>,
    /// The number of the link with each linked member.
    links: BTreeMap<usize, u64>,
    /// For each member that it dials: the time of the next try, and the wait after that.
    dials: BTreeMap<usize, (u64, u64)>,
    /// Bytes of images that it has sent.
    pub uploaded: u64,
}

/// What has happened so far, for all members together.
#[derive(Debug, Clone, Copy, Default)]
pub struct Counts {
    /// Gossip messages, each copy counted.
    pub gossip: u64,
    pub requests: u64,
    /// Bytes of gossip, requests and answers, without images.
    pub bytes: u64,
    pub dials: u64,
    /// The most links that a device had at once.
    pub links_max: usize,
}

enum Input {
    /// For a member in this life, over this link if there is one.
    Event(usize, u64, Option<(usize, u64)>, Event),
    Call {
        from: usize,
        to: usize,
        link: u64,
        caller: Caller,
        body: Vec<u8>,
    },
    Tick(usize, u64),
    Plan(usize, u64),
    Connect(usize, usize),
    Flow,
}

/// Who waits for the answer to a request.
#[derive(Clone, Copy)]
enum Caller {
    Engine(AskId),
    Fetch(u64),
}

pub struct Crowd {
    /// Virtual time in milliseconds.
    pub now: u64,
    pub album: AlbumId,
    pub members: Vec<Member>,
    /// Chance that a gossip message is lost.
    pub loss: f64,
    /// Bytes a millisecond of each uplink.
    pub uplink: u64,
    /// Whether a link comes about only if both sides dial, as through two home routers.
    pub needs_both_sides: bool,
    pub counts: Counts,
    /// When members learned of facts of others.
    pub arrivals: Vec<u64>,
    rng: ChaCha12Rng,
    queue: BTreeMap<(u64, u64), Input>,
    /// Numbers links, calls, fetches and queued inputs.
    last_number: u64,
    by_key: BTreeMap<PublicKey, usize>,
    /// The members on one side of a cut.
    apart: BTreeSet<usize>,
    calls: BTreeMap<CallId, (usize, u64, Caller)>,
    fetches: BTreeMap<u64, Fetch>,
}

impl Crowd {
    /// Members with one device each and uplinks of 5 Mbit/s, who all have the album and are switched off.
    pub fn new(seed: u64, count: usize) -> Crowd {
        let mut rng = ChaCha12Rng::seed_from_u64(seed);
        let mut new_author = || {
            let (root, device) = (KeyPair::from_seed(&rng.r#gen()), KeyPair::from_seed(&rng.r#gen()));
            let certificate = Certificate::issue(&root, &device.public());
            Author { device, certificate, incarnation: Incarnation([1; 16]) }
        };
        let authors: Vec<Author> = (0..count).map(|_| new_author()).collect();
        let (mut album, _) =
            Album::create(&authors[0], AlbumSeed([1; 16]), "wedding", "p0", people::AT).unwrap();
        let grant = |(number, author): (usize, &Author)| Fact::Grant {
            user: author.user(),
            role: Role::Contributor,
            name: format!("p{number}"),
            at: people::AT,
            invite: None,
        };
        let facts = authors.iter().enumerate().skip(1).map(grant).collect();
        album.author(&authors[0], Draft { facts, removes: Vec::new() }).unwrap();
        let by_key = authors.iter().zip(0..).map(|(author, at)| (author.certificate.device, at)).collect();
        let member = |author| Member {
            manner: Manner::Honest,
            engine: None,
            author,
            stored: album.clone(),
            blobs: BTreeSet::new(),
            parts: BTreeMap::new(),
            life: 0,
            tick_at: None,
            links: BTreeMap::new(),
            dials: BTreeMap::new(),
            uploaded: 0,
        };
        let mut crowd = Crowd {
            now: 0,
            album: album.id(),
            members: authors.into_iter().map(member).collect(),
            loss: 0.0,
            uplink: 625,
            needs_both_sides: false,
            counts: Counts::default(),
            arrivals: Vec::new(),
            rng,
            queue: BTreeMap::new(),
            last_number: 0,
            by_key,
            apart: BTreeSet::new(),
            calls: BTreeMap::new(),
            fetches: BTreeMap::new(),
        };
        crowd.schedule(0, Input::Flow);
        crowd
    }

    /// Starts all, and gives them time to find their neighbours.
    pub fn start_all(&mut self) {
        (0..self.members.len()).for_each(|at| self.start(at));
        self.run(10_000);
    }

    pub fn start(&mut self, at: usize) {
        let mut engine = Engine::new(Config { strategy: Strategy::Op, anti_entropy: true }, self.rng.r#gen());
        let member = &mut self.members[at];
        member.life += 1;
        engine.sign_in(Some(Me { author: member.author.clone(), name: format!("p{at}") }));
        engine.handle(self.now, Event::BlobsHere { blobs: member.blobs.iter().copied().collect() });
        engine.handle(self.now, Event::Resumed { start: Box::new(member.stored.clone()), ops: Vec::new() });
        for (blob, chunks) in member.parts.clone() {
            engine.handle(self.now, Event::ChunksHere { blob, chunks });
        }
        let others = self.by_key.iter().filter(|(_, other)| **other != at);
        engine.set_devices(self.album, others.map(|(key, _)| *key).collect());
        member.engine = Some(engine);
        let (life, delay) = (member.life, self.rng.gen_range(0..PLAN_MS));
        self.schedule(delay, Input::Plan(at, life));
        self.drain(at);
    }

    pub fn stop(&mut self, at: usize) {
        let member = &mut self.members[at];
        member.stored = member.engine.take().unwrap().album(&self.album).unwrap().clone();
        (member.life, member.tick_at) = (member.life + 1, None);
        member.dials.clear();
        self.fetches.retain(|_, fetch| fetch.to != at);
        self.neighbours(at).into_iter().for_each(|other| self.unlink(at, other));
    }

    pub fn engine(&self, at: usize) -> &Engine {
        self.members[at].engine.as_ref().expect("that member runs")
    }

    /// Lets a member's engine do something, and carries out its actions.
    pub fn with_engine<T>(&mut self, at: usize, act: impl FnOnce(&mut Engine, u64) -> T) -> T {
        let result = act(self.members[at].engine.as_mut().expect("that member runs"), self.now);
        self.drain(at);
        result
    }

    pub fn key(&self, at: usize) -> PublicKey {
        self.members[at].author.certificate.device
    }

    pub fn write(&mut self, at: usize, facts: Vec<Fact>) {
        let album = self.album;
        self.with_engine(at, |engine, now| engine.edit(now, album, facts, Vec::new())).unwrap();
    }

    /// A member adds photos with previews of 47 kB, each taken a day after the one before.
    pub fn add_photos(&mut self, at: usize, count: usize, size: u64) -> Vec<Image> {
        let mut new_blob = || BlobHash(self.rng.r#gen());
        let photo = |number: usize| {
            let Fact::Image(image) = people::image(&format!("{number}.jpg")) else { unreachable!() };
            let (hash, preview) = (new_blob(), Some(Preview { hash: new_blob(), size: 47_000 }));
            Image { hash, size, preview, at: people::AT + number as u64 * 86_400_000, ..image }
        };
        let photos: Vec<Image> = (0..count).map(photo).collect();
        let blobs: Vec<BlobHash> = photos.iter().flat_map(|it| [it.hash, it.preview.unwrap().hash]).collect();
        self.members[at].blobs.extend(&blobs);
        self.feed(at, Event::BlobsHere { blobs });
        self.write(at, photos.iter().cloned().map(Fact::Image).collect());
        photos
    }

    /// The members that run and do not cheat.
    pub fn honest(&self) -> impl Iterator<Item = usize> {
        let is_honest =
            |it: &Member| !matches!(it.manner, Manner::Silent | Manner::Wrong | Manner::Withholds);
        (0..self.members.len())
            .filter(move |at| self.members[*at].engine.is_some() && is_honest(&self.members[*at]))
    }

    /// Whether they have one album, and all its files as far as their disks have room.
    pub fn has_converged(&self) -> bool {
        let digests = || self.honest().map(|at| self.engine(at).album(&self.album).unwrap().digest());
        let has_files =
            |at: usize| self.members[at].manner == Manner::Full || self.engine(at).pending().0 == 0;
        self.honest().all(has_files) && digests().min() == digests().max()
    }

    /// Runs until `holds` is true, and returns the milliseconds that it took. Panics after `ms_max`.
    pub fn run_until(&mut self, ms_max: u64, holds: impl Fn(&Crowd) -> bool) -> u64 {
        let start = self.now;
        while !holds(self) {
            assert!(self.now < start + ms_max, "not within {ms_max} ms: {:?}", self.counts);
            self.run(250);
        }
        self.members.iter().filter_map(|member| member.engine.as_ref()).for_each(Engine::check_invariants);
        self.now - start
    }

    pub fn run(&mut self, ms: u64) {
        let until = self.now + ms;
        while let Some(entry) = self.queue.first_entry().filter(|entry| entry.key().0 <= until) {
            let ((time, _), input) = entry.remove_entry();
            self.now = time;
            self.happen(input);
        }
        self.now = until;
    }

    /// Random members write a chat line each, one a second. Returns for each the milliseconds until all had it, sorted.
    pub fn time_edits(&mut self, count: usize) -> Vec<u64> {
        let running: Vec<usize> = self.honest().collect();
        let time_edit = |_| {
            let (start, author) = (self.now, running[self.rng.gen_range(0..running.len())]);
            self.arrivals.clear();
            self.write(author, vec![people::chat("hello")]);
            self.run(1_000);
            self.run_until(120_000, |crowd| crowd.arrivals.len() >= running.len() - 1);
            self.arrivals.last().unwrap() - start
        };
        let mut times: Vec<u64> = (0..count).map(time_edit).collect();
        times.sort_unstable();
        times
    }

    fn number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    fn schedule(&mut self, delay: u64, input: Input) {
        let key = (self.now + delay, self.number());
        self.queue.insert(key, input);
    }

    /// Sends an event over a link.
    fn send(&mut self, delay: u64, (from, to, link): (usize, usize, u64), event: Event) {
        self.schedule(delay, Input::Event(to, self.members[to].life, Some((from, link)), event));
    }

    fn happen(&mut self, input: Input) {
        match input {
            Input::Event(at, life, link, event) => {
                let member = &self.members[at];
                if member.life == life
                    && link.is_none_or(|(from, link)| member.links.get(&from) == Some(&link))
                {
                    self.feed(at, event);
                }
            }
            Input::Call { from, to, link, caller, body } => {
                if self.members[to].links.get(&from) == Some(&link) {
                    self.on_call((from, to, link), caller, body);
                }
            }
            Input::Tick(at, life) => {
                if self.members[at].life == life && self.members[at].tick_at == Some(self.now) {
                    self.members[at].tick_at = None;
                    self.feed(at, Event::Tick);
                }
            }
            Input::Plan(at, life) => {
                if self.members[at].life == life {
                    self.plan(at);
                    self.schedule(PLAN_MS, Input::Plan(at, life));
                }
            }
            Input::Connect(from, to) => self.connect(from, to),
            Input::Flow => self.flow(),
        }
    }

    fn feed(&mut self, at: usize, event: Event) {
        let Some(engine) = &mut self.members[at].engine else { return };
        engine.handle(self.now, event);
        assert!(engine.next_timer().is_none_or(|due| due > self.now), "member {at} has a hot loop");
        self.drain(at);
    }

    fn drain(&mut self, at: usize) {
        while let Some(action) = self.members[at].engine.as_mut().and_then(Engine::poll) {
            self.carry_out(at, action);
        }
        let member = &mut self.members[at];
        let Some(due) = member.engine.as_ref().and_then(Engine::next_timer) else { return };
        let due = due.max(self.now);
        if member.tick_at.is_none_or(|tick| due < tick) {
            member.tick_at = Some(due);
            let life = member.life;
            self.schedule(due - self.now, Input::Tick(at, life));
        }
    }

    fn carry_out(&mut self, at: usize, action: Action) {
        let Member { manner, life, .. } = self.members[at];
        match action {
            Action::Persist { token, .. } => {
                self.schedule(SYNC_MS, Input::Event(at, life, None, Event::Persisted { token }));
            }
            Action::Publish { .. } if matches!(manner, Manner::Silent | Manner::Withholds) => {}
            Action::Publish { album, payload } => {
                for (to, link) in self.members[at].links.clone() {
                    self.counts.gossip += 1;
                    self.counts.bytes += payload.len() as u64;
                    if !self.rng.gen_bool(self.loss) {
                        let gossip = Event::Gossip { album, from: self.key(at), payload: payload.clone() };
                        self.send(LATENCY_MS, (at, to, link), gossip);
                    }
                }
            }
            Action::Ask { .. } if matches!(manner, Manner::Silent | Manner::Withholds) => {}
            Action::Ask { ask, peer, body } => {
                self.counts.bytes += body.len() as u64;
                self.call(at, peer, Caller::Engine(ask), body);
            }
            Action::Answer { call, frames } => {
                let (to, link, caller) = self.calls.remove(&call).unwrap();
                self.answer((at, to, link), caller, frames);
            }
            Action::ServeBlobs { call, .. } | Action::ServeChunks { call, .. } => {
                let Some((.., Caller::Fetch(number))) = self.calls.remove(&call) else { unreachable!() };
                self.begin_upload(number);
            }
            Action::Fetch { fetch, peer, blob, size, .. } => self.fetch(at, peer, fetch, (blob, size), None),
            Action::FetchChunks { fetch, peer, blob, size, chunks, .. } => {
                self.fetch(at, peer, fetch, (blob, size), Some(chunks));
            }
            Action::Changed { changes, mine: false, .. } => {
                let news = changes.iter().filter(|change| matches!(change, Change::Live { .. }));
                self.arrivals.extend(news.map(|_| self.now));
            }
            _ => {}
        }
    }

    fn call(&mut self, from: usize, peer: PublicKey, caller: Caller, body: Vec<u8>) {
        let to = self.by_key[&peer];
        self.counts.requests += 1;
        if let Some(link) = self.members[from].links.get(&to).copied() {
            self.schedule(LATENCY_MS, Input::Call { from, to, link, caller, body });
        }
    }

    fn on_call(&mut self, (from, at, link): (usize, usize, u64), caller: Caller, body: Vec<u8>) {
        let lie = match self.members[at].manner {
            Manner::Silent => {
                if let Caller::Engine(ask) = caller {
                    self.send(STALL_MS, (at, from, link), Event::Ended { ask, whole: false });
                }
                return;
            }
            Manner::Withholds => match decode_call(&body).unwrap() {
                Call::Hello { heads, facts, .. } => Some(encode_answer::roots(heads, facts)),
                Call::Stock { buckets, .. } => {
                    Some(encode_answer::stock(&vec![Some(BucketStock::Each(false)); buckets.len()]))
                }
                Call::Have { .. } => Some(encode_answer::have(&[])),
                _ => Some(encode_answer::end(false)),
            },
            _ => None,
        };
        if let Some(frame) = lie {
            return self.answer((at, from, link), caller, vec![frame]);
        }
        let call = CallId(self.number());
        self.calls.insert(call, (from, link, caller));
        self.feed(at, Event::Called { call, peer: self.key(from), body });
    }

    fn answer(&mut self, way: (usize, usize, u64), caller: Caller, frames: Vec<Vec<u8>>) {
        let ask = match caller {
            Caller::Engine(ask) => ask,
            Caller::Fetch(number) => return self.end_fetch(number, engine::Outcome::NotThere),
        };
        for frame in frames {
            self.counts.bytes += frame.len() as u64;
            self.send(LATENCY_MS, way, Event::Frame { ask, frame });
        }
        self.send(LATENCY_MS, way, Event::Ended { ask, whole: true });
    }
}
