//! `set-role`: gives a member another role. Its words are in `succession/set_role.rs`, as they may also mean a hand-over.
//!
//! Effects of `SetRole`: part of `set-role`.

use crate::people::membership::{GivenRole, Membership, change_role};
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SetRole {
    pub album: Option<String>,
    /// A member's name.
    pub user: String,
    /// What they may do from now on.
    pub role: GivenRole,
}

impl Command for SetRole {
    const NAME: &str = "set-role";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("set-role", |page| {
        Ok(SetRole { album: page.album()?, user: page.get("user")?, role: page.required("role")? }.into())
    })];

    type Reply = Membership;

    fn given_originals(&self) -> Option<GivenOriginals> {
        (self.role == GivenRole::Curator).then(|| GivenOriginals::InTrash(self.album.clone()))
    }

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Self::Reply> {
        change_role(node, self.album, self.user, self.role.into()).await
    }
}
