//! The content of announcements in the local network (multicast DNS, docs/internals/protocol.md §13): [`Announcement`] is what this
//! machine sends, and `parse_announcement` checks what others send. `lan/mod.rs` does the sending and receiving.
//!
//! An announcement is that of a peer, or of a *central*: the server that introduces peers to each other. Besides addresses and
//! a port it has a TXT record of keys and values, in one of two forms:
//!
//! ```text
//! v=1  pin=KEY            a central that strangers with an invitation code must find: it shows its key's fingerprint
//! v=1  s=SALT  d=MARK     a peer, or any other central: the mark is a hash of its key with a random salt
//! ```
//!
//! Only those who know a key can recognise its [`mark()`], so strangers cannot follow a machine from network to network.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use crdt::id::PublicKey;
use mdns_sd::ResolvedService;

use crate::tls::Fingerprint;

/// Service type of centrals. Its name may have at most fifteen letters (RFC 6335).
pub const CENTRALS: &str = "_calotypecentral._tcp.local.";
/// Service type of peers.
pub const PEERS: &str = "_calotype._tcp.local.";
/// Most addresses that are used of one announcement.
pub const ADDRESSES_MAX: usize = 6;
/// Longest value in a TXT record, in bytes: 32 bytes in base64url. A longer value is ignored.
pub const VALUE_BYTES_MAX: usize = 43;
/// Most values in a TXT record: our own have at most three. An announcement with more than this is ignored.
pub const VALUES_MAX: usize = 8;
/// Context of the key derivation for a [`mark`].
const MARK_CONTEXT: &str = "calotype 1 mark in the local network";

/// An announcement that this machine sends, for its central or its peer.
#[derive(Debug, Clone)]
pub struct Announcement {
    /// [`CENTRALS`] or [`PEERS`].
    pub(super) service_type: &'static str,
    pub(super) listen_address: SocketAddr,
    /// Keys and values of the TXT record.
    pub(super) txt_values: Vec<(&'static str, String)>,
}

impl Announcement {
    /// A central that shows its key, so that strangers with a code can find it.
    pub fn central(listen_address: SocketAddr, key: &Fingerprint) -> Self {
        Self {
            service_type: CENTRALS,
            listen_address,
            txt_values: vec![("v", "1".into()), ("pin", URL_SAFE_NO_PAD.encode(key))],
        }
    }

    /// A central that only those who know its key can recognise. So nobody else can follow it from network to network.
    /// Its mark is made like that of a peer, with the pinned key in place of the device key.
    pub(crate) fn known_central(listen_address: SocketAddr, key: &Fingerprint) -> Self {
        Self::with_mark(CENTRALS, listen_address, &PublicKey(*key))
    }

    /// A peer, which only those who know its device key can recognise.
    pub fn peer(listen_address: SocketAddr, device: &PublicKey) -> Self {
        Self::with_mark(PEERS, listen_address, device)
    }

    fn with_mark(service_type: &'static str, listen_address: SocketAddr, key: &PublicKey) -> Self {
        let salt: [u8; 16] = rand::random();
        Self {
            service_type,
            listen_address,
            txt_values: vec![
                ("v", "1".into()),
                ("s", URL_SAFE_NO_PAD.encode(salt)),
                ("d", URL_SAFE_NO_PAD.encode(mark(&salt, key))),
            ],
        }
    }
}

/// The mark by which those who know a device's key recognise it. To others it looks random. The sender changes it each
/// day, by a new `salt`.
pub fn mark(salt: &[u8; 16], device: &PublicKey) -> [u8; 16] {
    let key = blake3::derive_key(MARK_CONTEXT, salt);
    let hash = blake3::keyed_hash(&key, &device.0);
    let mut mark = [0; 16];
    mark.copy_from_slice(&hash.as_bytes()[..16]);
    mark
}

/// An announcement that was received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Heard {
    /// A central, once for each of its addresses.
    Central(Vec<FoundCentral>),
    /// A central that only those who know its key can recognise.
    KnownCentral(FoundPeer),
    /// A peer.
    Peer(FoundPeer),
}

/// A central, as it was announced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FoundCentral {
    /// Where it listens.
    pub address: SocketAddr,
    /// The key that it claims to have. The caller must know which key is the right one.
    pub pin: Fingerprint,
}

/// A peer, or a central for which no invitation is open, as it was announced. Only those who know its key can recognise
/// it, by its mark.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FoundPeer {
    /// Random input of the mark. The sender draws a new one at each start and each day.
    pub salt: [u8; 16],
    /// See [`mark()`].
    pub mark: [u8; 16],
    /// Where it listens: one address or more, all of private networks.
    pub addresses: Vec<SocketAddr>,
}

impl FoundPeer {
    /// Whether it claims to have this key.
    pub fn has_key(&self, key: &PublicKey) -> bool {
        mark(&self.salt, key) == self.mark
    }
}

/// The parts of a received announcement that we use, before they are checked.
pub(super) struct ReceivedAnnouncement<'a> {
    service_type: &'a str,
    addresses: Vec<IpAddr>,
    port: u16,
    /// Keys and values of the TXT record.
    txt_values: Vec<(&'a str, &'a [u8])>,
}

