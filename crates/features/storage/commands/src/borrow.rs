//! Fetches an original for the gallery, which is about to send it to a browser.
//!
//! Effects of `Borrow`: part of `export`.

use commands_core::common::transfers;
use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Borrow {
    /// The file's hash, hex.
    pub hash: Hex<BlobHash>,
    /// What to call it in messages.
    pub name: String,
    /// The hash of the file that was sent before, and may be freed now.
    pub done: Option<Hex<BlobHash>>,
}

impl Command for Borrow {
    const NAME: &str = "borrow";
    const ACCESS: Access = Access::Guest;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let blob = self.hash.0;
        transfers::end_use(call.node, self.done.iter().map(|hash| hash.0).collect());
        transfers::require(call.node, blob, &self.name, call.progress).await?;
        reply_done(format!("{} is here", self.name))
    }
}
