//! The callbacks that readline (the crate `rustyline`) calls while a line is typed at the prompt: for Tab completion, for the grey
//! hint after the cursor, and for colours.
//!
//! They have a second job. The text of the prompt changes while somebody types, for example when a peer connects, and rustyline has
//! no way to do that. So the callbacks tell [`LivePrompt`] what readline is doing. If that finds the prompt out of date,
//! `highlight` leaves readline by unwinding; `reader.rs` catches that, and starts readline again with the new prompt and the same
//! text.

use std::borrow::Cow;
use std::io::{self, Write as _};
use std::panic::resume_unwind;
use std::sync::Arc;

use cli::api::NameKind;
use rustyline::completion::{Completer, Pair};
use rustyline::highlight::{CmdKind, Highlighter};
use rustyline::hint::{Hint, Hinter};
use rustyline::validate::Validator;
use rustyline::{CompletionType, Context, Result};

use super::candidates::{self, Candidate};
use super::complete::{self, Expected};
use super::completion_source::CompletionSource;
use super::hints::{GreyHint, Usage, hint};
use super::live_prompt::LivePrompt;
use cli::ui::{Paint, screen_columns};

pub(crate) struct Helper {
    /// Asks the running peer for the names of images, albums and members.
    pub completion_source: Arc<CompletionSource>,
    pub live_prompt: Arc<LivePrompt>,
    pub usages: Vec<Usage>,
    pub paint: Paint,
}

impl rustyline::Helper for Helper {}
impl Validator for Helper {}

impl Completer for Helper {
    type Candidate = Pair;

    fn complete(&self, line: &str, pos: usize, _: &Context<'_>) -> Result<(usize, Vec<Pair>)> {
        let Some(current_word) = complete::current_word(line, pos) else { return Ok((pos, Vec::new())) };
        let (cwd, user_home) = self.completion_source.folders();
        let typed = &current_word.typed;
        let names_of = |kind| {
            let names = self.completion_source.names(
                kind,
                current_word.album.as_deref().map(Into::into),
                typed.clone(),
            );
            candidates::names_for(typed, names)
        };
        let found = match current_word.expected {
            Expected::Command => candidates::commands_for(typed),
            Expected::Topic => candidates::topics_for(typed),
            Expected::Flag => candidates::flags_for(typed, &current_word.command),
            Expected::Name(kind) => names_of(kind),
            Expected::OneOf(words) => candidates::names_for(typed, words),
            Expected::Recipe => {
                let recipes = candidates::recipes_for(typed);
                // Before its recipe, `/filter` takes any number of images.
                let may_be_image = recipes.is_empty() && current_word.command == "filter";
                if may_be_image { names_of(NameKind::Image) } else { recipes }
            }
            Expected::Path => candidates::paths_for(typed, current_word.quote, cwd, user_home),
            Expected::Nothing => Vec::new(),
        };
        let pair = |candidate: Candidate| Pair { display: candidate.shown, replacement: candidate.inserted };
        Ok((current_word.start, found.into_iter().map(pair).collect()))
    }
}

impl Hinter for Helper {
    type Hint = GreyHint;

    fn hint(&self, line: &str, pos: usize, _: &Context<'_>) -> Option<GreyHint> {
        let hint = if pos < line.len() { None } else { hint(&self.usages, line) };

        // Readline asks for the hint before it erases anything, so this is the last moment to keep it from that.
        let shown_hint = hint.as_ref().map_or("", Hint::display);
        let columns = screen_columns().unwrap_or(80);
        if let Some(left_readline) = self.live_prompt.on_line(line, pos, shown_hint, columns) {
            resume_unwind(Box::new(left_readline));
        }
        hint
    }
}

impl Highlighter for Helper {
    /// Called whenever readline draws the line.
    fn highlight<'l>(&self, line: &'l str, pos: usize) -> Cow<'l, str> {
        if let Some(left_readline) = self.live_prompt.on_draw(line, pos) {
            resume_unwind(Box::new(left_readline));
        }
        Cow::Borrowed(line)
    }

    /// Called when a key has edited the line or moved the cursor. Returns whether the whole line is to be drawn anew.
    fn highlight_char(&self, _: &str, _: usize, _: CmdKind) -> bool {
        self.live_prompt.on_key();
        self.live_prompt.needs_redrawing()
    }

    fn highlight_hint<'h>(&self, hint: &'h str) -> Cow<'h, str> {
        Cow::Owned(self.paint.dim(hint))
    }

    fn highlight_candidate<'c>(&self, candidate: &'c str, _: CompletionType) -> Cow<'c, str> {
        self.live_prompt.on_list();
        Cow::Borrowed(candidate)
    }

    fn highlight_prompt<'b, 's: 'b, 'p: 'b>(&'s self, prompt: &'p str, is_own_prompt: bool) -> Cow<'b, str> {
        // Readline has not yet sent what erases the old line. It gets empty rows to erase, in place of the end of Tab's list.
        let empty_rows = "\n".repeat(self.live_prompt.take_endangered_rows());
        if !empty_rows.is_empty() {
            let mut out = io::stdout();
            let _ = out.write_all(empty_rows.as_bytes()).and_then(|()| out.flush());
        }

        self.live_prompt.on_prompt(is_own_prompt);
        Cow::Owned(self.paint.bold(prompt))
    }
}
