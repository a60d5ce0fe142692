//! Runs a script: `calotype < FILE`, with one command on each line. The output is the same as that of the single commands.
//!
//! [`input`] reads the lines, [`LineReader`] parses each, and this file carries them out in order, until one fails (with
//! `--keep-going`, to the end). Lines that only add entries go out in [`groups`]. [`passwords`] takes a password from the line
//! after its command, and [`first_run`] lets new peers wait for each other.
//!
//! The first command that needs the node (the running peer) connects to it, or starts one in this process. Such a node first takes
//! in the changes of other members. It ends with the script, which gives it a moment to pass its own changes on. [`waiting`] keeps
//! the node running between lines that come slowly.

mod first_run;
mod groups;
mod input;
pub(super) mod passwords;
mod waiting;

use std::ops::ControlFlow;
use std::time::Instant;

use tokio_util::task::AbortOnDropHandle;

use self::input::Lines;
use self::passwords::AfterQuestion;
use super::interrupt::Interrupt;
use super::line_meaning::{LineMeaning, LineReader, Source};
use super::oneshot::{exit_code_of_ended_task, exit_code_with_note, sync_request};
use super::repl::slips;
use super::second_reading::{Place, run_typed_task};
use super::{CANCELLED, Invocation, block_on, exit_code_of_output, report_failure};
use cli::ParsedLine;
use cli::api::{AddClassic, Doctor, ExportTree, Reply, Request, Result, Say, Status};
use cli::control::Control;
use cli::host::{Host, LOCK_WAIT};
use cli::names::Spelling;
use cli::ui::Ui;
use cli::{DoorTask, command_line};

/// Set in the environment of the script that runs one line of a story, so that the line means what it means at the prompt.
pub(super) const STORY_VARIABLE: &str = "CALOTYPE_STORY_LINE";
/// Its value if lists have to look as they do on a terminal.
pub(super) const AS_ON_TERMINAL: &str = "terminal";

/// Runs all lines. Returns the exit code of the first one that failed.
pub(crate) fn run(invocation: &Invocation) -> u8 {
    let ui = Ui { has_person: false, spelling: Spelling::Slash, ..invocation.ui() };
    let code = block_on(async {
        let mut script = Script::start(invocation)?;
        let code = script.run_lines(&ui).await;
        script.close(code, &ui).await;
        Ok(code)
    });
    code.unwrap_or_else(|failure| report_failure(&ui, &failure))
}

/// A script while it runs.
struct Script<'a> {
    invocation: &'a Invocation,
    source: Source<'a>,
    lines: Lines,
    /// The number of the current line, from 1.
    line_number: usize,
    /// The connection to the node. `None` until a command needs it.
    host: Option<Host>,
    /// The task that prints news, once the script has had to wait for a line.
    news: Option<AbortOnDropHandle<()>>,
    /// Whether the script has waited for the changes of other members, which it does once.
    has_taken_in_changes: bool,
    /// The request to wait for other members at the end, if a line has changed something.
    sync: Option<Request>,
    interrupt: Interrupt,
    /// How many lines after the current one were taken as its passwords.
    answer_lines: usize,
    after_question: AfterQuestion,
    /// Whether the script has registered without a password file.
    is_first_run: bool,
}

impl<'a> Script<'a> {
    fn start(invocation: &'a Invocation) -> Result<Self> {
        let story_line = std::env::var_os(STORY_VARIABLE);
        if story_line.as_ref().is_some_and(|value| value == AS_ON_TERMINAL) {
            cli::ui::imitate_terminal();
        }

        Ok(Script {
            invocation,
            source: if story_line.is_some() { Source::Story } else { Source::Script },
            lines: Lines::of_stdin(),
            line_number: 0,
            host: None,
            news: None,
            has_taken_in_changes: false,
            sync: None,
            interrupt: Interrupt::listen()?,
            answer_lines: 0,
            after_question: AfterQuestion::Nothing,
            is_first_run: false,
        })
    }

