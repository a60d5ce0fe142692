//! Gets the questions that come before an album has a new member, and lets nobody in. `household add` needs that, because it makes
//! a person's home before their account can be let in.
//!
//! Effects of `BeforeLettingIn`: none.

use commands_core::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BeforeLettingIn {}

impl Command for BeforeLettingIn {
    const NAME: &str = "before-letting-in";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Album(|_, album| Some(SharedAlbum::Named(album)));

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("before-letting-in", |page| {
        Ok(BeforeLettingIn {}.in_album(page.album()?).into())
    })];

    type Scope = OfAlbum;
    type Reply = DoneMessage;

    async fn run(self, _call: Call<'_>) -> Result<Self::Reply> {
        reply_done("nothing is left to ask")
    }
}
