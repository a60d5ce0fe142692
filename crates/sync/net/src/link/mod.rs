//! A *link* is an authenticated connection to one peer. It carries many streams, and the first byte of each says what it is for.
//!
//! 1. `handshake`: the two sides prove their keys, and introduce themselves by a *hello* ([`greet_peer`], [`answer_peer`]).
//! 2. `run`: [`run_link`] runs everything that goes over the link until one part of it ends. `streams` has the parts for gossip
//!    and requests.
//!
//! This file has the kinds of streams, and [`EstablishedLink`], which the first step hands to the second.

mod farewell;
mod handshake;
mod run;
mod streams;

use crdt::keys::Certificate;

use crate::peers::Registration;
use crate::relay::Route;
use crate::transport::{Link, Stream};

pub(crate) use handshake::{HelloError, answer_peer, greet_peer};
pub(crate) use run::run_link;

/// First byte of the control stream: hello, heartbeats, goodbye.
pub(crate) const STREAM_CONTROL: u8 = 0;
/// First byte of a gossip stream: the side that opens it subscribes to albums, and the other side sends their messages.
pub(crate) const STREAM_GOSSIP: u8 = 1;
/// First byte of a stream for one request and its answer.
pub(crate) const STREAM_REQUEST: u8 = 2;

/// A link after the exchange of hellos, not yet running.
pub(crate) struct EstablishedLink {
    link: Link,
    /// The control stream.
    control: Stream,
    peer: AcceptedPeer,
    /// The addresses of the connection, and whether a relay is in between.
    route: Route,
    /// Whether we dialled.
    dialled: bool,
}

/// A peer whose hello was accepted.
struct AcceptedPeer {
    certificate: Certificate,
    /// What the peer's program passed as [`crate::Config::hello`].
    extra: Vec<u8>,
    /// To how many albums each side may subscribe.
    topics_max: usize,
    /// Keeps the link in the table of live links.
    registration: Registration,
}
