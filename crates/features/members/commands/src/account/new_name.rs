//! Finds out whether a name is free before anybody types a password for it, and says what to do if it is taken.
//!
//! The built-in central server keeps its accounts outside all homes. So a name stays taken after its home was deleted, which is
//! what people do to start over.
//!
//! Effects of `CheckNewName`: none.

use node::CentralChoice;

use crate::account::CENTRAL_WAIT;
use commands_core::prelude::*;

/// Asks whether an account of this name could be made in this home.
/// Errors: `exists` if the name is taken; `unreachable`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CheckNewName {
    pub user: String,
}

impl Command for CheckNewName {
    const NAME: &str = "check-new-name";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const NEEDS_FIRST_SYNC: bool = false;
    const MAY_MAKE_HOME: bool = true;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        check(call.node, &self.user).await
    }
}

async fn check(node: &Handle, user: &str) -> Result<DoneMessage> {
    // The name may belong to this home's own registration, which was cut off and is to be finished.
    if node.with(|node| node.account.is_some()).await? {
        return reply_done("this home has begun an account");
    }

    let client = central::wait_for_client(node, CENTRAL_WAIT).await?;
    match client.check_new_name(user).await.map_err(central::client_failure) {
        Ok(()) => reply_done("the name is free"),
        Err(failure) if failure.code == Code::Exists => {
            let failure = failure.because(Reason::AccountExists { name: user.to_owned() });
            Err(Failure { hint: hint_for_taken(node, user).await?, ..failure })
        }
        Err(failure) => Err(failure),
    }
}

pub(super) async fn hint_for_taken(node: &Handle, user: &str) -> Result<String> {
    let mut hint = format!(
        "choose another name. If the account is yours, \0/recover {} brings it into this home with its 24 words",
        as_argument(user)
    );

    match node.with(|node| node.config.central.clone()).await? {
        CentralChoice::Embedded { dir } => hint.push_str(&format!(
            ". To start over after deleting a home, also delete {}, which keeps the account names but no photos. For \
             experiments, set CALOTYPE_CENTRAL_DIR to a new folder",
            quote_if_needed(&dir.to_string_lossy())
        )),
        CentralChoice::Address(_) => {
            hint.push_str(", and so does \0/link CODE with a code from a computer that has it");
        }
    }
    Ok(hint)
}
