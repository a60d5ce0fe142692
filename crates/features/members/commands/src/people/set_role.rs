//! `set-role`: gives a member another role. Its words are in `succession/set_role.rs`, as they may also mean a hand-over.
//!
//! Effects of `SetRole`: part of `set-role`.

use crate::people::membership::{GivenRole, Membership, change_role};
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SetRole {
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
        Ok(SetRole { user: page.get("user")?, role: page.required("role")? }.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = Membership;

    fn given_originals(&self, album: Option<AlbumLabel>) -> Option<GivenOriginals> {
        (self.role == GivenRole::Curator).then_some(GivenOriginals::InTrash(album))
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        change_role(call.node, call.album, self.user, self.role.into()).await
    }
}
