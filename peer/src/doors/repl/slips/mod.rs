//! Finds *slips*: lines without a slash that were not meant for the album's chat, where every member would read them.
//!
//! `secrets.rs` finds recovery words, codes and links, and `habits.rs` commands and what people type in a shell. Both err on the
//! side of holding a line back, since `/say` sends it all the same. Scripts have a simpler rule of their own (`cli::bare`).

mod everyday_words;
mod habits;
mod secrets;
#[cfg(test)]
mod tests;

use cli::api::{Code, Failure};
use cli::bare;
use cli::command_line::trim_invisible;

/// Whether a word is the name of an album, or that of an image with or without its ending.
pub(crate) type IsName<'a> = &'a dyn Fn(&str) -> bool;

/// A line that was typed or pasted at the prompt.
#[derive(Debug)]
pub(crate) struct InputLine {
    pub text: String,
    /// Why the line is neither sent nor run.
    pub slip: Option<Slip>,
}

impl InputLine {
    /// Whether the line goes to the album's chat.
    pub(crate) fn is_chat(&self) -> bool {
        self.slip.is_none() && !self.text.starts_with('/')
    }
}

/// A line that is held back.
#[derive(Debug, Clone)]
pub(crate) struct Slip {
    /// What the person is told.
    pub failure: Failure,
    /// The lines that may have been meant, for the history. The more likely one is last.
    pub possible_lines: Vec<String>,
    pub is_secret: bool,
}

impl Slip {
    fn secret(what: &str, hint: impl Into<String>) -> Self {
        let message = format!("{what}, so it was not sent and is not kept");
        Slip {
            failure: Failure::new(Code::Usage, message, hint),
            possible_lines: Vec::new(),
            is_secret: true,
        }
    }
}

/// Cuts a text into its lines, and finds the slips among them. Empty lines are left out.
pub(crate) fn examine(text: &str, is_name: IsName<'_>) -> Vec<InputLine> {
    let mut lines: Vec<InputLine> = Vec::new();
    for text in text.lines().map(trim_invisible).filter(|text| !text.is_empty()) {
        let follows_question = lines.last().is_some_and(|last| asks_for_password(&last.text));
        let slip = if text.starts_with('/') {
            secrets::in_command(text)
        } else if follows_question {
            Some(Slip::secret(
                "this may have a password in it",
                "type the command alone, and wait for its question",
            ))
        } else {
            secrets::in_chat(text).or_else(|| habits::find(text, is_name))
        };
        lines.push(InputLine { text: text.to_owned(), slip });
    }

    // Recovery words may stand one on each line, and some of them are commands too.
    if lines.len() > 1 {
        let has_no_slash = |line: &InputLine| !line.text.starts_with('/');
        let texts: Vec<&str> =
            lines.iter().filter(|line| has_no_slash(line)).map(|line| &*line.text).collect();
        if let Some(slip) = secrets::recovery_words_in(&texts.join(" ")) {
            for line in lines.iter_mut().filter(|line| has_no_slash(line)) {
                line.slip = Some(slip.clone());
            }
        }
    }
    lines
}

/// Whether a line may have a secret in it. A command that has one is run, but not kept.
pub(crate) fn may_have_secret(line: &str) -> bool {
    cli::has_link(line) || secrets::has_login(line) || secrets::recovery_words_in(line).is_some()
}

/// Whether a line is a command that goes on to ask for a password.
fn asks_for_password(line: &str) -> bool {
    let first_word = line.strip_prefix('/').and_then(|command| command.split_whitespace().next());
    let Some(name) = first_word.and_then(bare::command_named) else { return false };

    let asks = bare::may_precede_password(name) || matches!(name, "change-password" | "recovery-words");
    asks && !line.contains("--password-file")
}
