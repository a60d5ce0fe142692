//! Who is shut out although an album here may not say so yet.
//!
//! The news of a revocation or a removal can arrive before the album's own op, or without it. The shell (the node) collects that
//! news and hands the result to the engine, which then treats those devices as former members (`membership`). No verdict on an op
//! depends on this, so all replicas still reach the same state.

use std::collections::BTreeSet;
use std::sync::Arc;

use crdt::id::{AlbumId, PublicKey, UserId};

use crate::Engine;

/// The devices and members that get nothing and are asked for nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct Exclusions {
    /// Revoked devices, each with its user. They are shut out of all albums.
    pub devices: BTreeSet<(UserId, PublicKey)>,
    /// Members who are said to be removed from an album whose copy here still has them.
    pub members: BTreeSet<(AlbumId, UserId)>,
}

impl Exclusions {
    /// Whether this device of this user is shut out of this album.
    pub fn covers(&self, album: AlbumId, user: UserId, device: PublicKey) -> bool {
        self.devices.contains(&(user, device)) || self.members.contains(&(album, user))
    }
}

impl Engine {
    /// Replaces the exclusions. Rounds and transfers with those who are shut out end, and start again with those who no longer are.
    #[doc(hidden)]
    pub fn set_exclusions(&mut self, now: u64, exclusions: Exclusions) {
        if *self.exclusions == exclusions {
            return;
        }
        self.exclusions = Arc::new(exclusions);

        let albums: Vec<AlbumId> = self.albums.keys().copied().collect();
        for album in albums {
            self.update_members(now, album);
        }
    }

    /// See [`Engine::set_exclusions`].
    #[doc(hidden)]
    pub fn exclusions(&self) -> &Arc<Exclusions> {
        &self.exclusions
    }

    /// Whether this device itself is shut out of an album. It then exchanges nothing of that album with anybody.
    #[doc(hidden)]
    pub fn is_excluded_from(&self, album: AlbumId) -> bool {
        // This is asked for each message, and the user's id is a hash that has to be computed.
        if self.exclusions.devices.is_empty() && self.exclusions.members.is_empty() {
            return false;
        }

        let Some(me) = &self.me else { return false };
        self.exclusions.covers(album, me.author.user(), me.author.certificate.device)
    }
}
