//! The setting `export_folder`: a task that keeps a tree current while calotype runs, and reports its health.
//!
//! It leaves the disk alone until an album changes. Only while something is left to do does it also try by the clock.

use std::path::Path;
use std::time::SystemTime;

use node::albums::Inventory;
use node::health::jobs::{EXPORT_FOLDER_JOB, Job, JobHealth, JobKind};
use tokio::time::{Instant, sleep, timeout};

use super::memory::Memory;
use super::people;
use super::report::{AlbumReport, TreeReport};
use super::root::Starter;
use super::wanted::WantedAlbum;
use super::write_tree;
use commands_core::prelude::*;
use commands_core::settings::Settings;

/// After a round the task rests as long as that took, within these bounds, so that an import does not get a round for each photo.
const REST_MIN: Duration = Duration::from_secs(1);
const REST_MAX: Duration = Duration::from_secs(60);
/// The pause before another try doubles from the first of these to the second.
const RETRY_MIN: Duration = Duration::from_secs(2);
const RETRY_MAX: Duration = Duration::from_secs(30 * 60);
/// Looking for a disk costs nothing, and a person who has connected it is waiting.
const DISK_RETRY_MAX: Duration = Duration::from_secs(30);

/// Keeps the folder of the setting current until the node ends. Does nothing if there is none.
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
        let seen = Seen::now(node).await?;
        let began = Instant::now();
        report_start(node, job, lacking(node, dir).await?);

        let longest_pause =
            match Box::pin(write_round(node, config_file, dir, starter, &progress_sender)).await {
                Ok((reports, lacking_people)) => {
                    // A person who was not reached has still to look at the disk, which may be another one.
                    starter = if lacking_people.is_some() { starter } else { Starter::Change };
                    let is_settled = lacking_people.is_none() && reports.iter().all(AlbumReport::is_settled);
                    report_end(node, job, &reports, lacking_people);
                    (!is_settled).then_some(RETRY_MAX)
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

/// Writes the albums of this home and of its household. Also returns why a person's are lacking.
async fn write_round(
    node: &Handle,
    config_file: &Path,
    dir: &Path,
    starter: Starter,
    progress_sender: &ProgressSender,
) -> Result<(Vec<AlbumReport>, Option<Failure>)> {
    let albums = write_tree(node, dir.to_owned(), starter, &[], progress_sender).await?;

    if let Err(failure) = super::owner::require_household_chosen(node, config_file, dir).await {
        return Ok((albums, Some(failure)));
    }

    let mut tree = TreeReport { albums, ..TreeReport::default() };
    Box::pin(tree.write_people(node, dir, starter == Starter::Change, progress_sender)).await?;
    let lacking_people = tree.lacking_people();
    Ok((tree.albums, lacking_people))
}

/// While this stays the same, no album of the household has changed.
#[derive(PartialEq)]
struct Seen {
    op_counts: Vec<(AlbumId, u64)>,
    peoples_writes: Vec<Option<SystemTime>>,
}

impl Seen {
    async fn now(node: &Handle) -> Result<Self> {
        let count_ops = |node: &mut Node| {
            Inventory::of(node).albums().map(|album| (album.id(), album.received())).collect::<Vec<_>>()
        };
        Ok(Seen { op_counts: node.with(count_ops).await?, peoples_writes: people::last_writes(node).await? })
    }
}

async fn wait_for_change(node: &Handle, seen: &Seen) -> Result<()> {
    while Seen::now(node).await? == *seen {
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

fn report_end(node: &Handle, job: &Job, reports: &[AlbumReport], lacking_people: Option<Failure>) {
    // A failure that needs a person goes before one that may pass.
    let failures = reports.iter().filter_map(AlbumReport::failure).chain(lacking_people);
    let Some(failure) = failures.min_by_key(|failure| failure.code == Code::Unreachable) else {
        node.jobs().succeeded(job.clone());
        return;
    };

    let unwritten: usize = reports.iter().map(|report| report.missing.len() + report.clashes.len()).sum();
    node.jobs()
        .report(job.clone(), JobHealth { lacking: unwritten.max(1) as u64, ..JobHealth::failed(failure) });
}
