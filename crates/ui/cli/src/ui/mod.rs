//! Prints replies, failures, news and progress, as text for people or as JSON for scripts. Nothing else in the program
//! prints. Data goes to stdout, everything else to stderr.

use std::borrow::Cow;
use std::io::{self, Write};
use std::path::PathBuf;

use messages::marks::without_marks;
use platform::surroundings::{stderr, stdout};

use crate::api::{Failure, Images, Notice, Reply};
use crate::cli::names::Spelling;
use commands_core::command::PartlyDone as _;
use commands_core::control::WrittenReply;
use commands_core::printing::terminal_size::is_for_person;

pub mod failure;
mod folding;
pub mod help;
pub mod json;
mod lanes;
pub mod message_line;
mod news_summary;
pub mod notice;
pub mod offers;
pub mod picture;
mod progress;
mod screen;
mod tips;

pub use commands_core::printing::page::{Page, page_with_next, render_reply};
pub use commands_core::printing::terminal_size::imitate_terminal;
pub use progress::{Meter, progress_eraser};
pub use screen::{Screen, lines_per_page, screen_columns};
pub use terminal::{Paint, bytes, clean, fold, human, quote_if_needed, shorten, write_last_message};

/// How this process prints.
#[derive(Debug, Clone)]
pub struct Ui {
    /// Whether to print JSON, for scripts.
    pub json: bool,
    /// How messages spell the names of commands.
    pub spelling: Spelling,
    /// Colours for stdout.
    pub out: Paint,
    /// Colours for stderr.
    pub err: Paint,
    /// Whether a person sees stderr. Only then are progress and next steps shown.
    pub has_person: bool,
    /// Whether replies come with their details (`-v`).
    pub is_verbose: bool,
    /// Whether `--yes` was given.
    pub says_yes: bool,
    /// Whether `--no-input` was given.
    pub no_input: bool,
    /// The album and the home that offered commands have to name.
    pub scope: offers::LineScope,
    /// The home, which remembers the tips that were shown.
    pub home: Option<PathBuf>,
}

impl Ui {
    /// Output to this process's stdout and stderr.
    pub fn new(json: bool, spelling: Spelling, color: terminal::Color) -> Self {
        let var = platform::surroundings::variable;
        Ui {
            json,
            spelling,
            out: Paint::choose(color, stdout().is_terminal(), &var),
            err: Paint::choose(color, stderr().is_terminal(), &var),
            has_person: stderr().is_terminal(),
            is_verbose: false,
            says_yes: false,
            no_input: false,
            scope: offers::LineScope::default(),
            home: None,
        }
    }

    /// Prints a reply of the node.
    pub fn print_reply(&self, reply: &Reply) -> io::Result<()> {
        self.scope.follow_renaming(reply);

        if self.json {
            self.print_message(&reply.as_show().warning().unwrap_or_default());
            return write_out(&reply.json());
        }

        let mut page = self.render(reply);
        if reply.as_show().names_commands() {
            page.out = self.spell_offers(&page.out);
        }
        if self.is_verbose {
            page.notes.extend(reply.as_show().details());
        }

        write_folded(&page.out)?;
        self.print_message(&page.notes);
        if let Some(next) = &page.next {
            self.print_next_step(next, reply);
        }
        Ok(())
    }

    /// Prints a reply of the node as JSON.
    pub fn print_written_reply(&self, reply: WrittenReply) -> io::Result<()> {
        write_out(&reply.0)
    }

    /// Shows a failure, and the part of the work that was done.
    pub fn print_failure(&self, failure: &Failure) -> io::Result<()> {
        let failure = &Failure { hint: self.spell_offers(&failure.hint), ..failure.clone() };

        if self.json {
            return write_out(&json::failure(failure, self.spelling));
        }
        if let Some(reply) = failure.any_reply() {
            let page = self.render(reply);
            write_folded(&page.out)?;
            self.print_message(&page.notes);
        }
        self.print_message(&failure::text(failure, self.spelling, self.err));
        Ok(())
    }

    /// Shows one piece of news on stdout, at once.
    pub fn print_notice(&self, notice: &Notice) -> io::Result<()> {
        if self.json {
            return write_out(&json::notice(notice));
        }
        let time = terminal::time::time_of_day(&notice.at);
        let scope = offers::Scope { album: notice.album.as_deref().map(Into::into), ..self.offered_scope() };
        let text = news_summary::line_in(notice, &scope, self.spelling);
        write_folded(&format!("{}  {text}\n", self.out.dim(&clean(&time))))
    }

