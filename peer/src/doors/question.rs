//! Answers the node's questions, by asking the person at the terminal or by `--yes`. The node gives the words and the request for
//! each answer, so nothing here knows a command.

use std::io::IsTerminal as _;

use cli::api::{Agreed, Otherwise, Question, Reply, Request, Result, SentRequest, unanswered};
use cli::control::Control;
use cli::host::run_blocking;
use cli::read_request;
use cli::ui::Ui;
use tokio_util::sync::CancellationToken;

use super::password;
use super::perform::{CommandError, ask_with_progress};

/// Sends a request, and then those that the answers select, until one has a result. `request` is afterwards the last one.
pub(super) async fn ask_and_confirm(
    request: &mut Request,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<Reply, CommandError> {
    if ui.says_yes {
        *request = request.clone().agreed_to();
    }

    loop {
        let failure = match ask_with_progress(request.clone(), control, ui, stop).await {
            Ok(reply) => return Ok(reply),
            Err(failure) => failure,
        };
        let Some(question) = Question::<SentRequest>::of(&failure).cloned() else {
            return Err(failure.into());
        };
        let Some(answer) = answer(question, ui).await? else { return Err(failure.into()) };

        // A command's own question does not know of the answers that came before it.
        let mut next = read_request(&answer)?;
        if next.agreed == Agreed::default() {
            next.agreed = request.agreed.clone();
        }

        // After Ctrl-C no answer counts. And `--yes` would give the same answer for ever.
        if stop.is_cancelled() || next == *request {
            return Err(failure.into());
        }
        *request = next;
    }
}

/// The request to send next. `None` if the failure that carries the question stands.
async fn answer(question: Question<SentRequest>, ui: &Ui) -> Result<Option<SentRequest>, CommandError> {
    let Question { text, prompt, confirmed, otherwise, .. } = question;
    let text = ui.spell_offers(&text);

    match otherwise {
        Otherwise::Fail => {
            // A program that reads our JSON or our messages may have left us its terminal, and has the failure to go by.
            let is_person_in_front = can_ask(ui) && ui.has_person && !ui.json;
            Ok((is_person_in_front && confirms(text, &prompt).await?).then_some(confirmed))
        }
        _ if ui.says_yes => Ok(Some(confirmed)),
        _ if !can_ask(ui) => Ok(None),
        Otherwise::Stop(sentence) => match confirms(text, &prompt).await? {
            true => Ok(Some(confirmed)),
            false => Err(declined(&sentence, ui)),
        },
        Otherwise::Send(without_step) => {
            let prompt = format!("{prompt} [Y/n] ");
            let answer = run_blocking(move || password::offer(&text, &prompt)).await?;
            let is_yes = answer.ok_or_else(|| declined("nothing was changed", ui))?;
            Ok(Some(if is_yes { confirmed } else { without_step }))
        }
    }
}

fn declined(sentence: &str, ui: &Ui) -> CommandError {
    ui.print_message(&format!("{sentence}\n"));
    CommandError::Declined
}

fn can_ask(ui: &Ui) -> bool {
    !ui.says_yes && !ui.no_input && std::io::stdin().is_terminal()
}

/// For a question that the node cannot ask. Errors: `usage`, with `what_happens`, if nobody can be asked.
pub(super) async fn is_agreed(text: String, prompt: &str, what_happens: &str, ui: &Ui) -> Result<bool> {
    if ui.says_yes {
        return Ok(true);
    }
    if !can_ask(ui) {
        return Err(unanswered(what_happens));
    }
    confirms(text, prompt).await
}

/// Shows a text, and asks a question that only `yes` confirms.
async fn confirms(text: String, prompt: &str) -> Result<bool> {
    let prompt = format!("{prompt} Type yes: ");
    run_blocking(move || password::is_confirmed(&text, &prompt)).await
}
