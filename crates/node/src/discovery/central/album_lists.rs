//! Exchanges the member lists of albums with the central server.
//!
//! The central holds no albums. It learns who belongs to one from a list that a curator's or the owner's device signs and sends
//! (first half of this file). In turn it gives each user the lists that name them, so that they see which albums they may enter
//! (second half). The central may lie, so a list that comes from it counts only with a valid signature.
//!
//! A curator with a changed program can write a list that no later one replaces. The list is only a cache: roles come from the ops.

use central::proto::{AlbumList, Genesis, Member};
use central::{Client, ClientError};
use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, Signature, UserId};
use crdt::keys::{Domain, KeyPair};
use messages::News;

use super::Identity;
use crate::common::ListedAlbum;
use crate::news;
use crate::news::ToldMembership;
use crate::run::{Handle, Node};

/// The members' roles, as albums and as the central's protocol name them.
const ROLES: [(Role, central::proto::Role); 4] = [
    (Role::Viewer, central::proto::Role::Viewer),
    (Role::Contributor, central::proto::Role::Contributor),
    (Role::Curator, central::proto::Role::Curator),
    (Role::Owner, central::proto::Role::Owner),
];

/// Sends the central an album's member list, if the album is here.
pub(super) async fn send_member_list(
    handle: &Handle,
    client: &Client,
    identity: &Identity,
    album: AlbumId,
) -> Result<(), ClientError> {
    let device = identity.device.clone();
    let list = handle.with(move |node| Some(sign_list(node.engine.album(&album)?, &device)));
    if let Ok(Some(list)) = list.await {
        send_list(client, &list, identity).await?;
    }
    Ok(())
}

/// Sends the central an album's member list now. Returns whether the central has it.
pub async fn announce_members(handle: &Handle, album: AlbumId) -> bool {
    let parts = handle.with(move |node| {
        let identity = node.identity()?;
        let list = sign_list(node.engine.album(&album)?, &identity.device);
        Some((node.central.client.clone()?, identity, list))
    });
    match parts.await {
        Ok(Some((client, identity, list))) => send_list(&client, &list, &identity).await.unwrap_or(false),
        _ => false,
    }
}

/// Sends one list. Returns whether the central has it: `false` if it refuses the list, or has a newer one.
async fn send_list(client: &Client, list: &SignedList, identity: &Identity) -> Result<bool, ClientError> {
    match client.album_put(&list.text, &list.signature, &identity.certificate, list.genesis.as_ref()).await {
        Err(ClientError::Refused(refusal)) => {
            tracing::warn!("the central refused an album's list: {refusal}");
            Ok(false)
        }
        result => result,
    }
}

/// An album's member list as text, with this device's signature.
pub(crate) struct SignedList {
    pub(crate) text: String,
    signature: Signature,
    /// The signed change that created the album and names its owner, if it is here.
    genesis: Option<Genesis>,
}

pub(crate) fn sign_list(album: &Album, device: &KeyPair) -> SignedList {
    let members = album.members().filter_map(|member| {
        let (_, role) = ROLES.into_iter().find(|(role, _)| *role == member.role)?;
        Some(Member { user: member.user, name: member.name, role })
    });
    let list = AlbumList {
        v: central::proto::VERSION,
        album: album.id(),
        name: album.name().to_owned(),
        lamport: album.lamport(),
        members: members.collect(),
    };
    let text = serde_json::to_string(&list).expect("plain data has a JSON text");
    let signature = device.sign(Domain::AlbumList, text.as_bytes());
    let genesis = album.genesis_op().map(|op| Genesis { header: op.header_text().to_owned(), sig: op.sig });
    SignedList { text, signature, genesis }
}

/// Reads the lists of the albums that this user may enter; also returns how many lists had no valid signature.
pub async fn fetch_listed_albums(
    client: &Client,
    user: &UserId,
) -> Result<(Vec<ListedAlbum>, u64), ClientError> {
    let entries = client.albums().await?;
    let mut unsigned_count = 0;
    let listed_albums = entries.iter().filter_map(|entry| {
        let verified = central::lists::verify(&entry.list, &entry.sig, &entry.cert).ok();
        let Some(list) = verified.filter(|list| list.album == entry.album) else {
            unsigned_count += 1;
            return None;
        };
        let own_entry = list.members.iter().find(|member| member.user == *user)?;
        let owner = list.members.iter().find(|member| member.role == central::proto::Role::Owner)?;
        let (role, _) = ROLES.into_iter().find(|(_, central_role)| *central_role == own_entry.role)?;
        Some(ListedAlbum {
            album: list.album,
            name: list.name.clone(),
            owner: owner.name.clone(),
            owner_id: owner.user,
            role: role.to_string(),
        })
    });
    Ok((listed_albums.collect(), unsigned_count))
}

/// Keeps the albums that the central lists for this user. If it had reported a removal from one of them, the user is told
/// that they are a member again.
pub(super) fn note_listed_albums(node: &mut Node, listed_albums: Vec<ListedAlbum>, unsigned_count: u64) {
    for listed in &listed_albums {
        if node.forget_uninvited(&listed.album) {
            node.told_membership.insert(listed.album, ToldMembership::Welcomed);
            let (by, owner) = (listed.owner.clone(), listed.owner.clone());
            news::report(node, Some(listed.name.clone()), News::Invited { by, owner });
        }
    }
    crate::albums::note_listing(node, &listed_albums);
    node.central.listed_albums = listed_albums;
    if unsigned_count > 0 {
        node.note_refusal("central_list", None, unsigned_count, "an album's list that nobody signed");
    }
}
