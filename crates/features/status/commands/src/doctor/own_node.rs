//! What `doctor` observes about this machine: its account, disk and network, and whether others could connect to it. `doctor/mod.rs`
//! calls [`first_facts`] first, and then the three checks below it. The central is the server through which members find
//! each other.

use std::net::SocketAddr;

use ::central::client::Fingerprint;
use net::DialError;
use node::CentralChoice;
use node::access::reach;
use node::firewall::Firewall;
use node::health::diagnose::{
    AccountState, DiskSpace, Facts, GuestCheck, InternetCheck, RelayCheck, is_in_local_network,
};
use node::invitations::own_codes;
use tokio::time::Instant;

use commands_core::prelude::*;

/// This node's account, network and central, as they were when the check began.
#[derive(Clone)]
pub(super) struct OwnNode {
    /// The node's connections with other devices; `None` while it is offline.
    pub net: Option<net::Net>,
    pub device: Option<PublicKey>,
    pub user: Option<UserId>,
    /// Name of the account; `None` if nobody is logged in.
    pub name: Option<String>,
    /// The central that the settings name.
    pub choice: CentralChoice,
    /// The central's key that this node trusts.
    pub pinned: Option<Fingerprint>,
    /// Where the central is, or was when it last answered.
    pub address: Option<String>,
    /// Addresses at which others are told to connect to this node.
    pub announces: Vec<String>,
    /// The albums that the user has entered on this machine, each with its members if it has arrived.
    pub entered: Vec<(AlbumId, Option<BTreeSet<UserId>>)>,
}

/// What the node knows without asking anybody.
pub(super) fn first_facts(node: &Node) -> Facts {
    let name = node.account.as_ref().map(|account| account.name.clone());
    let (_, wanted_bytes) = node.engine.pending();
    let free_bytes = platform::disk::space(node.home.path()).map(|space| space.free_bytes);
    let counters = node.net.as_ref().map(net::Net::counters).unwrap_or_default();
    let totals = node.refusals.totals(&counters);
    // Lists and devices from the central that were refused, as a signature was missing or wrong.
    let unsigned_counts = ["central_list", "central_peer"].iter().filter_map(|kind| totals.get(*kind));
    Facts {
        too_old: node.too_old_computers(),
        account: match (name, node.signed_in) {
            (None, _) => AccountState::NoAccount,
            (Some(name), false) => AccountState::LoggedOut(name),
            (Some(name), true) => AccountState::LoggedIn(name),
        },
        disk: free_bytes.map(|free_bytes| DiskSpace { free_bytes, wanted_bytes }),
        is_home_open: platform::private::is_open(node.home.path()).unwrap_or(false),
        network_disk: platform::disk::network_file_system(node.home.path()),
        open_files_max: platform::process::open_files_max(),
        relays: node.signed_in.then(|| check_relays(node)),
        listen_address: node.net.as_ref().map(net::Net::local_addr),
        unsigned_count: unsigned_counts.sum(),
        may_lack_lan_permission: platform::machine::may_deny_local_network()
            && !node
                .net
                .iter()
                .flat_map(net::Net::links)
                .any(|link| link.dialled && is_in_local_network(&link.address)),
        ..Facts::default()
    }
}

/// The relays in use, which pass data between devices that cannot connect directly; and why further centrals are not available.
fn check_relays(node: &Node) -> RelayCheck {
    let further_centrals = node.central.more_centrals.iter();
    let unavailable = further_centrals.filter_map(|(address, why)| Some((address.clone(), why.clone()?)));
    RelayCheck { in_use: node.central.relays.addresses(), unavailable: unavailable.collect() }
}

impl OwnNode {
    pub(super) fn read(node: &Node) -> Self {
        let account = node.account.as_ref();
        let listen_address = node.net.as_ref().map(net::Net::local_addr);
        let address = match &node.config.central {
            CentralChoice::Address(address) => Some(address.clone()),
            CentralChoice::Embedded { .. } => node.central.address.clone(),
        };
        OwnNode {
            net: node.net.clone(),
            device: account.map(|account| account.certificate.device),
            user: node.user(),
            name: account.filter(|_| node.signed_in).map(|account| account.name.clone()),
            pinned: address.as_ref().and_then(|address| central::pinned_key(node, address)),
            choice: node.config.central.clone(),
            address,
            announces: listen_address.map(reach::reachable_addresses).unwrap_or_default(),
            entered: node.entered_albums.iter().map(|id| (*id, central::members_of(node, id))).collect(),
        }
    }
}

/// Connects to this node at the addresses that others are given, to see whether at least this machine gets through.
pub(super) async fn try_own_addresses(own_node: &OwnNode) -> Vec<(SocketAddr, Result<(), DialError>)> {
    let (Some(net), Some(device)) = (&own_node.net, own_node.device) else { return Vec::new() };
    let mut results = Vec::new();
    let addresses = own_node.announces.iter().filter_map(|address| address.parse::<SocketAddr>().ok());
    for address in addresses.filter(|address| !address.ip().is_loopback()) {
        results.push((address, net.try_once(device, address).await));
    }
    results
}

/// How the internet sees this machine, if others are meant to find it there. The public DHT tells that.
pub(super) async fn ask_internet(handle: &Handle) -> InternetCheck {
    let Ok((internet, true)) = handle.with(|node| (node.internet.clone(), node.searches_internet())).await
    else {
        return InternetCheck::NotAsked;
    };
    let began = Instant::now();
    // This has the DHT asked. The check then judges its answers as it does for `invite`.
    internet.public_address(handle).await;
    node::discovery::internet::check_since(handle, began).await
}

/// Whether somebody whom this user has invited could connect to this machine; `None` if no invitation code is open.
pub(super) async fn check_guests(handle: &Handle, own_node: &OwnNode) -> Result<Option<GuestCheck>> {
    let find_open_code = |node: &mut Node| {
        own_codes::all(node)
            .into_iter()
            .find(|code| code.is_open() && !code.is_direct)
            .map(|own_code| own_code.number)
    };
    let Some(code) = handle.with(find_open_code).await? else { return Ok(None) };
    let open_ports = reach::list_open_ports(handle).await?;
    let (closed_because, ports) = match open_ports {
        Some(Ok(ports)) => (None, ports),
        Some(Err(why)) => (Some(why), Vec::new()),
        // The central is on another machine, so guests do not connect to this one.
        None => return Ok(None),
    };
    // If another machine has connected to this one, the firewall is not in the way.
    let is_from_outside = |link: &net::LinkInfo| !link.dialled && !link.address.ip().is_loopback();
    let was_reached = own_node.net.iter().flat_map(net::Net::links).any(|link| is_from_outside(&link));
    Ok(Some(GuestCheck {
        code,
        closed_because,
        has_network: !reach::own_addresses().is_empty(),
        firewall: Firewall::active().filter(|_| !was_reached),
        ports,
    }))
}
