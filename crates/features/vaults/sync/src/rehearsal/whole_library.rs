//! Rehearses what belongs to no single album's vault: a library's list of albums and its small files, and a folder that this home
//! does not use, such as a copy of a library.

use std::collections::BTreeMap;
use std::path::PathBuf;

use crate::HasVaults as _;
use crdt::id::{AlbumId, VaultId};
use remote::{Address, Credentials};

use super::Rehearsal;
use super::photos::Share;
use super::reading::Reader;
use crate::household_keys::people_without_key;
use crate::opening::id_in_library;
use crate::{Library, Result, Search};
use node::ProgressSender;
use node::albums::{Gap, Inventory};
use node::run::Handle;
use remote::Place;

/// What a rehearsal has found in a folder.
#[derive(Default)]
pub struct RehearsedFolder {
    pub albums: Vec<(AlbumId, Result<Rehearsal>)>,
    /// What else it should have. Each follows the words "a restore would lack".
    pub lacking: Vec<String>,
}

impl Library {
    /// What a restore would lack besides the contents of this home's albums, in words. `places` are where `recover` would look
    /// for the small files of this library, or of a copy of it.
    pub async fn rehearse_rest(&self, handle: &Handle, places: &[Place]) -> Result<Vec<String>> {
        let mut has_account_file = false;
        for place in places {
            has_account_file |= self.has_account_file_at(handle, place).await?;
        }

        let mut lacking = Vec::new();
        if !has_account_file {
            lacking.push("the present settings and the list of albums".to_owned());
        }
        for name in people_without_key(handle, places).await? {
            lacking.push(format!("the key of {name}"));
        }

        for gap in handle.read_snapshot(|node| Inventory::of(node).gaps()).await? {
            let (album, name) = match gap {
                Gap::Awaited { album, name } => (album, name),
                Gap::Unread { album } => (album, None),
                _ => continue,
            };
            let name = name.unwrap_or_else(|| terminal::human::short_id(&album.hex()));
            lacking.push(format!("the album {name}, which this computer lacks too"));
        }
        Ok(lacking)
    }
}

/// Searches a folder that this home does not use, and rehearses each vault there that belongs to one of these albums.
pub async fn rehearse_in_folder(
    handle: &Handle,
    folder: PathBuf,
    albums: &BTreeMap<AlbumId, String>,
    person: &ProgressSender,
) -> Result<RehearsedFolder> {
    let top =
        Place { address: Address::Folder(folder), credentials: Credentials::default(), is_chosen: true };
    let search = Box::pin(Search::of(&top)).await?;
    let used_vaults = handle.vaults().all();

    let mut rehearsed = RehearsedFolder::default();
    let mut copied_library = None;
    for (place, marker) in search.vaults {
        // A copy keeps the id of its original, which tells what it is meant to have. Like `recover`, this needs no whole marker.
        let with_id = |id: VaultId| used_vaults.iter().find(|vault| vault.id == id);
        let original = id_in_library(&place).and_then(with_id).or_else(|| with_id(marker?.id));

        let is_its_album = |album: &AlbumId| {
            marker.is_some_and(|marker| marker.is_of(*album))
                || original.is_some_and(|vault| vault.album == *album)
        };
        let Some(album) = albums.keys().copied().find(is_its_album) else { continue };

        if place != top {
            copied_library = copied_library.or(original.and_then(|vault| vault.library()));
        }

        let previews_only = original.is_some_and(|vault| vault.state().settings.previews_only);
        let reader = Reader::new(handle, place.open()?, album, None, Some(person));
        let found = Box::pin(reader.rehearse(Share::All, previews_only)).await;
        rehearsed.albums.push((album, found.map(|found| found.result)));
    }

    let me = handle.with(|node| node.user()).await?;
    let has_own_marker =
        search.libraries.iter().any(|(_, marker)| me.is_some_and(|me| marker.is_used_by(&me)));
    let is_meant_for = |album: AlbumId| match &copied_library {
        Some(library) => {
            handle.vaults().of(album).iter().any(|vault| vault.library().as_ref() == Some(library))
        }
        None => has_own_marker,
    };
    for (album, name) in albums {
        if is_meant_for(*album) && rehearsed.albums.iter().all(|(found, _)| found != album) {
            rehearsed.lacking.push(format!("the album {name}"));
        }
    }

    if let Some(library) = copied_library {
        let places: Vec<Place> = search.libraries.into_iter().map(|(place, _)| place).chain([top]).collect();
        rehearsed.lacking.extend(Box::pin(library.rehearse_rest(handle, &places)).await?);
    }
    Ok(rehearsed)
}
