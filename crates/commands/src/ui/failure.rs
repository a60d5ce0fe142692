//! Failures as text: what is wrong and why, and in the last line what to do next.

use super::{Paint, clean};
use crate::api::Failure;
use crate::cli::names::{self, Spelling};
pub use commands_core::printing::page::item_line;

/// Begins the line that has the message of a failure.
pub const ERROR_LABEL: &str = "error:";

/// The lines `error: …` and `hint: …`. Only the hint offers commands. The message repeats what was typed, so it is never respelled.
pub fn text(failure: &Failure, spelling: Spelling, paint: Paint) -> String {
    let mut out = format!("{} {}\n", paint.bad(ERROR_LABEL), clean(&failure.message));
    if !failure.hint.is_empty() {
        let hint = names::respell(&failure.hint, spelling);
        out.push_str(&format!("{} {}\n", paint.warn("hint:"), clean(&hint)));
    }
    out
}
