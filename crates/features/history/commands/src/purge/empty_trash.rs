//! `empty-trash`: purges the images in the trash. It sends the request of `purge`.
//!
//! Effects of `empty-trash`: ends a file.

use super::purge_images::Purge;
use commands_core::prelude::*;

/// Permanently delete the images in the trash
///
/// Does the same as /purge, for the images that /trash lists. If you are a curator or the owner, all of them are deleted.
/// Otherwise, only those that you were the first to add are deleted. An image stays in the trash while the album has a
/// version of it. The command asks you to confirm.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype empty-trash --yes
  /emptyTrash")]
pub struct EmptyTrash {}

impl Typed for EmptyTrash {
    arguments_are!([].deleting());

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Purge::task(None, context)
    }
}