impl<'a> From<&'a ResolvedService> for ReceivedAnnouncement<'a> {
    fn from(service: &'a ResolvedService) -> Self {
        // One value more than is allowed, so that `parse_announcement` sees that there are too many.
        let properties = service.txt_properties.iter().take(VALUES_MAX + 1);
        Self {
            service_type: &service.ty_domain,
            addresses: service.addresses.iter().map(|ip| ip.to_ip_addr()).collect(),
            port: service.port,
            txt_values: properties.map(|it| (it.key(), it.val().unwrap_or_default())).collect(),
        }
    }
}

/// Checks an announcement and reads it. `None` if it does not have the form of ours.
pub(super) fn parse_announcement(received: &ReceivedAnnouncement<'_>) -> Option<Heard> {
    if received.txt_values.len() > VALUES_MAX || received.port == 0 || txt_value(received, "v")? != b"1" {
        return None;
    }
    // Sorted, because the daemon gives the addresses in no fixed order.
    let mut ips: Vec<Ipv4Addr> = received.addresses.iter().copied().filter_map(private_ipv4).collect();
    ips.sort_unstable();
    ips.dedup();
    ips.truncate(ADDRESSES_MAX);
    if ips.is_empty() {
        return None;
    }
    let addresses = ips.into_iter().map(|ip| SocketAddr::from((ip, received.port)));
    if let (CENTRALS, Some(pin)) = (received.service_type, txt_bytes(received, "pin")) {
        return Some(Heard::Central(addresses.map(|address| FoundCentral { address, pin }).collect()));
    }
    let (salt, mark) = (txt_bytes(received, "s")?, txt_bytes(received, "d")?);
    let found_peer = FoundPeer { salt, mark, addresses: addresses.collect() };
    match received.service_type {
        CENTRALS => Some(Heard::KnownCentral(found_peer)),
        PEERS => Some(Heard::Peer(found_peer)),
        _ => None,
    }
}

/// The address if it is one of a private network (RFC 1918, RFC 3927, RFC 6598). Others are not used: an announcement
/// could make us connect to any machine on the internet.
fn private_ipv4(ip: IpAddr) -> Option<Ipv4Addr> {
    let IpAddr::V4(ip) = ip else { return None };
    // 100.64.0.0/10, which providers use between their customers and the internet.
    let is_shared = ip.octets()[0] == 100 && (64..128).contains(&ip.octets()[1]);
    (ip.is_private() || ip.is_link_local() || is_shared).then_some(ip)
}

/// The value of a key in the TXT record. `None` if it is missing, too long, or there are several.
fn txt_value<'a>(received: &ReceivedAnnouncement<'a>, key: &str) -> Option<&'a [u8]> {
    let mut values = received.txt_values.iter().filter(|(name, _)| *name == key);
    let (_, value) = values.next()?;
    (value.len() <= VALUE_BYTES_MAX && values.next().is_none()).then_some(*value)
}