    /// Runs the lines until the script ends. Returns its exit code.
    async fn run_lines(&mut self, ui: &Ui) -> u8 {
        let mut first_failure = None;
        loop {
            let line = match self.next_line(ui).await {
                ControlFlow::Continue(line) => line,
                ControlFlow::Break(code) => return code,
            };
            let Some(line) = line else { break };
            self.line_number += 1 + std::mem::take(&mut self.answer_lines);
            ui.scope.set_album(None);
            // If a line with `--json` cannot be parsed, the failure is still printed as JSON.
            let ui = &Ui { json: ui.json || line.as_deref().is_ok_and(has_json_flag), ..ui.clone() };
            let Some(code) = self.run_line(line, ui).await else { break };
            if code == 0 {
                continue;
            }
            if code != CANCELLED && !ui.json {
                ui.print_message(&failed_line_note(self.line_number));

                if !self.invocation.keep_going && self.lines.may_have_more().await {
                    ui.print_message("the script ends here; with --keep-going it goes on after an error\n");
                }
            }
            first_failure = first_failure.or(Some(code));
            if !self.invocation.keep_going || code == CANCELLED {
                break;
            }
        }

        if self.line_number == 0 && !ui.json {
            ui.print_message(
                "there is no terminal, and no line was piped in; try `calotype --help` or `calotype demo`\n",
            );
        }
        first_failure.unwrap_or(0)
    }

    /// Does what a line says, and returns its exit code. Returns `None` if it ends the script.
    async fn run_line(&mut self, line: Result<String>, ui: &Ui) -> Option<u8> {
        let line = match line {
            Ok(line) => line,
            Err(failure) => return Some(report_failure(ui, &failure)),
        };
        if let Some(code) = self.run_rest_of_answer(&line, ui).await {
            return Some(code);
        }

        // A line that is no valid command may be a password that begins with a slash, and more answers may follow it.
        let meaning = self.read_line(&line, ui.clone()).await;
        if !matches!(meaning, Ok(LineMeaning::Nothing) | Err(_)) {
            self.after_question = AfterQuestion::Nothing;
        }

        let code = match meaning {
            Ok(LineMeaning::Nothing) => 0,
            Ok(LineMeaning::Quit) => return None,
            Ok(LineMeaning::Help(text)) => {
                let _ = ui.print_text(&text);
                0
            }
            Ok(LineMeaning::Chat(text)) => {
                let say = Say::new(self.invocation.flags.album.clone(), text);
                self.run_task(DoorTask::Ask(say.into()), &ParsedLine::default(), ui).await
            }
            Ok(LineMeaning::Task(task, line_ui, parsed_line)) => {
                self.run_task(task, &parsed_line, &line_ui).await
            }
            Ok(LineMeaning::Question(question, line_ui)) => {
                Box::pin(self.run_question(*question, &line_ui)).await
            }
            Err(failure) => {
                if passwords::may_ask(&line) {
                    self.after_question = AfterQuestion::UnusedAnswers;
                }
                report_failure(ui, &failure)
            }
        };
        Some(code)
    }

    async fn read_line(&self, line: &str, ui: Ui) -> Result<LineMeaning> {
        // The prompt looks for slips while a line is typed, before it is read.
        if matches!(self.source, Source::Story)
            && let Some(slip) = slips::examine(line, &|_| false).pop().and_then(|line| line.slip)
        {
            return Err(slip.failure);
        }

        let place = Place::new(self.invocation, self.host.as_ref().map(|host| host.control.clone()));
        LineReader { invocation: self.invocation, ui, source: self.source }.read(line, place).await
    }

    /// Carries out the command of a line, and prints its answer. Returns its exit code.
    async fn run_task(&mut self, task: DoorTask, parsed_line: &ParsedLine, ui: &Ui) -> u8 {
        ui.scope.note_album_argument(&task, self.invocation.flags.album.as_deref());

        if let Some(sync) = sync_request(&task) {
            self.sync = Some(sync);
        }
        match task {
            DoorTask::Local(answer) => exit_code_of_output(ui.print_reply(&answer)),
            // Only a node can check a named album, so such a change goes the usual way.
            DoorTask::ChangeSetting(change) if change.typed_feed().is_none() => {
                // The rest of the script keeps the settings with which it began.
                let is_calotype_running = true;
                match change.write(is_calotype_running).map(Reply::new) {
                    Ok(answer) => exit_code_of_output(ui.print_reply(&answer)),
                    Err(failure) => report_failure(ui, &failure),
                }
            }
            task => match task.request_in_album::<AddClassic>() {
                Some(entry) if self.may_group_entries() => self.run_groups(entry, ui).await,
                _ => self.run_with_node(task, parsed_line, ui).await,
            },
        }
    }

