//! How peers reach each other: ZeroMQ PUB/SUB on local sockets behind an authenticating guard.
//!
//! Nothing else in the program touches sockets between peers. This crate has two parts. The *bus* is one publishing and
//! one subscribing ZeroMQ socket (PUB and SUB), which only this process can reach. The *guard* is the only network
//! listener (TCP, TLS 1.3 with raw Ed25519 keys on both sides, and yamux, which puts many streams on one connection). It
//! proves device keys, asks the [`Policy`], and then carries two kinds of conversation over each *link*, as such a
//! connection to a peer is called:
//!
//! - **gossip**: [`Net::subscribe`] and [`Net::publish`]; arrives as [`Event::Gossip`]. Messages are lost when a link
//!   ends. So gossip is only a hint. The caller must fetch what was lost by comparing its state with the peer's
//!   (*anti-entropy*), from [`Event::LinkUp`] on.
//! - **requests**: [`Net::request`]; arrives as [`Event::Request`]. Bytes in, any number of frames of bytes
//!   out, with flow control. Blobs travel this way too.
//!
//! ```no_run
//! # use std::sync::Arc;
//! # async fn example(config: net::Config, policy: Arc<dyn net::Policy>, peer: crdt::id::PublicKey,
//! #     address: std::net::SocketAddr, album: crdt::id::AlbumId) -> Result<(), Box<dyn std::error::Error>> {
//! let (sender, mut events) = tokio::sync::mpsc::channel(256);
//! let net = net::Net::start(config, policy, sender).await?;
//! net.subscribe(album);
//! net.dial(peer, vec![address]);
//! while let Some(event) = events.recv().await {
//!     match event {
//!         net::Event::LinkUp { peer, .. } => {
//!             let mut replies = net.request(peer, b"what have you?".to_vec()).await?;
//!             while let Some(frame) = replies.next().await {
//!                 println!("{} bytes", frame?.len());
//!             }
//!         }
//!         net::Event::Gossip { topic, from, payload } => println!("{topic} {from} {}", payload.len()),
//!         net::Event::Request { mut reply, .. } => {
//!             reply.send(b"nothing").await?;
//!             reply.finish().await?;
//!         }
//!         _ => {}
//!     }
//! }
//! # Ok(()) }
//! ```
//!
//! The task that reads the events must not wait for a peer: publish, ask and answer in other tasks. To be short, the
//! example does not.

mod api;
mod bus;
mod dial;
mod frame;
pub mod fuzzing;
mod gossip;
mod guard;
mod hello;
mod invitees;
pub mod limits;
mod link;
mod pace;
mod peers;
pub mod punch;
mod rate;
mod relay;
mod request;
mod state;
#[cfg(test)]
mod tests;
mod throttle;
mod transport;
mod ways;
mod zmtp;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;

use crdt::id::{AlbumId, PublicKey};
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

use bus::Bus;
use guard::HalfOpenConnections;
use limits::Times;
use peers::Peers;
use state::{Counters, Shared};
use transport::{TlsEndpoint, WindowBudget};

pub use crate::invitees::{GUEST_FIRST_BYTE, Guest};
pub use api::{
    Config, DialError, Event, Farewell, LinkInfo, Policy, PublishError, Replies, ReplyError, RequestError,
    Responder, StartError,
};
pub use relay::{GREETING as RELAY_GREETING, Meeting, Relays};
pub use throttle::RateLimits;
pub use ways::{Linker, ReachFuture, Way};

/// The names of the counters of refusals ([`Net::counters`]): first for connections that did not become links, then for linked
/// peers. The first refusals of each second are also sent as [`Event::Refused`], except `gossip_over` and `subscription_refused`.
pub const REFUSED_KINDS: [&str; 20] = [
    "half_open", "handshake", "hello", "certificate", "unknown_key", "blocked", "banned_link", "links_full",
    "gossip_frame", "gossip_flood", "gossip_over", "forged_from", "gossip_topic", "subscription_refused",
    "slow_peer", "stream_kind", "request_frame", "request_waited", "faulty_peer", "banned",
];

/// The counters of events in which nobody broke a rule.
pub const ORDINARY_KINDS: [&str; 9] = [
    "duplicate", "myself", "refused_by_peer", "dial_failed", "gossip_unwanted", "gossip_withheld",
    "subscriptions_over", "control_unknown", "too_old",
];

