//! The state of a running node, and how it is built. [`Snapshot`] has the fields that another thread may read, and [`Node`]
//! adds those that only the loop uses.
//!
//! The loop ([`Node::run`]) owns the one `Node`; everybody else sends closures to it through a [`Handle`]. Most fields belong
//! to one module of this crate, which defines their type.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::IpAddr;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crdt::id::{AlbumId, Incarnation, PublicKey};
use crdt::keys::Revocation;
use crdt::shared::Shared;
use engine::{CallId, Engine, Token};
use messages::Failure;
use net::{Net, Responder};
use store::{Blobs, Db, Home};
use tokio::sync::{broadcast, mpsc, oneshot};

use super::gossip_faults::FaultyNetwork;
use super::holding_back::HoldingBack;
use super::standstill::Standstill;
use super::{Handle, Input};
use crate::access::gate::Gate;
use crate::access::refused::Refusals;
use crate::access::shut_out::ShutOut;
use crate::account::Account;
use crate::account::display_names::NameOwners;
use crate::account::new_devices::NewDevices;
use crate::account::returning::AlbumSources;
use crate::albums::AlbumStates;
use crate::common::{KnownDevice, Loading};
use crate::custody::Housemates;
use crate::discovery::central::CentralState;
use crate::discovery::internet::Internet;
use crate::feature::Features;
use crate::health::traffic_counters::{BlobTraffic, CounterBaseline};
use crate::invitations::answer::Codes;
use crate::keep::Keep;
use crate::loading::Stubs;
use crate::news::ToldMembership;
use crate::news::copied_home::CopiedHomes;
use crate::purge::Purging;
use crate::run::activity::RunningCommands;
use crate::stacks::LastStacks;
use crate::stacks::boxes::BoxStates;
use crate::stage::Stages;
use crate::storage::blobs::OpenParts;
use crate::storage::checkpoint::Checkpoints;
use crate::storage::disk_room::DiskRoom;
use crate::storage::small_blobs::SmallBlobs;
use crate::swarm::Swarm;
use crate::timeline::Timelines;
use crate::together::{HelperService, KnownHelpers, StageResults};
use crate::verify::verify_version::Findings;
use crate::verify::version_audit::Audit;
use crate::{Config, Sockets};

/// How many messages from peers may wait for the loop. When the queue is full, the tasks that read them wait.
const PEER_INPUTS_MAX: usize = 64;
/// How many notices a slow watcher may fall behind before it misses some.
const NOTICES_KEPT: usize = 4096;

