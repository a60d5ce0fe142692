//! Tells on whose machine the central server runs, so that messages can name the machine that is off.

use std::net::{Ipv4Addr, SocketAddr};

use crate::CentralChoice;
use crate::run::Node;

/// The machine of this home's central, such as `alice's computer (desk)`, if one member's device has that central's IP address.
pub fn central_machine(node: &Node) -> Option<String> {
    let CentralChoice::Address(address) = &node.config.central else { return None };
    // Every device names this address for itself.
    let ip = Some(address.parse::<SocketAddr>().ok()?.ip()).filter(|ip| *ip != Ipv4Addr::LOCALHOST)?;
    let devices = node.known_devices.values();
    let devices = devices.filter(|known| known.central_addresses.iter().any(|address| address.ip() == ip));
    // Of several homes on that machine, any one names it.
    let known = devices.max_by_key(|known| known.last_seen_ms)?;
    let user = node.name_of(&known.certificate.user());
    Some(match &known.label {
        Some(label) => format!("{user}'s computer ({label})"),
        None => format!("{user}'s computer"),
    })
}

/// Says that the central at `address` cannot be reached, if it is this home's own and its machine is known.
pub fn machine_off_message(node: &Node, address: &str) -> Option<String> {
    let machine = central_machine(node).filter(|_| node.config.central.name() == address)?;
    Some(format!("{machine} has the central server at {address}, and is off or does not run calotype"))
}
