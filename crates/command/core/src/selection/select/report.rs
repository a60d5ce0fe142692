//! What a selection tells besides its images: which flag or word has left nothing, so that people need not try them one by one, and
//! whether `--limit` has cut through a [`Tie`].

use std::sync::Arc;

use crdt::note::is_same_tag;
use parking_lot::Mutex;

use super::{SelectFlags, Tie};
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

#[derive(Debug, Default)]
struct Findings {
    outcome: Option<Outcome>,
    tie: Option<Tie>,
    ungrouped: Option<u64>,
}

/// Carries the findings from the selection, deep inside a command, to the registry, which adds them to the reply. All clones of a
/// request's flags share one. By default nobody listens.
#[derive(Debug, Clone, Default)]
pub struct SelectionReport(Option<Arc<Mutex<Findings>>>);

/// It is no part of what the flags select.
impl PartialEq for SelectionReport {
    fn eq(&self, _other: &Self) -> bool {
        true
    }
}

impl SelectionReport {
    pub fn tie(&self) -> Option<Tie> {
        self.0.as_ref()?.lock().tie
    }

    /// How many images `--per` has left out, because their date is missing or too rough.
    pub fn ungrouped(&self) -> Option<u64> {
        self.0.as_ref()?.lock().ungrouped
    }

    /// The flag or the words; `None` if something was selected.
    pub fn emptied_by(&self) -> Option<String> {
        let outcome = self.0.as_ref()?.lock().outcome.clone()?;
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

    /// For a flag that has left nothing of an album, after `position` others had left something.
    pub(super) fn note_flag(&self, album: &Album, position: usize, flag: &str) {
        // The look at all tags takes time, and a link selects again at each update.
        if self.0.is_none() {
            return;
        }

        let text = match flag.strip_prefix("--tag ").and_then(|typed| similar_tag(album, typed)) {
            Some(tag) => format!("{flag} (did you mean {tag}?)"),
            None => flag.to_owned(),
        };
        self.note(Outcome::Emptied(position, text));
    }

    pub(super) fn note(&self, outcome: Outcome) {
        if let Some(findings) = &self.0 {
            let mut findings = findings.lock();
            let earlier = findings.outcome.take();
            findings.outcome = earlier.max(Some(outcome));
        }
    }

    pub(super) fn note_ungrouped(&self, count: u64) {
        if let Some(findings) = &self.0 {
            findings.lock().ungrouped = Some(count);
        }
    }

    /// The first tie counts.
    pub(super) fn note_tie(&self, tie: Tie) {
        if let Some(findings) = &self.0 {
            findings.lock().tie.get_or_insert(tie);
        }
    }
}

impl SelectFlags {
    /// Returns the report that selections by these flags will fill.
    pub fn listen(&mut self) -> SelectionReport {
        self.report = SelectionReport(Some(Arc::default()));
        self.report.clone()
    }
}

/// The tag that was probably meant. `None` also if the album has the typed one.
fn similar_tag(album: &Album, typed: &str) -> Option<String> {
    let tags: BTreeSet<&str> = album.entry_refs().flat_map(|entry| album.tags(&entry.file())).collect();
    if tags.iter().any(|tag| is_same_tag(tag, typed)) {
        return None;
    }

    let tags: Vec<String> = tags.into_iter().map(str::to_owned).collect();
    terminal::nearest(typed, &tags).map(str::to_owned)
}

pub(crate) fn emptied_text(flag: &str) -> String {
    format!("nothing is left after {}", clean(flag))
}

pub(super) fn quoted(words: &str) -> String {
    format!("\"{}\"", shorten(words, 60))
}
