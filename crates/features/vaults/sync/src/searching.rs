//! Searches a place for vaults and libraries, so that one command gets back all albums that are there.

use futures_util::StreamExt;
use messages::{Code, Failure};
use vault_format::{LibraryMarker, Listing, Marker};

use crate::files::{Folders, get, list, patiently};
use crate::{Library, Result};
use remote::Place;

/// How many folders deep vaults are looked for.
const DEPTH_MAX: usize = 3;
/// Most folders that are looked into.
const FOLDERS_MAX: usize = 5_000;
const LOOKS_AT_ONCE: usize = 4;

/// What is in and below a place.
#[derive(Default)]
pub struct Search {
    /// The folders that may be vaults, with their markers if those can be read.
    pub vaults: Vec<(Place, Option<Marker>)>,
    /// The libraries, with their markers.
    pub libraries: Vec<(Place, LibraryMarker)>,
    /// Why some folders could not be looked into.
    pub failures: Vec<Failure>,
}

/// What one folder is.
struct Look {
    /// `Some` for a vault, with its marker.
    vault: Option<Option<Marker>>,
    library: Option<LibraryMarker>,
    /// Its folders that are no part of a vault.
    folders: Vec<String>,
}

impl Search {
    /// Fails if the place itself cannot be read, or has too many folders.
    pub async fn of(top: &Place) -> Result<Search> {
        top.open()?.forget_refusal();

        let mut search = Search::default();
        let mut places = vec![top.clone()];
        let mut folder_count = 1;

        for depth in 0..=DEPTH_MAX {
            let look_at = |place: Place| async move {
                let look = patiently(|| look_into(&place)).await;
                (place, look)
            };
            let looks = futures_util::stream::iter(std::mem::take(&mut places)).map(look_at);
            let looks: Vec<_> = looks.buffered(LOOKS_AT_ONCE).collect().await;

            for (place, look) in looks {
                match look {
                    Ok(look) => places.extend(search.note(place, look)),
                    Err(failure) if depth == 0 => return Err(failure),
                    Err(failure) => search.failures.push(failure),
                }
            }

            folder_count += places.len();
            if depth < DEPTH_MAX && folder_count > FOLDERS_MAX {
                // A disk may have much else on it. What is nearer to the top has been found by now.
                let message =
                    format!("{} has more than {FOLDERS_MAX} folders, and not all were searched", top.address);
                search.failures.push(Failure::new(
                    Code::TooLarge,
                    message,
                    "name the folder that has the vaults",
                ));
                break;
            }
        }
        Ok(search)
    }

    /// Returns the places to look into next.
    fn note(&mut self, place: Place, look: Look) -> Vec<Place> {
        self.vaults.extend(look.vault.map(|marker| (place.clone(), marker)));
        self.libraries.extend(look.library.map(|marker| (place.clone(), marker)));

        look.folders
            .iter()
            .map(|folder| Place { address: place.address.join(folder), ..place.clone() })
            .collect()
    }
}

async fn look_into(place: &Place) -> Result<Look> {
    let store = place.open()?;
    let mut folders = store.list_folders("").await?;
    folders.retain(|folder| !Listing::is_system_folder(folder));

    let mut vault = None;
    let is_part_of_vault =
        |folder: &String| Listing::is_variant_of(folder, "log") || Listing::is_variant_of(folder, "packs");
    if folders.iter().any(is_part_of_vault) {
        let text = get(&store, Marker::PATH, Marker::BYTES_MAX).await.ok().flatten();
        let marker = text.and_then(|text| Marker::parse(&text));

        // The log can be read without the marker. But any folder may be called "log".
        if marker.is_some() || !list(&store, &Folders::among(&folders).log).await?.is_empty() {
            vault = Some(marker);
            folders.retain(|folder| !is_part_of_vault(folder));
        }
    }

    let mut library = None;
    if !folders.is_empty() {
        library = Library::marker_at(place).await.ok().flatten();
    }

    Ok(Look { vault, library, folders })
}
