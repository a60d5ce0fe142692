//! Finds the node for a command, a script, the prompt or the gallery.
//!
//! The node is the running peer. There is at most one for each home (the folder with the user's account and albums), which it keeps
//! locked. If another process runs it, [`Host::open`] connects to that one. Otherwise it starts a node in this process, which runs
//! until [`Host::close`].

use std::time::{Duration, Instant};

use crate::api::Command as _;
use node::ids::AlbumLabel;
use tokio_util::task::AbortOnDropHandle;
use vault_sync::HasVaults as _;

use crate::api::{Code, Failure, Prompt, PromptFacts, Request, Result, Unsent};
use crate::cli::ParsedLine;
use crate::cli::names::Spelling;
use crate::cli::properties::album_in_hints;
use crate::ui::Ui;
use crate::{missing_home, read_only_home};
use commands_core::command::AlbumInHints;
use commands_core::command::DoorTask;
use commands_core::control::{Control, suspended_failure};
use commands_core::printing::page::render_reply;
use commands_core::settings::{Origin, Settings};
use node::loading::OneAlbum;
use node::{self, RunningNode};
use status_commands::first_sync::FirstSync;
use status_commands::lost_changes;
use status_commands::notices::JobNotices;

/// How long to wait for another process that has locked the home.
pub const LOCK_WAIT: Duration = Duration::from_secs(5);
/// How long each try waits for the lock. Then it is checked again whether there is a node to connect to.
const LOCK_TRY: Duration = Duration::from_millis(100);
/// After this long the user is told that the start waits for another computer, which takes longer than a running one needs to answer.
const SILENT_START: Duration = Duration::from_secs(3);
/// How long members have to say which new files they hold, after a command has waited for them. In milliseconds.
const CONFIRM_MS: u64 = 300;
/// How long the prompt and the gallery wait at their end for members to get the user's files, in milliseconds.
const LEAVE_MS: u64 = 2_000;
/// How long a command waits for a vault without saying so.
const SILENT_WAIT: Duration = Duration::from_secs(3);
/// How long the end of a command waits for a notice about a failing job to be delivered.
const NOTICE_WAIT: Duration = Duration::from_secs(5);
/// How long the node's process may be suspended before a command says so.
const SUSPENDED_GRACE: Duration = Duration::from_secs(1);
/// How often a command checks whether that process runs again.
const SUSPENDED_CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// A connection to the node.
pub struct Host {
    /// Sends requests to the node.
    pub control: Control,
    /// The node, if it runs in this process.
    own_node: Option<RunningNode>,
    notifier: Option<AbortOnDropHandle<()>>,
    job_notices: Option<JobNotices>,
    /// The temporary folder in which the node runs, if the home is missing.
    stand_in: Option<tempfile::TempDir>,
    /// The same if the home cannot be written.
    _copy_for_reading: Option<store::CopyForReading>,
}

impl Host {
    /// Connects to the running node, or starts one.
    pub async fn open(settings: &Settings) -> Result<Self> {
        Host::open_with(settings, None).await
    }

    async fn open_with(settings: &Settings, need: Option<OneAlbum>) -> Result<Self> {
        store::CopyForReading::remove_leftovers(&std::env::temp_dir());

        let deadline = Instant::now() + LOCK_WAIT;
        loop {
            if let Some(control) = Control::attach(&settings.home.value).await {
                wait_while_suspended(&control, &warning_ui(settings)).await?;
                warn_unused_central_flag(&control, settings).await;
                return Ok(Host {
                    control,
                    own_node: None,
                    notifier: None,
                    job_notices: None,
                    stand_in: None,
                    _copy_for_reading: None,
                });
            }
            // `start_choices` says whether the user named a central server, and whether the local network may connect.
            match start_node_for(settings, LOCK_TRY, need.clone()).await {
                Ok(running) => {
                    running.limit_rates(settings.rate_limits());
                    running.delay_purges(settings.purge_delay.value);
                    warn_other_central(&running, settings);
                    albums_commands::images::watched_status::note_unwatched_folder(
                        running.handle(),
                        settings,
                    );
                    return Ok(Host {
                        control: Control::for_own_node(&settings.home.value, &running),
                        notifier: status_commands::notices::start_notifier(&running, settings),
                        job_notices: Some(JobNotices::new(running.handle(), settings)),
                        own_node: Some(running),
                        stand_in: None,
                        _copy_for_reading: None,
                    });
                }
                // Another process is just opening or closing the home.
                Err(failure) if failure.code == Code::Busy && Instant::now() < deadline => {}
                Err(failure) => return Err(failure),
            }
        }
    }

