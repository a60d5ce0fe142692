//! Finds out what one line of a script asks for, without doing it. A line is a command as at the prompt (`/addImage a.jpg`), a chat
//! message, or a comment (`# …`). A password is read here too, if a flag names its file.

use super::passwords::{self, Question};
use crate::doors::Invocation;
use crate::doors::prompted_line::{PromptedLine, copied_prompt_failure};
use commands::api::{AddClassic, Code, Failure, Result, Say};
use commands::command_line::{self, TypedLine};
use commands::extension::ParsedLine;
use commands::names::Spelling;
use commands::ui::Ui;
use commands::ui::help::{self, HelpPages};
use commands::{DoorTask, PromptCommand};

/// What a line of the script asks for.
#[allow(clippy::large_enum_variant)] // one at a time
pub enum LineMeaning {
    /// It is empty or a comment.
    Nothing,
    Quit,
    Help(String),
    /// A command to carry out, and how to print its answer: the line may have its own `--json`.
    Task(DoorTask, Ui, ParsedLine),
    /// The same for a command whose password may stand in the next line.
    Question(Box<Question>, Ui),
}

pub fn read_line(invocation: &Invocation, line: &str, ui: Ui) -> Result<LineMeaning> {
    if command_line::trim_invisible(line).starts_with('#') {
        return Ok(LineMeaning::Nothing);
    }
    let words = match command_line::read(line)? {
        TypedLine::Empty => return Ok(LineMeaning::Nothing),
        TypedLine::Chat(text) => {
            if let Some(prompted) = PromptedLine::read(&text) {
                let hint =
                    "it was not sent as chat. `calotype demo FILE` plays lines that begin with a prompt";
                return Err(Failure { hint: hint.to_owned(), ..copied_prompt_failure(prompted.typed) });
            }

            let say = Say::new(invocation.flags.album.clone(), text);
            return Ok(LineMeaning::Task(DoorTask::Ask(say.into()), ui, ParsedLine::default()));
        }
        // A command whose slash was forgotten is not sent as chat.
        TypedLine::BareCommand(bare) => return Err(bare.failure()),
        TypedLine::Command(words) => words,
    };
    read_command(invocation, &words, ui)
}

/// `words` begin with the name of the command, without its slash.
pub fn read_command(invocation: &Invocation, words: &[String], ui: Ui) -> Result<LineMeaning> {
    // A script may have a million of these, and the parser of flags would take longer over one than its signature does.
    if matches!(&*words[0], "addImage" | "add-image" | "add")
        && !words.iter().any(|word| word.starts_with('-'))
        && let Some(entry) = AddClassic::of_words(&words[1..], invocation.flags.album.clone())?
    {
        return Ok(LineMeaning::Task(
            DoorTask::Ask(entry.into()),
            Ui { json: invocation.flags.json, ..ui },
            ParsedLine::default(),
        ));
    }
    let (line, parsed_line) = match commands::parse_line_with_flags(words) {
        Ok(line) => line,
        // clap reports `--help` as an error.
        Err(error) if commands::usage::is_answer(&error) => {
            return Ok(LineMeaning::Help(HelpPages::for_ui(&ui).for_line(words)));
        }
        Err(error) => return Err(commands::usage::failure_of_line(&error, words, Spelling::Slash)),
    };
    commands::ui::offers::set_album(line.flags.album.clone());
    let flags = invocation.line_flags(line.flags);
    let ui = Ui { json: flags.json, is_verbose: line.verbose || ui.is_verbose, ..ui };
    match line.command {
        PromptCommand::Quit => Ok(LineMeaning::Quit),
        PromptCommand::More => Err(Failure::new(
            Code::Usage,
            "a script has no pages: every list is printed whole",
            "leave /more out, or ask for a part with --limit and --offset",
        )),
        PromptCommand::Help(arguments) => help::answer(&arguments.topic, &ui).map(LineMeaning::Help),
        PromptCommand::Central(command) => {
            Ok(LineMeaning::Task(command.into_task(&invocation.context(&flags))?, ui, parsed_line))
        }
        PromptCommand::Gallery(command) => {
            Ok(LineMeaning::Task(command.into_task(&invocation.context(&flags)), ui, parsed_line))
        }
        PromptCommand::Common(command) => {
            let task = command.into_task(&invocation.context(&flags));
            if let Some(question) = Question::of(&task, words, invocation, &flags) {
                return Ok(LineMeaning::Question(Box::new(question), ui));
            }
            Ok(LineMeaning::Task(passwords::complete(task?, &[])?, ui, parsed_line))
        }
    }
}