/// The part of a node that another thread may read: albums, files, names, devices and purges. [`Handle::read_snapshot`] gives a
/// copy of it to its closure.
///
/// A [`Node`] holds the original and dereferences to it. So a function that takes `&Snapshot` works on the loop and beside it.
///
/// Every field of a copy is filled, but [`Engine::snapshot`] leaves out the engine's counters and its unfinished writes.
pub struct Snapshot {
    /// The folder with the account, the database and the images. The node holds its lock.
    pub home: Home,
    /// The home that the user has named, if it does not exist and `home` only stands in for it.
    pub(crate) missing_home: Option<std::path::PathBuf>,
    pub config: Config,
    /// The address on which to accept connections from the local network, once somebody was invited.
    pub lan_address: Option<IpAddr>,
    /// Holds the albums, and decides what to store, send and fetch. It does no input or output itself.
    pub engine: Engine,
    pub account: Option<Account>,
    pub signed_in: bool,
    /// A random id that goes into every op (signed change to an album) written here. A restored copy of the home draws a new
    /// one, so that it never uses the number of an op twice.
    pub incarnation: Incarnation,
    /// The album that commands mean if they name none.
    pub current_album: Option<AlbumId>,
    /// Albums that were entered, even if nothing of them has arrived yet.
    pub entered_albums: BTreeSet<AlbumId>,
    /// The albums that are stored but not in the engine, because the node runs for a command in another one.
    pub(crate) left_out: Stubs,
    /// Which albums were renamed, deleted or quit.
    pub(crate) album_states: AlbumStates,
    /// Decides which devices may connect, and which albums they may read.
    pub gate: Arc<Gate>,
    /// The devices of members that this node has met or heard of.
    pub known_devices: BTreeMap<PublicKey, KnownDevice>,
    /// Which user is shown by the plain name, if several have the same name.
    pub name_owners: NameOwners,
    /// By device, the messages with which this user's root key has revoked them. [`Snapshot::is_device_revoked`] knows more.
    pub revocations: BTreeMap<PublicKey, Revocation>,
    pub blocked_devices: BTreeSet<PublicKey>,
    /// For each album, how many of its ops had arrived when a person at a prompt last looked.
    pub seen_op_counts: BTreeMap<AlbumId, u64>,
    /// For each checked version (an image made from another one with filters), whether it is what its author states.
    pub findings: Shared<Findings>,
    /// The connection with the central server, and what that server has said.
    pub central: CentralState,
    /// When the files of purged images are deleted, and which devices have confirmed that.
    pub(crate) purging: Purging,
    pub(crate) last_stacks: Arc<LastStacks>,
    pub(crate) boxes: BoxStates,
    pub(crate) timelines: Arc<Timelines>,
    pub handle: Handle,
    pub(super) db: Arc<Db>,
    pub(super) started_at: Instant,
    /// What waits for room on the disk.
    pub(crate) disk_room: DiskRoom,
    /// How much is kept here.
    pub(crate) keep: Keep,
    /// The other homes of the household.
    pub(crate) housemates: Housemates,
    /// The devices that have joined the account without a code from here.
    pub(crate) new_devices: NewDevices,
    /// The revocations and removals that are known here.
    pub(crate) shut_out: ShutOut,
}

/// Everything that a node has. Only its loop accesses it. The fields and methods of [`Snapshot`] are reached by dereferencing.
pub struct Node {
    /// Dereferencing borrows the whole node. Name this field to borrow one of its fields beside another one.
    pub(crate) readable: Snapshot,
    pub(super) is_incarnation_on_disk: bool,
    /// That of the handle whose closure is running.
    pub(super) current_change: Option<super::ChangeId>,
    /// Has all connections with peers; `None` while nobody is logged in.
    pub net: Option<Net>,
    pub rate_limits: net::RateLimits,
    /// With whom links are kept.
    pub(crate) swarm: Swarm,
    /// For each linked peer, how long its last answers took to begin.
    pub response_times: BTreeMap<PublicKey, VecDeque<Duration>>,
    pub(crate) standstill: Standstill,
    /// Makes peers wait until this computer has asked who was shut out while it was away.
    pub(crate) holding_back: HoldingBack,
    /// What a story of `calotype demo` does to the gossip that arrives.
    pub(super) faulty_network: FaultyNetwork,
    pub(crate) shut_out_partners: crate::access::shut_out::exchange::Partners,
    /// Notified when members or links may have changed.
    pub(crate) access_changes: Arc<tokio::sync::Notify>,
    pub(crate) own_computers: crate::albums::telling::OwnComputers,
    /// Notices when a copy of a home runs beside it. Then links only replace each other, which is no news.
    pub(super) copied_homes: CopiedHomes,
    /// What the user was told last about their own membership in each album.
    pub told_membership: BTreeMap<AlbumId, ToldMembership>,
    pub(crate) flood: crate::news::Flood,
    pub(crate) overruled: crate::overruled::OverruledWork,
    pub(crate) carried: crate::carried::CarriedFacts,
    /// Which versions are still to be checked in spare time.
    pub audit: Audit,
    /// The exchanges under way with people who typed an invitation code.
    pub codes: Codes,
    /// The devices that can be asked for this user's albums.
    pub(crate) album_sources: AlbumSources,
    /// The DHT, by which members are found across the internet.
    pub internet: Internet,
    /// Counts what this node has refused from others.
    pub refusals: Refusals,
    /// Tracks the snapshots of albums that make a start faster.
    pub checkpoints: Checkpoints,
    /// For each album the *stage*, where members choose a filter together by vote.
    pub stages: Stages,
    /// The results of stages, which members who share work make together.
    pub stage_results: StageResults,
    /// The devices that make parts of images for this one.
    pub known_helpers: KnownHelpers,
    /// Makes parts of images for other members.
    pub helper_service: Arc<HelperService>,
    /// The state of the counters when `/net` began to count.
    pub counter_baseline: CounterBaseline,
    /// Takes the live messages that are to be sent to an album's members.
    pub(super) publisher: Option<mpsc::Sender<(AlbumId, Vec<u8>)>>,
    /// Takes the events of `net`, such as a new link.
    pub(crate) net_events: mpsc::Sender<net::Event>,
    /// Takes what peers send. Unlike the queue of `handle`, it has a limit.
    pub(crate) peer_inputs: mpsc::Sender<Input>,
    /// Who waits to hear that a write of the engine's is on the disk.
    pub(super) pending_writes: BTreeMap<Token, Vec<oneshot::Sender<Result<(), Failure>>>>,
    /// The previews and small images that are still to be fetched.
    pub(crate) small_blobs: SmallBlobs,
    /// Requests of peers that the engine has not answered yet.
    pub(super) pending_calls: BTreeMap<CallId, Responder>,
    /// The number in the newest [`CallId`].
    pub(super) last_call: u64,
    /// Albums whose live messages this node receives.
    pub(super) subscribed_albums: BTreeSet<AlbumId>,
    /// The sockets by which the prompt, commands and the gallery reach this node.
    pub(crate) sockets: Sockets,
    /// An error after which the loop ends.
    pub(super) fatal_failure: Option<Failure>,
}

