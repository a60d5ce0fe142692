//! Starts a node in this process, and ends it.
//!
//! [`start`] opens the *home* (the folder with the account, the database and the images), builds the node, and starts its
//! loop and its background tasks. It returns a [`RunningNode`], which holds these tasks until [`RunningNode::stop`] ends them
//! in order. The type `R` says which requests the node's control socket takes.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::time::Duration;

use decoder::explain::ExplainedError as _;
use messages::{Code, Failure};
use net::Net;
use platform::tasks::spawn;
use store::{Blobs, Db, Home};
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::account::Account;
use crate::account::signing_in::sign_in;
use crate::common::blocking;
use crate::config::{Config, StartChoices};
use crate::control::socket_folders;
use crate::control::{Requests, Sockets};
use crate::discovery::central_choice::settle_centrals;
use crate::discovery::internet::Internet;
use crate::discovery::internet::open_port::{self, RouterSettings};
use crate::discovery::{central, lan, more_centrals, networks};
use crate::feature::{self, Features, LoadFeature, keep_running, traced};
use crate::integrity::incarnation::load_incarnation;
use crate::loading::{OneAlbum, WholeHome, load_rest_when_needed};
use crate::run::watchdog;
use crate::run::watchdog::{Heartbeat, Watchdog};
use crate::run::{Handle, Input, Node, NodeParts};
use crate::storage::blobs;
use crate::verify::version_audit;
use crate::{control, explain_home_error, invitations, random_bytes};

/// When the node is told to end, how long running requests may still take.
const LAST_REQUESTS_TIMEOUT: Duration = Duration::from_secs(2);
/// After that, the longest time that the node may take to end. Both together are below the 5 s that
/// [`RunningNode::stop`] promises.
const NODE_END_TIMEOUT: Duration = Duration::from_millis(2500);

/// Opens the home and starts the node, with these features; returns once it can serve. With `need`, the
/// other albums may be loaded only when something asks for them.
/// Fails: `usage` (the home is a file), `busy` (another node, with its pid), `denied` (not this user's home), `disk_full`,
/// `damaged`. A central that cannot be reached is no failure, since a node works without one.
pub async fn start<R: Requests>(
    config: Config,
    choices: StartChoices,
    need: Option<OneAlbum>,
    features: Vec<LoadFeature>,
) -> Result<RunningNode, Failure> {
    let serve: Serve = |sockets, listeners, handle, requests| {
        spawn(control::serve::<R>(sockets, listeners, handle, requests))
    };
    platform::process::return_large_blocks();
    boxed_start(config, choices, need, Plugins { features, serve, runs_all_tasks: true }).await
}

impl Handle {
    /// Starts the node of another home, which takes the same requests as this one. Of the features' tasks it runs only the
    /// services.
    pub async fn start_another(&self, config: Config, choices: StartChoices) -> Result<RunningNode, Failure> {
        let serve = self.serve.expect("the start gives it to the handle that commands get");
        let features = self.features.loaders().to_vec();
        boxed_start(config, choices, None, Plugins { features, serve, runs_all_tasks: false }).await
    }
}

/// Starts the task that serves the control socket.
pub(crate) type Serve = fn(Sockets, control::NewListeners, Handle, TaskTracker) -> JoinHandle<()>;

/// What the program adds to a node.
struct Plugins {
    features: Vec<LoadFeature>,
    serve: Serve,
    runs_all_tasks: bool,
}

/// Without a type parameter and behind a box, the node's tasks are compiled in this crate, and not again in each that starts one.
#[inline(never)]
fn boxed_start(
    config: Config,
    choices: StartChoices,
    need: Option<OneAlbum>,
    plugins: Plugins,
) -> Pin<Box<dyn Future<Output = Result<RunningNode, Failure>> + Send>> {
    Box::pin(start_node(config, choices, need, plugins))
}

