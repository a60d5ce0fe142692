//! Parses typed words into commands: [`parse_shell`] those of the shell's command line, [`parse_line`] those of a line at
//! calotype's own prompt or in a script. clap builds both parsers from the types in `cli.rs`. The help, the manual pages and
//! tab completion read the same parsers.

use std::sync::LazyLock;

use clap::{CommandFactory, FromArgMatches};
use filters::vocabulary::Lengths;
use parking_lot::Mutex;

use super::aliases::{self, with_aliases};
use crate::arguments::dashed_words;
use crate::arguments::flags::GlobalFlags;
use crate::cli::names::{self, Spelling};
use crate::cli::{Cli, PromptCommand, PromptLine, ShellCommand};
use crate::extension::ParsedLine;
use crate::people::set_role::{accepting_owner, refusing_owner};
use crate::registry::CommonCommand;

/// Parses the arguments of the process, the program's name first.
pub fn parse_shell<I, T>(words: I) -> Result<Cli, clap::Error>
where
    I: IntoIterator<Item = T>,
    T: Into<std::ffi::OsString> + Clone,
{
    parse_shell_with_flags(words).map(|(parsed, _)| parsed)
}

/// As [`parse_shell`], with the line from which the command reads its added flags.
pub fn parse_shell_with_flags<I, T>(words: I) -> Result<(Cli, ParsedLine), clap::Error>
where
    I: IntoIterator<Item = T>,
    T: Into<std::ffi::OsString> + Clone,
{
    let mut words: Vec<std::ffi::OsString> = words.into_iter().map(Into::into).collect();
    let mut arguments = words.split_off(words.len().min(1));
    let typed_words = arguments.clone();
    crate::arguments::recipe_words::refuse_dashed_filter(&arguments, || parser_for(Spelling::Shell))?;
    dashed_words::protect(&mut arguments, Cli::command);
    crate::arguments::recipe_words::spell_out(&mut arguments, Lengths::Fixed, || parser_for(Spelling::Shell));
    words.append(&mut arguments);

    // Only errors need the whole parser, which takes longer to build than most commands to run.
    let mut matches = match with_aliases(with_spellings(Cli::command())).try_get_matches_from(&words) {
        Err(error) if !crate::cli::usage::is_answer(&error) => {
            with_aliases(parser_for(Spelling::Shell).clone()).try_get_matches_from(&words)
        }
        result => result,
    }?;

    let is_from_shell = true;
    let line = ParsedLine::new(&matches).typed_as(&typed_words, is_from_shell);
    let parsed = match CommonCommand::from_form(&line)? {
        Some(command) => {
            // The words do not fit the struct of the command under whose name they were typed.
            matches.remove_subcommand();
            Cli { command: Some(ShellCommand::Common(command)), ..Cli::from_arg_matches(&matches)? }
        }
        None => Cli::from_arg_matches(&matches)?,
    };
    Ok((parsed, line))
}

/// Parses the words of a line, the command's name (without its slash) first.
pub fn parse_line<I, T>(words: I) -> Result<PromptLine, clap::Error>
where
    I: IntoIterator<Item = T>,
    T: Into<std::ffi::OsString> + Clone,
{
    parse_line_with_flags(words).map(|(parsed, _)| parsed)
}

/// As [`parse_line`], with the line from which the command reads its added flags.
pub fn parse_line_with_flags<I, T>(words: I) -> Result<(PromptLine, ParsedLine), clap::Error>
where
    I: IntoIterator<Item = T>,
    T: Into<std::ffi::OsString> + Clone,
{
    parse_words(words.into_iter().map(Into::into).collect(), Lengths::Fixed)
}

/// As [`parse_line_with_flags`], for a person at the prompt. A length that a recipe leaves out then grows with the photo.
pub fn parse_interactive_line(words: &[String]) -> Result<(PromptLine, ParsedLine), clap::Error> {
    let (parsed, line) = parse_words(words.iter().map(std::ffi::OsString::from).collect(), Lengths::Growing)?;
    Ok((parsed, line.typed_interactively()))
}

fn parse_words(
    mut words: Vec<std::ffi::OsString>,
    lengths: Lengths,
) -> Result<(PromptLine, ParsedLine), clap::Error> {
    // Making a parser for each line of a script would take longer than the line's command.
    static PARSER: LazyLock<Mutex<clap::Command>> =
        LazyLock::new(|| Mutex::new(with_aliases(built_prompt_parser().clone())));
    let typed_words = words.clone();
    crate::arguments::recipe_words::refuse_dashed_filter(&words, built_prompt_parser)?;
    crate::arguments::recipe_words::spell_out(&mut words, lengths, built_prompt_parser);
    dashed_words::protect(&mut words, PromptLine::command);
    let mut parser = PARSER.lock();
    let matches = parser.try_get_matches_from_mut(words)?;

    let is_from_shell = false;
    let line = ParsedLine::new(&matches).typed_as(&typed_words, is_from_shell);
    let parsed = match CommonCommand::from_form(&line)? {
        Some(command) => PromptLine {
            flags: GlobalFlags::from_arg_matches(&matches)?,
            verbose: matches.get_flag("verbose"),
            command: PromptCommand::Common(command),
        },
        None => PromptLine::from_arg_matches(&matches)?,
    };
    Ok((parsed, line))
}

/// The parser of the shell's command line. It refuses `set-role NAME owner`, which only [`parse_shell`] can read.
pub fn shell_parser() -> clap::Command {
    refusing_owner(parser_for(Spelling::Shell).clone())
}

/// The parser of the shell or of the prompt.
pub(crate) fn parser_for(spelling: Spelling) -> &'static clap::Command {
    static SHELL_PARSER: LazyLock<clap::Command> =
        LazyLock::new(|| with_spellings_and_headings(Cli::command()));

    match spelling {
        Spelling::Shell => &SHELL_PARSER,
        Spelling::Slash => built_prompt_parser(),
    }
}

/// The parser of a line at the prompt or in a script. It refuses `set-role NAME owner`, which only [`parse_line`] can read.
pub fn prompt_parser() -> clap::Command {
    refusing_owner(built_prompt_parser().clone())
}

/// The prompt's commands, in the order of the help.
pub fn prompt_commands() -> impl Iterator<Item = &'static clap::Command> {
    built_prompt_parser().get_subcommands()
}

/// The parser of one of the prompt's commands, by either spelling of its name or by its alias.
pub fn prompt_command(name: &str) -> Option<&'static clap::Command> {
    built_prompt_parser().find_subcommand(names::to_kebab_case(aliases::resolve(name)))
}

/// The parser of the prompt is built only once, as a script may have thousands of lines.
fn built_prompt_parser() -> &'static clap::Command {
    static PARSER: std::sync::OnceLock<clap::Command> = std::sync::OnceLock::new();
    PARSER.get_or_init(|| with_spellings_and_headings(PromptLine::command()))
}

/// Gives each command its second spelling (`addImage` beside `add-image`), and `set-role` the role owner.
fn with_spellings(command: clap::Command) -> clap::Command {
    command.mut_subcommands(|sub| {
        let sub = if sub.get_name() == "set-role" { accepting_owner(sub) } else { sub };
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
