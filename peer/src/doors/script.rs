//! Runs a script: commands from standard input, one on each line. The output is the same as that of the single commands. Lines that
//! add entries, which may be thousands, go to the node in groups.

use std::io::{BufRead, Read};
use std::time::Instant;

use tokio::sync::mpsc;

use super::encoding;
use super::host::{Host, LOCK_WAIT};
use super::interrupt::Interrupt;
use super::oneshot::{exit_code_of_command, exit_code_of_ended_task, exit_code_without_answer, sync_request};
use super::password::{self, NoPassword};
use super::perform::run_until_interrupt;
use super::{CANCELLED, Invocation, block_on, report_failure};
use commands::api::{AddClassic, AddClassics, AddedImages, Code, Failure, Reply, Request, Result, Say};
use commands::command_line::{self, TypedLine};
use commands::names::Spelling;
use commands::ui::Ui;
use commands::{self, DoorTask, PasswordCommand, PasswordSource, PromptCommand, RecoveryWordsSource};

/// Longest line of a script, in bytes.
const LINE_BYTES_MAX: u64 = 1 << 20;
/// Largest number of entries that are added with one request, and of lines that are read ahead.
const GROUP_MAX: usize = 64;

/// Runs all lines. Returns the exit code of the first one that failed.
pub fn run(invocation: &Invocation) -> u8 {
    let ui = Ui { has_person: false, spelling: Spelling::Slash, ..invocation.ui() };
    block_on(run_lines(invocation, &ui)).unwrap_or_else(|failure| report_failure(&ui, &failure))
}

async fn run_lines(invocation: &Invocation, ui: &Ui) -> Result<u8> {
    let mut lines = read_lines();
    let mut line_number = 0;
    // A line that was read already, because it might have belonged to a group, and did not.
    let mut line_read_ahead = None;
    let mut host: Option<Host> = None;
    // The request to wait for other members at the end, if a line has changed something.
    let mut sync = None;
    let mut interrupt = Interrupt::listen()?;
    let mut first_failure = None;
    loop {
        let line = tokio::select! {
            line = async {
                if line_read_ahead.is_some() { line_read_ahead.take() } else { lines.recv().await }
            } => line,
            () = interrupt.pressed() => {
                first_failure = Some(CANCELLED);
                None
            }
        };
        let Some(line) = line else { break };
        line_number += 1;
        // If a line with `--json` cannot be read, the failure is still printed as JSON.
        let has_json_flag = line.as_ref().is_ok_and(|line| {
            command_line::is_command(line) && line.split_whitespace().any(|word| word == "--json")
        });
        let ui = &Ui { json: ui.json || has_json_flag, ..*ui };
        let code = match line.and_then(|line| read_line(invocation, &line, *ui)) {
            Ok(LineMeaning::Nothing) => continue,
            Ok(LineMeaning::Quit) => break,
            Ok(LineMeaning::Help(text)) => {
                let _ = ui.print_text(&text);
                continue;
            }
            Ok(LineMeaning::Task(DoorTask::Ask(Request::AddClassic(entry)), ui))
                if may_group_entries(invocation, host.as_ref()) =>
            {
                sync = sync_request(&DoorTask::Ask(entry.clone().into())).or(sync);
                let mut group = vec![entry];
                while let Ok(line) = lines.try_recv() {
                    match entry_for_group(invocation, &line, &group[0], &ui) {
                        Some(entry) if group.len() < GROUP_MAX => group.push(entry),
                        _ => {
                            line_read_ahead = Some(line);
                            break;
                        }
                    }
                }
                let result = add_group(group, host.as_ref(), &mut interrupt, &ui).await;
                // The first line is counted already.
                line_number += result.lines.saturating_sub(1);
                result.code
            }
            Ok(LineMeaning::Task(task, ui)) => {
                sync = sync_request(&task).or(sync);
                run_task(invocation, task, &mut host, &mut interrupt, &ui).await
            }
            Err(failure) => report_failure(ui, &failure),
        };
        if code != 0 {
            if code != CANCELLED && !ui.json {
                ui.print_message(&format!("in line {line_number} of the script\n"));
            }
            first_failure = first_failure.or(Some(code));
            if !invocation.keep_going || code == CANCELLED {
                break;
            }
        }
    }
    if let Some(host) = host {
        let sync = sync.filter(|_| !invocation.no_sync && first_failure != Some(CANCELLED));
        host.close_after(sync, &mut interrupt).await;
    }
    Ok(first_failure.unwrap_or(0))
}

