//! The request `albums` (docs/internals/protocol.md §6), both sides: a linked device asks which albums it may read here, and where
//! their members' devices are.

use std::collections::BTreeSet;

use crdt::id::PublicKey;
use engine::wire::album_list::{ALBUMS_MAX, AlbumList, DEVICES_MAX, ListedDevice, parse};
use net::{Net, Policy as _, Responder};

use crate::access::reach;
use crate::common::ADDRESSES_MAX;
use crate::run::Node;

/// The whole request.
pub(crate) const REQUEST: &[u8] = br#"{"v":1,"do":"albums"}"#;

/// Asks a linked device. `None` if no proper answer comes.
pub(super) async fn ask(net: &Net, peer: PublicKey) -> Option<AlbumList> {
    parse(&ask_for_frame(net, peer).await?)
}

pub(super) async fn ask_for_frame(net: &Net, peer: PublicKey) -> Option<Vec<u8>> {
    let mut replies = net.request(peer, REQUEST.to_vec()).await.ok()?;
    let frame = replies.next().await?.ok()?;
    // Reads the end mark, so that the other side sees an orderly end.
    replies.next().await;
    Some(frame)
}

/// Answers the request of a linked device.
pub(crate) fn answer(node: &Node, peer: PublicKey, mut reply: Responder) {
    let frame = super::offered::frame_with_labels(node, peer, list_for(node, peer));
    platform::tasks::spawn(async move {
        if reply.send(&frame).await.is_ok() {
            let _ = reply.finish().await;
        }
    });
}

fn list_for(node: &Node, peer: PublicKey) -> AlbumList {
    let albums = node.engine.albums_and_archives().filter(|album| node.gate.may_read(&peer, &album.id()));

    // An album that is being quit is still here without its files. Another computer of the same user must not take it up.
    let is_own_device = crate::common::is_own_computer(node, peer);
    let albums = albums.filter(|album| !(is_own_device && crate::common::has_quit(node, &album.id())));
    let albums: Vec<_> = albums.take(ALBUMS_MAX).collect();
    let members = albums.iter().flat_map(|album| album.members());
    let members = members.filter(|member| member.is_listed());
    let users: BTreeSet<_> = members.map(|member| member.user).collect();
    let own_device = node.account.as_ref().zip(node.net.as_ref()).map(|(account, net)| {
        let addresses = reach::reachable_addresses(net.local_addr());
        let addresses = addresses.iter().filter_map(|address| address.parse().ok()).collect();
        ListedDevice { cert: account.certificate.clone(), label: None, addresses }
    });
    let known_devices = node.known_devices.values().map(|known| ListedDevice {
        cert: known.certificate.clone(),
        label: known.label.clone(),
        addresses: known.addresses_to_try().into_iter().take(ADDRESSES_MAX).collect(),
    });
    let devices = own_device.into_iter().chain(known_devices).filter(|ListedDevice { cert, .. }| {
        cert.device != peer && users.contains(&cert.user()) && node.gate.admits(cert)
    });
    AlbumList {
        albums: albums.iter().map(|album| album.id()).collect(),
        devices: devices.take(DEVICES_MAX).collect(),
    }
}

#[cfg(test)]
mod tests {
    use crdt::id::AlbumId;
    use crdt::keys::{Certificate, KeyPair};

    use super::*;

    #[test]
    fn the_longest_list_fits_into_a_frame_and_a_longer_one_is_refused() {
        let key = KeyPair::from_seed(&[1; 32]);
        let address = "[ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff%4294967295]:65535".parse().unwrap();
        let device = ListedDevice {
            cert: Certificate::issue(&key, &key.public()),
            label: Some("\"".repeat(64)),
            addresses: vec![address; ADDRESSES_MAX],
        };
        let frame = |albums, devices| {
            let list =
                AlbumList { albums: vec![AlbumId([1; 32]); albums], devices: vec![device.clone(); devices] };
            serde_json::to_vec(&list).unwrap()
        };
        let longest = frame(ALBUMS_MAX, DEVICES_MAX);
        assert!(longest.len() <= net::limits::REQUEST_FRAME_BYTES_MAX, "{}", longest.len());
        assert!(parse(&longest).is_some());
        assert!(parse(&frame(ALBUMS_MAX + 1, 0)).is_none());
        assert!(parse(&frame(0, DEVICES_MAX + 1)).is_none());
        assert!(parse(br#"{"error":{"code":"unknown","message":"unknown request"}}"#).is_none());
    }
}
