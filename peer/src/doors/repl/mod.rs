//! The interactive prompt: `calotype` without a command, at a terminal. It reads a line, runs it, shows the answer, and asks for
//! the next one.
//!
//! The commands go to the node, the running peer of this home (the folder with the user's account and albums). If no other process
//! runs one, this process does. Four things go on at the same time:
//! - [`Reader`] runs readline on a thread of its own.
//! - [`NewsDisplay`] prints what other members do, above the line that is being typed.
//! - [`gallery_server::Server`] serves the gallery, if the user has asked for it.
//! - The loop in this file waits for a line. Meanwhile it keeps the text of the prompt up to date, and replaces a node that has
//!   ended. `paste.rs` and `run_line.rs` carry out the line, unless `slips` has found that it was not meant as it stands.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use cli::api::Command as _;
use platform::signals::{Signal, Signals};
use platform::tty::SavedModes;
use tokio::time::Interval;

use self::completion_source::CompletionSource;
use self::news::{NewsDisplay, TerminalUse};
use self::own_album::OwnAlbum;
use self::prompt_text::format_prompt;
use self::reader::{ReadResult, Reader};

use self::recent_chat::RecentChat;
use super::interrupt::Interrupt;
use super::line_meaning::NextPage;
use super::{CANCELLED, Invocation, block_on, oneshot, report_failure};
use cli::ParsedLine;
use cli::api::{Code, Failure, News, Notice, PromptFacts, Reply, Result, Seen};
use cli::control::suspended_failure;
use cli::host::Host;
use cli::names::Spelling;
use cli::ui::{Ui, notice, render_reply, screen_columns};

mod burst;
mod candidates;
mod complete;
pub(super) mod completion_source;
mod correction;
mod helper;
mod hints;
mod history;
mod live_prompt;
mod news;
pub(super) mod news_feed;
pub(super) mod own_album;
mod paste;
mod paste_end;
pub(super) mod prompt_text;
pub(super) mod reader;

mod recent_chat;
mod result;
mod run_line;
pub(super) mod slips;
mod split_line;
mod widening;

/// How often the state that the prompt shows is checked.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long such a check may take.
const CHECK_TIMEOUT: Duration = Duration::from_millis(500);
/// Time that the node gets after the start to reach the central server (which has the accounts), before the prompt says that the
/// server is away.
const CENTRAL_GRACE: Duration = Duration::from_secs(3);

pub(crate) fn run(invocation: &Invocation) -> u8 {
    let ui = Ui { spelling: Spelling::Slash, ..invocation.ui() };
    // The prompt may end while readline's thread has the terminal in raw mode.
    let saved_modes = SavedModes::save();
    let code = block_on(async {
        let host = tokio::select! {
            host = Host::open(&invocation.settings) => host?,
            _ = tokio::signal::ctrl_c() => return Ok(CANCELLED),
        };
        host.keep_export_folder(&invocation.settings);
        platform::tasks::spawn(gallery_server::Server::beside_node(&invocation.settings).run());
        Prompt::open(invocation, host, ui.clone()).await?.run().await
    });
    saved_modes.restore();
    code.unwrap_or_else(|failure| report_failure(&ui, &failure))
}

struct Prompt<'a> {
    invocation: &'a Invocation,
    /// The connection to the node.
    host: Host,
    ui: Ui,
    reader: Reader,
    news: NewsDisplay,
    album: OwnAlbum,
    recent_chat: RecentChat,

    start: Instant,
    /// The process of another program's node, while that is suspended.
    suspended_node: Option<u32>,
    /// What the node has said last. The prompt goes on showing it while the node is suspended.
    last_facts: PromptFacts,
    /// Whether the node has ended, no other could be started, and the person was told.
    is_node_lost: bool,
    /// What `/more` shows.
    next_page: Option<NextPage>,
    /// The line that is being carried out.
    parsed_line: ParsedLine,
    /// The user and the album for which missed changes were shown last.
    user_and_album: Option<(String, String)>,
}

/// Whether the prompt asks for another line.
enum AfterLine {
    Continue,
    /// It does, but this line has failed or was cancelled. The rest of a pasted text is not run.
    Stopped,
    /// As `Stopped`, and this line was meant instead.
    Corrected(String),
    End,
}

impl<'a> Prompt<'a> {
    async fn open(invocation: &'a Invocation, host: Host, ui: Ui) -> Result<Self> {
        if !host.is_own() {
            cli::host::refuse_other_version(&host.control).await?;
        }

        let completion_source = CompletionSource::new(host.control.clone(), invocation);
        let history = invocation.settings.home.value.join("history");
        let (reader, printer) = Reader::start(completion_source, &history, ui.out)?;
        let news = NewsDisplay::start(&host.control, printer, ui.clone());
        let mut prompt = Prompt {
            invocation,
            host,
            ui,
            reader,
            news,
            album: OwnAlbum::new(invocation.flags.album.clone()),
            recent_chat: RecentChat::default(),

            start: Instant::now(),
            suspended_node: None,
            last_facts: PromptFacts::default(),
            is_node_lost: false,
            next_page: None,
            parsed_line: ParsedLine::default(),
            user_and_album: None,
        };
        prompt.greet().await;
        Ok(prompt)
    }

