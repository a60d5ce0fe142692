//! What the keys do. `view/help.rs` lists them for people.

use terminal_images::input::{Input, Key};

use super::{Browser, Control, Message, Mode, View};
use crate::actions::{Action, Target};
use crate::filter_choices::filter_choices;
use crate::layout::is_too_small;
use crate::list::Scope;
use crate::photo::{Kind, Photo};

/// How many keys may wait for a page. Further ones are dropped.
const WAITING_INPUT_MAX: usize = 4096;
/// The longest text that can be typed, in bytes.
const TYPED_BYTES_MAX: usize = 2000;

impl Browser {
    /// Takes a key, or whatever else the terminal has sent.
    pub fn input(&mut self, input: Input) {
        match input {
            // These must work even while the node does not answer. A second Ctrl-C does not wait for commands.
            Input::Key(Key::Ctrl('c')) if self.is_leaving => self.control = Some(Control::Quit),
            Input::Key(Key::Ctrl('c')) => self.is_leaving = true,
            Input::Key(Key::Ctrl('z')) => self.control = Some(Control::Suspend),
            Input::Key(Key::Ctrl('l')) => self.control = Some(Control::Redraw),
            Input::Key(_) | Input::Pasted(_) if self.waiting_input.len() < WAITING_INPUT_MAX => {
                self.waiting_input.push_back(input);
                self.run_waiting_input();
            }
            _ => {}
        }
    }

    /// Keys may come faster than pages. They wait then, so that each acts on the photo that the person would have seen.
    pub(super) fn run_waiting_input(&mut self) {
        self.scroll_to_cursor();
        while self.knows_what_keys_mean() && !self.is_leaving {
            match self.waiting_input.pop_front() {
                Some(Input::Key(key)) => {
                    self.press(key);
                    self.selection_check.has_emptied_selection = false;
                }
                // Pasted text is only ever text. As keys, its letters would rate and remove.
                Some(Input::Pasted(character)) => self.edit_text(Key::Char(character)),
                _ => return,
            }
            self.scroll_to_cursor();
        }
    }

    fn knows_what_keys_mean(&self) -> bool {
        let is_question_outdated = self.mode == Mode::ConfirmRemoval && self.selection_check.is_outdated();

        self.list.is_settled()
            && !is_question_outdated
            && !self.selection_check.is_searching()
            && !self.actions.has_undo()
            && self.pending_selection.is_none()
            && !self.is_removal_unconfirmed()
    }

    fn press(&mut self, key: Key) {
        self.shown_coarseness = None;
        self.message = None;
        if is_too_small(self.window) {
            self.is_leaving = key == Key::Char('q');
            return;
        }

        match self.mode {
            Mode::Photos => self.press_on_photos(key),
            Mode::Help => self.mode = Mode::Photos,
            Mode::Filters(position) => self.press_on_filters(key, position),
            Mode::Search(_) | Mode::Chat(_) => self.press_while_typing(key),
            Mode::ConfirmRemoval => {
                self.mode = Mode::Photos;
                if matches!(key, Key::Char('y' | 'Y')) {
                    self.remove();
                }
            }
        }
    }

    fn press_on_photos(&mut self, key: Key) {
        match key {
            Key::Char('q') | Key::Ctrl('d') => self.is_leaving = !self.step_back(),
            Key::Escape => self.escape(),
            Key::Enter if self.view == View::Single => self.view = View::Grid,
            Key::Enter if self.list.current().is_some() => {
                self.view = View::Single;
                self.shown_coarseness = self.coarseness_to_repeat.take();
            }
            Key::Char('z') => self.toggle_close_up(),

            Key::Char(digit @ '0'..='5') => self.rate(digit as u8 - b'0'),
            Key::Char('x') | Key::Delete if self.acts_on_selection() && self.has_selected_all => {
                self.mode = Mode::ConfirmRemoval;
            }
            Key::Char('x') | Key::Delete => self.remove(),
            Key::Char('u') => self.actions.push(Action::Undo),
            Key::Char('r') => self.turn(1),
            Key::Char('R') => self.turn(3),
            Key::Char(' ') => self.toggle_selection(),
            Key::Char('a') | Key::Ctrl('a') => self.select_all(),
            Key::Char('o') => self.open_in_viewer(),
            Key::Char('f') => self.try_filters(),
            Key::Char('v') => self.open_stack(),

            Key::Char('/') => self.mode = Mode::Search(String::new()),
            Key::Char('c') => self.mode = Mode::Chat(String::new()),
            Key::Char('?') => self.mode = Mode::Help,
            Key::Char('i') => self.shows_details = !self.shows_details,
            Key::Char('+' | '=') => self.zoom_by(1),
            Key::Char('-') => self.zoom_by(-1),
            _ if self.shows_close_up() => self.move_in_close_up(key),
            _ => self.move_cursor(key),
        }
    }

