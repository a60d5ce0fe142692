//! A peer of the world: starting and crashing it, its clock, and the commands of its user.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::FactId;
use crdt::fact::{Fact, Role};
use crdt::header::DotRun;
use crdt::id::{AlbumId, HeaderHash, Incarnation, PublicKey, UserId};
use crdt::keys::Certificate;
use crdt::op::Op;
use engine::{Access, AskId, CallId, Config, EditError, Engine, Event, Me, Token};
use rand::Rng as _;

use super::people::{self, Who, YEAR_MS};
use super::{Disk, Mood, PeerIndex, World};

/// A peer. It has an engine while it runs; its disk stays.
pub struct Peer {
    pub who: Who,
    pub person: u8,
    pub config: Config,
    pub engine: Option<Engine>,
    pub disk: Disk,
    pub stored_news: super::member_news::StoredNews,
    /// By how many milliseconds its clock is wrong.
    pub skew: i64,
    /// The difference between its engine's time and the world's, in milliseconds.
    pub(super) base: u64,
    /// How it lies. `None` for honest peers.
    pub(super) villain: Option<Mood>,
    /// It crashes when it calls its store, after this many more calls.
    pub crash_in: Option<u32>,
    /// It has gone for good.
    pub has_left: bool,
    pub(super) certificate: Certificate,
    pub(super) user: UserId,
    pub(super) access: Access,
    /// Counts its starts and crashes, so that events for an earlier life are ignored.
    pub(super) life: u64,
    /// When its next tick is scheduled.
    pub(super) tick_at: Option<u64>,
    /// The requests that it has not answered yet: who asked, over which link, with which id.
    pub(super) calls: BTreeMap<CallId, (PeerIndex, u64, AskId)>,
    /// Ops that its engine was told are durable.
    pub acknowledged: BTreeSet<(AlbumId, HeaderHash)>,
    /// How many new facts it has announced to its user.
    pub news: u64,
}

impl Peer {
    pub fn key(&self) -> PublicKey {
        self.certificate.device
    }

    pub fn user(&self) -> UserId {
        self.user
    }

    pub fn is_honest(&self) -> bool {
        self.villain.is_none()
    }

    pub(super) fn mood(&self) -> Option<Mood> {
        self.villain
    }

    /// Whether this peer takes another one for a reader of the album.
    pub fn lets_read(&self, album: &AlbumId, other: &Peer) -> bool {
        let reads = self.access.readers.get(album).is_some_and(|users| users.contains(&other.user));
        reads && !self.access.revoked.contains(&(other.user, other.key()))
    }
}

impl World {
    /// Adds a person with one device.
    pub fn add_peer(&mut self, config: Config) -> PeerIndex {
        let persons: BTreeSet<u8> = self.peers.iter().map(|peer| peer.person).collect();
        let person = (0..=u8::MAX)
            .map(|number| b'a'.wrapping_add(number))
            .find(|person| !persons.contains(person))
            .expect("there are letters left");
        self.add_device(Who::first(person), config)
    }

    /// Adds a device to a peer's person, certified by that person's root key.
    pub fn add_device_of(&mut self, at: PeerIndex) -> PeerIndex {
        let (person, config) = (self.peers[at].person, self.peers[at].config);
        let devices = self.peers.iter().filter(|peer| peer.person == person).count();
        let device = u8::try_from(devices).expect("few devices");
        self.add_device(Who { person, device }, config)
    }

    fn add_device(&mut self, who: Who, config: Config) -> PeerIndex {
        let at = self.peers.len();
        let mut incarnation = [who.person; 16];
        incarnation[15] ^= who.device;
        let certificate = who.certificate();
        self.peer_by_key.insert(certificate.device, at);
        self.peers.push(Peer {
            who,
            person: who.person,
            config,
            engine: None,
            disk: Disk::new(Incarnation(incarnation)),
            stored_news: BTreeMap::new(),
            skew: 0,
            base: 0,
            villain: None,
            crash_in: None,
            has_left: false,
            user: certificate.user(),
            certificate,
            access: Access::default(),
            life: 0,
            tick_at: None,
            calls: BTreeMap::new(),
            acknowledged: BTreeSet::new(),
            news: 0,
        });
        self.start(at);
        at
    }

