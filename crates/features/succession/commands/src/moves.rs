//! Moves what this computer has attached to an album on to the one that it follows.

use commands_core::entrances::moving::Move;
use commands_core::prelude::*;

/// Runs after the user has followed, and again at each start. So each move must do nothing the second time. Commands wait for it.
pub(super) async fn move_attachments(node: &Handle, archive: AlbumId, followed: AlbumId) -> Result<()> {
    let way = Move { archive, followed };

    // One failure does not hold up the others.
    let vaults = vaults_commands::continued::tell_members(node, archive, followed).await;
    let entrances = way.entrances(node).await;
    let links = publish_commands::moving::move_links(node, way).await;

    vaults.and(entrances).and(links)
}
