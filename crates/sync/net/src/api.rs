//! The types between this crate and its *caller*, the program that uses it: configuration, policy, events, errors.
//!
//! The caller starts a [`crate::Net`] with a [`Config`] and a [`Policy`], and then reads [`Event`]s. They tell of *links*:
//! authenticated connections to peers, which begin with a *hello* of each side. A link carries requests, and *gossip*: messages
//! about an album for all peers that have subscribed to it.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::pin::Pin;
use std::time::SystemTime;

use crdt::id::{AlbumId, PublicKey};
use crdt::keys::{Certificate, KeyPair};

use crate::limits;
pub use crate::request::{Replies, Responder};

/// What a [`crate::Net`] needs to start.
pub struct Config {
    /// The address on which to listen for peers. With port 0 the system chooses one, see [`crate::Net::local_addr`].
    pub listen: SocketAddr,
    /// Folder for the two Unix sockets of ZeroMQ. It is created with mode 0700 if it is missing, and refused if it belongs to
    /// another user or if others may use it. Left-over sockets in it are removed, so only one process at a time may use it: the
    /// caller holds the lock of the home folder. It is not used on Windows.
    pub ipc_dir: PathBuf,
    /// The device's key pair: the identity of our end of every link.
    pub keys: KeyPair,
    /// The certificate in which the user's root key vouches for the device; sent in hello.
    pub certificate: Certificate,
    /// Any bytes of the caller for the peer, at most [`limits::HELLO_EXTRA_BYTES_MAX`]. The peer gets them in its
    /// [`Event::LinkUp`].
    pub hello: Vec<u8>,
}

/// Decides which devices may have a link, and what they may read. The links ask for each gossip message, so answers must come
/// from memory. When an answer has changed, call [`crate::Net::recheck`].
pub trait Policy: Send + Sync + 'static {
    /// Whether a device with this certificate, already found valid, may have a link. Asked right after its
    /// hello and at every recheck; `false` closes the link with a goodbye.
    fn may_link(&self, device: &PublicKey, certificate: &Certificate) -> bool;

    /// Why the program of a device that may have a link is too old for one, judged by its [`Config::hello`]. The device gets
    /// that reason in a goodbye. `None` accepts it.
    fn refuse_program(&self, _certificate: &Certificate, _hello: &[u8]) -> Option<String> {
        None
    }

    /// Whether gossip about this album may pass between us and that device, in either direction.
    fn may_read(&self, device: &PublicKey, topic: &AlbumId) -> bool;

    /// What to tell a device for which [`Policy::may_link`] has just said no: at most [`limits::REQUEST_FRAME_BYTES_MAX`] bytes.
    /// Its policy gets them in [`Policy::take_farewell`].
    fn farewell(&self, _certificate: &Certificate) -> Farewell {
        Box::pin(std::future::ready(None))
    }

    /// Takes what a peer has said when it refused this device. The peer has proved its key, and nothing else is checked.
    fn take_farewell(&self, _peer: PublicKey, _farewell: Vec<u8>) {}
}

/// The result of [`Policy::farewell`]. `None` says nothing.
pub type Farewell = Pin<Box<dyn Future<Output = Option<Vec<u8>>> + Send>>;

/// What happened. The caller chooses the length of the channel. While it is full, gossip and requests wait, and so do the peers
/// that send them; heartbeats go on.
#[derive(Debug)]
pub enum Event {
    /// A link is up: both sides have said hello, and our subscriptions are active at the peer. From now on, everything that
    /// the peer publishes for them arrives, as long as the link lasts. Per peer, `LinkUp` and `LinkDown` alternate. No
    /// [`Event::Request`] of a link comes before its `LinkUp`.
    LinkUp {
        /// The device at the other end, proved by TLS.
        peer: PublicKey,
        /// Its certificate, found valid and for that device.
        certificate: Certificate,
        /// Its address; the port is its listening port only when we dialled.
        address: SocketAddr,
        /// Whether we dialled.
        dialled: bool,
        /// The peer's [`Config::hello`].
        hello: Vec<u8>,
    },
    /// A link that was up is gone. Its open requests end with an error.
    LinkDown {
        /// The device at the other end.
        peer: PublicKey,
        /// Why, for people and logs.
        reason: String,
    },
    /// Something was refused; counted by kind in [`crate::Net::counters`]. At most
    /// `limits::REFUSED_EVENTS_PER_S` such events a second are sent, the rest is only counted.
    Refused {
        /// The counter's name, see [`crate::Net::counters`].
        kind: &'static str,
        /// The device, once known.
        peer: Option<PublicKey>,
        /// Details, for people and logs.
        detail: String,
    },
    /// A gossip message from a linked peer, about a topic we subscribe to and the policy allows.
    Gossip {
        /// The album.
        topic: AlbumId,
        /// The publishing device: always the peer of the link it came on.
        from: PublicKey,
        /// At most `limits::GOSSIP_PAYLOAD_BYTES_MAX` bytes.
        payload: Vec<u8>,
    },
    /// A peer asks something.
    Request {
        /// Who asks.
        peer: PublicKey,
        /// The request frame, at most [`limits::REQUEST_FRAME_BYTES_MAX`] bytes.
        body: Vec<u8>,
        /// Where the answer goes; dropping it unfinished tells the asker that it failed.
        reply: Responder,
    },
}