/// The handle of a running net. Clones share one net. It stops at [`Net::shutdown`], or when the last clone is dropped.
#[derive(Clone)]
pub struct Net {
    shared: Arc<Shared>,
    _stop: Arc<DropGuard>,
}

impl Net {
    /// Opens the listener and the bus. All tasks run on the caller's tokio runtime, except the PUB's: they have their
    /// own thread.
    pub async fn start(
        config: Config,
        policy: Arc<dyn Policy>,
        events: mpsc::Sender<Event>,
    ) -> Result<Net, StartError> {
        Self::start_with(config, policy, events, Times::default()).await
    }

    pub(crate) async fn start_with(
        config: Config,
        policy: Arc<dyn Policy>,
        events: mpsc::Sender<Event>,
        times: Times,
    ) -> Result<Net, StartError> {
        let own_key = config.keys.public();
        if config.certificate.device != own_key || !config.certificate.is_valid() {
            return Err(StartError::Certificate);
        }
        if config.hello.len() > limits::HELLO_EXTRA_BYTES_MAX {
            return Err(StartError::Hello { bytes: config.hello.len() });
        }
        let tls = TlsEndpoint::new(&config.keys).map_err(|error| StartError::Tls(error.to_string()))?;
        raise_file_limit();
        let listen_error = |source| StartError::Listen { address: config.listen, source };
        let listener = TcpListener::bind(config.listen).await.map_err(listen_error)?;
        let address = listener.local_addr().map_err(listen_error)?;
        let stop = CancellationToken::new();
        let topics = watch::Sender::new(Arc::new(BTreeSet::new()));
        let bus = Bus::start(
            platform::local::HAS_SOCKET_FILES.then_some(config.ipc_dir.as_path()),
            own_key,
            topics.subscribe(),
            events.clone(),
            times.pace,
            stop.clone(),
        )
        .await?;
        let shared = Arc::new(Shared {
            own_key,
            certificate: config.certificate,
            hello: config.hello,
            run_id: rand::random(),
            times,
            tls,
            window_budget: WindowBudget::new(),
            policy,
            bus,
            events,
            topics,
            rights_changes: watch::Sender::new(0),
            peers: Peers::new(own_key),
            dial_permits: Semaphore::new(limits::DIALS_AT_ONCE_MAX),
            relays: watch::Sender::new(None),
            relay_answer_permits: Arc::new(Semaphore::new(limits::RELAYED_AT_ONCE_MAX)),
            upload: Arc::default(),
            download: Arc::default(),
            counters: Counters::new(),
            stop: stop.clone(),
            tasks: TaskTracker::new(),
            half_open: HalfOpenConnections::default(),
            guests: Mutex::default(),
            ways: Mutex::default(),
            network_changes: watch::Sender::new(0),
            address: watch::Sender::new(address),
        });
        shared.tasks.spawn(guard::accept_connections(shared.clone(), listener));
        Ok(Net { shared, _stop: Arc::new(stop.drop_guard()) })
    }

    /// The address on which the guard listens; if there are several, the one added last.
    pub fn local_addr(&self) -> SocketAddr {
        *self.shared.address.borrow()
    }

    /// Listens on a further address, until the net stops. Links stay up, and peers can go on using the earlier address.
    /// Returns the address with its port, which the system chooses if `listen` has port 0.
    pub async fn add_listener(&self, listen: SocketAddr) -> Result<SocketAddr, StartError> {
        let listen_error = |source| StartError::Listen { address: listen, source };
        let listener = TcpListener::bind(listen).await.map_err(listen_error)?;
        let address = listener.local_addr().map_err(listen_error)?;
        self.shared.tasks.spawn(guard::accept_connections(self.shared.clone(), listener));
        self.shared.address.send_replace(address);
        Ok(address)
    }

    /// Keeps a link to this peer. Whenever there is none, this dials the addresses in turn, again and again, with a
    /// wait that grows from about 1 s to 60 s. Fresh addresses replace the old ones and are tried at once; the same ones
    /// again change nothing. The first [`limits::ADDRESSES_MAX`] addresses are kept, for at most `limits::DIALS_MAX`
    /// peers: for one peer more the call does nothing.
    pub fn dial(&self, peer: PublicKey, addresses: Vec<SocketAddr>) {
        if let Some(cancel) = self.shared.peers.add_dial(peer, addresses) {
            self.shared.tasks.spawn(dial::keep_link(self.shared.clone(), peer, cancel));
        }
    }

