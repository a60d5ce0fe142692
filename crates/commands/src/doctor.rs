//! `doctor`: finds out why this node does not connect with other members. This file collects the facts;
//! `node::diagnose` draws the conclusions.
//!
//! It takes ten seconds at most, in three stages: first it asks the central and the internet and tries this machine's own
//! addresses ([`CENTRAL_WAIT`]), then it tries the addresses of the members ([`MEMBERS_WAIT`]), and at last it asks for the
//! names of missing albums ([`NAMES_WAIT`]).

use std::net::SocketAddr;
use std::path::Path;

use ::central::client::Fingerprint;
use ::central::proto::{Code as Refused, PeerEntry};
use ::central::{Client, ClientError, Pin};
use net::DialError;
use node::CentralChoice;
use node::code::locate;
use node::code::own_codes::{self, OwnCode};
use node::diagnose::{
    AccountState, CentralCheck, Contact, Diagnosis, DiskSpace, Facts, GuestCheck, InternetCheck, Member,
    MissingAlbum, NameOwner, RelayCheck, diagnose,
};
use node::firewall::Firewall;
use node::internet::dht_silence::{self, SilenceCause};
use node::reach;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use crate::api::Progress;
use crate::prelude::*;
use crate::shared::entering::knows_own_role;

/// Time limit for asking the central and the internet, and for trying this node's own addresses.
const CENTRAL_WAIT: Duration = Duration::from_millis(4_000);
/// Time limit for trying the members' addresses after that. A handshake may take 5 s.
const MEMBERS_WAIT: Duration = Duration::from_millis(5_300);
/// How long to wait for the node's own connection with the central. After that a second one is tried, to learn why.
const CONNECT_WAIT: Duration = Duration::from_millis(1_500);
/// How long to wait for the node's own session before it counts as missing.
const SESSION_WAIT: Duration = Duration::from_millis(1_500);
/// How long to wait for the histories of missing albums, if anybody is linked.
const ARRIVE_WAIT: Duration = Duration::from_secs(1);
/// How long to wait for the names of missing albums.
const NAMES_WAIT: Duration = Duration::from_millis(500);
/// Time between two looks at the node while waiting.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Largest number of addresses to try. Of larger albums only a part is tried.
const ADDRESSES_TRIED_MAX: usize = 64;

/// Find out why this machine and the other members do not reach each other
///
/// Checks your account, the disk, the network, the central server and the clock, and tries to connect to each member
/// once. Whatever is wrong is told with the reason and with what to do. Takes 10 seconds at most; ends with 0 if
/// nothing is wrong, else with 7.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype doctor
  calotype doctor --json | jq -r '.findings[].next'
  /doctor")]
pub struct Doctor {}

impl Command for Doctor {
    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        let report_step = |doing: &str, steps_done| {
            let _ = progress_sender.try_send(Progress::new(doing, steps_done, 3, "steps"));
        };
        let central_deadline = Instant::now() + CENTRAL_WAIT;
        let members_deadline = central_deadline + MEMBERS_WAIT;
        report_step("asking the central server", 0);
        let (mut facts, own_node) = node.with(collect_facts).await?;
        // Listening to the local network takes as long as all the rest together, and has a time limit of its own.
        let listening = matches!(facts.account, AccountState::NoAccount)
            .then(|| tokio::spawn(locate::find_local_centrals(node.clone())));
        let CentralFindings { central, copy_addresses, peers, announced } =
            check_surroundings(node, &own_node, &mut facts, central_deadline).await;
        (facts.central, facts.copy_addresses) = (central, copy_addresses);

