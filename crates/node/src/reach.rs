//! Decides who can connect to this node and to the central of this machine. Until the user invites somebody, only
//! programs on this machine can; from then on the local network can too. If the central is on another machine, other
//! machines can connect to this node from the beginning. The setting `lan = false` forbids both.
//!
//! This node accepts connections at its *guard* (the crate `net`), the central at a port of its own. A guest needs both.
//! What a guest types depends on the central:
//!
//! | central | the guest types |
//! |---|---|
//! | the built-in one, which announces itself (mDNS) | the code alone |
//! | any other on this machine | the code and [`Network::central`] |
//! | one on another machine | the code and [`GuestAccess::chosen_central`] |

use serde::{Deserialize, Serialize};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::time::Duration;

use central::client::Fingerprint;
use central::{Client, Pin, embedded};
use net::Net;

use super::address_book::ADDRESSES_MAX;
use super::run::{Handle, Node};
use super::{ANY_PORT, CentralChoice, without_duplicates};
use messages::Failure;

/// How guests can use a code that is open at a central of this machine.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Network {
    /// This machine's addresses in its networks, that of the default route first. Empty if it is in no network.
    pub addresses: Vec<String>,
    /// The central's address, if a guest's machine does not find it by itself. Then the guest types `CODE@ADDRESS`.
    pub central: Option<String>,
    /// The TCP ports of the central and of this node, in this order.
    pub ports: Vec<u16>,
    /// Whether the ports were opened for the local network because of this code.
    pub opened: bool,
    /// Why the local network cannot connect; then the code works on this machine only.
    pub closed: Option<String>,
    /// Whether it also works across the internet, while this node runs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub internet: bool,
}

/// The database key that exists once an invitation has opened this node to the local network.
const HAS_INVITED_KEY: &[u8] = b"lan";

impl Node {
    /// The address on which this node may listen for the local network: `0.0.0.0`, but for tests. `None` if the settings keep it on this machine.
    pub fn lan_address_if_allowed(&self) -> Option<IpAddr> {
        // `lan_address` comes from the start of the node, and is `None` with `lan = false`.
        let is_kept_here = self.config.listen.is_some_and(|address| address.ip().is_loopback());
        self.lan_address.filter(|_| !is_kept_here)
    }

    /// [`Node::lan_address_if_allowed`], but `None` until an invitation has opened this node to the local network. If the
    /// database cannot say, the node stays closed.
    pub fn lan_address_if_opened(&self) -> Option<IpAddr> {
        let has_invited = self.db().get("node", HAS_INVITED_KEY).ok().flatten().is_some();
        self.lan_address_if_allowed().filter(|_| has_invited)
    }

    /// Notes that this node listens for the local network now, so that it does so after a restart too.
    fn note_open_to_lan(&mut self, address: SocketAddr) {
        self.put("node", HAS_INVITED_KEY, Vec::new());
        self.note_listen_address(address);
    }

    fn note_listen_address(&mut self, address: SocketAddr) {
        self.put("node", b"port", address.port().to_be_bytes().to_vec());
        // The central tells the others at once.
        self.central.request_update();
    }
}

/// How a guest who was told a code reaches the central where it is open.
pub struct GuestAccess {
    /// The central that the user has chosen, as the settings name it; `None` for the built-in one. A guest types this address only
    /// if that central is on another machine; otherwise [`Network::central`].
    pub chosen_central: Option<String>,
    /// How the code can be used; `None` if the central is on another machine.
    pub network: Option<Network>,
}

/// The settings and state that decide who can connect.
struct ReachSettings {
    central: CentralChoice,
    central_key: Option<Fingerprint>,
    lan_address: Option<IpAddr>,
    /// Whether the central announces itself in the local network (mDNS).
    has_mdns: bool,
    net: Option<Net>,
}

fn read_settings(node: &mut Node) -> ReachSettings {
    ReachSettings {
        central: node.config.central.clone(),
        central_key: node.central.key,
        lan_address: node.lan_address_if_allowed(),
        has_mdns: node.config.mdns,
        net: node.net.clone(),
    }
}

/// Lets the local network connect from now on, because the user has made a code. For `code_lifetime`, while the code is
/// valid, the built-in central also shows its key there, so that guests can find it. Returns how a guest gets here.
pub async fn open_to_guests(handle: &Handle, code_lifetime: Duration) -> Result<GuestAccess, Failure> {
    let settings = handle.with(read_settings).await?;
    let central = match &settings.central {
        CentralChoice::Address(address) => Some(address.clone()),
        CentralChoice::Embedded { .. } => None,
    };
    if central.as_ref().is_some_and(|address| !is_loopback(address)) {
        return Ok(GuestAccess { chosen_central: central, network: None });
    }
    let closed_network = |why| Network { closed: Some(why), ..Network::default() };
    let network = open_to_lan(handle, &settings, code_lifetime).await.unwrap_or_else(closed_network);
    Ok(GuestAccess { chosen_central: central, network: Some(network) })
}

