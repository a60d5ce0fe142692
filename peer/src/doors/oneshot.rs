//! Runs one command from the shell, such as `calotype list`.
//!
//! 1. It reads the password, if the command needs one.
//! 2. It connects to the node (the running peer), or starts one in this process if none runs.
//! 3. A node of its own first takes in the changes of the members that it can reach.
//! 4. It carries out the command, and prints the answer.
//! 5. A node of its own ends with the process, so it first waits a moment until other members have the change.
//!
//! The second half of the file turns the ways in which a command or the node can end into exit codes. Scripts, the prompt and the
//! gallery use these too.

use std::time::Instant;

use cli::api::Command as _;
use node::ids::AlbumLabel;
use tokio_util::sync::CancellationToken;

use super::interrupt::Interrupt;
use super::password::{self, NoPassword};
use super::perform::{CommandError, change_setting};
use super::second_reading::run_typed_task;
use super::service::offer;
use super::{CANCELLED, Invocation, block_on, report_failure};
use cli::DoorTask;
use cli::api::{AddLibrary, Code, Failure, Invite, InviteBack, Request, Result, Sync};
use cli::control::{Control, MAYBE_DONE_HINT};
use cli::host::{Host, LOCK_WAIT};
use cli::ui::Ui;
use household::Gathering;

/// How long the process waits at its end until others have the change, in milliseconds.
pub(crate) const SYNC_MS: u64 = 2_000;

/// Runs the task of a command. Returns the exit code.
pub(crate) fn run_task(invocation: &Invocation, task: Result<DoorTask>) -> Result<u8> {
    let ui = invocation.ui();
    let task = task?;

    let home = &invocation.settings.home.value;
    let mut name_check = Ok(());
    if let Some(user) = password::new_name_of(&task, home) {
        let check = async {
            // This task makes no home, so none is left behind if the person gives up.
            let host = Host::open_for(
                &DoorTask::Ask(cli::api::Status::default().in_current_album().into()),
                &invocation.settings,
            )
            .await?;
            name_check = host.control.get(cli::api::CheckNewName { user: user.clone() }).await.map(drop);
            host.close().await;
            Ok(())
        };
        block_on(check)?;
    }

    match password::complete_typed_task(task, home, name_check, &ui) {
        Ok(DoorTask::Local(local)) => Ok(super::exit_code_of_output(ui.print_reply(&local))),
        Ok(DoorTask::ChangeSetting(change)) => block_on(async {
            let is_calotype_running = Control::attach(&invocation.settings.home.value).await.is_some();
            let host = match change.typed_feed() {
                Some(_) => Box::pin(Host::open(&invocation.settings)).await.ok(),
                None => None,
            };

            let (control, never) = (host.as_ref().map(|host| &host.control), CancellationToken::new());
            let result = Box::pin(change_setting(change, is_calotype_running, control, &ui, &never)).await;
            if let Some(host) = host {
                host.close().await;
            }
            Ok(exit_code_with_note(result, None, &ui))
        }),
        Ok(task) => block_on(run_with_node(invocation, task, &ui)),
        Err(NoPassword::Failure(failure)) => Err(failure),
        Err(NoPassword::Cancelled) => Ok(CANCELLED),
    }
}

async fn run_with_node(invocation: &Invocation, task: DoorTask, ui: &Ui) -> Result<u8> {
    ui.scope.note_album_argument(&task, None);

    let mut interrupt = Interrupt::listen()?;
    let deadline = Instant::now() + LOCK_WAIT;
    let (host, people, code) = loop {
        let host = tokio::select! {
            host = Host::open_only_for(&task, &invocation.settings) => host?,
            () = interrupt.pressed() => return Ok(CANCELLED),
        };
        let people = tokio::select! {
            people = Box::pin(Gathering::for_task(&task, &invocation.settings)) => people,
            () = interrupt.pressed() => break (host, Gathering::default(), CANCELLED),
        };
        if !invocation.no_sync {
            let album = invocation.flags.album.clone();
            tokio::select! {
                () = Box::pin(host.take_in_changes(&task, &invocation.parsed_line, album, ui)) => {}
                () = interrupt.pressed() => break (host, people, CANCELLED),
            }
        }

        let code = tokio::select! {
            // An answer that has arrived counts, even if the node has ended.
            biased;
            result = run_typed_task(invocation, task.clone(), &invocation.parsed_line, &host.control, ui, &mut interrupt) => match result {
                // The node belonged to another command, which was just ending. Try again with the next node or our own.
                Some(Err(error)) if error.was_ending() && Instant::now() < deadline => continue,
                Some(result) => exit_code_with_note(result, host.missing_home_note(&invocation.settings), ui),
                None => CANCELLED,
            },
            ended = host.ended() => exit_code_of_ended_task(&task, ended, ui),
        };
        break (host, people, code);
    };
    // Only a running node can let an invited person in, and this one is about to end.
    if code == 0 && host.is_own() && !ui.json && (task.asks::<Invite>() || task.asks::<InviteBack>()) {
        ui.print_message("to let your guest in, keep calotype running here: calotype up\n");
        if offer::is_invitation(&task) {
            offer::mention(&invocation.settings, &invocation.flags, &host, ui);
        }
    }
    // With the code `partial`, too, a part of the change was made.
    let has_changed = code == 0 || code == Code::Partial.exit_code();
    if let Some(sync) = sync_request(&task) {
        host.pass_on_change((!invocation.no_sync && has_changed).then_some(sync), ui, interrupt.pressed())
            .await;
    }
    people.leave().await;
    host.close().await;
    Ok(code)
}

