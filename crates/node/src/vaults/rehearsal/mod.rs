//! A *rehearsal* reads a vault as a new computer would, to show that a restore works. It writes nothing to the storage.
//!
//! It begins with an empty album, and uses nothing that this home has read earlier. `history` rebuilds the album from the log,
//! `photos` chooses and judges the packs, and `reading` asks the storage. Only the verdict compares the result with this home.
//! `monthly` decides when a running node rehearses.

mod history;
mod monthly;
mod photos;
mod reading;

use std::collections::BTreeSet;
use std::path::PathBuf;

use crdt::id::AlbumId;
use messages::{Code, Failure};
use remote::{Address, Credentials};
use serde::{Deserialize, Serialize};
use vault::Name;

pub(super) use monthly::keep_rehearsing;

use super::{Place, Result, Search, Vault, remember};
use crate::ProgressSender;
use crate::custody::LostFiles;
use crate::run::Handle;
use photos::Share;
use reading::Reader;

/// What a rehearsal has found out about one album.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Rehearsal {
    /// When it ended, in ms since 1970.
    pub at: u64,
    /// How many photos the album has, without its trash.
    pub photos: u64,
    /// How many of their originals were read, and were whole.
    pub photos_read: u64,
    /// How many of their originals were never stored in this copy. That is no fault of the copy.
    pub photos_not_stored: u64,
    /// Whether this home had changes that were not stored in the copy yet.
    pub lacks_new_changes: bool,
    pub bytes_read: u64,
    /// What the copy should have given, and did not. It follows the words "a restore would lack".
    pub fault: Option<String>,
}

/// What this home remembers of a vault's last rehearsal.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct LastRehearsal {
    result: Rehearsal,
    /// The vault's address. The result says nothing about a place to which the vault has moved since.
    place: String,
    /// How many files belonged into the vault.
    file_count: usize,
    /// The next share of the photos begins after this pack.
    last_pack: Option<Name>,
    /// Some of the packs that were bad. The next rehearsal reads them again, so that another share cannot hide the fault.
    bad_packs: BTreeSet<Name>,
    lost_files: LostFiles,
}

impl Vault {
    /// Rehearses a restore of all photos for a person who gets the progress, and remembers the result.
    /// An error says that the vault could not be judged, for example because it is away.
    #[doc(hidden)]
    pub async fn rehearse(&self, person: &ProgressSender) -> Result<Rehearsal> {
        Box::pin(self.rehearse_share(Share::All, Some(person))).await
    }

    async fn rehearse_share(&self, share: Share, person: Option<&ProgressSender>) -> Result<Rehearsal> {
        self.load().await?;
        let place = self.place().address.to_string();
        let file_count = self.state().files.len();

        let reader = Reader::new(&self.handle, self.store()?, self.album, Some(self), person);
        let found = LastRehearsal { place, file_count, ..reader.rehearse(share).await? };

        let result = found.result.clone();
        remember(&self.handle, (self.album, self.id), |choices| choices.rehearsal = Some(found)).await;
        Ok(result)
    }

    fn remembered_rehearsal(&self) -> Option<LastRehearsal> {
        let last = self.handle.vaults.choices((self.album, self.id)).rehearsal?;
        (last.place == self.place().address.to_string()).then_some(last)
    }

    /// The result of its last rehearsal. This asks no storage.
    #[doc(hidden)]
    pub fn last_rehearsal(&self) -> Option<Rehearsal> {
        self.remembered_rehearsal().map(|last| last.result)
    }

    pub(crate) fn lost_in_rehearsal(&self) -> LostFiles {
        self.remembered_rehearsal().map(|last| last.lost_files).unwrap_or_default()
    }

    /// If its last rehearsal has failed: when that was, and the failure.
    pub(super) fn failed_rehearsal(&self) -> Option<(u64, Failure)> {
        let Rehearsal { at, fault, .. } = self.last_rehearsal()?;
        let message = format!("a restore would lack {}", fault?);

        Some((at, Failure::new(Code::Damaged, message, "keep your other copies until /rehearse succeeds")))
    }
}

/// Searches a folder that this home does not use, and rehearses each vault there that belongs to one of these albums.
pub async fn rehearse_in_folder(
    handle: &Handle,
    folder: PathBuf,
    albums: &[AlbumId],
    person: &ProgressSender,
) -> Result<Vec<(AlbumId, Result<Rehearsal>)>> {
    let top =
        Place { address: Address::Folder(folder), credentials: Credentials::default(), is_chosen: true };
    let search = Box::pin(Search::of(&top)).await?;

    let mut results = Vec::new();
    for (place, marker) in search.vaults {
        let album = albums.iter().find(|album| marker.is_some_and(|marker| marker.is_of(**album)));
        let Some(&album) = album else { continue };

        let reader = Reader::new(handle, place.open()?, album, None, Some(person));
        let found = Box::pin(reader.rehearse(Share::All)).await;
        results.push((album, found.map(|found| found.result)));
    }
    Ok(results)
}
