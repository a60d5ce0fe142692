//! The sockets on which a *central* listens, the server that introduces peers to each other. `server.rs` accepts connections
//! from `Listeners`. A central with a fixed address simply listens there; the rest of this file is for the *embedded* central,
//! which one of a user's `calotype` processes serves for all of them.
//!
//! Only this machine can reach the embedded central, until somebody is invited. From then on the local network can too, and the
//! central announces itself there. The port then stays the same, whichever process serves the central.
//!
//! The file `lan` in the central's folder is a request to let the local network in. The process that invites somebody
//! writes the file, and then connects to the central. The process that serves the central reads the file at each
//! connection from this machine. So nobody has to poll, and only the folder's user can let the network in.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::folder::{Folder, FolderError, read_small, write_whole};
use crate::lan::{Announcement, Lan};
use crate::requests::wall_clock_ms;
use crate::tls::Fingerprint;

/// Name of the file that lets the local network in.
pub const LAN: &str = "lan";
/// Where a central listens for its own machine: at a free port of the loopback interface.
pub(crate) const LOOPBACK_FREE_PORT: SocketAddr =
    SocketAddr::new(IpAddr::V4(std::net::Ipv4Addr::LOCALHOST), 0);

/// After this long the central announces itself under a new [`mark`](crate::lan::mark()), by which those who know its
/// key recognise it. So strangers cannot follow it over the days.
const MARK_LIFETIME: Duration = Duration::from_secs(24 * 3600);

/// How far the serving process allows others to reach the embedded central.
#[derive(Debug, Clone, Copy, Default)]
pub struct Reach {
    /// The address to listen at for the local network, usually `0.0.0.0`. With `None` the central is never opened to
    /// the network.
    pub lan: Option<IpAddr>,
    /// Whether the central is announced in the local network by multicast DNS.
    pub mdns: bool,
}

/// Content of the file [`LAN`].
#[derive(Debug, Default, Serialize, Deserialize)]
struct LanRequest {
    /// The port that guests know. `None` until the central was first opened to the network.
    port: Option<u16>,
    /// Until when there is a code for people who do not know the central's key yet, in milliseconds since 1970.
    #[serde(default)]
    code_until: u64,
}

/// Requests that the folder's central is opened to the local network. For `code_lifetime` it also shows its key there,
/// so that people with a code can find it. The serving process does so at its next start, or at the next connection
/// from this machine.
pub(crate) fn request_lan(folder: &Path, code_lifetime: Duration) -> Result<(), FolderError> {
    let mut request = read_lan_request(folder).unwrap_or_default();
    let now_ms = wall_clock_ms().unwrap_or_default();
    let code_until = now_ms.saturating_add(code_lifetime.as_millis() as u64);
    request.code_until = code_until.max(request.code_until);
    write_lan_request(folder, &request)
}

/// Reads the file [`LAN`]. `None` if there is none, because nobody was invited yet.
fn read_lan_request(folder: &Path) -> Option<LanRequest> {
    let bytes = read_small(&folder.join(LAN)).ok()?;
    // Even a damaged file shows that somebody was invited.
    Some(serde_json::from_slice(&bytes).unwrap_or_default())
}

fn write_lan_request(folder: &Path, request: &LanRequest) -> Result<(), FolderError> {
    write_whole(&folder.join(LAN), &serde_json::to_vec(request).expect("plain data has a JSON text"))
}

/// The listeners of a central, and its announcement in the local network.
pub(crate) struct Listeners {
    folder: Arc<Folder>,
    key: Fingerprint,
    reach: Reach,
    first_listener: TcpListener,
    /// A listener for the local network, if one was opened later. The first listener stays open for clients that know
    /// it.
    lan_listener: Option<TcpListener>,
    /// Where the central listens: at `lan_listener` if there is one, else at `first_listener`.
    address: watch::Sender<SocketAddr>,
    announcement: Option<CurrentAnnouncement>,
}

/// What is announced in the local network now.
struct CurrentAnnouncement {
    /// Announces until it is dropped.
    _lan: Lan,
    address: SocketAddr,
    /// Whether it shows the central's key, so that strangers can recognise it.
    shows_key: bool,
    started_at: Instant,
}

impl Listeners {
    /// Listens at one address, whatever the folder says.
    pub(crate) async fn bind(folder: Arc<Folder>, key: Fingerprint, listen: SocketAddr) -> io::Result<Self> {
        Self::new(folder, key, TcpListener::bind(listen).await?)
    }

