//! `remove-user`: removes a member from an album.

use crate::keep::last_copies::CutOff;
use crate::people::membership::change_role;
use crate::prelude::*;

/// Remove a member from the album
///
/// What they added so far stays, if it has arrived here; what they add from now on does not count. They keep their own
/// copies. Images that only they have are named; on a terminal you can fetch these first. The reply says which of the members'
/// computers have not heard of the removal yet.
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
