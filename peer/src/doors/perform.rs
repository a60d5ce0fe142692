//! Carries out one command that was parsed into a [`DoorTask`], and shows its answer. The shell command, scripts and the prompt
//! all use this.
//!
//! [`run_until_interrupt`] is the entry point, and decides what Ctrl-C does. [`run_door_task`] has one case for each kind of task.
//! Most send a request to the node (the running peer) over its control socket, and show a progress line until the reply comes.

use std::cell::RefCell;
use std::io::ErrorKind;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::drawing::{self, PreviewOutput};
use super::interrupt::Interrupt;
use super::lasting_news::LastingNews;
use super::recipe_names::{is_list_without_hashes, with_image_names};
use super::{compare, cut_off, folder, join, password, repeat};
use commands::DoorTask;
use commands::api::{
    Code, Failure, Index, IndexFaces, News, Purge, QuitAlbum, Reply, Request, Result, ShownImage,
};
use commands::control::{Control, ReadReply, was_ending};
use commands::host::run_blocking;
use commands::ui::{Meter, Paint, Ui, picture, render_reply};

/// How often the progress display is redrawn while the node reports nothing.
const REDRAW_INTERVAL: Duration = Duration::from_millis(50);

/// Why a command ended without showing its whole answer.
#[derive(Debug)]
pub enum CommandError {
    Failure(Box<Failure>),
    /// Nobody reads the output any more (a broken pipe). This is no failure.
    BrokenPipe,
}

