//! Finds the node's central server again in the local network (mDNS) when it cannot be reached. Machines in home networks often
//! get a new address; the central is recognised by its key, which the node stored (*pinned*) at the first connection.
//!
//! After a failed attempt to connect, the task in `central` asks [`Node::key_to_search`] whether a search makes sense, starts a
//! [`CentralSearch`], and waits for it between its attempts. It passes a found address to [`Node::note_central_address`].

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use crate::discovery::central_choice::JOINED_CENTRAL;
use central::client::Fingerprint;
use central::lan::{CENTRALS, Heard, Lan};
use central::{Client, Pin};
use crdt::id::PublicKey;

use super::ADDRESS_UPDATE_INTERVAL_MS;
use crate::CentralChoice;
use crate::discovery::central::{pin_key, pinned_key};
use crate::run::Node;

/// Listens for the announcements of the central with this key.
pub(crate) struct CentralSearch {
    key: Fingerprint,
    /// `None` if the network is flooded or cannot be used.
    lan: Option<Lan>,
    /// Addresses at which the central announced itself, and which were not tried yet.
    untried: Vec<SocketAddr>,
}

impl CentralSearch {
    pub(crate) fn start(key: Fingerprint) -> Self {
        let lan = Lan::start(None, Some(CENTRALS));
        Self { key, lan: lan.inspect_err(|error| tracing::info!("{error}")).ok(), untried: Vec::new() }
    }

    /// The next address at which the central has just proved its key. Cancelling loses nothing.
    pub(super) async fn next(&mut self) -> SocketAddr {
        loop {
            while let Some(address) = self.untried.last().copied() {
                let connected = Client::connect(&address.to_string(), Pin::Key(self.key)).await;
                self.untried.pop();
                match connected {
                    Ok(_) => return address,
                    // So nobody can make us connect more often by repeating a false announcement.
                    Err(_) => tokio::time::sleep(Duration::from_millis(ADDRESS_UPDATE_INTERVAL_MS)).await,
                }
            }
            let heard = match &mut self.lan {
                Some(lan) => lan.next().await,
                None => std::future::pending().await,
            };
            match heard {
                // A central with an open invitation shows its key.
                Some(Heard::Central(centrals)) => {
                    let matching = centrals.iter().filter(|central| central.pin == self.key);
                    self.untried = matching.map(|central| central.address).collect();
                }
                // Any other can be recognised only by those who know its key.
                Some(Heard::KnownCentral(central)) if central.has_key(&PublicKey(self.key)) => {
                    self.untried = central.addresses;
                }
                Some(_) => {}
                // The network is flooded.
                None => self.lan = None,
            }
        }
    }
}

/// Waits until the central that is looked for is found. Waits forever if there is no search.
pub(crate) async fn wait_until_found(search: &mut Option<CentralSearch>) -> SocketAddr {
    match search {
        Some(search) => search.next().await,
        None => std::future::pending().await,
    }
}

impl Node {
    /// The key of a central that cannot be reached, if it may have a new address. That is so if its address was one of
    /// a local network.
    pub(crate) fn key_to_search(&self, central: &CentralChoice) -> Option<Fingerprint> {
        let CentralChoice::Address(address) = central else {
            return None;
        };
        let may_have_moved = match address.parse::<SocketAddr>().ok()?.ip() {
            IpAddr::V4(ip) => ip.is_private() || ip.is_link_local(),
            IpAddr::V6(_) => false,
        };
        pinned_key(self, address).filter(|_| may_have_moved && self.may_use_mdns())
    }

    /// Notes the new address of a central that was looked for, and that has proved its key there.
    pub(crate) fn note_central_address(&mut self, new_address: SocketAddr) {
        let (choice, new_address) = (self.config.central.clone(), new_address.to_string());
        let (CentralChoice::Address(old_address), Some(key)) = (&choice, self.key_to_search(&choice)) else {
            return;
        };
        if *old_address == new_address {
            return;
        }
        // The address is kept in up to four places: with the key, from `join`, in the account, and in the running settings.
        pin_key(self, &new_address, key);
        if JOINED_CENTRAL.value(self.db()).as_ref() == Some(old_address) {
            self.queue(JOINED_CENTRAL.set(&new_address));
        }
        let account = self.readable.account.as_mut();
        if let Some(account) = account.filter(|account| account.central.as_ref() == Some(old_address)) {
            account.central = Some(new_address.clone());
            if let Err(failure) = account.save(&self.readable.home) {
                tracing::warn!("the central's new address is not kept: {}", failure.message);
            }
        }
        self.config.central = CentralChoice::Address(new_address);
    }
}
