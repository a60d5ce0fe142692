//! `user`: manages accounts and workers' tokens. It opens the service's database itself, so it needs no login and no
//! running service.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use messages::Secret;
use rand::Rng as _;

use crate::accounts::{NO_EXPIRY_MS, Purpose};
use crate::data_location::{DataLocation, OpenedBy};
use crate::error::Result;

/// Manage accounts and workers' tokens
///
/// On the service's own machine, logging in with a new name creates an account. People on other machines need one that you create here;
/// with `serve --trust-local=no` everybody does.
#[derive(Args)]
#[command(after_help = "Example:
  calotype-lab user add ann
  calotype-lab user worker-token")]
pub(crate) struct User {
    #[command(flatten)]
    location: DataLocation,
    #[command(subcommand)]
    action: Action,
}

#[derive(Subcommand)]
enum Action {
    /// Create an account, or set a new password, which ends its logins
    Add {
        name: String,
        /// File with the password in its first line (default: a new password is made up and shown)
        #[arg(long, value_name = "FILE")]
        password_file: Option<PathBuf>,
    },
    /// List the accounts
    List,
    /// Print a token for workers on other machines
    WorkerToken,
}

impl User {
    pub(crate) async fn run(self) -> Result<()> {
        let (lab, _) = self.location.open(OpenedBy::OtherCommand).await?;
        match self.action {
            Action::Add { name, password_file } => {
                let password = Secret(match &password_file {
                    Some(file) => {
                        lab_client::read_text_file(file)?.lines().next().unwrap_or_default().to_owned()
                    }
                    None => new_password(),
                });
                lab.add_account(&name, password.clone()).await?;
                if let Some(remark) = password.remark() {
                    eprintln!("warning: {remark}");
                }
                println!("{name} can log in");
                if password_file.is_none() {
                    println!("password (shown only now): {}", password.0);
                }
            }
            Action::List => lab.account_names().await?.iter().for_each(|name| println!("{name}")),
            Action::WorkerToken => {
                let token = lab.new_token("workers", Purpose::Work, NO_EXPIRY_MS).await?;
                println!("{}", token.0);
            }
        }
        Ok(())
    }
}

/// Makes a password of 100 random bits: 20 letters and digits, without those that look alike.
fn new_password() -> String {
    const DIGITS: &[u8; 32] = b"abcdefghjkmnpqrstuvwxyz123456789";
    let mut random = rand::rngs::OsRng;
    (0..20).map(|_| char::from(DIGITS[random.gen_range(0..DIGITS.len())])).collect()
}
