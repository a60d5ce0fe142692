//! How `doctor` tries to reach the other members. `doctor/mod.rs` calls these functions in the order in which they stand here:
//! 1. [`member_routes`] and [`possible_senders`] list the members, each with the known addresses of their devices.
//! 2. [`try_members`] connects to these addresses, once each.
//! 3. [`note_results`] writes the outcome into each member's `contact`, which the diagnosis reads.

use std::net::SocketAddr;

use net::DialError;
use node::access::refused::RefusedFrom;
use node::custody::was_removed_from;
use node::health::diagnose::{Contact, Member};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use super::own_node::OwnNode;
use commands_core::prelude::*;

/// Largest number of addresses to try. Of larger albums only a part is tried.
const ADDRESSES_TRIED_MAX: usize = 64;

/// A member whom the doctor tries to reach, with the addresses of their devices.
pub(super) struct MemberRoute {
    /// An album that has not arrived here yet, and that this member may have; `None` for members of the albums here.
    pub missing_album: Option<AlbumId>,
    pub member: Member,
    devices: Vec<(PublicKey, Vec<SocketAddr>)>,
}

/// For a member whose addresses are still to be tried. [`note_results`] adds the failed tries. There may be none at the end,
/// as [`ADDRESSES_TRIED_MAX`] leaves some members out: then the diagnosis has no finding about them.
const TO_BE_TRIED: Contact = Contact::DialsFailed(Vec::new());

/// The members with whom this user shares an album here, with what is known of their devices.
pub(super) fn member_routes(node: &mut Node) -> Vec<MemberRoute> {
    let me = node.user();
    let mut users = BTreeSet::new();
    for album in node.engine.albums().filter(|album| !was_removed_from(node, album)) {
        let absent = owners_left_behind(node, album);
        users.extend(
            album.listed_users().into_iter().filter(|user| Some(*user) != me && !absent.contains(user)),
        );
    }
    let refusals = node.refused_from();
    users.into_iter().map(|user| route_to(node, user, &refusals)).collect()
}

/// The former owners who have not followed the heir. An album is usually taken over because they are gone.
fn owners_left_behind(node: &Snapshot, album: &Album) -> Vec<UserId> {
    let owner_if_behind = |old: &Album| {
        let owner = old.owner().filter(|owner| Some(*owner) != album.owner())?;
        let has_stayed = old.followers().get(&owner).is_none_or(|followed| *followed == old.id());
        has_stayed.then_some(owner)
    };
    node.engine
        .forerunners(album.id())
        .filter_map(|id| node.engine.album(&id))
        .filter_map(owner_if_behind)
        .collect()
}

/// `refusals` counts, for each device, the messages from it that this node has refused.
fn route_to(node: &Node, user: UserId, refusals: &[RefusedFrom]) -> MemberRoute {
    let known_devices = || node.known_devices.iter().filter(|(_, known)| known.certificate.user() == user);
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
}

/// Members who may have a missing album, as named by the central server or by whoever invited this user.
pub(super) fn possible_senders(node: &Node, album: AlbumId) -> Vec<MemberRoute> {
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
pub(super) async fn try_members(
    own_node: &OwnNode,
    routes: &[MemberRoute],
    deadline: Instant,
) -> FailedTries {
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

/// Notes for each member whether this node is connected with them now, and otherwise why each try failed. `announced` has
/// the devices whose address the central knows.
pub(super) fn note_results(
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
