//! The node is the part of calotype that runs in a home: it holds the albums, connects with other members, and carries out
//! commands. It is the only owner of the engine, which computes without sockets, files, threads or a clock; those are here.
//!
//! [`start`] starts a node. `run` is its loop, and `control` takes the requests of doors (the prompt, commands, the
//! gallery). `central` and `gate` decide whom it connects with; `blobs` and `import` move the bytes of images.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod account;
pub mod activity;
pub mod address_book;
pub mod blobs;
pub mod central;
pub mod checkpoint;
pub mod code;
pub mod control;
mod copied_home;
pub mod devices;
pub mod diagnose;
#[cfg(test)]
mod disk_failure_tests;
pub mod display_names;
pub mod firewall;
pub mod fsck;
pub mod gate;
pub mod import;
pub mod internet;
pub mod lan;
pub mod more_centrals;
pub mod name_keys;
mod networks;
pub mod news;
pub mod pattern;
pub mod poster;
pub mod reach;
pub mod recovery;
pub mod refused;
pub mod relays;
pub mod run;
pub mod safety_words;
mod sidecar_files;
mod slot;
mod small_blobs;
mod socket_folders;
pub mod stage;
pub mod together;
pub mod traffic_counters;
pub mod verify_clip;
pub mod verify_version;
pub mod version_audit;
pub mod view;
pub mod watchdog;

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use crdt::id::{AlbumId, BlobHash, Incarnation, PublicKey, UserId};
use crdt::keys::Revocation;
use engine::{Event, Me, Strategy};
use net::{Net, StartError};
use rand::RngCore as _;
use store::{Blobs, Db, Home, HomeError, Write};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio_util::task::TaskTracker;

pub use account::EMBEDDED;
pub use control::Sockets;
pub use fsck::check;
pub use socket_folders::{
    control_socket_in, control_socket_path, folders_to_search, home_owner, is_private_folder,
};

use account::Account;
pub use control::{ProgressSender, Requests};
use decoder::Decoder;
use decoder::explain::ExplainedError as _;
use internet::Internet;
use messages::{Code, Failure};
use run::{Handle, Input, Node, NodeParts};
use watchdog::{Heartbeat, Pace, Watchdog};

/// When the node is told to end, how long running requests may still take.
const LAST_REQUESTS_TIMEOUT: Duration = Duration::from_secs(2);
/// After that, the longest time that the node may take to end. Both together are below the 5 s that
/// [`RunningNode::stop`] promises.
const NODE_END_TIMEOUT: Duration = Duration::from_millis(2500);

/// The port by which a program lets the system choose a free one.
const ANY_PORT: u16 = 0;

/// Which central server a home uses.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CentralChoice {
    /// The built-in central of this machine's user, with its data in this folder. It is started here if nobody runs it.
    Embedded { dir: PathBuf },
    /// A central on another machine, `HOST:PORT`.
    Address(String),
}

impl CentralChoice {
    /// How settings and accounts name it: `embedded`, or `HOST:PORT`.
    pub fn name(&self) -> &str {
        match self {
            Self::Embedded { .. } => EMBEDDED,
            Self::Address(address) => address,
        }
    }

    /// Whether its address can only be reached from this machine.
    fn is_on_this_machine(&self) -> bool {
        match self {
            Self::Embedded { .. } => true,
            Self::Address(address) => reach::is_loopback(address),
        }
    }
}

