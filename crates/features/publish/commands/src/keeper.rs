//! Keeps the links of a home current while its node runs. `publish_format::Schedule` decides when each is updated.

use node::health::jobs::{Job, JobHealth, JobKind};
use node::run::rest::sleep_or_rest_if;
use node::run::sleep_to_beat;
use publish_format::{AlbumState, KeeperStep, LOOK_INTERVAL_MS, Look, ProbeSchedule, Schedule};
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;

use crate::answering::intake;
use crate::answering::intake::Follower;
use crate::cautions::near_limit;
use crate::destination::Destination;
use crate::link::{Link, LinkFiles};
use crate::list_published::LinkState;
use crate::probe::probe;
use crate::update::{Care, update};
use crate::wanted::standing;
use commands_core::entrances::{folder_of, guest_keeper};
use commands_core::prelude::*;

/// Also the wait before the first look, so that the node of one quick command begins nothing.
const LOOK_INTERVAL: Duration = Duration::from_millis(LOOK_INTERVAL_MS);
/// How long a starting node waits for the deletion of a link whose time ran out while it was off.
const START_WAIT: Duration = Duration::from_secs(3);

pub(crate) async fn end_expired(node: Handle) {
    let Ok(folder) = folder_of(&node).await else { return };

    // The web space of an earlier release is known only by its links, so it is taken over before any of them can end.
    let _ = Destination::remembered(&folder).await;

    for files in LinkFiles::all(&folder).await {
        if matches!(files.link().await, Ok(Some(link)) if link.is_over() && !link.is_ended) {
            let _ = timeout(START_WAIT, update_unwatched(&node, &files)).await;
        }
    }
}

pub(crate) async fn follow_all(node: Handle) {
    let Ok(folder) = folder_of(&node).await else { return };

    let mut tasks: BTreeMap<String, AbortOnDropHandle<()>> = BTreeMap::new();
    loop {
        sleep_or_rest_if(tasks.is_empty(), LOOK_INTERVAL).await;
        // What fails is tried again at the next look.
        let _ = Box::pin(guest_keeper::catch_up(&node, &folder)).await;

        tasks.retain(|_, task| !task.is_finished());
        for files in LinkFiles::all(&folder).await {
            tasks.entry(files.id.clone()).or_insert_with(|| {
                AbortOnDropHandle::new(platform::tasks::spawn(follow(node.clone(), files)))
            });
        }
    }
}

async fn follow(node: Handle, files: LinkFiles) {
    let mut schedule = Schedule::default();
    let mut probes = ProbeSchedule::default();
    let mut known_place = None;
    let mut has_warned_of_limit = false;
    let mut answers = Follower::default();

    while let Ok(Some(link)) = files.link().await {
        answers.keep_running(&node, &files, &link);

        // New credentials or a successor album are tried at once, however long the pause has become.
        let place = (link.place.clone(), link.album);
        if known_place.replace(place.clone()).is_some_and(|before| before != place) {
            schedule = Schedule::default();
        }

        let look = look_at(&node, &files, &link).await;

        if schedule.next_step(clock_ms(), look) == KeeperStep::Update {
            let result = update_unwatched(&node, &files).await;
            let should_warn = schedule.after_update(clock_ms(), result.as_ref().err());

            if should_warn && let Err(failure) = result {
                let text = format!("the published link {} is out of date: {failure}", link.id);
                node.enqueue(move |node| node::news::warn(node, text));
            }

            if !has_warned_of_limit
                && let Ok(Some(caution)) =
                    near_limit(&node, &files.folder, &Destination::of(&link), None).await
            {
                has_warned_of_limit = true;
                node.enqueue(move |node| node::news::warn(node, caution.text()));
            }
        }

        if probes.is_due(clock_ms(), link.problem.is_some()) {
            let _ = Box::pin(probe(&node, &files)).await;
        }
        sleep_to_beat(LOOK_INTERVAL).await;
    }
}

