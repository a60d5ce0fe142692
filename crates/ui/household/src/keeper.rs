//! Keeps the people's homes running for as long as the first one runs, and tells its list of jobs how they are doing.
//!
//! While all is well it does nothing: it waits for each process to end, and for [`announce_change`]. Several processes may run in
//! the first home. One of them is the keeper, and another takes over when it ends.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use cli::api::{Code, Failure, JobNews, ReportJob, Result};
use cli::control::Control;
use cli::settings::Settings;
use cli::sharing::GalleryFolder;
use node::health::jobs::{Job, JobHealth, JobKind};
use node::household::{Household, PersonsHome};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;

use crate::locks;
use crate::process::HomeProcess;

/// The pause after a failure begins with the first and doubles up to the second.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(60);
/// A home that has run for this long is well again.
const STEADY: Duration = Duration::from_secs(10);
/// Time between two looks at a home in which somebody else's calotype runs, such as a command with `--home`.
const TAKEN_INTERVAL: Duration = Duration::from_millis(500);
/// How long the first home's node may take to accept a report.
const REPORT_WAIT: Duration = Duration::from_secs(5);

/// Tells the keeper that there is a new home in the household of this first home. Blocks.
///
/// It counts the change in the gallery's record, which every long-running process follows anyway.
pub fn announce_change(first_home: &std::path::Path) -> Result<()> {
    GalleryFolder::of_home(first_home).change(|record| {
        record.household_changes = record.household_changes.wrapping_add(1);
        Ok(())
    })
}

/// Clones share it. When the last one is dropped, the homes are told to end.
#[derive(Clone)]
pub struct Keeper(Arc<Shared>);

struct Shared {
    context: Context,
    /// Made at the first call of [`Keeper::follow`], with the task that it wakes.
    changes: OnceLock<watch::Sender<u64>>,
    _stop_guard: DropGuard,
}

/// What each task of the keeper has.
#[derive(Clone)]
struct Context {
    settings: Settings,
    household: Household,
    stop: CancellationToken,
    tasks: TaskTracker,
}

impl Keeper {
    /// A keeper for the home of these settings. It starts nothing yet.
    pub fn new(settings: &Settings) -> Self {
        let context = Context {
            settings: settings.clone(),
            household: Household::of(&settings.home.value),
            stop: CancellationToken::new(),
            tasks: TaskTracker::new(),
        };
        let stop_guard = context.stop.clone().drop_guard();
        Keeper(Arc::new(Shared { context, changes: OnceLock::new(), _stop_guard: stop_guard }))
    }

    /// Takes the record's count of changes. At the first call, and whenever the count is another, new homes are started.
    pub fn follow(&self, change_count: u64) {
        let start = || {
            let (sender, changes) = watch::channel(change_count);
            let context = self.0.context.clone();
            if Household::person_of(&context.settings.home.value).is_none() {
                platform::tasks::spawn(
                    context.stop.clone().run_until_cancelled_owned(context.keep_all(changes)),
                );
            }
            sender
        };

        let changes = self.0.changes.get_or_init(start);
        changes.send_if_modified(|count| std::mem::replace(count, change_count) != change_count);
    }

    /// Ends the homes, and waits until they are closed.
    pub async fn stop(&self) {
        let context = &self.0.context;
        context.stop.cancel();
        context.tasks.close();
        context.tasks.wait().await;
    }
}

impl Context {
    async fn keep_all(self, mut changes: watch::Receiver<u64>) {
        let mut keeper_lock = None;
        let mut kept: BTreeMap<String, JoinHandle<()>> = BTreeMap::new();

        loop {
            if keeper_lock.is_none() && !self.people().is_empty() {
                // If the lock cannot be made, the homes run anyway. Each has a lock of its own against a second node.
                keeper_lock = Some(locks::become_keeper(&self.household).await);
            }

            kept.retain(|_, task| !task.is_finished());
            for person in self.people() {
                let name = person.name.clone();
                kept.entry(name).or_insert_with(|| self.tasks.spawn(self.clone().keep_one(person)));
            }

            if changes.changed().await.is_err() {
                return;
            }
        }
    }

    fn people(&self) -> Vec<PersonsHome> {
        let people = crate::people_of(&self.household);
        people.inspect_err(|failure| tracing::warn!("{}", failure.message)).unwrap_or_default()
    }

    /// Starts one home again and again, until it is removed or the keeper stops.
    async fn keep_one(self, person: PersonsHome) {
        let mut pause = PAUSE_MIN;

        loop {
            let failure = match self.stop.run_until_cancelled(self.start(&person)).await {
                None | Some(Ok(None)) => return,
                Some(Err(failure)) => failure,
                Some(Ok(Some(mut process))) => {
                    let began = Instant::now();
                    let Some(failure) =
                        self.stop.run_until_cancelled(self.watch(&person, &mut process)).await
                    else {
                        return process.stop().await;
                    };
                    if began.elapsed() >= STEADY {
                        pause = PAUSE_MIN;
                    }
                    failure
                }
            };
            tracing::warn!(
                "the home of {} starts again in {} s: {}",
                person.name,
                pause.as_secs(),
                failure.message
            );

            let report_and_pause = async {
                // A single end needs nobody's attention. From the second on, waiting has not helped, whatever the cause was.
                if pause > PAUSE_MIN {
                    let failure = Failure::new(Code::Internal, failure.message, "");
                    self.report(&person, JobNews::Health(Box::new(JobHealth::failed(failure)))).await;
                }
                sleep(pause).await;
            };
            self.stop.run_until_cancelled(report_and_pause).await;
            pause = PAUSE_MAX.min(pause * 2);
        }
    }

    /// Waits until the home is free, and starts its node. `None` if the home was removed.
    async fn start(&self, person: &PersonsHome) -> Result<Option<HomeProcess>> {
        loop {
            let lock = match locks::lock_home(&self.household, &person.name).await {
                // A removal may take long.
                Err(failure) if failure.code == Code::Busy => continue,
                lock => lock?,
            };
            if !person.path.is_dir() {
                return Ok(None);
            }
            if Control::attach(&person.path).await.is_none() {
                crate::require_account(person)?;
                return HomeProcess::start(&self.settings, &person.path).await.map(Some);
            }

            drop(lock);
            sleep(TAKEN_INTERVAL).await;
        }
    }

    /// Waits until the process ends, and says why it has.
    async fn watch(&self, person: &PersonsHome, process: &mut HomeProcess) -> Failure {
        let mut ending = std::pin::pin!(process.wait_for_end());
        if let Ok(failure) = timeout(STEADY, &mut ending).await {
            return failure;
        }

        self.report(person, JobNews::Succeeded).await;
        ending.await
    }

    /// A report that the first home's node does not take is dropped. The log has each failure too.
    async fn report(&self, person: &PersonsHome, news: JobNews) {
        let report = ReportJob { job: Job::new(JobKind::Home, &person.name), news };
        let control = Control::for_home(self.household.first_home());
        let _ = timeout(REPORT_WAIT, control.ask_at_once(report.into())).await;
    }
}