    pub(super) fn move_cursor(&mut self, key: Key) {
        let grid = self.grid();
        let cursor = self.list.cursor;
        let row_step = if self.view == View::Grid { grid.columns } else { 1 };
        let is_in_last_row = cursor / row_step == self.list.total().saturating_sub(1) / row_step;

        let position = match key {
            Key::Left | Key::Char('h') | Key::Backspace => cursor.saturating_sub(1),
            Key::Right | Key::Char('l') => cursor + 1,
            Key::Up | Key::Char('k') => cursor.checked_sub(row_step).unwrap_or(cursor),
            Key::Down | Key::Char('j') if !is_in_last_row => cursor + row_step,
            Key::PageUp | Key::Ctrl('b') => {
                self.list.top_row = self.list.top_row.saturating_sub(grid.rows);
                cursor.saturating_sub(grid.tile_count())
            }
            Key::PageDown | Key::Ctrl('f') => {
                self.list.top_row += grid.rows;
                cursor + grid.tile_count()
            }
            Key::Home | Key::Char('g') => 0,
            Key::End | Key::Char('G') => usize::MAX,
            _ => cursor,
        };
        self.list.move_to(position);
    }

    /// From a close-up to its picture, from there to the grid, and from a search or a stack to the list before. Returns `false` if
    /// there is no way back.
    fn step_back(&mut self) -> bool {
        self.view = match self.view {
            View::CloseUp => View::Single,
            View::Single => View::Grid,
            View::Grid => return self.return_to_former_list(),
        };
        true
    }

    /// Escape never ends the browser: people press it once too often.
    fn escape(&mut self) {
        if self.view == View::Grid && !self.selection.is_empty() {
            self.selection.clear();
        } else if !self.step_back() {
            self.shows_details = false;
        }
    }

    fn zoom_by(&mut self, step: isize) {
        let former_rows = self.grid().rows;
        self.zoom += step;
        if self.grid().rows == former_rows {
            self.zoom -= step;
        }
    }

    /// The selected photos, or else the one under the cursor. A single picture hides the selection, so there keys mean that picture.
    fn targets(&mut self) -> Vec<Target> {
        if self.view == View::Grid && self.selection_check.has_emptied_selection {
            self.complain("the selected photos have left this list");
            return Vec::new();
        }
        if self.acts_on_selection() {
            return self.without_removed(self.selection.iter().cloned().collect());
        }
        self.current_target().into_iter().collect()
    }

    /// The photo under the cursor, unless it was removed.
    fn current_target(&mut self) -> Option<Target> {
        let target = self.list.current()?.target();
        self.without_removed(vec![target]).pop()
    }

    pub(crate) fn acts_on_selection(&self) -> bool {
        self.view == View::Grid && !self.selection.is_empty()
    }

    fn rate(&mut self, stars: u8) {
        let targets = self.targets();
        if targets.is_empty() {
            return;
        }
        self.list.rate(&targets, stars);
        self.drop_awaited_page();
        self.actions.push(Action::Rate(targets, stars));

        if self.acts_on_selection() {
            self.selection.clear();
        } else {
            self.list.move_to(self.list.cursor + 1);
        }
    }

    fn remove(&mut self) {
        let targets = self.targets();
        if targets.is_empty() {
            return;
        }

        if self.acts_on_selection() {
            self.selection.clear();
        }
        for target in &targets {
            self.selection.remove(target);
        }

        self.list.remove(&targets);
        for (list, _) in &mut self.former_lists {
            list.remove(&targets);
        }
        self.drop_awaited_page();
        self.actions.push(Action::Remove(targets));
    }

