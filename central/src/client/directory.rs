//! The requests of [`Client`] by which users and their devices find each other through the central server. All need a
//! *session*: a device that is logged in on this connection.
//!
//! A device announces its addresses. The owner of an album, or a curator in it, sends the signed *list* of its members. The
//! members can then ask for their albums, and for the addresses of each other's devices. Long answers come in pages, which
//! these methods put together.

use std::collections::BTreeMap;

use crdt::id::{AlbumId, PublicKey, Signature};
use crdt::keys::{Certificate, Revocation};

use super::{Client, ClientError, normal_user_name};
use crate::limits::CLIENT_PAGES_MAX;
use crate::proto::{
    AlbumEntry, AlbumPeersOk, AlbumPutOk, AlbumsPage, AnnounceOk, Ask, DevicesOk, Genesis, LookupOk,
    MemberOpsSummary, PeerEntry, RelayOk, Ticket,
};

/// The whole answer to the request `albums`. Nothing of it is checked.
#[derive(Debug, Default)]
pub struct Listing {
    /// The lists that name the session's user.
    pub albums: Vec<AlbumEntry>,
    /// The revocations of the users whom these lists name.
    pub revocations: Vec<Revocation>,
    /// The summary of each of these albums that has ops about members at the central.
    pub member_ops: BTreeMap<AlbumId, MemberOpsSummary>,
}

impl Client {
    /// The user id of the account `name`, and its root key, which signs the certificates of the user's devices.
    pub async fn lookup(&self, name: &str) -> Result<LookupOk, ClientError> {
        let name = normal_user_name(name)?;
        self.0.send_request(Ask::Lookup { name }).await
    }

    /// Tells the central where this device can be reached. Returns for how many milliseconds that counts.
    pub async fn announce(&self, addresses: &[String]) -> Result<u64, ClientError> {
        let ok: AnnounceOk =
            self.0.send_request(Ask::Announce { addresses: addresses.to_vec(), label: None }).await?;
        Ok(ok.expires_ms)
    }

    /// Like [`Client::announce`], and tells the name of this device, which its user's other devices see.
    pub async fn announce_as(&self, addresses: &[String], label: &str) -> Result<u64, ClientError> {
        let ask = Ask::Announce { addresses: addresses.to_vec(), label: Some(label.to_owned()) };
        Ok(self.0.send_request::<AnnounceOk>(ask).await?.expires_ms)
    }

    /// The devices of this session's user. Trust only what their certificates and revocations prove.
    pub async fn devices(&self) -> Result<DevicesOk, ClientError> {
        self.0.send_request(Ask::Devices).await
    }

    /// Revokes a device of this session's user at the central.
    pub async fn revoke_device(&self, revocation: &Revocation) -> Result<(), ClientError> {
        self.0.send_request_without_result(Ask::DeviceRevoke { revocation: revocation.clone() }).await
    }

    /// Sends a signed album list (see [`crate::proto::AlbumList`]). Returns `false` if the central has a newer one. If
    /// the central does not know the album, it needs `genesis`, the album's first signed change, which proves who owns it.
    /// Without that the answer is `Code::NotFound`.
    pub async fn album_put(
        &self,
        list: &str,
        sig: &Signature,
        cert: &Certificate,
        genesis: Option<&Genesis>,
    ) -> Result<bool, ClientError> {
        let ask =
            Ask::AlbumPut { list: list.to_owned(), sig: *sig, cert: cert.clone(), genesis: genesis.cloned() };
        Ok(self.0.send_request::<AlbumPutOk>(ask).await?.stored)
    }

    /// All lists that name this session's user. Check each with [`crate::lists::verify`] before use.
    pub async fn albums(&self) -> Result<Vec<AlbumEntry>, ClientError> {
        Ok(self.listing().await?.albums)
    }

    /// As [`Client::albums`], with all else that the answer has.
    pub async fn listing(&self) -> Result<Listing, ClientError> {
        let mut listing = Listing::default();
        let mut after = None;
        for _ in 0..CLIENT_PAGES_MAX {
            let page: AlbumsPage = self.0.send_request(Ask::Albums { after }).await?;
            let last = page.lists.albums.last().map(|entry| entry.album);
            listing.albums.extend(page.lists.albums);
            listing.revocations.extend(page.revocations);
            listing.member_ops.extend(page.member_ops);

            // A page that does not go on after the one before counts as the last.
            match (page.lists.more, last) {
                (true, last) if last > after => after = last,
                _ => return Ok(listing),
            }
        }
        Err(self.0.protocol_error("its albums do not end".to_owned()))
    }

    /// All devices of an album's members that the central knows. Those that can be reached now have addresses.
    pub async fn album_peers(&self, album: &AlbumId) -> Result<Vec<PeerEntry>, ClientError> {
        let (mut peers, mut after) = (Vec::new(), None);
        for _ in 0..CLIENT_PAGES_MAX {
            let page: AlbumPeersOk = self.0.send_request(Ask::AlbumPeers { album: *album, after }).await?;
            let last = page.peers.last().map(|entry| entry.cert.device);
            peers.extend(page.peers);
            // As in `albums`.
            match (page.more, last) {
                (true, last) if last > after => after = last,
                _ => return Ok(peers),
            }
        }
        Err(self.0.protocol_error("its peers do not end".to_owned()))
    }

    /// Asks for a connection through this central to a device that cannot be reached directly. The central tells that device,
    /// and both then connect to [`Client::address`] and show the ticket (docs/internals/protocol.md §15). `Code::NotFound` if the device
    /// has no session here.
    pub async fn relay(&self, device: &PublicKey) -> Result<Ticket, ClientError> {
        Ok(self.0.send_request::<RelayOk>(Ask::Relay { device: *device }).await?.ticket)
    }
}