    /// As [`Host::open`], for one task. A missing home is made only if the task needs that; see [`Host::missing_home_note`].
    pub async fn open_for(task: &DoorTask, settings: &Settings) -> Result<Self> {
        let home = &settings.home.value;
        if missing_home::may_make_home(task) || !missing_home::is_missing(home) {
            return Host::open(settings).await;
        }
        if missing_home::cannot_be_made(home) {
            // Scripts are told of that by the failure to make it.
            let name_the_disk = |failure| Failure { hint: missing_home::no_home_text(home), ..failure };
            return Host::open(settings).await.map_err(name_the_disk);
        }

        let (folder, stand_in_settings) = missing_home::stand_in(settings)?;
        let mut host = Host::open(&stand_in_settings).await?;
        if let Some(running) = &host.own_node {
            running.stand_in_for(home.clone());
        }
        host.stand_in = Some(folder);
        Ok(host)
    }

    /// As [`Host::open_for`], if no other task follows. A node of our own may then load only the task's album.
    pub async fn open_only_for(task: &DoorTask, settings: &Settings) -> Result<Self> {
        let opened = match task.only_album() {
            Some(need) if !missing_home::is_missing(&settings.home.value) => {
                Host::open_with(settings, Some(need)).await
            }
            _ => Host::open_for(task, settings).await,
        };

        let cannot_write = |failure: &Failure| {
            failure.code == Code::DiskFull || store::Home::is_read_only(&settings.home.value)
        };
        if !(read_only_home::only_reads(task) && opened.as_ref().is_err_and(cannot_write)) {
            return opened;
        }

        let (copy, in_copy) = read_only_home::copy(settings)?;
        warn(read_only_home::NOTE, settings);
        let host = Box::pin(Host::open(&in_copy)).await?;
        Ok(Host { _copy_for_reading: Some(copy), ..host })
    }

    /// What people have to be told with each answer, if the node's home only stands in for a missing one.
    pub fn missing_home_note(&self, settings: &Settings) -> Option<String> {
        self.stand_in.as_ref().map(|_| missing_home::no_home_text(&settings.home.value))
    }

    /// Whether this host, which was opened for an earlier task, will do for another one.
    pub fn suits(&self, task: &DoorTask, settings: &Settings) -> bool {
        self.stand_in.is_none()
            || (missing_home::is_missing(&settings.home.value) && !missing_home::may_make_home(task))
    }

    /// Has a node of this process keep the folder of the setting `export_folder` current. For doors that stay open.
    pub fn keep_export_folder(&self, settings: &Settings) {
        if let Some(running) = &self.own_node {
            crate::keep_export_folder(running.handle(), settings);
        }
    }

    /// Whether the node runs in this process.
    pub fn is_own(&self) -> bool {
        self.own_node.is_some()
    }

    /// Completes when the node of this process ends by itself. Never completes for a node of another process.
    pub async fn ended(&self) -> Result<()> {
        match &self.own_node {
            Some(running) => running.wait_for_end().await,
            None => std::future::pending().await,
        }
    }

    /// Before a single command. A node of this process has only just started, so it first takes in the changes of the members that
    /// it can reach. The user is told if the album may be out of date. `album` is what `--album` names.
    pub async fn take_in_changes(
        &self,
        task: &DoorTask,
        line: &ParsedLine,
        album: Option<AlbumLabel>,
        ui: &Ui,
    ) {
        let Some(running) = self.own_node.as_ref().filter(|_| task.needs_first_sync()) else { return };

        let is_edit = !matches!(task, DoorTask::Ask(request) if request.only_looks());
        let is_one_album = task.only_album().is_some();
        let sync = FirstSync { album, is_one_album, is_edit, is_about_album: is_about_album(line) };
        run_first_sync(running, sync, ui).await;
    }

    /// As [`Host::take_in_changes`], before a line of a script. Later lines may read and edit any album.
    pub async fn take_in_all_changes(&self, line: &ParsedLine, album: Option<AlbumLabel>, ui: &Ui) {
        if let Some(running) = &self.own_node {
            let sync =
                FirstSync { album, is_one_album: false, is_edit: true, is_about_album: is_about_album(line) };
            run_first_sync(running, sync, ui).await;
        }
    }

