//! `register`: makes a new account at the central, the server that keeps the accounts.
//!
//! The keys are made on this machine and stored in the home (calotype's data folder) before the central hears of them. They
//! count as unconfirmed until it has answered. So if the command is cut off in between, the next `register` finds the keys,
//! asks the central whether it knows them, and finishes that account instead of losing its name.
//!
//! Effects of `register`: adds a place, adds a right.

use crate::account::page_input;
use ::central::{Client, ClientError, names, proto};
use node::account::Account;

use crate::account::{CENTRAL_WAIT, Session, home_owner, keep_confirmed_account, new_name};
use commands_core::prelude::*;

/// Create an account and log in
///
/// Asks twice for a new password, which is hidden while you type it. Scripts can use --password-file or --password-stdin
/// instead. The command then prints 24 recovery words. Write them down: you need them to recover the account if all your
/// computers are lost.
///
/// In a script that is piped in, the line after this command is the password. If that line is another command and you use
/// the built-in central server, calotype generates a password. It keeps that password in your home (the data directory)
/// until you replace it with /changePassword.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype register alice
  /register alice")]
pub struct Register {
    /// Account name
    pub user: String,
    #[arg(skip)]
    pub password: Secret,
}

impl Typed for Register {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let user = check::new_user_name(&self.user)?;
        let from = context.password_source("\0/register", &user);

        if let Some(owner) = home_owner::read(context) {
            // Without a password the exit code is that of `auth`, whoever owns the home.
            let code = if from.is_ok() { Code::Exists } else { Code::Auth };
            return Err(Failure { code, ..home_owner::cannot_register(&owner, &user) });
        }
        Ok(DoorTask::NeedsPassword { command: PasswordCommand::Register(user), from: from? })
    }
}

impl Register {
    /// Makes the account. If the user stops the command (`progress_sender` is closed) before the central can know of the
    /// account, the work stops. After that it goes on to the end, since the answer carries the recovery words.
    /// `has_code` says that the user goes on to join an album.
    pub(crate) async fn make_account(
        self,
        node: &Handle,
        has_code: bool,
        progress_sender: &ProgressSender,
    ) -> Result<Session> {
        let user = names::new_name(&self.user).map_err(|error| {
            let hint = "for example: \0/register alice";
            Failure::new(Code::Usage, format!("{:?} cannot be a user name: {error}", self.user), hint)
        })?;
        let password = self.password;
        if password.0.is_empty() {
            return Err(Failure::new(Code::Usage, "the password is empty", "type at least one character"));
        }
        // An account that the central has not confirmed comes from an earlier try.
        let home_account = node.with(|node| node.account.clone()).await?;
        if let Some(account) = home_account.as_ref().filter(|account| account.confirmed) {
            return Err(home_owner::cannot_register(&account.name, &user));
        }
        let client = tokio::select! {
            client = central::wait_for_client(node, CENTRAL_WAIT) => client?,
            () = progress_sender.closed() => return Err(stopped_before_account()),
        };
        if let Some(account) = home_account
            && was_registered_earlier(&client, &account, &user).await?
        {
            // This works only with the password of the earlier try, since that opens the account's root key.
            return keep_confirmed_account(node, account, password).await;
        }
        let (task_user, task_password) = (user.clone(), password.clone());
        let account = blocking(move || Account::create(&task_user, &task_password.0)).await?;
        if progress_sender.is_closed() {
            return Err(stopped_before_account());
        }
        // Stored here first: if the central had the account and this home forgot its keys, the name would be lost.
        let stored_account = account.clone();
        node.with(move |node| node::begin_account(node, stored_account)).await??;
        let registered = client.register(&user, &password.0, &account.certificate, &account.device()).await;
        match registered {
            // The built-in central of another computer keeps the account only once a code is proved, and lists no device until then.
            Ok(()) if !has_code && client.devices().await.is_ok_and(|list| list.devices.is_empty()) => {
                node.with(node::forget_account).await??;
                let message = "this is the built-in central server of another computer, which takes only people with an invitation code";
                Err(Failure::new(Code::Denied, message, "ask for a code, and type \0/join CODE"))
            }
            Ok(()) => keep_confirmed_account(node, account, password).await,
            Err(error) => Err(handle_failed_registration(node, &user, error).await?),
        }
    }
}

/// Whether the central knows the keys of an earlier try, whose answer was lost. Such keys must not be replaced.
/// Errors: `exists` if that try was for another name than `user`; the central's failure if it cannot tell.
async fn was_registered_earlier(client: &Client, account: &Account, user: &str) -> Result<bool> {
    match client.resume(&account.certificate, &account.device()).await {
        Ok(_) if account.name == user => Ok(true),
        Ok(_) => {
            let message = format!("this home began the account {} already", account.name);
            let hint = format!("\0/register {} with the same password finishes it", account.name);
            Err(Failure::new(Code::Exists, message, hint))
        }
        // The account may exist: the connection failed, or the central has no room for another session.
        Err(error) if error.code() != Some(proto::Code::Auth) => Err(central::client_failure(error)),
        // The central does not know these keys, so the earlier try made no account.
        Err(_) => Ok(false),
    }
}

/// Deletes the stored keys if the central has certainly made no account. Returns the failure to show.
async fn handle_failed_registration(node: &Handle, user: &str, error: ClientError) -> Result<Failure> {
    match error.code() {
        // The central's answer is missing, so it may have made the account.
        None => Ok(Failure {
            hint: format!(
                "the account may exist already: \0/register {user} with the same password finishes it"
            ),
            ..central::client_failure(error)
        }),
        // The central may have made the account before it failed, so the next try needs these keys.
        Some(proto::Code::Busy | proto::Code::Internal) => Ok(central::client_failure(error)),
        Some(_) => {
            node.with(node::forget_account).await??;
            let mut failure = central::client_failure(error);
            if failure.code == Code::Exists {
                failure.hint = new_name::hint_for_taken(node, user).await?;
                failure = failure.because(Reason::AccountExists { name: user.to_owned() });
            }
            Ok(failure)
        }
    }
}

impl Command for Register {
    const NAME: &str = "register";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const NEEDS_FIRST_SYNC: bool = false;
    // The server may have the account already, and the reply has its recovery words.
    const IS_AWAITED_AFTER_STOP: bool = true;
    const MAY_MAKE_HOME: bool = true;

    const FROM_PAGE: &[PageRule] =
        &[PageRule::at_home("register", |page| Ok(page_input::new_account(page)?.into()))];

    type Scope = OfHome;
    type Reply = Session;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let has_code = false;
        self.make_account(call.node, has_code, call.progress).await
    }
}

/// The failure if the user stopped the command before there was an account.
pub(crate) fn stopped_before_account() -> Failure {
    Failure::new(Code::Unreachable, "stopped before an account was made", "")
}
