//! Reads the vaults that an album's members share. Members who are never online together get each other's changes only there.

use std::sync::Arc;

use futures_util::future::join_all;
use vault_sync::HasVaults as _;
use vault_sync::Vault;

use commands_core::prelude::*;

/// Whether other members may have left changes in a vault of this album.
pub fn has_any(node: &Snapshot, id: AlbumId) -> bool {
    let is_shared =
        |album: &Album| album.listed_users().len() > 1 && !vault_sync::shared_vaults(album).is_empty();
    node.engine.album(&id).is_some_and(is_shared)
}

/// Those of the shared vaults that this computer uses.
pub fn in_use(node: &Snapshot, id: AlbumId) -> Vec<Arc<Vault>> {
    let shared = node.engine.album(&id).map(vault_sync::shared_vaults).unwrap_or_default();

    let mut vaults = node.handle.vaults().of(id);
    vaults.retain(|vault| shared.contains_key(&vault.id));
    vaults
}

/// The caller limits the time. A vault that cannot be read is no error here.
pub async fn read(node: &Handle, id: AlbumId) -> Result<()> {
    if node.is_offline() || !node.with(move |node| has_any(node, id)).await? {
        return Ok(());
    }

    // Vaults run only while all albums are loaded.
    node.load_whole_home().await?;
    vault_sync::refresh(node).await?;

    let vaults = node.with(move |node| in_use(node, id)).await?;
    let mut looks = Vec::new();
    for vault in &vaults {
        looks.push(vault.look());
    }
    join_all(looks).await;
    Ok(())
}
