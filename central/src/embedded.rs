//! The embedded central: `calotype` brings its own central server, which all processes of one user share. The process
//! that gets the lock on its folder serves it, and the others connect to that process.
//!
//! A *central* introduces peers to each other. Each process calls [`join`], and gets the address and the key for its client
//! either way. [`open_to_lan`] lets other machines in, when the user invites somebody.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::client::{Client, Pin};
use crate::folder::{Address, FolderError, read_address};
use crate::identity::read_fingerprint;
use crate::reach::{Reach, request_lan};
use crate::server::{self, Listen, ServeError, Server};
use crate::tls::Fingerprint;

/// If another process holds the folder, how long to wait for its central to answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause between two attempts to reach it.
const RETRY_PAUSE: Duration = Duration::from_millis(25);

/// The embedded central, as this process uses it.
#[derive(Debug)]
pub enum Embedded {
    /// This process serves it, until the server is shut down or dropped.
    Serving(Server),
    /// Another process serves it.
    Found {
        /// Where it listens.
        address: SocketAddr,
        /// Its key, for [`Pin::Key`].
        key: Fingerprint,
    },
}

/// Why there is no central.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// A process holds the folder, but its central does not answer: end that process, or wait.
    #[error("{folder} is held by process {pid}, which does not answer")]
    Silent {
        /// The folder.
        folder: PathBuf,
        /// The id of the process; 0 if it is not known.
        pid: u32,
    },
    /// The central cannot be served from this folder.
    #[error(transparent)]
    Serve(#[from] ServeError),
    /// Neither `CALOTYPE_CENTRAL_DIR`, `XDG_DATA_HOME` nor `HOME` is set.
    #[error("no folder for the central: set CALOTYPE_CENTRAL_DIR")]
    NoFolder,
}

impl Embedded {
    /// The address at which this machine reaches the central.
    pub fn address(&self) -> SocketAddr {
        match self {
            Self::Serving(server) => address_from_here(server.local_addr()),
            Self::Found { address, .. } => *address,
        }
    }

    /// Its key, for [`Pin::Key`].
    pub fn key(&self) -> Fingerprint {
        match self {
            Self::Serving(server) => server.fingerprint(),
            Self::Found { key, .. } => *key,
        }
    }
}

/// The folder of this user account: `CALOTYPE_CENTRAL_DIR`, else `calotype/central` in the XDG data folder.
pub fn default_dir() -> Result<PathBuf, JoinError> {
    if let Some(central_dir) =
        platform::surroundings::variable("CALOTYPE_CENTRAL_DIR").filter(|dir| !dir.is_empty())
    {
        return Ok(central_dir.into());
    }
    let data_dir = platform::dirs::UserFolders::OWN.data().filter(|folder| folder.is_absolute());
    Ok(data_dir.ok_or(JoinError::NoFolder)?.join("calotype/central"))
}

/// Serves the folder's central on a free port of the loopback interface, or finds the process that serves it already.
pub async fn join(dir: &Path) -> Result<Embedded, JoinError> {
    join_with_reach(dir, Reach::default()).await
}

/// Like [`join`]. If this process serves the central, the local network can reach it too, once somebody was invited
/// (`request_lan`) and if `reach` allows it.
pub async fn join_with_reach(dir: &Path, reach: Reach) -> Result<Embedded, JoinError> {
    let deadline = Instant::now() + ANSWER_TIMEOUT;
    loop {
        let relay_rate = None;
        let pid = match server::start(dir.to_owned(), Listen::BuiltIn(reach), relay_rate).await {
            Ok(server) => return Ok(Embedded::Serving(server)),
            Err(ServeError::Folder(FolderError::Held { pid, .. })) => pid,
            Err(error) => return Err(error.into()),
        };
        if let Some(central) = find_serving_process(dir).await {
            return Ok(central);
        }
        if Instant::now() >= deadline {
            return Err(JoinError::Silent { folder: dir.to_owned(), pid });
        }
        sleep(RETRY_PAUSE).await;
    }
}

/// The central of the process that the folder names, if it answers with the folder's key.
async fn find_serving_process(dir: &Path) -> Option<Embedded> {
    let address = read_address(dir)?.address;
    let key = read_fingerprint(dir).ok()?;
    let address = address_from_here(address);
    Client::connect(&address.to_string(), Pin::Key(key)).await.ok()?;
    Some(Embedded::Found { address, key })
}

/// The address at which this machine reaches a server that listens at `listen_address`.
pub(crate) fn address_from_here(listen_address: SocketAddr) -> SocketAddr {
    match listen_address.ip().is_unspecified() {
        true => (IpAddr::V4(Ipv4Addr::LOCALHOST), listen_address.port()).into(),
        false => listen_address,
    }
}

/// Where the folder's central listens, and the id of its process. `None` if it has been shut down. If its process died
/// instead, this still has the old address, until somebody serves the folder again: only a connection shows whether
/// the central runs.
pub fn address_and_pid(dir: &Path) -> Option<(SocketAddr, u32)> {
    read_address(dir).map(|Address { address, pid }| (address, pid))
}

/// Opens the folder's central to the local network from now on, whichever process serves it. This is for inviting
/// somebody by a code that is valid for `code_lifetime`. Returns the address at which the central listens. If the
/// process that serves it may not open it to the network, that is still an address of this machine only.
pub async fn open_to_lan(dir: &Path, code_lifetime: Duration) -> Result<SocketAddr, JoinError> {
    request_lan(dir, code_lifetime).map_err(ServeError::from)?;
    let deadline = Instant::now() + ANSWER_TIMEOUT;
    loop {
        // The serving process checks for this request before it answers a connection.
        if find_serving_process(dir).await.is_some()
            && let Some((address, _)) = address_and_pid(dir)
        {
            return Ok(address);
        }
        if Instant::now() >= deadline {
            return Err(JoinError::Silent {
                folder: dir.to_owned(),
                pid: address_and_pid(dir).map_or(0, |(_, pid)| pid),
            });
        }
        sleep(RETRY_PAUSE).await;
    }
}
