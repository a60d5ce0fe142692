//! Keeps the links of a home current while its node runs.

use std::time::Instant;

use node::jobs::{Job, JobHealth, JobKind};
use node::run::sleep_to_beat;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

use super::link::LinkFiles;
use super::list_published::LinkState;
use super::update::{Care, update};
use super::wanted::standing;
use crate::prelude::*;
use crate::sharing::{GalleryFolder, folder_of};

/// Also the wait before the first look, so that the node of one quick command begins nothing.
const LOOK_INTERVAL: Duration = Duration::from_secs(2);
/// The pause after an update that has left something to do doubles up to this.
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(30);
/// How long a starting node waits for the deletion of a link whose time ran out while it was off.
const START_WAIT: Duration = Duration::from_secs(3);

/// Starts the keeper, which ends with the node.
pub(crate) async fn start(node: Handle) {
    let Ok(folder) = folder_of(&node).await else { return };
    for files in LinkFiles::all(&folder).await {
        if matches!(files.link().await, Ok(Some(link)) if link.is_over() && !link.is_ended) {
            let _ = timeout(START_WAIT, update_unwatched(&node, &files)).await;
        }
    }
    tokio::spawn(async move {
        tokio::select! {
            () = node.ended() => {}
            () = follow_all(&node, &folder) => {}
        }
    });
}

async fn follow_all(node: &Handle, folder: &GalleryFolder) {
    let mut tasks: BTreeMap<String, AbortOnDropHandle<()>> = BTreeMap::new();
    loop {
        sleep_to_beat(LOOK_INTERVAL).await;
        tasks.retain(|_, task| !task.is_finished());
        for files in LinkFiles::all(folder).await {
            tasks
                .entry(files.id.clone())
                .or_insert_with(|| AbortOnDropHandle::new(tokio::spawn(follow(node.clone(), files))));
        }
    }
}

async fn follow(node: Handle, files: LinkFiles) {
    let (mut seen, mut pause, mut retry_at, mut has_warned) = (None, LOOK_INTERVAL, Instant::now(), false);
    while let Ok(Some(link)) = files.link().await {
        let is_current = files.status().await.state == LinkState::Current && !link.is_over();
        // A link without standing is never done with. It also has none while `publish` is making it, so that may be what was seen last.
        if let Ok(standing) = standing(&node, &link).await
            && let is_done = (is_current && standing.is_some())
            && (seen.replace(standing) != Some(standing) || (!is_done && Instant::now() >= retry_at))
        {
            let failure = update_unwatched(&node, &files).await.err();
            if !std::mem::replace(&mut has_warned, failure.is_some())
                && let Some(failure) = failure
            {
                let text = format!("the published link {} is out of date: {failure}", link.id);
                node.enqueue(move |node| node::news::warn(node, text));
            }
            pause = if is_current { LOOK_INTERVAL } else { (pause * 2).min(RETRY_PAUSE_MAX) };
            retry_at = Instant::now() + pause;
        }
        sleep_to_beat(LOOK_INTERVAL).await;
    }
}

async fn update_unwatched(node: &Handle, files: &LinkFiles) -> Result<()> {
    let (progress_sender, _receiver) = mpsc::channel(1);
    update(node, files, &files.wait_for_turn().await?, Care::Changes, &progress_sender).await
}

/// Tells the list of background jobs how all links are doing.
pub(crate) async fn report_all(node: &Handle) -> Result<()> {
    let mut reports = Vec::new();
    for files in LinkFiles::all(&folder_of(node).await?).await {
        reports.extend(health_of(&files).await.map(|health| (job_of(&files), health)));
    }
    node.jobs().replace(JobKind::Link, reports);
    Ok(())
}

/// It has no album, because a link's files have to be deleted even after its album was quit.
pub(super) fn job_of(files: &LinkFiles) -> Job {
    Job::new(JobKind::Link, &files.id)
}

/// `None` if the link is gone.
pub(super) async fn health_of(files: &LinkFiles) -> Option<JobHealth> {
    let link = match files.link().await {
        Ok(link) => link?,
        Err(error) => return Some(JobHealth::failed(error)),
    };
    let status = files.status().await;

    // A changed caption or a deletion is counted in no photo, but is lacking all the same.
    let is_current = status.state == LinkState::Current && !link.is_over();
    let lacking = if is_current { 0 } else { status.lacking.max(1) };
    Some(JobHealth { lacking, error: status.error, ..JobHealth::default() })
}

/// For `sync`, and for a command whose node ends with it. Returns the ids of the album's links that are not current after `wait`.
pub(crate) async fn catch_up(
    node: &Handle,
    album: AlbumId,
    wait: Duration,
    progress_sender: &ProgressSender,
) -> Result<Vec<String>> {
    let (deadline, mut behind) = (tokio::time::Instant::now() + wait, Vec::new());
    for files in LinkFiles::all(&folder_of(node).await?).await {
        if matches!(files.link().await, Ok(Some(link)) if link.album == album.hex()) {
            let work = async {
                update(node, &files, &files.wait_for_turn().await?, Care::Changes, progress_sender).await
            };
            if !matches!(tokio::time::timeout_at(deadline, work).await, Ok(Ok(()))) {
                behind.push(files.id);
            }
        }
    }
    Ok(behind)
}
