//! `login`: opens a session at the central, the server that keeps the accounts. There are three cases:
//! - The home (calotype's data folder) has this account. The central checks the password. If it cannot be reached, the
//!   password is tried on the account's root key, which is stored here encrypted with it.
//! - The home has no account. Login works only if the central keeps a copy of the root key (`escrow.rs`).
//! - Otherwise it fails, and says how to bring the account here.
//!
//! Effects of `login`: adds a place, adds a right.

use ::central::{Client, ClientError};
use messages::ELSEWHERE;
use node::account::{Account, escrow};
use node::sign_in;

use crate::account::new_device::{RecoveredAccount, adopt_account};
use crate::account::{CENTRAL_WAIT, Session, home_owner, keep_confirmed_account, login_failure};
use commands_core::common::password::{unseal_root_key, with_password};
use commands_core::prelude::*;

/// Log in to your account
///
/// Works on a computer that already has the account. On a new computer, use /link with a code from your old computer, or
/// /recover with your 24 recovery words. If you are new, /register makes an account.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype login alice
  /login alice")]
pub struct Login {
    /// Account name
    pub user: String,
    #[arg(skip)]
    pub password: Secret,
}

impl Typed for Login {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let user = &self.user;
        let owner = home_owner::read(context);
        if let Some(owner) = owner.as_ref().filter(|owner| *owner != user) {
            let message = format!("this home belongs to {owner}, not to {user}");
            return Err(Failure::new(Code::Auth, message, home_owner::hint(owner, user)));
        }

        let from = match context.generated_password() {
            Some(generated) => generated,
            None if owner.is_some() => context.password_source("\0/login", user)?,
            None => context
                .password_source("\0/login", user)
                .map_err(|failure| offer_to_register(user, failure))?,
        };
        Ok(DoorTask::NeedsPassword { command: PasswordCommand::Login(self.user), from })
    }
}

impl Login {
    /// The failure for somebody who has the account, but not on this computer.
    pub fn account_is_elsewhere(user: &str) -> Failure {
        Failure::new(
            Code::Auth,
            format!("there is no account {user} on this computer yet"),
            ways_to_account(user),
        )
    }
}

fn ways_to_account(user: &str) -> String {
    format!(
        "type {ELSEWHERE}\0/approveDevice on a computer that has the account, then \0/link CODE here; if that is lost, \0/recover {} with the 24 recovery words",
        as_argument(user)
    )
}

/// Adds to the hint of a login that failed in a home without an account. The central server may be this computer's own, which knows
/// nothing of an account elsewhere.
fn offer_to_register(user: &str, failure: Failure) -> Failure {
    if failure.code != Code::Auth || failure.retry_after_ms.is_some() {
        return failure;
    }

    let name = as_argument(user);
    let ways = ways_to_account(user);
    let hint = format!(
        "this home has no account yet: {ways}. If you are new, \0/register {name} makes one. Otherwise {}",
        failure.hint
    );
    Failure { hint, ..failure }
}

reply_forms! {
    #[derive(Debug)]
    pub enum LoginReply {
        Session(Session),
        /// The account has come into this home by escrow.
        Recovered(RecoveredAccount),
    }
}

impl Command for Login {
    const NAME: &str = "login";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const NEEDS_FIRST_SYNC: bool = false;
    const MAY_MAKE_HOME: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("login", |page| {
        Ok(Login { user: page.get("user")?, password: page.get("password")? }.into())
    })];

    type Scope = OfHome;
    type Reply = LoginReply;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        with_password(self.password, |password| login(call.node, &self.user, password)).await
    }
}

