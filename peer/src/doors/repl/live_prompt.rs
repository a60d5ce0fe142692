//! Changes the text of the prompt while a line is being typed, for example from `alice (1 peer) >` to `alice (2 peers) >`.
//!
//! Readline cannot change a prompt that waits for a line (kkawakam/rustyline issue 417, pull request 772). So it is left and
//! started again:
//! 1. The prompt's loop calls [`LivePrompt::set_prompt`] with the new text, and prints [`REDRAW`].
//! 2. After each print readline draws its line again, and calls our helper for that (`helper.rs`), which calls
//!    [`LivePrompt::on_draw`].
//! 3. That sees that the prompt is out of date. The helper leaves readline by unwinding, with the text typed so far.
//! 4. The reader (`reader.rs`) catches this, calls [`LivePrompt::take_prompt`], and starts readline again in the same place.
//!
//! [`LivePrompt`] is the state that the loop and readline's thread share for this. Only a drawing that no key has caused is left.
//! Readline is left in the same way at the end of a paste (`paste_end.rs`), and when the window grows (`widening.rs`).

use std::time::{Duration, Instant};

use parking_lot::Mutex;

use super::widening::{self, Wrapping};

/// Printed above the line to have it drawn again. A print must end with a newline, so this moves the cursor up first: nothing
/// changes on the screen.
pub(crate) const REDRAW: &str = "\x1b[A\n";

/// The line typed so far, before and after the cursor.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct TypedText {
    pub left: String,
    pub right: String,
}

impl TypedText {
    /// `None` if the cursor is within a character.
    pub(crate) fn split(line: &str, cursor: usize) -> Option<Self> {
        let (left, right) = line.split_at_checked(cursor)?;
        Some(TypedText { left: left.to_owned(), right: right.to_owned() })
    }
}

/// Why readline was left in the middle of a line, and the line.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum LeftReadline {
    /// The prompt has changed.
    PromptChanged(TypedText),
    /// Ctrl-Z was pressed.
    Suspended(TypedText),
    /// The keys of a paste have stopped coming.
    Paused(TypedText),
    /// The window has grown while the line took several rows. `eraser` takes it off the screen.
    Widened { typed_text: TypedText, eraser: String },
}

/// The prompt that should be shown and the one that is, and what readline is doing.
#[derive(Debug, Default)]
pub(crate) struct LivePrompt(Mutex<PromptState>);

#[derive(Debug, Default)]
struct PromptState {
    /// The prompt that should be shown.
    wanted: String,
    /// The prompt that is shown.
    shown: String,
    /// What is typed. Readline does not tell that when Ctrl-C or an error ends a line.
    line: String,
    wrapping: Wrapping,
    /// While the rest of a paste is read: the pause in the keys that ends it.
    awaited_pause: Option<Duration>,
    last_key_at: Option<Instant>,
    /// Whether a key was pressed since the line was last drawn, and so causes the next drawing.
    key_pressed: bool,
    /// Whether the line stands after our prompt, and not after that of a search in the history.
    is_own_prompt: bool,
    /// Whether readline has printed Tab's list since the line was last drawn.
    has_listed: bool,
}

impl LivePrompt {
    /// Sets the prompt that should be shown. Returns whether it differs from the one on the screen.
    pub(crate) fn set_prompt(&self, prompt: String) -> bool {
        let mut state = self.0.lock();
        state.wanted = prompt;
        state.wanted != state.shown
    }

    /// Returns the prompt that should be shown, and notes that it is shown from now on.
    pub(crate) fn take_prompt(&self) -> String {
        let mut state = self.0.lock();
        // The later lines of a paste have no prompt.
        state.shown = if state.awaited_pause.is_some() { String::new() } else { state.wanted.clone() };
        state.line.clear();
        state.wrapping = Wrapping::default();
        // The first drawing of a line is not to be interrupted.
        state.key_pressed = true;
        state.is_own_prompt = true;
        state.shown.clone()
    }

    /// To be called when a key was pressed.
    pub(crate) fn on_key(&self) {
        let mut state = self.0.lock();
        state.key_pressed = true;
        state.last_key_at = Some(Instant::now());
    }

