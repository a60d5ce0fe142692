//! The output of `calotype demo`: for people each step as it happens, for scripts (`--json`) one object at the end.
//!
//! For each step the demo calls `begin_step`, then `action` for what it does and `check` for what it sees, and then `end_step`:
//!
//! ```text
//! 3  A filtered version is a new entry
//!    · bob ran sepia over …
//!    ✓ alice has …
//!    So: a version travels like any image and stays linked to its source. (0.2 s)
//! ```

use std::path::Path;
use std::time::Instant;

use serde::Serialize;

use cli::api::{Code, SCHEMA};
use cli::ui::{Ui, clean};

/// Width of the text, in characters.
const COLUMNS: usize = 80;

/// What happened in one step. The names in the JSON are a promise to scripts.
#[derive(Debug, Serialize)]
struct StepReport {
    #[serde(rename = "step")]
    number: usize,
    title: &'static str,
    /// What the step proves if it has passed.
    proves: &'static str,
    /// Whether all its checks have passed so far.
    #[serde(rename = "held")]
    has_passed: bool,
    /// What the demo did.
    #[serde(rename = "did")]
    actions: Vec<String>,
    #[serde(rename = "saw")]
    checks: Vec<Check>,
    ms: u64,
}

/// A check and its result.
#[derive(Debug, Serialize)]
struct Check {
    #[serde(rename = "what")]
    text: String,
    #[serde(rename = "held")]
    has_passed: bool,
}

/// The JSON object that `--json` prints.
#[derive(Serialize)]
struct Summary<'a> {
    schema: u32,
    #[serde(rename = "held")]
    passed_steps: usize,
    #[serde(rename = "of")]
    step_count: usize,
    seconds: f64,
    folder: Option<&'a Path>,
    steps: &'a [StepReport],
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<ErrorInfo>,
}

#[derive(Serialize)]
struct ErrorInfo {
    code: Code,
    message: String,
    hint: &'static str,
}

pub(crate) struct Report {
    ui: Ui,
    start: Instant,
    /// Number of steps that the demo has.
    step_count: usize,
    /// The steps so far. The last one may be under way.
    steps: Vec<StepReport>,
    step_start: Instant,
    /// Whether something failed that belongs to no step.
    has_general_failure: bool,
}

impl Report {
    pub(crate) fn new(ui: Ui, step_count: usize) -> Self {
        let now = Instant::now();
        Report { ui, start: now, step_count, steps: Vec::new(), step_start: now, has_general_failure: false }
    }

    pub(crate) fn print_opening(&mut self, folder: &Path) {
        let text = format!(
            "Three peers on this computer, with a central of their own, in\n{}\n",
            clean(&folder.display().to_string())
        );
        print(&self.ui.out.dim(&text), &self.ui);
    }

    pub(crate) fn begin_step(&mut self, title: &'static str, proves: &'static str) {
        let number = self.steps.len() + 1;
        self.step_start = Instant::now();
        let (actions, checks) = (Vec::new(), Vec::new());
        self.steps.push(StepReport { number, title, proves, has_passed: true, actions, checks, ms: 0 });
        print(&format!("\n{}\n", self.ui.out.bold(&format!("{number}  {title}"))), &self.ui);
    }

    /// Reports something that the demo did.
    pub(crate) fn action(&mut self, text: impl Into<String>) {
        let text = text.into();
        print(&wrap("   · ", &text, |line| line.to_owned()), &self.ui);
        if let Some(step) = self.steps.last_mut() {
            step.actions.push(text);
        }
    }

    /// Reports a check. `text` says what is seen if it has passed.
    pub(crate) fn check(&mut self, has_passed: bool, text: impl Into<String>) {
        let (text, paint) = (text.into(), self.ui.out);
        let lines = if has_passed {
            wrap("   ✓ ", &text, |line| paint.good(line))
        } else {
            wrap("   ✗ ", &text, |line| paint.bad(line))
        };
        print(&lines, &self.ui);
        if let Some(step) = self.steps.last_mut() {
            step.has_passed &= has_passed;
            step.checks.push(Check { text, has_passed });
        }
    }

    /// Reports what is known to be so, as the demo has waited for it.
    pub(crate) fn check_passed(&mut self, text: impl Into<String>) {
        self.check(true, text);
    }

    /// Reports why a step could not go on.
    pub(crate) fn check_failed(&mut self, text: impl Into<String>) {
        self.check(false, text);
    }

