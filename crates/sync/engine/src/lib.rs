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
//! `examples/partition.rs` is a complete shell that connects three engines in memory. Its first lines say how to run it.
//!
//! An album consists of *ops*, the signed edits of its members. The bytes of its images, the *blobs*, travel apart from
//! them. The methods of [`Engine`] are spread over the modules by topic:
//!
//! | topic | modules |
//! |---|---|
//! | own edits, and the disk | `edit`, `storage`, `changes` |
//! | *gossip*: sending new ops to the linked members at once | `publish`, `gossip`, `receive` |
//! | *anti-entropy*: comparing an album with a peer, and getting the ops that were missed | `sync` |
//! | fetching blobs, and telling peers which have arrived | `transfer`, `tell` |
//! | which blobs to keep, who else has them, and when one may be deleted | `keep` |
//! | when the bytes of purged images are deleted | [`purge`] |
//! | albums that are hidden because another one is used instead | `shelves` |
//! | with whom to keep links, and who is online | `neighbours` |
//! | who gets an album, also by news that its copy lacks | `membership`, `exclusions`, `member_news` |
//! | peers, requests and answers | `links`, `requests`, `serve`, [`wire`] |
//! | questions of the shell | `status`, `traffic`, `messages`, `cost` |
//! | losing gossip in a demo | `loss` |
//!
//! Two invariants hold:
//! * Nothing leaves this device (gossip, answers, news) before every op it speaks of is durable (`outbox`).
//! * Each peer is asked one thing at a time about an album's ops, and one about which of its blobs it holds. Every
//!   table is bounded, by links × albums or by wanted blobs.

mod changes;
mod cost;
mod edit;
mod event;
mod exclusions;
mod gossip;
mod keep;
pub mod limits;
mod links;
mod loss;
mod member_news;
mod membership;
mod messages;
mod neighbours;
mod outbox;
mod publish;
pub mod purge;
mod receive;
mod replica;
mod requests;
mod serve;
mod shelves;
mod small_set;
mod status;
mod storage;
pub mod stranded;
mod sync;
mod tell;
mod traffic;
mod transfer;
pub mod wire;

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{ActorId, AlbumId, BlobHash, PublicKey};
use rand::{Rng as _, SeedableRng as _};

pub use cost::{Cost, Sizes};
pub use edit::{EditError, Written};
pub use event::{Access, Action, AskId, CallId, Event, FetchId, Held, Me, Outcome, Token};
pub use exclusions::Exclusions;
pub use keep::{Copies, Freeing, Intake, KnownHolder, Permit, Policy, ProofRule, Question, Room, Spare};
pub use keep::{OWNERS_QUIT_LINE, Original, OtherUse, QUIT_LINE, Quitting, Unproven};
pub use keep::{confirm_quits, quit_lines, quits_to_confirm};
use links::Links;
pub use member_news::{
    MayNotAdmit, MemberOpIds, Members, NewsRecord, NewsToStore, OwnComputers, Pause, PauseCause,
    RemovalEffect, SecondSuccessor, role_needed_to_give,
};
pub use messages::{Fate, Message};
use neighbours::Neighbours;
pub use neighbours::{Activity, LinkPlan};
use outbox::Outbox;
use replica::Replica;
pub use shelves::Shelf;
pub use sync::{Lag, Reception, Standing};
use tell::Followers;
pub use traffic::{Flow, Kind, Traffic};
pub use transfer::MissingBlob;
use transfer::Transfer;
pub use transfer::vaults::VaultStock;

