//! Tells the node how a watched or followed folder is doing, so that it is in the list of background jobs while its command runs.

use std::path::Path;

use commands::api::{JobNews, ReportJob};
use commands::control::Control;
use node::jobs::{Job, JobHealth, JobKind, SILENCE_MAX};
use tokio::time::sleep;

/// The job of one folder.
pub struct FolderJob<'a> {
    job: Job,
    control: &'a Control,
}

impl<'a> FolderJob<'a> {
    pub fn new(kind: JobKind, folder: &Path, control: &'a Control) -> Self {
        FolderJob { job: Job::new(kind, &folder.display().to_string()), control }
    }

    /// Keeps the job in the list until `work` is done.
    pub async fn run<T>(&self, work: impl Future<Output = T>) -> T {
        let keep_listed = async {
            loop {
                self.send(JobNews::StillRuns).await;
                sleep(SILENCE_MAX / 4).await;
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
    pub async fn report(&self, health: JobHealth, has_worked: bool) {
        if has_worked && health == JobHealth::default() {
            self.send(JobNews::Succeeded).await;
        } else {
            self.send(JobNews::Health(Box::new(health))).await;
        }
    }

    async fn send(&self, news: JobNews) {
        // An older node does not know this request. If the node has ended, the work itself notices that.
        let _ = self.control.ask_at_once(ReportJob { job: self.job.clone(), news }.into()).await;
    }
}
