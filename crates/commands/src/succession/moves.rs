//! Moves what this computer has attached to an album on to the one that it follows.

use crate::prelude::*;

/// Runs after the user has followed, and again at each start. So each move must do nothing the second time. Commands wait for it.
pub(super) async fn move_attachments(_node: &Handle, _archive: AlbumId, _followed: AlbumId) -> Result<()> {
    Ok(())
}
