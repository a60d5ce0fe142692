//! Finds out what a line asks for, without doing it. A line that begins with `/` is a command, and any other is chat.
//!
//! The prompt, stories and scripts all read their lines here. A command means the same for all. What differs is what
//! becomes of a line that is no command:
//!
//! | | a person | a script |
//! |---|---|---|
//! | a command that does not exist | is guessed; the guess is carried out if it is harmless | fails |
//! | `# text` | is chat | is a comment |

use super::Invocation;
use super::prompted_line::{PromptedLine, copied_prompt_failure};
use super::repl::own_album::OwnAlbum;
use super::script::passwords::{self, Question};
use super::second_reading::{Place, parse_again};
use cli::ParsedLine;
use cli::api::Command as _;
use cli::api::InAlbum;
use cli::api::{AddClassic, Cause, Code, Failure, Request, Result};
use cli::command_line;
use cli::command_line::TypedLine;
use cli::names::Spelling;
use cli::ui::help;
use cli::ui::help::HelpPages;
use cli::ui::{Ui, clean, quote_if_needed};
use cli::{DoorTask, PromptCommand};
use node::ids::AlbumLabel;

/// The request for the next page of a list, with the `--album` and the typed line of that list.
pub(crate) type NextPage = (Request, Option<AlbumLabel>, ParsedLine);

/// Where a line comes from.
#[derive(Clone, Copy)]
pub(crate) enum Source<'a> {
    /// A person at a terminal.
    Prompt {
        album: &'a OwnAlbum,
        next_page: Option<&'a NextPage>,
    },
    /// A person in a story. The line is run by a script, so there are no pages and no questions.
    Story,
    Script,
}

impl Source<'_> {
    fn is_person(self) -> bool {
        !matches!(self, Source::Script)
    }
}

/// What a line asks for.
#[allow(clippy::large_enum_variant)] // one at a time
pub(crate) enum LineMeaning {
    /// It is empty or a comment.
    Nothing,
    Quit,
    /// The text of the help that was asked for.
    Help(String),
    Chat(String),
    /// A command to carry out, and how to print its answer: the line may have its own `--json`.
    Task(DoorTask, Ui, ParsedLine),
    /// The same for a command of a script whose password may stand in the next line.
    Question(Box<Question>, Ui),
}

pub(crate) struct LineReader<'a> {
    pub invocation: &'a Invocation,
    pub ui: Ui,
    pub source: Source<'a>,
}

