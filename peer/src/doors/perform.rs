//! Carries out one command that was parsed into a [`DoorTask`], and shows its answer. The shell command, scripts and the prompt
//! all use this.
//!
//! [`run_until_interrupt`] is the entry point, and decides what Ctrl-C does. [`run_door_task`] has one case for each kind of task.
//! Most send a request to the node (the running peer) over its control socket, and show a progress line until the reply comes.

use std::cell::RefCell;
use std::io::ErrorKind;
use std::time::Duration;

use cli::api::Command as _;
use tokio_util::sync::CancellationToken;

use super::drawing;
use super::interrupt::Interrupt;
use super::preview::PreviewOptions;
use super::question::ask_and_confirm;
use super::recipe_names::with_image_names_in_reply;
use super::{compare, folder, join, password, repeat};
use cli::DoorTask;
use cli::api::{
    Approval, Code, ConfirmWords, DeviceCode, Failure, FindWatchedAlbum, GetImages, GetMetadata,
    PartlyDone as _, Picture, Register, Reply, Request, Result, SavedFile, ShownImage, Watched,
};
use cli::control::{Control, ReadReply, was_ending};
use cli::host::run_blocking;
use cli::settings::SettingChange;
use cli::ui::{Meter, Ui, picture};

/// How often the progress display is redrawn while the node reports nothing.
const REDRAW_INTERVAL: Duration = Duration::from_millis(50);

/// Why a command ended without showing its whole answer.
#[derive(Debug)]
pub(crate) enum CommandError {
    Failure(Box<Failure>),
    /// The person has answered a question with no, and was told what that means.
    Declined,
    /// Nobody reads the output any more (a broken pipe). This is no failure.
    BrokenPipe,
}

impl CommandError {
    /// Whether the node was just ending and so has done nothing.
    pub(crate) fn was_ending(&self) -> bool {
        matches!(self, CommandError::Failure(failure) if was_ending(failure))
    }
}

impl From<Failure> for CommandError {
    fn from(failure: Failure) -> Self {
        CommandError::Failure(Box::new(failure))
    }
}

impl From<std::io::Error> for CommandError {
    fn from(error: std::io::Error) -> Self {
        if error.kind() == ErrorKind::BrokenPipe {
            return CommandError::BrokenPipe;
        }
        Failure::new(Code::Internal, format!("cannot write the output: {error}"), "check where it goes")
            .into()
    }
}

/// Runs a command and shows the answer. Its password, if it needs one, must have been read before.
///
/// Returns `None` if Ctrl-C stopped it. Most commands are dropped at once then. Some are told to stop, and are waited for until
/// they have shown what was done by then; if that is a failure, it is returned. A second Ctrl-C does not wait.
pub(crate) async fn run_until_interrupt(
    task: DoorTask,
    control: &Control,
    ui: &Ui,
    interrupt: &mut Interrupt,
) -> Option<Result<(), CommandError>> {
    let stop = CancellationToken::new();
    let is_waited_for = is_waited_for_after_interrupt(&task);
    let work = run_door_task(task, control, ui, &stop);
    // When this function returns, work on other threads of this process is told to stop too.
    let _stop_guard = stop.clone().drop_guard();
    tokio::pin!(work);
    loop {
        tokio::select! {
            result = &mut work => return match result {
                Ok(()) if stop.is_cancelled() => None,
                result => Some(result),
            },
            () = interrupt.pressed() => {
                if !is_waited_for || stop.is_cancelled() {
                    return None;
                }
                stop.cancel();
            }
        }
    }
}

fn is_waited_for_after_interrupt(task: &DoorTask) -> bool {
    match task {
        DoorTask::Ask(request) => request.is_awaited_after_stop(),
        // The server may have the new account already, and the answer has its recovery words.
        DoorTask::Join { .. } => true,
        _ => false,
    }
}

