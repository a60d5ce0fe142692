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
use super::album_lists::{read_lists, send_member_list};
use super::member_devices::{find_members, members_of};
use super::member_ops::MemberOpExchange;
use super::own_devices::take_central_revocations;
use crate::run::{Handle, Node};

/// How many unchanged albums a regular update checks again. With no more albums than this, every update checks all.
const RECHECKED_ALBUMS: usize = 4;
/// Most albums of one update. A central takes only 50 requests a second, and pushes wait while an update runs.
const ALBUMS_PER_UPDATE_MAX: usize = 32;

/// What was exchanged about albums in one session at a central.
#[derive(Default)]
pub(crate) struct AlbumUpdates {
    member_ops: MemberOpExchange,
    /// Whether this is the node's own central, whose lists it reads.
    is_listing_read: bool,
    /// For each album, the root of its heads when its member list was sent.
    sent: BTreeMap<AlbumId, Digest>,
    /// For each album, its members when the central was asked for their devices; `None` if it had not arrived.
    searched: BTreeMap<AlbumId, Option<BTreeSet<UserId>>>,
    /// The album at which the last recheck stopped.
    last_rechecked: Option<AlbumId>,
    /// The albums that the central listed for this user when it was last asked.
    listed: BTreeSet<AlbumId>,
    /// Whether it is asked for that in the next update, however long the answer is.
    is_listing_urgent: bool,
    /// Whether it has taken the list of an album that it did not list then.
    has_new_album: bool,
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
            // A member has changed who is in.
            Push::Peer { addresses, .. } if addresses.is_empty() => {
                self.is_listing_urgent = true;
                true
            }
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
        // Of a further central's answer to `albums`, only the news about members is taken.
        if !self.is_listing_read && is_regular {
            let listing = client.listing().await?;
            self.member_ops.note_listing(&listing);
            let _ = handle.with(move |node| take_central_revocations(node, listing.revocations)).await;
        }

        // The ops come before the lists, so that no member reads a list that the ops do not explain.
        let all_albums = None;
        self.member_ops.exchange(handle, client, all_albums).await?;

        let albums = handle.with(|node| album_states(node)).await.unwrap_or_default();
        let missed_pushes = client.pushes_missed();
        if std::mem::replace(&mut self.missed_pushes, missed_pushes) != missed_pushes {
            self.searched.clear();
            self.is_listing_urgent = true;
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
                let is_stored = send_member_list(handle, client, identity, album).await?;
                self.has_new_album |= is_stored && !self.listed.contains(&album);
                self.sent.insert(album, version);

                // The central takes the ops of a new album only now.
                if is_stored {
                    self.member_ops.note_listed(album);
                    self.member_ops.exchange(handle, client, Some(album)).await?;
                }
            }
            if must_search {
                find_members(handle, client, album).await?;
                self.searched.insert(album, members);
            }
        }
        Ok(true)
    }

    /// Asks which albums the user may enter and who is shut out of them, if that is due or `is_urgent`. The answer has every album's
    /// whole list, so a long one is asked for less often. Commands that need it ask by themselves.
    pub(super) async fn update_listing(
        &mut self,
        handle: &Handle,
        client: &Client,
        user: &UserId,
        is_regular: bool,
        is_urgent: bool,
    ) -> Result<(), ClientError> {
        self.updates_until_listing = self.updates_until_listing.saturating_sub(usize::from(is_regular));
        let is_short = self.listed.len() <= RECHECKED_ALBUMS;
        let is_due = (is_short && self.updates_to_skip() == 0)
            || ((is_short || is_regular) && self.updates_until_listing == 0);

        if is_due || is_urgent || self.is_listing_urgent {
            self.read_listing(handle, client, user).await?;
        }
        Ok(())
    }

    /// Asks again if [`AlbumUpdates::exchange`] has made the central list a further album, and the answer is short.
    pub(super) async fn complete_listing(
        &mut self,
        handle: &Handle,
        client: &Client,
        user: &UserId,
    ) -> Result<(), ClientError> {
        if self.has_new_album && self.listed.len() <= RECHECKED_ALBUMS {
            self.read_listing(handle, client, user).await?;
        }
        Ok(())
    }

    async fn read_listing(
        &mut self,
        handle: &Handle,
        client: &Client,
        user: &UserId,
    ) -> Result<(), ClientError> {
        let all_albums = None;
        self.listed = read_lists(handle, client, user, &mut self.member_ops, all_albums).await?;
        self.is_listing_read = true;
        self.is_listing_urgent = false;
        self.has_new_album = false;
        self.updates_until_listing = self.listed.len().div_ceil(RECHECKED_ALBUMS).max(self.updates_to_skip());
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
        let carriers = node.engine.carriers().filter(|(album, _)| *album == id).map(|(_, user)| user);
        let state = AlbumState {
            list_version: curated.filter(|album| !node.keeps_list_back(album)).map(crdt::Album::heads_root),
            is_entered: node.entered_albums.contains(&id),
            members: members_of(node, &id).map(|members| members.into_iter().chain(carriers).collect()),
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
