//! Who is shut out although an album here may not say so yet.
//!
//! The news of a revocation or a removal can arrive before the album's own op, or without it. The shell (the node) collects the
//! revocations, which hold in all albums, and `member_news` pauses members. The engine treats all of them as former members
//! (`membership`).

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::id::{AlbumId, PublicKey, UserId};

use crate::{Engine, Shelf};

/// The devices and members that get nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Exclusions {
    /// Revoked devices, each with its user. They are shut out of all albums.
    pub devices: BTreeSet<(UserId, PublicKey)>,
    /// Members who get nothing of an album whose copy here still has them.
    pub members: BTreeSet<(AlbumId, UserId)>,
}

impl Exclusions {
    /// Whether this device of this user is shut out of this album.
    pub fn covers(&self, album: AlbumId, user: UserId, device: PublicKey) -> bool {
        self.devices.contains(&(user, device)) || self.members.contains(&(album, user))
    }
}

impl Engine {
    /// Replaces the revoked devices. Rounds and transfers with them end.
    pub fn set_revoked_devices(&mut self, now: u64, devices: BTreeSet<(UserId, PublicKey)>) {
        if self.exclusions.devices == devices {
            return;
        }
        Arc::make_mut(&mut self.exclusions).devices = devices;
        if self.is_revoked_itself() {
            self.told_of_own_removal.clear();
        }

        let albums: Vec<AlbumId> = self.albums.keys().copied().collect();
        for album in albums {
            self.update_members(now, album);
        }
    }

    /// Who is shut out now. Every sender asks this.
    pub fn exclusions(&self) -> &Arc<Exclusions> {
        &self.exclusions
    }

    /// Whether this device itself is shut out of an album.
    pub fn is_excluded_from(&self, album: AlbumId) -> bool {
        // This is asked for each message, and the user's id is a hash that has to be computed.
        if self.exclusions.devices.is_empty() && self.exclusions.members.is_empty() {
            return false;
        }

        let Some(me) = &self.me else { return false };
        self.exclusions.covers(album, me.author.user(), me.author.certificate.device)
    }

    /// Notes that a peer has been told of this user's removals.
    ///
    /// A device that is told of its own removal must not take photos from members who have merely not heard. But the removal may be
    /// void or undone, and only an album's history can show that. So it goes on fetching from whoever still serves it after being told.
    pub fn note_told_of_own_removals(&mut self, now: u64, peer: PublicKey) {
        if self.exclusions.members.is_empty() || self.is_revoked_itself() {
            return;
        }

        let me = self.me.as_ref().map(|me| me.author.user());
        let own_pauses = self.exclusions.members.iter().filter(|(_, user)| Some(*user) == me);
        for album in own_pauses.map(|(album, _)| *album).collect::<Vec<_>>() {
            if self.told_of_own_removal.insert((peer, album)) {
                self.update_members(now, album);
            }
        }
    }

    fn is_revoked_itself(&self) -> bool {
        let me = self.me.as_ref().map(|me| (me.author.user(), me.author.certificate.device));
        me.is_some_and(|me| self.exclusions.devices.contains(&me))
    }

    /// Collects the paused members of all albums. Rounds and transfers with them end, and start again with those who no longer are.
    pub(crate) fn renew_paused_members(&mut self, now: u64) {
        let me = self.me.as_ref().map(|me| me.author.user());

        // Nobody has removed a user from this album who waits for a grant or for a successor, and they have no news to tell.
        let mut members = BTreeSet::new();
        for album in self.member_news.keys() {
            let paused =
                self.pauses(album).filter(|(user, pause)| Some(*user) != me || pause.cause.is_removal());
            members.extend(paused.map(|(user, _)| (*album, user)));
        }
        members.extend(self.removed_from_archives().into_iter().filter(|(_, user)| Some(*user) != me));

        let changed = members.symmetric_difference(&self.exclusions.members);
        let changed_albums: BTreeSet<AlbumId> = changed.map(|(album, _)| *album).collect();
        if changed_albums.is_empty() {
            return;
        }

        self.told_of_own_removal.retain(|(_, album)| me.is_some_and(|me| members.contains(&(*album, me))));
        Arc::make_mut(&mut self.exclusions).members = members;
        for album in changed_albums {
            self.update_members(now, album);
        }
    }

    /// An archive has photos of the albums that continue it, so whoever was removed from one of those is out of the archive too.
    /// Somebody whom the heir has left out from the start stays in the old album.
    fn removed_from_archives(&self) -> Vec<(AlbumId, UserId)> {
        let mut removed = Vec::new();
        for (id, shelf) in self.shelves() {
            let (Shelf::Archive { .. }, Some(archive)) = (shelf, self.album(&id)) else { continue };

            // The newest album comes first, and the first one that names a user decides.
            let later_albums: Vec<_> = self.albums_after(id).iter().filter_map(|id| self.album(id)).collect();
            for user in archive.listed_users() {
                let newest = later_albums.iter().find(|album| album.was_named(&user));
                let is_out = newest.is_some_and(|album| {
                    !album.lists(&user) || self.pauses(&album.id()).any(|(it, _)| it == user)
                });

                if is_out {
                    removed.push((id, user));
                }
            }
        }
        removed
    }
}