    /// Shows a message between peers on stdout, at once. As text, most kinds need `-v`.
    pub fn print_message_line(&self, message: &messages::MessageLine) -> io::Result<()> {
        if self.json {
            return write_out(&json::to_line(message));
        }
        if !self.is_verbose && !message_line::is_always_shown(message) {
            return Ok(());
        }

        let time = terminal::time::time_of_day(&message.at);
        let text = match screen_columns() {
            Some(columns) => message_line::text_within(message, columns.saturating_sub("12:00:00  ".len())),
            None => message_line::text(message),
        };
        write_folded(&format!("{}  {text}\n", self.out.dim(&clean(&time))))
    }

    /// Prints a text that is itself the answer, such as the help or the version.
    pub fn print_text(&self, text: &str) -> io::Result<()> {
        let text = without_marks(text);

        // The help has laid out its commands itself.
        match fold::terminal_width(stdout()) {
            Some(columns) => write_out(&fold::fold(&text, columns)),
            None => write_out(&text),
        }
    }

    /// Prints a drawing that was made for this terminal.
    pub fn print_drawing(&self, text: &str) -> io::Result<()> {
        terminal_images::write_drawing(&mut stdout().lock(), text)
    }

    /// Prints whole lines to stderr, and spells the commands that they offer. Errors are ignored.
    pub fn print_message(&self, lines: &str) {
        if !lines.is_empty() {
            let lines = self.spell_offers(lines);
            let mut err = stderr().lock();
            let lines = fold_for_terminal(&lines, &stderr());
            let _ = err.write_all(lines.as_bytes()).and_then(|()| err.flush());
        }
    }

    /// Prints a line to stderr, only if a person reads it.
    pub fn print_remark(&self, line: &str) {
        if self.has_person && !self.json {
            self.print_message(&format!("{}\n", self.err.dim(line)));
        }
    }

    /// Writes the marked commands of a message as they have to be typed here.
    pub fn spell_offers(&self, text: &str) -> String {
        self.offered_scope().spell(text, self.spelling)
    }

    fn render(&self, reply: &Reply) -> Page {
        let columns = screen_columns();

        // A pipe gets everything, since scripts read it.
        if self.is_verbose || !is_for_person() {
            return render_reply(reply, self.out, columns);
        }

        // A tie matters where a command acts on the selection. In a list, the person sees the equal rows.
        let mut reply = reply.clone();
        if reply.get::<Images>().is_some() {
            reply.warnings.tie = None;
        }

        let brief = || reply.as_show().brief_page(self.out);
        let Some(mut page) = terminal::table::with_screen_width(columns, brief) else {
            return render_reply(&reply, self.out, columns);
        };
        page.notes += &reply.warnings.notes();
        page
    }

    fn offered_scope(&self) -> offers::Scope {
        let scope = self.scope.get();

        // A prompt stays in its home, and a program that calls this one passes the home each time.
        let needs_home = self.spelling == Spelling::Shell && self.has_person && !self.json;
        offers::Scope { home: scope.home.filter(|_| needs_home), album: scope.album }
    }

    fn print_next_step(&self, next: &str, reply: &Reply) {
        // A tip that nobody sees must not count as shown.
        if !self.has_person {
            return;
        }

        let shown = if self.is_verbose {
            Some(next.to_owned())
        } else {
            tips::shorten(next, reply.as_show().changed_photo_count(), self.home.as_deref())
        };
        if let Some(next) = shown {
            self.print_remark(&format!("Next: {next}"));
        }
    }
}

/// Breaks the lines of a text at the width of the terminal that a stream leads to, if it leads to one.
pub fn fold_for_terminal<'a>(text: &'a str, stream: &impl platform::tty::Stream) -> Cow<'a, str> {
    match fold::terminal_width(stream) {
        Some(columns) => Cow::Owned(folding::fold_around_commands(text, columns)),
        None => Cow::Borrowed(text),
    }
}

fn write_folded(text: &str) -> io::Result<()> {
    write_out(&fold_for_terminal(&without_marks(text), &stdout()))
}

fn write_out(text: &str) -> io::Result<()> {
    let mut out = stdout().lock();
    out.write_all(text.as_bytes())?;
    out.flush()
}

#[cfg(test)]
mod goldens;
#[cfg(test)]
mod hostile;
#[cfg(test)]
mod samples;