        report_step("connecting to the members", 1);
        let find_routes = node.with(move |node| {
            for (album, peers) in peers {
                central::learn_members(node, album, peers);
            }
            let missing = missing_albums(node);
            let mut routes = member_routes(node);
            routes.extend(missing.iter().flat_map(|album| possible_senders(node, *album)));
            (routes, missing)
        });
        let (mut routes, mut missing) = find_routes.await?;
        let failed_tries = try_members(&own_node, &routes, members_deadline).await;
        report_step("looking at the answers", 2);
        if !missing.is_empty() {
            missing = wait_for_albums(node, &own_node, members_deadline).await?;
            learn_names(node, &own_node).await?;
        }
        note_results(&mut routes, &own_node, announced.as_ref(), &failed_tries);
        let (routes_to_missing, routes): (Vec<MemberRoute>, Vec<MemberRoute>) =
            routes.into_iter().partition(|route| route.missing_album.is_some());
        facts.members = routes.into_iter().map(|route| route.member).collect();
        facts.missing_albums =
            node.with(move |node| missing_by_name(node, &missing, routes_to_missing)).await?;
        facts.guest_check = check_guests(node, &own_node).await?;
        if let Some(listening) = listening {
            facts.local_centrals = listening.await.ok().flatten();
        }
        Ok(Reply::Diagnosis(diagnose(&facts)))
    }
}

/// Asks the central and the internet, and tries this node's own addresses, all at the same time. Returns what the central
/// said; the rest goes into `facts`.
async fn check_surroundings(
    node: &Handle,
    own_node: &OwnNode,
    facts: &mut Facts,
    deadline: Instant,
) -> CentralFindings {
    let (findings, own_addresses, internet) = tokio::join!(
        timeout_at(deadline, ask_central(node, own_node)),
        timeout_at(deadline, try_own_addresses(own_node)),
        timeout_at(deadline, ask_internet(node)),
    );
    facts.internet = internet.unwrap_or(InternetCheck::DhtSilent(SilenceCause::Unknown));
    facts.own_addresses = own_addresses.unwrap_or_default();
    findings.unwrap_or_else(|_| CentralFindings {
        central: CentralCheck::Unreachable {
            address: own_node.address.clone().unwrap_or_default(),
            why: "it did not answer in time".into(),
        },
        ..CentralFindings::default()
    })
}

/// How the internet sees this machine, if others are meant to find it there.
async fn ask_internet(handle: &Handle) -> InternetCheck {
    let Ok((internet, true)) = handle.with(|node| (node.internet.clone(), node.searches_internet())).await
    else {
        return InternetCheck::NotAsked;
    };
    match internet.public_address(handle).await {
        Some(public) => InternetCheck::OuterAddress { ip: public.ip, keeps_ports: public.keeps_ports },
        None => InternetCheck::DhtSilent(dht_silence::find_cause().await),
    }
}

/// Albums that were entered, but whose history has not come far enough to say who this user is.
fn missing_albums(node: &mut Node) -> Vec<AlbumId> {
    let node = &*node;
    let is_here = |id: &&AlbumId| node.engine.album(id).is_some_and(|album| knows_own_role(node, album));
    node.entered_albums.iter().filter(|id| !is_here(id)).copied().collect()
}

