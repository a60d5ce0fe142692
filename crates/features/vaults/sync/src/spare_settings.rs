//! Keeps a spare copy of the vaults' settings in a private file of the home. Checkpoints have only the albums' edits, so one damaged
//! page of the database could otherwise make this computer forget where its vaults are. `fsck` puts the settings back.
//!
//! The copy has no trust, because trust permits deleting originals. A person has to give it again.

use std::collections::BTreeMap;

use crate::HasVaults as _;
use crdt::id::{AlbumId, VaultId};
use decoder::explain::ExplainedError as _;
use serde::{Deserialize, Serialize};
use store::{Db, Home};

use crate::{CHOICES, Choices, Key, Library, Result, library::LIBRARIES};
use node::common::blocking;
use node::run::Handle;

/// The file's name. It has secrets, and a backup leaves it out.
pub const FILE: &str = "vault-settings.json";

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct SpareSettings {
    libraries: Vec<Library>,
    vaults: Vec<(AlbumId, VaultId, Choices)>,
}

impl SpareSettings {
    /// A file that is missing or damaged has no settings.
    fn of_file(home: &Home) -> Self {
        let json = home.read_private(FILE).ok().flatten();
        json.and_then(|json| serde_json::from_slice(&json).ok()).unwrap_or_default()
    }

    fn to_json(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("plain data has a JSON text")
    }

    /// Takes over what the database has. Returns `None` if that cannot be read.
    fn updated_from(self, db: &Db) -> Option<Self> {
        let mut libraries: BTreeMap<VaultId, Library> =
            self.libraries.into_iter().map(|library| (library.id, library)).collect();
        libraries.extend(LIBRARIES.try_scan(db, &()).ok()?);

        let mut vaults: BTreeMap<Key, Choices> =
            self.vaults.into_iter().map(|(album, vault, choices)| ((album, vault), choices)).collect();
        for (key, choices) in CHOICES.try_scan(db, &()).ok()? {
            vaults.insert(key, lasting_part(choices));
        }

        // A vault in a library has no place of its own, and nothing to keep unless it was switched off.
        vaults.retain(|_, choices| choices.place.is_some() || choices.is_off);

        Some(SpareSettings {
            libraries: libraries.into_values().collect(),
            vaults: vaults.into_iter().map(|((album, vault), choices)| (album, vault, choices)).collect(),
        })
    }
}

/// Leaves out the trust, and all that the next visit of the vault finds out again.
fn lasting_part(choices: Choices) -> Choices {
    let Choices { place, name, previews_only, outlives_fact, is_off, has_gone_on, link, .. } = choices;

    Choices { place, name, previews_only, outlives_fact, is_off, has_gone_on, link, ..Choices::default() }
}

/// Brings the copy up to date. `removed_library` is one that the user has just removed.
pub(super) async fn update(handle: &Handle, removed_library: Option<VaultId>) {
    let Ok((home, db)) = handle.with(|node| (node.home.clone(), node.db().clone())).await else {
        return;
    };
    let storing = handle.vaults().shared.lock().storing.clone();
    let _turn = storing.lock().await;

    let write = move || {
        let mut old = SpareSettings::of_file(&home);
        let old_json = old.to_json();
        old.libraries.retain(|library| Some(library.id) != removed_library);

        // A database that may have lost values must not empty the copy. A sound one replaces it.
        let base =
            if node::storage::unlisted::may_have_lost_edits(&db) { old } else { SpareSettings::default() };
        let Some(new_json) = base.updated_from(&db).map(|new| new.to_json()) else { return };

        if new_json != old_json
            && let Err(error) = home.write_private(FILE, &new_json)
        {
            tracing::info!("the spare copy of the vaults' settings is not stored: {error}");
        }
    };
    blocking(write).await;
}

/// Puts the settings back that a repaired database lacks. Returns the places of the vaults that are in use again. Blocks.
pub(crate) fn put_back(home: &Home, db: &Db) -> Result<Vec<String>> {
    let spare = SpareSettings::of_file(home);
    let albums = db.albums().map_err(node::explain_read_error)?;
    let is_lost = |library: &&Library| matches!(LIBRARIES.try_get(db, &library.id), Ok(None));

    let mut writes = Vec::new();
    let mut places = Vec::new();
    for library in spare.libraries.iter().filter(is_lost) {
        writes.push(LIBRARIES.put(&library.id, library));
        places.push(library.place.address.to_string());
    }

    for (album, vault, choices) in &spare.vaults {
        let key = (*album, *vault);
        if !matches!(CHOICES.try_get(db, &key), Ok(None)) {
            continue;
        }

        writes.push(CHOICES.put(&key, choices));
        if !choices.is_off && albums.contains(&album.0) {
            places.extend(choices.place.as_ref().map(|place| place.address.to_string()));
        }
    }

    if !writes.is_empty() {
        db.commit_wait(writes).map_err(|error| error.failure())?;
    }
    Ok(places)
}
