//! `rename-album`: gives an album a new name.
//!
//! Effects of `rename-album`: none.

use super::about::{AlbumPart, ChangedAlbum, change_album};
use super::create_album::refuse_own_name;
use commands_core::prelude::*;

/// Rename the album for all members
///
/// Only the album's owner can rename it. Its former names keep working on the computers that already have the album, as
/// long as no other album has such a name.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype rename-album rome --album trip
  /renameAlbum Summer in Rome")]
pub struct Arguments {
    /// New name of the album
    #[arg(required = true, value_name = "NEW")]
    pub name: Vec<String>,
}

impl Typed for Arguments {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let name = check::album_name(&self.name.join(" "))?;
        Ok(DoorTask::Ask(RenameAlbum { name }.in_album(context.album()).into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RenameAlbum {
    pub name: String,
}

impl Command for RenameAlbum {
    const NAME: &str = "rename-album";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("rename-album", |page| {
        Ok(RenameAlbum { name: page.get("name")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = ChangedAlbum;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let name = check::album_name(&self.name)?;
        let plan = move |node: &Node, album: &Album| {
            if album.name() != name {
                refuse_own_name(node, &name)?;
            } else if album.setting_ids().len() <= 1
                && !commands_core::common::apart::has_other_computer(node)
            {
                return Ok(crdt::Draft::default());
            }
            Ok(crdt::Draft {
                facts: vec![Fact::Album { name, at: clock_ms() }],
                removes: album.setting_ids(),
            })
        };
        change_album(call.node, call.album, AlbumPart::Name, plan).await
    }
}
