//! The state of the browser, and what changes it besides keys: pages from the node, the ends of commands, and news.

mod keys;
mod removals;
mod select_all;
mod selection_check;
#[cfg(test)]
mod tests;
mod zoom;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use terminal_images::input::Input;
use terminal_images::{Cells, Coarseness, Display};

use self::select_all::PendingSelection;
use self::selection_check::SelectionCheck;
use crate::actions::{Action, ActionQueue, Outcome, Target};
use crate::close_up::CloseUp;
use crate::layout::{self, Area, Grid};
use crate::list::{List, Page, PageRequest, Scope};

/// How many lines of news and chat are kept.
const NEWS_LINES_MAX: usize = 100;
/// The longest of these lines, in characters.
const NEWS_CHARS_MAX: usize = 2000;
/// For how many seconds the last news stays below the photos.
const NEWS_SECONDS: u32 = 15;
/// How many photos are asked for on each side of a page's middle when the whole list is read. The node gives no more.
const REACH: usize = 500;

/// What the caller has to do with the terminal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Control {
    /// Leave it, and end.
    Quit,
    /// Leave it until the shell continues this process.
    Suspend,
    /// Draw all of it anew.
    Redraw,
}

/// A line of `/info`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Detail {
    /// Such as `camera`; empty if the line continues the last one.
    pub label: String,
    /// What is known.
    pub text: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum View {
    Grid,
    Single,
    CloseUp,
}

/// What the keys go to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Mode {
    Photos,
    Help,
    /// Filters are tried; this is the position of the present one.
    Filters(usize),
    /// These words are being typed.
    Search(String),
    Chat(String),
    /// The person is asked whether to remove the selected photos.
    ConfirmRemoval,
}

/// The answer to the last key. It stays until the next one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Message {
    pub text: String,
    pub is_error: bool,
}

/// An album in the full terminal.
pub struct Browser {
    pub(crate) album: String,
    pub(crate) window: Cells,
    pub(crate) display: Display,
    pub(crate) view: View,
    pub(crate) mode: Mode,
    /// See [`Grid::new`].
    zoom: isize,
    pub(crate) close_up: CloseUp,

    pub(crate) list: List,
    /// Whether the command has chosen only some photos of the album.
    pub(crate) is_narrowed: bool,
    /// The lists to which Escape leads back from a search or a stack, and how they were shown.
    former_lists: Vec<(List, View)>,
    /// The number of the last request for a page, and whether that page is still awaited.
    page_serial: u64,
    awaits_page: bool,

    pub(crate) selection: BTreeSet<Target>,
    pub(crate) pending_selection: Option<PendingSelection>,
    selection_check: SelectionCheck,
    /// Whether the selection began with all photos, so that the person may not have seen each.
    has_selected_all: bool,
    /// By the hash of a photo, who has removed it.
    removers: BTreeMap<String, String>,

    pub(crate) actions: ActionQueue,
    /// Keys that wait until it is known which photo they mean.
    waiting_input: VecDeque<Input>,
    control: Option<Control>,
    /// Whether it ends once the commands are done.
    pub(crate) is_leaving: bool,

    pub(crate) shows_details: bool,
    /// The hash of a photo, and its details.
    pub(crate) details: Option<(String, Vec<Detail>)>,
    /// The hash of the photo whose details were asked for since the album last changed.
    details_asked_for: Option<String>,

    pub(crate) message: Option<Message>,
    /// The oldest first.
    pub(crate) news: VecDeque<String>,
    pub(crate) news_seconds_left: u32,

    /// Why the pictures are coarse, while the screen says what helps: until the next key.
    pub(crate) shown_coarseness: Option<Coarseness>,
    /// The same until the first single picture is opened, below which it is said once more.
    coarseness_to_repeat: Option<Coarseness>,
}

