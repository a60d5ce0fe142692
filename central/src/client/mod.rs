//! The client of a *central*, the server that introduces devices to each other. A [`Client`] is one connection. Many requests
//! can be under way on it at once, and the central also sends *pushes*, messages that no request has asked for.
//!
//! This file connects, and tells the state of the connection. The requests are in `account` (logging in), `directory` (addresses
//! and albums) and `mailboxes` (invitation codes); `connection` carries them. There are no certificate authorities: the caller
//! *pins* the central's key, that is, remembers it at the first connection and demands it at later ones.
//!
//! ```no_run
//! # use central::{Client, Pin}; use crdt::keys::{Certificate, KeyPair};
//! # async fn f(root: KeyPair, device: KeyPair) -> Result<(), central::ClientError> {
//! let (client, key) = Client::connect("127.0.0.1:7000", Pin::FirstUse).await?; // remember `key`
//! let mut pushes = client.pushes().expect("taken once");
//! let cert = Certificate::issue(&root, &device.public());
//! client.register("alice", "a password", &cert, &device).await?;
//! client.announce(&["127.0.0.1:7001".to_owned()]).await?;
//! while let Some(push) = pushes.recv().await { println!("{push:?}"); }
//! # Ok(()) }
//! ```
//! A client does not reconnect: when [`Client::closed`] resolves, connect again and [`Client::resume`].

mod account;
mod connection;
mod directory;
mod mailboxes;
mod member_ops;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::{fmt, io};

use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use self::connection::{Inner, keep_alive};
use crate::limits::{CLIENT_CONNECT_DEADLINE, INTEGER_MAX};
use crate::proto::{Ask, Code, Failure, HelloOk, Push, VERSION};

/// What the servers that keep no ops about members call themselves in their answer to `hello`.
const TOO_OLD_SERVERS: [&str; 3] =
    ["calotype-central 0.1.0", "calotype-central 0.1.1", "calotype-central 0.1.2"];
use crate::requests::wall_clock_ms;

pub use self::directory::Listing;
pub use crate::tls::{Fingerprint, Pin};

/// A connection to a central. Clones share it, and it is closed with the last clone.
#[derive(Clone)]
pub struct Client(Arc<Inner>);

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").field("address", &self.0.address).finish_non_exhaustive()
    }
}

impl Client {
    /// Connects to `HOST:PORT` and says hello. Also returns the key that the central showed.
    pub async fn connect(address: &str, pin: Pin) -> Result<(Self, Fingerprint), ClientError> {
        let protocol = |reason: String| ClientError::Protocol { address: address.to_owned(), reason };
        let (config, pinned) = crate::tls::client_config(pin).map_err(|error| protocol(error.to_string()))?;
        let opened = timeout(CLIENT_CONNECT_DEADLINE, open_tls(address, config)).await;
        // `pinned.met()` is the key that the central showed. If it is the wrong one, that explains any failure of TLS.
        let stream = match (opened, pin, pinned.met()) {
            (Ok(Ok(stream)), _, _) => stream,
            (_, Pin::Key(expected), Some(found)) if expected != found => {
                return Err(ClientError::KeyChanged { address: address.to_owned(), expected, found });
            }
            (Ok(Err(error)), _, _) => {
                let (address, reason) = (address.to_owned(), error.to_string());
                return Err(ClientError::Unreachable { address, reason });
            }
            (Err(_), _, _) => return Err(ClientError::Timeout { address: address.to_owned() }),
        };
        let key = pinned.met().ok_or_else(|| protocol("it showed no key".to_owned()))?;
        Ok((Self::start(address, stream).await?, key))
    }

    /// Starts the connection's tasks and says hello.
    async fn start<S>(address: &str, stream: S) -> Result<Self, ClientError>
    where
        S: AsyncRead + AsyncWrite + Send + 'static,
    {
        let mut inner = Inner::start(address, stream);
        let asked_at_ms = wall_clock_ms();
        let hello: HelloOk = inner.send_request(Ask::own_hello()).await?;
        inner.clock_ahead_ms = ahead_ms(hello.now_ms, asked_at_ms, wall_clock_ms());
        if hello.v != VERSION {
            return Err(inner.protocol_error(format!("version {}, not {VERSION}", hello.v)));
        }
        if TOO_OLD_SERVERS.contains(&hello.server.as_str()) {
            return Err(ClientError::TooOld { address: address.to_owned(), server: hello.server });
        }
        (inner.server, inner.relays, inner.nonce) = (hello.server, hello.relay, hello.nonce);
        let inner = Arc::new(inner);
        platform::tasks::spawn(keep_alive(Arc::downgrade(&inner)));
        Ok(Self(inner))
    }

