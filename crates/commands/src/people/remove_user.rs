//! `remove-user`: removes a member from an album.

use crate::people::membership::change_role;
use crate::prelude::*;

/// Remove somebody from the album
///
/// What they added so far stays, if it has arrived here; what they add from now on does not count. They keep their own
/// copies.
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
    /// Removes a member from the current album.
    pub fn new(user: impl Into<String>) -> Self {
        Self { album: None, user: user.into() }
    }
}

impl Command for RemoveUser {
    const ACCESS: Access = Access::Paired;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        change_role(node, self.album, self.user, Role::None).await
    }
}
