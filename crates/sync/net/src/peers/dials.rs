//! Remembers the *wanted* peers, to which a link (an authenticated connection) is to be kept, and their addresses.
//!
//! [`Net::dial`] enters a peer by [`Peers::add_dial`], and starts one task for it (`dial.rs`). Whenever the table changes, that
//! task asks [`Peers::dial_advice`] whether to dial or to wait. It waits longer after each failure. To make it try at once, we
//! give the addresses a new *revision* number. [`Net::forget`] removes the peer and ends the task.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crdt::id::PublicKey;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::links::LinkHandle;
use super::{Peers, Table};
use crate::{Net, limits};

/// A peer that is being dialled.
pub(crate) struct DialState {
    addresses: Vec<SocketAddr>,
    /// Changes when the addresses change, or have to be tried again at once.
    pub(super) revision: u64,
    /// Whether a link came up since [`Peers::take_link_came_up`] was last called.
    link_came_up: bool,
    /// Whether one of the addresses is being tried right now.
    pub(crate) is_trying: bool,
    /// The revision of the last list of addresses that was tried to its end.
    pub(crate) tried_revision: u64,
    /// Whether the last attempt got a connection, and has not failed since.
    pub(crate) is_answering: bool,
    /// Ends the task that dials this peer.
    cancel: CancellationToken,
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
                tried_revision: 0,
                is_answering: false,
                cancel: cancel.clone(),
            };
            table.dials.insert(peer, dial);
            Some(cancel)
        })
    }

    /// What the task that dials this peer should do now.
    pub(crate) fn dial_advice(&self, peer: &PublicKey) -> DialAdvice {
        self.read_table(|table| {
            let Some(dial) = table.dials.get(peer) else { return DialAdvice::Wait };
            // With a relayed link, we keep dialling for a direct one.
            let is_direct = |link: &LinkHandle| !link.details.route.relayed;
            if table.links.get(peer).is_some_and(is_direct)
                || table.is_blocked(peer)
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
            let is_wanted = table.dials.contains_key(peer) && !table.is_blocked(peer);
            is_wanted && !table.links.contains_key(peer) && !is_banned(table)
        })
    }

    /// Notes that a link to a peer came up, for [`Peers::take_link_came_up`].
    pub(crate) fn on_link_up(&self, peer: &PublicKey) {
        self.update_dial(peer, |dial| dial.link_came_up = true);
    }

    /// Whether a link to a dialled peer came up since this was last called.
    pub(crate) fn take_link_came_up(&self, peer: &PublicKey) -> bool {
        self.0.table.lock().dials.get_mut(peer).is_some_and(|dial| std::mem::take(&mut dial.link_came_up))
    }

    /// Notes how dialling a peer goes, if it is dialled. Unlike a change of the table, this wakes no task.
    pub(crate) fn update_dial(&self, peer: &PublicKey, update: impl FnOnce(&mut DialState)) {
        if let Some(dial) = self.0.table.lock().dials.get_mut(peer) {
            update(dial);
        }
    }

    /// Ends the links whose own address is unknown or not one of these, and restarts all dialling tasks.
    fn on_network_change(&self, own_addresses: &[IpAddr]) {
        let is_dead = |link: &&LinkHandle| {
            link.details.route.own_address.is_none_or(|address| !own_addresses.contains(&address))
        };
        self.change_table(|table| {
            for link in table.links.values().filter(is_dead) {
                link.close("this computer has another address");
            }
            for dial in table.dials.values_mut() {
                dial.revision = self.new_number();
            }
        });
    }

    /// Restarts all dialling tasks, unless that was done less than `interval_min` ago. Returns whether it did.
    fn restart_dials(&self, interval_min: Duration) -> bool {
        self.change_table(|table| {
            if table.last_redial.is_some_and(|last| last.elapsed() < interval_min) {
                return false;
            }

            table.last_redial = Some(Instant::now());
            for dial in table.dials.values_mut() {
                dial.revision = self.new_number();
            }
            true
        })
    }
}

impl Net {
    /// Stops dialling this peer and closes its link. The peer may dial us again.
    pub fn forget(&self, peer: PublicKey) {
        self.stop_dialling(peer);
        self.shared.peers.close_link(&peer, "no longer wanted");
    }

    /// Takes [`Net::dial`] back. A link with the peer stays.
    pub fn stop_dialling(&self, peer: PublicKey) {
        self.shared.peers.change_table(|table| {
            if let Some(dial) = table.dials.remove(&peer) {
                dial.cancel.cancel();
            }
        });
    }

    /// To be called when this machine comes into another network or wakes from sleep, with the addresses that it has now.
    /// Links from other addresses are dead, which TCP would notice much later, so they end now. All wanted peers are
    /// dialled at once, however long they were away.
    pub fn on_network_change(&self, own_addresses: &[IpAddr]) {
        self.shared.peers.on_network_change(own_addresses);
        self.shared.network_changes.send_modify(|count| *count = count.wrapping_add(1));
    }

    /// Ends the pause between two attempts to reach each wanted peer, and makes the next pauses short again. For when a person
    /// waits, or a peer that has refused us may now let us in. Links stay as they are.
    ///
    /// A call soon after another does nothing, as the pauses are still short then. So nobody can make this device dial without pause.
    pub fn redial_now(&self) {
        if self.shared.peers.restart_dials(2 * self.shared.times.backoff_min) {
            // The tasks that call through relays begin with their shortest wait whenever the relays are said to have changed.
            self.shared.relays.send_modify(|_| {});
        }
    }

    /// Whether the first attempt at a wanted peer's present addresses has not ended yet.
    pub fn has_untried_addresses(&self, peer: &PublicKey) -> bool {
        let is_untried =
            |dial: &DialState| !dial.addresses.is_empty() && dial.tried_revision != dial.revision;
        self.shared.peers.read_table(|table| table.dials.get(peer).is_some_and(is_untried))
    }

    /// Whether a computer at a wanted peer's address has accepted the connection, so that a link is likely to follow.
    pub fn is_answering(&self, peer: &PublicKey) -> bool {
        self.shared.peers.read_table(|table| table.dials.get(peer).is_some_and(|dial| dial.is_answering))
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