    /// Listens for this machine, and for the local network if somebody was invited and `reach` allows it.
    pub(crate) async fn bind_embedded(
        folder: Arc<Folder>,
        key: Fingerprint,
        reach: Reach,
    ) -> io::Result<Self> {
        let lan_listener = match reach.lan.zip(read_lan_request(folder.path())) {
            Some((ip, request)) => listen_on_lan(&folder, ip, &request)
                .await
                .inspect_err(|error| tracing::warn!(%error, "the local network cannot reach the central"))
                .ok(),
            None => None,
        };
        let first_listener = match lan_listener {
            Some(lan_listener) => lan_listener,
            None => TcpListener::bind(LOOPBACK_FREE_PORT).await?,
        };
        let mut listeners = Self::new(folder, key, first_listener)?;
        listeners.reach = reach;
        listeners.announce();
        Ok(listeners)
    }

    fn new(folder: Arc<Folder>, key: Fingerprint, first_listener: TcpListener) -> io::Result<Self> {
        Ok(Self {
            address: watch::Sender::new(first_listener.local_addr()?),
            folder,
            key,
            reach: Reach::default(),
            first_listener,
            lan_listener: None,
            announcement: None,
        })
    }

    pub(crate) fn address(&self) -> watch::Receiver<SocketAddr> {
        self.address.subscribe()
    }

    pub(crate) async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        match &self.lan_listener {
            None => self.first_listener.accept().await,
            Some(lan_listener) => tokio::select! {
                accepted = self.first_listener.accept() => accepted,
                accepted = lan_listener.accept() => accepted,
            },
        }
    }

    /// Called when somebody on this machine connects. Opens the central to the local network if that was requested.
    pub(crate) async fn open_to_lan_if_requested(&mut self) {
        let Some((ip, request)) = self.reach.lan.zip(read_lan_request(self.folder.path())) else { return };
        if self.address.borrow().ip() == ip {
            // It is open already. But if there is a new code, the announcement must show the central's key.
            return self.announce();
        }
        match self.open_to_lan(ip, &request).await {
            Ok(address) => tracing::info!(%address, "the local network reaches the central from now on"),
            Err(error) => tracing::warn!(%error, "the local network cannot reach the central"),
        }
    }

    async fn open_to_lan(&mut self, ip: IpAddr, request: &LanRequest) -> io::Result<SocketAddr> {
        let lan_listener = listen_on_lan(&self.folder, ip, request).await?;
        let address = lan_listener.local_addr()?;
        self.folder.write_address(address).map_err(io::Error::other)?;
        self.lan_listener = Some(lan_listener);
        self.address.send_replace(address);
        self.announce();
        Ok(address)
    }

    /// Announces the central in the local network, unless the current announcement is still right. This is called
    /// regularly, because a network may appear later, and codes expire.
    pub(crate) fn announce(&mut self) {
        let address = *self.address.borrow();
        if !self.reach.mdns || address.ip().is_loopback() {
            return;
        }
        let shows_key = read_lan_request(self.folder.path())
            .is_some_and(|request| wall_clock_ms().unwrap_or_default() < request.code_until);
        // While a code is valid, the announcement shows the key. Otherwise it shows a mark, which must be renewed in time.
        let is_up_to_date = self.announcement.as_ref().is_some_and(|current| {
            (current.address, current.shows_key) == (address, shows_key)
                && (shows_key || current.started_at.elapsed() < MARK_LIFETIME)
        });
        if is_up_to_date {
            return;
        }
        let announcement = match shows_key {
            true => Announcement::central(address, &self.key),
            false => Announcement::known_central(address, &self.key),
        };
        let listen_for = None;
        self.announcement = match Lan::start(Some(&announcement), listen_for) {
            Ok(lan) => {
                Some(CurrentAnnouncement { _lan: lan, address, shows_key, started_at: Instant::now() })
            }
            Err(error) => {
                tracing::info!(%error, "not announced");
                None
            }
        };
    }
}

/// Listens for the local network, at the port that guests know. If that is taken, listens at another port and remembers
/// that one.
async fn listen_on_lan(folder: &Folder, ip: IpAddr, request: &LanRequest) -> io::Result<TcpListener> {
    if let Some(port) = request.port
        && let Ok(listener) = TcpListener::bind((ip, port)).await
    {
        return Ok(listener);
    }
    let listener = TcpListener::bind((ip, 0)).await?;
    let request = LanRequest { port: Some(listener.local_addr()?.port()), ..*request };
    write_lan_request(folder.path(), &request).map_err(io::Error::other)?;
    Ok(listener)
}
