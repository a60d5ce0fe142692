//! Decides whether other machines may connect to this node.
//!
//! At first a node listens on loopback, so only programs on this machine reach it. Three things open it to other machines:
//!
//! * The user invites somebody, or somebody moves out of the household. The node notes that in its database, and stays open after every restart.
//! * The node uses a central (the server at which members find each other) on another machine. If that is the built-in central of
//!   that machine, the node also stays open after its account has come home.
//! * A member is out of reach, and the router is willing to map a port (`discovery/internet/open_port.rs`). That is noted too.
//!
//! The setting `lan = false` forbids all three. This file has these rules, and what its modules share:
//!
//! * `guests` opens the ports for an invitation.
//! * `open_ports` lists them for the command `doctor`.
//! * `local_central` checks the port of a central on this machine.

mod invitees;
mod local_central;
mod open_ports;

use std::net::{IpAddr, SocketAddr};

use crate::space::{IfUnreadable, Single, Space};
use central::client::Fingerprint;
use messages::Failure;
use net::Net;

use crate::run::{Handle, Node};
use crate::{ANY_PORT, CentralChoice};

pub use crate::access::reach::invitees::open_to_album_guests;
pub use crate::access::reach::invitees::{GuestAccess, Network, open_to_guests, open_without_central};
pub use crate::common::{is_loopback, own_addresses, reachable_addresses, way_name};
pub use open_ports::list_open_ports;

/// The port on which this home has accepted connections last.
pub(crate) const LAST_PORT: Single<u16> = Space::plain("node", IfUnreadable::Absent).under(b"port");

/// The database key that exists once an invitation has opened this node to the local network.
pub(crate) const HAS_INVITED: Single<()> = Space::marks("node", IfUnreadable::Absent).under(b"lan");
/// The database key that exists once this node has listened for the local network with the built-in central of another machine.
pub(crate) const HAD_OTHERS_CENTRAL: Single<()> =
    Space::marks("node", IfUnreadable::Absent).under(b"had-others-central");

impl Node {
    /// Whether this home's central is the built-in one of another machine. Few members share such a central.
    pub(crate) fn uses_others_built_in_central(&self) -> bool {
        let central = &self.config.central;
        !central.is_on_this_machine() && central.name().parse().is_ok_and(crate::common::is_built_in_central)
    }

    /// The IP address on which this node listens for the local network from its start, if it does.
    pub(crate) fn lan_address_at_start(&self) -> Option<IpAddr> {
        let had_others_central = HAD_OTHERS_CENTRAL.value(self.db()).is_some();

        if had_others_central || !self.config.central.is_on_this_machine() {
            self.lan_address_if_allowed()
        } else {
            self.lan_address_if_opened()
        }
    }

    /// Called when the node listens on `address`. Members who reach it there must still do so once it has its own central.
    pub(crate) fn note_others_central(&mut self, address: SocketAddr) {
        if self.uses_others_built_in_central() && !address.ip().is_loopback() {
            self.queue(HAD_OTHERS_CENTRAL.set(&()));
        }
    }

    /// The IP address on which this node may listen for the local network: `0.0.0.0`, except in tests. `None` if `lan = false`,
    /// `--no-lan` or a loopback address after `--listen` keeps the node on this machine.
    pub(crate) fn lan_address_if_allowed(&self) -> Option<IpAddr> {
        let is_kept_here = self.config.listen.is_some_and(|address| address.ip().is_loopback());
        if is_kept_here { None } else { self.lan_address }
    }

    /// [`Node::lan_address_if_allowed`], but `None` until an invitation has opened this node to the local network. If the
    /// database cannot say, the node stays closed.
    pub(crate) fn lan_address_if_opened(&self) -> Option<IpAddr> {
        let has_invited = HAS_INVITED.value(self.db()).is_some();
        self.lan_address_if_allowed().filter(|_| has_invited)
    }

    /// Notes that this node listens for the local network now, so that it does so after a restart too.
    fn note_open_to_lan(&mut self, address: SocketAddr) {
        self.queue(HAS_INVITED.set(&()));
        self.note_listen_address(address);
    }

    /// Stores the port of a new listener, so that the next start takes the same one.
    fn note_listen_address(&mut self, address: SocketAddr) {
        self.queue(LAST_PORT.set(&address.port()));
        // The update tells the central the new address, and the central tells the other members.
        self.central.request_update();
    }
}

/// Adds a listener for other machines, after `join` or `link` has changed to a central on another machine. After a
/// restart the node listens there from the beginning.
pub(crate) async fn listen_for_other_machines(handle: &Handle) -> Result<(), Failure> {
    let find_missing_listener = |node: &mut Node| {
        let net = node.net.clone()?;
        let lan_address = node.lan_address_if_allowed()?;
        let is_on_loopback = net.local_addr().ip().is_loopback();
        // If the user chose an address with `--listen`, only an invitation adds another one.
        let is_wanted = !node.config.central.is_on_this_machine() && node.config.listen.is_none();
        (is_on_loopback && is_wanted).then_some((net, lan_address))
    };
    let Some((net, lan_address)) = handle.with(find_missing_listener).await? else {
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

/// A copy of what decides who can connect, for tasks that work outside the node's loop.
struct ReachSettings {
    central: CentralChoice,
    /// The central's key; `None` if this node has not reached the central since it started.
    central_key: Option<Fingerprint>,
    /// See [`Node::lan_address_if_allowed`].
    lan_address: Option<IpAddr>,
    /// Whether the central announces itself in the local network (mDNS).
    has_mdns: bool,
    /// Has this node's listeners; `None` while nobody is logged in.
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

fn why_settings_forbid_lan() -> String {
    "lan = false, --no-lan or --listen keeps calotype on this computer".to_owned()
}

/// Whether the local network can connect to a program that listens on `address`. Tests on one machine set `lan_address` to
/// a loopback address, which then stands for the network.
fn is_open_to_lan(address: SocketAddr, lan_address: IpAddr) -> bool {
    address.ip() == lan_address || !address.ip().is_loopback()
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;
    use crate::run::Input;
    use crate::run::disk_failure_tests::start;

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
