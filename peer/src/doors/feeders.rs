//! Before an album is shared: names the phones that feed it, and asks.

use std::io::IsTerminal as _;

use super::password;
use commands::api::{ConnectionList, Feeders, Request, Result};
use commands::control::Control;
use commands::host::run_blocking;
use commands::ui::Ui;

/// Returns whether to send the request. Where nobody can be asked the warning is only printed, so that scripts go on.
pub(super) async fn may_share(request: &Request, control: &Control, ui: &Ui) -> Result<bool> {
    let Some(feeders) = Feeders::before(request) else { return Ok(true) };

    // An older node does not know this question, and the command itself reports a wrong album.
    let Ok(feeders) = control.get::<ConnectionList>(feeders).await else { return Ok(true) };
    let Some(warning) = Feeders::warning(&feeders) else { return Ok(true) };

    if ui.wants_no_questions || ui.json || !ui.has_person || !std::io::stdin().is_terminal() {
        ui.print_message(&warning);
        return Ok(true);
    }
    let text = ui.spell_offers_about(&feeders, |feeders| Feeders::warning(feeders).unwrap_or_default());
    run_blocking(move || password::is_confirmed(&text, "Share it? Type yes: ")).await
}
