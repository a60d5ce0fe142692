//! The commands about vaults, and what they share: how a place is typed, and how a vault's state reads.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod account_files;
pub mod add_library;
pub mod add_vault;
pub mod continued;
pub mod credentials;
pub mod for_household;
mod health;
pub mod kept_settings;
pub mod list_vaults;
pub mod reaching;
pub mod reading_first;
pub mod rehearse;
pub mod rehearsed;
pub mod remove_vault;
pub mod second_place;
pub mod shared_vaults;
pub mod table;
pub mod trust_vault;
pub mod waiting;
pub mod words;

use std::sync::Arc;

use crdt::id::VaultId;
use vault_sync::HasVaults as _;
use vault_sync::{Library, Vault, VaultState, VaultStatus};

use commands_core::prelude::*;

/// How long a command about vaults waits for the search for the user's further albums in them.
const SEARCH_WAIT: Duration = Duration::from_secs(120);

pub async fn statuses(node: &Handle, album: AlbumId) -> Result<Vec<(VaultId, VaultStatus)>> {
    node.vaults().loaded_for(album).await?;
    let read = move |node: &mut Node| {
        node.engine.album(&album).map(|album| node.handle.vaults().statuses(&node.engine, album))
    };
    Ok(node.with(read).await?.unwrap_or_default())
}

/// A vault that the user has named.
struct NamedVault {
    album: AlbumId,
    id: VaultId,
    /// An error if this machine does not use it.
    used: Result<Arc<Vault>>,
}

/// The place for all albums that has this address or this name.
fn library_named(node: &Handle, name: &str) -> Result<Library> {
    let libraries = node.vaults().libraries();
    let normal_name = crdt::name::album_name(name).unwrap_or(name.to_owned());

    let by_address = libraries.iter().find(|library| library.place.address.to_string() == name);
    if let Some(library) = by_address.or(libraries.iter().find(|library| library.name == normal_name)) {
        return Ok(library.clone());
    }

    let names: Vec<String> = libraries.into_iter().map(|library| library.name).collect();
    let hint = did_you_mean(name, &names, "\0/vaults --all-albums lists the vaults");
    Err(Failure::new(Code::NotFound, format!("no vault {name:?} was added with --all-albums"), hint))
}

impl NamedVault {
    fn in_use(vault: Arc<Vault>) -> Self {
        NamedVault { album: vault.album(), id: vault.id, used: Ok(vault) }
    }

    async fn find(node: &Handle, album: Option<AlbumLabel>, name: &str) -> Result<Self> {
        let album = node.with(move |node| node.album(album.as_deref()).map(Album::id)).await??;

        // An album that is a moment old has yet to get its vault in a place for all albums.
        vault_sync::refresh(node).await?;
        let (all, normal) =
            (statuses(node, album).await?, crdt::name::album_name(name).unwrap_or(name.to_owned()));
        let Some(&(id, _)) = all.iter().find(|(_, it)| it.name == normal) else {
            let names: Vec<String> = all.into_iter().map(|(_, it)| it.name).collect();
            return Err(Failure::new(
                Code::NotFound,
                format!("the album has no vault {name:?}"),
                did_you_mean(name, &names, "\0/vaults lists them"),
            ));
        };
        let unused = Failure::new(
            Code::NotFound,
            format!("this computer does not use the vault {name}"),
            "\0/addVault PLACE says where it is",
        );
        Ok(NamedVault {
            album,
            id,
            used: node.vaults().of(album).into_iter().find(|it| it.id == id).ok_or(unused),
        })
    }
}

/// `attic: all in the vault: you can switch off`
pub fn state_line(vault: &VaultStatus) -> String {
    let state = match vault.state {
        VaultState::Ok if vault.lacking_files > 0 => {
            let files = human::count(vault.lacking_files, "file", "files");
            format!(
                "lacks {files}, {}, which other computers have yet to send",
                human::bytes(vault.lacking_bytes)
            )
        }
        VaultState::Ok if vault.previews_only => {
            "changes and previews are in it; it takes no originals".to_owned()
        }
        VaultState::Ok if vault.kind == "folder" => "written to the folder".to_owned(),
        VaultState::Ok => "all in the vault: you can switch off".to_owned(),
        VaultState::Sending if vault.to_send_bytes == 0 => "changes to send; stay on".to_owned(),
        VaultState::Sending => format!("{} to send; stay on", human::bytes(vault.to_send_bytes)),
        VaultState::Fetching => format!("{} to fetch", human::count(vault.to_fetch_files, "file", "files")),
        VaultState::Waiting => "you can look; adding begins when a curator has been online".to_owned(),
        VaultState::Unread => "not read yet; \0/sync waits for it".to_owned(),
        VaultState::Failed => {
            vault.error.as_ref().map(|it| clean(&it.message).into_owned()).unwrap_or_default()
        }
        VaultState::Unused => {
            format!(
                "not used here until you type \0/addVault {}",
                vault.place.as_deref().map_or("FOLDER".into(), as_argument)
            )
        }
    };
    format!("{}: {state}", shorten(&vault.name, IMAGE_NAME_COLUMNS))
}
