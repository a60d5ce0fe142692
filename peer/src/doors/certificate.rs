//! Asks the person whether to trust the unknown certificate of a vault's server.

use std::io::IsTerminal as _;

use tokio_util::sync::CancellationToken;

use super::password;
use super::perform::ask_with_progress;
use commands::api::{Cause, Reply, Request, Result};
use commands::control::Control;
use commands::host::run_blocking;
use commands::ui::{Ui, clean};

const ADVICE: &str = "Compare this fingerprint with the one that the server itself shows, for example in the settings of your NAS.\n\
                      If they differ, somebody may be between you and the server, and would get its password.";
const QUESTION: &str = "Trust this certificate for this vault? Type yes: ";

/// Sends a request that names a vault. If the person confirms a certificate, adds it to the request and sends that again.
pub(super) async fn ask_and_confirm(
    request: &mut Request,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<Reply> {
    let failure = match ask_with_progress(request.clone(), control, ui, stop).await {
        Ok(reply) => return Ok(reply),
        Err(failure) => failure,
    };

    // `--yes` confirms no certificate, since whoever typed it has not seen the fingerprint.
    let can_ask = !ui.wants_no_questions && !ui.json && ui.has_person && std::io::stdin().is_terminal();
    let place = match &mut *request {
        Request::AddVault(add) => Some(&mut add.place),
        Request::AddLibrary(add) => Some(&mut add.place),
        Request::Recover(recover) => recover.vault.as_deref_mut(),
        _ => None,
    };
    let fingerprint = match failure.cause() {
        Some(Cause::RefusedCertificate { fingerprint }) => remote::Fingerprint::parse(fingerprint),
        _ => None,
    };
    let Some(place) = place.filter(|_| can_ask && fingerprint.is_some()) else { return Err(failure) };

    let text = format!("{}\n{ADVICE}", clean(&failure.message));
    if !run_blocking(move || password::is_confirmed(&text, QUESTION)).await? {
        return Err(failure);
    }

    place.credentials = place.credentials.with_certificate(fingerprint);
    ask_with_progress(request.clone(), control, ui, stop).await
}
