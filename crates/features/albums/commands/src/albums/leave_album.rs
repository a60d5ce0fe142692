//! `leave-album`: closes the current album.
//!
//! Effects of `leave-album`: none.

use commands_core::prelude::*;

/// Close the current album; you stay a member
///
/// The album's images stay on this computer, and are still kept up to date. To return to the album, use /enterAlbum. To end
/// your membership, use /quitAlbum.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype leave-album
  /leaveAlbum")]
pub struct LeaveAlbum {}

impl Typed for LeaveAlbum {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(Self {}.in_album(context.prompt_album()).into()))
    }
}

impl Command for LeaveAlbum {
    const NAME: &str = "leave-album";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfAlbum;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let album = call.node.with(move |node| super::album_of_prompt(node, call.album.as_deref())).await?;
        close_album(call.node, album).await
    }
}

/// Closes the album that somebody is in. If that is a prompt's own, and another album is the current one, that one stays so.
async fn close_album(node: &Handle, id: Option<AlbumId>) -> Result<DoneMessage> {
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