    /// Starts a peer from its disk.
    pub fn start(&mut self, at: PeerIndex) {
        let seed: [u8; 32] = self.rng.r#gen();
        let peer = &mut self.peers[at];
        peer.life += 1;
        // Real engines get the time since some arbitrary start. A wrong clock moves it too. The two years keep it from
        // becoming negative.
        peer.base = if peer.skew == 0 { 0 } else { (2 * YEAR_MS + peer.skew).max(0).unsigned_abs() };
        let mut engine = Engine::new(peer.config, seed);
        if seed[0].is_multiple_of(2) {
            engine.set_pass_step(1);
        }
        engine.sign_in(Some(Me {
            author: peer.who.author(peer.disk.incarnation),
            name: people::name(peer.person),
        }));
        for ((album, _), record) in peer.stored_news.clone() {
            engine.restore_news(album, record);
        }
        peer.engine = Some(engine);
        let blobs = peer.disk.blobs.iter().copied().collect();
        let entered: Vec<_> = peer.disk.entered.iter().copied().collect();
        self.feed(at, Event::BlobsHere { blobs });
        for album in entered {
            let ops = self.peers[at].disk.ops(album);
            self.feed(at, Event::Loaded { album, ops });
        }
        for (blob, chunks) in self.peers[at].disk.parts.clone() {
            self.feed(at, Event::ChunksHere { blob, chunks });
        }
        self.recheck_links_of(at);
    }

    /// Crashes a peer. Some of its unfinished writes, in their order, may have reached the disk.
    pub fn crash(&mut self, at: PeerIndex) {
        let kept = self.rng.gen_range(0..=self.peers[at].disk.unsynced());
        self.crash_after(at, kept);
    }

    /// Crashes a peer, after `kept` of its unfinished writes have reached the disk.
    pub fn crash_after(&mut self, at: PeerIndex, kept: usize) {
        self.break_links_of(at);
        let peer = &mut self.peers[at];
        for _ in 0..kept {
            peer.disk.sync_one();
        }
        peer.disk.lose_unsynced();
        peer.engine = None;
        peer.access = Access::default();
        peer.tick_at = None;
        peer.calls.clear();
        peer.life += 1;
    }

    /// Ends a peer and replaces its disk by a backup. What was acknowledged since is lost, by its person's own doing. What the
    /// peer writes before it meets others may use sequence numbers a second time.
    pub fn restore(&mut self, at: PeerIndex, copy: super::Copy) {
        self.crash_after(at, 0);
        let peer = &mut self.peers[at];
        let (device, root) = (peer.who.author(copy.incarnation), peer.who.root_author(copy.incarnation));
        self.restored.extend([device.actor(), root.actor()]);
        peer.disk.restore(copy);
        let disk = &peer.disk;
        peer.acknowledged.retain(|(album, hash)| disk.has(*album, hash));
        self.seen_by_all.clear();
    }

    /// Sets a peer's clock. Its facts have the new time at once; its engine has it from its next start on.
    pub fn set_clock(&mut self, at: PeerIndex, skew_ms: i64) {
        self.peers[at].skew = skew_ms;
        if self.peers[at].disk.entered.is_empty() && self.peers[at].engine.is_some() {
            self.crash_after(at, self.peers[at].disk.unsynced());
            self.start(at);
        }
    }

    /// The time that a peer's clock shows.
    pub fn clock(&self, at: PeerIndex) -> u64 {
        (people::AT + self.now).saturating_add_signed(self.peers[at].skew)
    }

    /// Runs a command that writes to an album. Returns the token of the write.
    pub fn edit(
        &mut self,
        at: PeerIndex,
        album: AlbumId,
        facts: Vec<Fact>,
        removes: Vec<FactId>,
    ) -> Result<Token, EditError> {
        let now = self.now + self.peers[at].base;
        let engine = self.peers[at].engine.as_mut().expect("that peer runs");
        let token = engine.edit(now, album, facts, removes);
        self.drain(at);
        token
    }

