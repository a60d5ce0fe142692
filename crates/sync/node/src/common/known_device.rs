//! What the node remembers of a member's device, and the limits of that. `discovery/address_book.rs` keeps it up to date.

use std::net::SocketAddr;

use crate::space::{IfUnreadable, Space};
use crdt::id::PublicKey;
use crdt::keys::Certificate;
use serde::{Deserialize, Serialize};

use crate::without_duplicates;

/// By the key of the device.
pub const KNOWN_DEVICES: Space<PublicKey, KnownDevice> = Space::json("devices", IfUnreadable::Absent);

/// Largest number of devices to remember, so that a member who names devices without end cannot fill the memory.
pub const DEVICES_MAX: usize = 4_096;
/// Largest number of addresses to remember for a device from each source: the central and the local network.
pub const ADDRESSES_MAX: usize = 6;

/// A device of a member, as this node remembers it.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct KnownDevice {
    pub certificate: Certificate,
    /// The name of the device's user; empty if it is not known.
    pub name: String,
    /// The addresses that the central told last.
    #[serde(rename = "addresses")]
    pub central_addresses: Vec<SocketAddr>,
    /// The address at which dialling last reached the device.
    #[serde(default, rename = "found")]
    pub last_address: Option<SocketAddr>,
    /// The addresses that the device announces in the local network.
    #[serde(skip)]
    pub local_addresses: Vec<SocketAddr>,
    /// When `local_addresses` was last updated, in milliseconds since the node started.
    #[serde(skip)]
    pub local_update_ms: Option<u64>,
    /// What the device calls itself.
    #[serde(default)]
    pub label: Option<String>,
    /// When a link with the device was last up, in milliseconds since 1970.
    #[serde(default, rename = "seen")]
    pub last_seen_ms: Option<u64>,
    /// The tag of the computer on which it was then (`computers`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub computer: Option<String>,
}

impl KnownDevice {
    pub fn new(certificate: Certificate) -> Self {
        Self {
            certificate,
            name: String::new(),
            central_addresses: Vec::new(),
            last_address: None,
            local_addresses: Vec::new(),
            local_update_ms: None,
            label: None,
            last_seen_ms: None,
            computer: None,
        }
    }

    /// The best address comes first: where the device was last found, then those of the local network, then those of the
    /// central.
    pub fn addresses_to_try(&self) -> Vec<SocketAddr> {
        let addresses = self.last_address.iter().chain(&self.local_addresses).chain(&self.central_addresses);
        without_duplicates(addresses.copied())
    }
}

#[cfg(test)]
mod tests {
    use crdt::keys::KeyPair;

    use super::*;

    fn at(port: u16) -> SocketAddr {
        SocketAddr::from(([192, 0, 2, 1], port))
    }

    /// A central that says something else, or nothing, does not make us forget where bob was found; and what the net
    /// keeps for dialling is room enough for all of it.
    #[test]
    fn the_address_where_a_device_was_found_comes_first_and_stays() {
        let root = KeyPair::from_seed(&[1; 32]);
        let mut known = KnownDevice::new(Certificate::issue(&root, &KeyPair::from_seed(&[2; 32]).public()));
        assert!(known.addresses_to_try().is_empty());
        known.central_addresses = vec![at(1), at(2)];
        known.last_address = Some(at(2));
        known.local_addresses = vec![at(3), at(1)];
        assert_eq!(known.addresses_to_try(), [at(2), at(3), at(1)]);
        let text = serde_json::to_string(&known).unwrap();
        let again: KnownDevice = serde_json::from_str(&text).unwrap();
        assert_eq!(again.addresses_to_try(), [at(2), at(1)], "what a local network said is not kept");
        const { assert!(2 * ADDRESSES_MAX < net::limits::ADDRESSES_MAX) };
    }

    #[test]
    fn a_device_that_an_earlier_release_has_stored_can_be_read() {
        let root = KeyPair::from_seed(&[1; 32]);
        let certificate = Certificate::issue(&root, &KeyPair::from_seed(&[2; 32]).public());
        let text =
            serde_json::json!({"certificate": certificate, "name": "bob", "addresses": ["192.0.2.1:7"]});
        let known: KnownDevice = serde_json::from_value(text).unwrap();
        assert_eq!((known.addresses_to_try(), known.last_seen_ms), (vec![at(7)], None));
    }
}
