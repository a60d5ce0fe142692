//! What the tasks of this crate share: the live links, who is blocked or banned, whom we dial, and counters.
//!
//! A peer's link has one owner, the task that runs it; its [`Registration`] keeps it in the table of [`Peers`]. All others
//! have a [`LinkHandle`].

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use crdt::id::{AlbumId, PublicKey};
use crdt::keys::Certificate;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::bus::Bus;
use crate::guard::HalfOpenConnections;
use crate::guests::Guest;
use crate::limits::{self, Times};
use crate::rate::Bucket;
use crate::relay::{Relays, Route};
use crate::transport::{Meter, Opener, TlsEndpoint, WindowBudget};
use crate::ways::Way;
use crate::{Event, LinkInfo, Net, ORDINARY_KINDS, Policy, REFUSED_KINDS};

/// Everything a task may need.
pub(crate) struct Shared {
    pub(crate) own_key: PublicKey,
    pub(crate) certificate: Certificate,
    pub(crate) hello: Vec<u8>,
    /// Random per start, see [`crate::hello::Hello::run_id`].
    pub(crate) run_id: u32,
    pub(crate) times: Times,
    pub(crate) tls: TlsEndpoint,
    pub(crate) window_budget: WindowBudget,
    pub(crate) policy: Arc<dyn Policy>,
    pub(crate) bus: Bus,
    pub(crate) events: mpsc::Sender<Event>,
    /// The albums whose gossip this side wants.
    pub(crate) topics: watch::Sender<Arc<BTreeSet<AlbumId>>>,
    /// Changes when our topics or the policy's answers may have changed.
    pub(crate) rights_changes: watch::Sender<u64>,
    pub(crate) peers: Peers,
    /// Permits for dialling ([`limits::DIALS_AT_ONCE_MAX`]).
    pub(crate) dial_permits: Semaphore,
    /// Calls peers to relays; set again when other peers can be reached through them.
    pub(crate) relays: watch::Sender<Option<Arc<dyn Relays>>>,
    /// Permits for answering calls to relays ([`limits::RELAYED_AT_ONCE_MAX`]).
    pub(crate) relay_answer_permits: Arc<Semaphore>,
    pub(crate) counters: Counters,
    pub(crate) stop: CancellationToken,
    pub(crate) tasks: TaskTracker,
    /// Connections before the end of hello, on all of our addresses.
    pub(crate) half_open: HalfOpenConnections,
    /// Where guests go, if the caller accepts them.
    pub(crate) guests: Mutex<Option<mpsc::Sender<Guest>>>,
    /// Ways to reach peers besides their addresses.
    pub(crate) ways: Mutex<Vec<Arc<dyn Way>>>,
    /// Changes when this machine comes into another network.
    pub(crate) network_changes: watch::Sender<u64>,
    /// The address on which the guard listens; the last one, if there are several.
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
        *lock(&self.counts).entry(kind).or_default() += 1;
    }

    /// Whether one more event may be sent in this second.
    fn may_send_event(&self) -> bool {
        lock(&self.event_rate).take()
    }

    pub(crate) fn all(&self) -> BTreeMap<&'static str, u64> {
        lock(&self.counts).clone()
    }
}

/// Locks a mutex, even a poisoned one: its data is still valid, as no code of ours can panic half-way through a change.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A live link as all but its own task see it.
#[derive(Clone)]
pub(crate) struct LinkHandle {
    id: u64,
    details: LinkDetails,
    since: SystemTime,
    /// Asks the link's task to close it, for this reason.
    close_reason: Arc<watch::Sender<Option<String>>>,
    /// Cancelled when the link's end has been reported.
    ended: CancellationToken,
    /// Permits for our requests to this peer.
    pub(crate) request_permits: Arc<Semaphore>,
}

impl LinkHandle {
    pub(crate) fn opener(&self) -> &Opener {
        &self.details.opener
    }