/// The request to wait for other members, for commands that change something.
pub(crate) fn sync_request(task: &DoorTask) -> Option<Request> {
    let album = match task {
        DoorTask::AddVault { request, .. } if request.is::<AddLibrary>() => {
            return Some(cli::api::SendToVaults {}.into());
        }
        // Only the node knows in which album these have written.
        DoorTask::Ask(request) if request.is::<cli::api::Undo>() || request.is::<cli::api::InAllAlbums>() => {
            Some(node::images::view::LAST_CHANGED_ALBUM.into())
        }
        DoorTask::Ask(request) | DoorTask::AddVault { request, .. } if request.changes() => {
            request.changed_album().map(AlbumLabel::from)
        }
        DoorTask::Browse(sheet) => sheet.album.clone(),
        // `None` is the current album. Joining an album makes it that.
        DoorTask::Join { .. } => None,
        _ => return None,
    };
    let sync = Sync { timeout_ms: SYNC_MS, quiet: true, one_copy: false }.in_album(album);
    Some(sync.into())
}

/// The exit code of a command. A failure is shown, and so is a note for people. After a failure that goes into the hint, so that the
/// error keeps its two lines.
pub(crate) fn exit_code_with_note(mut result: Result<(), CommandError>, note: Option<String>, ui: &Ui) -> u8 {
    if let Some(note) = note.filter(|_| !ui.json) {
        match &mut result {
            Err(CommandError::Failure(failure)) => failure.hint = format!("{}. But {note}", failure.hint),
            _ => ui.print_message(&format!("{note}\n")),
        }
    }
    match result {
        Ok(()) | Err(CommandError::BrokenPipe) => 0,
        Err(CommandError::Declined) => CANCELLED,
        Err(CommandError::Failure(failure)) => report_failure(ui, &failure),
    }
}

/// The exit code when the node of this process ends while a task runs. A failure is shown.
pub(crate) fn exit_code_of_ended_task(task: &DoorTask, node_result: Result<()>, ui: &Ui) -> u8 {
    exit_code_of_early_end(result_of_ended_task(task, node_result), ui)
}

fn result_of_ended_task(task: &DoorTask, node_result: Result<()>) -> Result<()> {
    match task {
        // These wait for no answer: they run until somebody stops them.
        DoorTask::Watch(_) | DoorTask::WatchFolder(_) | DoorTask::Follow(_) | DoorTask::Repeat { .. } => {
            node_result
        }
        DoorTask::Browse(_) => node_result,
        _ => Err(failure_without_answer(node_result)),
    }
}

/// The exit code when the node of this process ends before it has answered a request. The failure is shown.
pub(crate) fn exit_code_without_answer(node_result: Result<()>, ui: &Ui) -> u8 {
    report_failure(ui, &failure_without_answer(node_result))
}

fn failure_without_answer(node_result: Result<()>) -> Failure {
    let shut_down = || {
        let message = "another program ended calotype before it answered";
        Failure::new(Code::Unreachable, message, MAYBE_DONE_HINT)
    };
    // A node without a failure of its own was shut down by a request.
    node_result.err().unwrap_or_else(shut_down)
}

/// The exit code when the node of this process ends while no command waits for it: 0 if a request has shut it down, else the code
/// of its failure, which is shown.
pub(crate) fn exit_code_of_early_end(node_result: Result<()>, ui: &Ui) -> u8 {
    node_result.map_or_else(|failure| report_failure(ui, &failure), |()| 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_without_an_answer_has_failed() {
        let code = |task: &DoorTask| result_of_ended_task(task, Ok(())).map_err(|failure| failure.code);
        assert_eq!(
            code(&DoorTask::Ask(cli::api::Status::default().in_current_album().into())),
            Err(Code::Unreachable)
        );
        assert_eq!(code(&DoorTask::Watch(cli::api::Watched::Messages)), Ok(()));
    }
}