    /// Before [`Host::close`], after a command that has changed an album. A node in this process is about to end, so it first
    /// gets `sync`: the request that waits until other members have the change. The wait ends early at Ctrl-C, if nobody is
    /// online, or at the timeout in the request (`SYNC_MS`). Then the user is told of new files that nobody has. A node of another
    /// process goes on running, and needs no such wait.
    pub async fn pass_on_change(&self, sync: Option<Request>, ui: &Ui, ctrl_c: impl Future<Output = ()>) {
        let mut timeout_ms = 0;
        if let Some(sync) = sync.filter(|_| self.is_own()) {
            let (began, mut has_told) = (Instant::now(), false);
            let tell_of_wait = |progress: &messages::Progress| {
                let awaited = if progress.doing == "publishing" { "web space" } else { "vault" };
                if (progress.doing.ends_with("vault") || progress.doing == "publishing")
                    && began.elapsed() > SILENT_WAIT
                    && !std::mem::replace(&mut has_told, true)
                {
                    ui.print_message(&format!("waiting for the {awaited}; after Ctrl-C the rest goes the next time that calotype runs\n"));
                }
            };
            tokio::select! {
                // The change is stored here whatever comes of this, and others get it the next time that they meet.
                reply = self.control.ask(sync, tell_of_wait) => {
                    timeout_ms = CONFIRM_MS;
                    warn_of_vaults(reply, ui);
                    self.warn_of_lost_changes(ui).await;
                }
                () = ctrl_c => {}
            }
        }
        self.warn_of_unsent(Unsent { only_new: true, timeout_ms }, ui).await;
    }

    /// As [`Host::close`], at the end of the prompt or the gallery. Tells the user first of their files that nobody else has.
    pub async fn leave(self, ui: &Ui) {
        self.warn_of_unsent(Unsent { only_new: false, timeout_ms: LEAVE_MS }, ui).await;
        self.close().await;
    }

    async fn warn_of_lost_changes(&self, ui: &Ui) {
        let Some(running) = &self.own_node else { return };

        let op_counts = running.stored_op_counts().to_vec();
        let read = move |node: &node::run::Snapshot| lost_changes::lines(node, &op_counts);
        if let Ok(lines) = running.handle().read_snapshot(read).await {
            ui.print_message(&lines);
        }
    }

    async fn warn_of_unsent(&self, request: Unsent, ui: &Ui) {
        if self.is_own() {
            print_unsent(&self.control, request, ui).await;
        }
    }

    /// Disconnects. A node of our own finishes its work and ends.
    pub async fn close(self) {
        // Most nodes end before the notifier's first look at the jobs. It is stopped first, so that no notice is sent twice.
        drop(self.notifier);
        if let Some(job_notices) = self.job_notices {
            let _ = tokio::time::timeout(NOTICE_WAIT, Box::pin(job_notices.look_if_due())).await;
        }

        if let Some(running) = self.own_node {
            running.stop().await;
        }
    }
}

/// Prints the warning about the user's photos that nobody else is known to have, if there are any.
pub async fn print_unsent(control: &Control, request: Unsent, ui: &Ui) {
    if let Ok(reply) = control.ask_at_once(request.into()).await {
        ui.print_message(&render_reply(&reply, ui.err, None).notes);
    }
}

/// Waits until the node's process runs, if it is suspended. After a moment it says so. If a person is there it fails instead,
/// since they may need this very terminal to type `fg`.
pub async fn wait_while_suspended(control: &Control, ui: &Ui) -> Result<()> {
    let Some(process_id) = control.suspended_process().await else { return Ok(()) };
    let continued = || async {
        while platform::process::is_suspended(process_id) {
            tokio::time::sleep(SUSPENDED_CHECK_INTERVAL).await;
        }
    };
    if tokio::time::timeout(SUSPENDED_GRACE, continued()).await.is_ok() {
        return Ok(());
    }

    let failure = suspended_failure(process_id);
    if ui.has_person {
        return Err(failure);
    }
    ui.print_message(&format!("waiting, because {}: {}\n", failure.message, failure.hint));
    continued().await;
    Ok(())
}

/// Fails if the node is another version than this program, which would refuse every request. Any other failure is left to the
/// next request.
pub async fn refuse_other_version(control: &Control) -> Result<()> {
    /// A node that hangs must not hold up `service status`.
    const ANSWER_WAIT: Duration = Duration::from_secs(3);

    match tokio::time::timeout(ANSWER_WAIT, control.get(Prompt::default().in_current_album())).await {
        Ok(Err(failure)) if failure.cause() == Some(&messages::Cause::OtherVersion) => Err(failure),
        _ => Ok(()),
    }
}