    fn close(&self, reason: &str) {
        self.close_reason.send_replace(Some(reason.to_owned()));
    }
}

impl Table {
    fn close_link(&self, peer: &PublicKey, reason: &str) {
        if let Some(link) = self.links.get(peer) {
            link.close(reason);
        }
    }
}

/// What is known of a link when it is registered.
#[derive(Clone)]
pub(crate) struct LinkDetails {
    pub(crate) peer: PublicKey,
    pub(crate) route: Route,
    /// Whether we dialled.
    pub(crate) dialled: bool,
    /// The peer's run, see [`crate::hello::Hello::run_id`].
    pub(crate) run_id: u32,
    pub(crate) opener: Opener,
    pub(crate) meter: Arc<Meter>,
}

/// Keeps a link among the live links; removes it when dropped.
pub(crate) struct Registration {
    peers: Peers,
    peer: PublicKey,
    /// Unique among all links of this start.
    pub(crate) id: u64,
    /// Why the link should close, once somebody wants that.
    pub(crate) close_reason: watch::Receiver<Option<String>>,
    /// If this link replaces another one: cancelled when the end of that one has been reported.
    pub(crate) predecessor_ended: Option<CancellationToken>,
    ended: CancellationToken,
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
    /// The counter's name.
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

/// A peer that is being dialled.
pub(crate) struct DialState {
    pub(crate) addresses: Vec<SocketAddr>,
    /// Changes when the addresses change, or have to be tried again at once.
    pub(crate) revision: u64,
    /// Whether a link came up since [`Peers::take_link_came_up`] was last called.
    pub(crate) link_came_up: bool,
    /// Whether one of the addresses is being tried right now.
    is_trying: bool,
    cancel: CancellationToken,
}

#[derive(Default)]
struct Table {
    links: BTreeMap<PublicKey, LinkHandle>,
    /// Links that are gone from `links`, but whose `LinkDown` has not been sent yet.
    ending_links: BTreeMap<PublicKey, EndingLink>,
    /// The meters of all links that are not dropped yet, by the link's id.
    meters: BTreeMap<u64, Arc<Meter>>,
    /// The sums of the meters of all links that are dropped.
    ended_bytes_in: u64,
    ended_bytes_out: u64,
    blocked: BTreeSet<PublicKey>,
    /// When links were cut because the peer broke a rule, the oldest first.
    strikes: BTreeMap<PublicKey, VecDeque<Instant>>,
    /// Until when each banned peer is refused.
    banned: BTreeMap<PublicKey, Instant>,
    dials: BTreeMap<PublicKey, DialState>,
}

struct EndingLink {
    id: u64,
    ended: CancellationToken,
}

/// The table of all peers that this device has to do with.
#[derive(Clone)]
pub(crate) struct Peers(Arc<PeersInner>);

struct PeersInner {
    own_key: PublicKey,
    table: Mutex<Table>,
    changes: watch::Sender<u64>,
    next_number: AtomicU64,
}

/// What a dialling task should do now.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum DialAdvice {
    /// Try these addresses. `revision` is that of the list.
    Dial { addresses: Vec<SocketAddr>, revision: u64 },
    /// The peer has a direct link, is blocked, or has no addresses: wait for a change.
    Wait,
    /// The peer is banned until this moment: wait for it, or for a change.
    WaitUntil(Instant),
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
        let result = change(&mut lock(&self.0.table));
        self.0.changes.send_modify(|count| *count = count.wrapping_add(1));
        result
    }

    fn read_table<R>(&self, read: impl FnOnce(&Table) -> R) -> R {
        read(&lock(&self.0.table))
    }

    /// Changes with every change of links, blocks and dials.
    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.0.changes.subscribe()
    }

    /// A number never given before in this run: ids of links, revisions, probes.
    pub(crate) fn new_number(&self) -> u64 {
        self.0.next_number.fetch_add(1, Ordering::Relaxed)
    }

    /// Why no link with this peer is possible now, if so.
    pub(crate) fn refusal(&self, peer: &PublicKey) -> Option<Refusal> {
        if *peer == self.0.own_key {
            return Some(Refusal::Myself);
        }
        self.read_table(|table| {
            if table.blocked.contains(peer) {
                return Some(Refusal::Blocked);
            }
            table.banned.get(peer).filter(|until| **until > Instant::now()).map(|_| Refusal::Banned)
        })
    }

    /// Makes a link the only one with its peer, or returns why not. Of two links, the direct one stays; if both are
    /// equal in that, the one dialled by the side with the lower key. So both ends choose the same one. But a link from
    /// the peer's earlier run, or an earlier one dialled by the same side, is dead for the other end, and is replaced.
    pub(crate) fn register(&self, new: LinkDetails) -> Result<Registration, Refusal> {
        if let Some(refusal) = self.refusal(&new.peer) {
            return Err(refusal);
        }
        let peer = new.peer;
        let dialled_by_lower_key = |dialled_by_us: bool| dialled_by_us == (self.0.own_key < peer);
        let id = self.new_number();
        self.change_table(|table| {
            let old = table.links.get(&peer);
            let old_is_better = |old: &LinkHandle| match (old.details.route.relayed, new.route.relayed) {
                (false, true) => true,
                (true, false) => false,
                _ => old.details.dialled != new.dialled && !dialled_by_lower_key(new.dialled),
            };
            match old {
                Some(old) if old.details.run_id == new.run_id && old_is_better(old) => {
                    return Err(Refusal::Duplicate);
                }
                None if table.links.len() >= limits::LINKS_MAX => return Err(Refusal::Full),
                _ => {}
            }
            let replaced_link_ended = old.map(|old| {
                old.close("replaced by another link");
                old.ended.clone()
            });
            let predecessor_ended =
                replaced_link_ended.or_else(|| Some(table.ending_links.get(&peer)?.ended.clone()));
            let (close_reason_sender, close_reason) = watch::channel(None);
            let ended = CancellationToken::new();
            table.meters.insert(id, new.meter.clone());
            let handle = LinkHandle {
                id,
                details: new,
                since: SystemTime::now(),
                close_reason: Arc::new(close_reason_sender),
                ended: ended.clone(),
                request_permits: Arc::new(Semaphore::new(limits::REQUESTS_AT_ONCE_MAX)),
            };
            table.links.insert(peer, handle);
            Ok(Registration { peers: self.clone(), peer, id, close_reason, predecessor_ended, ended })
        })
    }

    pub(crate) fn link(&self, peer: &PublicKey) -> Option<LinkHandle> {
        self.read_table(|table| table.links.get(peer).cloned())
    }

    pub(crate) fn link_infos(&self) -> Vec<LinkInfo> {
        let info = |(peer, link): (&PublicKey, &LinkHandle)| LinkInfo {
            peer: *peer,
            address: link.details.route.address,
            dialled: link.details.dialled,
            relayed: link.details.route.relayed,
            since: link.since,
            bytes_in: link.details.meter.bytes_in(),
            bytes_out: link.details.meter.bytes_out(),
        };
        self.read_table(|table| table.links.iter().map(info).collect())
    }

    /// Ends a peer's link; it may come again.
    pub(crate) fn close_link(&self, peer: &PublicKey, reason: &str) {
        self.read_table(|table| table.close_link(peer, reason));
    }

    /// Counts a cut against a peer (see [`limits::STRIKES_MAX`]). Returns whether this was one too many, so that the peer
    /// is banned now.
    fn add_strike(&self, peer: PublicKey) -> bool {
        let now = Instant::now();
        self.change_table(|table| {
            table.banned.retain(|_, until| *until > now);
            table.strikes.retain(|_, cuts| {
                cuts.retain(|cut| now.duration_since(*cut) < limits::STRIKES_WITHIN);
                !cuts.is_empty()
            });
            if table.strikes.len() >= limits::STRIKE_PEERS_MAX && !table.strikes.contains_key(&peer) {
                let oldest = table.strikes.iter().min_by_key(|(_, cuts)| cuts.back()).map(|(peer, _)| *peer);
                oldest.and_then(|peer| table.strikes.remove(&peer));
            }
            let cuts = table.strikes.entry(peer).or_default();
            cuts.push_back(now);
            if cuts.len() < limits::STRIKES_MAX {
                return false;
            }
            table.strikes.remove(&peer);
            table.banned.insert(peer, now + limits::BAN);
            table.close_link(&peer, "too many cuts");
            true
        })
    }

    /// Notes that a link to this peer is wanted, and the addresses to dial. If no task dials this peer yet, the caller has
    /// to start one, and this returns the token that will end it. `None`: there is a task already, or nothing is to be
    /// dialled, since the peer is this device itself or one too many.
    pub(crate) fn add_dial(
        &self,
        peer: PublicKey,
        mut addresses: Vec<SocketAddr>,
    ) -> Option<CancellationToken> {
        addresses.truncate(limits::ADDRESSES_MAX);
        if peer == self.0.own_key {
            return None;
        }
        let revision = self.new_number();
        self.change_table(|table| {
            if let Some(dial) = table.dials.get_mut(&peer) {
                if dial.addresses != addresses {
                    dial.addresses = addresses;
                    dial.revision = revision;
                }
                return None;
            }
            if table.dials.len() >= limits::DIALS_MAX {
                return None;
            }
            let cancel = CancellationToken::new();
            let dial = DialState {
                addresses,
                revision,
                link_came_up: false,
                is_trying: false,
                cancel: cancel.clone(),
            };
            table.dials.insert(peer, dial);
            Some(cancel)
        })
    }

    /// Whether a link with a peer is allowed, but there is none. It may not be wanted.
    pub(crate) fn is_allowed_and_unlinked(&self, peer: &PublicKey) -> bool {
        self.refusal(peer).is_none() && self.read_table(|table| !table.links.contains_key(peer))
    }

    /// What the task that dials this peer should do now.
    pub(crate) fn dial_advice(&self, peer: &PublicKey) -> DialAdvice {
        self.read_table(|table| {
            let Some(dial) = table.dials.get(peer) else { return DialAdvice::Wait };
            // With a relayed link, we keep dialling for a direct one.
            let is_direct = |link: &LinkHandle| !link.details.route.relayed;
            if table.links.get(peer).is_some_and(is_direct)
                || table.blocked.contains(peer)
                || dial.addresses.is_empty()
            {
                return DialAdvice::Wait;
            }
            match table.banned.get(peer) {
                Some(until) if *until > Instant::now() => DialAdvice::WaitUntil(*until),
                _ => DialAdvice::Dial { addresses: dial.addresses.clone(), revision: dial.revision },
            }
        })
    }

    /// Whether a link with a peer is wanted and allowed, but there is none.
    pub(crate) fn is_wanted_and_unlinked(&self, peer: &PublicKey) -> bool {
        let is_banned = |table: &Table| table.banned.get(peer).is_some_and(|until| *until > Instant::now());
        self.read_table(|table| {
            let is_wanted = table.dials.contains_key(peer) && !table.blocked.contains(peer);
            is_wanted && !table.links.contains_key(peer) && !is_banned(table)
        })
    }

    /// Notes that a link to a peer came up, for [`Peers::take_link_came_up`].
    pub(crate) fn on_link_up(&self, peer: &PublicKey) {
        if let Some(dial) = lock(&self.0.table).dials.get_mut(peer) {
            dial.link_came_up = true;
        }
    }

    /// Whether a link to a dialled peer came up since this was last called.
    pub(crate) fn take_link_came_up(&self, peer: &PublicKey) -> bool {
        lock(&self.0.table).dials.get_mut(peer).is_some_and(|dial| std::mem::take(&mut dial.link_came_up))
    }

    /// Notes whether a dialling task is trying addresses now.
    pub(crate) fn set_trying(&self, peer: &PublicKey, is_trying: bool) {
        if let Some(dial) = lock(&self.0.table).dials.get_mut(peer) {
            dial.is_trying = is_trying;
        }
    }

    fn unblock(&self, peer: &PublicKey) {
        self.change_table(|table| {
            table.blocked.remove(peer);
            // Without a new revision, the dialling task would go on with a wait from before.
            if let Some(dial) = table.dials.get_mut(peer) {
                dial.revision = self.new_number();
            }
        });
    }

    /// Ends the links whose own address is unknown or not one of these, and restarts all dialling tasks.
    fn on_network_change(&self, own_addresses: &[IpAddr]) {
        let is_dead = |link: &&LinkHandle| {
            link.details.route.own_address.is_none_or(|address| !own_addresses.contains(&address))
        };
        self.change_table(|table| {
            for link in table.links.values().filter(is_dead) {
                link.close("this machine has another address");
            }
            for dial in table.dials.values_mut() {
                dial.revision = self.new_number();
            }
        });
    }
}

