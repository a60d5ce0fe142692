//! `escrow`: chooses whether name and password alone bring the account to a new machine.
//!
//! A new machine needs the account's root key, which certifies its devices. With escrow on, the central server keeps a copy
//! of that key: sealed (encrypted), so that only the password opens it.
//!
//! Effects of `escrow`: adds a right, ends a right.

use ::central::Client;
use clap::ValueEnum;
use crdt::keys::KeyPair;
use node::account::{Account, escrow};

use crate::account::{CENTRAL_WAIT, client_with_session};
use commands_core::common::password::{own_account, unlock_account, with_password};
use commands_core::prelude::*;

/// Choose whether a password alone can log in on a new computer
///
/// Escrow is off unless you turn it on. While it is on, the central server keeps your account's key, encrypted with your
/// password, and /login NAME works on any new computer. Without escrow, you need the 24 recovery words or another of your
/// computers.
///
/// Choose a long password. Anybody who runs the server or steals its database can try as many passwords as they like, and
/// can act as you once they find yours.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype escrow status
  calotype escrow on --password-file pw
  /escrow off")]
pub(crate) struct Escrow {
    /// on, off or status
    #[arg(value_name = "on|off|status")]
    pub what: EscrowChoice,
    /// Needed only to turn escrow on.
    #[arg(skip)]
    pub password: Secret,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ValueEnum)]
pub(crate) enum EscrowChoice {
    /// Your name and password are enough on a new computer
    On,
    /// A new computer also needs the recovery words or a code
    Off,
    /// Show whether escrow is on or off
    Status,
}

impl Typed for Escrow {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    const MAY_ASK_FOR_PASSWORD: bool = true;

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        if self.what != EscrowChoice::On {
            return Ok(DoorTask::Ask(self.into()));
        }

        let from = context.own_password_source("\0/escrow on")?;
        Ok(DoorTask::NeedsPassword { command: PasswordCommand::OfAccount(self.into()), from })
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EscrowState {
    pub user: String,
    /// Whether the central keeps the root key.
    pub escrow: bool,
}

async fn turn_on(node: &Handle, password: Secret) -> Result<()> {
    let account = own_account(node).await?;
    let client = central::wait_for_client(node, CENTRAL_WAIT).await?;
    let root = unlock_account(node, &account, &password).await?;
    put_in_escrow(&client, &account, &root, &password).await
}

/// Gives the central the root key, sealed with the password that the account has there.
pub(crate) async fn put_in_escrow(
    client: &Client,
    account: &Account,
    root: &KeyPair,
    password: &Secret,
) -> Result<()> {
    let (certificate, device) = (&account.certificate, account.device());
    let sealing_key = client.export_key(&account.name, &password.0, certificate, &device).await;
    let sealed_root = escrow::seal(root, &sealing_key.map_err(central::client_failure)?)?;
    client.escrow_put(Some(sealed_root)).await.map_err(central::client_failure)
}

impl Command for Escrow {
    const NAME: &str = "escrow";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = EscrowState;

    fn set_password(&mut self, password: Secret) {
        self.password = password;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if self.what == EscrowChoice::On {
            with_password(self.password, |password| turn_on(call.node, password)).await?;
        }

        let account = own_account(call.node).await?;
        let client = client_with_session(call.node, &account).await?;
        if self.what == EscrowChoice::Off {
            let no_key = None;
            client.escrow_put(no_key).await.map_err(central::client_failure)?;
        }
        let account_state = client.devices().await.map_err(central::client_failure)?;
        Ok(EscrowState { user: account.name, escrow: account_state.escrow })
    }
}

impl Show for EscrowState {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let user = clean(&self.user);
        match self.escrow {
            true => Page {
                out: format!("name and password are enough to log in as {user} on a new computer\n"),
                notes: "whoever runs the central server, or steals its database, can try out passwords as fast as they like: \
                        choose a long one\n"
                    .to_owned(),
                next: Some("\0/escrow off".to_owned()),
            },
            false => {
                let how = "another of your devices or the 24 recovery words";
                page_with_next(format!("to log in as {user} on a new computer you need {how}"), "\0/recoveryWords, \0/escrow on")
            }
        }
    }
}
