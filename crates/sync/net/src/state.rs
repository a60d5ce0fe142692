//! What all tasks of this crate share. [`crate::Net::start`] makes one [`Shared`], and each task holds it in an `Arc`. It also
//! has the methods by which tasks tell the *caller*, the program that uses this crate, what happened: by events and by counters.
//!
//! A *link* is an authenticated connection to a peer.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;

use crdt::id::{AlbumId, PublicKey};
use crdt::keys::Certificate;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::bus::Bus;
use crate::guard::HalfOpenConnections;
use crate::invitees::Guest;
use crate::limits::{self, Times};
use crate::peers::Peers;
use crate::rate::Bucket;
use crate::relay::Relays;
use crate::throttle::Throttle;
use crate::transport::{TlsEndpoint, WindowBudget};
use crate::ways::Way;
use crate::{Event, ORDINARY_KINDS, Policy, REFUSED_KINDS};

/// Everything a task may need.
pub(crate) struct Shared {
    pub(crate) own_key: PublicKey,
    pub(crate) certificate: Certificate,
    /// The caller's bytes for each peer ([`crate::Config::hello`]).
    pub(crate) hello: Vec<u8>,
    /// Random per start, see [`crate::hello::Hello::run_id`].
    pub(crate) run_id: u32,
    pub(crate) times: Times,
    pub(crate) tls: TlsEndpoint,
    /// Limits the memory for unread bytes of all links together.
    pub(crate) window_budget: WindowBudget,
    pub(crate) policy: Arc<dyn Policy>,
    /// The two local ZeroMQ sockets, through which gossip goes.
    pub(crate) bus: Bus,
    pub(crate) events: mpsc::Sender<Event>,
    /// The albums whose gossip this side wants.
    pub(crate) topics: watch::Sender<Arc<BTreeSet<AlbumId>>>,
    /// Changes when our topics or the policy's answers may have changed.
    pub(crate) rights_changes: watch::Sender<u64>,
    /// The live links, who is blocked or banned, and whom we dial.
    pub(crate) peers: Peers,
    /// Permits for dialling ([`limits::DIALS_AT_ONCE_MAX`]).
    pub(crate) dial_permits: Semaphore,
    /// Calls peers to a relay, a server that joins two connections. Set again when other peers can be reached that way.
    pub(crate) relays: watch::Sender<Option<Arc<dyn Relays>>>,
    /// Permits for answering calls to relays ([`limits::RELAYED_AT_ONCE_MAX`]).
    pub(crate) relay_answer_permits: Arc<Semaphore>,
    pub(crate) upload: Arc<Throttle>,
    pub(crate) download: Arc<Throttle>,
    pub(crate) counters: Counters,
    pub(crate) stop: CancellationToken,
    pub(crate) tasks: TaskTracker,
    /// Accepted connections that have not become links yet, on all of our addresses.
    pub(crate) half_open: HalfOpenConnections,
    /// Where the connections of people with an invitation code go, if the caller accepts them.
    pub(crate) guests: Mutex<Option<mpsc::Sender<Guest>>>,
    /// Ways to reach peers besides their addresses.
    pub(crate) ways: Mutex<Vec<Arc<dyn Way>>>,
    /// Changes when this machine comes into another network.
    pub(crate) network_changes: watch::Sender<u64>,
    /// The address on which we listen for peers; the last one, if there are several.
    pub(crate) address: watch::Sender<SocketAddr>,
}

impl Shared {
    /// Sends an event, unless we stop first. From then on none is sent, even if there is room. Otherwise the end of a link
    /// could be reported when the caller's next net has a link with the same peer.
    pub(crate) async fn send_event(&self, event: Event) {
        tokio::select! {
            biased;
            () = self.stop.cancelled() => {}
            _ = self.events.send(event) => {}
        }
    }

    /// Counts a refusal, and sends an event if the limit per second and the channel allow one.
    pub(crate) fn report_refusal(
        &self,
        kind: &'static str,
        peer: Option<PublicKey>,
        detail: impl Into<String>,
    ) {
        // Members go on dialling a peer that has gone offline, and that is no fault of theirs.
        if kind == "blocked" && self.peers.blocks_all() {
            return;
        }

        let detail = detail.into();
        debug_assert!(REFUSED_KINDS.contains(&kind) || ORDINARY_KINDS.contains(&kind), "{kind}");
        tracing::debug!(kind, ?peer, detail, "refused");
        self.counters.add(kind);
        if self.counters.may_send_event() && !self.stop.is_cancelled() {
            let _ = self.events.try_send(Event::Refused { kind, peer, detail });
        }
    }

    /// Reports a link that we end because the peer broke a rule. After [`limits::STRIKES_MAX`] of these it is banned.
    pub(crate) fn report_rule_break(&self, peer: PublicKey, kind: &'static str, detail: impl Into<String>) {
        self.report_refusal(kind, Some(peer), detail);
        if self.peers.add_strike(peer) {
            self.report_refusal(
                "banned",
                Some(peer),
                format!("{} cuts; away for an hour", limits::STRIKES_MAX),
            );
        }
    }
}

/// Counters by name, and the limit on how many of the counted events are also sent to the caller.
pub(crate) struct Counters {
    counts: Mutex<BTreeMap<&'static str, u64>>,
    event_rate: Mutex<Bucket>,
}

impl Counters {
    pub(crate) fn new() -> Self {
        let event_rate = Bucket::new(limits::REFUSED_EVENTS_PER_S, limits::REFUSED_EVENTS_PER_S);
        Self { counts: Mutex::default(), event_rate: Mutex::new(event_rate) }
    }

    pub(crate) fn add(&self, kind: &'static str) {
        *self.counts.lock().entry(kind).or_default() += 1;
    }

    /// Whether one more event may be sent in this second.
    fn may_send_event(&self) -> bool {
        self.event_rate.lock().take()
    }

    pub(crate) fn all(&self) -> BTreeMap<&'static str, u64> {
        self.counts.lock().clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn refusals_are_all_counted_and_a_few_told() {
        let counters = Counters::new();
        let is_sent = |_: &u32| {
            counters.add("x");
            counters.may_send_event()
        };
        assert_eq!((0..100).filter(is_sent).count(), limits::REFUSED_EVENTS_PER_S as usize);
        assert_eq!(counters.all()["x"], 100);
    }
}