    fn turn(&mut self, quarters: u8) {
        let targets = self.targets();
        if !targets.is_empty() {
            self.actions.push(Action::Turn(targets, quarters));
        }
    }

    fn toggle_selection(&mut self) {
        let Some(target) = self.list.current().map(Photo::target) else { return };
        if self.selection.is_empty() {
            self.has_selected_all = false;
        }
        if !self.selection.remove(&target) {
            self.selection.insert(target);
        }
        self.list.move_to(self.list.cursor + 1);
    }

    fn open_in_viewer(&mut self) {
        if let Some(target) = self.current_target() {
            self.actions.push(Action::Open(target));
        }
    }

    fn open_stack(&mut self) {
        let Some(photo) = self.list.current() else { return };
        if matches!(self.list.scope, Scope::Stack(_)) {
            self.return_to_former_list();
        } else if photo.stacked_count == 0 && photo.recipe.is_none() {
            self.complain("this one has no versions; f makes one");
        } else {
            self.open_list(Scope::Stack(photo.target()));
        }
    }

    fn try_filters(&mut self) {
        if self.current_target().is_none() {
            return;
        }
        match self.list.current().map(|photo| photo.kind) {
            Some(Kind::Picture) => self.mode = Mode::Filters(0),
            Some(Kind::Film | Kind::NoFile) => self.complain("filters are for photos, and this is none"),
            None => {}
        }
    }

    fn press_on_filters(&mut self, key: Key, position: usize) {
        let choices = filter_choices();
        let last = choices.len() - 1;
        self.mode = match key {
            Key::Down | Key::Right | Key::Char('j' | 'l' | 'f' | ' ') => {
                Mode::Filters((position + 1) % choices.len())
            }
            Key::Up | Key::Left | Key::Char('k' | 'h') => {
                Mode::Filters(position.checked_sub(1).unwrap_or(last))
            }
            Key::PageDown => Mode::Filters((position + 10).min(last)),
            Key::PageUp => Mode::Filters(position.saturating_sub(10)),
            Key::Escape | Key::Char('q') => Mode::Photos,
            Key::Enter => {
                if let Some(photo) = self.list.current() {
                    // The filter was tried on the picture that is shown, which may be a version of the photo.
                    let target = Target { hash: photo.shown_hash.clone(), name: photo.name.clone() };
                    self.actions.push(Action::Filter(target, choices[position].recipe.clone()));
                }
                Mode::Photos
            }
            _ => return,
        };
    }

    fn press_while_typing(&mut self, key: Key) {
        if key != Key::Enter && key != Key::Escape {
            return self.edit_text(key);
        }

        match std::mem::replace(&mut self.mode, Mode::Photos) {
            _ if key == Key::Escape => {}
            Mode::Search(words) => self.search(words.trim()),
            Mode::Chat(text) => {
                // People go on typing, and as keys their next line would rate and remove.
                self.mode = Mode::Chat(String::new());
                if !text.trim().is_empty() {
                    self.actions.push(Action::Say(text));
                }
            }
            _ => {}
        }
    }

    fn edit_text(&mut self, key: Key) {
        let (Mode::Search(text) | Mode::Chat(text)) = &mut self.mode else { return };
        match key {
            Key::Char(character) if text.len() < TYPED_BYTES_MAX => text.push(character),
            Key::Backspace => _ = text.pop(),
            Key::Ctrl('u') => text.clear(),
            Key::Ctrl('w') => text.truncate(text.trim_end().rfind(' ').map_or(0, |space| space + 1)),
            _ => {}
        }
    }

    /// A search replaces the last one. One without words shows all photos again.
    fn search(&mut self, words: &str) {
        while self.return_to_former_list() {}
        if !words.is_empty() {
            self.open_list(Scope::Search(words.to_owned()));
        }
    }

    pub(super) fn complain(&mut self, why: &str) {
        self.message = Some(Message { text: why.to_owned(), is_error: true });
    }
}
