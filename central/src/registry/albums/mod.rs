//! The central server keeps no album, only a signed *list* of each album's members ([`crate::lists`]). This file decides who
//! may replace a list, and who is told of that; `pages.rs` hands the lists out. A new list takes three steps:
//!
//! 1. [`VerifiedList::check`] checks its signatures. The first list of an album needs the album's *genesis* too: its first
//!    signed change, which proves who owns it.
//! 2. [`Registry::plan_list`] checks that the signer is the owner, or a curator in the stored list, and that the list is newer.
//! 3. After the caller has written it to the database, `apply_list` enters it, and returns the *pushes*: messages to the
//!    *sessions* (logged-in connections) of the users concerned.

mod member_ops;
mod pages;

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::id::{AlbumId, PublicKey, UserId};
use crdt::keys::Certificate;

pub(super) use self::member_ops::KeptOps;
use super::{Change, Delivery, Registry, Result, SessionId, remove_from};
use crate::limits::{ALBUMS_PER_OWNER_MAX, LISTS_BYTES_MAX, PAGE_BYTES_MAX, PUSHES_PER_REQUEST_MAX};
use crate::proto::{AlbumEntry, AlbumList, Code, Failure, Genesis, NO_HINT, Push, Role};

/// A list whose text, signature and certificate were checked, with the genesis that came along, if any.
#[derive(Debug)]
pub(crate) struct VerifiedList {
    list: AlbumList,
    text: String,
    sig: crdt::id::Signature,
    cert: Certificate,
    /// Visible outside this file only for the registry's tests, which make up a genesis.
    pub(super) genesis: Option<crdt::op::Genesis>,
}

/// What to do with a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ListPlan {
    /// The list is the newest: store it.
    Store(Change),
    /// The list is stored already.
    Held,
    /// A newer list is stored.
    Stale,
}

/// An album as kept in memory.
#[derive(Debug)]
pub(super) struct Album {
    pub(super) members: BTreeMap<UserId, Role>,
    rank: Rank,
    /// Length of `entry` in an answer, in bytes.
    wire_bytes: usize,
    /// The list as it was signed.
    entry: Arc<AlbumEntry>,
}

/// Orders the lists of an album: by `lamport`, the album's logical time, then by the BLAKE3 hash of the text. The highest wins.
type Rank = (u64, [u8; 32]);

fn rank(list: &AlbumList, text: &str) -> Rank {
    (list.lamport, *blake3::hash(text.as_bytes()).as_bytes())
}

impl VerifiedList {
    /// Checks the form and the signatures, which is costly. It needs nothing from the registry, and so does not hold its lock.
    pub(crate) fn check(
        text: String,
        sig: crdt::id::Signature,
        cert: Certificate,
        genesis: Option<&Genesis>,
    ) -> Result<Self> {
        let list =
            crate::lists::verify(&text, &sig, &cert).map_err(|error| Failure::usage(error.to_string()))?;
        let genesis = genesis
            .map(|genesis| crdt::op::check_genesis(&genesis.header, &genesis.sig))
            .transpose()
            .map_err(|error| Failure::usage(format!("the genesis is wrong: {error}")))?;
        if genesis.as_ref().is_some_and(|genesis| genesis.album != list.album) {
            return Err(Failure::usage("the genesis is another album's"));
        }
        Ok(Self { list, text, sig, cert, genesis })
    }
}

