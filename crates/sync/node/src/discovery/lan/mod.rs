//! Finds members in the local network (mDNS), so that two peers in one network connect without the central server.
//!
//! [`run`] announces this node, listens to the announcements of others, and dials the members' devices that it recognises. An
//! announcement does not show the device's key. It has a random *salt* and a *mark*, a hash of salt and key, so only those who
//! know the key recognise the device. The node announces nothing while it listens on loopback only. If the network is *flooded*
//! with announcements, it stops for a while.
//!
//! Open codes (`code::nearby`) and a search for lost albums (`returning::calls`) are announced in the same form, with other keys.
//!
//! `central_search` looks for a central server in the same way.

mod central_search;

use std::net::SocketAddr;
use std::time::Duration;

use central::lan;
use central::lan::{Announcement, FoundPeer, Heard, Lan, PEERS};
use crdt::id::PublicKey;
use tokio::time::Instant;

use crate::account::returning::calls::{self, Call, Calls};
use crate::common::{ADDRESSES_MAX, KnownDevice};
use crate::invitations::nearby;
use crate::run::rest::{sleep_or_rest, sleep_or_rest_if};
use crate::run::{Handle, Node};
use crate::without_duplicates;

pub(crate) use central_search::{CentralSearch, wait_until_found};

/// Interval between two checks for something to announce.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long to wait if the network is flooded or cannot be used.
const FLOOD_PAUSE: Duration = Duration::from_secs(600);
/// Interval after which the announcement gets a new salt, so that strangers cannot track a device for days.
const SALT_RENEWAL_INTERVAL: Duration = Duration::from_secs(24 * 3600);
/// Shortest time between two updates of a device's addresses from the local network, in milliseconds. So nobody can
/// make us dial more often by announcing ever new addresses.
const ADDRESS_UPDATE_INTERVAL_MS: u64 = 3_000;

/// What this node announces in the local network.
#[derive(PartialEq)]
struct OwnAnnouncement {
    address: SocketAddr,
    /// The keys whose marks are announced. Empty if the node only listens.
    keys: Vec<PublicKey>,
}

impl OwnAnnouncement {
    fn start(&self) -> Result<Lan, lan::LanError> {
        let lan = Lan::start(None, Some(PEERS))?;
        for key in &self.keys {
            lan.announce(&Announcement::peer(self.address, key))?;
        }
        Ok(lan)
    }
}

/// Announces and listens while the node runs.
pub async fn run(handle: Handle) {
    loop {
        let Ok(own) = handle.with(|node| own_announcement(node)).await else {
            return;
        };
        let Some(own) = own else {
            sleep_or_rest(CHECK_INTERVAL).await;
            continue;
        };
        let is_network_usable = match own.start() {
            Ok(lan) => handle_announcements(&handle, lan, own).await,
            Err(error) => {
                tracing::info!("{error}");
                false
            }
        };
        if !is_network_usable {
            tokio::time::sleep(FLOOD_PAUSE).await;
        }
    }
}

/// What to announce now; `None` if the node has nothing to do in the local network.
fn own_announcement(node: &Node) -> Option<OwnAnnouncement> {
    let address = node.net.as_ref()?.local_addr();
    let device = node.account.as_ref()?.certificate.device;
    if may_announce(node.config.mdns, address) {
        let keys = [device].into_iter().chain(calls::announced_key(node)).chain(nearby::announced_keys(node));
        return Some(OwnAnnouncement { address, keys: keys.collect() });
    }
    // A guest from across the internet accepts no connections, but can call members who come into its network.
    (node.may_use_mdns() && node.searches_internet()).then(|| OwnAnnouncement { address, keys: Vec::new() })
}

/// Whether to announce this node. If it listens on loopback only, nobody in the network can connect anyway.
fn may_announce(has_mdns: bool, address: SocketAddr) -> bool {
    has_mdns && !address.ip().is_loopback()
}

/// Handles announcements of others until this node has something else to announce, or until its salt is old. Returns
/// `false` if the network is flooded.
async fn handle_announcements(handle: &Handle, mut lan: Lan, announced: OwnAnnouncement) -> bool {
    let until = Instant::now() + SALT_RENEWAL_INTERVAL;
    let mut calls = Calls::default();

    // All keys but the device's own belong to codes and searches, which end with time.
    let is_lasting = announced.keys.len() <= 1;
    let pause = || sleep_or_rest_if(is_lasting, CHECK_INTERVAL);
    let mut own_check = std::pin::pin!(pause());
    loop {
        tokio::select! {
            heard = lan.next() => match heard {
                Some(Heard::Peer(found)) => {
                    let follow = move |node: &mut Node| {
                        node.dial_announced_device(&found);
                        Call::for_announcement(node, &found)
                    };
                    match handle.with(follow).await {
                        Ok(Some(call)) => calls.start(call),
                        Ok(None) => {}
                        Err(_) => return true,
                    }
                }
                Some(Heard::Central(_) | Heard::KnownCentral(_)) => {}
                None => return false,
            },
            () = &mut own_check => {
                own_check.set(pause());
                let own = handle.with(|node| own_announcement(node)).await;
                if own.ok().flatten().as_ref() != Some(&announced) || Instant::now() >= until {
                    return true;
                }
            }
        }
    }
}

