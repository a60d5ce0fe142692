//! Exchanges the member lists of albums with the central server.
//!
//! The central holds no albums. It learns who belongs to one from a list that a curator's or the owner's device signs and sends
//! (first half of this file). In turn it gives each user the lists that name them, so that they see which albums they may enter
//! (second half). The central may lie, so a list that comes from it counts only with a valid signature.
//!
//! A curator with a changed program can write a list that no later one replaces. The list is only a cache: roles come from the ops.

use std::collections::{BTreeMap, BTreeSet};

use central::proto::{AlbumEntry, AlbumList, Genesis, Member};
use central::{Client, ClientError};
use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, Signature, UserId};
use crdt::keys::{Certificate, Domain, KeyPair};

use super::Identity;
use super::list_to_send::ListToSend;
use super::member_ops::MemberOpExchange;
use super::own_devices::take_central_revocations;
use crate::common::ListedAlbum;
use crate::run::{Handle, Node};

/// The members' roles, as albums and as the central's protocol name them.
const ROLES: [(Role, central::proto::Role); 4] = [
    (Role::Viewer, central::proto::Role::Viewer),
    (Role::Contributor, central::proto::Role::Contributor),
    (Role::Curator, central::proto::Role::Curator),
    (Role::Owner, central::proto::Role::Owner),
];

/// Sends the central an album's member list, if the album is here and the central does not know more. Returns whether the central
/// has the list now.
pub(super) async fn send_member_list(
    handle: &Handle,
    client: &Client,
    identity: &Identity,
    album: AlbumId,
) -> Result<bool, ClientError> {
    let device = identity.device.clone();
    let prepare = move |node: &mut Node| {
        let album = node.engine.album(&album)?;
        let to_send = node.list_to_send(album)?;
        Some((sign_list(album, &to_send, &device), to_send.announces))
    };
    let Ok(Some((list, announces))) = handle.with(prepare).await else { return Ok(false) };

    let is_stored = send_list(client, &list, identity).await?;

    // The lists of further centrals are not read, so only the node's own one settles an announcement.
    let (address, signer) = (client.address().to_owned(), identity.certificate.clone());
    let note = move |node: &mut Node| {
        if is_stored && node.central.client.as_ref().is_some_and(|own| own.address() == address) {
            node.note_list_stored(signer, list.list, announces);
        }
    };
    let _ = handle.with(note).await;
    Ok(is_stored)
}

/// Sends the central an album's ops about members and its member list now. Returns whether the central has them.
pub async fn announce_members(handle: &Handle, album: AlbumId) -> bool {
    let parts = handle.with(|node| node.central.client.clone().zip(node.identity()));
    let Ok(Some((client, identity))) = parts.await else { return false };

    let announce = async {
        // The ops come before the list, so that no member reads a list that the ops do not explain.
        let mut member_ops = MemberOpExchange::default();
        let (user, only) = (identity.certificate.user(), Some(album));
        read_lists(handle, &client, &user, &mut member_ops, only).await?;
        if !send_member_list(handle, &client, &identity, album).await? {
            return Ok(false);
        }

        // The central takes the ops of a new album only now.
        member_ops.note_listed(album);
        member_ops.exchange(handle, &client, only).await?;
        Ok::<bool, ClientError>(!member_ops.has_refused(&album))
    };
    announce.await.unwrap_or(false)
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
    list: AlbumList,
    signature: Signature,
    /// The signed change that created the album and names its owner, if it is here.
    genesis: Option<Genesis>,
}

impl ListToSend {
    #[expect(clippy::disallowed_fields, reason = "those with pending news are in `left_off`")]
    pub(super) fn members(&self, album: &Album) -> Vec<Member> {
        let of_copy = album.members().filter(|member| !self.left_off.contains(&member.user));
        let of_copy = of_copy.filter_map(|member| {
            let (_, role) = ROLES.into_iter().find(|(role, _)| *role == member.role)?;
            Some(Member { user: member.user, name: member.name, role })
        });
        of_copy.chain(self.kept.iter().cloned()).collect()
    }
}