    /// The central's program and version, for people.
    pub fn server(&self) -> &str {
        &self.0.server
    }

    /// The central's address, as given to [`Client::connect`].
    pub fn address(&self) -> &str {
        &self.0.address
    }

    /// Whether the central relays between devices that cannot reach each other.
    pub fn relays(&self) -> bool {
        self.0.relays
    }

    /// How many milliseconds the central's clock was ahead of this machine's at hello, give or take half of that round
    /// trip. `None` if the central did not say its time.
    pub fn clock_ahead_ms(&self) -> Option<i64> {
        self.0.clock_ahead_ms
    }

    /// The pushes of this connection. `None` if they were taken already. Pushes are only hints: those that do not fit
    /// into the channel are dropped, and counted by [`Client::pushes_missed`].
    pub fn pushes(&self) -> Option<mpsc::Receiver<Push>> {
        self.0.pushes.lock().take()
    }

    /// How many pushes were dropped because nobody read them.
    pub fn pushes_missed(&self) -> u64 {
        self.0.shared.pushes_missed.load(Ordering::Relaxed)
    }

    /// Resolves when the connection is lost, with the reason.
    pub async fn closed(&self) -> String {
        self.0.shared.close_reason.wait().await.clone()
    }

    /// Whether the connection is lost.
    pub fn is_closed(&self) -> bool {
        self.0.shared.close_reason.initialized()
    }
}

/// What can go wrong when talking to a central. Each variant calls for another reaction.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    /// Nobody answers, or the connection was lost: try again later.
    #[error("the central at {address} cannot be reached: {reason}")]
    Unreachable {
        /// As given to `connect`.
        address: String,
        /// Why.
        reason: String,
    },
    /// No answer in time: try again later.
    #[error("the central at {address} did not answer in time")]
    Timeout {
        /// As given to `connect`.
        address: String,
    },
    /// The central has another key than the pinned one: a person must decide.
    #[error("the central at {address} has another key than before")]
    KeyChanged {
        /// As given to `connect`.
        address: String,
        /// The pinned key.
        expected: Fingerprint,
        /// The key it showed.
        found: Fingerprint,
    },
    /// The central does not pass removals and invitations on: whoever runs it must upgrade it.
    #[error(
        "the central at {address} runs {server}, which is too old; upgrade the central server to 0.1.3 or newer"
    )]
    TooOld {
        /// As given to `connect`.
        address: String,
        /// Its program and version.
        server: String,
    },
    /// The central refused the request. The failure has a hint for the person who asked.
    #[error(transparent)]
    Refused(#[from] Failure),
    /// The central speaks another protocol, or has a bug.
    #[error("the central at {address} broke the protocol: {reason}")]
    Protocol {
        /// As given to `connect`.
        address: String,
        /// What it did wrong.
        reason: String,
    },
}

impl ClientError {
    /// The refusal's code, if this is one.
    pub fn code(&self) -> Option<Code> {
        match self {
            Self::Refused(failure) => Some(failure.code),
            _ => None,
        }
    }
}

async fn open_tls(address: &str, config: rustls::ClientConfig) -> io::Result<TlsStream<TcpStream>> {
    let tcp = TcpStream::connect(address).await?;
    tcp.set_nodelay(true)?;
    // The key is the identity, so no name is checked. rustls wants one anyway; it is never sent (no SNI).
    let name = ServerName::try_from("central.invalid").map_err(io::Error::other)?;
    TlsConnector::from(Arc::new(config)).connect(name, tcp).await
}

/// How many milliseconds another clock is ahead. It showed `their_ms` at a time between `asked_at_ms` and
/// `answered_at_ms` on our clock.
fn ahead_ms(their_ms: Option<u64>, asked_at_ms: Option<u64>, answered_at_ms: Option<u64>) -> Option<i64> {
    let signed = |clock_ms: Option<u64>| i64::try_from(clock_ms.filter(|ms| *ms <= INTEGER_MAX)?).ok();
    let our_ms = (signed(asked_at_ms)? + signed(answered_at_ms)?) / 2;
    Some(signed(their_ms)? - our_ms)
}

/// Brings a name into normal form (NFC), or says why it is not a valid name.
fn normal_user_name(name: &str) -> Result<String, Failure> {
    crdt::name::user_name(name)
        .map_err(|error| Failure::new(Code::Usage, error.to_string(), "choose another name"))
}

#[cfg(test)]
mod tests;
