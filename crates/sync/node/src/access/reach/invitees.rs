//! Opens this machine to the local network when the user makes a code, such as `7-carpet-monkey-lamp`. The commands `invite`
//! and `approve-device` call [`open_to_guests`].
//!
//! A *guest* is whoever types the code on another machine. The guest connects to two ports: first to the central (the server
//! through which the code is checked), then to this node. So [`open_to_guests`] opens the central, then the node, and then
//! works out what the guest has to type:
//!
//! | the central is | the guest types |
//! |---|---|
//! | the built-in one, which announces itself (mDNS) | the code alone |
//! | any other on this machine | the code and [`Network::central`] |
//! | on another machine; then nothing is opened here | the code and [`GuestAccess::chosen_central`] |

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

use central::embedded;
use messages::Failure;
use serde::{Deserialize, Serialize};

use super::local_central::{find_outside_address, open_embedded_address, why_embedded_is_closed};
use super::{ReachSettings, is_open_to_lan, read_settings, why_settings_forbid_lan};
use crate::common::{own_addresses, reachable_addresses};
use crate::health::diagnose::{Finding, InternetCheck};
use crate::run::{Handle, Node};
use crate::{ANY_PORT, CentralChoice};

/// How a guest reaches the central, to use a code there.
pub struct GuestAccess {
    /// The central that the user has chosen, as the settings name it; `None` for the built-in one. A guest types this address only
    /// if that central is on another machine; otherwise [`Network::central`].
    pub chosen_central: Option<String>,
    /// How the code can be used; `None` if the central is on another machine.
    pub network: Option<Network>,
}

/// How guests can use a code whose central runs on this machine. It is a part of the commands' replies.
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
    /// Why it does not work across the internet, or may not, in the words of `doctor`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub internet_problem: Option<Box<Finding>>,
}

impl Network {
    /// Notes whether the code works across the internet. `has_number` says whether it has got a number by which it is found there.
    pub fn note_internet(&mut self, check: &InternetCheck, has_number: bool) {
        self.internet =
            has_number && matches!(check, InternetCheck::OuterAddress { .. } | InternetCheck::Routes(_));
        // A code that works on this machine only has its reason already.
        if self.closed.is_none() {
            self.internet_problem = check.problem_of_code(has_number).map(Box::new);
        }
    }
}

/// Lets the local network connect from now on, and returns how a guest gets here. For `code_lifetime`, while the code is
/// valid, the built-in central also shows its key in the local network, so that guests can find it.
/// Fails only if the node is ending. If the network cannot connect, [`Network::closed`] says why.
pub async fn open_to_guests(handle: &Handle, code_lifetime: Duration) -> Result<GuestAccess, Failure> {
    let settings = handle.with(read_settings).await?;
    let chosen_central = match &settings.central {
        CentralChoice::Address(address) => Some(address.clone()),
        CentralChoice::Embedded { .. } => None,
    };
    if !settings.central.is_on_this_machine() {
        return Ok(GuestAccess { chosen_central, network: None });
    }
    let opened = open_to_lan(handle, &settings, code_lifetime).await;
    let network = opened.unwrap_or_else(|why| Network { closed: Some(why), ..Network::default() });
    Ok(GuestAccess { chosen_central, network: Some(network) })
}

/// As [`open_to_guests`], for a code that leads into an album. If this home uses the built-in central of another computer, guests
/// are sent straight to this node. With that central's address behind the code, their accounts would move there.
pub async fn open_to_album_guests(handle: &Handle, code_lifetime: Duration) -> Result<GuestAccess, Failure> {
    let may_go_direct = |node: &mut Node| node.uses_others_built_in_central() && node.may_use_mdns();

    if handle.with(may_go_direct).await? {
        let network = open_without_central(handle).await?;
        return Ok(GuestAccess { chosen_central: None, network: Some(network) });
    }
    open_to_guests(handle, code_lifetime).await
}

