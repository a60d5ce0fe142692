//! How vaults go on when this home follows a successor album (docs/internals/protocol.md §25).
//!
//! Each vault of the archive, the *former* vault, gets a *continued* one in the same storage. `choices` hands on what the user has
//! chosen, and `copying` the packs. The former vault takes no more files, but still gives those that it has, and carries the changes
//! of members who have stayed behind. `purging` says what may leave it.

mod choices;
mod copying;
mod purging;

use std::sync::Arc;

use crate::HasVaults as _;
use crdt::id::AlbumId;
use engine::Shelf;
use remote::Address;
use vault_format::{Marker, continuing};

pub(super) use choices::{hand_on, wanted_vaults};

use crate::Vault;
use crate::opening::require_marker;
use remote::Place;

/// Where the vault at this place goes on for a successor. That is inside the first album's folder, since a key may open no other.
pub fn continued_place(place: &Place, album: AlbumId) -> Place {
    Place { address: first_folder(&place.address).join(&continuing::folder_of(album)), ..place.clone() }
}

/// The marker of the vault that is there, if one can be read.
pub async fn marker_at(place: &Place) -> Option<Marker> {
    require_marker(&place.open().ok()?, None).await.ok()
}

fn first_folder(address: &Address) -> Address {
    match address.split_last() {
        Some((parent, name)) if continuing::is_folder(&name) => parent,
        _ => address.clone(),
    }
}

// These lock other vaults, so the caller must not hold the state of any.
impl Vault {
    /// Whether its album is an archive, or is only offered.
    pub fn is_shelved(&self) -> bool {
        self.state().settings.shelf.is_some()
    }

    /// Whether the user has not followed its album yet. It is then only read, and may not exist.
    pub fn is_offered(&self) -> bool {
        self.state().settings.is_offered()
    }

    /// The album that this home uses instead, if its own is an archive.
    pub fn followed_album(&self) -> Option<AlbumId> {
        match self.state().settings.shelf {
            Some(Shelf::Archive { followed }) => Some(followed),
            _ => None,
        }
    }

    /// The vaults of this album's archives, in any storage.
    pub(super) fn vaults_of_archives(&self) -> Vec<Arc<Vault>> {
        if !self.state().settings.has_archives {
            return Vec::new();
        }

        let mut vaults = self.handle.vaults().all();
        vaults.retain(|vault| vault.followed_album() == Some(self.album));
        vaults
    }

    /// Those of them that this one continues.
    pub fn former_vaults(&self) -> Vec<Arc<Vault>> {
        let mut vaults = self.vaults_of_archives();
        vaults.retain(|vault| self.is_beside(vault));
        vaults
    }

    /// The vault that continues this one.
    pub(super) fn continued_vault(&self) -> Option<Arc<Vault>> {
        self.handle.vaults().of(self.followed_album()?).into_iter().find(|vault| self.is_beside(vault))
    }

    fn is_beside(&self, other: &Vault) -> bool {
        let is_in_same_library = self.library().is_some_and(|library| other.is_in(&library));
        is_in_same_library || first_folder(&self.place().address) == first_folder(&other.place().address)
    }

    /// Whether it is a continued vault that has yet to be made, in storage that is there now.
    pub(super) async fn may_be_made_beside_former(&self) -> bool {
        let place = self.place();
        let was_never_read = self.state().catalog.files().is_empty();
        if !was_never_read || continued_place(&place, self.album) != place {
            return false;
        }

        for former in self.former_vaults() {
            if marker_at(&former.place()).await.is_some_and(|marker| marker.is_of(former.album)) {
                return true;
            }
        }
        false
    }
}
