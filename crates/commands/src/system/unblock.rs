//! `unblock`: allows connections with a member or a device again.

use crate::prelude::*;
use crate::system::blocked;

/// Allow connections with a member or a device again
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype unblock bob
  /unblock bob")]
pub struct Unblock {
    /// Account name, or the first digits of a device key
    pub peer: String,
}

impl Unblock {
    pub(crate) const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
}

impl Command for Unblock {
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        blocked::unblock(node, &self.peer).await?;
        reply_done(format!("{} can connect again", self.peer))
    }
}
