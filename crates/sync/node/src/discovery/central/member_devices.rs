//! Learns from the central server which devices the members of an album have and where they are, and dials them. The node asks
//! when `album_updates` says so; the central also reports single devices by itself.

use std::collections::BTreeSet;

use central::proto::PeerEntry;
use central::{Client, ClientError};
use crdt::Album;
use crdt::id::{AlbumId, UserId};

use crate::common::DEVICES_MAX;
use crate::run::{Handle, Node};

/// Asks the central where the members of an album are, and dials them.
pub async fn find_members(handle: &Handle, client: &Client, album: AlbumId) -> Result<(), ClientError> {
    match client.album_peers(&album).await {
        Ok(peers) => drop(handle.with(move |node| learn_members(node, album, peers)).await),
        // The central's list may not have this user yet. Then it gives no addresses, and that is no error.
        Err(ClientError::Refused(refusal)) => tracing::debug!("members of {}: {refusal}", album.hex()),
        Err(error) => return Err(error),
    }
    Ok(())
}

/// Remembers the devices that the central names as members of an album, and dials those that may connect.
///
/// The central may lie, so the album itself decides who may connect (`node.gate`). Only while the album has not arrived is the
/// central's word enough. A device that is let in so can bring the album's signed history, and can read nothing.
pub fn learn_members(node: &mut Node, album: AlbumId, peers: Vec<PeerEntry>) {
    let has_arrived = has_arrived(node.engine.album(&album), node.user().as_ref());
    let is_awaited = node.entered_albums.contains(&album) && !has_arrived && !node.left_out.contains(&album);
    for peer in peers {
        if !peer.cert.is_valid() || peer.cert.user() != peer.user {
            node.note_refusal("central_peer", None, 1, "a device that its user did not certify");
            continue;
        }
        if Some(peer.cert.device) == node.device() {
            continue;
        }
        // Devices that may not connect are not remembered, as a central that lies could name them without end.
        let is_expected = is_awaited && node.gate.expect_device(peer.cert.device, album);
        if !is_expected && !node.gate.admits_or_awaits(&peer.cert) {
            continue;
        }
        let addresses = peer.addresses.iter().filter_map(|address| address.parse().ok()).collect();
        let name = Some(peer.name).filter(|name| !name.is_empty());
        let device = peer.cert.device;
        node.learn_device(device, peer.cert, name, addresses);

        // A central gives addresses only for devices that are online. One that lies must not fill the memory.
        if !peer.addresses.is_empty() && node.central.devices_called_online.len() < DEVICES_MAX {
            node.central.devices_called_online.insert(device);
        }
    }
    node.dial_known_devices();
}

/// An album's present members; `None` if it has not arrived.
pub fn members_of(node: &Node, album: &AlbumId) -> Option<BTreeSet<UserId>> {
    let album = node.engine.album(album).filter(|album| has_arrived(Some(album), node.user().as_ref()))?;
    Some(album.members().filter(|member| member.is_listed()).map(|member| member.user).collect())
}

/// Whether enough of the album is here to tell this user's role in it. The album's first change alone names only the owner. If
/// that were enough, only the owner's devices would be let in, and those may be offline for good.
pub(crate) fn has_arrived(album: Option<&Album>, me: Option<&UserId>) -> bool {
    album.zip(me).is_some_and(|(album, me)| album.lists(me))
}
