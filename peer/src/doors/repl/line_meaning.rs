//! Finds out what a line that was typed at the prompt asks for, without doing it. A line that begins with `/` is a command; any
//! other is chat for the members of the album.

use super::Prompt;
use commands::api::{Code, Failure, Result};
use commands::command_line::{self, TypedLine};
use commands::extension::ParsedLine;
use commands::names::Spelling;
use commands::ui::help::{self, HelpPages};
use commands::ui::{Ui, clean, offers, quote_if_needed};
use commands::{Context, DoorTask, PromptCommand};

/// What a typed line asks for.
#[allow(clippy::large_enum_variant)] // one at a time
pub enum LineMeaning {
    /// It is empty.
    Nothing,
    Quit,
    /// The text of the help that was asked for.
    Help(String),
    /// A chat line.
    Chat(String),
    /// A command to carry out, and how to print its answer: the line may have its own `--json`.
    Task(DoorTask, Ui, ParsedLine),
}

impl Prompt<'_> {
    pub(super) fn parse_line(&self, line: &str) -> Result<LineMeaning> {
        // A terminal types the path of a file that is dropped on it. That must not go out as chat.
        if let Some(add) = command_line::command_for_dropped_files(line) {
            let hint = format!("{add} adds it to the album");
            return Err(Failure::new(Code::Usage, "this is a file, not a command", hint));
        }
        let words = match command_line::read(line)? {
            TypedLine::Empty => return Ok(LineMeaning::Nothing),
            TypedLine::Chat(text) => return Ok(LineMeaning::Chat(text)),
            // It only begins with a command's name, or `slips` would have held it back.
            TypedLine::BareCommand(_) => return Ok(LineMeaning::Chat(line.to_owned())),
            TypedLine::Command(words) => words,
        };
        self.read_command(&words)
    }

    /// The one thing that a refused line can mean, if that only reads. The person is shown its real command.
    pub(super) fn guess_meaning(&self, line: &str) -> Option<LineMeaning> {
        let Ok(TypedLine::Command(words)) = command_line::read(line) else { return None };
        let guess = commands::usage::sole_guess(&words)?;

        let meaning = self.read_command(&guess).ok()?;
        let only_reads = match &meaning {
            LineMeaning::Task(DoorTask::Ask(request), ..) => request.only_looks(),
            LineMeaning::Task(DoorTask::Local(_), ..) | LineMeaning::Help(_) => true,
            _ => false,
        };
        if !only_reads {
            return None;
        }

        let quoted: Vec<_> = guess.iter().map(|word| quote_if_needed(word)).collect();
        self.ui.print_remark(&format!("taken as /{}", clean(&quoted.join(" "))));
        Some(meaning)
    }

    pub(super) fn read_command(&self, words: &[String]) -> Result<LineMeaning> {
        let (parsed, parsed_line) = match commands::parse_interactive_line(words) {
            Ok(parsed) => parsed,
            // clap reports `--help` as an error.
            Err(error) if commands::usage::is_answer(&error) => {
                return Ok(LineMeaning::Help(HelpPages::for_ui(&self.ui).for_line(words)));
            }
            Err(error) => return Err(commands::usage::failure_of_line(&error, words, Spelling::Slash)),
        };
        let named_album = parsed.flags.album.clone();
        offers::set_album(named_album.clone());
        let flags = self.album.fill_in(self.invocation.line_flags(parsed.flags), named_album);
        let ui = Ui {
            json: flags.json,
            is_verbose: parsed.verbose || self.ui.is_verbose,
            wants_no_questions: flags.yes || flags.no_input,
            ..self.ui
        };
        match parsed.command {
            PromptCommand::Quit => Ok(LineMeaning::Quit),
            PromptCommand::More => match &self.next_page {
                Some((request, album, flags)) => {
                    offers::set_album(album.clone());
                    Ok(LineMeaning::Task(DoorTask::Ask(request.clone()), ui, flags.clone()))
                }
                None => Err(Failure::new(
                    Code::NotFound,
                    "there is no next page",
                    "/getImages shows the first one",
                )),
            },
            PromptCommand::Help(arguments) => Ok(LineMeaning::Help(help::answer(&arguments.topic, &ui)?)),
            PromptCommand::Central(command) => {
                Ok(LineMeaning::Task(command.into_task(&self.invocation.context(&flags))?, ui, parsed_line))
            }
            PromptCommand::Gallery(command) => {
                Ok(LineMeaning::Task(command.into_task(&self.invocation.context(&flags)), ui, parsed_line))
            }
            PromptCommand::Common(command) => {
                // At the prompt, long lists come in pages that fit the screen. A graph takes two lines for each entry.
                let lines_per_entry = if words.iter().any(|word| word == "--graph") { 2 } else { 1 };
                let lines = commands::ui::lines_per_page().map(|lines| lines.div_ceil(lines_per_entry));

                let context = Context { lines, ..self.invocation.context(&flags) };
                Ok(LineMeaning::Task(command.into_task(&context)?, ui, parsed_line))
            }
        }
    }
}
