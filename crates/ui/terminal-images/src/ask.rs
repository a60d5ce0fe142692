//! Asks the terminal how it can draw, and remembers the answers for this process.
//!
//! Answers arrive among the keys that a person types, and what was read cannot be put back. So bytes are read one by one, up to the
//! last answer and no further, and keys that came in between are kept for whoever reads keys next.

use std::io::{self, Write as _};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use platform::tty::screen::{EscapeSequences, is_in_foreground};
use platform::tty::{self, SingleKeys};

use crate::answers::{Answers, FIRST_QUESTIONS, LAST_QUESTION, MORE_COLORS_REQUEST};
use crate::input::{Input, Key, Parser};
use crate::method::{Method, chosen_method};
use crate::palette::COLORS_MAX;
use crate::tmux::{self, Pane};

/// How long a round of questions waits. Terminals answer at once, so this has only to outlast a slow connection: an answer that
/// came later would end up at the prompt.
const ANSWER_TIME: Duration = Duration::from_secs(2);
/// Most keys that are kept from the time of the questions.
const TYPED_MAX: usize = 4096;

static KNOWLEDGE: Mutex<Knowledge> =
    Mutex::new(Knowledge { answers: None, is_silent: false, typed: Vec::new() });

struct Knowledge {
    /// From the last time that the terminal was asked.
    answers: Option<Answers>,
    /// Whether it has failed to answer. It is then not asked again.
    is_silent: bool,
    typed: Vec<Input>,
}

fn knowledge() -> MutexGuard<'static, Knowledge> {
    KNOWLEDGE.lock()
}

/// What becomes of keys that were typed before the question.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TypedAhead {
    /// They are for the shell or the prompt, and must stay unread. If there are any, the terminal is not asked.
    Leave,
    /// The caller gets them from [`take_typed_input`].
    Take,
}

/// Asks the terminal how it can draw, if standard input and output lead to one. Nobody else may read keys meanwhile.
pub fn ask(typed_ahead: TypedAhead) {
    let is_decided = chosen_method(&platform::surroundings::variable) == Some(Method::Colors);
    if is_decided
        || knowledge().is_silent
        || !platform::surroundings::stdout().is_terminal()
        || !is_in_foreground()
    {
        return;
    }

    // Only in this mode does the system also count the keys of a line that has not ended yet.
    let Some(_single_keys) = SingleKeys::begin() else { return };
    let _escape_sequences = EscapeSequences::begin();
    if typed_ahead == TypedAhead::Leave && tty::has_unread_keys() {
        return;
    }

    let is_behind_tmux = false;
    let answers = ask_all(is_behind_tmux).map(look_past_tmux);

    let mut knowledge = knowledge();
    knowledge.is_silent = answers.is_none();
    knowledge.answers = answers;
}

pub(crate) fn last_answers() -> Option<Answers> {
    knowledge().answers.clone()
}

/// What was typed while the terminal was asked.
pub fn take_typed_input() -> Vec<Input> {
    std::mem::take(&mut knowledge().typed)
}

/// The same as the beginning of a line. Enter becomes a space, so that nothing runs before the person has seen it.
pub fn take_typed_text() -> String {
    let mut text = String::new();
    for input in take_typed_input() {
        match input {
            Input::Key(Key::Char(character)) | Input::Pasted(character) => text.push(character),
            Input::Key(Key::Enter) if !text.is_empty() => text.push(' '),
            Input::Key(Key::Backspace) => _ = text.pop(),
            _ => {}
        }
    }
    text
}

/// If it is tmux that has answered, finds out what the terminal around it can do.
fn look_past_tmux(answers: Answers) -> Answers {
    if !answers.is_tmux() {
        return answers;
    }
    let pane = Pane::read();

    // A tmux that was built with sixel says so even if its terminal has none.
    if answers.knows_sixel && pane.as_ref().is_some_and(|pane| pane.has_sixel_terminal) {
        return answers;
    }

    // The outer terminal's answers go to the active pane, where they would be typed into another program.
    let outer_answers = match pane {
        Some(pane) if pane.lets_through && pane.is_active => ask_all(true),
        _ => None,
    };
    outer_answers.unwrap_or(Answers { knows_sixel: false, ..answers })
}

/// `None` if the terminal does not answer.
fn ask_all(is_behind_tmux: bool) -> Option<Answers> {
    let mut answers = Answers { is_behind_tmux, ..Answers::default() };
    ask_round(FIRST_QUESTIONS, &mut answers)?;

    let further_questions = answers.further_questions();
    if !further_questions.is_empty() {
        ask_round(&further_questions, &mut answers)?;
    }

    if answers.sixel_colors.is_some_and(|colors| colors < COLORS_MAX) {
        ask_round(MORE_COLORS_REQUEST, &mut answers)?;
    }
    Some(answers)
}

fn ask_round(questions: &str, answers: &mut Answers) -> Option<()> {
    let mut text = format!("{questions}{LAST_QUESTION}");
    if answers.is_behind_tmux {
        text = tmux::pass_through(&text);
    }
    io::stdout().write_all(text.as_bytes()).and_then(|()| io::stdout().flush()).ok()?;

    let deadline = Instant::now() + ANSWER_TIME;
    let mut parser = Parser::default();
    while Instant::now() < deadline {
        let mut byte = [0];
        let input = match tty::read_unbuffered(&mut byte) {
            // On a slow connection an answer may pause anywhere, so a pause ends nothing.
            Ok(0) => None,
            Ok(_) => parser.push(byte[0]),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => None,
            Err(_) => return None,
        };

        match input {
            Some(Input::Answer(answer)) => {
                let is_last = answers.note(&answer);
                if is_last {
                    return Some(());
                }
            }
            Some(typed) => keep_typed(typed),
            None => {}
        }
    }
    None
}

fn keep_typed(input: Input) {
    let mut knowledge = knowledge();
    if knowledge.typed.len() < TYPED_MAX {
        knowledge.typed.push(input);
    }
}
