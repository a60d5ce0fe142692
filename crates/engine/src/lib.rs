//! The album engine: everything that a peer decides about its albums, without its disk and network. It tells which
//! edits to store and to send, what to ask other peers for, and what to answer them. Events go in, actions come out.
//! The *shell*, which is the node or a test, does the actions.
//!
//! It has no clock, socket, file, thread or random source of its own. Time is an argument, in milliseconds since some
//! start. Randomness is a ChaCha generator from a seed. Whatever takes long leaves as an [`Action`] with an id and
//! comes back as an [`Event`] with the same id. So the same engine runs in a peer and, many times over, in a test's
//! world.
//!
//! How to drive it: call [`Engine::handle`] (or one of the edits) and then [`Engine::poll`] until it returns `None`.
//! Hand in [`Event::Tick`] when [`Engine::next_timer`] is due. Start actions in the order in which they come.
//!
//! Invariants, checked in tests by [`Engine::check_invariants`]:
//! * Nothing leaves this replica (gossip, answers, news) before every op it speaks of is durable. Such actions wait
//!   behind a fence until the last write begun before them is reported as [`Event::Persisted`].
//! * Each peer is asked one thing at a time about an album's ops, and one about its *blobs* (the bytes of images):
//!   which of them it holds. Every table is bounded, by links × albums or by wanted blobs.

mod cost;
mod event;
mod gossip;
mod holder;
pub mod limits;
mod links;
mod outbox;
mod replica;
mod serve;
mod small_set;
mod sync;
mod traffic;
mod transfer;
pub mod wire;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, AlbumSeed, BlobHash, PublicKey, UserId};
use crdt::op::Op;
use crdt::{Album, Author, AuthorError, Change, Draft, FactId, Revision, Trust};
use rand::{Rng as _, SeedableRng as _};

pub use cost::{Cost, Sizes};
pub use event::{Access, Action, AskId, CallId, Event, FetchId, Me, Outcome, Token};
use links::Links;
use outbox::Outbox;
use replica::Replica;
pub use sync::{Lag, Standing};
pub use traffic::{Flow, Kind, Traffic};
use transfer::Transfer;

/// The form in which live edits are sent (docs/protocol.md §5).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Strategy {
    /// Each op by itself.
    #[default]
    Op,
    /// The ops of a short interval together.
    Delta,
    /// The whole album's ops.
    State,
}

/// How an engine behaves.
#[derive(Debug, Clone, Copy)]
pub struct Config {
    /// Form of live edits.
    pub strategy: Strategy,
    /// Whether to run anti-entropy. Off only in tests which show that live edits travel by gossip alone.
    pub anti_entropy: bool,
}

/// Why an edit was not made. Nothing changed.
#[derive(Debug, thiserror::Error)]
pub enum EditError {
    /// Nobody is signed in.
    #[error("nobody is signed in")]
    NoUser,
    /// The album is not here, or its genesis has not arrived yet.
    #[error("album is not here yet")]
    NoAlbum,
    /// The CRDT refused it.
    #[error(transparent)]
    Author(#[from] AuthorError),
}

/// Kinds of messages that the engine itself refuses. Those of ops are [`crdt::op::Refusal::KINDS`].
pub const REFUSED_KINDS: [&str; 9] = [
    "gossip_unknown", "gossip_form", "gossip_foreign_album", "gossip_denied", "request_form",
    "request_denied", "answer_form", "answer_misplaced", "answer_too_long",
];

/// Who made an edit.
#[derive(Clone, Copy, PartialEq, Eq)]
enum EditedBy {
    Me,
    Peer,
}

/// All albums of a home, and what is under way with linked peers.
pub struct Engine {
    config: Config,
    rng: rand_chacha::ChaCha12Rng,
    me: Option<Me>,
    albums: BTreeMap<AlbumId, Replica>,
    /// Albums with a failed write. Each is read again from the store once none of its writes is under way.
    failed_albums: BTreeSet<AlbumId>,
    links: Links,
    transfer: Transfer,
    outbox: Outbox,
    /// Number of refused messages and ops, by kind.
    refused: BTreeMap<&'static str, u64>,
    /// Those of them that the shell has not taken yet, by kind and sender.
    fresh_refusals: BTreeMap<(&'static str, Option<PublicKey>), u64>,
    /// Counts of messages, bytes and ops since the start, by name.
    counters: BTreeMap<&'static str, u64>,
    /// Messages and bytes, by peer and kind.
    traffic: Traffic,
}

impl Engine {
    /// An engine without user or albums.
    pub fn new(config: Config, seed: [u8; 32]) -> Self {
        Self {
            config,
            rng: rand_chacha::ChaCha12Rng::from_seed(seed),
            me: None,
            albums: BTreeMap::new(),
            failed_albums: BTreeSet::new(),
            links: Links::default(),
            transfer: Transfer::default(),
            outbox: Outbox::default(),
            refused: BTreeMap::new(),
            fresh_refusals: BTreeMap::new(),
            counters: BTreeMap::new(),
            traffic: Traffic::default(),
        }
    }