#[derive(Debug, Clone)]
pub struct Config {
    /// The home folder; made if it does not exist.
    pub home: PathBuf,
    pub decoder: Decoder,
    pub central: CentralChoice,
    /// Further centrals, `HOST:PORT`. Members find each other there too, and some of them relay.
    pub more_centrals: Vec<String>,
    /// The address on which to accept connections. `None`: 127.0.0.1 while the central is on loopback and nobody was
    /// invited, else [`StartChoices::lan_address`]. The port is kept in the home.
    pub listen: Option<SocketAddr>,
    /// What this device calls itself, at most 64 bytes.
    pub device_name: String,
    /// Whether the home remembers that name with an account that comes to it now.
    pub keeps_device_name: bool,
    /// The form in which live edits are sent.
    pub replication: Strategy,
    /// How long to wait for another process's lock on the home.
    pub lock_wait: Duration,
    /// Whether albums are compared regularly; off only in tests of live messages.
    pub anti_entropy: bool,
    /// Whether versions that others made are checked in spare time.
    pub verify: bool,
    /// Whether members who may add images use this machine in its spare time.
    pub share_work: bool,
    /// Whether this node announces itself in the local network and looks for members there. It never does while it
    /// accepts connections on loopback only.
    pub mdns: bool,
    /// Nodes of the public DHT, `HOST:PORT`, by which others are found across the internet. Empty if that is not
    /// wanted, or if the node is kept on this machine.
    pub internet: Vec<String>,
    /// When a node that hangs is ended. Only tests change the default.
    pub watchdog: Pace,
}

/// What the user chose for this start, as far as [`Config`] does not show it.
#[derive(Debug, Clone, Copy, Default)]
pub struct StartChoices {
    /// Whether the user chose a central. If not, a home that would use the built-in one goes to the one where its account
    /// is.
    pub is_central_chosen: bool,
    /// The address on which the node and the built-in central may accept connections from other machines, once somebody
    /// is invited or the home's central is on one of them: `0.0.0.0`. `None` keeps them on this machine.
    pub lan_address: Option<IpAddr>,
}

/// A node that runs in this process and can be reached through its control socket.
pub struct RunningNode {
    control_socket: PathBuf,
    sockets: Sockets,
    peer_address: Option<SocketAddr>,
    accounts_central: Option<String>,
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
    loop_beat: Heartbeat,
    _watchdog: Watchdog,
}

/// Opens the home and starts the node; returns once it can serve.
/// Fails: `usage` (the home is a file), `busy` (another node, with its pid), `denied` (not this user's home), `disk_full`,
/// `damaged`. A central that cannot be reached is no failure, since a node works without one.
pub async fn start<R: Requests>(config: Config) -> Result<RunningNode, Failure> {
    start_with::<R>(config, StartChoices::default()).await
}

