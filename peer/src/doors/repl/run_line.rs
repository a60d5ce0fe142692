//! Carries out a line that was typed at the prompt, and shows the answer.
//!
//! The steps are: parse the line, read a password if the command needs one, make sure that the node (the running peer) is still
//! there, and run the command. A failure in any of them is shown, and the prompt goes on. `paste.rs` calls this for each line.

use super::correction::corrected_line;
use super::news::TerminalUse;
use super::{AfterLine, Prompt, own_album};
use crate::doors::interrupt::Interrupt;
use crate::doors::line_meaning::{LineMeaning, LineReader, Source};
use crate::doors::password::{self, NoPassword};
use crate::doors::perform::{CommandError, ask_with_progress, run_until_interrupt};
use crate::doors::question::ask_and_confirm;
use crate::doors::report_failure;
use crate::doors::second_reading::{Place, next_try};
use crate::doors::service::offer;
use cli::DoorTask;
use cli::ParsedLine;
use cli::api::{
    Code, CreateAlbum, Duplicates, EnterAlbum, EnteredAlbum, Failure, GetImages, GetMetadata, LeaveAlbum,
    Log, News, Notice, Online, Request, Say, Search, Similar, Trash, Undo,
};
use cli::command_line;
use cli::command_line::TypedLine;
use cli::control::was_ending;
use cli::ui::{Screen, Ui, notice};
use tokio_util::sync::CancellationToken;

