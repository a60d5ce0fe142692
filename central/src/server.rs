//! Runs a *central*, the server that introduces peers to each other. All ways to do so lead to [`start`]:
//!
//! 1. It locks the data folder, and loads the central's allow list, key and database. From these it makes the *hub*, the state that all
//!    connections share, with its thread that writes the database.
//! 2. It listens, and writes the address into the folder.
//! 3. A task accepts connections and starts a task for each, until the [`Server`] is shut down or dropped, or the disk fails.
//! 4. Then the connections get a moment to end, the database is closed, and the folder is released.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use platform::wakeups::Ticks;
use tokio::sync::{SetOnce, watch};
use tokio::task::{JoinHandle, JoinSet};
use tokio_rustls::TlsAcceptor;

use crate::allow::{AllowChoice, AllowList};
use crate::connection;
use crate::folder::{Folder, FolderError};
use crate::hub::{Core, Hub, StopReason, follow_allow_list, run_mailbox_timers};
use crate::identity::{Identity, IdentityError};
use crate::limits::DRAIN_DEADLINE;
use crate::reach::{self, Listeners, Reach};
use crate::registry::Registry;
use crate::relay::{Relay, RelayRate};
use crate::requests::wall_clock_ms;
use crate::store::{Store, StoreError};
use crate::tls::{Fingerprint, server_config};

/// Name of the database's file in the data folder.
pub const DATABASE: &str = "central.db";
/// How often expired data is removed. A resting node that serves the central wakes at the multiples of this time anyway.
const SWEEP_INTERVAL: Duration = Duration::from_secs(15);
/// Pause after a connection could not be accepted, for example because no file descriptors were left.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// What to serve and where.
#[derive(Debug, Clone)]
pub struct Config {
    /// The address to listen at. With port 0 the system chooses a free port.
    pub listen: SocketAddr,
    /// The data folder.
    pub data_dir: PathBuf,
}

/// Why a central did not start.
#[derive(Debug, thiserror::Error)]
pub enum ServeError {
    /// Another central holds the folder, or the folder cannot be used.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// Its identity cannot be loaded.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// Its database cannot be used.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The address cannot be listened on.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// As configured.
        address: SocketAddr,
        /// Why.
        source: io::Error,
    },
    /// TLS or the system reported an error.
    #[error("the central cannot start: {0}")]
    System(String),
}

/// A running central. If this is dropped, the central stops in the background; [`Server::shutdown`] waits for that.
#[derive(Debug)]
pub struct Server {
    address: watch::Receiver<SocketAddr>,
    fingerprint: Fingerprint,
    stop: Arc<SetOnce<StopReason>>,
    task: JoinHandle<()>,
}

struct OpenedFolder {
    folder: Folder,
    identity: Identity,
    hub: Hub,
    allow_list: Option<AllowList>,
    /// The thread that writes the database.
    writer: std::thread::JoinHandle<()>,
}

/// Where to listen.
#[derive(Debug, Clone, Copy)]
pub enum Listen {
    /// At one address.
    At(SocketAddr),
    /// As the embedded central: for this machine, and for the local network once somebody was invited.
    Embedded(Reach),
    /// As `Embedded`, within a peer. Nobody has chosen to run a server then, so it takes no accounts from strangers.
    BuiltIn(Reach),
}

/// Takes the folder and starts to serve. When this returns, clients can connect, and the folder's address file says
/// where.
pub async fn serve(config: Config) -> Result<Server, ServeError> {
    let relay_rate = None;
    start(config.data_dir, Listen::At(config.listen), relay_rate).await
}

/// Like [`serve`], with any way to listen. With a `relay_rate` the central also relays: it joins the connections of
/// devices that cannot reach each other. If the folder was last served with `--allow`, that list holds here too.
pub async fn start(
    data_dir: PathBuf,
    listen: Listen,
    relay_rate: Option<RelayRate>,
) -> Result<Server, ServeError> {
    start_admitting(data_dir, listen, relay_rate, AllowChoice::AsBefore).await
}

/// Like [`start`], with a choice of who may have an account.
pub(crate) async fn start_admitting(
    data_dir: PathBuf,
    listen: Listen,
    relay_rate: Option<RelayRate>,
    allow_choice: AllowChoice,
) -> Result<Server, ServeError> {
    let opened = tokio::task::spawn_blocking(move || open_folder(data_dir, allow_choice)).await;
    let OpenedFolder { folder, identity, mut hub, allow_list, writer } =
        opened.map_err(|error| ServeError::System(error.to_string()))??;
    hub.relay = relay_rate.map(|rate| Arc::new(Relay::new(rate)));
    if matches!(listen, Listen::BuiltIn(_)) {
        hub.core.lock().registry.serve_as_built_in();
    }
    let folder = Arc::new(folder);
    let fingerprint = identity.fingerprint;
    let listening = start_listening(listen, identity, &folder).await;
    let close_folder = move || {
        // The writer thread closes the database. This must happen before the folder is released to other processes.
        let _ = writer.join();
        if let Err(error) = folder.remove_address() {
            tracing::warn!(%error, "the address file stays");
        }
        drop(folder);
    };
    let (listeners, acceptor) = match listening {
        Ok(listening) => listening,
        Err(error) => {
            // The writer thread ends with the last hub.
            drop(hub);
            let _ = tokio::task::spawn_blocking(close_folder).await;
            return Err(error);
        }
    };
    let stop = hub.core.stop.clone();
    let address = listeners.address();
    tracing::info!(address = %*address.borrow(), "serving");
    let task = platform::tasks::spawn(async move {
        accept_connections(listeners, acceptor, hub, allow_list).await;
        let _ = tokio::task::spawn_blocking(close_folder).await;
    });
    Ok(Server { address, fingerprint, stop, task })
}

