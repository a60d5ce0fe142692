//! Connections across the internet without a server (docs/internals/protocol.md §16). Two devices exchange their addresses through
//! the public BitTorrent DHT, and then connect by TCP through both home routers ([`net::punch`]).
//!
//! * [`meeting_points`]: where in the DHT two devices leave their addresses for each other, and in which form
//! * [`device_search`]: finds the devices of members that this node knows
//! * [`dht_silence`]: finds out why the DHT does not answer
//!
//! Guests with a code are handled in `code::hosting` and `code::visiting`. Nothing is sent to the DHT before the user
//! invites somebody or types a code.

pub mod device_search;
pub mod dht_silence;
pub mod meeting_points;

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr, SocketAddr, SocketAddrV4};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crdt::id::InviteId;
use dht::{Dht, PublicAddress, SigningKey};
use net::Net;
use tokio::sync::{OnceCell, Semaphore, SemaphorePermit};
use tokio::time::{Instant, sleep};

use crate::diagnose::InternetCheck;
use crate::run::{Handle, Node};
use crate::{random_bytes, reach};
use device_search::DeviceSearch;
use meeting_points::{ADDRESSES_MAX, CodeTag};

/// Number of DHT nodes to remember for the next start.
const NODES_KEPT: usize = 32;
/// The database key of the remembered DHT nodes.
const NODES_KEY: &[u8] = b"dht";
/// The database key that exists once the user has invited somebody or typed a code.
const INTERNET_ALLOWED_KEY: &[u8] = b"internet";
/// Largest number of this machine's global IPv6 addresses that others are told.
const GLOBAL_ADDRESSES_MAX: usize = 2;
/// How long [`Internet::public_address`] waits for DHT nodes.
const ADDRESS_WAIT: Duration = Duration::from_millis(3_500);
/// Interval between two looks at their answers.
const ADDRESS_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// This node's access to the DHT. Cheap to clone.
#[derive(Clone)]
pub struct Internet(Arc<Inner>);

struct Inner {
    /// The DHT nodes to ask first. Empty if the settings forbid the use of the internet.
    first_nodes: Vec<String>,
    dht: OnceCell<Dht>,
    /// The codes of this home for which guests may connect.
    hosted_codes: Mutex<BTreeMap<CodeTag, InviteId>>,
    /// Limits how many devices are searched for at the same time.
    search_permits: Semaphore,
}

impl Internet {
    pub fn new(first_nodes: Vec<String>) -> Self {
        Self(Arc::new(Inner {
            first_nodes,
            dht: OnceCell::new(),
            hosted_codes: Mutex::default(),
            search_permits: Semaphore::new(device_search::SEARCHES_MAX),
        }))
    }

    /// Whether the settings allow the use of the internet.
    pub fn is_on(&self) -> bool {
        !self.0.first_nodes.is_empty()
    }