pub(crate) fn sign_list(album: &Album, to_send: &ListToSend, device: &KeyPair) -> SignedList {
    let list = AlbumList {
        v: central::proto::VERSION,
        album: album.id(),
        name: album.name().to_owned(),
        lamport: album.lamport().max(to_send.lamport_min),
        members: to_send.members(album),
    };

    let text = serde_json::to_string(&list).expect("plain data has a JSON text");
    let signature = device.sign(Domain::AlbumList, text.as_bytes());
    let genesis = album.genesis_op().map(|op| Genesis { header: op.header_text().to_owned(), sig: op.sig });
    SignedList { text, list, signature, genesis }
}

/// The central's answer to the request `albums`, as far as it is signed.
#[derive(Default)]
struct Listing {
    albums: Vec<ListedAlbum>,
    lists: BTreeMap<AlbumId, (Certificate, AlbumList)>,
    /// How many lists had no valid signature.
    unsigned_count: u64,
}

impl Listing {
    fn of(entries: Vec<AlbumEntry>, user: &UserId) -> Self {
        let mut listing = Listing::default();
        for entry in entries {
            let verified = central::lists::verify(&entry.list, &entry.sig, &entry.cert).ok();
            let Some(list) = verified.filter(|list| list.album == entry.album) else {
                listing.unsigned_count += 1;
                continue;
            };

            if let Some(listed) = listed_album(&list, user) {
                listing.albums.push(listed);
                listing.lists.insert(list.album, (entry.cert, list));
            }
        }
        listing
    }
}

/// `None` if the list does not name this user.
fn listed_album(list: &AlbumList, user: &UserId) -> Option<ListedAlbum> {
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
}

/// Reads the lists of the albums that this user may enter; also returns how many lists had no valid signature.
pub async fn fetch_listed_albums(
    client: &Client,
    user: &UserId,
) -> Result<(Vec<ListedAlbum>, u64), ClientError> {
    let listing = Listing::of(client.albums().await?, user);
    Ok((listing.albums, listing.unsigned_count))
}

/// Reads those lists, their members' revocations and the ops about members, and has the node take them in. Returns the albums that
/// are listed. With `only`, it exchanges the ops of just that album.
pub(super) async fn read_lists(
    handle: &Handle,
    client: &Client,
    user: &UserId,
    member_ops: &mut MemberOpExchange,
    only: Option<AlbumId>,
) -> Result<BTreeSet<AlbumId>, ClientError> {
    let was_partly_loaded = handle.is_partly_loaded();
    let answer = client.listing().await?;
    member_ops.note_listing(&answer);

    // These calls can fail only if the node is ending.
    let revocations = answer.revocations;
    let _ = handle.with(move |node| take_central_revocations(node, revocations)).await;
    member_ops.exchange(handle, client, only).await?;

    let Listing { albums, lists, unsigned_count } = Listing::of(answer.albums, user);
    let listed = lists.keys().copied().collect();

    let take_in = move |node: &mut Node| {
        node.take_member_lists(lists);
        note_listed_albums(node, albums, unsigned_count);

        // Albums that were loaded meanwhile have not had their turn.
        if only.is_none() && (!was_partly_loaded || !node.left_out.is_empty()) {
            node.note_news_from_central();
        }
    };
    let _ = handle.with(take_in).await;
    Ok(listed)
}

/// Keeps the albums that the central lists for this user. If it had reported a removal from one of them, the user is told
/// that they are a member again.
fn note_listed_albums(node: &mut Node, listed_albums: Vec<ListedAlbum>, unsigned_count: u64) {
    for listed in &listed_albums {
        // The central may have been restored from a backup, so a signed removal counts more than its list.
        if !node.was_told_of_removal(listed.album) {
            node.welcome_back(listed.album, listed.name.clone(), listed.owner.clone());
        }
    }
    crate::albums::note_listing(node, &listed_albums);
    node.central.listed_albums = listed_albums;
    if unsigned_count > 0 {
        node.note_refusal("central_list", None, unsigned_count, "an album's list that nobody signed");
    }
}