impl Net {
    /// Stops dialling this peer and closes its link. The peer may dial us again.
    pub fn forget(&self, peer: PublicKey) {
        self.shared.peers.change_table(|table| {
            if let Some(dial) = table.dials.remove(&peer) {
                dial.cancel.cancel();
            }
            table.close_link(&peer, "no longer wanted");
        });
    }

    /// Closes this peer's link and refuses every other until [`Net::unblock`]. Not kept on disk.
    pub fn block(&self, peer: PublicKey) {
        self.shared.peers.change_table(|table| {
            table.blocked.insert(peer);
            table.close_link(&peer, "blocked");
        });
    }

    /// Ends a [`Net::block`]; a dialled peer is dialled again at once.
    pub fn unblock(&self, peer: PublicKey) {
        self.shared.peers.unblock(&peer);
    }

    /// To be called when this machine comes into another network or wakes from sleep, with the addresses that it has now.
    /// Links from other addresses are dead, which TCP would notice much later, so they end now. All wanted peers are
    /// dialled at once, however long they were away.
    pub fn on_network_change(&self, own_addresses: &[IpAddr]) {
        self.shared.peers.on_network_change(own_addresses);
        self.shared.network_changes.send_modify(|count| *count = count.wrapping_add(1));
    }

    /// Bytes that all links of this net have received and sent inside TLS, including the links that have ended.
    pub fn carried(&self) -> (u64, u64) {
        self.shared.peers.read_table(|table| {
            let (mut bytes_in, mut bytes_out) = (table.ended_bytes_in, table.ended_bytes_out);
            for meter in table.meters.values() {
                bytes_in += meter.bytes_in();
                bytes_out += meter.bytes_out();
            }
            (bytes_in, bytes_out)
        })
    }

