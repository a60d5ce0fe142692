//! `block`: refuses connections with a member or a device.
//!
//! Effects of `block`: none.

use crate::blocked;
use commands_core::prelude::*;

/// Refuse connections with a member or a device
///
/// A blocked member remains a member of your albums, but this computer exchanges nothing with them. To allow connections
/// again, use /unblock.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype block bob
  /block bob")]
pub struct Block {
    /// Account name, or the first digits of a device key
    pub peer: String,
}

impl Typed for Block {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for Block {
    const NAME: &str = "block";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const NEEDS_FIRST_SYNC: bool = false;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let peer = self.peer;
        blocked::set_blocked(call.node, peer.clone(), true).await?;
        reply_done(format!(
            "{peer} is blocked: this computer does not connect with them until you unblock {peer}"
        ))
    }
}

/// Blocks or unblocks a user whom this node need not know yet. `calotype demo` splits its peers into groups with it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BlockAccount {
    /// The user's id in hex.
    pub user: String,
    pub is_blocked: bool,
}

impl Command for BlockAccount {
    const NAME: &str = "block-account";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let no_id = || Failure::new(Code::Usage, format!("{:?} is not the id of a user", self.user), "");
        let user = UserId::from_hex(&self.user).ok_or_else(no_id)?;

        blocked::set_account_blocked(call.node, user, self.is_blocked).await?;
        reply_done(if self.is_blocked { "blocked" } else { "unblocked" })
    }
}
