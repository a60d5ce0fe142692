//! Watches a folder, and adds the pictures that appear in it to an album.
//!
//! `tree` finds the pictures that are new or have changed. `waiting` holds them back until they are complete. Then they go to the
//! node (the running peer), which imports them. While no picture is waiting, `resting` waits for the next change.

mod resting;
mod tree;
mod waiting;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use tokio_util::sync::CancellationToken;

use self::tree::{Findings, Tree};
use self::waiting::WaitingFiles;
use super::folder_job::FolderJob;
use super::perform::{CommandError, ask_with_progress};
use commands::api::{Appeared, Code, Failure, Reply, Result, WatchedFolder};
use commands::control::Control;
use commands::host::run_blocking;
use commands::ui::Ui;
use node::jobs::{JobHealth, JobKind};

/// The time between two looks while pictures are arriving.
const BUSY_INTERVAL: Duration = Duration::from_secs(2);
/// How many files are added with one request.
const GROUP_FILES: usize = 64;

/// Adds pictures until it is stopped. Fails if nothing can be added at all: without an album, for example.
pub async fn run(
    folder: &WatchedFolder,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let job = FolderJob::new(JobKind::Watch, &folder.dir, control);
    job.run(run_as_job(folder, &job, control, ui, stop)).await
}

/// As [`run`], for a caller that tries again after a failure, and so keeps the job in the list.
pub async fn run_as_job(
    folder: &WatchedFolder,
    job: &FolderJob<'_>,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let (mut tree, mut findings) = look(Tree::new(folder.dir.clone())).await?;
    let mut waiting = WaitingFiles::default();
    let mut not_added = NotAdded::default();
    let mut reported = None;

    loop {
        for path in findings.gone.iter().chain(&findings.changed) {
            not_added.0.remove(path);
        }

        let sorted = run_blocking(move || sort_out(waiting, findings)).await?;
        let SortedFiles { complete, remarks, .. } = sorted;
        waiting = sorted.waiting;
        for line in remarks {
            ui.print_message(&format!("{}\n", terminal::clean(&line)));
        }

        for paths in complete.chunks(GROUP_FILES) {
            let (album, paths) = (folder.album.clone(), paths.to_vec());
            let appeared = Appeared { album, paths, strip_gps: folder.strip_gps };
            match ask_with_progress(appeared.into(), control, ui, stop).await {
                Ok(Reply::Added(added))
                    if added.added.is_empty()
                        && added.already.is_empty()
                        && added.removed.is_empty()
                        && added.passed_over.is_empty() => {}
                Ok(reply) => ui.print_reply(&reply)?,
                // Some files failed. The failure names each, and the others were added.
                Err(failure) if failure.reply.is_some() => {
                    not_added.note(&failure);
                    ui.print_failure(&failure)?;
                }
                Err(failure) => {
                    let lacking = complete.len() as u64;
                    job.report(JobHealth { lacking, ..JobHealth::failed(failure.clone()) }, false).await;
                    return Err(failure.into());
                }
            }
        }

        // Until the files have been tried, an earlier failure of this folder is not known to be over.
        let has_worked = !complete.is_empty();
        let is_known = has_worked || waiting.is_empty() || reported.is_some();
        let health = tree.error().map_or_else(|| not_added.health(), JobHealth::failed);
        if is_known && (has_worked || reported.as_ref() != Some(&health)) {
            reported = Some(health.clone());
            job.report(health, has_worked).await;
        }

        let next_findings = async {
            if waiting.is_empty() {
                return resting::wait_for_findings(tree, None).await;
            }
            tokio::time::sleep(BUSY_INTERVAL).await;
            look(tree).await
        };
        let Some(result) = stop.run_until_cancelled(next_findings).await else { return Ok(()) };
        (tree, findings) = result?;
    }
}

async fn look(mut tree: Tree) -> Result<(Tree, Findings)> {
    run_blocking(move || {
        let findings = tree.look(Instant::now());
        (tree, findings)
    })
    .await
}

struct SortedFiles {
    waiting: WaitingFiles,
    complete: Vec<PathBuf>,
    /// Lines for the user about what is left out.
    remarks: Vec<String>,
}

/// Lets the pictures that a look has found wait, and takes out those that are complete. It blocks.
fn sort_out(mut waiting: WaitingFiles, findings: Findings) -> SortedFiles {
    let Findings { changed, gone, mut remarks, .. } = findings;
    let now = Instant::now();

    for path in changed {
        waiting.add(path, now);
    }
    // This comes second, because one look can find a picture and then learn that its folder has to be left out.
    for path in gone {
        waiting.remove(&path);
    }

    remarks.sort();
    let complete = waiting.take_complete(now, &mut remarks);
    SortedFiles { waiting, complete, remarks }
}

/// The files that were not added for a reason outside of them, such as a full disk.
#[derive(Default)]
struct NotAdded(BTreeMap<PathBuf, Failure>);

impl NotAdded {
    fn note(&mut self, failure: &Failure) {
        let Some(Reply::Added(report)) = Reply::from_failure(failure) else { return };
        for file in report.failed {
            if matches!(file.code, Code::DiskFull | Code::Busy | Code::Denied) {
                self.0.insert(file.path.into(), Failure::new(file.code, file.message, file.hint));
            }
        }
    }

    fn health(&self) -> JobHealth {
        let error = self.0.values().next().cloned();
        JobHealth { lacking: self.0.len() as u64, error, ..JobHealth::default() }
    }
}