impl LineReader<'_> {
    /// Reads a line. If it is refused as it stands, the node at `place` helps to find what was meant.
    pub(crate) async fn read(&self, line: &str, place: Place<'_>) -> Result<LineMeaning> {
        let as_typed = self.read_as_typed(line);
        if as_typed.is_ok() {
            return as_typed;
        }

        let meaning = Box::pin(parse_again(place, line, as_typed, |words| self.read_command(words))).await;
        match meaning {
            Err(failure) if self.source.is_person() => self.guess_meaning(line, failure),
            meaning => meaning,
        }
    }

    pub(crate) fn read_as_typed(&self, line: &str) -> Result<LineMeaning> {
        let is_person = self.source.is_person();
        if !is_person && command_line::trim_invisible(line).starts_with('#') {
            return Ok(LineMeaning::Nothing);
        }

        // A terminal types the path of a file that is dropped on it. That must not go out as chat.
        if is_person && let Some(add) = command_line::command_for_dropped_files(line) {
            let hint = format!("{add} adds it to the album");
            return Err(Failure::new(Code::Usage, "this is a file, not a command", hint));
        }

        match command_line::read(line)? {
            TypedLine::Empty => Ok(LineMeaning::Nothing),
            TypedLine::Command(words) => self.read_command(&words),

            // A person's line has passed `slips`, which holds back what was not meant as chat. Scripts have these simpler rules.
            TypedLine::Chat(text) if is_person => Ok(LineMeaning::Chat(text)),
            TypedLine::BareCommand(_) if is_person => Ok(LineMeaning::Chat(line.to_owned())),
            TypedLine::BareCommand(bare) => Err(bare.failure()),
            TypedLine::Chat(text) => {
                let Some(prompted) = PromptedLine::read(&text) else { return Ok(LineMeaning::Chat(text)) };
                let hint =
                    "it was not sent as chat. `calotype demo FILE` plays lines that begin with a prompt";
                Err(Failure { hint: hint.to_owned(), ..copied_prompt_failure(prompted.typed) })
            }
        }
    }

    /// The one thing that a refused line can mean, if that is harmless. The person is shown its real command.
    /// Errors: the line's `failure`, which carries any other guess.
    fn guess_meaning(&self, line: &str, failure: Failure) -> Result<LineMeaning> {
        let Ok(TypedLine::Command(words)) = command_line::read(line) else { return Err(failure) };
        let Some(guess) = cli::usage::sole_guess(&words) else { return Err(failure) };
        let quoted: Vec<_> = guess.iter().map(|word| quote_if_needed(word)).collect();
        let guessed_line = format!("/{}", clean(&quoted.join(" ")));

        let is_harmless = |meaning: &LineMeaning| match meaning {
            _ if cli::usage::is_harmless_short_form(&words, &guess) => true,
            LineMeaning::Task(DoorTask::Ask(request), ..) => request.only_looks(),
            LineMeaning::Task(DoorTask::Local(_), ..) | LineMeaning::Help(_) => true,
            _ => false,
        };
        let Some(meaning) = self.read_command(&guess).ok().filter(is_harmless) else {
            // A guess that the hint does not name would be a surprise.
            if !failure.suggests_name() {
                return Err(failure);
            }
            return Err(failure.caused_by(Cause::Correction { line: guessed_line }));
        };

        // In a story the output goes into a file, but a person reads it all the same.
        let ui =
            Ui { has_person: self.ui.has_person || matches!(self.source, Source::Story), ..self.ui.clone() };
        ui.print_remark(&format!("taken as {guessed_line}"));
        Ok(meaning)
    }

    /// `words` begin with the name of the command, without its slash.
    fn read_command(&self, words: &[String]) -> Result<LineMeaning> {
        let invocation = self.invocation;
        if let Some(entry) = self.plain_entry(words)? {
            let ui = Ui { json: invocation.flags.json, ..self.ui.clone() };
            return Ok(LineMeaning::Task(DoorTask::Ask(entry.into()), ui, ParsedLine::default()));
        }

        let (line, parsed_line) = match cli::parse_line(words) {
            Ok(parsed) => parsed,
            // clap reports `--help` as an error.
            Err(error) if cli::usage::is_answer(&error) => {
                return Ok(LineMeaning::Help(HelpPages::for_ui(&self.ui).for_line(words)));
            }
            Err(error) => return Err(cli::usage::failure_of_line(&error, words, Spelling::Slash)),
        };

        let named_album = line.flags.album.clone();
        self.ui.scope.set_album(named_album.clone());

        let mut flags = invocation.line_flags(line.flags);
        if let Source::Prompt { album, .. } = self.source {
            flags = album.fill_in(flags, named_album);
        }
        let context = invocation.context(&flags).with_words(words);
        let ui = Ui {
            json: flags.json,
            is_verbose: line.verbose || self.ui.is_verbose,
            says_yes: flags.yes,
            no_input: flags.no_input,
            ..self.ui.clone()
        };

        let task = match (line.command, self.source) {
            (PromptCommand::Quit, _) => return Ok(LineMeaning::Quit),
            (PromptCommand::More, _) => return self.next_page(ui),
            (PromptCommand::Help(arguments), _) => {
                return help::answer(&arguments.topic, &ui).map(LineMeaning::Help);
            }
            (PromptCommand::Central(command), _) => command.into_task(&context)?,
            (PromptCommand::Gallery(command), _) => command.into_task(&context),
            (PromptCommand::Common(command), Source::Prompt { .. }) => {
                // Long lists come in pages that fit the screen. A graph takes two lines for each entry.
                let lines_per_entry = if words.iter().any(|word| word == "--graph") { 2 } else { 1 };
                let lines = cli::ui::lines_per_page().map(|lines| lines.div_ceil(lines_per_entry));
                command.into_task(&context.with_pages(lines))?
            }
            (PromptCommand::Common(command), Source::Story | Source::Script) => {
                let task = command.into_task(&context);
                if let Some(question) = Question::of(&task, words, invocation, &flags) {
                    return Ok(LineMeaning::Question(Box::new(question), ui));
                }
                passwords::complete(task?, &[])?
            }
        };
        Ok(LineMeaning::Task(task, ui, parsed_line))
    }

    /// Reads `/addImage NAME HASH SIZE` without the parser of flags. A script may have a million of these, and that parser would take
    /// longer over one than its signature does.
    fn plain_entry(&self, words: &[String]) -> Result<Option<InAlbum<AddClassic>>> {
        let adds_image = matches!(&*words[0], "addImage" | "add-image" | "add");
        if self.source.is_person() || !adds_image || words.iter().any(|word| word.starts_with('-')) {
            return Ok(None);
        }
        // The command itself decides what becomes of a file that has the entry's name.
        if words.get(1).is_some_and(|name| self.invocation.cwd.join(name).is_file()) {
            return Ok(None);
        }
        let entry = AddClassic::of_words(&words[1..])?;
        Ok(entry.map(|entry| entry.in_album(self.invocation.flags.album.clone())))
    }

    fn next_page(&self, ui: Ui) -> Result<LineMeaning> {
        match self.source {
            Source::Prompt { next_page: Some((request, album, flags)), .. } => {
                self.ui.scope.set_album(album.clone());
                Ok(LineMeaning::Task(DoorTask::Ask(request.clone()), ui, flags.clone()))
            }
            Source::Prompt { next_page: None, .. } => {
                Err(Failure::new(Code::NotFound, "there is no next page", "\0/getImages shows the first one"))
            }
            Source::Story | Source::Script => Err(Failure::new(
                Code::Usage,
                "a script has no pages: every list is printed whole",
                "leave \0/more out, or ask for a part with --limit and --offset",
            )),
        }
    }
}