    /// Dials one address of a peer now, whatever was tried before, with the deadline of a handshake. `Ok` means that
    /// there is a link. A peer that is linked already is not dialled.
    ///
    /// With our own key and one of our own addresses, this checks only that our guard answers there and proves the key.
    pub async fn try_once(&self, peer: PublicKey, address: SocketAddr) -> Result<(), DialError> {
        if peer == self.shared.own_key {
            return dial::check_own_guard(&self.shared, address).await;
        }
        if self.shared.peers.link(&peer).is_some() {
            return Ok(());
        }
        if let Some(refusal) = self.shared.peers.refusal(&peer) {
            return Err(DialError::Unwanted(refusal.kind()));
        }
        dial::dial_address(&self.shared, peer, address).await
    }

    /// Asks all linked peers that may read this album for its gossip, now and later. On a live link the first
    /// messages after this call may be missed (about a round trip): start anti-entropy afterwards.
    pub fn subscribe(&self, topic: AlbumId) {
        if self.shared.topics.send_if_modified(|topics| Arc::make_mut(topics).insert(topic)) {
            self.recheck();
        }
    }

    /// Ends a [`Net::subscribe`]. Messages that have not yet become an [`Event::Gossip`] are dropped.
    pub fn unsubscribe(&self, topic: AlbumId) {
        if self.shared.topics.send_if_modified(|topics| Arc::make_mut(topics).remove(&topic)) {
            self.recheck();
        }
    }

    /// Membership changed: asks the [`Policy`] again about every link and subscription.
    pub fn recheck(&self) {
        self.shared.rights_changes.send_modify(|count| *count = count.wrapping_add(1));
    }

    /// Publishes to all linked peers that want this topic and may read it. Waits while `limits::PUBLISH_QUEUE_MAX`
    /// messages or `limits::PUBLISH_QUEUE_BYTES_MAX` bytes are queued, as they may be behind a slow link. `Ok` only means
    /// that the message is queued. Do not call this in the task that reads the events: two peers that do so could wait for
    /// each other.
    pub async fn publish(&self, topic: AlbumId, payload: Vec<u8>) -> Result<(), PublishError> {
        if self.shared.stop.is_cancelled() {
            return Err(PublishError::Closed);
        }
        self.shared.bus.publish(topic, payload).await
    }

    /// Asks a linked peer. At most [`limits::REQUESTS_AT_ONCE_MAX`] per peer are open at once; others wait here
    /// until an earlier one's [`Replies`] has ended or is dropped.
    pub async fn request(&self, peer: PublicKey, body: Vec<u8>) -> Result<Replies, RequestError> {
        let link = self.shared.peers.link(&peer).ok_or(RequestError::NotLinked)?;
        request::send_request(link, &body, self.shared.times.progress, self.shared.download.clone()).await
    }

    /// The live links, by peer key. A link is listed from hello on, a moment before its [`Event::LinkUp`].
    pub fn links(&self) -> Vec<LinkInfo> {
        self.shared.peers.link_infos()
    }

    /// Ends the link of a peer whose requests or gossip break the caller's rules. This counts like a broken frame:
    /// after `limits::STRIKES_MAX` such cuts the peer is banned for `limits::BAN`.
    pub fn cut(&self, peer: PublicKey, detail: &str) {
        self.shared.report_rule_break(peer, "faulty_peer", detail);
        self.shared.peers.close_link(&peer, detail);
    }

    /// The counters since the start, by name: [`REFUSED_KINDS`] and [`ORDINARY_KINDS`], without those that are 0.
    pub fn counters(&self) -> BTreeMap<&'static str, u64> {
        self.shared.counters.all()
    }

    /// Says goodbye on all links and stops; waits until everything has stopped (about a second at most).
    /// No event is sent afterwards. The links that this ends have no [`Event::LinkDown`].
    pub async fn shutdown(self) {
        self.shared.stop.cancel();
        // Whoever accepts guests may hold a `Linker`, and with it this sender: they would wait for ever.
        self.shared.guests.lock().take();
        self.shared.tasks.close();
        self.shared.tasks.wait().await;
        self.shared.bus.wait_until_stopped().await;
    }
}

/// Raises the soft limit of open files. A link needs seven file descriptors, so a few hundred links need more than many
/// systems allow by default.
fn raise_file_limit() {
    if let Err(error) = platform::process::allow_open_files(limits::FILES_WANTED) {
        tracing::debug!(%error, "file descriptors");
    }
}
