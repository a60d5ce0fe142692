//! Decides which albums an update at a central is about, so that its cost does not grow with the number of albums.
//!
//! A session begins with all albums. After that, an album's member list is sent when the album has changed, and the central is
//! asked for its members' devices when the members have changed. New addresses come as pushes. A push can be lost and a list
//! refused, so each regular update also checks [`RECHECKED_ALBUMS`] albums again, in turn. What the central sends about an album
//! grows with its members, so a large one is checked that much more seldom.

use std::collections::{BTreeMap, BTreeSet};

use central::{Client, ClientError, Push};
use crdt::fact::Role;
use crdt::id::{AlbumId, Digest, UserId};
use engine::limits::LINKS_GOAL;

use super::Identity;
use super::album_lists::{fetch_listed_albums, note_listed_albums, send_member_list};
use super::member_devices::{find_members, members_of};
use crate::run::{Handle, Node};

/// How many unchanged albums a regular update checks again. With no more albums than this, every update checks all.
const RECHECKED_ALBUMS: usize = 4;
/// Most albums of one update. A central takes only 50 requests a second, and pushes wait while an update runs.
const ALBUMS_PER_UPDATE_MAX: usize = 32;

/// What was exchanged about albums in one session at a central.
#[derive(Default)]
pub(crate) struct AlbumUpdates {
    /// For each album, the root of its heads when its member list was sent.
    sent: BTreeMap<AlbumId, Digest>,
    /// For each album, its members when the central was asked for their devices; `None` if it had not arrived.
    searched: BTreeMap<AlbumId, Option<BTreeSet<UserId>>>,
    /// The album at which the last recheck stopped.
    last_rechecked: Option<AlbumId>,
    /// How many albums the central listed for this user when it was last asked.
    listed_count: usize,
    /// How many regular updates pass before it is asked for that again.
    updates_until_listing: usize,
    /// How many pushes the client had dropped at the last update.
    missed_pushes: u64,
    /// Number of members of the largest album here.
    members_max: usize,
    /// How many regular updates pass before albums are checked again.
    updates_until_recheck: usize,
}

/// An album here, as far as a central is concerned.
struct AlbumState {
    /// The root of its heads, if this user may sign its member list.
    list_version: Option<Digest>,
    is_entered: bool,
    members: Option<BTreeSet<UserId>>,
}

impl AlbumUpdates {
    /// Notes what a push has outdated. Returns whether it calls for an update.
    pub(crate) fn note_push(&mut self, push: &Push) -> bool {
        match push {
            // A push names one album. The device may also have others that have not arrived here.
            Push::Peer { .. } => {
                let count_before = self.searched.len();
                self.searched.retain(|_, members| members.is_some());
                self.searched.len() < count_before
            }
            Push::Album { album, .. } => {
                self.forget(album);
                self.updates_until_listing = 0;
                true
            }
            Push::Relay { .. } => false,
            // The state of an invitation code may have changed.
            Push::Knock { .. } | Push::Mail { .. } | Push::Mailbox { .. } => true,
        }
    }

    /// Sends the member lists and asks for the members' devices, where that is due. Returns `false` if albums are left for a
    /// further call.
    pub(crate) async fn exchange(
        &mut self,
        handle: &Handle,
        client: &Client,
        identity: &Identity,
        is_regular: bool,
    ) -> Result<bool, ClientError> {
        let albums = handle.with(|node| album_states(node)).await.unwrap_or_default();
        let missed_pushes = client.pushes_missed();
        if std::mem::replace(&mut self.missed_pushes, missed_pushes) != missed_pushes {
            self.searched.clear();
            self.updates_until_listing = 0;
        }
        self.members_max =
            albums.values().filter_map(|it| it.members.as_ref()).map(BTreeSet::len).max().unwrap_or(0);
        self.updates_until_recheck = self.updates_until_recheck.saturating_sub(usize::from(is_regular));
        if self.updates_until_recheck == 0 && (is_regular || albums.len() <= RECHECKED_ALBUMS) {
            self.updates_until_recheck = self.updates_to_skip();
            self.recheck_next(albums.keys().copied().collect());
        }
        let mut album_count = 0;
        for (album, AlbumState { list_version, is_entered, members }) in albums {
            let unsent_version = list_version.filter(|version| self.sent.get(&album) != Some(version));
            let must_search = is_entered && self.searched.get(&album) != Some(&members);
            album_count += usize::from(unsent_version.is_some() || must_search);
            if album_count > ALBUMS_PER_UPDATE_MAX {
                return Ok(false);
            }
            if let Some(version) = unsent_version {
                send_member_list(handle, client, identity, album).await?;
                self.sent.insert(album, version);
            }
            if must_search {
                find_members(handle, client, album).await?;
                self.searched.insert(album, members);
            }
        }
        Ok(true)
    }

