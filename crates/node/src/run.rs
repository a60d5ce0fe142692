//! The node's only loop. It alone owns the engine and the state of the node: it takes one input at a time, and carries
//! out what the engine asks for. Everything slow (disk, network, pictures) happens in other tasks, which report back as
//! inputs.
//!
//! [`Handle`] is how commands and tasks reach the node.

mod handle;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use crdt::id::{AlbumId, BlobHash, Incarnation, PublicKey};
use crdt::keys::Revocation;
use crdt::op::Op;
use engine::{Action, AskId, CallId, Engine, Event, Me, Token};
use net::{Net, Responder};
use store::{Blobs, CommitError, Db, Home, Write};
use tokio::sync::{broadcast, mpsc, oneshot};

use super::account::Account;
use super::activity::RunningCommands;
use super::address_book::KnownDevice;
use super::central::CentralState;
use super::checkpoint::Checkpoints;
use super::code::answer::Codes;
use super::copied_home::CopiedHomes;
use super::display_names::NameOwners;
use super::gate::Gate;
use super::internet::Internet;
use super::news::{BytesOrigin, ToldMembership};
use super::refused::Refusals;
use super::small_blobs::{self, SmallBlob, SmallBlobs};
use super::stage::Stages;
use super::together::{HelperService, KnownHelpers, StageResults};
use super::traffic_counters::{BlobTraffic, CounterBaseline};
use super::verify_version::Findings;
use super::version_audit::{self, Audit};
use super::{Config, Sockets, blobs, news, random_bytes};
use decoder::explain::ExplainedError as _;
use messages::{Code, Failure};

pub use handle::{Handle, Input};

/// How many messages from peers may wait for the loop. When the queue is full, the tasks that read them wait.
const PEER_INPUTS_MAX: usize = 64;
/// How many live messages may wait to be sent. Further ones are dropped; comparing albums (anti-entropy) brings what
/// they said.
const UNSENT_MESSAGES_MAX: usize = 4096;
/// How many of a peer's last response times are kept.
const RESPONSE_TIMES_KEPT: usize = 8;
/// How many notices a slow watcher may fall behind before it misses some.
const NOTICES_KEPT: usize = 4096;

/// The result of a write that is under way. Await it before anything is acknowledged.
pub type Durable = oneshot::Receiver<Result<(), Failure>>;

/// Everything that a node has. Only its loop accesses it.
pub struct Node {
    pub home: Home,
    pub config: Config,
    /// The address on which to accept connections from the local network, once somebody was invited.
    pub lan_address: Option<IpAddr>,
    pub engine: Engine,
    pub account: Option<Account>,
    pub signed_in: bool,
    /// Names this life of the home's database. It is a part of the author's id in all ops, so that a restored copy of the
    /// home never uses the number of an op twice.
    pub incarnation: Incarnation,
    is_incarnation_on_disk: bool,
    /// The album that commands mean if they name none.
    pub current_album: Option<AlbumId>,
    /// Albums that were entered, even if nothing of them has arrived yet.
    pub entered_albums: BTreeSet<AlbumId>,
    pub net: Option<Net>,
    pub gate: Arc<Gate>,
    /// The devices of members that this node has met or heard of.
    pub known_devices: BTreeMap<PublicKey, KnownDevice>,
    pub name_owners: NameOwners,
    /// By device, the messages with which users' root keys have revoked them.
    pub revocations: BTreeMap<PublicKey, Revocation>,
    pub blocked_devices: BTreeSet<PublicKey>,
    /// For each linked peer, how long its last answers took to begin.
    pub response_times: BTreeMap<PublicKey, VecDeque<Duration>>,
    /// Notices when a copy of a home runs beside it. Then links only replace each other, which is no news.
    copied_homes: CopiedHomes,
    /// What the user was told last about their own membership in each album.
    pub told_membership: BTreeMap<AlbumId, ToldMembership>,
    /// For each album, how many of its ops had arrived when a person at a prompt last looked.
    pub seen_op_counts: BTreeMap<AlbumId, u64>,
    /// The results of checking versions: whether they were as stated.
    pub findings: Findings,
    pub audit: Audit,
    pub central: CentralState,
    pub codes: Codes,
    pub internet: Internet,
    pub refusals: Refusals,
    pub checkpoints: Checkpoints,
    pub stages: Stages,
    /// The results of stages, which members who share work make together.
    pub stage_results: StageResults,
    /// The devices that make parts of images for this one.
    pub known_helpers: KnownHelpers,
    /// Makes parts of images for other members.
    pub helper_service: Arc<HelperService>,
    /// The state of the counters when `/net` began to count.
    pub counter_baseline: CounterBaseline,
    pub handle: Handle,
    db: Arc<Db>,
    started_at: Instant,
    /// Takes the live messages that are to be sent to an album's members.
    publisher: Option<mpsc::Sender<(AlbumId, Vec<u8>)>>,
    net_events: mpsc::Sender<net::Event>,
    /// Takes what peers send. Unlike the queue of `handle`, it has a limit.
    pub(super) peer_inputs: mpsc::Sender<Input>,
    /// Who waits to hear that a write of the engine's is on the disk.
    pending_writes: BTreeMap<Token, Vec<oneshot::Sender<Result<(), Failure>>>>,
    pub(super) small_blobs: SmallBlobs,
    /// Requests of peers that the engine has not answered yet.
    pending_calls: BTreeMap<CallId, Responder>,
    last_call: u64,
    /// Albums whose live messages this node receives.
    subscribed_albums: BTreeSet<AlbumId>,
    /// The sockets by which doors reach this node.
    pub(super) sockets: Sockets,
    /// An error after which the loop ends.
    fatal_failure: Option<Failure>,
}