impl Browser {
    /// A browser that waits for its first page.
    pub fn new(window: Cells, display: Display) -> Self {
        Browser {
            album: String::new(),
            window,
            display,
            view: View::Grid,
            mode: Mode::Photos,
            zoom: 0,
            close_up: CloseUp::default(),
            list: List::new(Scope::All),
            is_narrowed: false,
            former_lists: Vec::new(),
            page_serial: 0,
            awaits_page: false,
            selection: BTreeSet::new(),
            pending_selection: None,
            selection_check: SelectionCheck::default(),
            has_selected_all: false,
            removers: BTreeMap::new(),
            actions: ActionQueue::default(),
            waiting_input: VecDeque::new(),
            control: None,
            is_leaving: false,
            shows_details: false,
            details: None,
            details_asked_for: None,
            message: None,
            news: VecDeque::new(),
            news_seconds_left: 0,
            shown_coarseness: None,
            coarseness_to_repeat: None,
        }
    }

    /// The album's name, as of the last page.
    pub fn album(&self) -> &str {
        &self.album
    }

    /// Whether it ends as soon as its commands are done.
    pub fn is_leaving(&self) -> bool {
        self.is_leaving
    }

    pub(crate) fn tries_filters(&self) -> bool {
        matches!(self.mode, Mode::Filters(_))
    }

    /// The terminal has another size, or draws in another way.
    pub fn resize(&mut self, window: Cells, display: Display) {
        self.window = window;
        self.display = display;
        self.scroll_to_cursor();
    }

    /// Says whether the command has chosen only some photos. An empty list then does not mean an empty album.
    pub fn set_narrowed(&mut self, is_narrowed: bool) {
        self.is_narrowed = is_narrowed;
    }

    /// Has the screen say how to see the photos sharp.
    pub fn explain_coarseness(&mut self, coarseness: Coarseness) {
        self.shown_coarseness = Some(coarseness);
        self.coarseness_to_repeat = Some(coarseness);
    }

    /// What the caller has to do with the terminal now.
    pub fn take_control(&mut self) -> Option<Control> {
        let has_finished = self.is_leaving && self.actions.is_empty();
        self.control.take().or(has_finished.then_some(Control::Quit))
    }

    /// The page to ask the node for, if one is needed. An earlier request that is still running can be dropped.
    pub fn take_page_request(&mut self) -> Option<PageRequest> {
        let grid = self.grid();
        let margin = grid.tile_count() + grid.columns;
        let needs_page = self.pending_selection.is_some()
            || self.selection_check.is_searching()
            || self.list.needs_page(margin);
        if self.awaits_page || self.actions.is_list_ahead() || !needs_page {
            return None;
        }

        self.page_serial += 1;
        self.awaits_page = true;
        let next_position = match &self.pending_selection {
            Some(pending) => pending.next_position,
            None if self.selection_check.is_searching() => self.selection_check.next_position,
            None => {
                self.selection_check.page_requested();
                return Some(self.list.request(self.page_serial, 2 * margin));
            }
        };
        let (serial, scope) = (self.page_serial, self.list.scope.clone());
        Some(PageRequest { serial, scope, around: None, position: next_position + REACH, reach: REACH })
    }

    /// Takes the answer to the request with this serial number.
    pub fn page_arrived(&mut self, serial: u64, page: Page) {
        if !self.is_awaited(serial) {
            return;
        }
        self.awaits_page = false;
        self.album.clone_from(&page.album);

        if let Some(pending) = self.pending_selection.take() {
            self.select_page(pending, &page);
        } else if self.selection_check.is_searching() {
            self.continue_selection_check(&page);
        } else {
            self.start_selection_check(&page);
            if self.list.take_page(page) {
                self.forget_past_removals();
            }
        }
        self.run_waiting_input();
    }

    /// The request with this serial number has failed. Returns whether the browser can go on, with the list before.
    pub fn page_failed(&mut self, serial: u64, why: &str) -> bool {
        if !self.is_awaited(serial) {
            return true;
        }
        self.pending_selection = None;
        self.selection_check = SelectionCheck::default();
        let can_go_on = self.return_to_former_list();
        // These keys were meant for the list that has failed.
        self.waiting_input.clear();
        self.complain(why);
        can_go_on
    }

    fn is_awaited(&self, serial: u64) -> bool {
        self.awaits_page && serial == self.page_serial
    }

