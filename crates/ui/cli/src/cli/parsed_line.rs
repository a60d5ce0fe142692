//! What is kept of a typed line beside its parsed command, so that `resolver` can look for another reading if it is refused.

use std::ffi::OsString;
use std::sync::Arc;

use clap::ArgMatches;

/// The default is a line without a command.
#[derive(Debug, Clone, Default)]
pub struct ParsedLine {
    /// The command's name as the shell spells it, whichever alias was typed; empty if the line has none.
    pub command: String,
    /// The words after the program's name or the slash.
    pub typed_words: Arc<[String]>,
    pub is_from_shell: bool,
}

impl ParsedLine {
    /// `matches` are those of the whole line, of which the command is a subcommand.
    pub(crate) fn new(matches: &ArgMatches, words: &[OsString]) -> Self {
        let command = matches.subcommand_name().unwrap_or_default().to_owned();
        let typed_words = words.iter().map(|word| word.to_string_lossy().into_owned()).collect();

        ParsedLine { command, typed_words, ..ParsedLine::default() }
    }
}