/// The receiving ends of the loop's queues.
pub struct InputQueues {
    inputs: mpsc::UnboundedReceiver<Input>,
    peer_inputs: mpsc::Receiver<Input>,
    net_events: mpsc::Receiver<net::Event>,
}

/// What a node is built from.
pub struct NodeParts {
    pub home: Home,
    pub db: Db,
    pub blobs: Blobs,
    pub config: Config,
    pub account: Option<Account>,
    pub incarnation: Incarnation,
    pub seed: [u8; 32],
}

impl Node {
    /// Builds a node. Nothing runs yet.
    pub fn new(parts: NodeParts) -> (Self, InputQueues) {
        let (inputs_sender, inputs) = mpsc::unbounded_channel();
        let (peer_inputs_sender, peer_inputs) = mpsc::channel(PEER_INPUTS_MAX);
        let (net_events_sender, net_events) = mpsc::channel(PEER_INPUTS_MAX);
        let (notices, _) = broadcast::channel(NOTICES_KEPT);
        let NodeParts { home, db, blobs, config, account, incarnation, seed } = parts;
        let handle = Handle {
            inputs: inputs_sender,
            notices,
            blobs,
            decoder: config.decoder.clone(),
            blob_traffic: BlobTraffic::default(),
            running_commands: RunningCommands::default(),
        };
        let engine_config =
            engine::Config { strategy: config.replication, anti_entropy: config.anti_entropy };
        let node = Self {
            home,
            config,
            lan_address: None,
            engine: Engine::new(engine_config, seed),
            account,
            signed_in: false,
            incarnation,
            is_incarnation_on_disk: true,
            current_album: None,
            entered_albums: BTreeSet::new(),
            net: None,
            gate: Arc::new(Gate::default()),
            known_devices: BTreeMap::new(),
            name_owners: NameOwners::new(),
            revocations: BTreeMap::new(),
            blocked_devices: BTreeSet::new(),
            response_times: BTreeMap::new(),
            copied_homes: CopiedHomes::default(),
            told_membership: BTreeMap::new(),
            seen_op_counts: BTreeMap::new(),
            findings: Findings::default(),
            audit: Audit::default(),
            central: CentralState::default(),
            codes: Codes::default(),
            internet: Internet::new(Vec::new()),
            refusals: Refusals::default(),
            checkpoints: Checkpoints::default(),
            stages: Stages::default(),
            stage_results: StageResults::default(),
            known_helpers: KnownHelpers::default(),
            helper_service: Arc::default(),
            counter_baseline: CounterBaseline::default(),
            handle,
            db: Arc::new(db),
            started_at: Instant::now(),
            publisher: None,
            net_events: net_events_sender,
            peer_inputs: peer_inputs_sender,
            pending_writes: BTreeMap::new(),
            small_blobs: SmallBlobs::default(),
            pending_calls: BTreeMap::new(),
            last_call: 0,
            subscribed_albums: BTreeSet::new(),
            sockets: Sockets::default(),
            fatal_failure: None,
        };
        (node, InputQueues { inputs, peer_inputs, net_events })
    }