/// As [`start`], with what the user chose for this start.
pub async fn start_with<R: Requests>(
    mut config: Config,
    choices: StartChoices,
) -> Result<RunningNode, Failure> {
    let (path, lock_wait) = (config.home.clone(), config.lock_wait);
    if path.exists() && !path.is_dir() {
        let message = format!("the home {} is a file, not a folder", path.display());
        return Err(Failure::new(Code::Usage, message, "name a folder with --home, or move the file away"));
    }
    let home = blobs::blocking(move || Home::open(&path, lock_wait)).await;
    let home = home.map_err(|error| explain_home_error(&error))?;
    let (db, recovered) =
        Db::open(&home).map_err(|error| error.failure_of("cannot open the home's database"))?;
    tracing::debug!(wal_bytes = recovered.wal_bytes, "database open");
    let blob_store = Blobs::open(&home);
    let account = Account::load(&home)?;
    let incarnation = load_incarnation(&db)?;
    let (sockets, new_listeners) = Sockets::open(home.path()).map_err(|error| {
        let hint = "check the owner and permissions of that folder, or of $XDG_RUNTIME_DIR";
        Failure::new(Code::Denied, format!("cannot make the control socket in {error}"), hint)
    })?;
    let control_socket = socket_folders::control_socket_in(&sockets.folder());

    let watchdog_pace = config.watchdog;
    let accounts_central = account.as_ref().and_then(|account| account.central.clone());
    if choices.is_central_chosen {
        keep_more_centrals(&db, &config.more_centrals)?;
    } else {
        config.central = choose_central(&db, accounts_central.as_deref(), config.central);
        config.more_centrals = kept_more_centrals(&db)?;
    }
    let accounts_central = accounts_central.filter(|central| central != config.central.name());
    let is_logged_out = db.get("node", b"logged-out").ok().flatten().is_some();
    let seed = random_bytes();
    let parts = NodeParts { home, db, blobs: blob_store, config, account, incarnation, seed };
    let (mut node, input_queues) = Node::new(parts);
    node.lan_address = choices.lan_address;
    if node.lan_address_if_allowed().is_some() {
        node.internet = Internet::new(node.config.internet.clone());
    }
    node.sockets = sockets.clone();
    node.open_albums()?;
    let handle = node.handle.clone();
    let signs_in = node.account.as_ref().is_some_and(|account| account.confirmed) && !is_logged_out;
    let (result_sender, loop_result) = watch::channel(None);
    let (runtime_beat, loop_beat) = (Heartbeat::default(), Heartbeat::default());
    let loop_beat_to_end = loop_beat.clone();
    let node_task = tokio::spawn(async move {
        let result = node.run(input_queues).await;
        loop_beat_to_end.end();
        let _ = result_sender.send(Some(result));
    });
    let watched = vec![("the runtime", runtime_beat.clone()), ("the node", loop_beat.clone())];
    let watchdog = Watchdog::start(watchdog_pace, watched, watchdog::end_process).map_err(|error| {
        let message = format!("no thread for the watchdog: {error}");
        Failure::new(Code::Internal, message, "end other programs and try again")
    })?;
    let beating = give_signs_of_life(handle.clone(), watchdog_pace.period, runtime_beat, loop_beat.clone());
    let beating = tokio::spawn(beating);
    if signs_in {
        sign_in(&handle).await?;
    }
    handle.with(Node::check_unread_ops).await?;
    let requests = TaskTracker::new();
    let serving = control::serve::<R>(sockets.clone(), new_listeners, handle.clone(), requests.clone());
    let serving = tokio::spawn(serving);
    let version_audit = tokio::spawn(version_audit::run(handle.clone()));
    let central = tokio::spawn(central::run(handle.clone()));
    let lan = tokio::spawn(lan::run(handle.clone()));
    let more_centrals = tokio::spawn(more_centrals::run(handle.clone()));
    let hosting = tokio::spawn(code::hosting::run(handle.clone()));
    let networks = tokio::spawn(networks::watch(handle.clone()));
    let peer_address = handle.with(|node| node.net.as_ref().map(Net::local_addr)).await?;
    Ok(RunningNode {
        control_socket,
        sockets,
        peer_address,
        accounts_central,
        handle,
        loop_result,
        requests,
        node_task,
        needed_tasks: [central, beating],
        input_tasks: [serving, version_audit, lan, more_centrals, hosting, networks],
        loop_beat,
        _watchdog: watchdog,
    })
}

/// The central of a home, if the user chose none for this start: the configured one, if that is not the built-in one;
/// else the one where the home's account is; else the one that `join CODE@HOST` named; else the built-in one.
fn choose_central(db: &Db, accounts_central: Option<&str>, configured: CentralChoice) -> CentralChoice {
    match (&configured, accounts_central) {
        (CentralChoice::Address(_), _) | (_, Some(EMBEDDED)) => return configured,
        (_, Some(address)) => return CentralChoice::Address(address.to_owned()),
        (_, None) => {}
    }
    let joined = db.get("node", b"central").ok().flatten();
    joined.and_then(|bytes| String::from_utf8(bytes).ok()).map_or(configured, CentralChoice::Address)
}

/// The database key of the further centrals that the user named last.
const MORE_CENTRALS_KEY: &[u8] = b"more-centrals";

fn kept_more_centrals(db: &Db) -> Result<Vec<String>, Failure> {
    let kept = db.get("node", MORE_CENTRALS_KEY).map_err(explain_read_error)?;
    Ok(kept.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default())
}

/// Stores the further centrals that the user named for this start, so that later starts use them too.
fn keep_more_centrals(db: &Db, named: &[String]) -> Result<(), Failure> {
    if kept_more_centrals(db)? == named {
        return Ok(());
    }
    let value = serde_json::to_vec(named).expect("plain data has a JSON text");
    let write = Write::Put { space: "node", key: MORE_CENTRALS_KEY.to_vec(), value };
    db.commit_wait(vec![write]).map_err(|error| error.failure())?;
    Ok(())
}

