//! Gets the questions that come before an album has a new member, and lets nobody in. `household add` needs that, because it makes
//! a person's home before their account can be let in.
//!
//! Effects of `BeforeLettingIn`: none.

use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BeforeLettingIn {
    pub album: Option<String>,
}

impl Command for BeforeLettingIn {
    const NAME: &str = "before-letting-in";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Album(|request| Some(SharedAlbum::Named(request.album.clone())));

    const FROM_PAGE: &[PageRule] =
        &[PageRule::at_home("before-letting-in", |page| Ok(BeforeLettingIn { album: page.album()? }.into()))];

    type Reply = DoneMessage;

    async fn run(self, _node: &Handle, _progress_sender: &ProgressSender) -> Result<Self::Reply> {
        reply_done("nothing is left to ask")
    }
}