    /// Whether the key that was just pressed should have the whole line drawn anew.
    pub(crate) fn needs_redrawing(&self) -> bool {
        self.0.lock().wrapping.needs_redrawing()
    }

    /// Has readline left after such a pause in the keys. `None` ends that.
    pub(crate) fn await_pause(&self, pause: Option<Duration>) {
        self.0.lock().awaited_pause = pause;
    }

    pub(crate) fn awaits_pause(&self) -> bool {
        self.0.lock().awaited_pause.is_some()
    }

    /// To be called before readline shows a line with its hint, in a window of so many columns. Says if readline is to be left.
    pub(crate) fn on_line(
        &self,
        line: &str,
        cursor: usize,
        hint: &str,
        columns: usize,
    ) -> Option<LeftReadline> {
        let mut state = self.0.lock();
        line.clone_into(&mut state.line);

        let whole_text = format!("{}{line}{hint}", state.shown);
        if !state.wrapping.has_widened(&whole_text, columns) || !state.is_own_prompt {
            return None;
        }
        let typed_text = TypedText::split(line, cursor)?;
        let eraser = widening::eraser(&format!("{}{}", state.shown, typed_text.left), columns);
        Some(LeftReadline::Widened { typed_text, eraser })
    }

    /// To be called when readline prints an entry of Tab's list.
    pub(crate) fn on_list(&self) {
        self.0.lock().has_listed = true;
    }

    /// How many rows of Tab's list the next drawing would erase, because readline takes them for the rows of a wrapped line.
    pub(crate) fn take_endangered_rows(&self) -> usize {
        let mut state = self.0.lock();
        if std::mem::take(&mut state.has_listed) { state.wrapping.further_rows } else { 0 }
    }

    /// To be called when readline draws a prompt: ours, or that of a search in the history.
    pub(crate) fn on_prompt(&self, is_own_prompt: bool) {
        self.0.lock().is_own_prompt = is_own_prompt;
    }

    /// Called when readline draws the line. Says if readline is to be left: if no key caused this, and the prompt is out of date
    /// or a paste has ended.
    pub(crate) fn on_draw(&self, line: &str, cursor: usize) -> Option<LeftReadline> {
        let mut state = self.0.lock();
        let is_by_key = std::mem::take(&mut state.key_pressed);
        if is_by_key || !state.is_own_prompt {
            return None;
        }

        let typed_text = TypedText::split(line, cursor)?;
        match state.awaited_pause {
            Some(pause) => {
                let has_paused = state.last_key_at.is_none_or(|at| at.elapsed() >= pause);
                has_paused.then_some(LeftReadline::Paused(typed_text))
            }
            None => (state.wanted != state.shown).then_some(LeftReadline::PromptChanged(typed_text)),
        }
    }

    /// The line as readline has shown it last.
    pub(crate) fn line(&self) -> String {
        self.0.lock().line.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_drawing_without_a_key_behind_an_old_prompt_is_left() {
        let live_prompt = LivePrompt::default();
        assert!(live_prompt.set_prompt("a > ".into()));
        assert_eq!(live_prompt.take_prompt(), "a > ");
        assert_eq!(live_prompt.on_draw("", 0), None); // the first
        assert_eq!(live_prompt.on_draw("/li", 2), None); // nothing new
        assert!(live_prompt.set_prompt("a (1 peer) > ".into()));
        live_prompt.on_key();
        assert_eq!(live_prompt.on_draw("/lis", 4), None);
        live_prompt.on_prompt(false);
        assert_eq!(live_prompt.on_draw("(search)", 0), None);
        live_prompt.on_prompt(true);
        let Some(LeftReadline::PromptChanged(begun)) = live_prompt.on_draw("/lés", 2) else {
            panic!("readline is not left");
        };
        assert_eq!((begun.left.as_str(), begun.right.as_str()), ("/l", "és"));
        assert_eq!(live_prompt.on_draw("é", 1), None); // within a character: none of readline's cursors
        assert!(live_prompt.set_prompt("a (2 peers) > ".into()));
        assert_eq!(live_prompt.take_prompt(), "a (2 peers) > ");
        assert!(!live_prompt.set_prompt("a (2 peers) > ".into()));
    }
}