/// Reports to the watchdog that the runtime and the node's loop still work.
async fn give_signs_of_life(handle: Handle, period: Duration, runtime_beat: Heartbeat, loop_beat: Heartbeat) {
    loop {
        runtime_beat.beat();
        let loop_beat = loop_beat.clone();
        handle.enqueue(move |_| loop_beat.beat());
        tokio::time::sleep(period).await;
    }
}

impl RunningNode {
    pub fn handle(&self) -> &Handle {
        &self.handle
    }

    /// The path of the control socket as it was when the node started.
    pub fn control_socket(&self) -> &Path {
        &self.control_socket
    }

    /// The central where this home's account is, `HOST:PORT` or `embedded`, if the node was told to use another one.
    pub fn unused_central(&self) -> Option<&str> {
        self.accounts_central.as_deref()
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

    /// Ends the node in an orderly way, within 5 s.
    pub async fn stop(self) {
        // No new requests are taken. Running ones may finish, as far as there is time.
        self.input_tasks.iter().for_each(JoinHandle::abort);
        self.sockets.close();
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
            // Doors should not look for the node while it ends.
            self.sockets.remove();
        }
        self.needed_tasks.iter().for_each(JoinHandle::abort);
    }
}

/// The failure if a home cannot be opened.
fn explain_home_error(error: &HomeError) -> Failure {
    let (code, hint) = match error {
        HomeError::Busy { .. } => (Code::Busy, "stop that process, or use another --home"),
        HomeError::NotOurs { .. } => (Code::Denied, "run this as that user, or use another --home"),
        HomeError::DiskFull { .. } => (Code::DiskFull, "free some space and try again"),
        _ => (Code::Denied, "check the folder's owner and permissions"),
    };
    Failure::new(code, error.to_string(), hint)
}

/// The failure if the home's database cannot be read.
fn explain_read_error(error: store::ReadError) -> Failure {
    Failure::new(Code::Damaged, error.to_string(), "`calotype fsck` sets it aside")
}

/// Each element once, in the order of its first appearance.
fn without_duplicates<T: PartialEq>(elements: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut unique = Vec::new();
    for element in elements {
        if !unique.contains(&element) {
            unique.push(element);
        }
    }
    unique
}

/// Random bytes that nobody can guess.
fn random_bytes<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    rand::rngs::OsRng.fill_bytes(&mut bytes);
    bytes
}

/// The incarnation of this device, which names this life of its database. It is drawn at the first start, and anew if
/// the database is a copy: if the machine or the file is another one than when the incarnation was drawn.
fn load_incarnation(db: &Db) -> Result<Incarnation, Failure> {
    let (disk, inode) = db.identity();
    let machine_id = std::fs::read_to_string("/etc/machine-id").unwrap_or_default();
    let file_identity = format!("{} {disk} {inode}", machine_id.trim()).into_bytes();
    let stored = db.get("node", b"incarnation").map_err(explain_read_error)?;
    let stored_identity = db.get("node", b"place").map_err(explain_read_error)?;
    let is_same_file = stored_identity.is_some_and(|stored| stored == file_identity);
    if let Some(bytes) = stored.and_then(|bytes| bytes.try_into().ok()).filter(|_| is_same_file) {
        return Ok(Incarnation(bytes));
    }
    let bytes: [u8; 16] = random_bytes();
    let writes = vec![
        Write::Put { space: "node", key: b"incarnation".to_vec(), value: bytes.to_vec() },
        Write::Put { space: "node", key: b"place".to_vec(), value: file_identity },
    ];
    db.commit_wait(writes).map_err(|error| error.failure())?;
    Ok(Incarnation(bytes))
}