async fn start_node(
    mut config: Config,
    choices: StartChoices,
    need: Option<OneAlbum>,
    plugins: Plugins,
) -> Result<RunningNode, Failure> {
    let Plugins { features, serve, runs_all_tasks } = plugins;

    // 1. Open what is on the disk.
    let home = open_home(config.home.clone(), config.lock_wait).await?;
    crate::loading::restored::refuse_unfinished_restore(&home)?;
    let (db, recovered) =
        Db::open(&home).map_err(|error| error.failure_of("cannot open the home's database"))?;
    tracing::debug!(wal_bytes = recovered.wal_bytes, "database open");
    crate::loading::migrate(&db)?;
    let blob_store =
        Blobs::open_with_reserve(&home).with_siblings(crate::household::siblings_of(home.path()));
    let account = Account::load(&home)?;
    let incarnation = load_incarnation(&db)?;
    let (sockets, new_listeners) = Sockets::open(home.path()).map_err(|error| {
        let variable = platform::local::FOLDER_VARIABLE;
        let hint = format!("check the owner and permissions of that folder, or of the one in {variable}");
        Failure::new(Code::Denied, format!("cannot make the control socket in {error}"), hint)
    })?;
    let control_socket = socket_folders::control_socket_in(&sockets.folder());

    // 2. Build the node.
    let watchdog_pace = config.periods.watchdog;
    let unused_central = settle_centrals(&db, &mut config, account.as_ref(), choices)?;
    let is_logged_out = crate::account::signing_in::LOGGED_OUT.value(&db).is_some();
    let seed = random_bytes();
    let features = Features::load(&features, &home, &db);
    let parts =
        NodeParts { home: home.clone(), db, blobs: blob_store, config, account, incarnation, features, seed };
    let (mut node, input_queues) = Node::new(parts);
    node.lan_address = choices.lan_address;
    if node.lan_address_if_allowed().is_some() {
        node.internet = Internet::new(node.config.internet.clone());
    }
    node.sockets = sockets.clone();
    node.open_albums(need.as_ref())?;
    let stored_op_counts = node.engine.albums().map(|album| (album.id(), album.received())).collect();
    node.handle.serve = Some(serve);
    let handle = node.handle.clone();
    let signs_in = node.account.as_ref().is_some_and(|account| account.confirmed) && !is_logged_out;

    // 3. Start its loop, and the watchdog over it.
    let (result_sender, loop_result) = watch::channel(None);
    let (runtime_beat, loop_beat) = (Heartbeat::default(), Heartbeat::default());
    let loop_beat_to_end = loop_beat.clone();
    let node_task = spawn(traced("loop", async move {
        let result = node.run(input_queues).await;
        loop_beat_to_end.end();
        let _ = result_sender.send(Some(result));
    }));
    let watched = vec![("the runtime", runtime_beat.clone()), ("the node", loop_beat.clone())];
    let watchdog = Watchdog::start(watchdog_pace, watched, watchdog::end_process).map_err(|error| {
        let message = format!("no thread for the watchdog: {error}");
        Failure::new(Code::Internal, message, "end other programs and try again")
    })?;
    let beating = give_signs_of_life(handle.clone(), watchdog_pace.period, runtime_beat, loop_beat.clone());
    let beating = spawn(beating);

    // 4. Log in, and start the tasks that bring the node work.
    if signs_in {
        sign_in(&handle).await?;
    }
    let chores = match handle.with(|node| node.whole_home()).await? {
        _ if home.is_copy_for_reading() => spawn(async {}),
        Some(whole_home) => spawn(keep_running(start_chores(&handle, whole_home).await?)),
        None => spawn(load_rest_when_needed(handle.clone())),
    };
    let requests = TaskTracker::new();
    let serving = serve(sockets.clone(), new_listeners, handle.clone(), requests.clone());
    let central = spawn(traced("central", central::run(handle.clone())));
    let lan = spawn(traced("lan", lan::run(handle.clone())));
    let more_centrals = spawn(traced("more centrals", more_centrals::run(handle.clone())));
    let networks = spawn(traced("networks", networks::watch(handle.clone())));
    let stop_mapping = CancellationToken::new();
    let mapping_task =
        spawn(traced("port mapping", open_port::keep_mapping(handle.clone(), stop_mapping.clone())));
    let peer_address = handle.with(|node| node.net.as_ref().map(Net::local_addr)).await?;
    let runs_all_tasks = runs_all_tasks && !home.is_copy_for_reading();
    let features = if runs_all_tasks { feature::start_tasks(handle.clone()).await } else { spawn(async {}) };
    Ok(RunningNode {
        home,
        control_socket,
        sockets,
        peer_address,
        unused_central,
        stored_op_counts,
        handle,
        loop_result,
        requests,
        node_task,
        needed_tasks: [central, beating],
        input_tasks: [serving, lan, more_centrals, networks, chores, features],
        stop_mapping,
        mapping_task,
        loop_beat,
        _watchdog: watchdog,
    })
}

