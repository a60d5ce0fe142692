//! Connections across the internet without a server (docs/internals/protocol.md §16). Two devices exchange their addresses through
//! the public BitTorrent DHT, and then connect by TCP through both home routers ([`net::punch`]).
//!
//! * [`meeting_points`]: where in the DHT two devices leave their addresses for each other, and in which form
//! * [`device_search`]: finds the devices of members that this node knows
//! * [`dht_silence`]: finds out why the DHT does not answer
//! * [`open_port`]: a port that the router forwards to this node, and asking the router for one
//!
//! Guests with a code are handled in `code::hosting` and `code::visiting`. Nothing is sent to the DHT before the user
//! invites somebody or types a code.

pub mod device_search;
pub mod dht_silence;
pub mod meeting_points;
pub mod open_port;

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr, SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

use crate::space::{IfUnreadable, Single, Space};
use crdt::id::InviteId;
use dht::{Dht, PublicAddress, SigningKey};
use net::Net;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{OnceCell, Semaphore, SemaphorePermit, mpsc};
use tokio::time::{Instant, sleep};

use crate::health::diagnose::{InternetCheck, Routes};
use crate::run::{Handle, Node};
use crate::{access::reach, random_bytes};
use device_search::DeviceSearch;
use meeting_points::{ADDRESSES_MAX, CodeTag};
use open_port::OpenPort;

/// Number of DHT nodes to remember for the next start.
const NODES_KEPT: usize = 32;
/// The database key of the remembered DHT nodes.
pub(crate) const DHT_NODES: Single<Vec<SocketAddrV4>> =
    Space::json("node", IfUnreadable::Remade).under(b"dht");
/// The same for IPv6.
pub(crate) const IPV6_NODES: Single<Vec<String>> = Space::json("node", IfUnreadable::Remade).under(b"dht6");
/// The database key that exists once the user has invited somebody or typed a code.
pub(crate) const INTERNET_ALLOWED: Single<()> = Space::marks("node", IfUnreadable::Absent).under(b"internet");
/// Largest number of this machine's global IPv6 addresses that others are told.
const GLOBAL_ADDRESSES_MAX: usize = 2;
/// How long [`Internet::public_address`] waits for DHT nodes.
const ADDRESS_WAIT: Duration = Duration::from_millis(3_500);
/// How long [`check_since`] waits for the router, counted from the time that it is given.
const ROUTER_WAIT: Duration = Duration::from_millis(3_200);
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
    /// The codes that are being typed here. Their hosts may connect to the open port, and such a connection goes to the sender.
    awaited_hosts: Mutex<BTreeMap<CodeTag, mpsc::Sender<net::Guest>>>,
    /// Limits how many devices are searched for at the same time.
    search_permits: Semaphore,
    open_port: OpenPort,
}

impl Internet {
    pub fn new(first_nodes: Vec<String>) -> Self {
        Self(Arc::new(Inner {
            first_nodes,
            dht: OnceCell::new(),
            hosted_codes: Mutex::default(),
            awaited_hosts: Mutex::default(),
            search_permits: Semaphore::new(device_search::SEARCHES_MAX),
            open_port: OpenPort::default(),
        }))
    }

    /// Whether the settings allow the use of the internet.
    pub fn is_on(&self) -> bool {
        !self.0.first_nodes.is_empty()
    }

    pub(crate) fn open_port(&self) -> &OpenPort {
        &self.0.open_port
    }

    /// The address at which the router may forward connections to this node's listener. The IP address is the one that the DHT
    /// sees, never the one that the router claims.
    pub(crate) async fn open_address(&self, handle: &Handle) -> Option<SocketAddr> {
        let ip = self.opened_dht()?.public_address()?.ip;
        let listen_port = handle.with(|node| node.port_for_others()).await.ok()??;
        Some((ip, self.open_port().outer_port(listen_port)).into())
    }

    /// To be called when this machine is in another network.
    pub(crate) fn on_network_change(&self) {
        if let Some(dht) = self.opened_dht() {
            dht.on_network_change();
            dht.use_ipv6(!global_addresses().is_empty());
        }
        self.open_port().ask_again();
    }

    /// Waits until one more device may be searched for. The search ends when the permit is dropped.
    pub(crate) async fn begin_search(&self) -> Option<SemaphorePermit<'_>> {
        self.0.search_permits.acquire().await.ok()
    }

    /// The client of the DHT, opened when it is first needed.
    pub async fn dht(&self, handle: &Handle) -> Option<&Dht> {
        if !self.is_on() {
            return None;
        }
        let open = async || {
            let read_nodes = |node: &mut Node| -> (Vec<SocketAddrV4>, Vec<String>) {
                let ipv6_nodes = IPV6_NODES.value(node.db()).unwrap_or_default();
                (DHT_NODES.value(node.db()).unwrap_or_default(), ipv6_nodes)
            };
            let (remembered_nodes, ipv6_nodes) = handle.with(read_nodes).await.unwrap_or_default();
            let entry_nodes = [self.0.first_nodes.clone(), ipv6_nodes].concat();

            let dht = Dht::start(entry_nodes, remembered_nodes).await?;
            dht.use_ipv6(!global_addresses().is_empty());
            std::io::Result::Ok(dht)
        };
        let opened = self.0.dht.get_or_try_init(open).await;
        opened.inspect_err(|error| tracing::warn!(%error, "the internet cannot be used")).ok()
    }

    /// How the DHT nodes see this machine; `None` if too few answer now.
    pub async fn public_address(&self, handle: &Handle) -> Option<PublicAddress> {
        let dht = self.dht(handle).await?;
        let began = Instant::now();
        // `doctor` reports on the router next, which may have restarted.
        self.open_port().ask_again();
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
    pub(crate) fn opened_dht(&self) -> Option<&Dht> {
        self.0.dht.get()
    }

    pub fn hosted_codes(&self) -> MutexGuard<'_, BTreeMap<CodeTag, InviteId>> {
        self.0.hosted_codes.lock()
    }

    pub(crate) fn awaited_hosts(&self) -> MutexGuard<'_, BTreeMap<CodeTag, mpsc::Sender<net::Guest>>> {
        self.0.awaited_hosts.lock()
    }
}