/// What a line of the script asks for.
#[allow(clippy::large_enum_variant)] // one at a time
enum LineMeaning {
    /// It is empty or a comment.
    Nothing,
    Quit,
    Help(String),
    Task(DoorTask, Ui),
}

fn read_line(invocation: &Invocation, line: &str, ui: Ui) -> Result<LineMeaning> {
    if command_line::trim_invisible(line).starts_with('#') {
        return Ok(LineMeaning::Nothing);
    }
    let words = match command_line::read(line)? {
        TypedLine::Empty => return Ok(LineMeaning::Nothing),
        TypedLine::Chat(text) => {
            let say = Say::new(invocation.flags.album.clone(), text);
            return Ok(LineMeaning::Task(DoorTask::Ask(say.into()), ui));
        }
        TypedLine::BareCommand(bare) => return Err(bare.failure()),
        TypedLine::Command(words) => words,
    };
    let line = match commands::parse_line(&words) {
        Ok(line) => line,
        Err(error) if commands::usage::is_answer(&error) => {
            return Ok(LineMeaning::Help(
                commands::ui::help::command_help(&words[0]).unwrap_or_else(|| error.to_string()),
            ));
        }
        Err(error) => return Err(commands::usage::failure(&error, Spelling::Slash)),
    };
    let flags = invocation.line_flags(line.flags);
    let ui = Ui { json: flags.json, ..ui };
    match line.command {
        PromptCommand::Quit => Ok(LineMeaning::Quit),
        PromptCommand::More => Err(Failure::new(
            Code::Usage,
            "a script has no pages: every list is printed whole",
            "leave /more out, or ask for a part with --limit and --offset",
        )),
        PromptCommand::Help { command } => help_text(command.as_deref(), &ui).map(LineMeaning::Help),
        PromptCommand::Central(command) => {
            Ok(LineMeaning::Task(command.into_task(&invocation.context(&flags))?, ui))
        }
        PromptCommand::Common(command) => {
            let task = command.into_task(&invocation.context(&flags))?;
            if matches!(task, DoorTask::NeedsPassword { from: PasswordSource::Stdin, .. }) {
                let why = "standard input is the script, so it cannot be the password as well";
                return Err(Failure::new(Code::Auth, why, "give it with --password-file FILE"));
            }
            if let DoorTask::NeedsPassword {
                command: PasswordCommand::Recover { words: RecoveryWordsSource::Stdin, .. },
                ..
            } = &task
            {
                let why = "standard input is the script, so it cannot be the recovery words as well";
                return Err(Failure::new(Code::Usage, why, "give them with --words-file FILE"));
            }
            match password::complete_task(task) {
                Ok(task) => Ok(LineMeaning::Task(task, ui)),
                Err(NoPassword::Failure(failure)) => Err(failure),
                Err(NoPassword::Cancelled) => {
                    Err(Failure::new(Code::Auth, "no password was given", "try again"))
                }
            }
        }
    }
}

/// The help for a command or a group of commands, or the overview.
pub fn help_text(name: Option<&str>, ui: &Ui) -> Result<String> {
    let text = match name {
        None => commands::ui::help::overview(ui.out),
        Some(name) => commands::ui::help::command_help(name)
            .or_else(|| commands::ui::help::group_help(name, ui.out))
            .ok_or_else(|| commands::usage::unknown_command(name.trim_start_matches('/'), Spelling::Slash))?,
    };
    Ok(if ui.json { commands::ui::json::help(&text) } else { text })
}