/// Lets the local network connect to this node from now on, for those who come without a central. [`Network::central`] is this
/// node's own address then. Fails only if the node is ending.
pub async fn open_without_central(handle: &Handle) -> Result<Network, Failure> {
    let settings = handle.with(read_settings).await?;
    let opened = match settings.lan_address {
        Some(lan_address) => open_node(handle, &settings, lan_address).await,
        None => Err(why_settings_forbid_lan()),
    };
    let node = match opened {
        Ok(node) => node,
        Err(why) => return Ok(Network { closed: Some(why), ..Network::default() }),
    };
    Ok(Network {
        addresses: own_addresses().iter().map(ToString::to_string).collect(),
        central: reachable_addresses(node.address).into_iter().next().filter(|_| !settings.has_mdns),
        ports: vec![node.address.port()],
        opened: !node.was_open,
        ..Network::default()
    })
}

/// Makes the central and this node listen for the local network, unless they do already. Fails with the reason; a central
/// that was opened before the failure stays open.
async fn open_to_lan(
    handle: &Handle,
    settings: &ReachSettings,
    code_lifetime: Duration,
) -> Result<Network, String> {
    let lan_address = settings.lan_address.ok_or_else(why_settings_forbid_lan)?;
    let central = open_central(settings, lan_address, code_lifetime).await?;
    let node = open_node(handle, settings, lan_address).await?;
    let own_addresses = own_addresses();
    Ok(Network {
        central: address_to_type(settings, central.address, &own_addresses)
            .map(|address| address.to_string()),
        addresses: own_addresses.iter().map(ToString::to_string).collect(),
        ports: vec![central.address.port(), node.address.port()],
        opened: !node.was_open || !central.was_open,
        // The command `invite` adds what concerns the internet, once it has asked the DHT.
        ..Network::default()
    })
}

/// An address to which the local network can connect.
struct OpenAddress {
    address: SocketAddr,
    /// Whether it could connect before this code was made.
    was_open: bool,
}

/// Makes the built-in central listen for the local network. The user runs any other central, so that one is only checked.
async fn open_central(
    settings: &ReachSettings,
    lan_address: IpAddr,
    code_lifetime: Duration,
) -> Result<OpenAddress, String> {
    match &settings.central {
        CentralChoice::Embedded { dir } => {
            let was_open = open_embedded_address(dir, lan_address).is_some();
            let address =
                embedded::open_to_lan(dir, code_lifetime).await.map_err(|error| error.to_string())?;
            if !is_open_to_lan(address, lan_address) {
                return Err(why_embedded_is_closed(dir));
            }
            Ok(OpenAddress { address, was_open })
        }
        CentralChoice::Address(address) => {
            let address = find_outside_address(address, settings.central_key).await?;
            Ok(OpenAddress { address, was_open: true })
        }
    }
}

/// Makes this node listen for the local network, now and after every restart.
async fn open_node(
    handle: &Handle,
    settings: &ReachSettings,
    lan_address: IpAddr,
) -> Result<OpenAddress, String> {
    let net = settings.net.as_ref().ok_or("nobody is logged in")?;
    // This is the address of the newest listener. So a listener that an earlier code added is found, and no second one is added.
    let mut address = net.local_addr();
    let was_open = is_open_to_lan(address, lan_address);
    if !was_open {
        address =
            net.add_listener((lan_address, ANY_PORT).into()).await.map_err(|error| error.to_string())?;
    }
    handle.with(move |node| node.note_open_to_lan(address)).await.map_err(|failure| failure.message)?;
    Ok(OpenAddress { address, was_open })
}

/// The address that a guest types behind the code, for a central that listens on `central_address`. `None` if the guest's
/// machine finds the central by itself, or if this machine has no address to name.
fn address_to_type(
    settings: &ReachSettings,
    central_address: SocketAddr,
    own_addresses: &[Ipv4Addr],
) -> Option<SocketAddr> {
    let announces_itself = matches!(settings.central, CentralChoice::Embedded { .. }) && settings.has_mdns;
    if announces_itself {
        None
    } else if central_address.ip().is_unspecified() {
        // `0.0.0.0` means every address of this machine, and the guest needs one of them.
        own_addresses.first().map(|ip| SocketAddr::from((*ip, central_address.port())))
    } else {
        Some(central_address)
    }
}
