//! Explains the usual mistakes in a recipe that names an algorithm of a job service.

use filters::Draft;
use lab_client::AlgorithmCall;

use commands_core::arguments::recipe_words::open_form;
use commands_core::prelude::*;

/// The hint for a job that has failed. The service gives no code for it, only the worker's message.
pub(super) fn after_failed_algorithm(message: &str) -> &'static str {
    if AlgorithmCall::is_refusal_of_text(message) {
        "try another text"
    } else {
        "try again later, or ask whoever runs the worker"
    }
}

/// For `background:NAME`, where NAME is neither a colour nor an image. Other failures stay as they are.
pub(super) fn ask_for_text(failure: Failure, recipe: &str) -> Failure {
    let Ok(draft) = recipe.parse::<Draft>() else { return failure };
    let Some(name) = draft.background_name() else { return failure };

    let is_missing =
        matches!(failure.cause(), Some(messages::Cause::NoImage { name: missing, .. }) if missing == name);
    if !is_missing || name.contains(['.', ':', ' ']) {
        return failure;
    }

    let hint = format!("an algorithm needs a text, as in 'background:{name}:a beach'; {}", failure.hint);
    Failure { hint, ..failure }
}

/// A warning if the text of a stored `algorithm:NAME:TEXT` ends with what looks like a filter.
pub(super) fn warn_of_filter_in_text(recipe: &str) -> Option<String> {
    let call = AlgorithmCall::parse(recipe).ok().filter(|_| AlgorithmCall::is_in(recipe))?;
    let (_, last_step) = call.text.rsplit_once('+')?;
    open_form(last_step).ok()?;

    let step = shorten(last_step, RECIPE_COLUMNS);
    Some(format!(
        "+{step} is part of the text for {}; to use it as a filter, apply it to the result\n",
        call.name
    ))
}
