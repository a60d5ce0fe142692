//! Keeps the table of live links (authenticated connections to peers) at one link for each peer.
//!
//! A link has one owner, the task that runs it. That task holds a [`Registration`]; all others use a [`LinkHandle`].
//!
//! 1. [`Peers::register`] enters a new link, after its handshake. Of two links with one peer, [`keeps_old_link`] chooses.
//! 2. When the link has closed, [`Registration::make_room`] takes it out, so that the peer can have a new one.
//! 3. The task reports the end as `Event::LinkDown`, and drops the registration.
//!
//! The next link with the peer holds back its `Event::LinkUp` until step 3 is done (`predecessor_ended`). So the two events
//! alternate for each peer.

use std::sync::Arc;
use std::time::SystemTime;

use crdt::id::PublicKey;
use tokio::sync::{Semaphore, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{Peers, Refusal, Table};
use crate::relay::Route;
use crate::transport::{Meter, Opener};
use crate::{LinkInfo, Net, limits};

/// What is known of a link when it is registered.
#[derive(Clone)]
pub(crate) struct LinkDetails {
    pub(crate) peer: PublicKey,
    /// The addresses of the connection, and whether a relay is in between.
    pub(crate) route: Route,
    /// Whether we dialled.
    pub(crate) dialled: bool,
    /// A random number that the peer's program chose at its start.
    pub(crate) run_id: u32,
    /// Opens streams on the link.
    pub(crate) opener: Opener,
    /// Counts the link's bytes.
    pub(crate) meter: Arc<Meter>,
}

/// A live link as all but its own task see it.
#[derive(Clone)]
pub(crate) struct LinkHandle {
    id: u64,
    pub(crate) details: LinkDetails,
    since: SystemTime,
    /// Asks the link's task to close it, for this reason.
    close_reason: Arc<watch::Sender<Option<String>>>,
    /// Cancelled when the link's end has been reported.
    ended: CancellationToken,
    /// Permits for our requests to this peer.
    pub(crate) request_permits: Arc<Semaphore>,
}

impl LinkHandle {
    pub(super) fn close(&self, reason: &str) {
        self.close_reason.send_replace(Some(reason.to_owned()));
    }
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

/// A link after [`Registration::make_room`], whose end has not been reported yet.
pub(super) struct EndingLink {
    id: u64,
    ended: CancellationToken,
}

impl Peers {
    /// Makes a link the only one with its peer, or returns why not. If it replaces a link, that one is asked to close.
    pub(crate) fn register(&self, new: LinkDetails) -> Result<Registration, Refusal> {
        if let Some(refusal) = self.refusal(&new.peer) {
            return Err(refusal);
        }
        let peer = new.peer;
        let id = self.new_number();
        self.change_table(|table| {
            // It may have been blocked since the look above, and nothing would close this link then.
            if table.is_blocked(&peer) {
                return Err(Refusal::Blocked);
            }
            if !table.links.contains_key(&peer) && !table.find_room() {
                return Err(Refusal::Full);
            }
            let predecessor_ended = match table.links.get(&peer) {
                Some(old) if keeps_old_link(self.0.own_key, &old.details, &new) => {
                    return Err(Refusal::Duplicate);
                }
                Some(old) => {
                    old.close("replaced by another link");
                    Some(old.ended.clone())
                }
                None => table.ending_links.get(&peer).map(|link| link.ended.clone()),
            };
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

    /// Whether a link with a peer is allowed, but there is none. It may not be wanted.
    pub(crate) fn is_allowed_and_unlinked(&self, peer: &PublicKey) -> bool {
        self.refusal(peer).is_none() && self.read_table(|table| !table.links.contains_key(peer))
    }
}

impl Table {
    /// Whether there may be one more link. If that takes the place of the oldest, this closes it.
    fn find_room(&mut self) -> bool {
        if self.links.len() < limits::LINKS_MAX {
            return true;
        }
        let now = Instant::now();
        let has_turn = now >= *self.next_turn.get_or_insert(now + limits::TURN);
        if let Some(oldest) = self.links.values().min_by_key(|link| link.id).filter(|_| has_turn) {
            oldest.close("another device's turn");
            self.next_turn = Some(now + limits::TURN);
        }
        has_turn
    }
}

/// Chooses between two links with the same peer. Both ends apply this rule, and so keep the same link.
fn keeps_old_link(own_key: PublicKey, old: &LinkDetails, new: &LinkDetails) -> bool {
    if old.run_id != new.run_id {
        // The peer's program was started anew, so the old link is dead.
        return false;
    }
    if old.route.relayed != new.route.relayed {
        // A direct link is better than one through a relay.
        return new.route.relayed;
    }
    if old.dialled == new.dialled {
        // The same side has dialled again, so the old link is dead for it.
        return false;
    }
    // Each side has dialled the other. The link that the side with the lower key has dialled stays.
    let we_have_lower_key = own_key < new.peer;
    old.dialled == we_have_lower_key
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

impl Net {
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
}
