//! What the shell (the node) may ask the engine at any time, mostly for commands such as `status` and `net`: who may
//! read, which image files are here or on their way, and what was sent and refused.
//!
//! The bytes of an image or a preview are a *blob*, known by its hash. A blob is *wanted* if an album names it and it
//! is not here. A peer is *linked* while there is a connection to it.

use std::collections::BTreeMap;

use crdt::id::{AlbumId, BlobHash, PublicKey, UserId};

use crate::Engine;
use crate::event::Access;
use crate::traffic::Traffic;

impl Engine {
    /// Who may link and read now, as the albums and the news about their members say.
    pub fn access(&self) -> Access {
        let me = self.me.as_ref().map(|me| me.author.user());

        let mut access = Access::default();
        for (id, replica) in &self.albums {
            let album = &replica.album;
            for user in album.present_and_former_users() {
                // If this user is paused, the links stay open, so that this device can tell the other members.
                let is_paused = Some(user) != me && self.exclusions.members.contains(&(*id, user));
                let users =
                    if album.lists(&user) && !is_paused { &mut access.readers } else { &mut access.former };
                users.entry(*id).or_default().insert(user);
            }
            access.revoked.extend(album.revoked_devices());
            access.revoked.extend(album.inherited_revocations());
            access.revoked.extend(self.verdict(id).into_iter().flat_map(|verdict| &verdict.doubted_devices));
        }
        access
    }

    /// Linked devices with their users.
    pub fn linked(&self) -> impl Iterator<Item = (PublicKey, UserId)> {
        self.links.devices()
    }

    /// Whether these bytes are here.
    pub fn is_here(&self, blob: &BlobHash) -> bool {
        self.transfer.is_here(blob)
    }

    /// Whether these bytes are on their way.
    pub fn is_fetching(&self, blob: &BlobHash) -> bool {
        self.transfer.is_fetching(blob)
    }

    /// Whether these wanted bytes are on their way, or may be at a linked peer.
    pub fn may_come(&self, blob: &BlobHash) -> bool {
        self.transfer.may_come(blob)
    }

    /// Bytes of a blob that is here, of this size, that no member of an album who is online is known to hold. At 0 they have a whole
    /// copy among them, even if none has all of it.
    pub fn bytes_only_here(&self, album: &AlbumId, blob: &BlobHash, size: u64) -> u64 {
        let is_online =
            |device| self.transfer.shares(&device, album) || self.neighbours.hears_of(album, &device);
        if self.copies(blob).any(is_online) { 0 } else { self.transfer.bytes_in_no_part(album, blob, size) }
    }

    /// Whether any linked peer is known to hold these bytes, which are here, as well.
    pub fn held_elsewhere(&self, blob: &BlobHash) -> bool {
        self.transfer.held_elsewhere(blob)
    }

    /// The devices, linked or not, that have said since the start that they hold these bytes.
    pub fn copies(&self, blob: &BlobHash) -> impl Iterator<Item = PublicKey> {
        self.transfer.copies(blob)
    }

    /// Number of refused messages and ops (signed edits), by kind: one of [`crate::REFUSED_KINDS`] or of
    /// [`crdt::op::Refusal::KINDS`].
    pub fn refused(&self) -> &BTreeMap<&'static str, u64> {
        &self.refused
    }

    /// What was refused since the last call, by kind and by the device that sent it. There is no device for an op that
    /// had waited for earlier ones and was refused when these came: their sender is not to blame for it.
    pub fn take_refused(&mut self) -> BTreeMap<(&'static str, Option<PublicKey>), u64> {
        std::mem::take(&mut self.fresh_refusals)
    }

    /// Counts of messages, bytes and ops, by name. A published message counts once, however many linked members get a
    /// copy.
    pub fn counters(&self) -> &BTreeMap<&'static str, u64> {
        &self.counters
    }

    /// Messages and bytes by peer and kind. Image bytes are moved by the shell, which counts them.
    pub fn traffic(&self) -> &Traffic {
        &self.traffic
    }
}
