//! The flag `--all-albums` of `storage` and `free-space`.

use super::free_space::FreeSpace;
use super::storage::Storage;
use crate::prelude::*;
use crate::selection::all_albums::{ALL_ALBUMS, AllAlbumsFlag};
use crate::vaults::trust_vault::TrustVault;

#[derive(Default, Args, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ScopeFlags {
    #[command(flatten)]
    #[serde(rename = "room_of_all", skip_serializing_if = "AllAlbumsFlag::is_unset")]
    all_albums: AllAlbumsFlag,
}

impl ScopeFlags {
    fn widen(&self, album: &mut Option<String>) {
        if self.all_albums.is_set() {
            *album = Some(ALL_ALBUMS.to_owned());
        }
    }
}

impl TakesFlags for Storage {
    type Flags = ScopeFlags;

    fn typed_flags(line: &ParsedLine) -> Option<ScopeFlags> {
        line.read("storage")
    }

    fn apply(&mut self, flags: &ScopeFlags) {
        flags.widen(&mut self.album);
    }
}

impl TakesFlags for TrustVault {
    type Flags = ScopeFlags;

    fn typed_flags(line: &ParsedLine) -> Option<ScopeFlags> {
        line.read("storage")
    }

    fn apply(&mut self, flags: &ScopeFlags) {
        flags.widen(&mut self.album);
    }
}

impl TakesFlags for FreeSpace {
    type Flags = ScopeFlags;

    fn typed_flags(line: &ParsedLine) -> Option<ScopeFlags> {
        line.read("free-space")
    }

    fn apply(&mut self, flags: &ScopeFlags) {
        flags.widen(&mut self.album);
    }
}
