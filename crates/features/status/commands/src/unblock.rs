//! `unblock`: allows connections with a member or a device again.
//!
//! Effects of `unblock`: none.

use crate::blocked;
use commands_core::prelude::*;

/// Allow connections with a member or a device again
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype unblock bob
  /unblock bob")]
pub struct Unblock {
    /// Account name, or the first digits of a device key
    pub peer: String,
}

impl Typed for Unblock {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    asks_as_typed!();
}

impl Command for Unblock {
    const NAME: &str = "unblock";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        blocked::set_blocked(call.node, self.peer.clone(), false).await?;
        reply_done(format!("{} can connect again", self.peer))
    }
}