async fn login(node: &Handle, user: &str, password: Secret) -> Result<LoginReply> {
    let account = node.with(|node| node.account.clone()).await?;
    let home_owner = account.as_ref().map(|account| account.name.clone());
    let Some(account) = account.filter(|account| account.name == user) else {
        if home_owner.is_none()
            && let Some(reply) = login_by_escrow(node, user, &password)
                .await
                .map_err(|failure| offer_to_register(user, failure))?
        {
            return Ok(reply.into());
        }
        return Err(explain_missing_account(node, user, &password, home_owner).await);
    };
    let root = unseal_root_key(&account, &password).await.ok();
    let opens_root = root.is_some();
    let needs_change_password = !opens_root || account.is_changing_password();
    match central::wait_for_client(node, CENTRAL_WAIT).await {
        Ok(client) => {
            let (certificate, device) = (&account.certificate, account.device());
            if let Err(error) = client.login(user, &password.0, certificate, &device).await
                && !(opens_root && set_first_password(node, &client, &account, &password).await?)
            {
                return Err(explain_refusal(error, opens_root));
            }
            // The registration was cut off before its end, so the user has not seen the recovery words.
            if !account.confirmed {
                return keep_confirmed_account(node, account, password).await.map(LoginReply::from);
            }
            node.with(move |node| node.keep_account(account)).await??;
        }
        // The central cannot be reached: whether the password opens the root key here tells as well whether it is
        // right.
        Err(_) if opens_root => {}
        Err(_) => {
            let hint = "try again; if you changed it on another computer, type the earlier one while the central server is away";
            return Err(Failure::new(Code::Auth, "wrong password", hint).because(Reason::WrongPassword));
        }
    }
    sign_in(node).await?;
    if let Some(root) = root {
        Box::pin(node::account::revoke_ops::record_revocations(node, &root)).await;
    }

    let no_recovery_words = None;
    Ok(Session { needs_change_password, ..Session::read(node, no_recovery_words).await? }.into())
}

/// The failure for a login that the central refused. `opens_root`: whether the password opens the root key here.
fn explain_refusal(error: ClientError, opens_root: bool) -> Failure {
    let failure = login_failure(error);
    if !opens_root || failure.code != Code::Auth || failure.retry_after_ms.is_some() {
        return failure;
    }
    let hint = "this computer knows that password, but the central server has another: log in with that one, \
                or set a new one with \0/changePassword";
    Failure { hint: hint.to_owned(), ..failure }
}

/// Brings the account into this new home by its password alone, if its root key is in escrow; else `None`.
async fn login_by_escrow(node: &Handle, user: &str, password: &Secret) -> Result<Option<RecoveredAccount>> {
    let Ok(client) = central::wait_for_client(node, CENTRAL_WAIT).await else { return Ok(None) };
    let (sealed, key) = match client.escrow_open(user, &password.0).await {
        Err(error) if error.code() == Some(::central::proto::Code::NotFound) => return Ok(None),
        opened => opened.map_err(login_failure)?,
    };
    // If the box does not open, the account has no key in escrow, whatever the central says.
    let Some(root) = escrow::open(&sealed, &key) else { return Ok(None) };
    let (name, secret) = (user.to_owned(), password.clone());
    let account = blocking(move || Account::create_for_root(&name, &root, &secret.0)).await?;
    client.resume(&account.certificate, &account.device()).await.map_err(login_failure)?;
    adopt_account(node, account).await.map(Some)
}

/// Sets the password of an account that has none at this central, because it came there by its device key alone. The
/// caller has checked that the password opens the root key here. If the central has a password for the account, nothing is changed.
async fn set_first_password(
    node: &Handle,
    client: &Client,
    account: &Account,
    password: &Secret,
) -> Result<bool> {
    let (certificate, device) = (&account.certificate, account.device());
    let is_set = client.resume_or_reclaim(&account.name, certificate, &device).await.is_ok()
        && client.register(&account.name, &password.0, certificate, &device).await.is_ok();
    if !is_set && !node.with(|node| node.signed_in).await? {
        // The session was opened only to ask this.
        let _ = client.logout().await;
    }
    Ok(is_set)
}

/// Explains why `user` cannot log in here: the home has no device of the account. `home_owner` is whose home it is. The
/// central checks the password first, so only somebody who knows it is told what to do, and guessing is as slow here as
/// anywhere.
async fn explain_missing_account(
    node: &Handle,
    user: &str,
    password: &Secret,
    home_owner: Option<String>,
) -> Failure {
    let home = node.with(|node| node.shown_home().display().to_string()).await.unwrap_or_default();
    let (why, hint) = match home_owner {
        Some(home_owner) => {
            (format!("this home belongs to {home_owner}, not to {user}"), home_owner::hint(&home_owner, user))
        }
        None => (
            format!("there is no account {user} on this computer yet"),
            format!("if it was in {home}, mount that disk. Otherwise {}", ways_to_account(user)),
        ),
    };
    let client = match central::wait_for_client(node, CENTRAL_WAIT).await {
        Ok(client) => client,
        Err(failure) => {
            let message = format!("{why}, and nobody can check the password: {}", failure.message);
            return Failure::new(Code::Unreachable, message, hint);
        }
    };
    match client.check_password(user, &password.0).await {
        Ok(()) => Failure::new(Code::Auth, format!("the password is right, but {why}"), hint),
        Err(error) => login_failure(error),
    }
}
