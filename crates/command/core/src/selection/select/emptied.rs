//! Tells which flag or word has left nothing of a selection, so that people need not try them one by one.

use std::sync::Arc;

use parking_lot::Mutex;

use super::SelectFlags;
use crate::prelude::*;

/// How far a selection has come. A command may select in several albums, and then the greatest of these counts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Outcome {
    /// How many flags had left something, and the one that has not.
    Emptied(usize, String),
    Selected,
    /// Images were selected, but none has the date by which `--per` groups them.
    Undated,
}

/// Carries the outcome from the selection to the registry, as [`super::TieReport`] does. By default nobody listens.
#[derive(Debug, Clone, Default)]
pub struct EmptiedReport(Option<Arc<Mutex<Option<Outcome>>>>);

/// It is no part of what the flags select.
impl PartialEq for EmptiedReport {
    fn eq(&self, _other: &Self) -> bool {
        true
    }
}

impl EmptiedReport {
    /// The flag or the words; `None` if something was selected.
    pub fn emptied_by(&self) -> Option<String> {
        let outcome = self.0.as_ref()?.lock().clone()?;
        match outcome {
            Outcome::Emptied(_, flag) => Some(flag),
            Outcome::Selected => None,
            Outcome::Undated => Some("--per".to_owned()),
        }
    }

    /// Adds the reason to the failure of a command that has found no image.
    pub fn explain(&self, mut failure: Failure) -> Failure {
        if let Some(flag) = self.emptied_by().filter(|_| failure.code == Code::NotFound) {
            failure.message += &format!("; {}", emptied_text(&flag));
        }
        failure
    }

    /// For a search whose own words have left nothing for the flags.
    pub fn note_words(&self, words: &str) {
        self.note(Outcome::Emptied(0, quoted(words)));
    }

    pub(super) fn note(&self, outcome: Outcome) {
        if let Some(report) = &self.0 {
            let mut greatest = report.lock();
            let earlier = greatest.take();
            *greatest = earlier.max(Some(outcome));
        }
    }
}

impl SelectFlags {
    /// Returns the report that selections by these flags will fill.
    pub fn listen_for_emptied(&mut self) -> EmptiedReport {
        self.emptied_report = EmptiedReport(Some(Arc::default()));
        self.emptied_report.clone()
    }
}

pub(crate) fn emptied_text(flag: &str) -> String {
    format!("nothing is left after {}", clean(flag))
}

pub(super) fn quoted(words: &str) -> String {
    format!("\"{}\"", shorten(words, 60))
}