    /// Runs the loop until the node is told to end, or a disk error ends it; returns that error.
    pub async fn run(mut self, mut queues: InputQueues) -> Result<(), Failure> {
        /// How long to sleep if neither the engine nor a stage has set a timer. Any input ends the sleep.
        const LONGEST_SLEEP: Duration = Duration::from_secs(3600);
        loop {
            self.carry_out();
            self.request_small_blobs();
            if let Some(failure) = self.fatal_failure.take() {
                self.end().await;
                return Err(failure);
            }
            let next_timer = [self.engine.next_timer(), self.stages.next_timer()].into_iter().flatten().min();
            let until_timer = next_timer.map(|at| Duration::from_millis(at.saturating_sub(self.now())));
            tokio::select! {
                // In this order, commands and finished writes come before what peers send.
                biased;
                Some(input) = queues.inputs.recv() => match input {
                    Input::Stop => break,
                    input => self.on_input(input),
                },
                Some(input) = queues.peer_inputs.recv() => self.on_input(input),
                Some(event) = queues.net_events.recv() => self.on_net(event),
                () = tokio::time::sleep(until_timer.unwrap_or(LONGEST_SLEEP)) => {
                    self.feed(Event::Tick);
                    self.tick_stages();
                }
            }
        }
        self.end().await;
        self.write_checkpoints();
        Ok(())
    }

    async fn end(&mut self) {
        if let Some(net) = self.net.take() {
            net.shutdown().await;
        }
        // Whoever waits for a write hears that the node has ended.
        self.pending_writes.clear();
        self.sockets.remove();
    }

