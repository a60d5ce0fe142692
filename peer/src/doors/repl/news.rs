//! Prints news at the prompt, such as new images and chat, without tearing what else is on the terminal.
//!
//! A task (`news_feed.rs`) gets the news from the node, the running peer, and sends lines to a thread that prints them. How that
//! prints depends on who uses the terminal, which the prompt tells with [`NewsDisplay::use_terminal`]:
//!
//! | [`TerminalUse`] | a line of news |
//! |---|---|
//! | `Typing` | goes through readline's printer, which puts it above the line that is being typed |
//! | `Command` | is printed at once, between the lines of the command, unless that has asked a question |
//! | `Exclusive` | is kept until the terminal is free again |

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use tokio::task::JoinHandle;

use super::burst::Burst;
use super::live_prompt;
use super::news_feed::{NewsFeed, PendingNews};
use super::reader::Printer;
use crate::doors::password::is_question_open;
use cli::control::Control;
use cli::ui;
use cli::ui::Ui;

/// Who is using the terminal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TerminalUse {
    /// Readline: a line is being typed.
    Typing,
    /// A command that prints lines.
    Command,
    /// A question or a full screen. Nothing else may be printed.
    Exclusive,
}

/// What should appear above the input line.
pub(crate) enum Output {
    News(String),
    /// Lines that have their own colours.
    Drawing(String),
    /// Nothing: the input line should only be drawn again.
    Redraw,
}

/// What the prompt and the thread that prints share.
struct Terminal {
    state: Mutex<TerminalState>,
    /// Whether the line should be drawn again and this has not happened yet.
    redraw_requested: AtomicBool,
    ui: Ui,
}

struct TerminalState {
    current_use: TerminalUse,
    /// Lines to print once the terminal is free.
    postponed_lines: Vec<String>,
}

impl Terminal {
    fn print(&self, line: &str) {
        let _ = self.ui.print_text(&format!("{}{line}\n", ui::progress_eraser()));
    }
}

/// Prints the news of a node when the terminal is free for it.
pub(crate) struct NewsDisplay {
    terminal: Arc<Terminal>,
    pub feed: NewsFeed,
    /// Runs the feed.
    news_task: JoinHandle<()>,
}

impl NewsDisplay {
    /// Starts the task and the thread. `printer` is `None` on a terminal whose cursor cannot be moved.
    pub(crate) fn start(control: &Control, printer: Option<Printer>, ui: Ui) -> Self {
        let state = TerminalState { current_use: TerminalUse::Command, postponed_lines: Vec::new() };
        let terminal = Arc::new(Terminal {
            state: Mutex::new(state),
            redraw_requested: AtomicBool::new(false),
            ui: ui.clone(),
        });
        let (outputs, output_queue) = std::sync::mpsc::channel();
        let terminal_of_thread = terminal.clone();
        // Printing blocks while readline is busy, so it has its own thread and does not hold up the runtime.
        std::thread::spawn(move || print_outputs(&output_queue, &terminal_of_thread, printer));
        let feed = NewsFeed {
            outputs,
            own_user: Arc::default(),
            own_album: Arc::default(),
            news_arrived: Arc::default(),
            // A prompt begins by telling what the person has missed.
            pending: Arc::new(Mutex::new(PendingNews { burst: Burst::default(), is_held: true })),
            released: Arc::default(),
            ui,
        };
        let news_task = platform::tasks::spawn(feed.clone().run(control.clone()));
        NewsDisplay { terminal, feed, news_task }
    }

    /// Sets the user of this prompt. What they do themselves is no news for them.
    pub(crate) fn set_user(&self, user: Option<String>) {
        *self.feed.own_user.lock() = user;
    }

    /// Sets the name of this prompt's album. News of other albums names them in the commands that it offers.
    pub(crate) fn set_album(&self, name: Option<String>) {
        *self.feed.own_album.lock() = name;
    }

    /// Says who uses the terminal from now on. It must be called before they begin. Postponed lines are shown first.
    pub(crate) fn use_terminal(&self, new_use: TerminalUse) {
        let mut state = self.terminal.state.lock();
        state.current_use = new_use;
        if new_use != TerminalUse::Exclusive {
            state.postponed_lines.drain(..).for_each(|line| self.terminal.print(&line));
        }
    }

    /// Has readline draw its line again. That is when it notices a changed prompt.
    pub(crate) fn redraw(&self) {
        // Ask only once. The drawing may come late, as a search in the history delays it.
        if !self.terminal.redraw_requested.swap(true, Ordering::Relaxed) {
            let _ = self.feed.outputs.send(Output::Redraw);
        }
    }

    /// Shows a line.
    pub(crate) fn show_line(&self, line: &str) {
        let _ = self.feed.outputs.send(Output::News(line.to_owned()));
    }

    /// Waits until there is news.
    pub(crate) async fn wait_for_news(&self) {
        self.feed.news_arrived.notified().await;
    }

    /// Shows the news of another node from now on, because the old one has ended.
    pub(crate) fn follow(&mut self, control: &Control) {
        self.news_task.abort();
        self.news_task = platform::tasks::spawn(self.feed.clone().run(control.clone()));
    }

    pub(crate) fn stop(&self) {
        self.news_task.abort();
    }
}

/// Prints what should appear, or keeps it until the terminal is free.
fn print_outputs(
    output_queue: &std::sync::mpsc::Receiver<Output>,
    terminal: &Terminal,
    mut printer: Option<Printer>,
) {
    while let Ok(output) = output_queue.recv() {
        // `None`: nothing is printed, and the input line is only drawn again.
        let line = match output {
            Output::Redraw => {
                terminal.redraw_requested.store(false, Ordering::Relaxed);
                None
            }
            Output::News(line) => {
                Some(ui::fold_for_terminal(&terminal.ui.out.warn(&line), &io::stdout()).into_owned())
            }
            Output::Drawing(lines) => Some(lines),
        };
        let mut state = terminal.state.lock();
        match (state.current_use, &mut printer, line) {
            (TerminalUse::Typing, Some(printer), line) => {
                // Release the lock first, as printing blocks while readline is busy. If the line is finished just then, the news
                // appears at once, or above the next line.
                drop(state);
                let text = line.map_or_else(|| live_prompt::REDRAW.to_owned(), |line| line + "\n");
                let _ = printer.print(text);
            }
            (TerminalUse::Command, _, Some(line)) if is_question_open() => state.postponed_lines.push(line),
            (TerminalUse::Command, _, Some(line)) => terminal.print(&line),
            // If the terminal's cursor cannot be moved, printing would tear the line that is being typed. So wait too.
            (TerminalUse::Exclusive | TerminalUse::Typing, _, Some(line)) => state.postponed_lines.push(line),
            (_, _, None) => {}
        }
    }
}
