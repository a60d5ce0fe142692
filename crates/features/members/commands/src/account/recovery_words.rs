//! `recovery-words`: shows the 24 words that bring the account back. They encode its root key, which is stored on this machine
//! encrypted with the password.
//!
//! Effects of `recovery-words`: none.

use node::account::recovery;

use crate::account::recovery_words_text;
use commands_core::common::password::{own_account, unlock_account, with_password};
use commands_core::prelude::*;

/// Show the 24 words with which you can recover your account
///
/// Anybody who has these words can act as you. Write them down on paper, and keep them where nobody else can see them. The
/// command asks for your password.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype recovery-words
  /recoveryWords")]
pub struct RecoveryWords {
    #[arg(skip)]
    pub password: Secret,
}

impl Typed for RecoveryWords {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let from = context.own_password_source("\0/recoveryWords")?;
        let command = PasswordCommand::OfAccount(self.into());
        Ok(DoorTask::NeedsPassword { command, from })
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AccountWords {
    pub user: String,
    /// The 24 words, with a space between two.
    pub recovery_words: String,
    /// Where the account is: `HOST:PORT`, or `embedded`.
    pub central: Option<String>,
}

impl Command for RecoveryWords {
    const NAME: &str = "recovery-words";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("recovery-words", |page| {
        Ok(RecoveryWords { password: page.get("password")? }.into())
    })];

    type Scope = OfHome;
    type Reply = AccountWords;

    fn set_password(&mut self, password: Secret) {
        self.password = password;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        with_password(self.password, |password| read_words(call.node, password)).await
    }
}

async fn read_words(node: &Handle, password: Secret) -> Result<AccountWords> {
    let account = own_account(node).await?;
    let root = unlock_account(node, &account, &password).await?;
    Ok(AccountWords {
        user: account.name,
        central: account.central,
        recovery_words: recovery::words_of(&root.seed()).to_string(),
    })
}

impl Show for AccountWords {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("user recovery_words central"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let text = recovery_words_text(&self.user, &self.recovery_words, self.central.as_deref());
        page_with_next(text, "\0/confirmWords checks what you wrote down")
    }
}