/// All albums of this device, and what is under way with linked peers.
pub struct Engine {
    config: Config,
    rng: rand_chacha::ChaCha12Rng,
    me: Option<Me>,
    /// The actors of the ops that [`Engine::take_stored`] got.
    further_actors: BTreeSet<ActorId>,
    albums: BTreeMap<AlbumId, Replica>,
    /// Albums with a failed write. Each is read again from the store once none of its writes is under way.
    failed_albums: BTreeSet<AlbumId>,
    /// See [`Engine::pause_receiving`].
    is_receiving_paused: bool,
    links: Links,
    neighbours: Neighbours,
    followers: Followers,
    transfer: Transfer,
    /// See [`Engine::begin_freeing`].
    being_freed: BTreeSet<BlobHash>,
    /// See [`Engine::set_housemates`].
    housemates: BTreeSet<PublicKey>,
    /// See [`Engine::exclusions`].
    exclusions: std::sync::Arc<Exclusions>,
    member_news: BTreeMap<AlbumId, std::sync::Arc<member_news::MemberNews>>,
    /// Goes to the shell with the next [`Action::Persist`] or [`Action::Access`].
    news_to_store: Vec<NewsToStore>,
    /// See [`Engine::note_told_of_own_removals`].
    told_of_own_removal: BTreeSet<(PublicKey, AlbumId)>,
    outbox: Outbox,
    /// Number of refused messages and ops, by kind.
    refused: BTreeMap<&'static str, u64>,
    /// Those of them that the shell has not taken yet, by kind and sender.
    fresh_refusals: BTreeMap<(&'static str, Option<PublicKey>), u64>,
    /// Counts of messages, bytes and ops since the start, by name.
    counters: BTreeMap<&'static str, u64>,
    /// Messages and bytes, by peer and kind.
    traffic: Traffic,
    /// See [`Engine::take_messages`].
    watched_messages: Option<Vec<Message>>,
    loss: loss::Loss,
}

/// How an engine behaves.
#[derive(Debug, Clone, Copy)]
pub struct Config {
    /// How new edits are sent.
    pub strategy: Strategy,
    /// Whether to compare albums with peers (anti-entropy). Off only in tests which show that new edits travel by
    /// gossip alone.
    pub anti_entropy: bool,
}

/// The form in which new edits are sent to the linked members (docs/internals/protocol.md §5).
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

/// Kinds of messages that the engine itself refuses. Those of ops are [`crdt::op::Refusal::KINDS`].
pub const REFUSED_KINDS: [&str; 9] = [
    "gossip_unknown", "gossip_form", "gossip_foreign_album", "gossip_denied", "request_form",
    "request_denied", "answer_form", "answer_misplaced", "answer_too_long",
];

impl Engine {
    /// An engine without user or albums.
    pub fn new(config: Config, seed: [u8; 32]) -> Self {
        Self {
            config,
            rng: rand_chacha::ChaCha12Rng::from_seed(seed),
            me: None,
            further_actors: BTreeSet::new(),
            albums: BTreeMap::new(),
            failed_albums: BTreeSet::new(),
            is_receiving_paused: false,
            links: Links::default(),
            neighbours: Neighbours::default(),
            followers: Followers::default(),
            transfer: Transfer::new(u16::from_le_bytes([seed[0], seed[1]])),
            being_freed: BTreeSet::new(),
            housemates: BTreeSet::new(),
            exclusions: Default::default(),
            member_news: BTreeMap::new(),
            news_to_store: Vec::new(),
            told_of_own_removal: BTreeSet::new(),
            outbox: Outbox::default(),
            refused: BTreeMap::new(),
            fresh_refusals: BTreeMap::new(),
            counters: BTreeMap::new(),
            traffic: Traffic::default(),
            watched_messages: None,
            loss: loss::Loss::default(),
        }
    }

    /// A copy that another thread can ask about albums, files and peers as they are now. It shares the large tables
    /// ([`crdt::shared`]), and has none of the actions that wait.
    pub fn snapshot(&self) -> Self {
        Self {
            me: self.me.clone(),
            further_actors: self.further_actors.clone(),
            albums: self.albums.clone(),
            links: self.links.clone(),
            neighbours: self.neighbours.clone(),
            transfer: self.transfer.clone(),
            being_freed: self.being_freed.clone(),
            housemates: self.housemates.clone(),
            exclusions: self.exclusions.clone(),
            member_news: self.member_news.clone(),
            told_of_own_removal: self.told_of_own_removal.clone(),
            ..Self::new(self.config, [0; 32])
        }
    }

