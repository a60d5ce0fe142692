//! Gives a refused line to the resolver (`cli::resolver`), which finds the names that were typed without quotes, or else a
//! better hint. The shell, the prompt and scripts all use this.
//!
//! A line is refused either while it is parsed ([`parse_again`]), or by the node ([`next_try`]).

use std::ffi::OsString;
use std::time::Duration;

use super::interrupt::Interrupt;
use super::perform::{CommandError, run_until_interrupt};
use super::{Invocation, block_on, read_invocation, report_failure};
use cli::ParsedLine;
use cli::api::{Failure, Result};
use cli::command_line;
use cli::command_line::TypedLine;
use cli::control::Control;
use cli::host::Host;
use cli::names::Spelling;
use cli::resolver::RefusedLine;
use cli::ui::Ui;
use cli::{DoorTask, GlobalFlags, PromptCommand, ShellCommand};
use node::Periods;
use node::ids::AlbumLabel;

/// How long a node may take to start if it is needed only for a hint.
const START_WAIT: Duration = Duration::from_secs(30);

/// Where a line was typed.
pub(crate) struct Place<'a> {
    pub invocation: &'a Invocation,
    /// The connection to the node, if the door has one.
    pub control: Option<Control>,
    /// The album of a line that names none. `None` is the current one.
    pub album: Option<AlbumLabel>,
}

impl<'a> Place<'a> {
    /// For the shell and for scripts, whose album is that of the program's `--album`.
    pub(crate) fn new(invocation: &'a Invocation, control: Option<Control>) -> Self {
        Place { invocation, control, album: invocation.flags.album.clone() }
    }

    /// The flags that hold for a line with these flags of its own.
    fn flags(&self, own: GlobalFlags) -> GlobalFlags {
        let album = own.album.clone();
        GlobalFlags { album, prompt_album: self.album.clone(), ..self.invocation.line_flags(own) }
    }

    async fn resolve(&self, line: RefusedLine, failure: Failure) -> Result<Vec<String>> {
        let own_host = match &self.control {
            None if line.needs_node() => self.open_host().await,
            _ => None,
        };
        let control = self.control.as_ref().or(own_host.as_ref().map(|host| &host.control));

        let flags = self.flags(GlobalFlags::default());
        let context = self.invocation.context(&flags);
        let words = Box::pin(line.resolve(failure, control, &context, &self.invocation.scope)).await;

        if let Some(host) = own_host {
            host.close().await;
        }
        words
    }

    /// A home without an account has no names, and a typing error must not create a home.
    async fn open_host(&self) -> Option<Host> {
        let settings = &self.invocation.settings;
        if !node::has_account(&settings.home.value) {
            return None;
        }
        tokio::time::timeout(START_WAIT, Box::pin(Host::open(settings))).await.ok()?.ok()
    }

    fn parse(&self, words: &[String], spelling: Spelling) -> Option<(Result<DoorTask>, ParsedLine)> {
        let (command, own_flags, parsed_line) = match spelling {
            Spelling::Shell => {
                let (cli, parsed_line) = cli::parse_shell(with_program_name(words)).ok()?;
                let Some(ShellCommand::Common(command)) = cli.command else { return None };
                (command, cli.flags, parsed_line)
            }
            Spelling::Slash => {
                let (line, parsed_line) = cli::parse_line(words).ok()?;
                let PromptCommand::Common(command) = line.command else { return None };
                (command, line.flags, parsed_line)
            }
        };

        let flags = self.flags(own_flags);
        let context = self.invocation.context(&flags).with_words(words);
        Some((command.into_task(&context), parsed_line))
    }
}

fn with_program_name(words: &[String]) -> Vec<OsString> {
    std::iter::once("calotype").chain(words.iter().map(String::as_str)).map(OsString::from).collect()
}

/// For a line of the prompt or of a script. `parsed` is what `parse` has made of its words as they were typed.
pub(crate) async fn parse_again<T>(
    place: Place<'_>,
    typed: &str,
    mut parsed: Result<T>,
    parse: impl Fn(&[String]) -> Result<T>,
) -> Result<T> {
    if parsed.is_ok() {
        return parsed;
    }
    let Ok(TypedLine::Command(mut words)) = command_line::read(typed) else { return parsed };

    // This ends, because the resolver returns words only if it has joined some of them, or put them in the right order.
    while let Err(failure) = &parsed
        && let Some(line) = RefusedLine::new(&words, Spelling::Slash, failure)
    {
        words = place.resolve(line, failure.clone()).await?;
        parsed = parse(&words);
    }
    parsed
}

/// For a command of the shell that has not become a task. Returns the exit code.
pub(crate) fn run_again_in_shell(words: &[String], failure: Failure, periods: Periods, ui: &Ui) -> u8 {
    let Some(line) = RefusedLine::new(words, Spelling::Shell, &failure) else {
        return report_failure(ui, &failure);
    };

    // The line as a whole may not be valid, but its flags say which home is meant.

    let flags = cli::parse_shell(with_program_name(&line.general_flags()));
    let Some((invocation, _)) =
        flags.ok().and_then(|(cli, parsed)| read_invocation(cli, parsed, periods).ok())
    else {
        return report_failure(ui, &failure);
    };

    // Read without their command, the flags name no album for the hints.
    invocation.scope.set_album(ui.scope.get().album);
    let ui = &Ui { scope: invocation.scope.clone(), ..ui.clone() };

    match block_on(Place::new(&invocation, None).resolve(line, failure)) {
        Ok(resolved) => super::run(with_program_name(&resolved), periods),
        Err(failure) => report_failure(ui, &failure),
    }
}

/// What to carry out instead of a line that the node has refused. If there is nothing, the failure may get a better hint.
pub(crate) async fn next_try(
    place: &Place<'_>,
    parsed_line: &ParsedLine,
    result: &mut Option<Result<(), CommandError>>,
) -> Option<(DoorTask, ParsedLine)> {
    let Some(Err(CommandError::Failure(failure))) = result else { return None };

    let spelling = if parsed_line.is_from_shell { Spelling::Shell } else { Spelling::Slash };

    let line = RefusedLine::new(&parsed_line.typed_words, spelling, failure)?.after_sending();

    let better_failure = match place.resolve(line, (**failure).clone()).await {
        Ok(words) => match place.parse(&words, spelling)? {
            (Ok(task), parsed_line) => return Some((task, parsed_line)),
            (Err(failure), _) => failure,
        },
        Err(failure) => failure,
    };
    **failure = better_failure;
    None
}

/// As [`run_until_interrupt`], for a typed line. If the node refuses it, its second reading is carried out.
pub(crate) async fn run_typed_task(
    invocation: &Invocation,
    task: DoorTask,
    parsed_line: &ParsedLine,
    control: &Control,
    ui: &Ui,
    interrupt: &mut Interrupt,
) -> Option<Result<(), CommandError>> {
    let place = Place::new(invocation, Some(control.clone()));
    let mut attempt = (task, parsed_line.clone());

    loop {
        let (task, parsed_line) = attempt;
        let mut result = Box::pin(run_until_interrupt(task, control, ui, interrupt)).await;

        match Box::pin(next_try(&place, &parsed_line, &mut result)).await {
            Some(next) => attempt = next,
            None => return result,
        }
    }
}