async fn run_door_task(
    task: DoorTask,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    match task {
        DoorTask::Join { begin, was_asked_for_name } => {
            join::join_with_new_account(begin.take()?, was_asked_for_name, control, ui, stop).await?
        }
        // These lists can be huge and never report a partial failure. So the node's JSON is printed without being parsed.
        DoorTask::Ask(request) if ui.json && (request.is::<GetImages>() || request.is::<GetMetadata>()) => {
            ui.print_written_reply(ask(request, control, ui, stop).await?)?;
        }
        DoorTask::Ask(request) if request.is::<ConfirmWords>() => {
            Box::pin(read_and_confirm_words(request.take()?, control, ui, stop)).await?
        }
        DoorTask::Ask(request) => ask_and_print(request, control, ui, stop).await?,
        DoorTask::AddVault { request, password_from } => {
            ui.print_reply(&super::add_vault::run(request, password_from, control, ui, stop).await?)?;
        }
        DoorTask::Open(request) => {
            let reply = ask_with_progress(request, control, ui, stop).await?;
            let saved: SavedFile = reply.clone().take()?;
            open_viewer(&saved.path).await?;

            if ui.json {
                ui.print_reply(&reply)?;
            } else {
                ui.print_remark("the system's viewer has a copy; \0/save NAME makes one that you can edit");
                if saved.lacks_turn {
                    ui.print_message("it is not turned there: only photos that calotype can draw are\n");
                }
            }
        }
        DoorTask::Browse(sheet) => {
            Box::pin(super::browse::run(sheet.take_in_album()?, control, ui, stop)).await?
        }
        DoorTask::Show { mut request, width } => {
            // Whoever reads the path from JSON may write to the file, so they get a copy.
            if let Some(picture) = request.get_mut::<Picture>() {
                picture.copy = ui.json;
            }
            drawing::show(request, width, control, ui, stop).await?
        }
        DoorTask::Preview { request, out, width, beside } => {
            let typed_recipe = request.get::<Picture>().and_then(|picture| picture.recipe.clone());
            let output = PreviewOptions { out, width, beside, typed_recipe };
            let (reply, drawing) = drawing::preview(request, output, control, ui, stop).await?;
            let reply = if ui.json { reply } else { with_image_names_in_reply(reply, control).await };
            show_result(reply, drawing.as_deref(), ui)?;
        }
        DoorTask::FilterSheet(request) => Box::pin(drawing::filter_sheet(request, control, ui, stop)).await?,
        DoorTask::Compare { request, out, width } => {
            picture::ask_terminal(ui);
            let shown: ShownImage = ask_with_progress(request, control, ui, stop).await?.take()?;
            let (result, drawing) = compare::compare(shown, out, width, ui.clone()).await?;
            show_result(Reply::new(result), drawing.as_deref(), ui)?;
        }
        DoorTask::Watch(Watched::News { since }) => {
            Box::pin(super::watching::news(since, control, ui)).await?
        }
        DoorTask::Watch(Watched::Messages) => super::watching::messages(control, ui).await?,
        DoorTask::SaveToOutput(save) => {
            Box::pin(super::save_to_output::run(save.take_in_album()?, control, ui, stop)).await?
        }
        DoorTask::WatchFolder(folder) => folder::run(&folder, control, ui, stop).await?,
        DoorTask::Follow(export) => super::follow::run(export.take_in_album()?, control, ui, stop).await?,
        DoorTask::Repeat { every, line, request, json } => {
            let ui = Ui { json: json || ui.json, ..ui.clone() };
            repeat::run(every, &line, &request, control, &ui).await?;
        }
        DoorTask::Gallery(wish) => Box::pin(gallery_server::print_link(wish, control, ui)).await??,
        DoorTask::ChangeSetting(change) => {
            let is_calotype_running = true;
            Box::pin(change_setting(change, is_calotype_running, Some(control), ui, stop)).await?;
        }
        DoorTask::Local(local) => ui.print_reply(&local)?,
        DoorTask::NeedsPassword { .. } => {
            return Err(
                Failure::new(Code::Auth, "there is no password yet", "give --password-file FILE").into()
            );
        }
    }
    Ok(())
}

