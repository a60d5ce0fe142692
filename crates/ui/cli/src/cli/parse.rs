//! Parses typed words into commands: [`parse_shell`] those of the shell's command line, [`parse_line`] those of a line at
//! calotype's own prompt or in a script. clap builds both parsers from the types in `cli.rs`. The help, the manual pages and
//! tab completion read the same parsers.

use std::sync::LazyLock;

use clap::{CommandFactory, FromArgMatches};
use parking_lot::Mutex;

use super::aliases::{self, with_aliases};
use crate::cli::names::{self, Spelling};
use crate::cli::{Cli, ParsedLine, PromptLine};
use commands_core::arguments::dashed_words;

/// Parses the arguments of the process, the program's name first.
pub fn parse_shell<I, T>(words: I) -> Result<(Cli, ParsedLine), clap::Error>
where
    I: IntoIterator<Item = T>,
    T: Into<std::ffi::OsString> + Clone,
{
    let mut words: Vec<std::ffi::OsString> = words.into_iter().map(Into::into).collect();
    let mut arguments = words.split_off(words.len().min(1));
    let typed_words = arguments.clone();
    commands_core::arguments::magick_options::refuse(&arguments, || parser_for(Spelling::Shell))?;
    dashed_words::protect(&mut arguments, Cli::command);
    commands_core::arguments::recipe_words::spell_out(&mut arguments, || parser_for(Spelling::Shell));
    words.append(&mut arguments);

    // Only errors need the whole parser, which takes longer to build than most commands to run.
    let matches = match with_aliases(with_spellings(Cli::command())).try_get_matches_from(&words) {
        Err(error) if !crate::cli::usage::is_answer(&error) => {
            with_aliases(parser_for(Spelling::Shell).clone()).try_get_matches_from(&words)
        }
        result => result,
    }?;

    let line = ParsedLine { is_from_shell: true, ..ParsedLine::new(&matches, &typed_words) };
    Ok((Cli::from_arg_matches(&matches)?, line))
}

/// Parses the words of a line, the command's name (without its slash) first.
pub fn parse_line<I, T>(words: I) -> Result<(PromptLine, ParsedLine), clap::Error>
where
    I: IntoIterator<Item = T>,
    T: Into<std::ffi::OsString> + Clone,
{
    let mut words: Vec<std::ffi::OsString> = words.into_iter().map(Into::into).collect();

    // Making a parser for each line of a script would take longer than the line's command.
    static PARSER: LazyLock<Mutex<clap::Command>> =
        LazyLock::new(|| Mutex::new(with_aliases(prompt_parser())));
    let typed_words = words.clone();
    commands_core::arguments::magick_options::refuse(&words, || parser_for(Spelling::Slash))?;
    commands_core::arguments::recipe_words::spell_out(&mut words, || parser_for(Spelling::Slash));
    dashed_words::protect(&mut words, PromptLine::command);
    let mut parser = PARSER.lock();
    let matches = parser.try_get_matches_from_mut(words)?;

    Ok((PromptLine::from_arg_matches(&matches)?, ParsedLine::new(&matches, &typed_words)))
}

/// The parser of the shell's command line.
pub fn shell_parser() -> clap::Command {
    parser_for(Spelling::Shell).clone()
}

/// The parser of the shell or of the prompt. Each is built only once, as a script may have thousands of lines.
pub(crate) fn parser_for(spelling: Spelling) -> &'static clap::Command {
    static SHELL_PARSER: LazyLock<clap::Command> =
        LazyLock::new(|| with_spellings_and_headings(Cli::command()));
    static PROMPT_PARSER: LazyLock<clap::Command> =
        LazyLock::new(|| with_spellings_and_headings(PromptLine::command()));

    match spelling {
        Spelling::Shell => &SHELL_PARSER,
        Spelling::Slash => &PROMPT_PARSER,
    }
}

/// The parser of a line at the prompt or in a script.
pub fn prompt_parser() -> clap::Command {
    parser_for(Spelling::Slash).clone()
}

/// The prompt's commands, in the order of the help.
pub fn prompt_commands() -> impl Iterator<Item = &'static clap::Command> {
    parser_for(Spelling::Slash).get_subcommands()
}

/// The parser of one of the prompt's commands, by either spelling of its name or by its alias.
pub fn prompt_command(name: &str) -> Option<&'static clap::Command> {
    parser_for(Spelling::Slash).find_subcommand(names::to_kebab_case(aliases::resolve(name)))
}

/// Gives each command its second spelling (`addImage` beside `add-image`).
fn with_spellings(command: clap::Command) -> clap::Command {
    command.mut_subcommands(|sub| {
        let prompt_name = names::to_camel_case(sub.get_name());
        if prompt_name == sub.get_name() { sub } else { sub.alias(prompt_name) }
    })
}

/// Also puts the flags that all commands take under a heading of their own.
fn with_spellings_and_headings(command: clap::Command) -> clap::Command {
    let mut command = with_spellings(command);
    command.build();
    with_plain_help_flag(command).mut_subcommands(|sub| {
        sub.mut_args(|arg| if arg.is_global_set() { arg.help_heading("Flags of every command") } else { arg })
    })
}

/// clap describes `-h` as a shorter form of `--help`. Here both print the same page (`ui/help`).
fn with_plain_help_flag(command: clap::Command) -> clap::Command {
    let command = command.mut_args(|arg| {
        if arg.get_id() == "help" {
            arg.help("Explain the command, with examples").long_help(None)
        } else {
            arg
        }
    });
    command.mut_subcommands(with_plain_help_flag)
}
