//! A parsed command line, from which commands read the flags for which their released structs have no field.

use std::ffi::OsString;
use std::sync::Arc;

use clap::{ArgMatches, FromArgMatches};

/// The default is a line without a command, for requests that nobody has typed.
#[derive(Debug, Clone, Default)]
pub struct ParsedLine {
    /// The command's name as the shell spells it, whichever alias was typed.
    command: String,
    matches: ArgMatches,
    /// The words after the program's name or the slash, for `resolver`.
    typed_words: Arc<[String]>,
    is_from_shell: bool,
    /// Whether a person typed it at the prompt, and it is not a line of a script.
    is_interactive: bool,
}

// `Control` holds a line, and was released with these two traits. clap's matches lack them only because the types of their values
// are unknown, and nothing changes a line after it was parsed.
impl std::panic::UnwindSafe for ParsedLine {}
impl std::panic::RefUnwindSafe for ParsedLine {}

impl ParsedLine {
    /// `line` has the matches of the whole line, of which the command is a subcommand.
    pub(crate) fn new(line: &ArgMatches) -> Self {
        let Some((command, matches)) = line.subcommand() else { return ParsedLine::default() };
        ParsedLine { command: command.to_owned(), matches: matches.clone(), ..ParsedLine::default() }
    }

    pub(crate) fn typed_as(self, words: &[OsString], is_from_shell: bool) -> Self {
        let typed_words = words.iter().map(|word| word.to_string_lossy().into_owned()).collect();
        ParsedLine { typed_words, is_from_shell, ..self }
    }

    pub(crate) fn typed_interactively(self) -> Self {
        ParsedLine { is_interactive: true, ..self }
    }

    pub fn is_interactive(&self) -> bool {
        self.is_interactive
    }

    pub fn typed_words(&self) -> &[String] {
        &self.typed_words
    }

    pub fn is_from_shell(&self) -> bool {
        self.is_from_shell
    }

    /// The arguments of the line as a struct that derives `clap::Args`. `None` if another command was typed.
    ///
    /// The command is named because one command may send the requests of another, and a flag of the same name may mean
    /// something else there.
    pub(crate) fn read<T: FromArgMatches>(&self, command: &str) -> Option<T> {
        if self.command != command {
            return None;
        }
        T::from_arg_matches(&self.matches).ok()
    }

    /// The command's name as the shell spells it; empty if the line has none.
    pub(crate) fn command(&self) -> &str {
        &self.command
    }

    /// The name of the command's own subcommand, such as `stop` in `service stop`.
    pub(crate) fn subcommand(&self) -> Option<&str> {
        self.matches.subcommand_name()
    }

    /// Whether this command was typed with `--yes`.
    pub(crate) fn says_yes_to(&self, command: &str) -> bool {
        self.command == command && self.matches.get_flag("yes")
    }

    /// The word that was typed for an argument. `None` if it was left out, or the command has no such argument.
    pub(crate) fn word(&self, argument: &str) -> Option<&str> {
        let mut words = self.matches.try_get_raw(argument).ok()??;
        words.next()?.to_str()
    }
}
