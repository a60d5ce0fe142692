//! Adds a vault. The password is asked for only if the vault turns out to have files that were not written for this machine.

use tokio_util::sync::CancellationToken;

use super::password::{self, NoPassword};
use super::perform::ask_with_progress;
use commands::PasswordSource;
use commands::api::{Reply, Request, Result};
use commands::control::Control;
use commands::host::run_blocking;
use commands::ui::Ui;

const WHY: &str =
    "The vault has files from before this computer joined your account. Your password opens them.";

pub(super) async fn run(
    mut request: Request,
    password_from: Option<PasswordSource>,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<Reply> {
    let control = &control.reading_keys();
    let reply = Box::pin(super::certificate::ask_and_confirm(&mut request, control, ui, stop)).await?;
    let closed_files = match reply.clone().without_keys() {
        Reply::VaultAdded(added) => added.vault.closed,
        Reply::LibraryAdded(added) => added.closed,
        _ => 0,
    };
    let Some(from) = password_from.filter(|_| closed_files > 0) else { return Ok(reply) };

    let password = match run_blocking(move || password::read_own_password(&from, WHY)).await? {
        Ok(password) => Some(password),
        Err(NoPassword::Failure(failure)) => return Err(failure),
        // The vault is added all the same, and the reply says what is unread.
        Err(NoPassword::Cancelled) => return Ok(reply),
    };
    match &mut request {
        Request::AddVault(add) => add.password = password,
        Request::AddLibrary(add) => add.password = password,
        _ => return Ok(reply),
    }

    ask_with_progress(request, control, ui, stop).await
}