async fn look_at(node: &Handle, files: &LinkFiles, link: &Link) -> Look {
    let is_current = files.status().await.state == LinkState::Current;
    let album = match standing(node, link).await {
        Ok(Some((_, ops))) => AlbumState::Shared { ops },
        Ok(None) => AlbumState::Withdrawn,
        Err(_) => AlbumState::Unknown,
    };

    Look { lifetime: link.lifetime(), album, is_current }
}

pub(super) async fn update_unwatched(node: &Handle, files: &LinkFiles) -> Result<()> {
    let (progress_sender, _receiver) = mpsc::channel(1);
    update(node, files, &files.wait_for_turn().await?, Care::Changes, &progress_sender).await
}

/// Tells the list of background jobs how all links are doing.
pub async fn report_all(node: &Handle) -> Result<()> {
    let mut reports = Vec::new();
    for files in LinkFiles::all(&folder_of(node).await?).await {
        reports.extend(health_of(&files).await.map(|health| (job_of(&files), health)));
    }
    node.jobs().replace(JobKind::Link, reports);
    Ok(())
}

/// The same for one link, after work on it.
pub(super) async fn report_health(node: &Handle, files: &LinkFiles) {
    match health_of(files).await {
        Some(health) if health.lacking == 0 && health.error.is_none() => node.jobs().succeeded(job_of(files)),
        Some(health) => node.jobs().report(job_of(files), health),
        None => node.jobs().end(&job_of(files)),
    }
}

/// It has no album, because a link's files have to be deleted even after its album was quit.
fn job_of(files: &LinkFiles) -> Job {
    Job::new(JobKind::Link, &files.id)
}

/// `None` if the link is gone.
async fn health_of(files: &LinkFiles) -> Option<JobHealth> {
    let link = match files.link().await {
        Ok(link) => link?,
        Err(error) => return Some(JobHealth::failed(error)),
    };
    let status = files.status().await;

    // It counts as a failure that may pass, and so needs attention only after a day: a folder may still have to be uploaded.
    let problem =
        link.certain_problem().map(|problem| Failure { code: Code::Unreachable, ..problem.clone() });

    let problem = problem.or(intake::status(files).await.error);

    // A changed caption or a deletion is counted in no photo, but is lacking all the same.
    let is_sent = status.state == LinkState::Current && !link.has_unshown_change();
    let is_current = is_sent && !link.is_over() && problem.is_none();
    let lacking = if is_current { 0 } else { status.lacking.max(1) };
    Some(JobHealth { lacking, error: status.error.or(problem), ..JobHealth::default() })
}

/// For `sync`, and for a command whose node ends with it. Returns the ids of the album's links that are not current after `wait`.
pub async fn catch_up(
    node: &Handle,
    album: AlbumId,
    wait: Duration,
    progress_sender: &ProgressSender,
) -> Result<Vec<String>> {
    let (deadline, mut behind) = (tokio::time::Instant::now() + wait, Vec::new());
    for files in LinkFiles::all(&folder_of(node).await?).await {
        if let Ok(Some(link)) = files.link().await
            && link.album == album.into()
        {
            let work = async {
                update(node, &files, &files.wait_for_turn().await?, Care::Changes, progress_sender).await?;

                let visited = Box::pin(intake::take_in(node, &files, false)).await?;
                if visited.is_some_and(|visited| visited.has_new_files) {
                    update(node, &files, &files.wait_for_turn().await?, Care::Changes, progress_sender)
                        .await?;
                }
                Ok::<_, Failure>(())
            };
            if !matches!(tokio::time::timeout_at(deadline, work).await, Ok(Ok(()))) {
                behind.push(files.id);
            } else if link.certain_problem().is_some() {
                let _ = tokio::time::timeout_at(deadline, Box::pin(probe(node, &files))).await;
            }
        }
    }
    Ok(behind)
}