    /// Waits until one more device may be searched for. The search ends when the permit is dropped.
    pub async fn begin_search(&self) -> Option<SemaphorePermit<'_>> {
        self.0.search_permits.acquire().await.ok()
    }

    /// The client of the DHT, opened when it is first needed.
    pub async fn dht(&self, handle: &Handle) -> Option<&Dht> {
        if !self.is_on() {
            return None;
        }
        let open = async || {
            let stored =
                handle.with(|node| node.db().get("node", NODES_KEY).ok().flatten()).await.ok().flatten();
            let remembered_nodes: Vec<SocketAddrV4> =
                stored.and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default();
            Dht::start(self.0.first_nodes.clone(), remembered_nodes).await
        };
        let opened = self.0.dht.get_or_try_init(open).await;
        opened.inspect_err(|error| tracing::warn!(%error, "the internet cannot be used")).ok()
    }

    /// How the DHT nodes see this machine; `None` if too few answer now.
    pub async fn public_address(&self, handle: &Handle) -> Option<PublicAddress> {
        let dht = self.dht(handle).await?;
        let began = Instant::now();
        let enough_answers = async {
            while address_since(dht, began).is_none() && began.elapsed() < ADDRESS_WAIT {
                sleep(ADDRESS_POLL_INTERVAL).await;
            }
        };
        // The answers to any query contain this machine's address, so a random key is asked for.
        let key = SigningKey::from_bytes(&random_bytes()).verifying_key();
        tokio::select! {
            _ = dht.get(&key) => {}
            () = enough_answers => {}
        }
        address_since(dht, began)
    }

    /// The client of the DHT, if it was opened.
    pub fn opened_dht(&self) -> Option<&Dht> {
        self.0.dht.get()
    }

    pub fn hosted_codes(&self) -> MutexGuard<'_, BTreeMap<CodeTag, InviteId>> {
        self.0.hosted_codes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Node {
    /// Whether this home looks for members across the internet: the settings allow it, and the user has invited
    /// somebody or typed a code.
    pub fn searches_internet(&self) -> bool {
        let was_allowed = || self.db().get("node", INTERNET_ALLOWED_KEY).ok().flatten().is_some();
        // There is such an address once somebody was invited, also if no DHT node answered at that time.
        self.internet.is_on() && (self.lan_address_if_opened().is_some() || was_allowed())
    }

    /// Starts to look for members across the internet.
    pub fn open_internet(&self, net: &Net) {
        let Some(account) = self.account.as_ref().filter(|_| self.internet.is_on()) else { return };
        let (handle, internet) = (self.handle.clone(), self.internet.clone());
        net.add_way(Arc::new(DeviceSearch { handle, internet, device: account.device() }));
    }

    /// Notes that the user has invited somebody or typed a code, so that this home may use the internet.
    pub fn allow_internet_search(&self) {
        self.put("node", INTERNET_ALLOWED_KEY, Vec::new());
    }

    /// Stores the DHT nodes that answered, as those of the settings may be gone at the next start.
    pub fn keep_dht_nodes(&self) {
        let nodes = self.internet.opened_dht().map(Dht::nodes).unwrap_or_default();
        if !nodes.is_empty() {
            self.put_json("node", NODES_KEY, &nodes.iter().take(NODES_KEPT).collect::<Vec<_>>());
        }
    }
}

/// Whether others can find this machine across the internet, judged by the DHT's answers since a time. `invite` and `doctor` both
/// report this.
pub async fn check_since(handle: &Handle, since: Instant) -> InternetCheck {
    let internet = handle.with(|node| node.internet.clone()).await;
    let Some(internet) = internet.ok().filter(Internet::is_on) else { return InternetCheck::NotAsked };
    let dht = internet.opened_dht();
    match dht.and_then(|dht| address_since(dht, since)) {
        Some(PublicAddress { ip, keeps_ports }) => InternetCheck::OuterAddress { ip, keeps_ports },
        None => InternetCheck::DhtSilent(dht_silence::find_cause_since(dht, since).await),
    }
}

/// This machine's outer address, if a node that could store it has answered since a time.
fn address_since(dht: &Dht, since: Instant) -> Option<PublicAddress> {
    dht.public_address().filter(|_| dht.has_storage_since(since))
}

/// The addresses at which others may reach a port of this machine: that of its router, global IPv6 ones, and those in
/// its own networks.
pub fn addresses_for_others(dht: &Dht, port: u16) -> Vec<SocketAddr> {
    let public = dht.public_address().map(|address| IpAddr::V4(address.ip));
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default().into_iter();
    let global = interfaces
        .map(|interface| interface.ip())
        .filter(|ip| matches!(ip, IpAddr::V6(ip) if is_global(ip)))
        .take(GLOBAL_ADDRESSES_MAX);
    let local = reach::own_addresses().into_iter().map(IpAddr::V4);
    let all = crate::without_duplicates(public.into_iter().chain(global).chain(local));
    all.into_iter().take(ADDRESSES_MAX).map(|ip| (ip, port).into()).collect()
}

/// Whether an address can be reached from the internet. All such addresses are in 2000::/3 now (RFC 4291, 2.4).
fn is_global(ip: &Ipv6Addr) -> bool {
    ip.segments()[0] & 0xe000 == 0x2000
}

#[cfg(test)]
mod tests {
    use tokio::time::timeout;

    use super::*;

    #[tokio::test]
    async fn the_number_of_searches_at_once_is_limited() {
        let internet = Internet::new(Vec::new());
        let mut permits = Vec::new();
        for _ in 0..device_search::SEARCHES_MAX {
            permits.push(internet.begin_search().await.unwrap());
        }
        assert!(timeout(Duration::ZERO, internet.begin_search()).await.is_err());
        permits.pop();
        assert!(timeout(Duration::ZERO, internet.begin_search()).await.is_ok());
    }
}
