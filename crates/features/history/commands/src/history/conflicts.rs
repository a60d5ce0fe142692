//! `conflicts`: lists the changes that have lost a conflict. It sends the request of `log`.
//!
//! Effects of `conflicts`: none.

use super::log::Log;
use commands_core::prelude::*;

/// List the changes that have lost a conflict
///
/// If two members change the same thing at the same time, the album shows only one of the changes. Each line names the photo,
/// the change that lost, and what the other member did. /info shows both values of a photo, and how to choose one. Changes on hold are listed too.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype conflicts
  /conflicts")]
pub struct Conflicts {}

impl Typed for Conflicts {
    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let log = Log { overruled: true, ..Log::default() };
        Ok(DoorTask::Ask(Request::new(log, context.album())))
    }
}