    /// Asks which albums the user may enter, if that is due. The answer has every album's whole list, so a long one is asked
    /// for less often. Commands that need it ask by themselves.
    pub(super) async fn update_listing(
        &mut self,
        handle: &Handle,
        client: &Client,
        user: &UserId,
        is_regular: bool,
    ) -> Result<(), ClientError> {
        self.updates_until_listing = self.updates_until_listing.saturating_sub(usize::from(is_regular));
        let is_short = self.listed_count <= RECHECKED_ALBUMS;
        if (is_short && self.updates_to_skip() == 0)
            || ((is_short || is_regular) && self.updates_until_listing == 0)
        {
            let (listed_albums, unsigned_count) = fetch_listed_albums(client, user).await?;
            self.listed_count = listed_albums.len();
            self.updates_until_listing =
                self.listed_count.div_ceil(RECHECKED_ALBUMS).max(self.updates_to_skip());
            // It can fail only if the node is ending.
            let _ = handle.with(move |node| note_listed_albums(node, listed_albums, unsigned_count)).await;
        }
        Ok(())
    }

    fn updates_to_skip(&self) -> usize {
        if self.members_max > LINKS_GOAL { self.members_max.div_ceil(LINKS_GOAL) } else { 0 }
    }

    /// Makes the next of these sorted albums due.
    fn recheck_next(&mut self, mut albums: Vec<AlbumId>) {
        let next = albums.partition_point(|album| Some(*album) <= self.last_rechecked);
        albums.rotate_left(next);
        for album in albums.into_iter().take(RECHECKED_ALBUMS) {
            self.forget(&album);
            self.last_rechecked = Some(album);
        }
    }

    fn forget(&mut self, album: &AlbumId) {
        self.sent.remove(album);
        self.searched.remove(album);
    }
}

fn album_states(node: &Node) -> BTreeMap<AlbumId, AlbumState> {
    let ids = node.engine.all_albums().map(crdt::Album::id).chain(node.entered_albums.iter().copied());
    let ids = ids.filter(|id| !node.left_out.contains(id));
    let state_of = |id: AlbumId| {
        let curated = node.engine.album(&id).filter(|album| node.my_role(album) >= Role::Curator);
        let state = AlbumState {
            list_version: curated.map(crdt::Album::heads_root),
            is_entered: node.entered_albums.contains(&id),
            members: members_of(node, &id),
        };
        (id, state)
    };
    ids.collect::<BTreeSet<_>>().into_iter().map(state_of).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_album_has_its_turn() {
        let albums: Vec<AlbumId> = (0..10).map(|number| AlbumId([number; 32])).collect();
        let mut updates = AlbumUpdates::default();
        for expected in [[0, 1, 2, 3], [4, 5, 6, 7], [0, 1, 8, 9], [2, 3, 4, 5]] {
            updates.searched = albums.iter().map(|album| (*album, None)).collect();
            updates.recheck_next(albums.clone());
            let due = albums.iter().filter(|album| !updates.searched.contains_key(album));
            assert_eq!(due.map(|album| album.0[0]).collect::<Vec<_>>(), expected);
        }
        updates.recheck_next(Vec::new());
    }
}