impl Registry {
    /// Checks whether a list may replace the stored one, and whether it is newer. No other change is planned before this
    /// list is applied, so the answer still holds then.
    pub(crate) fn plan_list(&self, session: SessionId, new_list: VerifiedList) -> Result<ListPlan> {
        let VerifiedList { list, text, sig, cert, genesis } = new_list;
        let signer = self.session_user(session)?;
        if cert.user() != signer {
            return Err(denied("the list is signed by another user than this session's"));
        }
        let stored = self.albums.get(&list.album);
        let owner = match (stored, genesis) {
            (Some(album), _) => album.entry.owner,
            (None, Some(genesis)) => genesis.user,
            (None, None) => {
                return Err(Failure::new(
                    Code::NotFound,
                    format!("the album {} is not known here", list.name),
                    "send its genesis with the list",
                ));
            }
        };
        let is_curator = stored.and_then(|album| album.members.get(&signer)) == Some(&Role::Curator);
        if signer != owner && !is_curator {
            return Err(denied("only the album's owner and curators may change its list"));
        }
        if !list.members.iter().any(|member| member.user == owner && member.role == Role::Owner) {
            return Err(Failure::usage("the list does not name the album's owner as owner"));
        }
        if let Some(stored) = stored {
            match rank(&list, &text).cmp(&stored.rank) {
                Ordering::Less => return Ok(ListPlan::Stale),
                Ordering::Equal => return Ok(ListPlan::Held),
                Ordering::Greater => {}
            }
        }
        let entry = AlbumEntry { album: list.album, name: list.name, owner, list: text, sig, cert };
        self.check_list_limits(stored, &entry)?;
        Ok(ListPlan::Store(Change::List(Box::new(entry))))
    }

    fn check_list_limits(&self, stored: Option<&Album>, entry: &AlbumEntry) -> Result<()> {
        if stored.is_none()
            && self.owned_album_counts.get(&entry.owner).is_some_and(|&count| count >= ALBUMS_PER_OWNER_MAX)
        {
            return Err(denied(&format!("a user has at most {ALBUMS_PER_OWNER_MAX} albums at one central")));
        }
        let replaced_bytes = stored.map_or(0, |album| album.entry.list.len());
        if self.lists_bytes - replaced_bytes + entry.list.len() > LISTS_BYTES_MAX {
            return Err(Failure::new(Code::Busy, "this central takes no more lists", "use another central"));
        }
        // Each stored list must fit into an answer.
        if wire_bytes(entry) > PAGE_BYTES_MAX {
            return Err(Failure::usage("the album list is too long once it is escaped"));
        }
        Ok(())
    }

    /// Enters a list in place of the album's earlier one, and updates the counts and the albums of each user. `list` is the
    /// parsed text of `entry`.
    pub(super) fn insert_album(&mut self, entry: AlbumEntry, list: &AlbumList) {
        let album = Album {
            members: list.members.iter().map(|member| (member.user, member.role)).collect(),
            rank: rank(list, &entry.list),
            wire_bytes: wire_bytes(&entry),
            entry: Arc::new(entry),
        };
        let id = album.entry.album;
        self.lists_bytes += album.entry.list.len();
        for user in album.members.keys() {
            self.albums_of_user.entry(*user).or_default().insert(id);
        }
        let owner = album.entry.owner;
        match self.albums.insert(id, album) {
            None => *self.owned_album_counts.entry(owner).or_default() += 1,
            Some(old) => {
                self.lists_bytes -= old.entry.list.len();
                let new_members = &self.albums[&id].members;
                for user in old.members.keys().filter(|user| !new_members.contains_key(*user)) {
                    remove_from(&mut self.albums_of_user, user, &id);
                }
            }
        }
    }