/// Makes the central and this node listen for the local network, unless they do already. Fails with the reason; a central
/// that was opened before the failure stays open.
async fn open_to_lan(
    handle: &Handle,
    settings: &ReachSettings,
    code_lifetime: Duration,
) -> Result<Network, String> {
    let lan_address = settings.lan_address.ok_or_else(why_settings_forbid_lan)?;
    let (central_address, was_central_open) = match &settings.central {
        CentralChoice::Embedded { dir } => {
            let old_address = embedded::address_and_pid(dir).map(|(address, _)| address);
            let was_open = old_address.is_some_and(|address| is_open_to_lan(address, lan_address));
            let address =
                embedded::open_to_lan(dir, code_lifetime).await.map_err(|error| error.to_string())?;
            if !is_open_to_lan(address, lan_address) {
                return Err(why_central_is_closed(dir));
            }
            (address, was_open)
        }
        CentralChoice::Address(address) => (find_outside_address(address, settings.central_key).await?, true),
    };
    let net = settings.net.as_ref().ok_or("nobody is logged in")?;
    // The address of the listener that was added last, so an open guard is not opened again.
    let mut guard_address = net.local_addr();
    let was_guard_open = is_open_to_lan(guard_address, lan_address);
    if !was_guard_open {
        let added = net.add_listener((lan_address, ANY_PORT).into()).await;
        guard_address = added.map_err(|error| error.to_string())?;
    }
    let noted = handle.with(move |node| node.note_open_to_lan(guard_address)).await;
    noted.map_err(|failure| failure.message)?;
    let own_addresses = own_addresses();
    let guests_find_central = matches!(settings.central, CentralChoice::Embedded { .. }) && settings.has_mdns;
    let typed_address = match central_address.ip().is_unspecified() {
        true => own_addresses.first().map(|ip| SocketAddr::from((*ip, central_address.port()))),
        false => Some(central_address),
    };
    Ok(Network {
        central: typed_address.filter(|_| !guests_find_central).map(|address| address.to_string()),
        addresses: own_addresses.iter().map(ToString::to_string).collect(),
        ports: vec![central_address.port(), guard_address.port()],
        opened: !was_guard_open || !was_central_open,
        closed: None,
        // The command `invite` sets this later, once it has announced the code on the internet.
        internet: false,
    })
}

/// Makes this node listen for other machines too, after the home has changed to a central on one of them. After a
/// restart that happens by itself.
pub(super) async fn listen_for_other_machines(handle: &Handle) -> Result<(), Failure> {
    let net_to_open = |node: &mut Node| {
        let net = node.net.clone().filter(|net| net.local_addr().ip().is_loopback())?;
        // An address that the user chose with `--listen` is only added to for an invitation.
        let is_wanted = !node.config.central.is_on_this_machine() && node.config.listen.is_none();
        node.lan_address_if_allowed().filter(|_| is_wanted).map(|lan_address| (net, lan_address))
    };
    let Some((net, lan_address)) = handle.with(net_to_open).await? else {
        return Ok(());
    };
    match net.add_listener((lan_address, ANY_PORT).into()).await {
        Ok(address) => handle.with(move |node| node.note_listen_address(address)).await,
        Err(error) => {
            tracing::warn!("others reach this node after its next start: {error}");
            Ok(())
        }
    }
}

/// The TCP ports to which the local network can connect, or the reason why it cannot. Returns `None` if the central is
/// on another machine. Changes nothing.
pub async fn list_open_ports(handle: &Handle) -> Result<Option<Result<Vec<u16>, String>>, Failure> {
    let settings = handle.with(read_settings).await?;
    let is_open = |address: &SocketAddr| {
        settings.lan_address.is_some_and(|lan_address| is_open_to_lan(*address, lan_address))
    };
    let central_address = match &settings.central {
        CentralChoice::Address(address) if !is_loopback(address) => return Ok(None),
        _ if settings.lan_address.is_none() => Err(why_settings_forbid_lan()),
        CentralChoice::Address(address) => find_outside_address(address, settings.central_key).await,
        CentralChoice::Embedded { dir } => {
            let address = embedded::address_and_pid(dir).map(|(address, _)| address);
            address.filter(is_open).ok_or_else(|| why_central_is_closed(dir))
        }
    };
    let guard_address = settings.net.as_ref().map(Net::local_addr).filter(is_open);
    Ok(Some(central_address.and_then(|central_address| {
        let guard_address = guard_address.ok_or("calotype listens for this machine only")?;
        Ok(vec![central_address.port(), guard_address.port()])
    })))
}

fn why_settings_forbid_lan() -> String {
    "lan = false, --no-lan or --listen keeps calotype on this machine".to_owned()
}

/// Why the local network cannot connect to this machine's own central.
fn why_central_is_closed(dir: &Path) -> String {
    match embedded::address_and_pid(dir) {
        Some((_, pid)) if pid != std::process::id() => {
            format!("process {pid}, which serves the central, was started to keep it on this machine")
        }
        _ => "the central server listens for this machine only".to_owned(),
    }
}

