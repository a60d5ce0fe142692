//! Failures as text: what is wrong and why, and in the last line what to do next.

use super::{Paint, clean};
use crate::api::Failure;
use crate::cli::names::{self, Spelling};
pub use crate::printing::page::item_line;

/// The lines `error: …` and `hint: …`.
pub fn text(failure: &Failure, spelling: Spelling, paint: Paint) -> String {
    let respelled = |text: &str| clean(&names::respell(text, spelling)).into_owned();
    let mut out = format!("{} {}\n", paint.bad("error:"), respelled(&failure.message));
    if !failure.hint.is_empty() {
        out.push_str(&format!("{} {}\n", paint.warn("hint:"), respelled(&failure.hint)));
    }
    out
}
