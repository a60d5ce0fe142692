//! What `doctor` learns from the central, the server that keeps the accounts and tells members each other's addresses.
//!
//! [`ask_central`] finds out, in this order: whether the central can be reached, whether this node has a session (is logged in)
//! there, and which devices of the members it knows.

use ::central::proto::PeerEntry;
use ::central::{Client, Pin};
use node::CentralChoice;
use node::health::diagnose::{CentralCheck, NameOwner};
use tokio::time::{Instant, timeout_at};

use super::POLL_INTERVAL;
use super::own_node::OwnNode;
use commands_core::prelude::*;

/// How long to wait for the node's own connection with the central. After that a second one is tried, to learn why.
const CONNECT_WAIT: Duration = Duration::from_millis(1_500);
/// How long to wait for the node's own session before it counts as missing.
const SESSION_WAIT: Duration = Duration::from_millis(1_500);
/// How long before the deadline the questions about albums stop, so that what was found until then is reported.
const REPORT_TIME: Duration = Duration::from_millis(200);

/// What the central said.
#[derive(Default)]
pub(super) struct CentralFindings {
    pub central: CentralCheck,
    /// Addresses that the central has for this device, but that are not this node's: a copy of its data folder runs there.
    pub copy_addresses: Vec<String>,
    /// The members' devices in the entered albums that it was asked about.
    pub peers: Vec<(AlbumId, Vec<PeerEntry>)>,
    /// Devices whose address the central knows now; `None` if it was not asked about all members.
    pub announced: Option<BTreeSet<PublicKey>>,
}

pub(super) async fn ask_central(handle: &Handle, own_node: &OwnNode, deadline: Instant) -> CentralFindings {
    let without_answers = |central| CentralFindings { central, ..CentralFindings::default() };
    let client = match central::wait_for_client(handle, CONNECT_WAIT).await {
        Ok(client) => client,
        Err(failure) => match connect_again(own_node).await {
            Some(Ok(client)) => client,
            Some(Err(CentralCheck::Unreachable { address, why })) => {
                let asked = address.clone();
                let machine_off = handle.with(move |node| central::machine_off_message(node, &asked)).await;
                let why = machine_off.ok().flatten().unwrap_or(why);
                return without_answers(CentralCheck::Unreachable { address, why });
            }
            Some(Err(central)) => return without_answers(central),
            None => {
                // The address of the built-in central is not known before this node has connected with it.
                let address = own_node.address.clone().unwrap_or_else(|| "this computer".into());
                return without_answers(CentralCheck::Unreachable { address, why: failure.message });
            }
        },
    };
    let mut findings = CentralFindings::default();
    let (session_error, name_owner) = check_session(handle, own_node, &client).await;
    if session_error.is_none() && own_node.name.is_some() {
        // The central has answered, so it can be reached, also if there is no time to ask about every album.
        let _ = timeout_at(deadline - REPORT_TIME, ask_for_peers(&client, own_node, &mut findings)).await;
    }
    let address = handle.with(|node| node.central.address.clone()).await;
    findings.central = CentralCheck::Connected {
        address: address.ok().flatten().or_else(|| own_node.address.clone()).unwrap_or_default(),
        server: client.server().to_owned(),
        ahead_ms: client.clock_ahead_ms(),
        session_error,
        name_owner,
    };
    findings
}

/// Asks for the members' devices in the entered albums, and notes them in `findings`. An album is left out if earlier answers
/// have named all its members.
async fn ask_for_peers(client: &Client, own_node: &OwnNode, findings: &mut CentralFindings) {
    let mut announced = BTreeSet::new();
    let mut named_users = BTreeSet::new();
    for (album, members) in &own_node.entered {
        if members.as_ref().is_some_and(|members| members.is_subset(&named_users)) {
            continue;
        }
        let Ok(peers) = client.album_peers(album).await else { continue };
        named_users.extend(peers.iter().map(|peer| peer.user));
        let online_peers = peers.iter().filter(|peer| !peer.addresses.is_empty());
        announced.extend(online_peers.map(|peer| peer.cert.device));
        // The same in each album: a device has one list of addresses at the central.
        if let Some(own_entry) = peers.iter().find(|peer| Some(peer.cert.device) == own_node.device) {
            let is_elsewhere = |address: &&String| !own_node.announces.contains(address);
            findings.copy_addresses = own_entry.addresses.iter().filter(is_elsewhere).cloned().collect();
        }
        findings.peers.push((*album, peers));
    }
    findings.announced = Some(announced);
}

/// Why there is no session (`None` if there is one, or if nobody is logged in), and who has the name of this node's account
/// at the central. `lookup` tells both, as it works only within a session.
async fn check_session(handle: &Handle, own_node: &OwnNode, client: &Client) -> (Option<String>, NameOwner) {
    let (Some(name), Some(user)) = (&own_node.name, own_node.user) else {
        return (None, NameOwner::ThisUser);
    };
    // The node may be opening the session just now.
    let deadline = Instant::now() + SESSION_WAIT;
    loop {
        let last_error = match central::ask_name_owner(client, name, user).await {
            Ok(owner) => return (None, owner),
            Err(error) => error.to_string(),
        };
        let refusal = handle.with(|node| node.central.session_error.clone()).await;
        match refusal {
            Ok(None) if Instant::now() < deadline => tokio::time::sleep(POLL_INTERVAL).await,
            Ok(refusal) => return (Some(refusal.unwrap_or(last_error)), NameOwner::ThisUser),
            Err(failure) => return (Some(failure.message), NameOwner::ThisUser),
        }
    }
}

/// Opens a second connection to the central, to learn what is wrong with the node's own; `None` if it is the built-in
/// central of this machine.
async fn connect_again(own_node: &OwnNode) -> Option<Result<Client, CentralCheck>> {
    let CentralChoice::Address(address) = &own_node.choice else { return None };
    let pin = own_node.pinned.map_or(Pin::FirstUse, Pin::Key);
    Some(match Client::connect(address, pin).await {
        Ok((client, _)) => Ok(client),
        Err(error) => Err(central::check_of_error(address.clone(), &error)),
    })
}