/// The address at which others reach a central that the user named by a loopback address. Tries this machine's
/// addresses one after the other. `key` is `None` if this node has not reached the central since it started.
async fn find_outside_address(address: &str, key: Option<Fingerprint>) -> Result<SocketAddr, String> {
    let key = key.ok_or_else(|| format!("calotype has not reached the central server {address} yet"))?;
    let why_closed = || format!("the central server {address} listens for this machine only");
    let port = address.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
    let port: u16 = port.ok_or_else(why_closed)?;
    for ip in own_addresses() {
        let outside_address = SocketAddr::from((ip, port));
        if Client::connect(&outside_address.to_string(), Pin::Key(key)).await.is_ok() {
            return Ok(outside_address);
        }
    }
    Err(why_closed())
}

/// Whether `HOST` or `HOST:PORT` leads to this machine only, by its text. No name is looked up.
pub fn is_loopback(address: &str) -> bool {
    let host = match address.strip_prefix('[') {
        Some(ipv6_and_port) => ipv6_and_port.split(']').next(),
        None => address.split(':').next(),
    };
    host.is_some_and(|host| {
        host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
    })
}

/// How a linked peer is reached: `lan` if the address is on this machine or in a local network, else `direct`.
pub fn way_name(address: SocketAddr) -> &'static str {
    let is_local = match address.ip().to_canonical() {
        IpAddr::V4(ip) => ip.is_private() || ip.is_loopback() || ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_loopback() || ip.is_unique_local() || ip.is_unicast_link_local(),
    };
    if is_local { "lan" } else { "direct" }
}

/// Whether the local network can connect to a program that listens on this address. In tests on one machine,
/// `lan_address` is a loopback address.
fn is_open_to_lan(address: SocketAddr, lan_address: IpAddr) -> bool {
    address.ip() == lan_address || !address.ip().is_loopback()
}

/// The addresses at which others can reach a node that listens on this one.
pub fn reachable_addresses(address: SocketAddr) -> Vec<String> {
    if !address.ip().is_unspecified() {
        return vec![address.to_string()];
    }
    let ips = own_addresses().into_iter().take(ADDRESSES_MAX - 1).chain([Ipv4Addr::LOCALHOST]);
    ips.map(|ip| SocketAddr::from((ip, address.port())).to_string()).collect()
}

/// This machine's IPv4 addresses in its networks, that of the default route first.
pub fn own_addresses() -> Vec<Ipv4Addr> {
    // Connecting a UDP socket sends nothing; it only picks a route.
    let address_of_default_route = std::net::UdpSocket::bind("0.0.0.0:0").and_then(|socket| {
        socket.connect("192.0.2.1:9")?;
        socket.local_addr()
    });
    let ipv4_only = |ip| match ip {
        IpAddr::V4(ip) => Some(ip),
        IpAddr::V6(_) => None,
    };
    let first = address_of_default_route.ok().and_then(|address| ipv4_only(address.ip()));
    let interfaces = if_addrs::get_if_addrs().unwrap_or_default().into_iter();
    // A bridge without the default route only joins the containers of this machine.
    let interfaces = interfaces.filter(|it| it.is_oper_up() && !it.is_loopback() && !is_bridge(&it.name));
    let others = interfaces.filter_map(|interface| ipv4_only(interface.ip()));
    without_duplicates(first.into_iter().chain(others).filter(|ip| !ip.is_loopback()))
}

fn is_bridge(interface: &str) -> bool {
    Path::new("/sys/class/net").join(interface).join("bridge").exists()
}

#[cfg(test)]
mod tests {
    use super::super::disk_failure_tests::start;
    use super::super::run::Input;
    use super::*;

    #[test]
    fn a_name_that_only_begins_like_a_loopback_address_is_none() {
        assert!(
            ["127.0.0.1:7440", "127.8.0.1", "localhost:1", "LOCALHOST", "[::1]:7440"]
                .into_iter()
                .all(is_loopback)
        );
        assert!(
            !["localhost.example.org:7440", "127.example.org", "[::11]:1", "10.0.0.1:1", ""]
                .into_iter()
                .any(is_loopback)
        );
    }

    #[tokio::test]
    async fn a_central_that_was_never_reached_is_not_called_closed() {
        let reason = find_outside_address("127.0.0.1:7440", None).await.unwrap_err();
        assert_eq!(reason, "calotype has not reached the central server 127.0.0.1:7440 yet");
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_node_that_may_not_be_in_the_network_stays_on_loopback_wherever_its_central_is() {
        let dir = tempfile::tempdir().unwrap();
        let (handle, running) = start(dir.path());
        let find_ips = |node: &mut Node| {
            node.config.central = CentralChoice::Address("192.0.2.7:7440".into());
            [None, Some(Ipv4Addr::UNSPECIFIED.into())].map(|lan_address| {
                node.lan_address = lan_address;
                node.addresses_to_try()[0].ip()
            })
        };
        let expected: [IpAddr; 2] = [Ipv4Addr::LOCALHOST.into(), Ipv4Addr::UNSPECIFIED.into()];
        assert_eq!(handle.with(find_ips).await.unwrap(), expected);
        handle.send(Input::Stop);
        running.await.unwrap().unwrap();
    }
}