/// Logs the home's account in: from now on it writes and connects, so the engine, the guard and the message bus are
/// started for it.
pub async fn sign_in(handle: &Handle) -> Result<(), Failure> {
    let network_parts = handle.with(|node| {
        let account = node.account.as_ref()?;
        let me = Me { author: account.author(node.incarnation), name: account.name.clone() };
        node.engine.sign_in(Some(me));
        node.signed_in = true;
        node.delete("node", b"logged-out");
        if node.net.is_some() {
            node.central.request_update();
            return None;
        }
        let config_for = |listen| net::Config {
            listen,
            ipc_dir: node.sockets.folder().join("bus"),
            keys: account.device(),
            certificate: account.certificate.clone(),
            hello: devices::encode_hello(&node.config.device_name, node.config.share_work),
        };
        let configs: Vec<net::Config> = node.addresses_to_try().into_iter().map(config_for).collect();
        Some((configs, node.gate.clone(), node.net_events()))
    });
    // There is no account, or the guard runs already.
    let Some((configs, gate, events)) = network_parts.await? else {
        return Ok(());
    };
    let mut listen_error = None;
    for config in configs {
        match Net::start(config, gate.clone(), events.clone()).await {
            Ok(net) => return handle.with(move |node| node.go_online(net)).await,
            Err(error @ StartError::Listen { .. }) => listen_error = Some(error),
            Err(error) => {
                return Err(Failure::new(Code::Internal, error.to_string(), "check the runtime folder"));
            }
        }
    }
    let message = listen_error.map(|error| error.to_string()).unwrap_or_default();
    Err(Failure::new(Code::Busy, message, "choose another address with --listen ADDR:PORT"))
}

impl Node {
    /// The account with a note that it is at the central in use, so that the next start goes there.
    pub fn confirmed_here(&self, mut account: Account) -> Account {
        account.confirmed = true;
        account.central = Some(self.config.central.name().to_owned());
        if self.config.keeps_device_name {
            account.device_name = Some(self.config.device_name.clone());
        }
        account
    }

    /// Stores an account that is at the central in use, and uses it from now on.
    pub fn keep_account(&mut self, account: Account) -> Result<(), Failure> {
        let account = self.confirmed_here(account);
        account.save(&self.home)?;
        self.account = Some(account);
        Ok(())
    }

    /// The addresses to try to listen on, the best first: the configured one; else the one of the last start; else any
    /// port.
    fn addresses_to_try(&self) -> Vec<SocketAddr> {
        if let Some(address) = self.config.listen {
            return vec![address];
        }
        let lan_address = match self.config.central.is_on_this_machine() {
            true => self.lan_address_if_opened(),
            false => self.lan_address_if_allowed(),
        };
        let ip = lan_address.unwrap_or(Ipv4Addr::LOCALHOST.into());
        let last_port = self.db().get("node", b"port").ok().flatten();
        let last_port = last_port.and_then(|bytes| bytes.try_into().ok()).map(u16::from_be_bytes);
        last_port.into_iter().chain([ANY_PORT]).map(|port| SocketAddr::new(ip, port)).collect()
    }

    fn go_online(&mut self, net: Net) {
        self.put("node", b"port", net.local_addr().port().to_be_bytes().to_vec());
        let known_devices = self.known_devices.iter();
        let blocked = known_devices.filter(|(device, known)| self.is_blocked(device, known));
        for device in blocked.map(|(device, _)| device).chain(&self.blocked_devices) {
            net.block(*device);
        }
        self.open_internet(&net);
        self.connect_bus(net);
        self.use_relays();
        self.dial_known_devices();
    }