/// Writes a setting. If it names an album for the watched folder, the node first asks whether those who see that album may get the
/// folder's photos. Without a node, or without that album, the setting is stored too, since the files would wait for that yes.
pub(super) async fn change_setting(
    change: SettingChange,
    is_calotype_running: bool,
    control: Option<&Control>,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let mut unknown_album = None;
    if let Some(((dir, album, file), control)) = change.typed_feed().zip(control) {
        let find =
            FindWatchedAlbum { dir, exclude: Vec::new(), settings_file: Some(file) }.in_album(Some(album));

        match Box::pin(ask_and_confirm(&mut find.into(), control, ui, stop)).await {
            Err(CommandError::Failure(failure)) if failure.question.is_none() => {
                unknown_album = Some(failure)
            }
            result => drop(result?),
        }
    }
    ui.print_reply(&Reply::new(change.write(is_calotype_running)?))?;

    if let Some(failure) = unknown_album {
        let (message, hint) = (terminal::clean(&failure.message), terminal::clean_advice(&failure.hint));
        ui.print_message(&format!("warning: nothing is added from the folder for now: {message}\n"));
        ui.print_message(&format!("{hint}\n"));
    }
    Ok(())
}

/// The usual case: sends a request, puts the node's questions to the person, and prints the reply.
async fn ask_and_print(
    mut request: Request,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let reply = match Box::pin(ask_and_confirm(&mut request, control, ui, stop)).await {
        // It was stopped before an account was made, so there is nothing to show.
        Err(CommandError::Failure(failure))
            if request.is::<Register>() && !failure.has_reply() && stop.is_cancelled() =>
        {
            return Ok(());
        }
        reply => reply?,
    };

    ui.print_reply(&reply)?;
    if reply.get::<DeviceCode>().is_some() {
        // The reply has a code by which another device joins this account. It is valid only while somebody waits for that device.
        ui.print_reply(&ask_with_progress(Approval {}.into(), control, ui, stop).await?)?;
    }
    Ok(())
}

async fn read_and_confirm_words(
    mut confirm: ConfirmWords,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    if let Some(source) = confirm.source.take() {
        match run_blocking(move || password::read_recovery_words(&source)).await? {
            Ok(words) => confirm.words = words,
            Err(password::NoPassword::Failure(failure)) => return Err(failure.into()),
            Err(password::NoPassword::Cancelled) => {
                stop.cancel();
                return Ok(());
            }
        }
    }
    ask_and_print(confirm.into(), control, ui, stop).await
}

fn show_result(reply: Reply, drawing: Option<&str>, ui: &Ui) -> Result<(), CommandError> {
    if let Some(drawing) = drawing {
        ui.print_drawing(drawing)?;
    }
    Ok(ui.print_reply(&reply)?)
}

/// Asks the node and shows the progress. If only a part was done, returns a failure that has the reply in it.
pub(super) async fn ask_with_progress(
    request: Request,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<Reply> {
    // The recipe that comes with a picture for `preview` is still to be applied.
    let needs_hashes = ui.json || request.get::<Picture>().is_some_and(|picture| picture.recipe.is_some());

    match ask(request, control, ui, stop).await.and_then(fail_if_incomplete) {
        answer if needs_hashes => answer,
        Ok(reply) => Ok(with_image_names_in_reply(reply, control).await),
        Err(failure) => match failure.any_reply().cloned() {
            Some(part) => Err(with_image_names_in_reply(part, control).await.attached_to(failure)),
            None => Err(failure),
        },
    }
}

/// Asks the node and shows the progress. `T` is the parsed [`Reply`], or its JSON text.
async fn ask<T: ReadReply>(
    request: Request,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<T> {
    let meter = RefCell::new(Meter::new(ui));
    let reply = control.ask_until(request, stop, |progress| meter.borrow_mut().update(progress));
    tokio::pin!(reply);
    let mut ticks = tokio::time::interval(REDRAW_INTERVAL);
    let reply = loop {
        tokio::select! {
            reply = &mut reply => break reply,
            _ = ticks.tick() => meter.borrow_mut().tick(),
        }
    };
    meter.borrow_mut().clear();
    reply
}

/// Turns a reply into a failure if it says that something was not done, so that scripts notice.
pub(super) fn fail_if_incomplete(reply: Reply) -> Result<Reply> {
    // A reply's `shortfall` says which part of the request was not done.
    match reply.as_show().shortfall() {
        None => Ok(reply),
        Some(failure) => Err(reply.attached_to(failure)),
    }
}

/// Opens a picture in the system's viewer.
pub(super) async fn open_viewer(path: &str) -> Result<()> {
    platform::process::show_file(path.as_ref()).await.map_err(|error| {
        Failure::new(
            Code::Internal,
            error.to_string(),
            "\0/save NAME PATH writes it where another program finds it",
        )
    })
}
