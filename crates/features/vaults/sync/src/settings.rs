//! Which vaults this machine uses, and where they are. By itself it goes only to public addresses: a curator must not be able to
//! have it write into a folder, or ask a machine in its own network.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{Digest, UserId, VaultId};
use engine::Shelf;
use remote::Place;
use remote::{Address, Credentials};
use serde::{Deserialize, Serialize};

use crate::health::Record;
use crate::rehearsal::LastRehearsal;
use crate::{Key, Library};

/// Most vaults of an album that are used without being asked for.
const UNASKED_MAX: usize = 8;

/// What this home remembers of a vault.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Choices {
    pub place: Option<Place>,
    /// These two count where the album has no fact.
    pub name: String,
    pub previews_only: bool,
    /// Whether it is used although a curator has removed it from the album.
    pub outlives_fact: bool,
    pub is_off: bool,
    /// Trust is in a place, and does not move with the vault.
    pub trusted: Option<Address>,
    /// Whether it is left out of the trust in its library.
    pub(super) is_distrusted: bool,
    /// Whether its album is an archive, and these choices have been handed on to the successor.
    pub(super) has_gone_on: bool,
    /// The seed of the link by which the user came.
    pub link: Option<Digest>,
    /// Both in ms since 1970.
    pub(super) read: Option<u64>,
    pub(super) checked: Option<u64>,
    /// When its packs were last listed, and when it last had a change or a person's attention.
    pub(super) listed: Option<u64>,
    pub(super) used: u64,
    /// The lost packs from which all that can be saved has been saved.
    pub(super) rescued: BTreeSet<vault_format::Name>,
    /// The packs that were missing or too short at the last listing and may still arrive, each with the time since when.
    pub(super) awaited_packs: BTreeMap<vault_format::Name, u64>,
    pub(super) record: Record,
    pub(super) rehearsal: Option<LastRehearsal>,
    /// Since when each file has been of no use, by this machine's clock: that of a share may be anything.
    pub(super) unnamed: BTreeMap<String, u64>,
}

/// The vaults that an album has for all its members.
pub fn shared_vaults(album: &Album) -> BTreeMap<VaultId, crdt::vault::Vault> {
    album.vaults().into_iter().filter(|it| it.is_live).map(|it| (it.fact.id, it.fact)).collect()
}

#[derive(Clone, PartialEq)]
pub(super) struct Settings {
    pub name: String,
    pub place: Place,
    /// The album's credentials, if the user gave others. Either may be the newer ones.
    pub other_credentials: Option<Credentials>,
    pub previews_only: bool,
    pub is_trusted: bool,
    pub link: Option<Digest>,
    pub library: Option<Library>,
    /// These two are about its album.
    pub shelf: Option<Shelf>,
    pub has_archives: bool,
}

impl Settings {
    pub(crate) fn is_offered(&self) -> bool {
        matches!(self.shelf, Some(Shelf::Offered { .. }))
    }

    /// The vaults of an album that this machine is to use.
    pub(crate) fn all(
        album: &Album,
        me: &UserId,
        choices: &BTreeMap<Key, Choices>,
        libraries: &BTreeMap<VaultId, Library>,
    ) -> Vec<(Key, Settings)> {
        let mut all = Settings::named(album, choices);

        for library in libraries.values() {
            let key = (album.id(), library.vault_of(album.id()));

            // The album may have a vault in this place already. A curator's word alone does not put one there, or the
            // library's secret would be used at an address that somebody else has chosen.
            let is_inside = |(_, settings): &&mut (Key, Settings)| {
                library.place.address.contains(&settings.place.address)
                    && (settings.place.is_chosen
                        || settings.place.address == library.place_of(album.id()).address)
            };
            if let Some((_, settings)) = all.iter_mut().find(is_inside) {
                settings.put_into(library);
                continue;
            }

            // A vault that was in use goes on after the membership has ended, so that it learns of a quit.
            let chosen = choices.get(&key);
            let was_in_use = chosen.is_some_and(|chosen| chosen.read.is_some());
            let is_wanted = album.lists(me) || was_in_use;
            let is_off = chosen.is_some_and(|chosen| chosen.is_off);
            let is_taken = all.iter().any(|(other_key, _)| *other_key == key);
            if is_wanted && !is_off && !is_taken {
                all.push((key, Settings::in_library(album, library, chosen)));
            }
        }

        for (key, settings) in &mut all {
            settings.is_trusted |= crate::trust::is_trusted_with_library(key, settings, choices);
        }
        all
    }

    /// Has a vault that was named by itself use its library's secret. Its own is tried if that is refused.
    fn put_into(&mut self, library: &Library) {
        let own_credentials =
            std::mem::replace(&mut self.place.credentials, library.place.credentials.clone());
        if own_credentials != self.place.credentials {
            self.other_credentials.get_or_insert(own_credentials);
        }

        self.place.is_chosen = true;
        self.library = Some(library.clone());
    }

    fn in_library(album: &Album, library: &Library, chosen: Option<&Choices>) -> Settings {
        let place = library.place_of(album.id());

        Settings {
            name: library.name.clone(),
            other_credentials: None,
            previews_only: library.previews_only,
            is_trusted: chosen.is_some_and(|chosen| chosen.trusted.as_ref() == Some(&place.address)),
            link: None,
            library: Some(library.clone()),
            shelf: None,
            has_archives: false,
            place,
        }
    }

    /// The vaults that the album or the user has named one by one.
    fn named(album: &Album, choices: &BTreeMap<Key, Choices>) -> Vec<(Key, Settings)> {
        let (shared, nothing) = (shared_vaults(album), Choices::default());
        let chosen = choices.range((album.id(), VaultId([0; 16]))..=(album.id(), VaultId([u8::MAX; 16])));
        let chosen = chosen.map(|(key, _)| key.1);
        let ids: BTreeSet<VaultId> = shared.keys().copied().take(UNASKED_MAX).chain(chosen).collect();
        let settings = ids.into_iter().filter_map(|id| {
            let (fact, chosen) = (shared.get(&id), choices.get(&(album.id(), id)).unwrap_or(&nothing));
            let is_removed = fact.is_none() && album.vaults().iter().any(|it| it.fact.id == id);
            if chosen.is_off || (is_removed && !chosen.outlives_fact) {
                return None;
            }
            let stated = fact.and_then(|fact| Place::stated(&fact.address, &fact.credentials));
            let public = stated.clone().filter(|it| it.address.is_public());
            let place = chosen.place.clone().filter(|it| it.is_chosen || public.is_none()).or(public)?;
            let other =
                stated.filter(|it| it.address == place.address && it.credentials != place.credentials);
            let settings = Settings {
                name: crdt::name::clean_for_display(fact.map_or(&chosen.name, |fact| &fact.name)),
                other_credentials: other.map(|it| it.credentials),
                previews_only: fact.map_or(chosen.previews_only, |fact| fact.previews_only),
                is_trusted: chosen.trusted.as_ref() == Some(&place.address),
                link: chosen.link,
                library: None,
                shelf: None,
                has_archives: false,
                place,
            };
            Some(((album.id(), id), settings))
        });
        settings.collect()
    }
}
