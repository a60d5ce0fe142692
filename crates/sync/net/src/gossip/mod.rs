//! Gossip over a link (a connection to one peer): messages about albums, sent by ZeroMQ. Each process has one publishing socket
//! (PUB) and one subscribing socket (SUB). A peer never talks to them directly. Each link runs two loops that stand in between
//! and filter the bytes, each on a stream of its own:
//!
//! ```text
//! our PUB --> serve  --> the peer's follow --> the peer's SUB
//! our SUB <-- follow <-- the peer's serve  <-- the peer's PUB
//! ```
//!
//! This file has what both loops share: [`GossipEnd`], the reason why a loop ends, and the helpers that turn a failed read or
//! write into one. `subscriptions` decides what a peer may hear, and `outbox` buffers the bytes.

mod follow;
mod outbox;
mod serve;
mod subscriptions;

use std::io;

use crate::zmtp::Violation;

pub(crate) use follow::follow;
pub(crate) use serve::serve;

/// Bytes read at once from either side.
const READ_BUFFER_BYTES: usize = 16 * 1024;

/// Why gossip, and with it the link, ended.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GossipEnd {
    #[error("{0}")]
    Violation(#[from] Violation),
    #[error("more than {0} subscriptions")]
    Subscriptions(usize),
    #[error("too many subscriptions a second")]
    SubscriptionFlood,
    #[error("too many messages a second")]
    Flood,
    #[error("more than {0} bytes were waiting for it")]
    Slow(usize),
    #[error("it read nothing for too long")]
    Stalled,
    #[error("the peer ended its gossip")]
    Peer,
    #[error("the local bus: {0}")]
    Local(String),
}

impl GossipEnd {
    /// If the peer broke a rule, the name of the counter for that ([`crate::Net::counters`]).
    pub(crate) fn cut_kind(&self) -> Option<&'static str> {
        match self {
            GossipEnd::Violation(Violation::Forged) => Some("forged_from"),
            GossipEnd::Flood => Some("gossip_flood"),
            GossipEnd::Violation(_) | GossipEnd::Subscriptions(_) | GossipEnd::SubscriptionFlood => {
                Some("gossip_frame")
            }
            GossipEnd::Slow(_) | GossipEnd::Stalled | GossipEnd::Peer | GossipEnd::Local(_) => None,
        }
    }
}

fn local_error(error: impl std::fmt::Display) -> GossipEnd {
    GossipEnd::Local(error.to_string())
}

/// The number of bytes that were read from a local socket or written to it. If there were none, the socket is closed, which is
/// the error `closed`.
fn bytes_by_socket(result: io::Result<usize>, closed: &str) -> Result<usize, GossipEnd> {
    match result.map_err(local_error)? {
        0 => Err(local_error(closed)),
        n => Ok(n),
    }
}

/// The number of bytes that were read from the peer or written to it. If there were none, the peer has ended its stream.
fn bytes_by_peer(result: io::Result<usize>) -> Result<usize, GossipEnd> {
    result.ok().filter(|n| *n > 0).ok_or(GossipEnd::Peer)
}