impl Node {
    /// Handles the announcement of a device. If it is a known device of a member, it is dialled; TLS shows whether the
    /// announcement was true.
    pub(crate) fn dial_announced_device(&mut self, found: &FoundPeer) {
        // The gate says whether the device belongs to a member of an album here, or to somebody who is about to be one.
        let known = self.known_devices.iter().find(|(device, known)| {
            lan::mark(&found.salt, device) == found.mark && self.gate.admits_or_awaits(&known.certificate)
        });
        let Some(device) = known.map(|(device, _)| *device) else {
            return;
        };
        let now_ms = self.now();
        if let Some(known) = self.known_devices.get_mut(&device)
            && known.add_local_addresses(&found.addresses, now_ms)
        {
            self.dial_known_devices();
        }
    }

    /// Whether the settings let this node send anything to the local network.
    pub(crate) fn may_use_mdns(&self) -> bool {
        self.config.mdns && self.lan_address_if_allowed().is_some()
    }
}

impl KnownDevice {
    /// Adds addresses from the local network. Returns whether there is a new one to try.
    fn add_local_addresses(&mut self, addresses: &[SocketAddr], now_ms: u64) -> bool {
        let has_new_address = addresses.iter().any(|address| !self.local_addresses.contains(address));
        let is_too_early =
            self.local_update_ms.is_some_and(|last_ms| now_ms < last_ms + ADDRESS_UPDATE_INTERVAL_MS);
        if !has_new_address || is_too_early {
            return false;
        }
        // New addresses go in front of the earlier ones. Repeating one address does not push others out.
        let earlier = std::mem::take(&mut self.local_addresses);
        self.local_addresses = without_duplicates(addresses.iter().chain(&earlier).copied());
        self.local_addresses.truncate(ADDRESSES_MAX);
        self.local_update_ms = Some(now_ms);
        true
    }
}

#[cfg(test)]
mod tests {
    use crdt::keys::{Certificate, KeyPair};

    use super::*;

    const NOW_MS: u64 = 0;

    fn at(last: u8) -> SocketAddr {
        SocketAddr::from(([10, 0, 0, last], 7))
    }

    fn known_device() -> KnownDevice {
        let (root, device) = (KeyPair::from_seed(&[1; 32]), KeyPair::from_seed(&[2; 32]));
        KnownDevice::new(Certificate::issue(&root, &device.public()))
    }

    #[test]
    fn a_node_on_loopback_or_without_mdns_announces_nothing() {
        let address = |text: &str| text.parse::<SocketAddr>().unwrap();
        assert!(may_announce(true, address("0.0.0.0:7")) && may_announce(true, address("10.0.0.1:7")));
        for loopback in ["127.0.0.1:7", "127.9.9.9:7", "[::1]:7"] {
            assert!(!may_announce(true, address(loopback)), "{loopback}");
        }
        assert!(!may_announce(false, address("0.0.0.0:7")));
    }

    #[test]
    fn a_new_address_is_tried_and_a_repeated_one_is_not() {
        let mut bob = known_device();
        assert!(bob.add_local_addresses(&[at(1)], NOW_MS));
        assert!(!bob.add_local_addresses(&[at(1)], NOW_MS + 10 * ADDRESS_UPDATE_INTERVAL_MS));
        // Of addresses that change all the time, one is accepted every three seconds.
        assert!(!bob.add_local_addresses(&[at(2)], NOW_MS + ADDRESS_UPDATE_INTERVAL_MS - 1));
        assert!(bob.add_local_addresses(&[at(2)], NOW_MS + ADDRESS_UPDATE_INTERVAL_MS));
        assert_eq!(bob.addresses_to_try(), [at(2), at(1)]);
    }

    #[test]
    fn the_number_of_local_addresses_is_limited() {
        let mut bob = known_device();
        let addresses = |from: u8, count: usize| (from..from + count as u8).map(at).collect::<Vec<_>>();
        assert!(bob.add_local_addresses(&addresses(1, ADDRESSES_MAX), NOW_MS));
        assert_eq!(bob.addresses_to_try(), addresses(1, ADDRESSES_MAX));
        assert!(bob.add_local_addresses(&[at(100)], NOW_MS + ADDRESS_UPDATE_INTERVAL_MS));
        assert_eq!(bob.addresses_to_try(), [vec![at(100)], addresses(1, ADDRESSES_MAX - 1)].concat());
    }
}
