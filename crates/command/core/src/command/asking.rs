//! Lets code deep within a command ask a question. A question has to carry the whole request, to be sent again after a yes, and a
//! command's `run` gets only the command's own fields. So the request is kept with the task that carries it out.

use super::{Consent, Otherwise, Question, Request, Result};
use crate::reveals::Doubt;

/// Most doubts that a question carries. It is more than a page names, so the page can tell that there are others.
const DOUBTS_MAX: usize = 10;

tokio::task_local! {
    static RUNNING_REQUEST: Request;
}

/// Runs work whose questions are about this request.
pub async fn on_behalf_of<T>(request: Request, work: impl Future<Output = T>) -> T {
    RUNNING_REQUEST.scope(request, work).await
}

/// Fails with a question, unless the running request carries a yes to just these facts. Work that no request has started has none.
pub fn require_yes_to(
    facts: &impl std::fmt::Debug,
    text: String,
    prompt: &str,
    doubts: &[Doubt],
) -> Result<()> {
    require_yes(facts, text, prompt, "nothing was shared", doubts)
}

/// The same for a change that overwrites somebody's work.
pub fn require_yes_to_replace(facts: &impl std::fmt::Debug, text: String) -> Result<()> {
    require_yes(facts, text, "Replace them?", "nothing was changed", &[])
}

fn require_yes(
    facts: &impl std::fmt::Debug,
    text: String,
    prompt: &str,
    after_no: &str,
    doubts: &[Doubt],
) -> Result<()> {
    let Ok(mut confirmed) = RUNNING_REQUEST.try_with(Request::clone) else {
        return Err(super::unanswered(text.lines().next().unwrap_or_default()));
    };

    let needed = Consent::to(facts);
    if confirmed.agreed.admitting.iter().any(|given| given.covers(&needed)) {
        return Ok(());
    }

    confirmed.agreed.admitting.push(needed);
    let question = Question::new(text, prompt, confirmed, Otherwise::Stop(after_no.to_owned()));
    Err(Question { doubts: doubts.iter().take(DOUBTS_MAX).cloned().collect(), ..question }.into())
}

/// For a trial of one part of a change, by which all questions come before any part is carried out. Any other failure is for that
/// part to report when its turn comes.
pub fn only_question<T>(trial: Result<T>) -> Result<()> {
    match trial {
        Err(failure) if Question::<Request>::of(&failure).is_some() => Err(failure),
        _ => Ok(()),
    }
}