/// Albums that are still missing after a moment, in which somebody who has them may have sent them.
async fn wait_for_albums(handle: &Handle, own_node: &OwnNode, deadline: Instant) -> Result<Vec<AlbumId>> {
    let deadline = deadline.min(Instant::now() + ARRIVE_WAIT);
    loop {
        let missing = handle.with(missing_albums).await?;
        let is_linked = own_node.net.as_ref().is_some_and(|net| !net.links().is_empty());
        if missing.is_empty() || !is_linked || Instant::now() >= deadline {
            return Ok(missing);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Asks the central for the names of missing albums: they are known only from the albums' lists there, which the node may
/// not have read yet.
async fn learn_names(handle: &Handle, own_node: &OwnNode) -> Result<()> {
    let (Some(me), Ok(client)) = (own_node.user, central::wait_for_client(handle, Duration::ZERO).await)
    else {
        return Ok(());
    };
    match timeout_at(Instant::now() + NAMES_WAIT, central::fetch_listed_albums(&client, &me)).await {
        Ok(Ok((listed, _))) => handle.with(move |node| node.central.listed_albums = listed).await,
        _ => Ok(()),
    }
}

/// The missing albums by name, each with the members who may have it.
fn missing_by_name(node: &Node, missing: &[AlbumId], mut routes: Vec<MemberRoute>) -> Vec<MissingAlbum> {
    let name = |id: &AlbumId| {
        let listed = node.central.listed_albums.iter().find(|listed| listed.album == *id);
        listed.map_or_else(|| format!("the album {}", &id.hex()[..8]), |listed| listed.name.clone())
    };
    let with_names = missing.iter().map(|id| MissingAlbum {
        album: name(id),
        members: routes
            .extract_if(.., |route| route.missing_album == Some(*id))
            .map(|route| route.member)
            .collect(),
    });
    with_names.collect()
}

/// Whether a guest could connect to this machine, if there is an open code.
async fn check_guests(handle: &Handle, own_node: &OwnNode) -> Result<Option<GuestCheck>> {
    let find_open_code = |node: &mut Node| {
        own_codes::all(node).into_iter().find(OwnCode::is_open).map(|own_code| own_code.number)
    };
    let Some(code) = handle.with(find_open_code).await? else { return Ok(None) };
    let open_ports = reach::list_open_ports(handle).await?;
    let (closed_because, ports) = match open_ports {
        Some(Ok(ports)) => (None, ports),
        Some(Err(why)) => (Some(why), Vec::new()),
        // The central is on another machine, so guests do not connect to this one.
        None => return Ok(None),
    };
    let is_from_outside = |link: &net::LinkInfo| !link.dialled && !link.address.ip().is_loopback();
    let was_reached = own_node.net.iter().flat_map(net::Net::links).any(|link| is_from_outside(&link));
    Ok(Some(GuestCheck {
        code,
        closed_because,
        has_network: !reach::own_addresses().is_empty(),
        firewall: Firewall::find(Path::new("/")).filter(|_| !was_reached),
        ports,
    }))
}

/// This node's account, network and central, as they were when the check began.
#[derive(Clone)]
struct OwnNode {
    net: Option<net::Net>,
    device: Option<PublicKey>,
    user: Option<UserId>,
    /// Name of the account; `None` if nobody is logged in.
    name: Option<String>,
    /// The central that the settings name.
    choice: CentralChoice,
    /// The central's key that this home trusts.
    pinned: Option<Fingerprint>,
    /// Where the central is, or was when it last answered.
    address: Option<String>,
    /// Addresses at which others are told to connect to this node.
    announces: Vec<String>,
    entered: Vec<AlbumId>,
}

/// Reads what the node knows by itself.
fn collect_facts(node: &mut Node) -> (Facts, OwnNode) {
    let account = node.account.as_ref();
    let listen_address = node.net.as_ref().map(net::Net::local_addr);
    let (_, wanted_bytes) = node.engine.pending();
    let name = account.map(|account| account.name.clone());
    let disk = rustix::fs::statvfs(node.home.path()).ok();
    let free_bytes = disk.map(|disk| disk.f_bavail.saturating_mul(disk.f_frsize));
    let counters = node.net.as_ref().map(net::Net::counters).unwrap_or_default();
    let totals = node.refusals.totals(&counters);
    // Lists and devices from the central that were refused, as a signature was missing or wrong.
    let unsigned_counts = ["central_list", "central_peer"].iter().filter_map(|kind| totals.get(*kind));
    let facts = Facts {
        account: match (name.clone(), node.signed_in) {
            (None, _) => AccountState::NoAccount,
            (Some(name), false) => AccountState::LoggedOut(name),
            (Some(name), true) => AccountState::LoggedIn(name),
        },
        disk: free_bytes.map(|free_bytes| DiskSpace { free_bytes, wanted_bytes }),
        open_files_max: rustix::process::getrlimit(rustix::process::Resource::Nofile).current,
        relays: node.signed_in.then(|| {
            let further_centrals = node.central.more_centrals.iter();
            let unavailable =
                further_centrals.filter_map(|(address, why)| Some((address.clone(), why.clone()?)));
            RelayCheck { in_use: node.central.relays.addresses(), unavailable: unavailable.collect() }
        }),
        listen_address,
        unsigned_count: unsigned_counts.sum(),
        ..Facts::default()
    };
    let address = match &node.config.central {
        CentralChoice::Address(address) => Some(address.clone()),
        CentralChoice::Embedded { .. } => node.central.address.clone(),
    };
    let own_node = OwnNode {
        net: node.net.clone(),
        device: account.map(|account| account.certificate.device),
        user: node.user(),
        name: name.filter(|_| node.signed_in),
        pinned: address.as_ref().and_then(|address| central::pinned_key(node, address)),
        choice: node.config.central.clone(),
        address,
        announces: listen_address.map(reach::reachable_addresses).unwrap_or_default(),
        entered: node.entered_albums.iter().copied().collect(),
    };
    (facts, own_node)
}

/// What the central said.
#[derive(Default)]
struct CentralFindings {
    central: CentralCheck,
    /// Addresses that the central has for this device, but that are not this node's: a copy of this home runs there.
    copy_addresses: Vec<String>,
    /// The members' devices in each album that was entered.
    peers: Vec<(AlbumId, Vec<PeerEntry>)>,
    /// Devices whose address the central knows now; `None` if it was not asked.
    announced: Option<BTreeSet<PublicKey>>,
}

async fn ask_central(handle: &Handle, own_node: &OwnNode) -> CentralFindings {
    let without_answers = |central| CentralFindings { central, ..CentralFindings::default() };
    let client = match central::wait_for_client(handle, CONNECT_WAIT).await {
        Ok(client) => client,
        Err(failure) => match connect_again(own_node).await {
            Some(Ok(client)) => client,
            Some(Err(central)) => return without_answers(central),
            None => {
                // The address of the built-in central is not known before this node has connected with it.
                let address = own_node.address.clone().unwrap_or_else(|| "this machine".into());
                return without_answers(CentralCheck::Unreachable { address, why: failure.message });
            }
        },
    };
    let mut findings = CentralFindings::default();
    let (session_error, name_owner) = check_session(handle, own_node, &client).await;
    if session_error.is_none() && own_node.name.is_some() {
        let mut announced = BTreeSet::new();
        for album in &own_node.entered {
            let Ok(peers) = client.album_peers(album).await else { continue };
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

/// Why there is no session (`None` if there is one, or if nobody is logged in), and who has the name of this home's account
/// at the central. `lookup` tells both, as it works only within a session.
async fn check_session(handle: &Handle, own_node: &OwnNode, client: &Client) -> (Option<String>, NameOwner) {
    let (Some(name), Some(user)) = (&own_node.name, own_node.user) else {
        return (None, NameOwner::ThisUser);
    };
    // The node may be opening the session just now.
    let deadline = Instant::now() + SESSION_WAIT;
    loop {
        let last_error = match client.lookup(name).await {
            Ok(found) if found.user == user => return (None, NameOwner::ThisUser),
            Ok(_) => return (None, NameOwner::SomebodyElse),
            Err(ClientError::Refused(failure)) if failure.code == Refused::NotFound => {
                return (None, NameOwner::Nobody);
            }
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
    let address = address.clone();
    Some(match Client::connect(&address, pin).await {
        Ok((client, _)) => Ok(client),
        Err(ClientError::KeyChanged { .. }) => Err(CentralCheck::KeyChanged { address }),
        Err(ClientError::Unreachable { reason: why, .. }) => Err(CentralCheck::Unreachable { address, why }),
        Err(error @ ClientError::Timeout { .. }) => {
            Err(CentralCheck::Unreachable { address, why: error.to_string() })
        }
        Err(error @ (ClientError::Protocol { .. } | ClientError::Refused(_))) => {
            Err(CentralCheck::NotUnderstood { address, why: error.to_string() })
        }
    })
}

/// Connects to this node at the addresses that others are given, to see whether at least this machine gets through.
async fn try_own_addresses(own_node: &OwnNode) -> Vec<(SocketAddr, Result<(), DialError>)> {
    let (Some(net), Some(device)) = (&own_node.net, own_node.device) else { return Vec::new() };
    let mut results = Vec::new();
    let addresses = own_node.announces.iter().filter_map(|address| address.parse::<SocketAddr>().ok());
    for address in addresses.filter(|address| !address.ip().is_loopback()) {
        results.push((address, net.try_once(device, address).await));
    }
    results
}

/// A member whom the doctor tries to reach, with the addresses of their devices.
struct MemberRoute {
    /// The missing album that this member may have; `None` for members of the albums here.
    missing_album: Option<AlbumId>,
    member: Member,
    devices: Vec<(PublicKey, Vec<SocketAddr>)>,
}

/// For a member whose addresses are still to be tried. [`note_results`] adds the failed tries. There may be none at the end,
/// as [`ADDRESSES_TRIED_MAX`] leaves some members out: then the diagnosis has no finding about them.
const TO_BE_TRIED: Contact = Contact::DialsFailed(Vec::new());

/// The members of all albums here but this user, with what is known of their devices.
fn member_routes(node: &mut Node) -> Vec<MemberRoute> {
    let me = node.user();
    let users: BTreeSet<UserId> = node
        .engine
        .albums()
        .flat_map(|album| album.members())
        .filter(|member| member.role > Role::None && Some(member.user) != me)
        .map(|member| member.user)
        .collect();
    let refusals = node.refused_from();
    let routes = users.into_iter().map(|user| {
        let known_devices =
            || node.known_devices.iter().filter(|(_, known)| known.certificate.user() == user);
        let devices: Vec<_> =
            known_devices().map(|(device, known)| (*device, known.addresses_to_try())).collect();
        let mut refused_kinds = BTreeMap::new();
        for (device, _) in &devices {
            let of_device = refusals.iter().filter(|from| from.device == device.hex());
            for (kind, count) in of_device.flat_map(|from| &from.kinds) {
                *refused_kinds.entry(kind.clone()).or_insert(0) += count;
            }
        }
        let contact = match &devices[..] {
            _ if node.gate.is_user_blocked(&user) => Contact::Blocked,
            [] => Contact::NoDevice,
            all if all.iter().all(|(device, _)| node.blocked_devices.contains(device)) => Contact::Blocked,
            all if all.iter().all(|(_, addresses)| addresses.is_empty()) => Contact::NoAddress,
            _ => TO_BE_TRIED,
        };
        MemberRoute {
            missing_album: None,
            member: Member {
                name: node.name_of(&user),
                contact,
                last_linked_ms: known_devices().filter_map(|(_, known)| known.last_seen_ms).max(),
                has_address_at_central: None,
                refusals: refused_kinds,
            },
            devices,
        }
    });
    routes.collect()
}

/// Members who may have a missing album, as named by the central or by whoever gave the code.
fn possible_senders(node: &Node, album: AlbumId) -> Vec<MemberRoute> {
    let devices = node.gate.expected_devices(&album).into_iter();
    let known = devices.filter_map(|device| Some((device, node.known_devices.get(&device)?)));
    let routes = known.map(|(device, known)| MemberRoute {
        missing_album: Some(album),
        member: Member {
            name: if known.name.is_empty() { "who invited you".to_owned() } else { known.name.clone() },
            contact: if known.addresses_to_try().is_empty() { Contact::NoAddress } else { TO_BE_TRIED },
            last_linked_ms: known.last_seen_ms,
            has_address_at_central: None,
            refusals: BTreeMap::new(),
        },
        devices: vec![(device, known.addresses_to_try())],
    });
    routes.collect()
}

/// For each device the addresses that did not lead to it, with the reason.
type FailedTries = BTreeMap<PublicKey, Vec<(SocketAddr, DialError)>>;

/// Tries the addresses of all members who have any and are not blocked, all at the same time.
async fn try_members(own_node: &OwnNode, routes: &[MemberRoute], deadline: Instant) -> FailedTries {
    let mut failed = FailedTries::new();
    let Some(net) = &own_node.net else { return failed };
    let routes_to_try = routes.iter().filter(|route| matches!(route.member.contact, Contact::DialsFailed(_)));
    let addresses_to_try = routes_to_try
        .flat_map(|route| &route.devices)
        .flat_map(|(device, addresses)| addresses.iter().map(|address| (*device, *address)));
    let mut tries = JoinSet::new();
    for (device, address) in addresses_to_try.take(ADDRESSES_TRIED_MAX) {
        let net = net.clone();
        tries.spawn(async move {
            let result = timeout_at(deadline, net.try_once(device, address)).await;
            (device, address, result.unwrap_or(Err(DialError::Silent)))
        });
    }
    while let Some(finished_try) = tries.join_next().await {
        if let Ok((device, address, Err(error))) = finished_try {
            failed.entry(device).or_default().push((address, error));
        }
    }
    failed
}

/// Notes for each member whether this node is linked with them now, and otherwise why each try failed. `announced` has
/// the devices whose address the central knows.
fn note_results(
    routes: &mut [MemberRoute],
    own_node: &OwnNode,
    announced: Option<&BTreeSet<PublicKey>>,
    failed_tries: &FailedTries,
) {
    let linked: BTreeSet<PublicKey> =
        own_node.net.iter().flat_map(net::Net::links).map(|link| link.peer).collect();
    for MemberRoute { member, devices, .. } in routes {
        let has_device_in =
            |set: &BTreeSet<PublicKey>| devices.iter().any(|(device, _)| set.contains(device));
        member.has_address_at_central = announced.map(has_device_in);
        if has_device_in(&linked) {
            member.contact = Contact::Linked;
        } else if let Contact::DialsFailed(tried) = &mut member.contact {
            let failures = devices.iter().filter_map(|(device, _)| failed_tries.get(device)).flatten();
            tried.extend(failures.cloned());
        }
    }
}

impl Show for Diagnosis {
    /// One line for each check that went well; then each problem with its reason and what to do.
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let passed_checks = self.passed.iter().map(|passed| {
            vec![
                left("ok").paint(|t| paint.good(t)),
                left(&passed.check).paint(|t| paint.dim(t)),
                left(shorten(&passed.what, REASON_COLUMNS)),
            ]
        });
        let mut out = lay_out_rows("", &passed_checks.collect::<Vec<_>>());
        for finding in &self.findings {
            let (what, why, next) = (clean(&finding.what), clean(&finding.why), clean(&finding.next));
            out.push_str(&format!("{} {what}\n     why: {why}\n     do:  {next}\n", paint.bad("!!")));
        }
        let notes = if self.healthy { "nothing is in the way of reaching the other members\n" } else { "" };
        Page { out, notes: notes.to_owned(), next: None }
    }

    fn shortfall(&self) -> Option<Failure> {
        let message = match self.findings.len() {
            _ if self.healthy => return None,
            1 => "1 problem was found".to_owned(),
            count => format!("{count} problems were found"),
        };
        Some(Failure::new(Code::Partial, message, "each says what to do"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As its help promises.
    #[test]
    fn it_takes_ten_seconds_at_most() {
        assert!(CENTRAL_WAIT + MEMBERS_WAIT + NAMES_WAIT < Duration::from_secs(10));
    }
}