    /// Shows the version and the home, and what to type first.
    async fn greet(&mut self) {
        let version = env!("CARGO_PKG_VERSION");
        let home = self.invocation.settings.home.value.display();
        let node_note = if self.host.is_own() { "" } else { " (shared with another running calotype)" };
        self.ui.print_remark(&format!("calotype {version}, home {home}{node_note}"));

        let facts = self.prompt_facts().await.unwrap_or_default();
        let first_steps = match (&facts.user, &facts.album) {
            (None, _) => "Type \0/register NAME, \0/join CODE, or \0/help",
            (_, None) => "Type \0/createAlbum NAME, \0/join CODE, \0/list, or \0/help",
            _ => "Ctrl-D ends, and \0/help lists the commands",
        };
        self.ui.print_message(&format!("{first_steps}\n"));
    }

    /// Runs the prompt until its end. Returns the exit code.
    async fn run(mut self) -> Result<u8> {
        let Ok(mut end_signals) = Signals::listen(&[Signal::Terminate, Signal::TerminalClosed]) else {
            return Ok(1);
        };
        let mut interrupt = Interrupt::listen()?;
        let exit_code = self.read_and_run_lines(&mut end_signals, &mut interrupt).await;
        self.news.use_terminal(TerminalUse::Command);
        self.news.stop();
        self.mark_seen().await;
        self.host.leave(&self.ui).await;
        Ok(exit_code)
    }

    /// The loop of the prompt. Returns the exit code.
    async fn read_and_run_lines(&mut self, end_signals: &mut Signals, interrupt: &mut Interrupt) -> u8 {
        // How often Ctrl-C was pressed in a row without anything typed.
        let mut empty_interrupts = 0;
        let mut ticks = tokio::time::interval(CHECK_INTERVAL);
        ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        // The text with which the next line begins.
        let mut begun = String::new();
        loop {
            self.show_prompt(std::mem::take(&mut begun), interrupt).await;
            let input = self.wait_for_input(end_signals, &mut ticks).await;
            self.news.use_terminal(TerminalUse::Command);
            match input {
                ControlFlow::Break(exit_code) => return exit_code,
                ControlFlow::Continue(ReadResult::End) => return 0,
                ControlFlow::Continue(ReadResult::Input(input)) => {
                    empty_interrupts = 0;
                    self.mark_seen().await;
                    let after_line = tokio::select! {
                        after_line = self.run_input(&input, interrupt) => after_line,
                        () = end_signals.received() => AfterLine::End,
                    };
                    match after_line {
                        AfterLine::Continue => begun = input.begun,
                        // An Enter that was typed ahead must not run a line that nobody has seen.
                        AfterLine::Corrected(line) if !platform::tty::has_unread_keys() => {
                            begun = format!("{line} ");
                        }
                        AfterLine::Stopped | AfterLine::Corrected(_) => {}
                        AfterLine::End => return 0,
                    }
                }
                ControlFlow::Continue(ReadResult::NotUtf8 { typed }) => {
                    let message =
                        "the terminal sent a byte that is no UTF-8, so that key or paste was left out";
                    let hint = "set the terminal's encoding to UTF-8";
                    report_failure(&self.ui, &Failure::new(Code::Usage, message, hint));
                    begun = typed;
                }
                ControlFlow::Continue(ReadResult::Interrupted { line_is_empty }) => {
                    empty_interrupts = if line_is_empty { empty_interrupts + 1 } else { 0 };
                    if empty_interrupts > 1 {
                        self.ui.print_remark("Ctrl-D or \0/quit ends the prompt");
                    }
                }
            }
        }
    }

    /// Has readline show the prompt and begin to read a line, of which `begun` is typed already.
    async fn show_prompt(&mut self, begun: String, interrupt: &mut Interrupt) {
        let facts = self.prompt_facts().await.unwrap_or_default();
        self.show_missed_changes(&facts).await;
        // A Ctrl-C that came after the last command must not stop the next one.
        interrupt.forget();
        let prompt_text = self.prompt_text(facts);
        self.news.use_terminal(TerminalUse::Typing);
        self.reader.completion_source.set_album(self.album.label());
        self.reader.start_line(prompt_text, begun);
    }

