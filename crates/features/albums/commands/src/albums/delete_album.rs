//! `delete-album`: ends an album for all members. It only writes a note; files go when a member quits.
//!
//! Effects of `delete-album`: ends a right.

use crdt::note::{Field, YES};

use super::about::{AlbumPart, ChangedAlbum, change_album, set_note};
use super::only_here::OnlyHere;
use commands_core::entrances::announcements::end_links_of;
use commands_core::prelude::*;

/// End an album that you own, for all members
///
/// Afterwards, nobody can change the album or join it. Each member is notified, and decides whether to keep a copy. No file
/// is deleted from a member's computer until that member runs /quitAlbum, and this applies to you too. Until you quit the
/// album, /undo reverts the deletion. The output says how many of its photos are in no other album, and how to keep them.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype delete-album trip
  /deleteAlbum")]
pub struct Arguments {
    /// Album, by name or id (default: the current one)
    #[arg(value_name = "ALBUM")]
    pub name: Vec<String>,
}

impl Typed for Arguments {
    arguments_are!([One(Album)].deleting());
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::FlagOrArgument;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Ok(DoorTask::Ask(DeleteAlbum {}.in_album(super::named_album(&self.name, context)?).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DeleteAlbum {}

impl Command for DeleteAlbum {
    const NAME: &str = "delete-album";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const TAKES_ALBUM_AS_ARGUMENT: bool = true;
    changes_album!();

    const FROM_PAGE: &[PageRule] =
        &[PageRule::at_home("delete-album", |page| Ok(DeleteAlbum {}.in_album(page.album()?).into()))];

    type Scope = OfAlbum;
    type Reply = ChangedAlbum;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let plan = |node: &Node, album: &Album| {
            Ok(set_note(node, album, Field::Deleted, None, Some(YES.to_owned())))
        };
        let id = call.node.with(move |node| node.album(call.album.as_deref()).map(Album::id)).await??;
        let only_here = OnlyHere::read(call.node, id).await?;

        let reply = change_album(call.node, Some(id.into()), AlbumPart::Deleted, plan).await?;

        Box::pin(end_links_of(call.node, id, None)).await?;
        Ok(ChangedAlbum { only_here, ..reply })
    }
}
