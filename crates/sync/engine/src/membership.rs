//! What each linked device is to each album (a member, unknown, or a former member), and what the engine does with it
//! accordingly.
//!
//! With a member's device the engine does two things: it compares the album's edits in *rounds* (`sync`), and it
//! *shares*, which means asking for image files (`transfer`). Both start when a link comes up or its user becomes a
//! member, and stop when either ends.

use crdt::Album;
use crdt::id::{AlbumId, PublicKey, UserId};
use crdt::keys::Certificate;

use crate::Engine;
use crate::transfer::passes::Job;

/// What a linked device is to an album.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Membership {
    /// Its user may read the album. Every device counts as this while nothing of the album is here, since then nobody
    /// can tell.
    Member,
    /// Its user may be a member whose admission has not arrived: the album here does not name them, or they are a carrier
    /// (`member_news`). It gets no file.
    Unknown,
    /// Its user was a member and is none now, or has revoked the device. A device also counts as this while it is among the
    /// `exclusions`, and all do while this device is, until they are told so.
    Former,
}

/// What this device of this user is to this album.
pub(crate) fn membership(album: &Album, user: &UserId, device: &PublicKey) -> Membership {
    if album.owner().is_none() {
        Membership::Member
    } else if album.device_revoked(user, device) {
        Membership::Former
    } else if album.lists(user) {
        Membership::Member
    } else if album.is_former_member(user) {
        Membership::Former
    } else {
        Membership::Unknown
    }
}

impl Engine {
    pub(crate) fn on_link_up(
        &mut self,
        now: u64,
        peer: PublicKey,
        certificate: &Certificate,
        is_dialled: bool,
    ) {
        // The new link may replace an old one. Requests sent over the old link will not be answered.
        self.on_link_down(now, peer);
        self.links.insert(now, peer, certificate.user(), is_dialled);
        let albums: Vec<AlbumId> = self.albums.keys().copied().collect();
        for album in albums {
            if self.is_carrier(&album, &certificate.user()) {
                self.attach_for_carriers(now, album);
            }
            if self.keeps_syncing(&peer, &album) {
                self.sync_by(now, album, peer);
            }
            if self.membership(&peer, &album) == Some(Membership::Member) {
                self.start_sharing(now, peer, album);
            }
        }
    }

    pub(crate) fn on_link_down(&mut self, now: u64, peer: PublicKey) {
        if self.links.user(&peer).is_some() {
            self.neighbours.on_link_down(now, peer);
        }
        self.end_passes_with(peer);
        self.followers.on_link_down(&peer);
        self.links.remove(&peer);
        self.told_of_own_removal.retain(|(told, _)| *told != peer);
        self.transfer.on_link_down(peer);
    }

    /// Membership changed: starts rounds and transfers with new members, and stops those with former ones.
    pub(crate) fn update_members(&mut self, now: u64, album: AlbumId) {
        for (peer, user) in self.links.devices().collect::<Vec<_>>() {
            match self.membership(&peer, &album) {
                Some(Membership::Member) => {
                    if self.start_sharing(now, peer, album) {
                        self.sync_by(now, album, peer);
                    }
                }
                // A round with it goes on, as that may bring the edit that lets its user in.
                Some(Membership::Unknown) => {
                    self.transfer.stop_sharing(now, peer, album);
                    if self.is_carrier(&album, &user) {
                        self.sync_by(now, album, peer);
                    }
                }
                Some(Membership::Former) | None => {
                    self.links.forget_round(&peer, album);
                    self.transfer.stop_sharing(now, peer, album);
                }
            }
        }
    }

    /// What a linked device is to an album. `None` if the device is not linked or the album is not here.
    pub(crate) fn membership(&self, peer: &PublicKey, album: &AlbumId) -> Option<Membership> {
        let user = self.links.user(peer)?;
        let replica = self.albums.get(album)?;

        let awaits_telling =
            self.is_excluded_from(*album) && !self.told_of_own_removal.contains(&(*peer, *album));
        if awaits_telling || self.exclusions.devices.contains(&(user, *peer)) {
            return Some(Membership::Former);
        }

        if self.is_carrier(album, &user) && !replica.album.device_revoked(&user, peer) {
            return Some(Membership::Unknown);
        }
        if self.exclusions.members.contains(&(*album, user)) {
            return Some(Membership::Former);
        }
        Some(membership(&replica.album, &user, peer))
    }

    /// The linked devices of an album's members.
    pub(crate) fn linked_members(&self, album: &AlbumId) -> Vec<PublicKey> {
        let peers = self.links.devices().map(|(peer, _)| peer);
        peers.filter(|peer| self.membership(peer, album) == Some(Membership::Member)).collect()
    }

    /// Whether to go on comparing an album with a linked device. Yes with a member's and a carrier's. Yes also with
    /// an unknown one, if the album does not name this device's own user either: then only a part of it has arrived, and
    /// whoever links with us knows more.
    pub(crate) fn keeps_syncing(&self, peer: &PublicKey, id: &AlbumId) -> bool {
        let are_we_unknown = || {
            let (replica, author) = (self.albums.get(id)?, &self.me.as_ref()?.author);
            let our_membership = membership(&replica.album, &author.user(), &author.certificate.device);
            Some(our_membership == Membership::Unknown)
        };
        match self.membership(peer, id) {
            Some(Membership::Member) => true,
            Some(Membership::Unknown) => {
                let is_carrier = self.links.user(peer).is_some_and(|user| self.is_carrier(id, &user));
                is_carrier || are_we_unknown().unwrap_or(false)
            }
            Some(Membership::Former) | None => false,
        }
    }

    /// Starts to ask a linked member for the album's files that are missing here, and which of those that are here it
    /// has too. Returns false if that was started before.
    pub(crate) fn start_sharing(&mut self, now: u64, peer: PublicKey, album: AlbumId) -> bool {
        if let Some(user) = self.links.user(&peer) {
            self.transfer.receipts.meet(peer, user, |device| self.links.user(device).is_some());
        }
        let is_new = self.transfer.start_sharing(peer, album);
        if is_new {
            self.begin_pass(now, Job::List(peer, album));
        }
        is_new
    }
}
