//! `leave-album`: closes the current album.

use crate::prelude::*;

/// Close the current album; you stay a member
///
/// The album's images stay on this computer, and are still kept up to date. To return to the album, use /enterAlbum. To end
/// your membership, use /quitAlbum.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype leave-album
  /leaveAlbum")]
pub struct LeaveAlbum {}

impl LeaveAlbum {
    pub(crate) const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
}

impl Command for LeaveAlbum {
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let current = node.with(|node| node.current_album).await?;
        close_album(node, current).await
    }
}

/// Closes the album that somebody is in. If that is a prompt's own, and another album is the current one, that one stays so.
pub(crate) async fn close_album(node: &Handle, id: Option<AlbumId>) -> Result<Reply> {
    let close = move |node: &mut Node| {
        if node.current_album == id {
            let no_album = None;
            node.set_current(no_album);
        }

        let album = id.and_then(|id| node.engine.album(&id));
        album.map(|album| album.name().to_owned())
    };
    match node.with(close).await? {
        Some(name) => reply_done(format!("closed {name}; you stay a member, and it stays up to date here")),
        None => reply_done("no album was entered"),
    }
}