/// One live link, as [`crate::Net::links`] lists it.
#[derive(Debug, Clone)]
pub struct LinkInfo {
    /// The device at the other end.
    pub peer: PublicKey,
    /// Its address; the port is its listening port only when we dialled.
    pub address: SocketAddr,
    /// Whether we dialled.
    pub dialled: bool,
    /// Whether a relay is in between; the address is the relay's then.
    pub relayed: bool,
    /// When hello was exchanged.
    pub since: SystemTime,
    /// Bytes received inside TLS.
    pub bytes_in: u64,
    /// Bytes sent inside TLS.
    pub bytes_out: u64,
}

/// Why a [`crate::Net`] did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The system did not let us listen there.
    #[error("cannot listen on {address}: {source}")]
    Listen {
        /// The address asked for.
        address: SocketAddr,
        /// The system's error.
        source: std::io::Error,
    },
    /// The folder for ipc sockets cannot be used.
    #[error("cannot use {} for local sockets: {why}", path.display())]
    Folder {
        /// The folder.
        path: PathBuf,
        /// Why.
        why: String,
    },
    /// ZeroMQ refused a socket.
    #[error("cannot start the bus: {0}")]
    Bus(String),
    /// The certificate is not one for our device key.
    #[error("the certificate is not one for this device's key")]
    Certificate,
    /// The hello is too long.
    #[error("hello of {bytes} bytes, at most {} allowed", limits::HELLO_EXTRA_BYTES_MAX)]
    Hello {
        /// Its length.
        bytes: usize,
    },
    /// The TLS library refused our key.
    #[error("cannot set up tls: {0}")]
    Tls(String),
}

/// Why an address did not lead to a link. Each variant needs another remedy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DialError {
    /// A machine answers there, and nothing listens on that port.
    #[error("connection refused")]
    Refused,
    /// Nothing came back: the machine is off or elsewhere, or a firewall drops what is sent there.
    #[error("no answer")]
    Silent,
    /// The system has no route to the address, or no relay leads to the peer.
    #[error("no way there: {0}")]
    NoWay(String),
    /// Something listens there that did not prove the peer's key.
    #[error("somebody else answers: {0}")]
    Another(String),
    /// Something accepts the connection there, but does not finish the handshake.
    #[error("it answers and then hangs")]
    Stuck,
    /// The peer is there, but it refuses the link, or its hello cannot be used. The text is its reason, safe to show in a log;
    /// empty if it gave none.
    #[error("the peer does not want the link: {0}")]
    Unwelcome(String),
    /// The peer is there, and we refuse the link: one of [`crate::REFUSED_KINDS`] or [`crate::ORDINARY_KINDS`].
    #[error("not wanted here: {0}")]
    Unwanted(&'static str),
}

/// Why a message was not published.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PublishError {
    /// The payload is too long.
    #[error("payload of {bytes} bytes, at most {} allowed", limits::GOSSIP_PAYLOAD_BYTES_MAX)]
    TooLong {
        /// Its length.
        bytes: usize,
    },
    /// The net is shutting down.
    #[error("the net is shut down")]
    Closed,
}

/// Why a request failed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// There is no link to that peer.
    #[error("no link to this peer")]
    NotLinked,
    /// The request is too long.
    #[error("request of {bytes} bytes, at most {} allowed", limits::REQUEST_FRAME_BYTES_MAX)]
    TooLong {
        /// Its length.
        bytes: usize,
    },
    /// The peer ended the exchange before its end mark, or the link was lost.
    #[error("the answer broke off")]
    BrokenOff,
    /// Nothing moved for 30 s.
    #[error("no progress")]
    Stalled,
    /// The peer announced a frame longer than allowed.
    #[error("the peer sent a frame of {bytes} bytes, at most {} allowed", limits::REQUEST_FRAME_BYTES_MAX)]
    Oversized {
        /// The length it announced.
        bytes: u32,
    },
}

/// Why a reply could not be sent.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReplyError {
    /// The frame is too long.
    #[error("reply of {bytes} bytes, at most {} allowed", limits::REQUEST_FRAME_BYTES_MAX)]
    TooLong {
        /// Its length.
        bytes: usize,
    },
    /// The asker is gone.
    #[error("the asker is gone")]
    Gone,
    /// The asker read nothing for 30 s.
    #[error("no progress")]
    Stalled,
}
