//! `remove-user`: removes a member from an album.

use crate::keep::last_copies::CutOff;
use crate::people::membership::change_role;
use crate::prelude::*;

/// Remove a member from the album
///
/// What the member has added so far stays in the album, if it has already reached this computer. What they add from now on
/// has no effect. They keep their own copies.
///
/// The command lists the images that only this member has, and in a terminal you can download them first. The output also
/// lists the members' computers that have not learned of the removal yet.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype remove-user bob
  /removeUser bob")]
pub struct RemoveUser {
    #[arg(skip)]
    pub album: Option<String>,
    /// Account name
    pub user: String,
}

impl RemoveUser {
    arguments_are!([One(Member)].deleting());

    /// Removes a member from the current album.
    pub fn new(user: impl Into<String>) -> Self {
        Self { album: None, user: user.into() }
    }

    pub(crate) fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        self.album = context.album();
        if context.flags.yes || !context.can_ask() {
            return Ok(DoorTask::Ask(self.into()));
        }
        let who = CutOff::Member { album: self.album.clone(), user: self.user.clone() };
        Ok(DoorTask::CutOff { who, request: self.into() })
    }
}

impl Command for RemoveUser {
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const GIVES_KEYS_TO_GALLERY: bool = true;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        change_role(node, self.album, self.user, Role::None).await
    }
}
