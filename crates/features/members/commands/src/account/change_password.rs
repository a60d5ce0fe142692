//! `change-password`: replaces the account's password. It guards two things: the login at the central, the server that
//! keeps the accounts, and the root key, which this home keeps sealed (encrypted) with it.
//!
//! They cannot change at the same moment, so the command takes three steps:
//! 1. It stores the root key sealed with the new password, beside the old seal. Now either password opens it.
//! 2. The root key sets the new password at the central.
//! 3. It deletes the old seal.
//!
//! Wherever this is cut off, the password that the central has opens the root key here, and the command can be repeated with
//! either password.
//!
//! Effects of `change-password`: moves a right.

use ::central::Client;
use ::central::limits::PASSWORD_BYTES_MAX;
use crdt::keys::KeyPair;
use messages::ELSEWHERE;
use node::account::recovery;
use node::account::{Account, PasswordChange};

use crate::account::CENTRAL_WAIT;
use crate::account::escrow::put_in_escrow;
use commands_core::arguments::context::{OwnerProof, PasswordSource, RecoveryWordsSource};
use commands_core::common::password::{own_account, unlock_account, with_password};
use commands_core::prelude::*;

/// Change the password of your account
///
/// Asks for your password, and then twice for the new one. If you have forgotten your password, you can use the 24 recovery
/// words instead. The central server must be reachable.
///
/// Your other computers stay logged in, and /login accepts the new password there. For everything else, they still ask for
/// the old password until you run this command there too.
///
/// Scripts give the old password with --password-file and the new one with --new-password-file, or both as two lines with
/// --password-stdin.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype change-password
  calotype change-password --password-file pw --new-password-file new-pw
  /changePassword
  /changePassword --forgot")]
pub struct Arguments {
    /// Read the new password from the first line of FILE
    #[arg(long, value_name = "FILE")]
    pub new_password_file: Option<PathBuf>,
    /// Ask for the 24 recovery words instead of the old password
    #[arg(long)]
    pub forgot: bool,
    /// Read the 24 recovery words from FILE, instead of the old password
    #[arg(long, value_name = "FILE")]
    pub words_file: Option<PathBuf>,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let cannot_ask = |what: &str, flag: &str| {
            let message = format!("nobody can be asked for {what} here");
            Failure::new(Code::Auth, message, format!("name a file that only you can read: {flag} FILE"))
        };
        let proof = match (self.words_file, self.forgot) {
            (Some(file), _) => {
                OwnerProof::Words(RecoveryWordsSource::File(paths::make_absolute(&file, context)))
            }
            (None, true) => {
                context.require_person(|| cannot_ask("the recovery words", "--words-file"))?;
                OwnerProof::Words(RecoveryWordsSource::Terminal)
            }
            (None, false) => OwnerProof::Password(context.own_password_source("\0/changePassword")?),
        };
        let from = match self.new_password_file {
            Some(file) => PasswordSource::File(paths::make_absolute(&file, context)),
            None => context
                .typed_password_source()
                .ok_or_else(|| cannot_ask("the new password", "--new-password-file"))?,
        };
        Ok(DoorTask::NeedsPassword { command: PasswordCommand::ChangePassword(proof), from })
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChangePassword {
    pub root_key_from: RootKeySource,
    pub new_password: Secret,
}

/// What gives the root key, which may set a password.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RootKeySource {
    /// The old password.
    Password(Secret),
    /// The 24 recovery words.
    Words(Secret),
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChangedPassword {
    pub user: String,
    /// Whether the central keeps the root key, now sealed with the new password.
    pub escrow: bool,
    /// The names of the user's other machines. Each has a seal of its own, which has not changed.
    pub other_devices: Vec<String>,
}

impl Command for ChangePassword {
    const NAME: &str = "change-password";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    // The reply tells which password counts from now on.
    const IS_AWAITED_AFTER_STOP: bool = true;

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("change-password", |page| {
        let root_key_from = match page.get("words")? {
            Some(words) => RootKeySource::Words(words),
            None => RootKeySource::Password(page.get("password")?),
        };
        Ok(ChangePassword { root_key_from, new_password: page.new_password("new_password")? }.into())
    })];

    type Scope = OfHome;
    type Reply = ChangedPassword;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if !(1..=PASSWORD_BYTES_MAX).contains(&self.new_password.0.len()) {
            let message = format!("a password has 1 to {PASSWORD_BYTES_MAX} bytes");
            return Err(Failure::new(Code::Usage, message, "choose another new password"));
        }
        let (account, new_password) = (&own_account(call.node).await?, &self.new_password);
        match self.root_key_from {
            RootKeySource::Password(old_password) => {
                let attempt = |spelling: Secret| async move {
                    let root = unlock_account(call.node, account, &spelling).await?;
                    change(call.node, account, root, new_password, call.progress).await
                };
                with_password(old_password, attempt).await
            }
            RootKeySource::Words(words) => {
                let root = KeyPair::from_seed(&*recovery::seed_of(&words.0)?);
                if root.public() != account.certificate.root {
                    let message = format!("these are not the recovery words of {}", account.name);
                    return Err(Failure::new(Code::Auth, message, "are they those of another account?"));
                }
                change(call.node, account, root, new_password, call.progress).await
            }
        }
    }
}

