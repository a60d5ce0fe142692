//! Which vaults count as a copy when originals are freed. The user trusts one vault, or a library with all its present and later
//! vaults. The later word counts.

use std::collections::BTreeMap;

use crate::HasVaults as _;
use crdt::id::AlbumId;
use messages::{Code, Failure};

use crate::settings::Settings;
use crate::{Choices, Key, Library, Result, Vault, choose};
use node::common::blocking;
use node::run::Handle;

/// The choices for a whole library are stored under this id, which no album has.
const ALL_ALBUMS: AlbumId = AlbumId([0; 32]);

/// Whether a vault is trusted because its library is.
pub(super) fn is_trusted_with_library(
    key: &Key,
    settings: &Settings,
    choices: &BTreeMap<Key, Choices>,
) -> bool {
    let Some(library) = &settings.library else { return false };
    let trusted_place = choices.get(&(ALL_ALBUMS, library.id)).and_then(|chosen| chosen.trusted.as_ref());
    let is_excepted = choices.get(key).is_some_and(|chosen| chosen.is_distrusted);

    trusted_place == Some(&library.place.address) && !is_excepted
}

impl Vault {
    pub async fn set_trusted(&self, is_trusted: bool) -> Result<()> {
        let address = self.place().address;
        let change = |choices: &mut Choices| {
            choices.trusted = is_trusted.then_some(address);
            choices.is_distrusted = !is_trusted;
        };
        choose(&self.handle, self.key(), change).await
    }
}

impl Library {
    /// Replaces what was said of its single vaults.
    pub async fn set_trusted(&self, handle: &Handle, is_trusted: bool) -> Result<()> {
        let address = is_trusted.then(|| self.place.address.clone());
        choose(handle, (ALL_ALBUMS, self.id), |choices| choices.trusted = address).await?;

        let all_choices = handle.vaults().shared.lock().choices.clone();
        for (key, chosen) in all_choices.into_iter().filter(|(key, _)| key.0 != ALL_ALBUMS) {
            let own_address = chosen.trusted.as_ref().or(chosen.place.as_ref().map(|place| &place.address));
            let is_inside = key.1 == self.vault_of(key.0)
                || own_address.is_some_and(|own| self.place.address.contains(own));
            let contradicts = if is_trusted { chosen.is_distrusted } else { chosen.trusted.is_some() };

            if is_inside && contradicts {
                let forget = |choices: &mut Choices| {
                    choices.trusted = None;
                    choices.is_distrusted = false;
                };
                choose(handle, key, forget).await?;
            }
        }
        Ok(())
    }

    /// As [`Vault::is_on_own_disk`]. Errors: `unreachable` if it is not there now.
    pub async fn is_on_own_disk(&self, handle: &Handle) -> Result<bool> {
        handle.require_online()?;
        if Library::marker_at(&self.place).await?.is_none() {
            let message = format!("there is no vault at {}", self.place.address);
            return Err(Failure::new(Code::Unreachable, message, "is its disk plugged in or mounted?"));
        }

        let store = self.place.open()?;
        let home = handle.with(|node| node.home.path().to_owned()).await?;
        let compare = move || crate::is_no_second_disk(store.address(), &home);
        Ok(blocking(compare).await)
    }
}