    /// Takes in what happened. Nothing that a peer sends makes this fail.
    pub fn handle(&mut self, now: u64, event: Event) {
        let is_tick = matches!(event, Event::Tick);
        match event {
            Event::Loaded { album, ops } => self.on_loaded(now, Album::empty(album), ops),
            Event::Resumed { start, ops } => self.on_loaded(now, *start, ops),
            Event::LinkUp { peer, certificate, is_dialled } => {
                self.on_link_up(now, peer, &certificate, is_dialled)
            }
            Event::LinkDown { peer } => self.on_link_down(now, peer),
            Event::Gossip { album, from, payload } => self.on_gossip(now, album, from, &payload),
            Event::Called { call, peer, body } => self.on_called(now, call, peer, &body),
            Event::Frame { ask, frame } => self.on_frame(now, ask, &frame),
            Event::Ended { ask, whole } => self.on_ended(now, ask, whole),
            Event::Persisted { token } => self.on_persisted(token),
            Event::NotPersisted { token, album } => self.on_not_persisted(now, token, album),
            Event::BlobsHere { blobs } => self.transfer.note_here(blobs),
            Event::BlobGone { blob } => self.on_blob_gone(blob),
            Event::Fetched { fetch, outcome } => self.on_fetched(now, fetch, outcome),
            Event::ChunksFetched { fetch, outcome, here } => {
                self.on_chunks_fetched(now, fetch, outcome, here)
            }
            Event::ChunksHere { blob, chunks } => self.transfer.note_chunks(blob, chunks),
            Event::Tick => {}
        }
        // Any event may have made something due, or be the tick for it.
        self.passes_due(now, is_tick);
        self.flush_due(now);
        self.hash_due(now);
        self.sync_due(now);
        self.fetch_due(now);
        self.tell_due(now);
    }

    /// The next action, if it may be done now.
    pub fn poll(&mut self) -> Option<Action> {
        let mut action = self.outbox.poll()?;

        // The news is added only now. Ops are marked as late after their write was queued, and a fenced action may be overtaken.
        if let Action::Persist { news, .. } | Action::Access { news } = &mut action {
            *news = std::mem::take(&mut self.news_to_store);
        }
        Some(action)
    }

    /// When [`Event::Tick`] is due, in the milliseconds of `handle`.
    pub fn next_timer(&self) -> Option<u64> {
        let timers = [self.links.next_due(), self.transfer.next_due(), self.followers.next_due()];
        let mut next = timers.into_iter().flatten().min();
        // The shell asks after every input, and there may be hundreds of albums.
        for replica in self.albums.values().filter(|it| it.flush_at.is_some() || it.hashing.is_some()) {
            next = [next, replica.flush_at, replica.hashing.map(|it| it.due_at)].into_iter().flatten().min();
        }
        next
    }

    /// Makes this author the writer of all edits from now on. `None` signs out; the albums stay.
    pub fn sign_in(&mut self, me: Option<Me>) {
        self.me = me;

        // No link is up when another user signs in, so the time is not used.
        let now = 0;
        self.renew_paused_members(now);
    }

    /// Who edits.
    pub fn me(&self) -> Option<&Me> {
        self.me.as_ref()
    }

    /// Whether this device writes as this actor, or has written a large edit as it since the start.
    pub fn is_own_actor(&self, actor: &ActorId) -> bool {
        self.further_actors.contains(actor) || self.me.as_ref().is_some_and(|me| me.author.actor() == *actor)
    }

    /// See [`Album::set_false_claims`]. It holds until the album is read from the disk again.
    pub fn set_false_claims(&mut self, album: &AlbumId, facts: &[crdt::FactId]) {
        if let Some(replica) = self.albums.get_mut(album) {
            replica.album.set_false_claims(facts);
        }
    }

    /// Puts another state of an album in its place. This is only for a [`Engine::snapshot`] that is to show the past.
    pub fn show_instead(&mut self, album: Album) {
        let replica = self.new_replica(album);
        self.albums.insert(replica.album.id(), replica);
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
        self.forget_work_on(now, album);
        self.neighbours.forget_album(&album);
        self.forget_news(album);
        self.renew_paused_members(now);
        self.outbox.push(Action::access());
    }

    /// Gives up the requests and wanted blobs of an album.
    fn forget_work_on(&mut self, now: u64, album: AlbumId) {
        self.end_passes_over(album);
        self.links.forget_album(album);
        self.followers.on_requests_lost(album);
        self.transfer.forget_album(now, album);
    }

    /// This device's copy of an album, to be read.
    pub fn album(&self, album: &AlbumId) -> Option<&Album> {
        self.albums.get(album).map(|replica| &*replica.album)
    }

    /// All albums here, including those whose first op has not arrived yet. Of an album and its successors, only the one that
    /// the user follows is among them.
    pub fn albums(&self) -> impl Iterator<Item = &Album> {
        self.all_albums().filter(|album| self.shelf(&album.id()).is_none())
    }

    /// Panics if two tables of the engine contradict each other. For tests.
    pub fn check_invariants(&self) {
        self.transfer.check_invariants();
        self.links.check_invariants(&self.albums);
    }

    fn new_replica(&mut self, album: Album) -> Replica {
        Replica::new(album, wire::Epoch(self.rng.r#gen()))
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
