//! Adds a vault. The password is asked for only if the vault turns out to have files that were not written for this machine.

use tokio_util::sync::CancellationToken;

use super::password::{self, NoPassword};
use super::perform::{CommandError, ask_with_progress};
use super::question::ask_and_confirm;
use cli::PasswordSource;
use cli::api::{AddedLibrary, AddedVault, Reply, Request, Result};
use cli::control::Control;
use cli::host::run_blocking;
use cli::ui::Ui;

const WHY: &str =
    "The vault has files from before this computer joined your account. Your password opens them.";

pub(super) async fn run(
    mut request: Request,
    password_from: Option<PasswordSource>,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<Reply, CommandError> {
    let reply = Box::pin(ask_and_confirm(&mut request, control, ui, stop)).await?;

    let closed_in_vault = reply.get::<AddedVault>().map(|added| added.vault.closed);
    let closed_files = closed_in_vault.or(reply.get::<AddedLibrary>().map(|added| added.closed)).unwrap_or(0);
    let Some(from) = password_from.filter(|_| closed_files > 0) else { return Ok(reply) };

    match run_blocking(move || password::read_own_password(&from, WHY)).await? {
        Ok(password) => request.set_password(password),
        Err(NoPassword::Failure(failure)) => return Err(failure.into()),
        // The vault is added all the same, and the reply says what is unread.
        Err(NoPassword::Cancelled) => return Ok(reply),
    }
    Ok(ask_with_progress(request, control, ui, stop).await?)
}
