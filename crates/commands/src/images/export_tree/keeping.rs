//! The setting `export_folder`: a task that keeps a tree current while calotype runs, and reports its health.
//!
//! It leaves the disk alone until an album changes. Only while something is left to do does it also try by the clock.

use std::path::Path;

use node::jobs::{EXPORT_FOLDER_JOB, Job, JobHealth, JobKind};
use tokio::time::{Instant, sleep, timeout};

use super::memory::Memory;
use super::report::AlbumReport;
use super::root::Starter;
use super::wanted::{WantedAlbum, wanted_albums};
use super::write_tree;
use crate::prelude::*;
use crate::settings::Settings;

/// After a round the task rests as long as that took, within these bounds, so that an import does not get a round for each photo.
const REST_MIN: Duration = Duration::from_secs(1);
const REST_MAX: Duration = Duration::from_secs(60);
/// The pause before another try doubles from the first of these to the second.
const RETRY_MIN: Duration = Duration::from_secs(2);
const RETRY_MAX: Duration = Duration::from_secs(30 * 60);
/// Looking for a disk costs nothing, and a person who has connected it is waiting.
const DISK_RETRY_MAX: Duration = Duration::from_secs(30);

/// Keeps the folder of the setting current until the node ends. Does nothing if there is none.
#[doc(hidden)]
pub fn keep_export_folder(node: &Handle, settings: &Settings) {
    let Some(dir) = settings.export_folder() else { return };
    let job = Job { name: dir.display().to_string(), ..Job::new(JobKind::Export, EXPORT_FOLDER_JOB) };

    let config_file = settings.file.clone();
    let node = node.clone();
    platform::tasks::spawn(async move {
        tokio::select! {
            // It fails only when the node ends.
            _ = Box::pin(keep_current(&node, &config_file, &dir, &job)) => {}
            () = node.ended() => {}
        }
    });
}

async fn keep_current(node: &Handle, config_file: &Path, dir: &Path, job: &Job) -> Result<()> {
    node.wait_for_whole_home().await?;

    // A home without an account must not take the setting away from another.
    while node.with(|node| node.user().is_none()).await? {
        node::run::rest::sleep_or_rest(REST_MIN).await;
    }
    match super::owner::claim(node, config_file, dir).await {
        Ok(true) => {}
        Ok(false) => return Ok(()),
        Err(failure) => {
            node.jobs().still_runs(job.clone());
            node.jobs().report(job.clone(), JobHealth::failed(failure));
            return Ok(());
        }
    }

    // Nobody reads the progress. But the receiver is dropped with this future, which stops the thread that writes.
    let (progress_sender, _receiver) = tokio::sync::mpsc::channel(1);
    let mut starter = Starter::Setting;
    let mut retry = RETRY_MIN;

    loop {
        let seen = op_counts(node).await?;
        let began = Instant::now();
        report_start(node, job, lacking(node, dir).await?);

        let longest_pause = match Box::pin(write_tree(node, dir.to_owned(), starter, &progress_sender)).await
        {
            Ok(reports) => {
                starter = Starter::Change;
                report_end(node, job, &reports);
                (!reports.iter().all(AlbumReport::is_settled)).then_some(RETRY_MAX)
            }
            Err(failure) => {
                // The disk that comes back may be another one.
                starter = Starter::Setting;
                let is_away = failure.code == Code::Unreachable;
                let lacking = lacking(node, dir).await?;
                node.jobs().report(job.clone(), JobHealth { lacking, ..JobHealth::failed(failure) });
                Some(if is_away { DISK_RETRY_MAX } else { RETRY_MAX })
            }
        };
        sleep(began.elapsed().clamp(REST_MIN, REST_MAX)).await;

        if let Some(longest_pause) = longest_pause {
            retry = retry.min(longest_pause);
            if timeout(retry, wait_for_change(node, &seen)).await.is_err() {
                retry *= 2;
            }
        } else {
            retry = RETRY_MIN;
            wait_for_change(node, &seen).await?;
        }
    }
}

async fn op_counts(node: &Handle) -> Result<Vec<(AlbumId, u64)>> {
    node.with(|node| wanted_albums(node).map(|album| (album.id(), album.received())).collect()).await
}

async fn wait_for_change(node: &Handle, seen: &[(AlbumId, u64)]) -> Result<()> {
    while op_counts(node).await? == seen {
        node::run::rest::sleep_or_rest(REST_MIN).await;
    }
    Ok(())
}

/// About how many files the tree lacks. This does not touch its disk.
async fn lacking(node: &Handle, dir: &Path) -> Result<u64> {
    let memory = Memory::load(node, dir).await?;
    let albums = node.read_snapshot(WantedAlbum::all).await?;
    Ok(albums.iter().map(|album| memory.lacking_of(album)).sum())
}

/// A failure stays on record during the next try, also after a restart, so that a day of failure can be counted.
fn report_start(node: &Handle, job: &Job, lacking: u64) {
    let jobs = node.jobs();
    jobs.still_runs(job.clone());

    let is_failing = jobs.list().iter().any(|(listed, health)| listed == job && health.error.is_some());
    if !is_failing {
        jobs.report(job.clone(), JobHealth { lacking, ..JobHealth::default() });
    }
}

fn report_end(node: &Handle, job: &Job, reports: &[AlbumReport]) {
    // A failure that needs a person goes before one that may pass.
    let failures = reports.iter().filter_map(AlbumReport::failure);
    let Some(failure) = failures.min_by_key(|failure| failure.code == Code::Unreachable) else {
        node.jobs().succeeded(job.clone());
        return;
    };

    let unwritten: usize = reports.iter().map(|report| report.missing.len() + report.clashes.len()).sum();
    node.jobs()
        .report(job.clone(), JobHealth { lacking: unwritten.max(1) as u64, ..JobHealth::failed(failure) });
}