    /// Milliseconds since this node started. The engine uses this as its time.
    pub fn now(&self) -> u64 {
        u64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// Passes an event to the engine, and carries out what the engine wants then.
    pub fn feed(&mut self, event: Event) {
        self.engine.handle(self.now(), event);
        self.note_engine_refusals();
        self.carry_out();
    }

    fn on_input(&mut self, input: Input) {
        match input {
            Input::Event(event) => self.feed(event),
            Input::Closure(closure) => closure(self),
            Input::Stop => {}
        }
    }

    /// Called when a write of the engine's has ended: tells the engine, and whoever waits for the write.
    fn on_persisted(&mut self, token: Token, album: AlbumId, result: Result<(), CommitError>) {
        let waiters = self.pending_writes.remove(&token).unwrap_or_default();
        let outcome = match result {
            Ok(()) => {
                self.feed(Event::Persisted { token });
                self.checkpoint_if_due(album);
                Ok(())
            }
            Err(error @ CommitError::Stopped { .. }) => {
                let failure = error.failure_of("cannot write the home");
                self.fatal_failure = Some(failure.clone());
                Err(failure)
            }
            Err(error) => {
                self.feed(Event::NotPersisted { token, album });
                Err(error.failure())
            }
        };
        for waiter in waiters {
            let _ = waiter.send(outcome.clone());
        }
    }

    fn on_net(&mut self, event: net::Event) {
        match event {
            net::Event::LinkUp { peer, certificate, address, dialled, hello } => {
                self.refusals.reset_faults(peer);
                self.small_blobs.on_link_up(&peer);
                self.learn_device(peer, certificate.clone(), None, Vec::new());
                self.learn_hello(peer, &hello);
                let is_found_there = dialled && self.is_direct(&peer, address);
                self.note_link(peer, is_found_there.then_some(address));
                if self.copied_homes.is_link_news(&peer) {
                    news::report_link_up(self, peer, &certificate);
                }
                self.feed(Event::LinkUp { peer, certificate });
            }
            net::Event::LinkDown { peer, reason } => {
                let end = self.copied_homes.note_link_end(peer, &reason, self.now());
                news::report_link_end(self, peer, end, reason);
                // If the device had dialled this node, nobody here is dialling it yet.
                self.dial_known_devices();
                self.forget_link(peer);
                version_audit::retry_waiting_versions(self);
            }
            net::Event::Refused { kind, peer, detail } if net::REFUSED_KINDS.contains(&kind) => {
                self.note_refusal(kind, peer, 1, &detail);
            }
            // The other side refused, or two connections were opened at once. The guard's log has the details.
            net::Event::Refused { .. } => {}
            net::Event::Gossip { topic, from, payload } if ::stage::is_stage(&payload) => {
                self.take_stage_message(topic, from, payload);
            }
            net::Event::Gossip { topic, from, payload } => {
                self.feed(Event::Gossip { album: topic, from, payload })
            }
            net::Event::Request { peer, body, reply } if ::together::is_rows_request(&body) => {
                self.serve_rows(peer, &body, reply);
            }
            net::Event::Request { peer, body, reply } => {
                self.last_call += 1;
                let call = CallId(self.last_call);
                self.pending_calls.insert(call, reply);
                self.feed(Event::Called { call, peer, body });
            }
        }
    }

    /// Forgets what holds only as long as a device is linked.
    fn forget_link(&mut self, peer: PublicKey) {
        self.note_link(peer, None);
        self.response_times.remove(&peer);
        self.known_helpers.remove_linked(&peer);
        self.remove_from_stages(peer);
        self.feed(Event::LinkDown { peer });
    }

    /// Carries out what the engine asks for, in its order, until nothing is left.
    pub fn carry_out(&mut self) {
        while let Some(action) = self.engine.poll() {
            match action {
                Action::Persist { token, album, ops } => {
                    self.persist(token, album, &ops);
                    self.learn_authors(album, &ops);
                }
                Action::Remember { incarnation } => self.adopt_incarnation(incarnation),
                Action::Reload { album } => match self.load_album(album) {
                    Ok(()) => {}
                    Err(failure) => self.fatal_failure = Some(failure),
                },
                Action::Publish { album, payload } => self.publish(album, payload),
                Action::Ask { ask, peer, body } => self.ask(ask, peer, body),
                Action::Answer { call, frames } => self.answer(call, frames),
                Action::ServeBlobs { call, peer, blobs } => self.serve_small_blobs(call, peer, blobs),
                Action::ServeList { call, peer, blob } => {
                    self.serve_blob(call, peer, blob, BlobPart::ChunkList)
                }
                Action::ServeChunks { call, peer, blob, chunks } => {
                    self.serve_blob(call, peer, blob, BlobPart::Chunks(chunks))
                }
                Action::Fetch { fetch, peer, album, blob, size } if size <= engine::limits::SMALL_BYTES => {
                    self.small_blobs.add(peer, SmallBlob { fetch, album, blob, size });
                }
                Action::Fetch { fetch, peer, album, blob, size } => {
                    self.fetch_blob(fetch, peer, album, blob, size)
                }
                Action::Changed { album, changes, mine } => {
                    news::report_changes(self, album, &changes, mine);
                    version_audit::note_new_versions(self, album, &changes);
                }
                Action::Arrived { album, blob } => {
                    news::report_bytes_ready(self, album, blob, BytesOrigin::Downloaded);
                    version_audit::retry_waiting_versions(self);
                }
                Action::Access => self.access_changed(),
            }
        }
    }

    /// Sends a live message to the members of an album.
    pub(super) fn publish(&self, album: AlbumId, payload: Vec<u8>) {
        if self.publisher.as_ref().is_some_and(|publisher| publisher.try_send((album, payload)).is_err()) {
            tracing::warn!("gossip queue full; anti-entropy will mend it");
        }
    }

    /// Writes the next ops with this incarnation. If it were forgotten, the numbers of ops (dots) would be used twice
    /// after a restart. So every op is stored together with it until it is on the disk. The write is urgent: on a full
    /// disk it may use the store's reserve.
    fn adopt_incarnation(&mut self, incarnation: Incarnation) {
        self.incarnation = incarnation;
        self.is_incarnation_on_disk = false;
        let write = self.incarnation_write();
        self.db.commit_urgent(vec![write], Box::new(self.incarnation_callback()));
    }

    fn incarnation_write(&self) -> Write {
        Write::Put { space: "node", key: b"incarnation".to_vec(), value: self.incarnation.0.to_vec() }
    }

    /// The function to call with the result of a batch that contains the incarnation.
    fn incarnation_callback(&self) -> impl FnOnce(Result<(), CommitError>) + Send + use<> {
        let (handle, written) = (self.handle.clone(), self.incarnation);
        move |result| match result {
            Ok(()) => handle.enqueue(move |node| node.is_incarnation_on_disk |= node.incarnation == written),
            Err(error) => tracing::warn!("who this device is will be kept with its next op: {error}"),
        }
    }

    /// Writes ops of an album to the disk. [`Node::on_persisted`] is called with the result.
    fn persist(&mut self, token: Token, album: AlbumId, ops: &[Arc<Op>]) {
        let (incarnation_callback, incarnation_write) = match self.is_incarnation_on_disk {
            true => (None, None),
            false => (Some(self.incarnation_callback()), Some(self.incarnation_write())),
        };
        let handle = self.handle.clone();
        let on_written = move |result: Result<(), CommitError>| {
            if let Some(incarnation_callback) = incarnation_callback {
                incarnation_callback(result.clone());
            }
            handle.enqueue(move |node| node.on_persisted(token, album, result));
        };
        // Removals contain no time, and what an undo writes again has its old one. So the time of arrival is stored beside
        // them. `batch` marks undos, but also the later ops of a long command, which do not need that.
        let arrival_time = clock_ms().to_le_bytes().to_vec();
        let may_need_arrival_time = |op: &&Arc<Op>| {
            let is_removal = op.facts.is_empty() && !op.header.removes.is_empty();
            is_removal || op.header.batch.is_some()
        };
        let arrival_writes = ops.iter().filter(may_need_arrival_time).map(|op| {
            let key = [album.0, op.hash.0].concat();
            Write::Put { space: "seen", key, value: arrival_time.clone() }
        });
        let op_writes = ops.iter().map(|op| write_of(album, op));
        let batch: Vec<Write> =
            incarnation_write.into_iter().chain(op_writes).chain(arrival_writes).collect();
        // Removing must work on a full disk, so it may use the store's reserve.
        let own_actor = self.engine.me().map(|me| me.author.actor());
        if ops.iter().all(|op| op.facts.is_empty() && Some(op.header.actor) == own_actor) {
            self.db.commit_urgent(batch, Box::new(on_written));
        } else {
            self.db.commit(batch, Box::new(on_written));
        }
    }

    /// Reports when a write of the engine's is on the disk. Call it in the same closure as the edit that returned
    /// `token`: later the write may have ended, and then nobody reports it any more.
    pub fn durable(&mut self, token: Token) -> Durable {
        let (sender, durable) = oneshot::channel();
        self.pending_writes.entry(token).or_default().push(sender);
        self.carry_out();
        durable
    }

    /// Stores a small value. It is durable before any op that is written later.
    pub fn put(&self, space: &'static str, key: &[u8], value: Vec<u8>) {
        self.write_later("keep a setting", vec![Write::Put { space, key: key.to_vec(), value }]);
    }

    /// As `put`, for data that is stored as JSON.
    pub fn put_json(&self, space: &'static str, key: &[u8], value: &impl serde::Serialize) {
        self.put(space, key, serde_json::to_vec(value).expect("plain data has a JSON text"));
    }

    pub fn delete(&self, space: &'static str, key: &[u8]) {
        self.write_later("drop a setting", vec![Write::Delete { space, key: key.to_vec() }]);
    }

    /// Writes without waiting. If that fails, the log says "cannot", then `purpose`.
    pub(super) fn write_later(&self, purpose: &'static str, writes: Vec<Write>) {
        let log_error = move |result: Result<(), CommitError>| {
            if let Err(error) = result {
                tracing::error!("cannot {purpose}: {error}");
            }
        };
        self.db.commit(writes, Box::new(log_error));
    }

    /// Reads an album from the database into the engine: its checkpoint, if there is a good one, and the ops after that.
    pub fn load_album(&mut self, album: AlbumId) -> Result<(), Failure> {
        let (checkpoint, first_op) = self.read_checkpoint(album).unzip();
        let mut ops = Vec::new();
        let mut unreadable_count = 0;
        let mut decode_op = |_, _, bytes: &[u8]| match std::str::from_utf8(bytes).ok().map(Op::decode) {
            Some(Ok(op)) => ops.push(Arc::new(op)),
            _ => unreadable_count += 1,
        };
        let loaded = self.db.ops(&album.0, first_op.unwrap_or(0), &mut decode_op).map_err(|error| {
            let message = format!("cannot read album {}: {error}", album.hex());
            Failure::new(Code::Damaged, message, "end calotype and run `calotype fsck`")
        })?;
        let damaged_count = loaded.missing() + unreadable_count;
        if damaged_count > 0 {
            let text = format!(
                "{damaged_count} damaged entries of an album on disk were left out; other members will send them again, and \
                 `calotype fsck` repairs the rest"
            );
            news::warn(self, text);
            self.start_new_life();
        }
        self.feed(match checkpoint.map(Box::new) {
            Some(start) => Event::Resumed { start, ops },
            None => Event::Loaded { album, ops },
        });
        // After a failed write the store refuses the album's ops. The engine now knows exactly those that are stored,
        // so the store may accept further ones.
        self.db.readmit(&album.0);
        Ok(())
    }

    /// Makes this device go on with a new incarnation, as a restored copy does. The missing ops may be its own last
    /// ones. If it went on as the same actor, it would use their dots again.
    pub(super) fn start_new_life(&mut self) {
        self.adopt_incarnation(Incarnation(random_bytes()));
        if let (Some(account), Some(me)) = (&self.account, self.engine.me()) {
            self.engine.sign_in(Some(Me { author: account.author(self.incarnation), name: me.name.clone() }));
        }
    }

    /// Sends a request of the engine's to a peer, and passes each frame of the answer to the engine.
    fn ask(&self, ask: AskId, peer: PublicKey, body: Vec<u8>) {
        let (net, peer_inputs) = (self.net.clone(), self.peer_inputs.clone());
        tokio::spawn(async move {
            let read_answer = async {
                let asked_at = Instant::now();
                let mut replies = net?.request(peer, body).await.ok()?;
                let mut is_first_frame = true;
                while let Some(frame) = replies.next().await {
                    if std::mem::take(&mut is_first_frame) {
                        let response_time = asked_at.elapsed();
                        let note_time = move |node: &mut Node| node.note_response_time(peer, response_time);
                        peer_inputs.send(Input::Closure(Box::new(note_time))).await.ok()?;
                    }
                    peer_inputs.send(Input::Event(Event::Frame { ask, frame: frame.ok()? })).await.ok()?;
                }
                Some(())
            };
            let whole = read_answer.await.is_some();
            let _ = peer_inputs.send(Input::Event(Event::Ended { ask, whole })).await;
        });
    }

    /// Sends the engine's answer to a peer's request.
    fn answer(&mut self, call: CallId, frames: Vec<Vec<u8>>) {
        let Some(mut reply) = self.pending_calls.remove(&call) else { return };
        if frames.is_empty() {
            return; // Dropping it tells the asker that it failed.
        }
        tokio::spawn(async move {
            for frame in frames {
                if let Err(error) = reply.send(&frame).await {
                    return tracing::debug!("answer: {error}");
                }
            }
            if let Err(error) = reply.finish().await {
                tracing::debug!("answer: {error}");
            }
        });
    }

    /// Sends a part of a blob to a peer that asked for it.
    fn serve_blob(&mut self, call: CallId, peer: PublicKey, blob: BlobHash, part: BlobPart) {
        let Some(reply) = self.pending_calls.remove(&call) else { return };
        let handle = self.handle.clone();
        tokio::spawn(async move {
            let count_bytes = |bytes| handle.blob_traffic.sent(peer, bytes);
            let blobs = handle.blobs.clone();
            let is_last_chunk_sent = match part {
                BlobPart::Chunks(chunks) => {
                    blobs::serve_chunks(blobs, blob, chunks, reply, count_bytes).await
                }
                BlobPart::ChunkList => {
                    blobs::serve_chunk_list(blobs, blob, reply, count_bytes).await.map(|()| false)
                }
            };
            match is_last_chunk_sent {
                Ok(true) => handle.send(Input::Event(Event::Served { peer, blob })),
                Ok(false) => {}
                Err(error) => {
                    tracing::warn!("serving {}: {error}", blob.hex());
                    blobs::discard_if_damaged(&handle, blob).await;
                }
            }
        });
    }

    /// Sends small blobs to a peer. Each comes with its position in the peer's request.
    fn serve_small_blobs(&mut self, call: CallId, peer: PublicKey, blobs: Vec<(u32, BlobHash)>) {
        let Some(reply) = self.pending_calls.remove(&call) else { return };
        let handle = self.handle.clone();
        tokio::spawn(async move {
            let count_bytes = |bytes| handle.blob_traffic.sent(peer, bytes);
            let sent_blobs = small_blobs::serve(&handle, blobs, reply, count_bytes).await;
            handle.enqueue(move |node| {
                sent_blobs.into_iter().for_each(|blob| node.feed(Event::Served { peer, blob }));
            });
        });
    }

    /// Called when members may have changed: gives the guard its new rules, subscribes to the albums that are here, and
    /// dials known devices.
    pub fn access_changed(&mut self) {
        self.gate.set_access(self.engine.access());
        self.update_names();
        self.update_stage_members();
        let albums_here: BTreeSet<AlbumId> = self.engine.albums().map(crdt::Album::id).collect();
        if let Some(net) = &self.net {
            for album in albums_here.difference(&self.subscribed_albums) {
                net.subscribe(*album);
            }
            for album in self.subscribed_albums.difference(&albums_here) {
                net.unsubscribe(*album);
            }
            net.recheck();
        }
        self.subscribed_albums = if self.net.is_some() { albums_here } else { BTreeSet::new() };
        self.central.request_update();
        self.dial_known_devices();
    }

    /// Called when the network is up: from now on the engine's messages are sent.
    pub fn connect_bus(&mut self, net: Net) {
        let (publisher, mut unsent_messages) = mpsc::channel::<(AlbumId, Vec<u8>)>(UNSENT_MESSAGES_MAX);
        let bus = net.clone();
        tokio::spawn(async move {
            while let Some((album, payload)) = unsent_messages.recv().await {
                if let Err(error) = bus.publish(album, payload).await {
                    tracing::debug!("publish: {error}");
                }
            }
        });
        self.publisher = Some(publisher);
        self.net = Some(net);
        self.subscribed_albums.clear();
        self.access_changed();
    }

    /// Stops sending the engine's messages, and forgets all links. The caller ends the network. If that has just reported
    /// the end of a link, this node hears of it once more.
    pub fn disconnect_bus(&mut self) -> Option<Net> {
        self.publisher = None;
        self.stages = Stages::default();
        self.subscribed_albums.clear();
        for (peer, _) in self.engine.linked().collect::<Vec<_>>() {
            self.forget_link(peer);
        }
        if let Some(net) = &self.net {
            self.refusals.add_ended_guard(&net.counters());
            self.counter_baseline.add_ended_guard(net.carried());
        }
        self.net.take()
    }

    /// The channel to which the guard sends its events.
    pub fn net_events(&self) -> mpsc::Sender<net::Event> {
        self.net_events.clone()
    }

    /// The database, for reading.
    pub fn db(&self) -> &Arc<Db> {
        &self.db
    }

    fn note_response_time(&mut self, peer: PublicKey, time: Duration) {
        let times = self.response_times.entry(peer).or_default();
        if times.len() >= RESPONSE_TIMES_KEPT {
            times.pop_front();
        }
        times.push_back(time);
    }
}

/// What a peer wants of a blob.
enum BlobPart {
    /// The hashes of all its chunks.
    ChunkList,
    /// Some chunks, as pairs of first chunk and count.
    Chunks(Vec<(u32, u32)>),
}

/// The write that stores an op.
pub(super) fn write_of(album: AlbumId, op: &Op) -> Write {
    Write::Op { album: album.0, hash: op.hash.0, bytes: op.bytes().as_bytes().to_vec() }
}

/// The time by this machine's clock, in milliseconds since 1970.
pub fn clock_ms() -> u64 {
    let since_1970 = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
    since_1970.map_or(0, |since_1970| u64::try_from(since_1970.as_millis()).unwrap_or(u64::MAX))
}

/// Milliseconds since 1970 as RFC 3339 in UTC. Numbers beyond the year 9999 give the beginning of 1970.
pub fn rfc3339(ms: u64) -> String {
    /// The beginning of the year 10000. RFC 3339 has four digits for the year.
    const YEAR_10000_MS: u64 = 253_402_300_800_000;
    let ms = if ms < YEAR_10000_MS { ms } else { 0 };
    humantime::format_rfc3339_millis(SystemTime::UNIX_EPOCH + Duration::from_millis(ms)).to_string()
}
