//! The table of all peers that this device has to do with. It is behind one lock, and tasks can wait for its next change
//! ([`Peers::changes`]). This file has the table itself; three files have the methods for its parts:
//!
//! - `links`: the live links (authenticated connections), at most one for each peer.
//! - `dials`: the peers to which we want a link, and their addresses.
//! - `bans`: the peers that we refuse.

mod bans;
mod dials;
mod links;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crdt::id::PublicKey;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use self::dials::DialState;
use self::links::EndingLink;
use crate::transport::Meter;

pub(crate) use dials::DialAdvice;
pub(crate) use links::{LinkDetails, LinkHandle, Registration};

/// The table of all peers that this device has to do with.
#[derive(Clone)]
pub(crate) struct Peers(Arc<PeersInner>);

struct PeersInner {
    own_key: PublicKey,
    table: Mutex<Table>,
    /// Counts the changes of `table`, to wake the tasks that wait for one.
    changes: watch::Sender<u64>,
    next_number: AtomicU64,
}

#[derive(Default)]
struct Table {
    links: BTreeMap<PublicKey, LinkHandle>,
    /// Links that are gone from `links`, but whose `LinkDown` has not been sent yet.
    ending_links: BTreeMap<PublicKey, EndingLink>,
    /// The byte counters of all links that are not dropped yet, by the link's id.
    meters: BTreeMap<u64, Arc<Meter>>,
    /// The sums of the meters of all links that are dropped.
    ended_bytes_in: u64,
    ended_bytes_out: u64,
    blocked: BTreeSet<PublicKey>,
    /// Whether all other peers are treated as blocked too.
    blocks_all: bool,
    /// When links were cut because the peer broke a rule, the oldest first.
    strikes: BTreeMap<PublicKey, VecDeque<Instant>>,
    /// Until when each banned peer is refused.
    banned: BTreeMap<PublicKey, Instant>,
    dials: BTreeMap<PublicKey, DialState>,
    /// While there are as many links as allowed: from when on the oldest may make room for another.
    next_turn: Option<Instant>,
    /// When [`crate::Net::redial_now`] last had an effect.
    last_redial: Option<Instant>,
}

impl Peers {
    pub(crate) fn new(own_key: PublicKey) -> Self {
        Self(Arc::new(PeersInner {
            own_key,
            table: Mutex::default(),
            changes: watch::Sender::new(0),
            next_number: AtomicU64::new(1),
        }))
    }

    /// Changes the table, and wakes all tasks that wait for a change.
    fn change_table<R>(&self, change: impl FnOnce(&mut Table) -> R) -> R {
        let result = change(&mut self.0.table.lock());
        self.0.changes.send_modify(|count| *count = count.wrapping_add(1));
        result
    }

    fn read_table<R>(&self, read: impl FnOnce(&Table) -> R) -> R {
        read(&self.0.table.lock())
    }

    /// Changes with every change of links, blocks and dials.
    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.0.changes.subscribe()
    }

    /// A number never given before since the start. It serves as the id of a link, and wherever else a fresh number is needed.
    pub(crate) fn new_number(&self) -> u64 {
        self.0.next_number.fetch_add(1, Ordering::Relaxed)
    }
}

impl Table {
    fn close_link(&self, peer: &PublicKey, reason: &str) {
        if let Some(link) = self.links.get(peer) {
            link.close(reason);
        }
    }
}

/// Why a link is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Refusal {
    #[error("blocked")]
    Blocked,
    #[error("banned for an hour")]
    Banned,
    #[error("too many links")]
    Full,
    #[error("already linked")]
    Duplicate,
    #[error("that is me")]
    Myself,
}

impl Refusal {
    /// The name under which [`crate::Net::counters`] counts this refusal.
    pub(crate) fn kind(self) -> &'static str {
        match self {
            Refusal::Blocked => "blocked",
            Refusal::Banned => "banned_link",
            Refusal::Full => "links_full",
            Refusal::Duplicate => "duplicate",
            Refusal::Myself => "myself",
        }
    }
}

#[cfg(test)]
mod tests;