    /// Makes this author the writer of all edits from now on. `None` signs out; the albums stay.
    pub fn sign_in(&mut self, me: Option<Me>) {
        self.me = me;
    }

    /// Who edits.
    pub fn me(&self) -> Option<&Me> {
        self.me.as_ref()
    }

    /// Starts to replicate an album of which nothing is here yet.
    pub fn open(&mut self, now: u64, album: AlbumId) {
        if !self.albums.contains_key(&album) && !self.failed_albums.contains(&album) {
            let replica = self.new_replica(Album::empty(album));
            self.albums.insert(album, replica);
            self.sync_with_members(now, album);
        }
    }

    /// Forgets an album here. Its ops and bytes are the shell's to keep or drop.
    pub fn close(&mut self, now: u64, album: AlbumId) {
        self.albums.remove(&album);
        self.failed_albums.remove(&album);
        self.links.forget_album(album);
        self.transfer.forget_album(now, album);
        self.outbox.push(Action::Access);
    }

    /// Makes a new album owned by this user.
    ///
    /// # Errors
    /// [`EditError::NoUser`], or a name that is not allowed.
    pub fn create(&mut self, name: &str, at_ms: u64) -> Result<(AlbumId, Token), EditError> {
        let me = self.me.as_ref().ok_or(EditError::NoUser)?;
        let (album, genesis) = Album::create(&me.author, AlbumSeed(self.rng.r#gen()), name, &me.name, at_ms)?;
        let id = album.id();
        let replica = self.new_replica(album);
        self.albums.insert(id, replica);
        let token = self.persist(id, vec![genesis.clone()]);
        // A time in the past means "at once". It is for linked devices of this same user, who are members already.
        let now = 0;
        self.follow_changes(now, id, &[genesis], EditedBy::Me);
        Ok((id, token))
    }

    /// Adds facts and removes others, as one command: all or nothing, durable once the token comes back.
    pub fn edit(
        &mut self,
        now: u64,
        album: AlbumId,
        facts: Vec<Fact>,
        removes: Vec<FactId>,
    ) -> Result<Token, EditError> {
        let draft = Draft { facts, removes };
        self.write_ops(now, album, |album, author| album.author(author, draft.clone()))
    }

    /// Takes a command back, or brings images back from the trash, as one command.
    pub fn revise(&mut self, now: u64, album: AlbumId, revision: &Revision) -> Result<Token, EditError> {
        self.write_ops(now, album, |album, author| album.author_revision(author, revision))
    }

    /// Revokes a device of the root key's user in an album. The root key itself signs this.
    ///
    /// # Errors
    /// [`EditError::NoAlbum`], or the user was never a member.
    pub fn revoke_device(
        &mut self,
        now: u64,
        album: AlbumId,
        root: &Author,
        device: PublicKey,
        at_ms: u64,
    ) -> Result<Token, EditError> {
        let replica = self.albums.get_mut(&album).filter(|replica| replica.album.has_genesis());
        let replica = replica.ok_or(EditError::NoAlbum)?;
        let draft = Draft { facts: vec![Fact::Revoke { device, at: at_ms }], removes: Vec::new() };
        let ops = replica.album.author(root, draft)?;
        Ok(self.store_and_publish(now, album, ops))
    }

    fn write_ops(
        &mut self,
        now: u64,
        album: AlbumId,
        write: impl Fn(&mut Album, &Author) -> Result<Vec<Arc<Op>>, AuthorError>,
    ) -> Result<Token, EditError> {
        let me = self.me.as_ref().ok_or(EditError::NoUser)?;
        let replica = self.albums.get_mut(&album).filter(|replica| replica.album.has_genesis());
        let replica = replica.ok_or(EditError::NoAlbum)?;
        let ops = match write(&mut replica.album, &me.author) {
            // A copy of this device wrote too, so this one goes on as another actor.
            Err(AuthorError::Forked) => {
                self.start_new_life();
                let me = self.me.as_ref().ok_or(EditError::NoUser)?;
                let replica = self.albums.get_mut(&album).ok_or(EditError::NoAlbum)?;
                write(&mut replica.album, &me.author)?
            }
            written => written?,
        };
        Ok(self.store_and_publish(now, album, ops))
    }

    /// Stores and publishes ops that this replica wrote. They are in the album already.
    fn store_and_publish(&mut self, now: u64, album: AlbumId, ops: Vec<Arc<Op>>) -> Token {
        let token = self.persist(album, ops.clone());
        self.add_to_counter("ops_written", ops.len());
        self.follow_changes(now, album, &ops, EditedBy::Me);
        self.publish_or_gather(now, album, ops);
        token
    }

    /// Adds a chat line. The same command removes the user's own lines beyond the newest [`limits::CHAT_KEPT`].
    pub fn say(&mut self, now: u64, album: AlbumId, text: String, at_ms: u64) -> Result<Token, EditError> {
        let user = self.me.as_ref().ok_or(EditError::NoUser)?.author.user();
        let replica = self.albums.get(&album).ok_or(EditError::NoAlbum)?;
        let own_lines: Vec<FactId> =
            replica.album.chat().filter(|line| line.user == user).map(|line| line.id).collect();
        let excess = (own_lines.len() + 1).saturating_sub(limits::CHAT_KEPT);
        let removes = own_lines.into_iter().take(excess).collect();
        self.edit(now, album, vec![Fact::Chat { text, at: at_ms }], removes)
    }

    /// One album's replica, to be read.
    pub fn album(&self, album: &AlbumId) -> Option<&Album> {
        self.albums.get(album).map(|replica| &replica.album)
    }

    /// All albums here, including those whose genesis has not arrived yet.
    pub fn albums(&self) -> impl Iterator<Item = &Album> {
        self.albums.values().map(|replica| &replica.album)
    }

    /// Who may link and read now, as the albums' ops say.
    pub fn access(&self) -> Access {
        let mut access = Access::default();
        for (id, replica) in &self.albums {
            let album = &replica.album;
            for member in album.members() {
                let reads = member.role >= Role::Viewer;
                let users = if reads { &mut access.readers } else { &mut access.former };
                users.entry(*id).or_default().insert(member.user);
            }
            access.revoked.extend(album.revoked_devices());
        }
        access
    }

    /// Whether these bytes are here.
    pub fn is_here(&self, blob: &BlobHash) -> bool {
        self.transfer.is_here(blob)
    }

    /// Whether these bytes are on their way.
    pub fn is_fetching(&self, blob: &BlobHash) -> bool {
        self.transfer.is_fetching(blob)
    }

    /// Whether these wanted bytes are on their way, or may be at a linked peer.
    pub fn may_come(&self, blob: &BlobHash) -> bool {
        self.transfer.may_come(blob)
    }

    /// What is wanted and not here: number of blobs, and their bytes.
    pub fn pending(&self) -> (u64, u64) {
        self.transfer.pending()
    }

    /// Number of wanted blobs that are on their way or that a linked peer is known to hold. [`Engine::obtainable`] also
    /// counts those about which a peer has not answered yet.
    pub fn pending_obtainable(&self) -> u64 {
        self.transfer.count_coming()
    }

    /// Whether any linked peer is known to hold these bytes, which are here, as well.
    pub fn held_elsewhere(&self, blob: &BlobHash) -> bool {
        self.transfer.held_elsewhere(blob)
    }

    /// Linked devices with their users.
    pub fn linked(&self) -> impl Iterator<Item = (PublicKey, UserId)> {
        self.links.devices()
    }

    /// Number of refused messages and ops, by kind: one of [`REFUSED_KINDS`] or of [`crdt::op::Refusal::KINDS`].
    pub fn refused(&self) -> &BTreeMap<&'static str, u64> {
        &self.refused
    }

    /// What was refused since the last call, by kind and by the device that sent it. There is no device where an op
    /// had waited for its past: whoever brought the past did not bring the op.
    pub fn take_refused(&mut self) -> BTreeMap<(&'static str, Option<PublicKey>), u64> {
        std::mem::take(&mut self.fresh_refusals)
    }

    /// Counts of messages, bytes and ops, by name. A published message counts once, however many linked members get a
    /// copy.
    pub fn counters(&self) -> &BTreeMap<&'static str, u64> {
        &self.counters
    }

