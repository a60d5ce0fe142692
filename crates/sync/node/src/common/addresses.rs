//! Lists this machine's IP addresses, and tells how far an address leads: to this machine only, to the local network, or
//! farther. Nothing here sends a packet or looks up a name.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use platform::machine::is_bridge;

use super::ADDRESSES_MAX;
use crate::without_duplicates;

/// Linux, macOS and Windows all choose a free port from here upwards.
const FREE_PORTS_BEGIN: u16 = 32_768;

/// This machine's IPv4 addresses in its networks, that of the default route first.
pub fn own_addresses() -> Vec<Ipv4Addr> {
    // Connecting a UDP socket sends nothing; it only picks a route. No machine has 192.0.2.1 (RFC 5737).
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

/// Whether an address is one of this machine or of a private network, those of RFC 6598 included.
pub(crate) fn is_nearby(address: SocketAddr) -> bool {
    let is_shared = |ip| matches!(ip, IpAddr::V4(ip) if ip.octets()[0] == 100 && ip.octets()[1] >> 6 == 1);
    way_name(address) == "lan" || is_shared(address.ip().to_canonical())
}

/// Whether the central at this address counts as the built-in one of somebody's computer, and not as a separate server.
///
/// No released central says which it is. But a built-in one lets the system choose its port, while a separate one has a fixed port,
/// usually 7440. A separate server at a high port loses little by this: it takes accounts only if the user names it.
pub(crate) fn is_built_in_central(address: SocketAddr) -> bool {
    is_nearby(address) && address.port() >= FREE_PORTS_BEGIN
}

/// The addresses at which others can reach a node that listens on `address`. For `0.0.0.0:7` these are, for example,
/// `192.168.1.5:7` and `127.0.0.1:7`.
pub fn reachable_addresses(address: SocketAddr) -> Vec<String> {
    if !address.ip().is_unspecified() {
        return vec![address.to_string()];
    }
    // Peers remember `ADDRESSES_MAX` addresses. The last place is for loopback, which peers on this machine use.
    let ips = own_addresses().into_iter().take(ADDRESSES_MAX - 1).chain([Ipv4Addr::LOCALHOST]);
    ips.map(|ip| SocketAddr::from((ip, address.port())).to_string()).collect()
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

/// The word by which the command `peers` says how a connected peer is reached: `lan` if its address is on this machine or in
/// a local network, else `direct`.
pub fn way_name(address: SocketAddr) -> &'static str {
    let is_local = match address.ip().to_canonical() {
        IpAddr::V4(ip) => ip.is_private() || ip.is_loopback() || ip.is_link_local(),
        IpAddr::V6(ip) => ip.is_loopback() || ip.is_unique_local() || ip.is_unicast_link_local(),
    };
    if is_local { "lan" } else { "direct" }
}

#[cfg(test)]
mod tests {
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
}