    /// Applies a list that was written. Returns the pushes: for users whom it newly names, for those whom it no longer
    /// names, and for all members about the devices of the new ones and about a removal. The session `by` sent the list, and gets
    /// no push.
    pub(super) fn apply_list(&mut self, entry: AlbumEntry, by: SessionId, now_ms: u64) -> Vec<Delivery> {
        // This cannot fail: the list was read before it was written.
        let Ok(list) = crate::lists::read(&entry.list) else { return Vec::new() };
        let (album, name, signer) = (entry.album, entry.name.clone(), entry.cert.user());
        let old_members = self.albums.get(&album).map(|album| album.members.clone()).unwrap_or_default();
        self.insert_album(entry, &list);
        let signer_name = self.name_of(&signer).unwrap_or_default().to_owned();
        let members = &self.albums[&album].members;
        let added_users: Vec<UserId> =
            members.keys().filter(|user| !old_members.contains_key(*user)).copied().collect();
        let removed_users: Vec<UserId> =
            old_members.keys().filter(|user| !members.contains_key(*user)).copied().collect();
        let mut pushes_left = PUSHES_PER_REQUEST_MAX;
        let mut deliveries = Vec::new();
        for (users, removed) in [(&added_users, false), (&removed_users, true)] {
            let to: Vec<SessionId> = users
                .iter()
                .flat_map(|user| self.sessions_of_user.get(user).into_iter().flatten().copied())
                .filter(|&id| id != by)
                .take(pushes_left)
                .collect();
            pushes_left -= to.len();
            let push = Push::Album { album, name: name.clone(), by: signer_name.clone(), removed };
            if !to.is_empty() {
                deliveries.push(Delivery { to, push });
            }
        }
        for user in &added_users {
            deliveries.extend(self.pushes_about_devices(user, &album, by, now_ms, &mut pushes_left));
        }
        if !removed_users.is_empty() {
            deliveries.extend(self.pushes_to_read_lists([&album], by, pushes_left));
        }
        deliveries
    }

    /// The pushes after the session `by` has revoked a device, for all who share an album with its user.
    pub(crate) fn pushes_about_revocation(&self, by: SessionId) -> Vec<Delivery> {
        let albums = self.session_user(by).ok().and_then(|user| self.albums_of_user.get(&user));
        self.pushes_to_read_lists(albums.into_iter().flatten(), by, PUSHES_PER_REQUEST_MAX)
    }

    /// The pushes that make the members of these albums ask for their lists again, one for each session but `by`. Each is a push
    /// `peer` without addresses.
    fn pushes_to_read_lists<'a>(
        &self,
        albums: impl IntoIterator<Item = &'a AlbumId>,
        by: SessionId,
        pushes_max: usize,
    ) -> Vec<Delivery> {
        let Ok(cert) = self.certificate(by) else { return Vec::new() };
        let mut pushes_left = pushes_max;
        let mut told = BTreeSet::from([by]);

        let mut deliveries = Vec::new();
        for album in albums {
            let members = self.albums.get(album).into_iter().flat_map(|listed| listed.members.keys());
            let sessions = members.flat_map(|member| self.sessions_of_user.get(member).into_iter().flatten());
            let to: Vec<SessionId> =
                sessions.copied().filter(|id| told.insert(*id)).take(pushes_left).collect();
            pushes_left -= to.len();

            if !to.is_empty() {
                let push = Push::Peer { album: *album, cert: cert.clone(), addresses: Vec::new() };
                deliveries.push(Delivery { to, push });
            }
        }
        deliveries
    }

    /// The pushes that tell the members of an album where the devices of a new member can be reached.
    fn pushes_about_devices(
        &self,
        user: &UserId,
        album: &AlbumId,
        except: SessionId,
        now_ms: u64,
        pushes_left: &mut usize,
    ) -> Vec<Delivery> {
        let mut deliveries = Vec::new();
        // All devices of this user, from the lowest possible key to the highest.
        let (lowest_key, highest_key) = (PublicKey([0; 32]), PublicKey([255; 32]));
        let devices = self.presence.range((*user, lowest_key)..=(*user, highest_key));
        for (key, presence) in devices.filter(|(_, presence)| presence.is_live(now_ms)) {
            if let Some(session) = self.sessions.get(&presence.session) {
                deliveries.extend(self.peer_push(album, key, &session.cert, |id| id != except, pushes_left));
            }
        }
        deliveries
    }
}

/// Length of an entry in an answer, in bytes.
fn wire_bytes(entry: &AlbumEntry) -> usize {
    serde_json::to_vec(entry).map_or(usize::MAX, |json| json.len())
}

fn denied(message: &str) -> Failure {
    Failure::new(Code::Denied, message, NO_HINT)
}
