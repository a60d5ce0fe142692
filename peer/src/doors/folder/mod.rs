//! Watches a folder, and adds the pictures that appear in it to an album.
//!
//! `tree` finds the files that are new or have changed. `waiting` holds them back until they no longer change. `sending` asks the node
//! (the running peer) which are new pictures, and has it import those. `retries` keeps those that have failed, and lets them wait again
//! later. `not_added` counts what the album has not got. While no file is waiting, `resting` waits for the next change.

mod not_added;
mod resting;
mod retries;
mod sending;
mod tree;
mod waiting;

use std::path::PathBuf;
use std::time::{Duration, Instant};

use cli::api::Command as _;
use tokio_util::sync::CancellationToken;

use self::not_added::NotAddedFiles;
use self::retries::Retries;
pub(super) use self::retries::{RETRY_MIN, longer_pause};
pub(super) use self::sending::IfRefused;
use self::sending::Sender;
use self::tree::{Findings, Tree};
use self::waiting::WaitingFiles;
use super::folder_job::FolderJob;
use super::perform::CommandError;
use album_import::{Exclusions, count_left_out_pictures};
use cli::api::{Failure, FindWatchedAlbum, Result, WatchedAlbum, WatchedFolder};
use cli::control::Control;
use cli::host::run_blocking;
use cli::ui::Ui;
use node::health::jobs::JobKind;

/// The time between two looks while pictures are arriving.
const BUSY_INTERVAL: Duration = Duration::from_secs(2);

/// Adds pictures until it is stopped. Fails if nothing can be added at all: without an album, for example.
pub(crate) async fn run(
    folder: &WatchedFolder,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    let WatchedFolder { album, dir, exclude, .. } = folder.clone();
    let mut request = FindWatchedAlbum { dir, exclude, settings_file: None }.in_album(album).into();
    let album: WatchedAlbum =
        super::question::ask_and_confirm(&mut request, control, ui, stop).await?.take()?;
    let (folder, job) = bind(folder.clone(), &album, control, ui);
    job.run(run_as_job(&folder, &job, IfRefused::End, control, ui, stop)).await
}

/// Fixes the folder's album by its id, so that entering or renaming albums changes nothing. Tells the user, and makes the job.
pub(super) fn bind<'a>(
    folder: WatchedFolder,
    album: &WatchedAlbum,
    control: &'a Control,
    ui: &Ui,
) -> (WatchedFolder, FolderJob<'a>) {
    let line = format!("watching {} for the album {}", folder.dir.display(), album.album);
    ui.print_message(&format!("{}\n", terminal::clean(&line)));

    let job = FolderJob::new(JobKind::Watch, &folder.dir, control).of_album(Some(album.album_id.0));
    (WatchedFolder { album: Some(album.album_id.into()), ..folder }, job)
}

/// As [`run`], for a folder that has been through [`bind`]. The caller keeps the job in the list.
pub(crate) async fn run_as_job(
    folder: &WatchedFolder,
    job: &FolderJob<'_>,
    if_refused: IfRefused,
    control: &Control,
    ui: &Ui,
    stop: &CancellationToken,
) -> Result<(), CommandError> {
    // The patterns were checked when the command was typed.
    let exclusions = Exclusions::new(&folder.exclude, std::slice::from_ref(&folder.dir)).unwrap_or_default();
    let sender = Sender { folder, job, if_refused, control, ui, stop };
    let (mut tree, mut findings) = look(Tree::new(folder.dir.clone())).await?;
    let mut waiting = WaitingFiles::default();
    let mut retries = Retries::default();
    let mut not_added = NotAddedFiles::default();
    let mut reported = None;
    let mut folder_error = None;

    loop {
        let last_folder_error = std::mem::replace(&mut folder_error, tree.error());
        if folder_error != last_folder_error {
            findings.remarks.push(readability_line(folder, folder_error.as_ref()));
        }

        findings.changed.retain(|path| !exclusions.excludes(path));
        findings.left_out.retain(|(path, _)| !exclusions.excludes(path));

        for path in &findings.gone {
            retries.remove(path);
            not_added.remove(path);
        }
        for (path, left_out) in findings.left_out.drain(..) {
            match left_out {
                Some(left_out) => not_added.insert(path, left_out.picture_count, &left_out.reason),
                None => not_added.remove(&path),
            }
        }

        // A file that is tried again waits like a new one, since it may be being written by now.
        findings.changed.extend(retries.take_due(Instant::now()));

        let sorted = run_blocking(move || sort_out(waiting, findings)).await?;
        let SortedFiles { complete, held_back, remarks, .. } = sorted;
        waiting = sorted.waiting;
        for line in remarks {
            ui.print_message(&format!("{}\n", terminal::clean(&line)));
        }

        for path in held_back {
            not_added.insert(path, 1, "its export lacks Photo Details.csv");
        }

        sender.send(&complete, &mut retries, &mut not_added).await?;
        not_added.report(&folder.dir, job).await;

        // Until the files have been tried, an earlier failure of this folder is not known to be over.
        let has_worked = !complete.is_empty();
        let is_known = has_worked || waiting.is_empty() || reported.is_some();
        let health = retries.health(folder_error.clone());
        if is_known && (has_worked || reported.as_ref() != Some(&health)) {
            reported = Some(health.clone());
            job.report(health, has_worked).await;
        }

        let next_findings = async {
            if waiting.is_empty() {
                return resting::wait_for_findings(tree, retries.next_due()).await;
            }
            tokio::time::sleep(BUSY_INTERVAL).await;
            look(tree).await
        };
        let Some(result) = stop.run_until_cancelled(next_findings).await else { return Ok(()) };
        (tree, findings) = result?;
    }
}

/// The line that tells the user that the folder cannot be read, or that it can be read again.
fn readability_line(folder: &WatchedFolder, error: Option<&Failure>) -> String {
    let dir = folder.dir.display();
    match error {
        Some(error) => format!("{dir}: {}; {}", error.message, error.hint),
        None => format!("{dir} can be read again"),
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
    /// The pictures that wait for the list of an export.
    held_back: Vec<PathBuf>,
    /// Lines for the user about what is left out.
    remarks: Vec<String>,
}

/// Lets the files that a look has found wait, and takes out those that are complete. It blocks.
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
    let held_back = waiting.held_back().filter(|path| count_left_out_pictures(path) > 0).cloned().collect();
    SortedFiles { waiting, complete, held_back, remarks }
}
