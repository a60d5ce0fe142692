//! `leave-album`: closes the current album.

use crate::prelude::*;

/// Close the current album; you stay a member
///
/// Its images stay on this machine and go on being kept up to date; /enterAlbum goes back. /quitAlbum ends your
/// membership.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype leave-album
  /leaveAlbum")]
pub struct LeaveAlbum {}

impl Command for LeaveAlbum {
    const ACCESS: Access = Access::Terminal;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let close_album = |node: &mut Node| {
            let album = node.current_album.and_then(|id| node.engine.album(&id));
            let name = album.map(|album| album.name().to_owned());
            let no_album = None;
            node.set_current(no_album);
            name
        };
        match node.with(close_album).await? {
            Some(name) => {
                reply_done(format!("closed {name}; you stay a member, and it stays up to date here"))
            }
            None => reply_done("no album was entered"),
        }
    }
}
