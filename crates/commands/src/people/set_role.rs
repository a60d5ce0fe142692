//! `set-role`: gives a member another role.

use crate::people::membership::{GivenRole, change_role};
use crate::prelude::*;

/// Give a member another role
///
/// What they did so far stays. After a step down, changes that had not arrived here yet and go beyond the new role are
/// put on hold.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype set-role bob viewer
  /setRole carol curator")]
pub struct SetRole {
    #[arg(skip)]
    pub album: Option<String>,
    /// A member's name
    pub user: String,
    /// What they may do from now on
    pub role: GivenRole,
}

impl Command for SetRole {
    const ACCESS: Access = Access::Paired;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        change_role(node, self.album, self.user, self.role.into()).await
    }
}
