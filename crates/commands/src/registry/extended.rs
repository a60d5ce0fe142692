//! What the node does with the added flags of a request. `extension/mod.rs` explains them.

use crate::extension::AddedFlags;
pub use crate::extension::{ExtendedReply, ExtendedRequest as Extended};
use crate::prelude::*;
use crate::selection::at_place::AtPlace;

impl Command for Extended {
    const ACCESS: Access = Access::Terminal;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        // Each field is named, so that a new flag does not compile until it is obeyed here.
        let AddedFlags { rating } = self.flags;
        let mut request = *self.request;

        if let Some(rating) = rating {
            let (album, select) = request.selection().ok_or_else(|| not_taken("--rating"))?;
            select.look_up_rating(node, album.map(str::to_owned), rating).await?;
        }

        AtPlace::around(request).carry_out_boxed(node.clone(), progress_sender.clone()).await
    }
}

fn not_taken(flag: &str) -> Failure {
    Failure::new(Code::Usage, format!("this command does not take {flag}"), "leave it out")
}
