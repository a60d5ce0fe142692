//! Reads the vaults before somebody is shut out. What they have left there counts only if it is here before that.

use futures_util::StreamExt;
use vault_sync::HasVaults as _;
use vault_sync::VaultState;

use commands_core::prelude::*;

const READS_AT_ONCE: usize = 8;

/// Reads the vaults of an album, or with `None` of all albums. Returns the names of those that could not be read in full.
/// That is no failure: a stick in a drawer must not keep a thief in the album.
pub async fn read_vaults(node: &Handle, album: Option<AlbumId>) -> Result<Vec<String>> {
    vault_sync::refresh(node).await?;
    let is_meant = move |id: AlbumId| album.is_none_or(|album| album == id);

    let vaults: Vec<_> = node
        .vaults()
        .all()
        .into_iter()
        .filter(|vault| is_meant(vault.album()) && !vault.is_offered())
        .collect();
    let reads: Vec<_> = vaults.into_iter().map(name_if_unread).collect();
    let unread: Vec<_> = futures_util::stream::iter(reads).buffer_unordered(READS_AT_ONCE).collect().await;
    let mut names: BTreeSet<String> = unread.into_iter().flatten().collect();

    // The album may have a vault that other machines use, and this one does not.
    let find_unused = move |node: &mut Node| {
        let albums = node.engine.albums_and_archives().filter(|album| is_meant(album.id()));
        let shared = albums.filter(|album| !vault_sync::shared_vaults(album).is_empty());
        let statuses = shared.flat_map(|album| node.handle.vaults().statuses(&node.engine, album));
        statuses
            .filter(|(_, vault)| vault.state == VaultState::Unused)
            .map(|(_, vault)| vault.name)
            .collect::<Vec<_>>()
    };
    names.extend(node.with(find_unused).await?);

    Ok(names.into_iter().collect())
}

async fn name_if_unread(vault: std::sync::Arc<vault_sync::Vault>) -> Option<String> {
    // A file of the log that is damaged, or was not written for this computer, may have photos that are nowhere else.
    let is_read = vault.look().await.is_ok() && vault.damaged_log().is_none() && vault.closed_count() == 0;
    (!is_read).then(|| vault.name())
}

/// Says which vaults were not read, and what follows from that. `None` if all were.
pub fn unread_vaults_warning(names: &[String], who: &str) -> Option<String> {
    if names.is_empty() {
        return None;
    }

    Some(format!(
        "the vault {} could not be read: photos that {} has left only there are put on hold once it is read, and \0/held \
         accept brings them in\n",
        human::list_names(names, 5),
        shorten(who, DEVICE_NAME_COLUMNS)
    ))
}
