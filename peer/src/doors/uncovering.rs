//! Before a command shows what a crop or a `hide` has left out: says so, and asks.

use std::io::IsTerminal as _;

use super::password;
use commands::api::{Request, Result, Uncovers};
use commands::control::{Control, was_not_understood};
use commands::host::run_blocking;
use commands::ui::Ui;

/// Returns whether to send the request. Where nobody can be asked, the name that was typed counts as the answer, and the reply
/// says what was uncovered.
pub(super) async fn may_go_on(request: &Request, control: &Control, ui: &Ui) -> Result<bool> {
    if ui.wants_no_questions || ui.json || !ui.has_person || !std::io::stdin().is_terminal() {
        return Ok(true);
    }
    let Some(uncovers) = Uncovers::before(request) else { return Ok(true) };

    let reply = match control.reading_keys().ask_at_once(uncovers.into()).await {
        // An older node does not know this question.
        Err(failure) if was_not_understood(&failure) => return Ok(true),
        reply => reply?,
    };
    let Some(text) = Uncovers::question(&reply) else { return Ok(true) };
    run_blocking(move || password::is_confirmed(&text, "Uncover it? Type yes: ")).await
}