impl CommandError {
    /// Whether the node was just ending and so has done nothing.
    pub fn was_ending(&self) -> bool {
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
pub async fn run_until_interrupt(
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
        DoorTask::Join(_) => true,
        _ => false,
    }
}

async fn run_door_task(
    task: DoorTask,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    if let DoorTask::Ask(request) = &task
        && !super::feeders::may_share(request, control, ui).await?
    {
        ui.print_message("nothing was shared\n");
        stop.cancel();
        return Ok(());
    }
    if let DoorTask::Ask(request) = &task
        && !Box::pin(super::uncovering::may_go_on(request, control, ui)).await?
    {
        ui.print_message("nothing was changed\n");
        stop.cancel();
        return Ok(());
    }

    match task {
        DoorTask::Join(newcomer) => join::join_with_new_account(newcomer, control, ui, stop).await?,
        // These lists can be huge and never report a partial failure. So the node's JSON is printed without being parsed.
        DoorTask::Ask(request @ (Request::GetImages(_) | Request::GetMetadata(_))) if ui.json => {
            ui.print_written_reply(ask(request, &control.reading_keys(), ui, stop).await?)?;
        }
        DoorTask::Ask(Request::Purge(purge)) => confirm_and_purge(purge, control, ui, stop).await?,
        DoorTask::Ask(Request::Index(index)) => {
            confirm_and_index(index, Request::from, control, ui, stop).await?
        }
        DoorTask::Ask(Request::IndexFaces(IndexFaces { index, off })) => {
            confirm_and_index(index, |index| IndexFaces { index, off }.into(), control, ui, stop).await?
        }
        DoorTask::Ask(Request::QuitAlbum(quit)) => confirm_and_quit(quit, control, ui, stop).await?,
        DoorTask::Ask(request @ (Request::EnterAlbum(_) | Request::FollowAlbums(_))) => {
            match Box::pin(confirm_and_enter(request, control, ui, stop)).await? {
                Some(reply) => ui.print_reply(&reply)?,
                None => stop.cancel(),
            }
        }
        DoorTask::Ask(Request::ConfirmWords(confirm)) => {
            Box::pin(read_and_confirm_words(confirm, control, ui, stop)).await?
        }
        DoorTask::Ask(mut request @ Request::Recover(_)) => {
            let control = &control.reading_keys();
            let reply =
                Box::pin(super::certificate::ask_and_confirm(&mut request, control, ui, stop)).await?;
            ui.print_reply(&reply)?;
        }
        DoorTask::Ask(request) => ask_and_print(request, control, ui, stop).await?,
        DoorTask::CutOff { who, request } => {
            if cut_off::secure_last_copies(who, control, ui, stop).await? {
                ask_and_print(request, control, ui, stop).await?;
            } else {
                ui.print_message("nobody was shut out\n");
                stop.cancel();
            }
        }
        DoorTask::Confirm { text, request } => {
            if run_blocking(move || password::is_confirmed(&text, "Go on? Type yes: ")).await? {
                ask_and_print(request, control, ui, stop).await?;
            } else {
                ui.print_message("nothing was changed\n");
                stop.cancel();
            }
        }
        DoorTask::AddVault { request, password_from } => {
            let reply = super::add_vault::run(request, password_from, control, ui, stop).await?;
            ui.print_reply(&reply)?;
        }
        DoorTask::Open(request) => {
            let reply = ask_with_progress(request, control, ui, stop).await?;
            if let Reply::Saved(saved) = &reply {
                open_viewer(&saved.path).await?;
            }
            if ui.json {
                ui.print_reply(&reply)?;
            } else {
                ui.print_remark("the system's viewer has a copy; /save NAME makes one that you can edit");
                if matches!(&reply, Reply::Saved(saved) if saved.lacks_turn) {
                    ui.print_message("it is not turned there: only photos that calotype can draw are\n");
                }
            }
        }
        DoorTask::Browse(sheet) => Box::pin(super::browse::run(sheet, control, ui, stop)).await?,
        DoorTask::Show { request, width } => drawing::show(request, width, control, ui, stop).await?,
        DoorTask::Preview { request, out, width, beside } => {
            let output = PreviewOutput { out, width, beside };
            let (reply, drawing) = drawing::preview(request, output, control, ui, stop).await?;
            let reply = if ui.json { reply } else { with_image_names(reply, control).await };
            show_result(reply, drawing.as_deref(), ui)?;
        }
        DoorTask::Compare { request, out, width } => {
            picture::ask_terminal(ui);
            let shown: ShownImage = ask_with_progress(request, control, ui, stop).await?.try_into()?;
            let (result, drawing) = compare::compare(shown, out, width, *ui).await?;
            show_result(Reply::Compared(Box::new(result)), drawing.as_deref(), ui)?;
        }
        DoorTask::Watch if ui.json => {
            let mut notices = control.watch().await?;
            while let Some(notice) = notices.next().await? {
                ui.print_notice(&notice)?;
            }
        }
        DoorTask::Watch => {
            let mut notices = LastingNews::new(control.watch().await?);
            while let Some(notice) = notices.next().await? {
                if !matches!(notice.news, News::BytesReady { .. }) {
                    ui.print_notice(&with_image_names(notice, control).await)?;
                }
            }
        }
        DoorTask::WatchFolder(folder) => folder::run(&folder, control, ui, stop).await?,
        DoorTask::Follow(export) => super::follow::run(export, control, ui, stop).await?,
        DoorTask::Repeat { every, line, request, json } => {
            let ui = Ui { json: json || ui.json, ..*ui };
            repeat::run(every, &line, &request, &control.reading_keys(), &ui).await?;
        }
        DoorTask::Gallery(wish) => Box::pin(web::print_link(wish, control, ui)).await??,
        DoorTask::ChangeSetting(change) => {
            let album = change.typed_album();
            let is_calotype_running = true;
            ui.print_local_answer(&commands::LocalAnswer::ChangedSetting(
                change.write(is_calotype_running)?,
            ))?;

            if let Some(album) = album {
                Box::pin(warn_of_unknown_album(album, control, ui)).await;
            }
        }
        DoorTask::Local(local) => ui.print_local_answer(&local)?,
        DoorTask::NeedsPassword { .. } => {
            return Err(
                Failure::new(Code::Auth, "there is no password yet", "give --password-file FILE").into()
            );
        }
    }
    Ok(())
}

/// Says so if the album that was named for the watched folder is not here. The setting stays, since the album may still come.
pub(super) async fn warn_of_unknown_album(album: String, control: &Control, ui: &Ui) {
    let mut request = commands::api::GetImages { album: Some(album), ..Default::default() };
    request.select.limit = Some(0);

    if let Err(failure) = control.ask_at_once(request.into()).await
        && matches!(failure.code, Code::NotFound | Code::Ambiguous)
    {
        let (message, hint) = (terminal::clean(&failure.message), terminal::clean(&failure.hint));
        ui.print_message(&format!("warning: nothing is added from the folder for now: {message}\n"));
        ui.print_message(&ui.spell_offers(&format!("{hint}\n")));
    }
}

/// The usual case: sends a request, and prints the reply.
async fn ask_and_print(
    request: Request,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let makes_account = matches!(request, Request::Register { .. });
    let reply = match ask_with_progress(request, &control.reading_keys(), ui, stop).await {
        // It was stopped before an account was made, so there is nothing to show.
        Err(failure) if makes_account && !failure.has_reply() && stop.is_cancelled() => {
            return Ok(());
        }
        reply => reply?,
    };
    ui.print_reply(&reply)?;
    if let Reply::Approving(_) = reply {
        // The reply has a code by which another device joins this account. It is valid only while somebody waits for that device.
        ui.print_reply(&ask_with_progress(Request::Approval, control, ui, stop).await?)?;
    }
    Ok(())
}

async fn read_and_confirm_words(
    mut confirm: commands::api::ConfirmWords,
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

/// Without `--yes` the node first answers with a question, and purges only when that is confirmed.
async fn confirm_and_purge(
    purge: Purge,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let reply = ask_with_progress(purge.clone().into(), &control.reading_keys(), ui, stop).await?;
    let Reply::PurgeQuestion(question) = &reply.clone().without_keys() else {
        return Ok(ui.print_reply(&reply)?);
    };
    let text = render_reply(&reply, Paint::Plain, None).out;
    if !run_blocking(move || password::is_confirmed(&text, "Delete permanently? Type yes: ")).await? {
        ui.print_message("nothing was deleted\n");
        stop.cancel();
        return Ok(());
    }
    ask_and_print(purge.confirmed(question).into(), control, ui, stop).await
}

/// As [`confirm_and_purge`], for quitting an album.
async fn confirm_and_quit(
    quit: QuitAlbum,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let reply = ask_with_progress(quit.into(), &control.reading_keys(), ui, stop).await?;
    let Reply::QuitQuestion(question) = &reply.clone().without_keys() else {
        return Ok(ui.print_reply(&reply)?);
    };
    let text = ui.spell_offers_about(&reply, |reply| render_reply(reply, Paint::Plain, None).out);
    if !run_blocking(move || password::is_confirmed(&text, "Quit the album? Type yes: ")).await? {
        ui.print_message("nothing was changed\n");
        stop.cancel();
        return Ok(());
    }
    ask_and_print(QuitAlbum::confirmed(question).into(), control, ui, stop).await
}

/// As [`confirm_and_purge`], for entering an album that replaces another. Returns the reply, unless the person says no.
pub(super) async fn confirm_and_enter(
    request: Request,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<Option<Reply>> {
    let reply = ask_with_progress(request, &control.reading_keys(), ui, stop).await?;
    let Reply::FollowQuestion(question) = &reply else { return Ok(Some(reply)) };

    let notes = ui.spell_offers_about(&reply, |reply| render_reply(reply, Paint::Plain, None).notes);
    let text = notes + &render_reply(&reply, Paint::Plain, None).out;
    if !run_blocking(move || password::is_confirmed(&text, "Follow? Type yes: ")).await? {
        ui.print_message("you have not followed\n");
        return Ok(None);
    }

    let confirmed = commands::api::FollowAlbums::confirmed(question);
    ask_with_progress(confirmed.into(), control, ui, stop).await.map(Some)
}

/// As [`confirm_and_purge`], for the download of the model.
async fn confirm_and_index(
    index: Index,
    request: impl Fn(Index) -> Request,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let reply = ask_with_progress(request(index.clone()), control, ui, stop).await?;
    let (Reply::IndexQuestion(_) | Reply::FacesQuestion(_)) = &reply else {
        return Ok(ui.print_reply(&reply)?);
    };
    let text = render_reply(&reply, Paint::Plain, None).out;
    if !run_blocking(move || password::is_confirmed(&text, "Download it? Type yes: ")).await? {
        ui.print_message("nothing was downloaded\n");
        stop.cancel();
        return Ok(());
    }
    ask_and_print(request(index.confirmed()), control, ui, stop).await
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
    let needs_hashes = ui.json || matches!(&request, Request::Picture(picture) if picture.recipe.is_some());

    let answer = match ask(request, control, ui, stop).await {
        Ok(reply) => {
            let (reply, warning) = Box::pin(commands::OtherVersion::add_to(reply, control)).await;
            ui.print_message(&ui.spell_offers(&warning.unwrap_or_default()));
            fail_if_incomplete(reply)
        }
        Err(failure) => Err(failure),
    };

    match answer {
        answer if needs_hashes => answer,
        Ok(reply) if is_list_without_hashes(&reply) => Ok(reply),
        Ok(reply) => Ok(with_image_names(reply, control).await),
        Err(failure) => Err(with_image_names(failure, control).await),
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
        Some(failure) => Err(Failure { reply: reply.for_failure(), ..failure }),
    }
}

/// Opens a picture in the system's viewer.
pub(super) async fn open_viewer(path: &str) -> Result<()> {
    platform::process::show_file(path.as_ref()).await.map_err(|error| {
        Failure::new(
            Code::Internal,
            error.to_string(),
            "/save NAME PATH writes it where another program finds it",
        )
    })
}
