//! Learns from linked devices which albums this user may enter, so that `add-user` needs no central server.
//!
//! A device's word gives no right and brings nothing here. It only puts a line into the list, and the album's own history decides
//! once the user has entered it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crdt::fact::Role;
use crdt::id::{AlbumId, PublicKey, UserId};
use engine::wire::album_list::{ALBUMS_MAX, AlbumList};
use messages::Failure;
use serde::{Deserialize, Serialize};
use tokio::time::{sleep, timeout};

use super::album_list::ask_for_frame;
use crate::common::ListedAlbum;
use crate::run::{Handle, Node, Snapshot};

const ANSWER_WAIT: Duration = Duration::from_secs(1);
/// For so many milliseconds after its start, a node that has no central server and no link yet waits for one.
const FIRST_LINK_MS: u64 = 1_000;
const LINK_POLL: Duration = Duration::from_millis(20);

/// The last answer of each linked device.
#[derive(Clone, Default)]
pub(crate) struct OfferedAlbums(BTreeMap<PublicKey, Arc<Vec<ListedAlbum>>>);

impl OfferedAlbums {
    pub(super) fn forget(&mut self, peer: &PublicKey) {
        self.0.remove(peer);
    }
}

/// The answer to the request `albums`.
#[derive(Serialize, Deserialize)]
struct Answer {
    #[serde(flatten)]
    list: AlbumList,
    #[serde(default)]
    labels: Vec<Label>,
}

#[derive(Serialize, Deserialize)]
struct Label {
    album: AlbumId,
    name: String,
    owner: String,
    owner_id: UserId,
    /// That of the user who asks.
    role: String,
}

impl Label {
    fn checked(self) -> Option<ListedAlbum> {
        Some(ListedAlbum {
            album: self.album,
            name: crdt::name::album_name(&self.name).ok()?,
            owner: crdt::name::user_name(&self.owner).ok()?,
            owner_id: self.owner_id,
            role: Role::try_from(self.role).ok()?.to_string(),
        })
    }
}

/// The answer for a peer, with as many labels as fit into a frame.
pub(super) fn frame_with_labels(node: &Node, peer: PublicKey, list: AlbumList) -> Vec<u8> {
    let asker = node.engine.linked().find(|(device, _)| *device == peer).map(|(_, user)| user);
    let label_of = |id: &AlbumId| {
        let album = node.engine.album(id).filter(|album| !album.is_deleted())?;
        let owner_id = album.owner()?;
        let role = node.engine.members(album).expected_role(&asker?).to_string();
        Some(Label {
            album: *id,
            name: album.name().to_owned(),
            owner: album.name_of(&owner_id)?,
            owner_id,
            role,
        })
    };
    let labels = list.albums.iter().filter_map(label_of).collect();

    let mut answer = Answer { list, labels };
    loop {
        let frame = serde_json::to_vec(&answer).expect("plain data has a JSON text");
        if frame.len() <= net::limits::REQUEST_FRAME_BYTES_MAX || answer.labels.is_empty() {
            return frame;
        }
        answer.labels.truncate(answer.labels.len() / 2);
    }
}

fn read_labels(frame: &[u8]) -> Vec<ListedAlbum> {
    let labels = serde_json::from_slice::<Answer>(frame).map(|answer| answer.labels).unwrap_or_default();
    labels.into_iter().take(ALBUMS_MAX).filter_map(Label::checked).collect()
}

/// Asks all linked devices.
pub async fn refresh(handle: &Handle) -> Result<(), Failure> {
    let may_link_soon = |node: &mut Node| {
        let is_alone = node.central.client.is_none() && node.album_sources.0.is_empty();
        is_alone && node.signed_in && !node.known_devices.is_empty() && node.now() < FIRST_LINK_MS
    };
    while handle.require_online().is_ok() && handle.with(may_link_soon).await? {
        sleep(LINK_POLL).await;
    }

    let read = |node: &mut Node| (node.net.clone(), node.album_sources.0.keys().copied().collect::<Vec<_>>());
    let (Some(net), peers) = handle.with(read).await? else { return Ok(()) };

    let net = &net;
    let ask = |peer: PublicKey| async move {
        let frame = timeout(ANSWER_WAIT, ask_for_frame(net, peer)).await.ok()??;
        Some((peer, read_labels(&frame)))
    };
    let answers = futures_util::future::join_all(peers.into_iter().map(ask)).await;

    let note = move |node: &mut Node| {
        for (peer, albums) in answers.into_iter().flatten() {
            if node.album_sources.0.contains_key(&peer) {
                node.central.offered_albums.0.insert(peer, Arc::new(albums));
            }
        }
    };
    handle.with(note).await
}

/// What the linked devices have listed, maybe more than once. A device may not have heard yet that the user has quit an album.
pub fn albums(node: &Snapshot) -> impl Iterator<Item = &ListedAlbum> {
    let all = node.central.offered_albums.0.values().flat_map(|albums| albums.iter());
    all.filter(|listed| !crate::common::has_quit(node, &listed.album))
}

/// Lets the devices that have listed an album bring it. Until its history is here, nothing says that they are members'.
pub fn expect_sources(node: &Node, album: AlbumId) {
    for (peer, albums) in &node.central.offered_albums.0 {
        if albums.iter().any(|listed| listed.album == album) {
            node.gate.expect_device(*peer, album);
        }
    }
}