    /// The wanted peers without a link whose addresses are being tried right now. A peer is missing here between two
    /// attempts.
    pub fn connecting(&self) -> Vec<PublicKey> {
        self.shared.peers.read_table(|table| {
            let tried = table.dials.iter().filter(|(_, dial)| dial.is_trying).map(|(peer, _)| *peer);
            tried.filter(|peer| !table.links.contains_key(peer)).collect()
        })
    }
}

impl Registration {
    /// Takes the link out of the live ones, so that another link with the peer can be registered. The `LinkUp` of that one
    /// waits until this value is dropped.
    pub(crate) fn make_room(&self) {
        self.peers.change_table(|table| {
            if table.links.get(&self.peer).is_some_and(|link| link.id == self.id) {
                table.links.remove(&self.peer);
                let ending_link = EndingLink { id: self.id, ended: self.ended.clone() };
                table.ending_links.insert(self.peer, ending_link);
            }
        });
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.peers.change_table(|table| {
            // Another link may have taken the peer's entry already.
            if table.links.get(&self.peer).is_some_and(|link| link.id == self.id) {
                table.links.remove(&self.peer);
            }
            if table.ending_links.get(&self.peer).is_some_and(|link| link.id == self.id) {
                table.ending_links.remove(&self.peer);
            }
            if let Some(meter) = table.meters.remove(&self.id) {
                table.ended_bytes_in += meter.bytes_in();
                table.ended_bytes_out += meter.bytes_out();
            }
        });
        self.ended.cancel();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    fn key(n: u8) -> PublicKey {
        PublicKey([n; 32])
    }

    fn link_details(peer: PublicKey, dialled: bool, run_id: u32) -> LinkDetails {
        let route = SocketAddr::from(([127, 0, 0, 1], 1)).into();
        LinkDetails { peer, route, dialled, run_id, opener: Opener::dead(), meter: Arc::default() }
    }

    /// Each line has our key, the old link, the new link, and whether the new one replaces the old one.
    #[tokio::test]
    async fn of_two_links_the_one_dialled_by_the_lower_key_stays() {
        for (own_key, old, new, replaces) in [
            // A link is (whether we dialled it, the peer's run). The peer's key is 5.
            (4, (true, 1), (false, 1), false),
            (4, (false, 1), (true, 1), true),
            (6, (true, 1), (false, 1), true),
            (6, (false, 1), (true, 1), false),
            // The same side dials again, so it knows that the old link is dead.
            (4, (false, 1), (false, 1), true),
            (4, (true, 1), (true, 1), true),
            // The peer was started anew.
            (4, (true, 1), (false, 2), true),
            (6, (false, 1), (true, 2), true),
        ] {
            let peers = Peers::new(key(own_key));
            let first = peers.register(link_details(key(5), old.0, old.1)).ok().unwrap();
            let second = peers.register(link_details(key(5), new.0, new.1));
            assert_eq!(second.is_ok(), replaces, "{own_key} {old:?} {new:?}");
            assert_eq!(first.close_reason.borrow().is_some(), replaces);
            match second {
                Ok(second) => {
                    // The new link must wait until the end of the old one is reported.
                    let predecessor_ended = second.predecessor_ended.clone().unwrap();
                    first.make_room();
                    assert!(!predecessor_ended.is_cancelled());
                    assert_eq!(first.close_reason.borrow().as_deref(), Some("replaced by another link"));
                    drop(first);
                    assert!(predecessor_ended.is_cancelled());
                    assert_eq!(peers.link_infos().len(), 1);
                    drop(second);
                }
                Err(refusal) => {
                    assert_eq!(refusal, Refusal::Duplicate);
                    drop(first);
                }
            }
            assert!(peers.link_infos().is_empty());
        }
    }

    /// Both ends keep the direct link, whoever dialled it, and whatever their keys are.
    #[tokio::test]
    async fn a_direct_link_takes_the_place_of_a_relayed_one() {
        for (own_key, dialled) in [(4, true), (4, false), (6, true), (6, false)] {
            let link = |relayed, dialled| {
                let direct = link_details(key(5), dialled, 1);
                LinkDetails { route: Route { relayed, ..direct.route }, ..direct }
            };
            let peers = Peers::new(key(own_key));
            let relayed = peers.register(link(true, !dialled)).ok().unwrap();
            assert!(!peers.is_allowed_and_unlinked(&key(5)));
            let direct = peers.register(link(false, dialled)).ok().unwrap();
            assert!(relayed.close_reason.borrow().is_some());
            assert_eq!(peers.register(link(true, !dialled)).err(), Some(Refusal::Duplicate));
            assert_eq!(peers.register(link(true, dialled)).err(), Some(Refusal::Duplicate));
            drop((relayed, direct));
            assert!(peers.is_allowed_and_unlinked(&key(5)));
        }
    }

    #[tokio::test]
    async fn a_link_waits_for_the_end_of_the_one_before_it() {
        let peers = Peers::new(key(1));
        let first = peers.register(link_details(key(5), true, 1)).ok().unwrap();
        first.make_room();
        let second = peers.register(link_details(key(5), true, 1)).ok().unwrap();
        let predecessor_ended = second.predecessor_ended.clone().unwrap();
        assert!(!predecessor_ended.is_cancelled());
        drop(first);
        assert!(predecessor_ended.is_cancelled() && peers.link_infos().len() == 1);
    }

    #[tokio::test]
    async fn there_are_a_hundred_links_and_not_one_more() {
        let peers = Peers::new(key(200));
        let most = limits::LINKS_MAX as u8;
        let mut links: Vec<Registration> =
            (0..most).map(|n| peers.register(link_details(key(n), true, 1)).ok().unwrap()).collect();
        let register = |peer| peers.register(link_details(peer, true, 1));
        assert_eq!(register(key(most)).err(), Some(Refusal::Full));
        // A link that replaces another one takes no further place.
        links.push(register(key(0)).ok().unwrap());
        links.remove(1);
        assert!(register(key(most)).is_ok());
        assert_eq!(register(key(200)).err(), Some(Refusal::Myself));
    }

    /// A peer that was away before it was blocked is tried at once, not after the wait from before.
    #[test]
    fn the_addresses_of_an_unblocked_peer_are_fresh() {
        let peers = Peers::new(key(1));
        assert!(peers.add_dial(key(5), vec![([127, 0, 0, 1], 1).into()]).is_some());
        let revision = || match peers.dial_advice(&key(5)) {
            DialAdvice::Dial { revision, .. } => revision,
            other => panic!("{other:?}"),
        };
        let before = revision();
        peers.unblock(&key(5));
        assert_ne!(revision(), before);
    }

    #[tokio::test(start_paused = true)]
    async fn three_cuts_in_ten_minutes_are_an_hour_away() {
        let peers = Peers::new(key(1));
        let link = peers.register(link_details(key(5), true, 1)).ok().unwrap();
        let minute = Duration::from_secs(60);
        assert!(!peers.add_strike(key(5)));
        tokio::time::advance(5 * minute).await;
        assert!(!peers.add_strike(key(5)));
        tokio::time::advance(5 * minute).await;
        // The first no longer counts.
        assert!(!peers.add_strike(key(5)));
        assert_eq!(peers.refusal(&key(5)), None);
        tokio::time::advance(5 * minute - Duration::from_millis(1)).await;
        assert!(peers.add_strike(key(5)));
        assert_eq!(link.close_reason.borrow().as_deref(), Some("too many cuts"));
        assert_eq!(peers.refusal(&key(5)), Some(Refusal::Banned));
        assert_eq!(peers.refusal(&key(6)), None);
        tokio::time::advance(limits::BAN).await;
        assert_eq!(peers.refusal(&key(5)), None);
        assert!(!peers.add_strike(key(5)));
    }

    #[tokio::test(start_paused = true)]
    async fn cuts_of_a_thousand_peers_are_remembered() {
        let peers = Peers::new(key(1));
        let peer = |n: usize| {
            let mut key = [7; 32];
            key[..8].copy_from_slice(&n.to_be_bytes());
            PublicKey(key)
        };
        for n in 0..=limits::STRIKE_PEERS_MAX {
            peers.read_table(|table| assert!(n == 0 || table.strikes.contains_key(&peer(0))));
            peers.add_strike(peer(n));
            tokio::time::advance(Duration::from_millis(1)).await;
        }
        peers.read_table(|table| {
            assert_eq!(table.strikes.len(), limits::STRIKE_PEERS_MAX);
            assert!(!table.strikes.contains_key(&peer(0)) && table.strikes.contains_key(&peer(1)));
        });
    }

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