/// For `up`, which makes a missing home since an account may be brought into it while it runs.
pub fn warn_if_home_is_missing(settings: &Settings) {
    let home = &settings.home.value;
    if missing_home::is_missing(home) {
        warn(&format!("{}; making an empty home\n", missing_home::no_home_text(home)), settings);
    }
}

/// Starts a node in this process. If that waits long for a computer that had the home open, the user is told.
pub async fn start_node(settings: &Settings, lock_wait: Duration) -> Result<RunningNode> {
    start_node_for(settings, lock_wait, None).await
}

async fn start_node_for(
    settings: &Settings,
    lock_wait: Duration,
    need: Option<OneAlbum>,
) -> Result<RunningNode> {
    // This is read first, because a start that is only slow has this process in the lease by then.
    let home = &settings.home.value;
    let last_computer = store::Home::computer_using(home);
    let is_on_network = || platform::disk::network_file_system(home).is_some();

    let mut start = std::pin::pin!(async {
        let running =
            crate::registry::start(settings.node_config(lock_wait), settings.start_choices(), need).await?;
        running.use_router(settings.router());
        running.handle().vaults().use_settings(vaults_commands::kept_settings::home_settings(settings));
        Ok(running)
    });
    if let Some(computer) =
        last_computer.filter(|name| *name != platform::machine::host_name() || is_on_network())
    {
        if let Ok(started) = tokio::time::timeout(SILENT_START, &mut start).await {
            return started;
        }
        warn(
            &format!("calotype on {computer} did not close this home; making sure that it has ended\n"),
            settings,
        );
    }
    start.await
}

fn is_about_album(line: &ParsedLine) -> bool {
    album_in_hints(&line.command) != AlbumInHints::Never
}

async fn run_first_sync(running: &RunningNode, sync: FirstSync, ui: &Ui) {
    // It fails only if the node has ended, which the command reports.
    if let Ok(Some(warning)) = Box::pin(sync.run(running.handle())).await {
        ui.print_message(&warning);
    }
}

fn warn_of_vaults(synced: Result<crate::api::Reply>, ui: &Ui) {
    if let Ok(report) = synced.and_then(crate::api::Reply::take::<crate::api::SyncReport>) {
        ui.print_message(&report.stale_links_note());
        for vault in report.vaults.iter().filter(|vault| vault.error.is_some()) {
            ui.print_message(&format!("not all is in the vault {}\n", vaults_commands::state_line(vault)));
        }
        ui.print_message(&report.other_problems_note());
    }
}

/// Warns if the settings name another central server (the server for accounts) than the one that has the home's account.
pub fn warn_other_central(running: &RunningNode, settings: &Settings) {
    // The settings win, so it is the account's server that goes unused.
    let Some(account_central) = running.unused_central() else { return };
    // `EMBEDDED` names the built-in server on this machine, which all homes of one system user share.
    let configured_central = settings.central.value.as_deref().unwrap_or(node::account::EMBEDDED);
    let line = format!(
        "this home's account is at the central {account_central}; {configured_central} is used ({})\n",
        settings.central.origin
    );
    warn(&line, settings);
}

/// Warns if `--central` names another server than the node of another process uses, which keeps the one that it has.
async fn warn_unused_central_flag(control: &Control, settings: &Settings) {
    let named = settings.central.value.as_deref().unwrap_or(node::account::EMBEDDED);
    if matches!(settings.central.origin, Origin::Flag(_))
        && let Ok(PromptFacts { central_name: Some(used), .. }) =
            control.get(Prompt::default().in_current_album()).await
        && used != named
    {
        let line = format!(
            "the calotype that runs in this home uses the central {}; {named} is not used (flag --central)\n",
            terminal::clean(&used)
        );
        warn(&line, settings);
    }
}

fn warn(line: &str, settings: &Settings) {
    warning_ui(settings).print_message(line);
}

fn warning_ui(settings: &Settings) -> Ui {
    // It goes to standard error, for people; `--json` is about standard output.
    let as_json = false;
    Ui::new(as_json, Spelling::Shell, settings.color.value)
}

/// Runs slow work on a thread of its own, so that it does not hold up the async runtime.
pub async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    // This happens only if the work has panicked.
    let failure = |_| Failure::new(Code::Internal, "the work failed", "please report this");
    platform::tasks::run_blocking(work).await.map_err(failure)
}
