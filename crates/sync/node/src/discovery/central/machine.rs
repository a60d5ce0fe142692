//! Tells on whose machine the central server runs, so that messages can name the machine that is out of reach.

use std::net::{Ipv4Addr, SocketAddr};

use crate::CentralChoice;
use crate::common::KnownDevice;
use crate::run::Node;

/// The member's device that has the IP address of this home's central.
fn device_with_central(node: &Node) -> Option<&KnownDevice> {
    let CentralChoice::Address(address) = &node.config.central else { return None };
    // Every device names this address for itself.
    let ip = Some(address.parse::<SocketAddr>().ok()?.ip()).filter(|ip| *ip != Ipv4Addr::LOCALHOST)?;
    let devices = node.known_devices.values();
    let devices = devices.filter(|known| known.central_addresses.iter().any(|address| address.ip() == ip));
    // Of several homes on that machine, any one names it.
    devices.max_by_key(|known| known.last_seen_ms)
}

/// The machine of this home's central, such as `alice's computer (desk)`, if one member's device has that central's IP address.
pub fn central_machine(node: &Node) -> Option<String> {
    let known = device_with_central(node)?;
    let user = node.name_of(&known.certificate.user());
    Some(match &known.label {
        Some(label) => format!("{user}'s computer ({label})"),
        None => format!("{user}'s computer"),
    })
}

/// Says that the central at `address` cannot be reached, if it is this home's own and its machine is known.
pub fn machine_off_message(node: &Node, address: &str) -> Option<String> {
    let machine = central_machine(node).filter(|_| node.config.central.name() == address)?;
    Some(format!("{machine} has the central server at {address}, which cannot be reached from here"))
}

/// How to bring the account to this computer, if its central is on the computer of somebody else.
pub fn way_home_hint(node: &Node) -> Option<String> {
    let account = node.account.as_ref().filter(|account| account.confirmed)?;
    if device_with_central(node)?.certificate.user() == account.certificate.user() {
        return None;
    }

    let name = terminal::as_argument(&account.name);
    Some(format!(
        "your albums work without it. To bring your account to this computer, end calotype (\0calotype service stop) and type: \
         \0calotype --central embedded login {name}"
    ))
}