/// A value that is `N` bytes in base64url.
fn txt_bytes<const N: usize>(received: &ReceivedAnnouncement<'_>, key: &str) -> Option<[u8; N]> {
    URL_SAFE_NO_PAD.decode(txt_value(received, key)?).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    fn device(n: u8) -> PublicKey {
        PublicKey([n; 32])
    }

    /// Reads an announcement of ours as another machine would.
    fn parse_ours(sent: &Announcement, addresses: &[&str]) -> Option<Heard> {
        parse_announcement(&ReceivedAnnouncement {
            service_type: sent.service_type,
            addresses: addresses.iter().map(|text| ip(text)).collect(),
            port: sent.listen_address.port(),
            txt_values: sent.txt_values.iter().map(|(key, value)| (*key, value.as_bytes())).collect(),
        })
    }

    fn listen_address() -> SocketAddr {
        "0.0.0.0:7440".parse().unwrap()
    }

    #[test]
    fn other_machines_can_read_our_announcements() {
        let key = [9; 32];
        let central = Announcement::central(listen_address(), &key);
        let found = |text: &str| FoundCentral { address: SocketAddr::new(ip(text), 7440), pin: key };
        assert_eq!(
            parse_ours(&central, &["192.168.1.5", "10.0.0.5"]),
            Some(Heard::Central(vec![found("10.0.0.5"), found("192.168.1.5")]))
        );
        let peer = Announcement::peer(listen_address(), &device(1));
        let Some(Heard::Peer(heard)) = parse_ours(&peer, &["10.0.0.5"]) else { panic!("{peer:?}") };
        assert_eq!(heard.addresses, ["10.0.0.5:7440".parse().unwrap()]);
        // Those who know the device recognise it. The mark of another device, or of another announcement, is different.
        assert_eq!(heard.mark, mark(&heard.salt, &device(1)));
        assert_ne!(heard.mark, mark(&heard.salt, &device(2)));
        let Some(Heard::Peer(again)) =
            parse_ours(&Announcement::peer(listen_address(), &device(1)), &["10.0.0.5"])
        else {
            panic!()
        };
        assert_ne!(heard.mark, again.mark);
        // A central without an open invitation can be recognised by those who know its key, and by nobody else.
        let central = Announcement::known_central(listen_address(), &key);
        let Some(Heard::KnownCentral(heard)) = parse_ours(&central, &["10.0.0.5"]) else {
            panic!("{central:?}")
        };
        assert!(heard.has_key(&PublicKey(key)) && !heard.has_key(&device(1)));
        assert!(
            central.txt_values.iter().all(|(_, value)| !URL_SAFE_NO_PAD.encode(key).contains(value.as_str()))
        );
    }

    #[test]
    fn an_announcement_contains_nothing_about_device_user_or_machine() {
        let peer = Announcement::peer(listen_address(), &device(7));
        let keys: Vec<&str> = peer.txt_values.iter().map(|(key, _)| *key).collect();
        assert_eq!(keys, ["v", "s", "d"]);
        let key = URL_SAFE_NO_PAD.encode(device(7).0);
        // Salt and mark have 16 bytes, which are 22 letters of base64url.
        assert!(
            peer.txt_values
                .iter()
                .all(|(_, value)| value.len() <= 22 && !key.contains(value.as_str()) || value == "1")
        );
    }

    /// Only addresses of private networks are used: an announcement must not send us elsewhere.
    #[test]
    fn addresses_outside_private_networks_are_ignored() {
        let central = Announcement::central(listen_address(), &[9; 32]);
        for text in [
            "8.8.8.8", "127.0.0.1", "0.0.0.0", "224.0.0.251", "255.255.255.255", "192.0.2.1", "100.128.0.1",
            "172.32.0.1", "::1", "fe80::1", "2001:db8::1",
        ] {
            assert_eq!(parse_ours(&central, &[text]), None, "{text}");
        }
        for text in
            ["10.255.0.1", "172.16.0.1", "192.168.255.254", "169.254.1.1", "100.64.0.1", "100.127.255.255"]
        {
            assert!(parse_ours(&central, &[text]).is_some(), "{text}");
        }
    }

    #[test]
    fn more_addresses_or_values_than_the_limits_are_ignored() {
        let key = URL_SAFE_NO_PAD.encode([9; 32]);
        assert_eq!(key.len(), VALUE_BYTES_MAX);
        let parse = |txt_values: Vec<(&str, &[u8])>, addresses: usize| {
            let addresses = (0..addresses).map(|n| IpAddr::from([10, 0, 0, n as u8])).collect();
            parse_announcement(&ReceivedAnnouncement {
                service_type: CENTRALS,
                addresses,
                port: 7,
                txt_values,
            })
        };
        let ours = || vec![("v", &b"1"[..]), ("pin", key.as_bytes())];
        let count = |heard: Option<Heard>| match heard {
            Some(Heard::Central(all)) => all.len(),
            _ => 0,
        };
        assert_eq!(count(parse(ours(), ADDRESSES_MAX)), ADDRESSES_MAX);
        assert_eq!(count(parse(ours(), ADDRESSES_MAX + 1)), ADDRESSES_MAX, "one more is ignored");
        let with = |more: usize| [ours(), vec![("x", &b"y"[..]); more]].concat();
        assert!(parse(with(VALUES_MAX - 2), 1).is_some());
        assert_eq!(parse(with(VALUES_MAX - 1), 1), None);
        let long = [key.as_bytes(), b"A"].concat();
        assert_eq!(parse(vec![("v", b"1"), ("pin", &long)], 1), None);
    }

    #[test]
    fn announcements_of_another_form_are_ignored() {
        let key = URL_SAFE_NO_PAD.encode([9; 32]);
        let key = key.as_bytes();
        let parse = |service_type: &str, port: u16, values: &[(&str, &[u8])]| {
            let (addresses, txt_values) = (vec![ip("10.0.0.1")], values.to_vec());
            parse_announcement(&ReceivedAnnouncement { service_type, addresses, port, txt_values })
        };
        assert!(parse(CENTRALS, 7, &[("v", b"1"), ("pin", key)]).is_some());
        for (kind, port, values) in [
            (CENTRALS, 0, &[("v", &b"1"[..]), ("pin", key)][..]),
            (CENTRALS, 7, &[("v", b"2"), ("pin", key)]),
            (CENTRALS, 7, &[("pin", key)]),
            (CENTRALS, 7, &[("v", b"1")]),
            (CENTRALS, 7, &[("v", b"1"), ("pin", b"\xff\xfe")]),
            (CENTRALS, 7, &[("v", b"1"), ("pin", &key[1..])]),
            (CENTRALS, 7, &[("v", b"1"), ("pin", key), ("pin", key)]),
            (PEERS, 7, &[("v", b"1"), ("s", key), ("d", key)]),
            ("_ipp._tcp.local.", 7, &[("v", b"1"), ("pin", key)]),
        ] {
            assert_eq!(parse(kind, port, values), None, "{kind} {port} {values:?}");
        }
    }
}
