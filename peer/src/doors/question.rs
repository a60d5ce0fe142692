//! Puts the node's questions to the person at the terminal. The node gives the words and the request for each answer, so nothing
//! here knows a command.

use std::io::IsTerminal as _;

use commands::api::{Otherwise, Question, Reply, Request, Result, SentRequest};
use commands::control::Control;
use commands::host::run_blocking;
use commands::read_request;
use commands::ui::Ui;
use tokio_util::sync::CancellationToken;

use super::password;
use super::perform::ask_with_progress;

/// Sends a request, and then those that the answers select, until one has a result. `request` is afterwards the last one.
/// Returns `None` if the person has said no, and cancels `stop` then.
pub(super) async fn ask_and_confirm(
    request: &mut Request,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<Option<Reply>> {
    request.ask_before.sharing = is_person_in_front(ui);
    request.ask_before.uncovering = is_person_in_front(ui);

    loop {
        let failure = match ask_with_progress(request.clone(), control, ui, stop).await {
            Ok(reply) => return Ok(Some(reply)),
            Err(failure) => failure,
        };
        let Some(question) = Question::<SentRequest>::of(&failure).filter(|_| can_ask(ui)).cloned() else {
            return Err(failure);
        };

        let text = ui.spell_offers(&question.text);
        let next = match question.otherwise {
            Otherwise::Stop(_) if confirms(text.clone(), &question.prompt).await? => Some(question.confirmed),
            Otherwise::Stop(sentence) => {
                ui.print_message(&format!("{sentence}\n"));
                None
            }
            Otherwise::Fail if is_person_in_front(ui) && confirms(text.clone(), &question.prompt).await? => {
                Some(question.confirmed)
            }
            Otherwise::Fail => return Err(failure),
            Otherwise::Send(declined) => {
                let prompt = format!("{} [Y/n] ", question.prompt);
                let answer = run_blocking(move || password::offer(&text, &prompt)).await?;
                if answer.is_none() {
                    ui.print_message("nothing was changed\n");
                }
                answer.map(|is_yes| if is_yes { question.confirmed } else { declined })
            }
        };

        let Some(next) = next else {
            stop.cancel();
            return Ok(None);
        };
        *request = read_request(&next)?;
    }
}

fn can_ask(ui: &Ui) -> bool {
    !ui.wants_no_questions && std::io::stdin().is_terminal()
}

/// A program that reads our JSON or our messages may have left us its terminal. It is spared the questions that a script never gets.
pub(super) fn is_person_in_front(ui: &Ui) -> bool {
    can_ask(ui) && ui.has_person && !ui.json
}

/// Shows a text, and asks a question that only `yes` confirms.
pub(super) async fn confirms(text: String, prompt: &str) -> Result<bool> {
    let prompt = format!("{prompt} Type yes: ");
    run_blocking(move || password::is_confirmed(&text, &prompt)).await
}
