//! Tells the node how a watched or followed folder is doing, so that it is in the list of background jobs while its command runs.

use std::path::Path;
use std::time::Duration;

use cli::api::{JobNews, ReportJob, ReportNotAdded};
use cli::control::Control;
use crdt::id::AlbumId;
use node::health::jobs::{Job, JobHealth, JobKind, NotAdded};
use node::run::Handle;
use platform::wakeups::Ticks;

/// How often the node is told that the job still runs. This is well below `node::health::jobs::SILENCE_MAX`, and an idle node wakes at these
/// moments anyway.
const SIGN_OF_LIFE_INTERVAL: Duration = Duration::from_secs(12);

/// The job of one folder.
pub(crate) struct FolderJob<'a> {
    job: Job,
    control: &'a Control,
    /// The node, if it runs in this process.
    own_node: Option<&'a Handle>,
}

impl<'a> FolderJob<'a> {
    pub(crate) fn new(kind: JobKind, folder: &Path, control: &'a Control) -> Self {
        FolderJob { job: Job::new(kind, &folder.display().to_string()), control, own_node: None }
    }

    /// The same job, which gives its signs of life directly. Each request over the socket wakes several threads.
    pub(crate) fn beside(self, own_node: &'a Handle) -> Self {
        FolderJob { own_node: Some(own_node), ..self }
    }

    /// The same job, as one of this album.
    pub(crate) fn of_album(mut self, album: Option<AlbumId>) -> Self {
        self.job.album = album;
        self
    }

    /// Keeps the job in the list until `work` is done.
    pub(crate) async fn run<T>(&self, work: impl Future<Output = T>) -> T {
        let keep_listed = async {
            let mut ticks = Ticks::every(SIGN_OF_LIFE_INTERVAL);
            loop {
                match self.own_node {
                    Some(node) => node.jobs().still_runs(self.job.clone()),
                    None => self.send(JobNews::StillRuns).await,
                }
                ticks.tick().await;
            }
        };
        let result = tokio::select! {
            result = work => result,
            never = keep_listed => never,
        };

        self.send(JobNews::Ended).await;
        result
    }

    /// `has_worked` says whether files were added or written since the last report.
    pub(crate) async fn report(&self, health: JobHealth, has_worked: bool) {
        if has_worked && health == JobHealth::default() {
            self.send(JobNews::Succeeded).await;
        } else {
            self.send(JobNews::Health(Box::new(health))).await;
        }
    }

    /// For a watched folder. Errors are ignored for the same reasons as those of other reports.
    pub(crate) async fn report_not_added(&self, not_added: NotAdded) {
        let _ = self.control.ask_at_once(ReportNotAdded { job: self.job.clone(), not_added }.into()).await;
    }

    async fn send(&self, news: JobNews) {
        // If the node has ended, the work itself notices that.
        let _ = self.control.ask_at_once(ReportJob { job: self.job.clone(), news }.into()).await;
    }
}
