//! `empty-trash`: purges the images in the trash. It sends the request of `purge`.

use super::purge_images::Purge;
use crate::prelude::*;

/// Permanently delete the images in the trash
///
/// As /purge, for all that /trash lists: curators and the owner delete all of it, others what they first added. An image
/// stays while the album has a version of it. Asks whether you are sure.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype empty-trash --yes
  /emptyTrash")]
pub struct EmptyTrash {}

impl EmptyTrash {
    arguments_are!([].deleting());

    pub(crate) fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        Purge::task(None, context)
    }
}
