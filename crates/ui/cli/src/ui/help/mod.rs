//! The help, for the shell and for the prompt: `help`, `/help` and `--help`.
//!
//! | typed | page | file |
//! |---|---|---|
//! | `help` | the everyday commands, and the groups | `overview.rs` |
//! | `help GROUP`, `help all` | a line for each command | `groups.rs` |
//! | `help COMMAND`, `COMMAND --help` | its examples, what it does, its arguments | `command.rs` |
//! | the same on a terminal, without `-v` | as much of that as fits on one screen | `command.rs` |
//! | `help flags`, `help selecting` | the flags that many commands share | `command.rs` |
//!
//! The texts are the doc comments of the commands' arguments, which clap collects. The pages are laid out here, since clap knows
//! only the shell's spelling, puts examples last, and would repeat some thirty shared flags in the help of each command.

mod command;
mod groups;
mod layout;
mod overview;

pub use overview::everyday_commands;

use self::layout::Layout;
use super::{Paint, Ui};
use crate::api::Result;
use crate::cli::aliases;
use crate::cli::names::{self, Spelling};
use crate::cli::parse::parser_for;
use crate::cli::plain_words::plain_words;
use commands_core::printing::terminal_size::is_for_person;

/// Width of the smallest usual terminal, in columns. Help for a pipe has it too.
const USUAL_COLUMNS: usize = 80;
/// Longer lines are hard to read.
const COLUMNS_MAX: usize = 100;

const ALL_TOPIC: &str = "all";
const FLAGS_TOPIC: &str = "flags";
const SELECTING_TOPIC: &str = "selecting";

/// Writes the pages of the help for the shell or for the prompt.
pub struct HelpPages {
    parser: &'static clap::Command,
    layout: Layout,
    /// Whether the page of a command has to fit on one screen.
    is_brief: bool,
}

impl HelpPages {
    pub fn new(spelling: Spelling, paint: Paint, columns: usize) -> Self {
        Self { parser: parser_for(spelling), layout: Layout { spelling, paint, columns }, is_brief: false }
    }

    /// The pages as a person gets them without `-v`.
    pub fn brief(self) -> Self {
        Self { is_brief: true, ..self }
    }

    /// The pages as they fit this output.
    pub fn for_ui(ui: &Ui) -> Self {
        if ui.json {
            return Self::new(ui.spelling, Paint::Plain, USUAL_COLUMNS);
        }
        let columns = super::screen_columns().unwrap_or(USUAL_COLUMNS).min(COLUMNS_MAX);
        let pages = Self::new(ui.spelling, ui.out, columns);

        // A pipe gets everything, since scripts and pagers read it.
        if is_for_person() && !ui.is_verbose { pages.brief() } else { pages }
    }

    /// The page for the words after `help`.
    /// Errors: `usage` if they name no command, group or topic.
    pub fn topic(&self, words: &[impl AsRef<str>]) -> Result<String> {
        let Some(first) = words.first() else { return Ok(self.overview()) };
        let first = first.as_ref().trim_start_matches('/');

        // A group goes before a command, since the group `album` is also called `albums`, as an alias is.
        let page = match first.to_lowercase().as_str() {
            ALL_TOPIC => Some(self.all_groups()),
            FLAGS_TOPIC => Some(self.shared_flags()),
            SELECTING_TOPIC => Some(self.selecting_flags()),
            name => {
                let in_plural = || self.command(&[format!("{name}s")]);
                self.group(name).or_else(|| self.command(words)).or_else(in_plural)
            }
        };
        page.ok_or_else(|| crate::cli::usage::unknown_command(first, self.layout.spelling))
    }

    /// The page for a line with `--help` in it. `words` are those after the program's name.
    pub fn for_line(&self, words: &[String]) -> String {
        // The parser has stopped at `--help`, so nobody has read the line's `-v`.
        let is_verbose = words.iter().any(|word| word == "-v" || word == "--verbose");
        let pages = Self { is_brief: self.is_brief && !is_verbose, ..*self };

        pages.command(&plain_words(words, self.parser)).unwrap_or_else(|| self.overview())
    }

    /// The page of the command that the words begin with, such as `stage` or `stage open`.
    fn command(&self, words: &[impl AsRef<str>]) -> Option<String> {
        let typed = words.first()?.as_ref().trim_start_matches('/');
        let name = names::to_kebab_case(names::in_known_case(typed, self.layout.spelling));
        let outer = self.parser.find_subcommand(aliases::resolve(&name))?;
        let inner = words.get(1).and_then(|word| outer.find_subcommand(word.as_ref()));

        Some(self.command_page(outer, inner))
    }
}

/// What `help` prints for these words: the page, or with `--json` an object that has it.
pub fn answer(words: &[String], ui: &Ui) -> Result<String> {
    let page = HelpPages::for_ui(ui).topic(words)?;
    Ok(if ui.json { super::json::help(&page) } else { page })
}

/// The words that `help` takes besides the names of commands, for Tab at the prompt.
pub fn topics() -> impl Iterator<Item = &'static str> {
    let groups = groups::groups_of(parser_for(Spelling::Slash)).into_iter().map(|(group, _)| group.name);
    groups.chain([ALL_TOPIC, FLAGS_TOPIC, SELECTING_TOPIC])
}

/// What `/help` shows on a terminal of the usual width.
pub fn overview(paint: Paint) -> String {
    HelpPages::new(Spelling::Slash, paint, USUAL_COLUMNS).overview()
}

/// The first line of a command's help.
fn summary_of(command: &clap::Command) -> String {
    command.get_about().map(ToString::to_string).unwrap_or_default()
}
