//! Failures as text: what is wrong and why, and in the last line what to do next.

use super::offers::Scope;
use super::{Paint, clean};
use crate::api::Failure;
use crate::cli::names::Spelling;
pub use commands_core::printing::page::item_line;

/// Begins the line that has the message of a failure.
pub const ERROR_LABEL: &str = "error:";

/// The lines `error: …` and `hint: …`. Only the hint offers commands.
pub fn text(failure: &Failure, spelling: Spelling, paint: Paint) -> String {
    let mut out = format!("{} {}\n", paint.bad(ERROR_LABEL), clean(&failure.message));
    if !failure.hint.is_empty() {
        let hint = Scope::default().spell(&failure.hint, spelling);
        out.push_str(&format!("{} {}\n", paint.warn("hint:"), clean(&hint)));
    }
    out
}