impl Deref for Node {
    type Target = Snapshot;

    fn deref(&self) -> &Snapshot {
        &self.readable
    }
}

impl DerefMut for Node {
    fn deref_mut(&mut self) -> &mut Snapshot {
        &mut self.readable
    }
}

/// The receiving ends of the loop's queues.
pub struct InputQueues {
    pub(super) inputs: mpsc::UnboundedReceiver<Input>,
    pub(super) peer_inputs: mpsc::Receiver<Input>,
    pub(super) net_events: mpsc::Receiver<net::Event>,
}

/// What a node is built from.
pub struct NodeParts {
    pub home: Home,
    pub db: Db,
    pub blobs: Blobs,
    pub config: Config,
    pub account: Option<Account>,
    pub incarnation: Incarnation,
    pub features: Features,
    /// Random bytes for the engine's own random choices.
    pub seed: [u8; 32],
}

impl Node {
    /// Builds a node. Nothing runs yet.
    pub fn new(parts: NodeParts) -> (Self, InputQueues) {
        let (inputs_sender, inputs) = mpsc::unbounded_channel();
        let (peer_inputs_sender, peer_inputs) = mpsc::channel(PEER_INPUTS_MAX);
        let (net_events_sender, net_events) = mpsc::channel(PEER_INPUTS_MAX);
        let (notices, _) = broadcast::channel(NOTICES_KEPT);
        let NodeParts { home, db, blobs, config, account, incarnation, features, seed } = parts;
        let handle = Handle {
            periods: config.periods,
            inputs: inputs_sender,
            notices,
            blobs,
            decoder: config.decoder.clone(),
            strip_gps: config.strip_gps.clone(),
            parts: OpenParts::default(),
            blob_traffic: BlobTraffic::default(),
            running_commands: RunningCommands::default(),
            features,
            merged_timeline: Arc::default(),
            stars_left_behind: Arc::default(),
            command_order: Arc::new(super::order::CommandOrder::load(&db)),
            job_records: crate::health::jobs::JobRecords::load(&db),
            watched_folders: Default::default(),
            further: Default::default(),
            offline: crate::access::offline::OfflineSwitch::load(&home, &db),
            successions: Default::default(),
            edit_turns: Arc::default(),
            change: None,
            serve: None,
            loading: Loading::default(),
        };
        let engine_config =
            engine::Config { strategy: config.replication, anti_entropy: config.anti_entropy };
        let engine = Engine::new(engine_config, seed);
        let readable = Snapshot {
            home,
            missing_home: None,
            config,
            lan_address: None,
            engine,
            account,
            signed_in: false,
            incarnation,
            current_album: None,
            entered_albums: BTreeSet::new(),
            left_out: Stubs::default(),
            album_states: AlbumStates::default(),
            gate: Arc::new(Gate::default()),
            known_devices: BTreeMap::new(),
            name_owners: NameOwners::new(),
            revocations: BTreeMap::new(),
            blocked_devices: BTreeSet::new(),
            seen_op_counts: BTreeMap::new(),
            findings: Shared::default(),
            central: CentralState::default(),
            purging: Purging::default(),
            last_stacks: Arc::default(),
            boxes: BoxStates::default(),
            timelines: Arc::default(),
            handle,
            db: Arc::new(db),
            started_at: Instant::now(),
            disk_room: DiskRoom::default(),
            keep: Keep::default(),
            housemates: Housemates::default(),
            new_devices: NewDevices::default(),
            shut_out: ShutOut::default(),
        };

        let node = Self {
            readable,
            is_incarnation_on_disk: true,
            current_change: None,
            holding_back: HoldingBack::default(),
            faulty_network: FaultyNetwork::default(),
            shut_out_partners: Default::default(),
            access_changes: Arc::default(),
            own_computers: Default::default(),
            net: None,
            rate_limits: net::RateLimits::default(),
            swarm: Swarm::default(),
            response_times: BTreeMap::new(),
            standstill: Standstill::default(),
            copied_homes: CopiedHomes::default(),
            told_membership: BTreeMap::new(),
            flood: Default::default(),
            overruled: crate::overruled::OverruledWork::default(),
            carried: crate::carried::CarriedFacts::default(),
            audit: Audit::default(),
            codes: Codes::default(),
            album_sources: AlbumSources::default(),
            internet: Internet::new(Vec::new()),
            refusals: Refusals::default(),
            checkpoints: Checkpoints::default(),
            stages: Stages::default(),
            stage_results: StageResults::default(),
            known_helpers: KnownHelpers::default(),
            helper_service: Arc::default(),
            counter_baseline: CounterBaseline::default(),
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

    /// Copies what another thread may read. Large tables are shared, not copied.
    ///
    /// A command calls this itself if it must read the node as it was in the very turn in which the command changed it.
    pub fn snapshot(&self) -> Snapshot {
        Snapshot {
            home: self.home.clone(),
            missing_home: self.missing_home.clone(),
            config: self.config.clone(),
            lan_address: self.lan_address,
            engine: self.engine.snapshot(),
            account: self.account.clone(),
            signed_in: self.signed_in,
            incarnation: self.incarnation,
            current_album: self.current_album,
            entered_albums: self.entered_albums.clone(),
            left_out: self.left_out.clone(),
            album_states: self.album_states.clone(),
            gate: self.gate.clone(),
            known_devices: self.known_devices.clone(),
            name_owners: self.name_owners.clone(),
            revocations: self.revocations.clone(),
            blocked_devices: self.blocked_devices.clone(),
            seen_op_counts: self.seen_op_counts.clone(),
            findings: self.findings.clone(),
            central: self.central.clone(),
            purging: self.purging.clone(),
            last_stacks: self.last_stacks.clone(),
            boxes: self.boxes.clone(),
            timelines: self.timelines.clone(),
            handle: self.handle.clone(),
            db: self.db.clone(),
            started_at: self.started_at,
            disk_room: self.disk_room.clone(),
            keep: self.keep.clone(),
            housemates: self.housemates.clone(),
            new_devices: self.new_devices.clone(),
            shut_out: self.shut_out.clone(),
        }
    }
}