    /// Messages and bytes by peer and kind. Image bytes are moved by the shell, which counts them.
    pub fn traffic(&self) -> &Traffic {
        &self.traffic
    }

    /// The next action, if it may be done now.
    pub fn poll(&mut self) -> Option<Action> {
        self.outbox.poll()
    }

    /// When [`Event::Tick`] is due, in the milliseconds of `handle`.
    pub fn next_timer(&self) -> Option<u64> {
        let next_gossip = self.albums.values().filter_map(|replica| replica.flush_at).min();
        [next_gossip, self.links.next_due(), self.transfer.next_due()].into_iter().flatten().min()
    }

    /// Takes in what happened. Nothing that a peer sends makes this fail.
    pub fn handle(&mut self, now: u64, event: Event) {
        match event {
            Event::Loaded { album, ops } => self.on_loaded(now, Album::empty(album), ops),
            Event::Resumed { start, ops } => self.on_loaded(now, *start, ops),
            Event::LinkUp { peer, certificate } => self.on_link_up(now, peer, &certificate),
            Event::LinkDown { peer } => self.on_link_down(peer),
            Event::Gossip { album, from, payload } => self.on_gossip(now, album, from, &payload),
            Event::Called { call, peer, body } => self.on_called(now, call, peer, &body),
            Event::Frame { ask, frame } => self.on_frame(now, ask, &frame),
            Event::Ended { ask, whole } => self.on_ended(now, ask, whole),
            Event::Persisted { token } => self.on_persisted(token),
            Event::NotPersisted { token, album } => self.on_not_persisted(now, token, album),
            Event::BlobsHere { blobs } => self.transfer.note_here(blobs),
            Event::BlobGone { blob } => self.on_blob_gone(now, blob),
            Event::Fetched { fetch, outcome } => {
                if let Some((blob, albums)) = self.transfer.on_fetched(now, fetch, outcome) {
                    for album in albums {
                        self.outbox.push_fenced(Action::Arrived { album, blob });
                    }
                }
            }
            Event::Served { peer, blob } => self.transfer.on_served(peer, blob),
            Event::Tick => {}
        }
        self.flush_due(now);
        self.sync_due(now);
        self.fetch_due(now);
    }