    /// Ends the current step. Returns whether all its checks have passed.
    pub(crate) fn end_step(&mut self) -> bool {
        let duration = self.step_start.elapsed();
        let Some(step) = self.steps.last_mut() else { return false };
        step.ms = u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        let (has_passed, proves, paint) = (step.has_passed, step.proves, self.ui.out);
        let lead = if has_passed { "   So: " } else { "   Should be: " };
        let text = format!("{proves} ({:.1} s)", duration.as_secs_f64());
        print(&wrap(lead, &text, |line| paint.dim(line)), &self.ui);
        has_passed
    }

    /// Reports a failure that belongs to no step.
    pub(crate) fn add_general_failure(&mut self, text: &str) {
        self.has_general_failure = true;
        let paint = self.ui.out;
        print(&wrap("   ✗ ", text, |line| paint.bad(line)), &self.ui);
    }

    /// Whether every step has run and passed, and nothing else has failed.
    pub(crate) fn all_passed(&self) -> bool {
        !self.has_general_failure
            && self.steps.len() == self.step_count
            && self.steps.iter().all(|step| step.has_passed)
    }

    /// Prints the result of the whole demo. `folder` is where the peers' homes and logs were kept, if they were.
    pub(crate) fn print_summary(&mut self, folder: Option<&Path>) {
        let passed_steps = self.steps.iter().filter(|step| step.has_passed).count();
        let seconds = self.start.elapsed().as_secs_f64();
        if self.ui.json {
            let summary = Summary {
                schema: SCHEMA,
                passed_steps,
                step_count: self.step_count,
                seconds: (seconds * 1000.0).round() / 1000.0,
                folder,
                steps: &self.steps,
                error: (!self.all_passed()).then(|| ErrorInfo {
                    code: Code::Internal,
                    message: self.explain_failures(),
                    hint: "look at the homes and logs in the folder, and report this",
                }),
            };
            let text = serde_json::to_string(&summary).unwrap_or_default();
            let _ = self.ui.print_text(&format!("{text}\n"));
            return;
        }
        let paint = self.ui.out;
        let line = format!("{passed_steps} of {} held in {seconds:.1} s", self.step_count);
        let line = if self.all_passed() { paint.good(&line) } else { paint.bad(&line) };
        print(&format!("\n{line}\n"), &self.ui);
        if !self.all_passed() {
            print(&wrap("", &self.explain_failures(), |line| line.to_owned()), &self.ui);
        }
        if let Some(folder) = folder {
            print(&format!("homes and logs: {}\n", clean(&folder.display().to_string())), &self.ui);
        }
    }

    fn explain_failures(&self) -> String {
        let failed_steps = self.steps.iter().filter(|step| !step.has_passed);
        let texts = failed_steps.map(|step| format!("step {} did not hold: {}", step.number, step.title));
        let mut explanation = texts.collect::<Vec<_>>().join("; ");
        if self.has_general_failure && explanation.is_empty() {
            explanation = "not every peer ended as it should".to_owned();
        }
        let untried_steps = self.step_count - self.steps.len();
        if untried_steps > 0 {
            explanation.push_str(&format!("; {untried_steps} after it were not tried"));
        }
        explanation
    }
}

/// Prints text for people at once. If nobody reads it any more (the pipe is closed), the demo still goes on, for its exit code.
pub(super) fn print(text: &str, ui: &Ui) {
    if !ui.json {
        let _ = ui.print_text(text);
    }
}

/// Breaks text between words into lines of at most [`COLUMNS`] characters. The first line begins with `lead`, the others are
/// indented by as much.
fn wrap(lead: &str, text: &str, paint: impl Fn(&str) -> String) -> String {
    let indent = lead.chars().count();
    let mut lines = vec![String::new()];
    for word in clean(text).split_whitespace() {
        let fits = |line: &String| indent + line.chars().count() + 1 + word.chars().count() <= COLUMNS;
        match lines.last_mut() {
            Some(line) if line.is_empty() => line.push_str(word),
            Some(line) if fits(line) => line.extend([" ", word]),
            _ => lines.push(word.to_owned()),
        }
    }
    let mut out = String::new();
    for (index, line) in lines.iter().enumerate() {
        let line_start = if index == 0 { lead.to_owned() } else { " ".repeat(indent) };
        out.push_str(&paint(&format!("{line_start}{line}")));
        out.push('\n');
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_fold_within_eighty_columns() {
        let text = "all three show the same album, and every byte of every image was hashed again \u{1b}[2J";
        let out = wrap("   ✓ ", text, str::to_owned);
        assert!(out.lines().all(|line| line.chars().count() <= COLUMNS), "{out}");
        assert_eq!(
            out,
            "   ✓ all three show the same album, and every byte of every image was hashed\n     again [2J\n"
        );
    }
}
