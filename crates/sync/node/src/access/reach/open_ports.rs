//! Finds out for the command `doctor` whether somebody in the local network can use a code that was made here. They need two
//! TCP ports: that of the central (the server through which the code is checked), and that of this node. Nothing is opened
//! or changed here.

use messages::Failure;
use net::Net;

use super::local_central::{find_outside_address, open_embedded_address, why_embedded_is_closed};
use super::{ReachSettings, is_open_to_lan, read_settings, why_settings_forbid_lan};
use crate::CentralChoice;
use crate::run::Handle;

/// The TCP ports to which the local network can connect (the central's, then this node's), or the reason why it cannot.
/// Returns `None` if the central is on another machine. Fails only if the node is ending.
pub async fn list_open_ports(handle: &Handle) -> Result<Option<Result<Vec<u16>, String>>, Failure> {
    let settings = handle.with(read_settings).await?;
    if !settings.central.is_on_this_machine() {
        return Ok(None);
    }
    Ok(Some(find_open_ports(&settings).await))
}

/// The port of the central and that of this node, or why the local network cannot connect to one of them.
async fn find_open_ports(settings: &ReachSettings) -> Result<Vec<u16>, String> {
    let lan_address = settings.lan_address.ok_or_else(why_settings_forbid_lan)?;
    let central_address = match &settings.central {
        CentralChoice::Address(address) => find_outside_address(address, settings.central_key).await?,
        CentralChoice::Embedded { dir } => {
            open_embedded_address(dir, lan_address).ok_or_else(|| why_embedded_is_closed(dir))?
        }
    };
    match settings.net.as_ref().map(Net::local_addr) {
        Some(node_address) if is_open_to_lan(node_address, lan_address) => {
            Ok(vec![central_address.port(), node_address.port()])
        }
        _ => Err("calotype listens for this computer only".to_owned()),
    }
}