impl Node {
    /// Whether this home looks for members across the internet: the settings allow it, and the user has invited
    /// somebody or typed a code.
    pub fn searches_internet(&self) -> bool {
        let was_allowed = || INTERNET_ALLOWED.value(self.db()).is_some();
        // There is such an address once somebody was invited, also if no DHT node answered at that time.
        self.internet.is_on() && (self.lan_address_if_opened().is_some() || was_allowed())
    }

    /// Starts to look for members across the internet.
    pub(crate) fn open_internet(&self, net: &Net) {
        let Some(account) = self.account.as_ref().filter(|_| self.internet.is_on()) else { return };
        let (handle, internet) = (self.handle.clone(), self.internet.clone());
        net.add_way(Arc::new(DeviceSearch { handle, internet, device: account.device() }));
    }

    /// Notes that the user has invited somebody or typed a code, so that this home may use the internet.
    pub fn allow_internet_search(&self) {
        self.queue(INTERNET_ALLOWED.set(&()));
    }

    /// Stores the DHT nodes that answered, as those of the settings may be gone at the next start.
    pub(crate) fn keep_dht_nodes(&self) {
        let nodes = self.internet.opened_dht().map(Dht::nodes).unwrap_or_default();
        if !nodes.is_empty() {
            self.queue(DHT_NODES.set(&nodes.into_iter().take(NODES_KEPT).collect()));
        }

        let nodes = self.internet.opened_dht().map(Dht::ipv6_nodes).unwrap_or_default();
        if !nodes.is_empty() {
            self.queue(IPV6_NODES.set(&nodes.iter().take(NODES_KEPT).map(ToString::to_string).collect()));
        }
    }
}

/// Whether others can find this machine across the internet, judged by the DHT's answers since a time. `invite` and `doctor` both
/// report this.
pub async fn check_since(handle: &Handle, since: Instant) -> InternetCheck {
    let internet = handle.with(|node| node.internet.clone()).await;
    let Some(internet) = internet.ok().filter(Internet::is_on) else { return InternetCheck::NotAsked };
    let dht = internet.opened_dht();
    let ipv4 = dht.and_then(|dht| address_since(dht, since));
    let has_ipv6 = dht.is_some_and(|dht| dht.has_ipv6_storage_since(since));
    if ipv4.is_none() && !has_ipv6 {
        return InternetCheck::DhtSilent(dht_silence::find_cause_since(dht, since).await);
    }

    // Only a router that changes ports is worth waiting for.
    let open_port = internet.open_port();
    if ipv4.is_some_and(|address| !address.keeps_ports) {
        open_port.wait_for_answer(since + ROUTER_WAIT).await;
    }

    let read =
        |node: &mut Node| (node.port_for_others(), node.net.as_ref().map(Net::links).unwrap_or_default());
    let (listen_port, mut links) = handle.with(read).await.unwrap_or_default();
    links.retain(|link| !link.relayed && reach::way_name(link.address) == "direct");

    InternetCheck::Routes(Box::new(Routes {
        ipv4,
        has_ipv6,
        has_ipv6_link: links.iter().any(|link| link.address.is_ipv6()),
        was_called_over_ipv4: links.iter().any(|link| link.address.is_ipv4() && !link.dialled),
        listen_port,
        settings: open_port.settings(),
        mapping: open_port.state(),
    }))
}

/// This machine's outer address, if a node that could store it has answered since a time.
fn address_since(dht: &Dht, since: Instant) -> Option<PublicAddress> {
    dht.public_address().filter(|_| dht.has_storage_since(since))
}

/// The addresses at which others may reach a port of this machine: that of its router, global IPv6 ones, and those in
/// its own networks.
pub(crate) fn addresses_for_others(dht: &Dht, port: u16) -> Vec<SocketAddr> {
    let public = dht.public_address().map(|address| IpAddr::V4(address.ip));
    let global = global_addresses().into_iter().take(GLOBAL_ADDRESSES_MAX);
    let local = reach::own_addresses().into_iter().map(IpAddr::V4);
    let all = crate::without_duplicates(public.into_iter().chain(global).chain(local));
    all.into_iter().take(ADDRESSES_MAX).map(|ip| (ip, port).into()).collect()
}

/// Puts the address of the open port before the others, within their limit.
pub(crate) fn with_open_address(open: Option<SocketAddr>, others: Vec<SocketAddr>) -> Vec<SocketAddr> {
    open.into_iter().chain(others).take(ADDRESSES_MAX).collect()
}

/// This machine's IPv6 addresses in the internet.
fn global_addresses() -> Vec<IpAddr> {
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default().into_iter();
    interfaces
        .map(|interface| interface.ip())
        .filter(|ip| matches!(ip, IpAddr::V6(ip) if is_global(ip)))
        .collect()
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