async fn run_task(
    invocation: &Invocation,
    task: DoorTask,
    host: &mut Option<Host>,
    interrupt: &mut Interrupt,
    ui: &Ui,
) -> u8 {
    if let DoorTask::Local(local) = &task {
        return super::exit_code_of_output(ui.print_local_answer(local));
    }
    let deadline = Instant::now() + LOCK_WAIT;
    loop {
        let current_host = match host {
            Some(open_host) => open_host,
            None => match Host::open(&invocation.settings).await {
                Ok(new_host) => host.insert(new_host),
                Err(failure) => return report_failure(ui, &failure),
            },
        };
        let result = tokio::select! {
            // An answer that has arrived counts, even if the node has ended.
            biased;
            result = run_until_interrupt(task.clone(), &current_host.control, ui, interrupt) => result,
            ended = current_host.ended() => return exit_code_of_ended_task(&task, ended, ui),
        };
        match result {
            // The node belonged to another process and was ending. Try the next node, or start our own.
            Some(Err(error)) if error.was_ending() && Instant::now() < deadline => *host = None,
            Some(result) => return exit_code_of_command(result, ui),
            None => return CANCELLED,
        }
    }
}

/// Whether several entries may go to the node in one request. A node of another process may be of a version that does
/// not know this request. With `--keep-going` the lines after a failed one still run, so each line goes alone.
fn may_group_entries(invocation: &Invocation, host: Option<&Host>) -> bool {
    host.is_some_and(Host::is_own) && !invocation.keep_going
}

/// The entry that a line adds, if it can go in one request with `first`: into the same album, and with an answer in the
/// same form.
fn entry_for_group(
    invocation: &Invocation,
    line: &Result<String>,
    first: &AddClassic,
    ui: &Ui,
) -> Option<AddClassic> {
    let line = line.as_ref().ok().filter(|line| {
        let word = command_line::trim_invisible(line).split_whitespace().next().unwrap_or_default();
        word.starts_with("/add")
    })?;
    match read_line(invocation, line, *ui) {
        Ok(LineMeaning::Task(DoorTask::Ask(Request::AddClassic(entry)), line_ui))
            if line_ui.json == ui.json =>
        {
            Some(entry).filter(|entry| entry.album == first.album)
        }
        _ => None,
    }
}

struct GroupResult {
    /// How many lines of the script were done, including one that failed.
    lines: usize,
    /// The exit code of the last of these lines.
    code: u8,
}

/// Adds the entries of several lines with one request, and prints an answer for each line.
async fn add_group(
    entries: Vec<AddClassic>,
    host: Option<&Host>,
    interrupt: &mut Interrupt,
    ui: &Ui,
) -> GroupResult {
    // There is one: `may_group_entries` has asked for it.
    let Some(host) = host else { return GroupResult { lines: 0, code: 0 } };
    let album = entries.first().and_then(|entry| entry.album.clone());
    let reply = host.control.get::<AddedImages>(AddClassics { album, entries: entries.clone() });
    let reply = tokio::select! {
        biased;
        reply = reply => reply,
        () = interrupt.pressed() => return GroupResult { lines: 1, code: CANCELLED },
        result = host.ended() => {
            return GroupResult { lines: 1, code: exit_code_without_answer(result, ui) };
        }
    };
    let (added_images, failure) = match reply {
        Ok(added_images) => (added_images, None),
        // One entry failed. The failure has the reply for those before it.
        Err(failure) => {
            let reply = Reply::from_failure(&failure).and_then(|reply| reply.try_into().ok());
            (reply.unwrap_or_default(), Some(Failure { reply: None, ..failure }))
        }
    };
    let line_replies = AddClassics::split_reply(&entries, added_images);
    let lines = line_replies.len();
    for reply in line_replies {
        // An error means that nobody reads the output, which is no failure.
        drop(ui.print_reply(&Reply::Added(reply)));
    }
    match failure {
        None => GroupResult { lines, code: 0 },
        Some(failure) => GroupResult { lines: lines + 1, code: report_failure(ui, &failure) },
    }
}