impl Prompt<'_> {
    /// Runs one line and shows the answer. Ctrl-C stops it. `is_last`: nothing else was pasted or typed after it.
    pub(super) async fn run_line(
        &mut self,
        line: &str,
        is_last: bool,
        interrupt: &mut Interrupt,
    ) -> AfterLine {
        self.ui.scope.set_album(None);
        let source = Source::Prompt { album: &self.album, next_page: self.next_page.as_ref() };
        let reader = LineReader { invocation: self.invocation, ui: self.ui.clone(), source };
        let meaning = match reader.read(line, self.place()).await {
            Ok(meaning) => meaning,
            Err(failure) => return report_and_correct(&self.ui, &failure, line),
        };
        let is_chat = matches!(meaning, LineMeaning::Chat(_));
        // A `DoorTask` is a parsed command. `ui` is the output as this line's flags (such as `--json`) set it; `self.ui` is the
        // prompt's own.
        let (task, ui, parsed_line) = match meaning {
            LineMeaning::Nothing => return AfterLine::Continue,
            LineMeaning::Quit => return AfterLine::End,
            LineMeaning::Help(text) => {
                let _ = self.ui.print_text(&text);
                return AfterLine::Continue;
            }
            LineMeaning::Chat(text) => {
                let say = Say::new(self.album.label(), &text);
                (DoorTask::Ask(say.into()), self.ui.clone(), ParsedLine::default())
            }
            LineMeaning::Task(task, ui, parsed_line) => (task, ui, parsed_line),
            LineMeaning::Question(..) => unreachable!("the prompt asks for a password at its terminal"),
        };
        self.parsed_line = parsed_line;
        let task = match self.with_password(task).await {
            Ok(task) => task,
            Err(NoPassword::Failure(failure)) => return report_and_stop(&ui, &failure),
            Err(NoPassword::Cancelled) => {
                self.ui.print_remark("cancelled");
                return AfterLine::Stopped;
            }
        };
        match self.ensure_node().await {
            Ok(None) => {}
            Ok(Some(remark)) => self.ui.print_remark(remark),
            Err(failure) => return report_and_stop(&ui, &failure),
        }
        if let Err(failure) = cli::host::wait_while_suspended(&self.host.control, &ui).await {
            return report_and_stop(&ui, &failure);
        }

        // These take the whole screen, so news has to wait.
        if matches!(&task, DoorTask::Browse(_))
            || (matches!(&task, DoorTask::Repeat { .. }) && Screen::fits(&ui))
        {
            self.news.use_terminal(TerminalUse::Exclusive);
        }
        // Ctrl-C is the normal end of these, and needs no remark.
        let only_shows = matches!(task, DoorTask::Watch(_) | DoorTask::Repeat { .. });
        let is_invitation = offer::is_invitation(&task);
        let result = self.run_and_remember(task, &ui, is_chat, interrupt).await;
        if is_invitation && is_last && matches!(result, Some(Ok(()))) {
            self.offer_service(line, &ui).await;
        }
        self.news.use_terminal(TerminalUse::Command);
        match result {
            None if only_shows => AfterLine::Stopped,
            None => {
                self.ui.print_remark("stopped; what was done by then stays");
                AfterLine::Stopped
            }
            Some(Ok(())) => AfterLine::Continue,
            Some(Err(CommandError::Declined)) => AfterLine::Stopped,
            Some(Err(CommandError::BrokenPipe)) => AfterLine::End,
            Some(Err(CommandError::Failure(failure))) => report_and_correct(&ui, &failure, line),
        }
    }

    fn place(&self) -> Place<'_> {
        Place {
            invocation: self.invocation,
            control: Some(self.host.control.clone()),
            album: self.album.label(),
        }
    }

    /// As `Prompt::run_task`, and keeps what the prompt has to know afterwards: its album, and its last changes and chat lines.
    async fn run_and_remember(
        &mut self,
        task: DoorTask,
        ui: &Ui,
        is_chat: bool,
        interrupt: &mut Interrupt,
    ) -> Option<Result<(), CommandError>> {
        self.ui.scope.note_album_argument(&task, self.album.label().as_deref());
        let task = self.own_undo(&task).unwrap_or(task);

        let own_task = self.album.apply_to(task.clone(), &self.host.control).await;

        // `show_missed_changes` lets the news go on.
        let goes_online = task.asks::<Online>();
        if goes_online || own_album::enters_album(&task) {
            self.news.feed.hold_back();
        }
        let mut result = self.run_task(own_task, ui, is_chat, interrupt).await;

        loop {
            let place = self.place();
            let next = Box::pin(next_try(&place, &self.parsed_line, &mut result)).await;
            let Some((next_task, parsed_line)) = next else { break };

            self.parsed_line = parsed_line;
            result = Box::pin(self.run_task(next_task, ui, is_chat, interrupt)).await;
        }

        let has_done_nothing =
            matches!(&result, Some(Err(CommandError::Failure(failure))) if failure.code != Code::Partial);
        if !has_done_nothing {
            self.recent_chat.note(&task);
        }

        if goes_online && matches!(result, Some(Ok(()))) {
            // The reply has listed the changes, but has only counted the chat lines.
            let is_told =
                |notice: &Notice| notice::is_in_history(notice) && !matches!(notice.news, News::Chat { .. });
            self.news.feed.drop_held(is_told).await;
        }

        if matches!(result, Some(Ok(()))) {
            if own_album::changes_current_album(&task) {
                self.album.take_over_current(&self.host.control).await;
            } else if task.asks::<LeaveAlbum>() {
                self.album.leave();
            }
        }
        result
    }

    /// What an `/undo` without digits means, if the last thing done at this prompt was a chat line.
    fn own_undo(&mut self, task: &DoorTask) -> Option<DoorTask> {
        if task.request::<Undo>()?.command.is_some() {
            return None;
        }

        self.recent_chat.undo(self.ui.scope.get().album.as_deref())
    }

    /// After the invitation that `line` has made. While the question stands, no news appears.
    async fn offer_service(&self, line: &str, ui: &Ui) {
        let Ok(TypedLine::Command(words)) = command_line::read(line) else { return };
        let Ok((parsed, _)) = cli::parse_line(&words) else { return };
        let settings = &self.invocation.settings;
        if offer::is_due(settings, &self.invocation.line_flags(parsed.flags), &self.host, ui) {
            self.news.use_terminal(TerminalUse::Exclusive);
            if let Err(failure) = offer::ask(settings, ui).await {
                report_failure(ui, &failure);
            }
        }
    }

    /// Completes a command with its password. While that is typed, no news appears.
    async fn with_password(&self, task: DoorTask) -> Result<DoorTask, NoPassword> {
        if password::source_of(&task).is_none() {
            return Ok(task);
        }

        let home = self.invocation.settings.home.value.clone();
        let name_check = match password::new_name_of(&task, &home) {
            Some(user) => {
                self.host.control.get(cli::api::CheckNewName { user: user.clone() }).await.map(drop)
            }
            None => Ok(()),
        };
        // A node that has just ended is replaced before the command runs.
        let name_check =
            name_check.or_else(|failure| if was_ending(&failure) { Ok(()) } else { Err(failure) });

        self.news.use_terminal(TerminalUse::Exclusive);
        let ui = self.ui.clone();
        let complete = move || password::complete_typed_task(task, &home, name_check, &ui);
        let completed_task = tokio::task::spawn_blocking(complete).await;
        self.news.use_terminal(TerminalUse::Command);
        completed_task.unwrap_or(Err(NoPassword::Cancelled))
    }

    /// Runs a command. Returns `None` if Ctrl-C stopped it. Three cases differ from a command in the shell: the answer to a chat
    /// line is not shown, as the line itself stands right above; a list comes page by page; and an album that is entered becomes the
    /// prompt's own.
    async fn run_task(
        &mut self,
        task: DoorTask,
        ui: &Ui,
        is_chat: bool,
        interrupt: &mut Interrupt,
    ) -> Option<Result<(), CommandError>> {
        // `control` is the connection to the node. `ask_at_once` asks it without showing progress.
        let control = &self.host.control;
        match task {
            DoorTask::Ask(say) if is_chat && !ui.json => tokio::select! {
                reply = control.ask_at_once(say) => Some(reply.map(drop).map_err(CommandError::from)),
                () = interrupt.pressed() => None,
            },
            DoorTask::Ask(list) if has_pages(&list) && !ui.json => {
                tokio::select! {
                    result = self.show_page(list, ui) => Some(result),
                    () = interrupt.pressed() => None,
                }
            }
            DoorTask::Ask(request) if request.is::<EnterAlbum>() || request.is::<CreateAlbum>() => {
                tokio::select! {
                    result = self.enter_album(request, ui) => Some(result),
                    () = interrupt.pressed() => None,
                }
            }
            task => run_until_interrupt(task, control, ui, interrupt).await,
        }
    }

    /// The album is taken from the reply, since another window may have changed the current one again.
    async fn enter_album(&mut self, mut request: Request, ui: &Ui) -> Result<(), CommandError> {
        let control = &self.host.control;
        let reply = ask_and_confirm(&mut request, control, ui, &CancellationToken::new()).await?;

        match reply.get::<EnteredAlbum>() {
            Some(entered) => self.album.enter(entered.album_id.into()),
            None => self.album.take_over_current(control).await,
        }
        Ok(ui.print_reply(&reply)?)
    }

    /// Shows a page of a list, and remembers the request for the next one.
    async fn show_page(&mut self, list: Request, ui: &Ui) -> Result<(), CommandError> {
        let page = ask_with_progress(list.clone(), &self.host.control, ui, &CancellationToken::new()).await?;
        ui.print_reply(&page)?;

        let next_request = list.next_page(&page);
        self.next_page =
            next_request.map(|request| (request, self.ui.scope.get().album, self.parsed_line.clone()));
        if self.next_page.is_some() {
            ui.print_remark("Next: \0/more");
        }
        Ok(())
    }
}

fn has_pages(list: &Request) -> bool {
    let of_images = list.is::<GetImages>() || list.is::<GetMetadata>() || list.is::<Trash>();
    let of_hits = list.is::<Search>() || list.is::<Similar>() || list.is::<Duplicates>();

    of_images || of_hits || list.is::<Log>()
}

fn report_and_correct(ui: &Ui, failure: &Failure, line: &str) -> AfterLine {
    report_failure(ui, failure);
    corrected_line(line, failure).map_or(AfterLine::Stopped, AfterLine::Corrected)
}

fn report_and_stop(ui: &Ui, failure: &Failure) -> AfterLine {
    report_failure(ui, failure);
    AfterLine::Stopped
}
