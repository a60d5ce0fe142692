//! Finds out whether a name is free before anybody types a password for it, and says what to do if it is taken.
//!
//! The built-in central server keeps its accounts outside all homes. So a name stays taken after its home was deleted, which is
//! what people do to start over.

use node::CentralChoice;

use crate::account::CENTRAL_WAIT;
use crate::account::register::Register;
use crate::control::Control;
use crate::extension::AddedFlags;
use crate::prelude::*;

/// The added flags of the request `Register`. Nobody types them.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RegisterFlags {
    /// Whether to make no account, and only fail if the name is taken.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(super) only_check_name: bool,
}

impl Control {
    /// Asks whether an account of this name could be made in this home.
    /// Errors: `exists` if the name is taken; `unreachable`; `usage` from an older node, which cannot tell.
    pub async fn check_new_name(&self, user: &str) -> Result<()> {
        let register = Request::from(Register { user: user.to_owned(), password: Secret::default() });
        let flags = AddedFlags::of(&RegisterFlags { only_check_name: true });

        self.ask_at_once(register.with_flags(flags)).await.map(drop)
    }
}

/// The node's part of [`Control::check_new_name`].
pub(super) async fn check(node: &Handle, user: &str) -> Result<Reply> {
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
        "choose another name. If the account is yours, /recover {} brings it into this home with its 24 words",
        as_argument(user)
    );

    match node.with(|node| node.config.central.clone()).await? {
        CentralChoice::Embedded { dir } => hint.push_str(&format!(
            ". To start over after deleting a home, also delete {}, which keeps the account names but no photos. For \
             experiments, set CALOTYPE_CENTRAL_DIR to a new folder",
            quote_if_needed(&dir.to_string_lossy())
        )),
        CentralChoice::Address(_) => {
            hint.push_str(", and so does /link CODE with a code from a computer that has it");
        }
    }
    Ok(hint)
}