/// A line that cannot be read.
#[derive(Debug)]
struct LineError {
    failure: Failure,
    /// Whether the rest of the script cannot be read either.
    ends_script: bool,
}

/// Reads the lines of standard input, on a thread of its own. So the process can end while the thread still waits for input.
fn read_lines() -> mpsc::Receiver<Result<String>> {
    let (line_sender, lines) = mpsc::channel(GROUP_MAX);
    std::thread::spawn(move || {
        let mut input = std::io::stdin().lock();
        while let Some(line) = next_line(&mut input).transpose() {
            let ends_script = line.as_ref().is_err_and(|line_error| line_error.ends_script);
            let line = line.map_err(|line_error| line_error.failure);
            if line_sender.blocking_send(line).is_err() || ends_script {
                return;
            }
        }
    });
    lines
}

/// Reads the next line, without its line end. Returns `None` after the last one. If a line is too long, the rest of it is skipped
/// and not kept in memory.
fn next_line(input: &mut impl BufRead) -> Result<Option<String>, LineError> {
    let unreadable_script = |e| LineError {
        failure: Failure::new(
            Code::Internal,
            format!("cannot read the script: {e}"),
            "check the file it comes from",
        ),
        ends_script: true,
    };
    let unreadable_line = |code, why: String, hint: &str| {
        let failure = Failure::new(code, why, hint);
        Err(LineError { failure, ends_script: false })
    };
    let mut bytes = Vec::new();
    let limit = LINE_BYTES_MAX + 1;
    input.by_ref().take(limit).read_until(b'\n', &mut bytes).map_err(unreadable_script)?;
    if bytes.is_empty() {
        return Ok(None);
    }
    // UTF-16 without a byte-order mark can be told by its zeros: there is one beside each Latin letter.
    if encoding::is_utf_16(&bytes) || bytes.contains(&0) {
        let failure = encoding::utf_16_failure(Code::Usage, "the script");
        return Err(LineError { failure, ends_script: true });
    }
    if bytes.last() == Some(&b'\n') {
        bytes.pop();
    } else if bytes.len() as u64 == limit {
        input.skip_until(b'\n').map_err(unreadable_script)?;
        let why = format!("a line of the script is longer than {}", commands::ui::bytes(LINE_BYTES_MAX));
        return unreadable_line(Code::TooLarge, why, "cut it into several commands");
    }
    String::from_utf8(bytes).map(Some).or_else(|_| {
        let why = "a line of the script is not UTF-8".to_owned();
        unreadable_line(Code::Usage, why, "save the script as UTF-8")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_have_a_limit() {
        let max = LINE_BYTES_MAX as usize;
        let fits = "x".repeat(max);
        let text = format!("{fits}\n{fits}y\nshort\n\n{fits}");
        let mut input = text.as_bytes();
        let mut next = || next_line(&mut input);
        assert_eq!(next().unwrap().unwrap(), fits);
        assert_eq!(next().unwrap_err().failure.code, Code::TooLarge);
        assert_eq!(next().unwrap().as_deref(), Some("short"));
        assert_eq!(next().unwrap().as_deref(), Some(""));
        assert_eq!(next().unwrap().unwrap(), fits);
        assert!(next().unwrap().is_none());
    }

    #[test]
    fn only_utf_8_is_read() {
        let check = |mut bytes: &[u8], ends_script: bool| {
            let line_error = next_line(&mut bytes).unwrap_err();
            assert_eq!((line_error.failure.code, line_error.ends_script), (Code::Usage, ends_script));
            assert!(line_error.failure.hint.ends_with("as UTF-8"), "{line_error:?}");
        };
        check(b"\xff\nfine", false);
        let utf_16 = |order: fn(u16) -> [u8; 2], text: &str| -> Vec<u8> {
            text.encode_utf16().flat_map(order).collect()
        };
        for order in [u16::to_le_bytes, u16::to_be_bytes] {
            check(&utf_16(order, "\u{feff}/getImages\n"), true);
            check(&utf_16(order, "/getImages\n"), true);
            check(&utf_16(order, "\u{feff}写真\n"), true);
        }
    }
}
