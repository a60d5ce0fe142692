//! Runs what came at the prompt in one go: a typed line, or the lines of a paste.
//!
//! Nothing of a paste is run if it has a secret in it, and one with much chat asks first. Its lines then run in turn, until one
//! fails: the next may count on it, as `/removeImage *` does on an `/enterAlbum` before it.

use super::news::TerminalUse;
use super::reader::Input;
use super::slips::{InputLine, Slip};
use super::{AfterLine, Prompt};
use crate::doors::interrupt::Interrupt;
use crate::doors::{password, report_failure};
use cli::api::Failure;
use cli::host::run_blocking;
use cli::ui::shorten;
use terminal::human;

/// Most chat lines that are sent in one go without a question.
const CHAT_LINES_MAX: usize = 2;
/// Most characters of chat that are sent in one go without a question.
const CHAT_CHARS_MAX: usize = 500;
/// Most lines that are named as not run.
const LINES_NAMED_MAX: usize = 3;
/// Most columns of such a line.
const NAMED_LINE_COLUMNS: usize = 70;

/// Whether these lines have so much chat that the person is asked before they are sent.
pub(crate) fn is_long(lines: &[InputLine]) -> bool {
    let chat = || lines.iter().filter(|line| line.is_chat());
    let chars: usize = chat().map(|line| line.text.chars().count()).sum();
    chat().count() > CHAT_LINES_MAX || chars > CHAT_CHARS_MAX
}

impl Prompt<'_> {
    /// Returns [`AfterLine::Continue`] only if all lines have run.
    pub(super) async fn run_input(&mut self, input: &Input, interrupt: &mut Interrupt) -> AfterLine {
        let lines = input.lines.as_slice();
        let is_paste = lines.len() > 1;

        if let Some(secret) = lines.iter().filter_map(|line| line.slip.as_ref()).find(|slip| slip.is_secret) {
            report_failure(&self.ui, &secret.failure);
            if is_paste {
                self.ui.print_message("nothing of the paste was sent or run\n");
            }
            return AfterLine::Stopped;
        }
        if is_long(lines) && !self.confirm_chat(lines).await {
            self.ui.print_message("nothing was sent\n");
            return AfterLine::Stopped;
        }

        for (index, line) in lines.iter().enumerate() {
            let later_lines = &lines[index + 1..];
            let after_line = match &line.slip {
                Some(slip) => self.report_slip(slip, is_paste),
                None => {
                    let is_last = later_lines.is_empty() && input.begun.is_empty();
                    self.run_line(&line.text, is_last, interrupt).await
                }
            };

            match after_line {
                AfterLine::Continue => {}
                AfterLine::End => return AfterLine::End,
                AfterLine::Corrected(line) if !is_paste && input.begun.is_empty() => {
                    return AfterLine::Corrected(line);
                }
                AfterLine::Stopped | AfterLine::Corrected(_) => {
                    self.report_not_run(later_lines, &input.begun);
                    return AfterLine::Stopped;
                }
            }
        }
        AfterLine::Continue
    }

    fn report_slip(&self, slip: &Slip, is_paste: bool) -> AfterLine {
        // The history has the lines that may have been meant, but not those of a paste.
        let brought_back = match slip.possible_lines.len() {
            _ if is_paste => "",
            0 => "",
            1 => " (the up arrow brings it back)",
            _ => " (the up arrow brings both back)",
        };

        // Without an account there is no chat, so a hint about it would only puzzle.
        let has_use_for_hint = self.last_facts.user.is_some() || slip.is_secret;
        let hint =
            if has_use_for_hint { format!("{}{brought_back}", slip.failure.hint) } else { String::new() };
        report_failure(&self.ui, &Failure { hint, ..slip.failure.clone() });
        AfterLine::Stopped
    }

    /// Asks whether to send the chat among these lines. While the question stands, no news appears.
    async fn confirm_chat(&self, lines: &[InputLine]) -> bool {
        let flags = &self.invocation.flags;
        if flags.yes || flags.no_input {
            return flags.yes;
        }

        let chat_count = lines.iter().filter(|line| line.is_chat()).count();
        let what = match chat_count {
            1 => "this long text".to_owned(),
            count => format!("these {count} lines"),
        };
        let question = format!("Send {what} to all members as chat? Type yes: ");

        self.news.use_terminal(TerminalUse::Exclusive);
        let answer = run_blocking(move || password::is_confirmed("", &question)).await;
        self.news.use_terminal(TerminalUse::Command);
        answer.unwrap_or(false)
    }

    /// Names the lines that are left. `begun` is the last one, if the paste did not end it.
    fn report_not_run(&self, lines: &[InputLine], begun: &str) {
        let texts = lines.iter().map(|line| line.text.as_str()).chain([begun.trim()]);
        let texts: Vec<&str> = texts.filter(|text| !text.is_empty()).collect();

        for text in texts.iter().take(LINES_NAMED_MAX) {
            self.ui.print_message(&format!("not run: {}\n", shorten(text, NAMED_LINE_COLUMNS)));
        }
        if texts.len() > LINES_NAMED_MAX {
            let more = human::count((texts.len() - LINES_NAMED_MAX) as u64, "more line", "more lines");
            self.ui.print_message(&format!("not run: {more}\n"));
        }
    }
}