/// Starts to listen, and writes the address into the folder.
async fn start_listening(
    listen: Listen,
    identity: Identity,
    folder: &Arc<Folder>,
) -> Result<(Listeners, TlsAcceptor), ServeError> {
    let key = identity.fingerprint;
    let (address, listeners) = match listen {
        Listen::At(address) => (address, Listeners::bind(folder.clone(), key, address).await),
        Listen::Embedded(reach) | Listen::BuiltIn(reach) => {
            let listeners = Listeners::bind_embedded(folder.clone(), key, reach).await;
            (reach::LOOPBACK_FREE_PORT, listeners)
        }
    };
    let listeners = listeners.map_err(|source| ServeError::Listen { address, source })?;
    let tls = server_config(identity.certificate, identity.key)
        .map_err(|error| ServeError::System(error.to_string()))?;
    folder.write_address(*listeners.address().borrow())?;
    Ok((listeners, TlsAcceptor::from(Arc::new(tls))))
}

fn open_folder(data_dir: PathBuf, allow_choice: AllowChoice) -> Result<OpenedFolder, ServeError> {
    let folder = Folder::take(&data_dir)?;
    let allow_list = allow_choice.apply_to(&folder).map_err(|error| ServeError::System(error.to_string()))?;
    let identity = Identity::load_or_create(&folder)?;
    let (store, password_secret, rows) = Store::open(&folder.file(DATABASE))?;
    let (mut registry, left_out) = Registry::load(rows);
    // Invitation codes expire by this clock. A time before 1970 counts as 1970: then the codes in the database stay valid.
    registry.set_clock(wall_clock_ms().unwrap_or_default());
    if left_out > 0 {
        tracing::warn!(left_out, "rows of the database make no sense and are ignored");
    }
    let (hub, writer) = Hub::start(Core::new(registry), password_secret, store)
        .map_err(|error| ServeError::System(error.to_string()))?;
    if let Some(list) = &allow_list {
        hub.enforce_allow_list(list.clone());
    }
    Ok(OpenedFolder { folder, identity, hub, allow_list, writer })
}

impl Server {
    /// Where the central listens now. The address changes when the central is opened to the local network, but it then
    /// still accepts connections at the old address too.
    pub fn local_addr(&self) -> SocketAddr {
        *self.address.borrow()
    }

    /// The fingerprint of its key, which clients pin.
    pub fn fingerprint(&self) -> Fingerprint {
        self.fingerprint
    }

    /// Waits for requests that are under way, for a few seconds at most. Then closes the database and releases the
    /// folder.
    pub async fn shutdown(mut self) {
        let _ = self.stop.set(StopReason::Shutdown);
        let _ = (&mut self.task).await;
    }

    /// Resolves with the reason when the central has stopped because its disk failed. Otherwise never resolves.
    pub async fn broken(&self) -> String {
        match self.stop.wait().await {
            StopReason::Broken(reason) => reason.clone(),
            StopReason::Shutdown => std::future::pending().await,
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.stop.set(StopReason::Shutdown);
    }
}

/// Accepts connections until the central stops, and then waits for their tasks.
async fn accept_connections(
    mut listeners: Listeners,
    acceptor: TlsAcceptor,
    hub: Hub,
    allow_list: Option<AllowList>,
) {
    // The tasks of all connections, and those that work in the background.
    let mut tasks = JoinSet::new();
    tasks.spawn(run_mailbox_timers(hub.clone()));
    if let Some(list) = allow_list {
        tasks.spawn(follow_allow_list(hub.clone(), list));
    }

    // Mailboxes may have expired while the central was not running.
    let sweeping_hub = hub.clone();
    tasks.spawn(async move { sweeping_hub.remove_expired().await });
    let mut sweep = Ticks::every(SWEEP_INTERVAL);
    loop {
        tokio::select! {
            biased;
            _ = hub.core.stop.wait() => break,
            Some(ended) = tasks.join_next() => {
                if let Err(error) = ended {
                    tracing::error!(%error, "a connection's task failed");
                }
            }
            () = sweep.tick() => {
                hub.core.account_log.summarise(hub.core.now_ms());
                let hub = hub.clone();
                tasks.spawn(async move { hub.remove_expired().await });
                // Announces the central in the local network, which may have appeared since the last time.
                listeners.announce();
            }
            accepted = listeners.accept() => match accepted {
                Ok((tcp, from)) => {
                    // An IPv6 socket shows IPv4 addresses in another form. Both forms must count as the same address.
                    let address = from.ip().to_canonical();
                    // A process of this machine asks for the local network by writing a file and then connecting.
                    if address.is_loopback() {
                        listeners.open_to_lan_if_requested().await;
                    }
                    // If there are too many connections, the hub ends an older one for this one.
                    tasks.spawn(connection::run_connection(tcp, address, acceptor.clone(), hub.clone()));
                }
                Err(error) => {
                    tracing::warn!(%error, "a connection was not accepted");
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            },
        }
    }
    let drained = tokio::time::timeout(DRAIN_DEADLINE, async { while tasks.join_next().await.is_some() {} });
    if drained.await.is_err() {
        tracing::warn!(left = tasks.len(), "connections did not end in time");
        tasks.shutdown().await;
    }
    hub.core.account_log.finish();
}