async fn change(
    node: &Handle,
    account: &Account,
    root: KeyPair,
    new_password: &Secret,
    progress_sender: &ProgressSender,
) -> Result<ChangedPassword> {
    let way_home = node.with(|node| central::way_home_hint(node)).await?;
    let client = tokio::select! {
        client = central::wait_for_client(node, CENTRAL_WAIT) => client.map_err(|failure| without_central(failure, way_home))?,
        () = progress_sender.closed() => return Err(unchanged(Failure::new(Code::Unreachable, "stopped", ""))),
    };
    let changed = change_in_session(node, &client, account, root, new_password).await;
    if !node.with(|node| node.signed_in).await? {
        // The session was opened only for this. If the central does not answer, it ends with the connection.
        let _ = client.logout().await;
    }
    changed
}

async fn change_in_session(
    node: &Handle,
    client: &Client,
    account: &Account,
    root: KeyPair,
    new_password: &Secret,
) -> Result<ChangedPassword> {
    let read_state = async {
        // A revoked device is refused here, and a central that has lost the account takes it again.
        client.resume_or_reclaim(&account.name, &account.certificate, &account.device()).await?;
        client.devices().await
    };
    let at_central = read_state.await.map_err(|error| unchanged(central::client_failure(error)))?;
    let escrow = at_central.escrow || account.owes_escrow();
    let (task_root, task_password) = (root.clone(), new_password.clone());
    let change = blocking(move || PasswordChange::new(&task_root, &task_password.0, escrow)).await?;

    let begun = change.clone();
    store(node, |account| account.begin_password_change(begun)).await.map_err(unchanged)?;
    let is_set = client.set_password(&account.name, &new_password.0, &root).await;
    is_set.map_err(|error| unfinished(central::client_failure(error)))?;
    // With the old password the central has deleted what that had sealed.
    if escrow {
        put_in_escrow(client, account, &root, new_password).await.map_err(unfinished)?;
    }
    store(node, |account| account.finish_password_change(change)).await.map_err(unfinished)?;

    // The first password of a household's person opens nothing any more. If its file stays, it is only tried in vain.
    let home = node.with(|node| node.home.clone()).await?;
    let _ = blocking(move || home.remove_private(node::household::FIRST_PASSWORD)).await;

    let others =
        at_central.devices.into_iter().filter(|entry| entry.cert.device != account.certificate.device);
    let other_devices = others
        .filter(|entry| entry.revoked.is_none())
        .map(|entry| entry.label.unwrap_or_else(|| human::short_id(&entry.cert.device.hex())));
    Ok(ChangedPassword { user: account.name.clone(), escrow, other_devices: other_devices.collect() })
}

/// Changes the home's account, on the disk first.
async fn store(node: &Handle, change: impl FnOnce(&mut Account) + Send + 'static) -> Result<()> {
    let store_account = |node: &mut Node| {
        let mut account = node.account.clone().ok_or_else(|| edit_failure(EditError::NoUser))?;
        change(&mut account);
        node.keep_account(account)
    };
    node.with(store_account).await?
}

fn unchanged(failure: Failure) -> Failure {
    Failure { message: format!("the password was not changed: {}", failure.message), ..failure }
}

/// The central may have been on the computer of a member who is gone. Any other one takes the account by this device's key.
fn without_central(failure: Failure, way_home: Option<String>) -> Failure {
    if failure.code != Code::Unreachable {
        return unchanged(failure);
    }

    let hint = "try again when the server is back; if it is permanently gone, end calotype and use the built-in one: \
                `\0calotype --central embedded change-password`";
    Failure { hint: way_home.unwrap_or_else(|| hint.to_owned()), ..unchanged(failure) }
}

fn unfinished(failure: Failure) -> Failure {
    let message = format!("the change of the password is not finished: {}", failure.message);
    let hint = "type \0/changePassword again, which now takes the old password or the new one; \0/login takes one of them";
    Failure { message, hint: hint.to_owned(), ..failure }
}

impl Show for ChangedPassword {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("user escrow other_devices"))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let escrow = if self.escrow { "; escrow stays on, with the new one" } else { "" };
        let notes = match self.other_devices.is_empty() {
            true => String::new(),
            false => format!(
                "each computer locks your account's key separately: if you have not yet, type {ELSEWHERE}\0/changePassword on {} too, with the earlier password and this one\n",
                human::list_names(&self.other_devices, 5)
            ),
        };
        Page { out: format!("changed the password of {}{escrow}\n", clean(&self.user)), notes, next: None }
    }
}
