//! A *library* is one place for all albums of this home, also for later ones. Each album has a vault in a folder of it.
//!
//! Only this home knows of a library. No album has a fact about it, so no other member gets its address or its secret.

use crate::HasVaults as _;
use crdt::id::{AlbumId, VaultId};
use messages::{Code, Failure};
use node::space::{IfUnreadable, Space};
use serde::{Deserialize, Serialize};
use vault_format::{LibraryMarker, Marker};

use crate::files::get;
use crate::opening::try_full_pack;
use crate::{Result, Vault, refresh, spare_settings};
use node::run::Handle;
use remote::Place;

/// The database's space of the libraries.
pub(crate) const LIBRARIES: Space<VaultId, Library> = Space::json("vault-libraries", IfUnreadable::Absent);

/// See the module.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Library {
    pub id: VaultId,
    /// The name of each album's vault in it.
    pub name: String,
    pub place: Place,
    pub previews_only: bool,
}

impl Library {
    /// The marker of the library at a place, if there is one.
    pub async fn marker_at(place: &Place) -> Result<Option<LibraryMarker>> {
        let text = get(&place.open()?, LibraryMarker::PATH, Marker::BYTES_MAX).await?;
        Ok(text.and_then(|text| LibraryMarker::parse(&text)))
    }

    /// Whether its marker can be read now. Without that, the place may be an empty mount point.
    pub async fn is_there(&self) -> bool {
        matches!(Library::marker_at(&self.place).await, Ok(Some(_)))
    }

    /// Finds the library at a place. If there is none, tries the place, and returns `None`.
    /// Errors: `exists` if another file has the marker's name, unless the place `is_known` as a library.
    pub async fn find_or_try(place: &Place, is_known: bool) -> Result<Option<LibraryMarker>> {
        let store = place.open()?;
        store.forget_refusal();
        store.create().await?;

        let text = store.get(LibraryMarker::PATH, Marker::BYTES_MAX).await?.unwrap_or_default();
        if let Some(marker) = LibraryMarker::parse(&text) {
            return Ok(Some(marker));
        }
        if !text.is_empty() && !is_known {
            let message =
                format!("{} has a {} that is damaged, or is not ours", place.address, LibraryMarker::PATH);
            return Err(Failure::new(Code::Exists, message, "move that file away, or name another folder"));
        }

        // At the top, so that no empty folder stays behind.
        try_full_pack(&store, |name| format!("trial-{}", name.0.hex())).await?;
        Ok(None)
    }

    /// Writes the marker. That also shows that the credentials may write.
    pub async fn write_marker(place: &Place, marker: &LibraryMarker) -> Result<()> {
        place.open()?.put(LibraryMarker::PATH, marker.text().into()).await
    }

    /// The id of an album's vault, unless the album had a vault in this place before.
    pub fn vault_of(&self, album: AlbumId) -> VaultId {
        LibraryMarker::new(self.id).vault_of(album)
    }

    /// Where that vault is.
    pub fn place_of(&self, album: AlbumId) -> Place {
        Place { address: self.place.address.join(&self.vault_of(album).hex()), ..self.place.clone() }
    }

    /// Uses the library from now on, in place of one with the same id.
    pub async fn keep(self, handle: &Handle) -> Result<()> {
        handle.commit(LIBRARIES.put(&self.id, &self)).await?;

        // The place may have been emptied since the account file was last written.
        let id = self.id;
        handle.with(move |node| node.queue(crate::account_upkeep::LAST_TRIES.delete(&id))).await?;
        spare_settings::update(handle, None).await;

        handle.vaults().shared.lock().libraries.insert(self.id, self);
        refresh(handle).await
    }

    /// Ends its use. Its files stay.
    pub async fn forget(&self, handle: &Handle) -> Result<()> {
        self.set_trusted(handle, false).await?;

        handle.commit(LIBRARIES.delete(&self.id)).await?;
        spare_settings::update(handle, Some(self.id)).await;

        handle.vaults().shared.lock().libraries.remove(&self.id);
        refresh(handle).await
    }

    /// Deletes the marker, so that the user's other computers make no further vault here.
    pub async fn delete_marker(&self) -> Result<()> {
        self.place.open()?.delete_scratch(LibraryMarker::PATH).await
    }
}

impl Vault {
    /// The library that it is a part of.
    pub fn library(&self) -> Option<Library> {
        self.state().settings.library.clone()
    }

    /// Whether it is a part of this library.
    pub fn is_in(&self, library: &Library) -> bool {
        self.state().settings.library.as_ref().is_some_and(|own| own.id == library.id)
    }

    /// Makes this vault in its library or beside its former vault, after `failure` has come of reading it.
    /// Returns whether it was missing, and is there now.
    pub(super) async fn make_if_missing(&self, failure: &Failure) -> Result<bool> {
        if self.is_offered() {
            return Ok(false);
        }

        // A server that refuses or does not answer would do so again.
        if failure.retry_after_ms.is_some() || matches!(failure.code, Code::Denied | Code::Exists) {
            return Ok(false);
        }

        let is_storage_there = match self.library() {
            Some(library) => library.is_there().await,
            None => self.may_be_made_beside_former().await,
        };
        if !is_storage_there {
            return Ok(false);
        }

        let store = self.store()?;
        store.create().await?;
        let text = get(&store, Marker::PATH, Marker::BYTES_MAX).await?;
        if text.is_some_and(|text| Marker::parse(&text).is_some()) {
            return Ok(false);
        }

        store.put(Marker::PATH, Marker::new(self.id, self.album).text().into()).await?;

        // If it was emptied, log files may be left that name packs which are gone.
        self.remember(|choices| {
            choices.listed = None;
            choices.rehearsal.take_if(|last| !last.has_found_nothing());
        })
        .await;
        Ok(true)
    }
}