    /// Reads what earlier runs have stored: albums, known devices, who is blocked, and the current album.
    fn open_albums(&mut self) -> Result<(), Failure> {
        let blobs = self.handle.blobs.list().map_err(|error| {
            Failure::new(Code::Damaged, format!("cannot list the image bytes: {error}"), "check the disk")
        })?;
        let blobs = blobs.into_iter().map(|(hash, _)| BlobHash(hash)).collect();
        self.feed(Event::BlobsHere { blobs });
        let db = self.db().clone();
        // All entries of a part of the database.
        let scan = |space| db.scan(space, b"").map_err(explain_read_error);
        for (key, _) in scan("entered")? {
            if let Ok(id) = key.try_into().map(AlbumId) {
                self.entered_albums.insert(id);
                self.engine.open(self.now(), id);
            }
        }
        let blocked = scan("blocked")?.into_iter();
        self.blocked_devices = blocked.filter_map(|(key, _)| key.try_into().ok().map(PublicKey)).collect();
        for (key, _) in scan("blocked-users")? {
            if let Ok(user) = key.try_into().map(UserId) {
                self.gate.set_user_blocked(user, true);
            }
        }
        // The keys of other entries in this part are longer: an album and an op of it.
        let seen_op_counts = scan("seen")?.into_iter().filter_map(|(key, value)| {
            Some((AlbumId(key.try_into().ok()?), u64::from_be_bytes(value.try_into().ok()?)))
        });
        self.seen_op_counts = seen_op_counts.collect();
        self.load_uninvited().map_err(explain_read_error)?;
        for (key, value) in scan("verified")? {
            self.findings.load(key, &value);
        }
        let known_devices = scan("devices")?.into_iter().filter_map(|(key, value)| {
            Some((PublicKey(key.try_into().ok()?), serde_json::from_slice(&value).ok()?))
        });
        self.known_devices = known_devices.collect();
        for (_, value) in scan("revoked")? {
            if let Some(revocation) = serde_json::from_slice(&value).ok().filter(Revocation::is_valid) {
                self.enforce_revocation(revocation);
            }
        }
        let albums = db.albums().map_err(explain_read_error)?;
        if let Err(error) = self.home.keep_checkpoints_of(&albums) {
            tracing::info!("checkpoints of other albums stay: {error}");
        }
        for id in albums {
            self.load_album(AlbumId(id))?;
        }
        let current_album = db.get("node", b"album").map_err(explain_read_error)?;
        self.current_album = current_album.and_then(|bytes| bytes.try_into().ok()).map(AlbumId);
        Ok(())
    }

    pub fn enter_album(&mut self, album: AlbumId) {
        self.entered_albums.insert(album);
        self.put("entered", &album.0, Vec::new());
        self.set_current(Some(album));
        self.access_changed();
    }

    pub fn set_current(&mut self, album: Option<AlbumId>) {
        self.current_album = album;
        match album {
            Some(album) => self.put("node", b"album", album.0.to_vec()),
            None => self.delete("node", b"album"),
        }
    }
}

/// Brings a typed code into its normal form.
/// Fails: `usage`; if a word is not in the list, with the one that was probably meant.
pub fn normalize_code(typed: &str) -> Result<String, Failure> {
    use code::invite_words::{CodeError, SpokenCode};
    SpokenCode::parse(typed).map(|code| code.to_string()).map_err(|error| {
        let hint = match &error {
            CodeError::UnknownWord { similar: Some(similar), .. } => {
                format!("did you mean {similar}? Nothing was sent")
            }
            _ => "type it as you were told, for example /join 7-carpet-monkey-lamp".to_owned(),
        };
        Failure::new(Code::Usage, error.to_string(), hint)
    })
}

/// Whether a home has an account already, so that nobody has to be asked for a name.
pub fn has_account(home: &Path) -> bool {
    Account::read_confirmed(home).is_some()
}

/// The central where a home's account is, `HOST:PORT` or `embedded`; `None` if the home has no account, or does not
/// know.
pub fn account_central(home: &Path) -> Option<String> {
    Account::read_confirmed(home)?.central
}

/// What the user called a home's device when the account came to it; `None` if they gave it no name.
pub fn account_device_name(home: &Path) -> Option<String> {
    Account::read_confirmed(home)?.device_name
}

/// How settings and replies name a strategy.
pub fn strategy_name(strategy: Strategy) -> &'static str {
    match strategy {
        Strategy::Op => "op",
        Strategy::Delta => "delta",
        Strategy::State => "state",
    }
}
