//! Answers two questions of a user to the central server: which albums am I in, and where are the devices of an album's
//! members? Both are answered from the signed *list* of each album's members, and only to users whom the list names. `session`
//! is the connection on which the user's device is logged in.
//!
//! An answer must fit into one frame, so it comes in pages. The entries are sorted, and for the next page the client passes the
//! last one that it got as `after`.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{AlbumId, PublicKey, UserId};
use crdt::keys::{Certificate, Revocation, user_id};

use crate::limits::PAGE_BYTES_MAX;
use crate::proto::{AlbumEntry, AlbumPeersOk, AlbumsOk, AlbumsPage, Code, Failure, PeerEntry};
use crate::registry::{Registry, Result, SessionId};

/// The length of every revocation in JSON, with its comma: two keys of 43 digits, a signature of 86, and 33 bytes around them.
const REVOCATION_BYTES: usize = 205;
/// The greatest length of an album's summary in JSON. That of a page's first album has room in the frame's envelope.
const SUMMARY_BYTES: usize = 120;

impl Registry {
    /// A page of the lists that name the session's user, with the revocations of the users whom those lists name.
    pub(crate) fn albums_page(&self, session: SessionId, after: Option<AlbumId>) -> Result<AlbumsPage> {
        let user = self.session_user(session)?;
        let mut lists = AlbumsOk { albums: Vec::new(), more: false };
        let mut revocations = Vec::new();
        let mut summaries = BTreeMap::new();
        let mut page_size = PageSize::default();
        let mut covered_users = BTreeSet::new();

        let listed = self.albums_of_user.get(&user).into_iter().flatten();
        for id in listed.filter(|id| after.is_none_or(|after| **id > after)) {
            let album = &self.albums[id];
            let new_users = album.members.keys().filter(|member| covered_users.insert(**member));
            let mut of_members = self.revocations_of(new_users);

            // The first list of a page has to fit, so it gets only as many revocations as there is room for.
            if lists.albums.is_empty() {
                of_members.truncate(PAGE_BYTES_MAX.saturating_sub(album.wire_bytes) / REVOCATION_BYTES);
            }

            let summary = self.member_ops_summary(id);
            let summary_bytes = if summary.is_some() && !lists.albums.is_empty() { SUMMARY_BYTES } else { 0 };
            if !page_size
                .fits_after_adding(album.wire_bytes + of_members.len() * REVOCATION_BYTES + summary_bytes)
            {
                lists.more = true;
                break;
            }

            lists.albums.push(AlbumEntry::clone(&album.entry));
            revocations.extend(of_members);
            summaries.extend(summary.map(|summary| (*id, summary)));
        }
        Ok(AlbumsPage { lists, revocations, member_ops: summaries })
    }

    /// The revocations of these users, as many as a page could hold. Those of the users who have the fewest come first, so that
    /// nobody can push the others' out of a page.
    fn revocations_of<'a>(&self, users: impl Iterator<Item = &'a UserId>) -> Vec<Revocation> {
        let mut accounts: Vec<_> = users.filter_map(|user| self.account_of(user)).collect();
        accounts.retain(|account| !account.revoked.is_empty());
        accounts.sort_by_key(|account| account.revoked.len());

        let revocations = accounts.into_iter().flat_map(|account| {
            let root = account.root;
            account.revoked.iter().map(move |(device, sig)| Revocation { root, device: *device, sig: *sig })
        });
        revocations.take(PAGE_BYTES_MAX / REVOCATION_BYTES).collect()
    }

    /// A page of the devices of an album's members, and the number of all these devices, by which the caller judges
    /// how costly the request was.
    pub fn album_peers(
        &self,
        session: SessionId,
        album: &AlbumId,
        after: Option<PublicKey>,
        now_ms: u64,
    ) -> Result<(AlbumPeersOk, usize)> {
        let listed = self.album_of_member(session, album)?;
        let mut devices: Vec<(PublicKey, UserId)> = Vec::new();
        for member in listed.members.keys() {
            let in_use = self.account_of(member).into_iter().flat_map(|account| account.devices_in_use());
            devices.extend(in_use.map(|key| (*key, *member)));
        }
        let device_count = devices.len();
        devices.retain(|(device, _)| after.is_none_or(|after| *device > after));
        devices.sort_unstable();
        let mut page = AlbumPeersOk { peers: Vec::new(), more: false };
        let mut page_size = PageSize::default();
        for (device, user) in devices {
            let Some(peer) = self.peer_entry(user, device, now_ms) else { continue };
            let entry_bytes = serde_json::to_vec(&peer).map_or(0, |json| json.len());
            if !page_size.fits_after_adding(entry_bytes) {
                page.more = true;
                break;
            }
            page.peers.push(peer);
        }
        Ok((page, device_count))
    }

    /// An album whose list names the session's user.
    pub(super) fn album_of_member(&self, session: SessionId, album: &AlbumId) -> Result<&super::Album> {
        let user = self.session_user(session)?;
        let listed = self.albums.get(album).filter(|album| album.members.contains_key(&user));

        // The answer is the same for an album that is not known here. But strangers who have the album's id can tell
        // the two apart by the answers to `album-put` and `mailbox-open`.
        listed.ok_or_else(|| {
            Failure::new(Code::NotFound, "no album of this id names you here", "ask its owner to add you")
        })
    }

    /// A device with its certificate, and with its addresses if it has announced them lately.
    fn peer_entry(&self, user: UserId, device: PublicKey, now_ms: u64) -> Option<PeerEntry> {
        let name = self.names.get(&user)?.clone();
        let account = self.accounts.get(&name)?;
        let cert = Certificate { root: account.root, device, sig: account.devices.get(&device)?.sig };
        let presence = self.presence.get(&(user, device)).filter(|presence| presence.is_live(now_ms));
        Some(PeerEntry {
            name,
            user: user_id(&account.root),
            cert,
            addresses: presence.map(|presence| presence.addresses.clone()).unwrap_or_default(),
            seen_ms: presence.map(|presence| now_ms.saturating_sub(presence.at_ms)),
        })
    }
}

/// The length of a page's entries in JSON, with a comma after each.
#[derive(Default)]
struct PageSize {
    bytes: usize,
}

impl PageSize {
    fn fits_after_adding(&mut self, entry_bytes: usize) -> bool {
        self.bytes += entry_bytes + 1;
        // The last entry needs no comma.
        self.bytes - 1 <= PAGE_BYTES_MAX
    }
}