/// Starts the *chores*: the background work on albums and files. They run until the result is dropped.
pub(crate) async fn start_chores(handle: &Handle, _: WholeHome) -> Result<JoinSet<()>, Failure> {
    handle.with(Node::check_unread_ops).await?;
    handle.with(crate::albums::own::enter_noted).await?;
    // A crash may have come between a purge and its deleting.
    crate::purge::sweep(handle).await;

    let mut chores = JoinSet::new();
    chores.spawn(traced("purge", crate::purge::run(handle.clone())));
    chores.spawn(traced("albums", crate::albums::run(handle.clone())));
    chores.spawn(traced("begun downloads", blobs::find_parts(handle.clone())));
    chores.spawn(traced("keep", crate::keep::start(handle.clone()).await));
    feature::start_services(handle, &mut chores).await?;
    chores.spawn(traced("audit", version_audit::run(handle.clone())));
    chores.spawn(traced("household", crate::household::run(handle.clone())));
    chores.spawn(traced("revocations", crate::account::revoke_ops::run(handle.clone())));
    chores.spawn(traced("file check", crate::file_check::run(handle.clone())));
    chores.spawn(traced("carried facts", crate::carried::run(handle.clone())));
    chores.spawn(traced("invitations", invitations::hosting::run(handle.clone())));
    chores.spawn(traced("self-test", crate::verify::self_test::run_ahead(handle.clone())));
    Ok(chores)
}

/// Makes the home folder if it is new, and refuses a folder that is no home. Unlike a node that was stopped, this has given up the
/// home's lock when it returns.
pub async fn prepare_home(path: PathBuf) -> Result<(), Failure> {
    match open_home(path, Duration::ZERO).await {
        // Whoever has it open has checked it.
        Err(failure) if failure.code == Code::Busy => Ok(()),
        opened => opened.map(drop),
    }
}

/// Opens the home folder and takes its lock. If another process has the lock, waits at most `lock_wait`.
async fn open_home(path: PathBuf, lock_wait: Duration) -> Result<Home, Failure> {
    if path.exists() && !path.is_dir() {
        let message = format!("the home {} is a file, not a folder", path.display());
        return Err(Failure::new(Code::Usage, message, "name a folder with --home, or move the file away"));
    }
    let home = blocking(move || Home::open(&path, lock_wait)).await;
    home.map_err(|error| explain_home_error(&error))
}

/// Reports to the watchdog that the runtime and the node's loop still work. The same beat ends a node that has lost its home.
async fn give_signs_of_life(handle: Handle, period: Duration, runtime_beat: Heartbeat, loop_beat: Heartbeat) {
    /// The longest pause while the process does not rest.
    const BUSY_PAUSE: Duration = Duration::from_secs(1);

    loop {
        runtime_beat.beat();
        let loop_beat = loop_beat.clone();
        handle.enqueue(move |node| {
            loop_beat.beat();
            node.end_if_home_is_lost();
        });

        if crate::run::rest::is_resting() {
            crate::run::rest::sleep_in_step(period).await;
        } else {
            crate::run::sleep_to_beat(period.min(BUSY_PAUSE)).await;
        }
    }
}

/// A node that runs in this process and can be reached through its control socket.
pub struct RunningNode {
    home: Home,
    control_socket: PathBuf,
    sockets: Sockets,
    /// The address for peers as it was at the start.
    peer_address: Option<SocketAddr>,
    unused_central: Option<String>,
    stored_op_counts: Vec<(crdt::id::AlbumId, u64)>,
    handle: Handle,
    /// The result of the node's loop, once it has ended.
    loop_result: watch::Receiver<Option<Result<(), Failure>>>,
    /// Counts the requests that are being carried out.
    requests: TaskTracker,
    node_task: JoinHandle<()>,
    /// Tasks that the node needs until it has ended.
    needed_tasks: [JoinHandle<()>; 2],
    /// Tasks that bring the node new work. They are stopped first.
    input_tasks: [JoinHandle<()>; 6],
    /// Tells `mapping_task` to give the router's port back, and to end.
    stop_mapping: CancellationToken,
    mapping_task: JoinHandle<()>,
    /// By this the node's loop shows the watchdog that it does not hang.
    loop_beat: Heartbeat,
    _watchdog: Watchdog,
}