    /// Waits until the person ends the line. Breaks with an exit code if a signal comes first, or the node of this process ends.
    async fn wait_for_input(
        &mut self,
        end_signals: &mut Signals,
        ticks: &mut Interval,
    ) -> ControlFlow<u8, ReadResult> {
        loop {
            tokio::select! {
                result = self.reader.next() => return ControlFlow::Continue(result),
                result = self.host.ended() => {
                    return ControlFlow::Break(oneshot::exit_code_of_early_end(result, &self.ui));
                }
                () = end_signals.received() => return ControlFlow::Break(0),
                () = self.news.wait_for_news() => self.check_state().await,
                _ = ticks.tick() => self.check_state().await,
            }
        }
    }

    /// When the person comes to an album, shows what others have done there since the last time.
    async fn show_missed_changes(&mut self, facts: &PromptFacts) {
        let album = facts.album_id.map(|id| id.hex()).or_else(|| facts.album.clone());
        let user_and_album = facts.user.clone().zip(album);
        if user_and_album != self.user_and_album {
            self.user_and_album = user_and_album;
            self.print_missed_changes().await;

            // What has come since that look is in the second one.
            let is_told = |notice: &Notice| match &notice.news {
                _ if notice.album != facts.album => false,
                News::NameChanged { .. } => true,
                _ => notice::is_in_history(notice),
            };
            if !self.ui.json && self.news.feed.drop_held(is_told).await {
                self.print_missed_changes().await;
            }
        }
        self.news.feed.release();
    }

    async fn print_missed_changes(&self) {
        if let Some(missed_changes) = self.mark_seen().await.filter(|_| !self.ui.json) {
            let missed_changes =
                super::recipe_names::with_image_names_in_reply(missed_changes, &self.host.control).await;
            let columns = None;
            self.ui.print_message(&render_reply(&missed_changes, self.ui.err, columns).out);
        }
    }

    /// Marks everything up to now as seen. Returns what was new.
    async fn mark_seen(&self) -> Option<Reply> {
        // Without a user and an album there is nothing to mark.
        self.user_and_album.as_ref()?;
        let album = self.album.label();
        let control = &self.host.control;
        let reply = control.ask_at_once(Seen {}.in_album(album).into());
        tokio::time::timeout(CHECK_TIMEOUT, reply).await.ok()?.ok()
    }

    /// Asks the node for the state that the prompt shows. `None` if it does not answer.
    async fn prompt_facts(&mut self) -> Option<PromptFacts> {
        // A suspended node would let the question wait. Its process is watched instead, as its queue of connections is limited.
        if self.suspended_node.is_some_and(platform::process::is_suspended) {
            return Some(self.last_facts.clone());
        }
        if !self.host.is_own() {
            self.suspended_node = self.host.control.suspended_process().await;
        }
        if let Some(process_id) = self.suspended_node {
            let failure = suspended_failure(process_id);
            self.news.show_line(&self.ui.spell_offers(&format!("{}: {}", failure.message, failure.hint)));
            return Some(self.last_facts.clone());
        }

        self.last_facts = self.album.read_facts(&self.host.control).await?;
        Some(self.last_facts.clone())
    }

    /// The text of the prompt for this state.
    fn prompt_text(&self, mut facts: PromptFacts) -> String {
        if self.start.elapsed() < CENTRAL_GRACE && facts.central == "down" {
            facts.central.clear();
        }
        self.news.set_user(facts.user.clone());
        self.news.set_album(facts.album.clone());
        format_prompt(&facts, screen_columns().unwrap_or(80))
    }

    /// Checks the state while a line is being typed. Changes the prompt if needed, and starts a node if the old one has ended.
    async fn check_state(&mut self) {
        let facts = tokio::time::timeout(CHECK_TIMEOUT, self.prompt_facts()).await;
        match facts {
            Ok(Some(facts)) => {
                let prompt_text = self.prompt_text(facts);
                if self.reader.live_prompt.set_prompt(prompt_text) {
                    self.news.redraw();
                }
            }
            Ok(None) if !self.host.is_own() => match self.ensure_node().await {
                Ok(None) => {}
                Ok(Some(remark)) => self.news.show_line(remark),
                Err(failure) => {
                    if !self.is_node_lost {
                        self.news.show_line(&format!("the node of this home ended: {}", failure.message));
                    }
                    self.is_node_lost = true;
                }
            },
            _ => {}
        }
    }

    /// Makes sure that there is a node. If that of another process has ended, this process becomes the node. Returns what to tell
    /// the person about it.
    async fn ensure_node(&mut self) -> Result<Option<&'static str>> {
        if self.host.is_own() || self.host.control.is_reachable().await {
            return Ok(None);
        }
        self.host = Host::open(&self.invocation.settings).await?;
        self.host.keep_export_folder(&self.invocation.settings);
        self.is_node_lost = false;
        self.suspended_node = None;
        self.reader.completion_source.follow(self.host.control.clone());
        self.news.follow(&self.host.control);
        Ok(Some(if self.host.is_own() {
            "the node of this home had ended; this prompt is its node now"
        } else {
            "the node of this home had ended; this prompt follows the one that took its place"
        }))
    }
}