    /// The next command to run. There is none until [`Browser::action_ended`] was called for the last one.
    pub fn take_action(&mut self) -> Option<Action> {
        loop {
            let action = self.actions.start_next()?;
            if action != Action::Undo || self.actions.can_undo() {
                return Some(action);
            }
            let why = "nothing more to undo here; /undo at the prompt goes further back";
            self.action_ended(Outcome::Failed(why.to_owned()));
        }
    }

    /// The running command has ended.
    pub fn action_ended(&mut self, outcome: Outcome) {
        if let Some(hash) = self.actions.finish(&outcome) {
            self.drop_awaited_page();
            self.list.go_to(hash);
        }
        self.album_changed();

        let message = match outcome {
            Outcome::Changed(text) | Outcome::Done(text) => Message { text, is_error: false },
            Outcome::Failed(text) => Message { text, is_error: true },
        };
        // The person must get to see a failure: it holds up the end, and a later success does not replace it.
        if message.is_error {
            self.is_leaving = false;
        }
        if message.is_error || !self.message.as_ref().is_some_and(|shown| shown.is_error) {
            self.message = Some(message).filter(|message| !message.text.is_empty());
        }
        self.run_waiting_input();
    }

    /// The photo whose details are to be asked for, if any are needed.
    pub fn take_details_request(&mut self) -> Option<Target> {
        let photo = self.list.current().filter(|_| self.shows_details)?;
        if self.details_asked_for.as_ref() == Some(&photo.hash) {
            return None;
        }
        self.details_asked_for = Some(photo.hash.clone());
        Some(photo.target())
    }

    /// Takes the details of the photo with this hash.
    pub fn details_arrived(&mut self, hash: String, details: Vec<Detail>) {
        self.details = Some((hash, details));
    }

    /// Somebody has changed the album, so what is shown has to be read again.
    pub fn album_changed(&mut self) {
        self.list.mark_stale();
        self.selection_check.album_changed();
        self.details_asked_for = None;
        self.close_up.forget_failure();
    }

    /// Shows a line of chat, or of what another member has done.
    pub fn show_news(&mut self, line: &str) {
        if self.news.len() == NEWS_LINES_MAX {
            self.news.pop_front();
        }
        self.news.push_back(line.chars().take(NEWS_CHARS_MAX).collect());
        self.news_seconds_left = NEWS_SECONDS;
    }

    /// A second has passed.
    pub fn tick(&mut self) {
        self.news_seconds_left = self.news_seconds_left.saturating_sub(1);
    }

    /// The areas for the photos and for the panel, which has no columns if none is open.
    pub(crate) fn areas(&self) -> (Area, Area) {
        let panel_columns = match self.mode {
            Mode::Filters(_) => 22,
            Mode::Chat(_) => 44,
            _ if self.shows_details => 44,
            _ => 0,
        };
        layout::split(self.window, panel_columns)
    }

    pub(crate) fn grid(&self) -> Grid {
        Grid::new(self.areas().0, &self.display, self.zoom)
    }

    fn scroll_to_cursor(&mut self) {
        let grid = self.grid();
        let cursor_row = self.list.cursor / grid.columns;
        let last_top_row = self.list.total().div_ceil(grid.columns).saturating_sub(grid.rows);

        let top_row = self.list.top_row.min(last_top_row);
        self.list.top_row = top_row.clamp((cursor_row + 1).saturating_sub(grid.rows), cursor_row);
    }

    /// A page that was asked for before a change would bring back the state before it.
    fn drop_awaited_page(&mut self) {
        self.awaits_page = false;
        self.list.mark_stale();
    }

    fn open_list(&mut self, scope: Scope) {
        self.drop_awaited_page();
        let former_list = std::mem::replace(&mut self.list, List::new(scope));
        self.former_lists.push((former_list, self.view));
        self.view = View::Grid;
        self.selection.clear();
    }

    /// Returns `false` if there is none.
    fn return_to_former_list(&mut self) -> bool {
        let Some((list, view)) = self.former_lists.pop() else { return false };
        self.list = list;
        self.view = view;
        self.selection.clear();
        self.drop_awaited_page();
        true
    }
}