    /// Lets a peer's engine do something, and carries out its actions.
    pub fn with_engine<T>(&mut self, at: PeerIndex, act: impl FnOnce(&mut Engine, u64) -> T) -> T {
        let now = self.now + self.peers[at].base;
        let result = act(self.peers[at].engine.as_mut().expect("that peer runs"), now);
        self.drain(at);
        result
    }

    /// Writes one fact. Panics if the engine refuses it.
    pub fn write(&mut self, at: PeerIndex, album: AlbumId, fact: Fact) {
        self.edit(at, album, vec![fact], vec![]).expect("the command works");
    }

    /// Revokes a device with its user's root key, on the device `at`.
    pub fn revoke(&mut self, at: PeerIndex, album: AlbumId, device: PublicKey) -> Result<Token, EditError> {
        let fact = people::dated(Fact::Revoke { device, at: 0 }, self.clock(at));
        let now = self.now + self.peers[at].base;
        let peer = &mut self.peers[at];
        let root = peer.who.root_author(peer.disk.incarnation);
        let engine = peer.engine.as_mut().expect("that peer runs");
        let me = engine.me().cloned();
        engine.sign_in(Some(Me { author: root, name: people::name(peer.person) }));
        let done = engine.edit(now, album, vec![fact], vec![]);
        engine.sign_in(me);
        self.drain(at);
        done
    }

    /// Adds an image to an album, and its bytes to the peer's disk.
    pub fn add_image(&mut self, at: PeerIndex, album: AlbumId, name: &str) {
        self.add_bytes(at, &people::image(name));
        self.write(at, album, people::image(name));
    }

    /// Puts the bytes that an image fact names on the peer's disk.
    pub fn add_bytes(&mut self, at: PeerIndex, fact: &Fact) {
        let Fact::Image(image) = fact else { return };
        let mut blobs = vec![image.hash];
        blobs.extend(image.preview.map(|preview| preview.hash));
        self.blob_sizes.insert(image.hash, image.size);
        self.blob_sizes.extend(image.preview.map(|preview| (preview.hash, preview.size)));
        self.peers[at].disk.blobs.extend(blobs.iter().copied());
        self.feed(at, Event::BlobsHere { blobs });
    }

    pub fn create(&mut self, at: PeerIndex, name: &str) -> AlbumId {
        let clock = self.clock(at);
        let engine = self.peers[at].engine.as_mut().expect("that peer runs");
        let (album, _) = engine.create(name, clock).expect("the album can be made");
        self.peers[at].disk.entered.insert(album);
        self.drain(at);
        album
    }

    /// Opens an album that the peer does not have yet.
    pub fn open(&mut self, at: PeerIndex, album: AlbumId) {
        let now = self.now + self.peers[at].base;
        if self.peers[at].disk.entered.insert(album) {
            // The new peer has not seen the ops that all others have.
            self.seen_by_all.remove(&album);
        }
        let engine = self.peers[at].engine.as_mut().expect("that peer runs");
        engine.open(now, album);
        self.drain(at);
        self.recheck_links_of(at);
    }

    /// Creates an album of peer 0 in which all others have this role, and waits until all of them have it.
    pub fn shared_album(&mut self, role: Role) -> AlbumId {
        let album = self.create(0, "trip");
        for at in 1..self.peers.len() {
            let fact = people::grant(self.peers[at].person, role);
            self.write(0, album, fact);
            self.open(at, album);
        }
        self.settle(album);
        album
    }

    /// Remembers which ops were written by honest peers.
    pub(super) fn note_authored(&mut self, at: PeerIndex, album: AlbumId, ops: &[Arc<Op>]) {
        let peer = &self.peers[at];
        let Some(me) = peer.engine.as_ref().and_then(Engine::me).filter(|_| peer.is_honest()) else {
            return;
        };
        let actors = [me.author.actor(), peer.who.root_author(peer.disk.incarnation).actor()];
        let mine = ops.iter().filter(|op| actors.contains(&op.header.actor));
        self.authored.extend(mine.map(|op| (album, op.hash)));
    }
}

/// The dot of an op's first fact.
pub(super) fn dot(op: &Op) -> DotRun {
    DotRun { actor: op.header.actor, first: op.header.first, count: 1 }
}