impl RunningNode {
    pub fn handle(&self) -> &Handle {
        &self.handle
    }

    /// How many ops each album had at the start, before any member was met.
    pub fn stored_op_counts(&self) -> &[(crdt::id::AlbumId, u64)] {
        &self.stored_op_counts
    }

    /// Limits the rates of uploads and downloads from now on, also after another login.
    pub fn limit_rates(&self, limits: net::RateLimits) {
        self.handle.enqueue(move |node| {
            node.rate_limits = limits;
            node.engine.limit_download(limits.download);
            node.net.iter().for_each(|net| net.limit_rates(limits));
        });
    }

    /// Says what the router forwards, and whether it may be asked for a port. Until this is called, it is never asked.
    pub fn use_router(&self, settings: RouterSettings) {
        self.handle.enqueue(move |node| node.internet.open_port().configure(settings));
    }

    /// Sets how long the files of images that others have purged stay on this machine. Until this is called, they all stay.
    pub fn delay_purges(&self, delay: Duration) {
        self.handle.enqueue(move |node| node.purging.set_delay(delay));
    }

    /// Says that the node's home only stands in for one that does not exist, so that people are shown the path of that one.
    pub fn stand_in_for(&self, missing_home: PathBuf) {
        self.handle.enqueue(move |node| node.readable.missing_home = Some(missing_home));
    }

    /// The path of the control socket as it was when the node started.
    pub fn control_socket(&self) -> &Path {
        &self.control_socket
    }

    /// The central where this home's account is, `HOST:PORT` or `embedded`, if the node was told to use another one.
    pub fn unused_central(&self) -> Option<&str> {
        self.unused_central.as_deref()
    }

    /// The control sockets. Whoever misses one can have it made anew.
    pub fn sockets(&self) -> Sockets {
        self.sockets.clone()
    }

    /// The address on which this node accepts connections, once somebody is logged in.
    pub async fn peer_address(&self) -> Option<SocketAddr> {
        self.handle.with(|node| node.net.as_ref().map(Net::local_addr)).await.unwrap_or(self.peer_address)
    }

    /// Completes when the node has ended by itself, because of a shutdown request or a fatal disk error.
    pub async fn wait_for_end(&self) -> Result<(), Failure> {
        let mut loop_result = self.loop_result.clone();
        match loop_result.wait_for(Option::is_some).await {
            Ok(result) => result.clone().unwrap_or(Ok(())),
            Err(_) => Err(Failure::new(Code::Internal, "the node's loop broke off", "please report this")),
        }
    }

    /// Ends the node in an orderly way, within 5 s unless a slow router has to answer.
    pub async fn stop(self) {
        // No new requests are taken. Running ones may finish, as far as there is time.
        self.input_tasks.iter().for_each(JoinHandle::abort);
        self.stop_mapping.cancel();
        self.sockets.close();
        self.handle.loading.give_up();
        self.requests.close();
        if tokio::time::timeout(LAST_REQUESTS_TIMEOUT, self.requests.wait()).await.is_err() {
            tracing::warn!("requests were cut off");
        }
        // From here on the node takes nothing in, so it no longer reports to the watchdog. The time to end has a limit
        // of its own, below.
        self.loop_beat.end();
        self.handle.send(Input::Stop);
        if tokio::time::timeout(NODE_END_TIMEOUT, self.node_task).await.is_err() {
            tracing::warn!("the node did not end in time");
            // Commands should not look for the node while it ends.
            self.sockets.remove();
        }
        self.needed_tasks.iter().for_each(JoinHandle::abort);
        // It has had the time since the beginning, and has limits of its own.
        let _ = self.mapping_task.await;
        self.home.release_lease();
    }
}