    /// Connects to the node that will carry out a task, before the task is complete.
    async fn connect_for(&mut self, task: &DoorTask) -> Result<Control> {
        let settings = &self.invocation.settings;
        if let Some(stand_in) = self.host.take_if(|host| !host.suits(task, settings)) {
            stand_in.close().await;
        }

        let host = match self.host.take() {
            Some(open_host) => open_host,
            None => Host::open_for(task, settings).await?,
        };
        Ok(self.host.insert(host).control.clone())
    }

    async fn run_with_node(&mut self, task: DoorTask, parsed_line: &ParsedLine, ui: &Ui) -> u8 {
        let settings = &self.invocation.settings;
        if let Some(stand_in) = self.host.take_if(|host| !host.suits(&task, settings)) {
            stand_in.close().await;
        }

        let deadline = Instant::now() + LOCK_WAIT;
        let mut waiting_since = None;
        loop {
            let host = match &self.host {
                Some(open_host) => open_host,
                None => match Host::open_for(&task, settings).await {
                    Ok(new_host) => self.host.insert(new_host),
                    Err(failure) => return report_failure(ui, &failure),
                },
            };

            if !self.has_taken_in_changes && !self.invocation.no_sync && task.needs_first_sync() {
                self.has_taken_in_changes = host.is_own();

                let album = ui.scope.get().album.or_else(|| self.invocation.flags.album.clone());
                tokio::select! {
                    () = Box::pin(host.take_in_all_changes(parsed_line, album, ui)) => {}
                    () = self.interrupt.pressed() => return CANCELLED,
                }
            }

            // The homes end with this line, which is too early for a command that gives them something to send.
            let mut people = household::Gathering::default();
            if task.asks::<Status>() || task.asks::<Doctor>() || task.asks::<ExportTree>() {
                people = tokio::select! {
                    people = Box::pin(household::Gathering::for_task(&task, settings)) => people,
                    () = self.interrupt.pressed() => return CANCELLED,
                };
            }

            let result = tokio::select! {
                // An answer that has arrived counts, even if the node has ended.
                biased;
                result = run_typed_task(self.invocation, task.clone(), parsed_line, &host.control, ui, &mut self.interrupt) => result,
                ended = host.ended() => return exit_code_of_ended_task(&task, ended, ui),
            };
            Box::pin(people.leave()).await;

            if self.is_first_run
                && let Some(Err(error)) = &result
                && let Some(awaited) = first_run::awaited_step(&task, error)
            {
                if waiting_since.is_none() {
                    first_run::tell_of_wait(&awaited, ui);
                }
                if waiting_since.get_or_insert_with(Instant::now).elapsed() < first_run::WAIT {
                    tokio::select! {
                        () = tokio::time::sleep(first_run::PAUSE) => continue,
                        () = self.interrupt.pressed() => return CANCELLED,
                    }
                }
            }

            match result {
                // The node belonged to another process and was ending. Try the next node, or start our own.
                Some(Err(error)) if error.was_ending() && Instant::now() < deadline => self.host = None,
                Some(result) => return exit_code_with_note(result, host.missing_home_note(settings), ui),
                None => return CANCELLED,
            }
        }
    }

    /// Leaves the node. Before that it waits for other members to get the changes, unless `--no-sync` or Ctrl-C says otherwise.
    async fn close(mut self, exit_code: u8, ui: &Ui) {
        drop(self.news);

        if let Some(host) = self.host {
            if self.is_first_run && exit_code == 0 && host.is_own() && !self.invocation.no_sync {
                tokio::select! {
                    // It fails if the script is in no album, and then there is nobody to wait for.
                    _ = first_run::wait_for_members(&host.control, ui) => {}
                    () = self.interrupt.pressed() => {}
                }
            }
            if let Some(sync) = self.sync {
                let sync = (!self.invocation.no_sync && exit_code != CANCELLED).then_some(sync);
                host.pass_on_change(sync, ui, self.interrupt.pressed()).await;
            }
            host.close().await;
        }
    }
}

/// What is printed after the failure of a line.
pub(super) fn failed_line_note(line_number: usize) -> String {
    format!("in line {line_number} of the script\n")
}

fn has_json_flag(line: &str) -> bool {
    command_line::is_command(line) && line.split_whitespace().any(|word| word == "--json")
}