    /// Panics if two tables of the engine contradict each other. For tests.
    pub fn check_invariants(&self) {
        self.transfer.check_invariants();
        self.links.check_invariants(&self.albums);
    }

    fn new_replica(&mut self, album: Album) -> Replica {
        Replica::new(album, wire::Epoch(self.rng.r#gen()))
    }

    fn on_loaded(&mut self, now: u64, start: Album, ops: Vec<Arc<Op>>) {
        let id = start.id();
        let mut replica = self.new_replica(start);
        for op in ops {
            replica.album.receive(op, Trust::Stored);
        }
        replica.album.drain_changes();
        self.failed_albums.remove(&id);
        self.links.forget_album(id);
        self.transfer.forget_album(now, id);
        let named_blobs = transfer::blobs_of_album(&replica.album);
        self.albums.insert(id, replica);
        self.transfer.want_blobs(now, id, named_blobs);
        self.outbox.push(Action::Access);
        self.sync_with_members(now, id);
    }

    fn on_persisted(&mut self, token: Token) {
        if let Some(album) = self.outbox.on_write_durable(token) {
            self.reload_if_settled(album);
        }
    }

    /// Ops that were received since the failed write may stand on lost ones, so the album is dropped and read again.
    fn on_not_persisted(&mut self, now: u64, token: Token, album: AlbumId) {
        self.outbox.on_write_failed(token, album);
        if self.albums.remove(&album).is_some() {
            self.links.forget_album(album);
            self.transfer.forget_album(now, album);
            self.failed_albums.insert(album);
        }
        self.reload_if_settled(album);
    }

    /// Asks the shell to read a failed album again, once none of its writes is under way. After that the store accepts
    /// writes of this album again. An older one that still succeeded then would be missing here, and its seqs would be
    /// used a second time.
    fn reload_if_settled(&mut self, album: AlbumId) {
        if self.failed_albums.contains(&album) && !self.outbox.is_writing(album) {
            self.outbox.push(Action::Reload { album });
        }
    }

    fn on_blob_gone(&mut self, now: u64, blob: BlobHash) {
        self.transfer.note_gone(blob);
        for (id, replica) in self.albums.iter().filter(|(_, replica)| replica.album.names_blob(&blob)) {
            let named_blobs = transfer::blobs_of_album(&replica.album).into_iter();
            self.transfer.want_blobs(now, *id, named_blobs.filter(|named| named.blob == blob));
        }
    }

    /// Starts to write ops, own ones or those of others. Each comes after the ops on which it builds, as the store must
    /// keep them.
    fn persist(&mut self, album: AlbumId, ops: Vec<Arc<Op>>) -> Token {
        let token = self.outbox.next_token(album);
        self.outbox.push(Action::Persist { token, album, ops });
        token
    }

    /// Follows up on what the last ops changed: which blobs are wanted now or no longer, who may read, and news,
    /// which wait until the ops are durable.
    fn follow_changes(&mut self, now: u64, id: AlbumId, last_ops: &[Arc<Op>], edited_by: EditedBy) {
        let Some(replica) = self.albums.get_mut(&id) else { return };
        let changes = replica.album.drain_changes();
        for change in &changes {
            match change {
                Change::Live { id: fact } => {
                    let named_blobs = transfer::blobs_of_fact(&replica.album, fact);
                    self.transfer.want_blobs(now, id, named_blobs);
                }
                Change::Dead { id: fact } => {
                    for named in transfer::blobs_of_fact(&replica.album, fact) {
                        if !replica.album.names_blob(&named.blob) {
                            self.transfer.drop_unnamed(now, id, &named.blob);
                        }
                    }
                }
                _ => {}
            }
        }
        if last_ops.iter().any(|op| op.facts.iter().any(|fact| fact.fact.is_member())) {
            self.update_members(now, id);
            self.outbox.push_fenced(Action::Access);
        }
        if !changes.is_empty() {
            let mine = edited_by == EditedBy::Me;
            self.outbox.push_fenced(Action::Changed { album: id, changes, mine });
        }
    }

    fn count_refusal(&mut self, kind: &'static str, from: Option<PublicKey>) {
        debug_assert!(REFUSED_KINDS.contains(&kind) || crdt::op::Refusal::KINDS.contains(&kind));
        *self.refused.entry(kind).or_default() += 1;
        *self.fresh_refusals.entry((kind, from)).or_default() += 1;
    }

    fn add_to_counter(&mut self, name: &'static str, amount: usize) {
        *self.counters.entry(name).or_default() += amount as u64;
    }

    /// `base` ± a quarter at random, so that peers do not all act at the same moment.
    fn jitter(&mut self, base: u64) -> u64 {
        base - base / 4 + self.rng.gen_range(0..=base / 2)
    }
}
