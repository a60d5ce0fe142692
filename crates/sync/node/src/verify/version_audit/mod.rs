//! The *audit* works in spare time on *versions*: images that a member made from another image of the album with filters.
//!
//! A version states its source and its recipe, so every member can make it again. The audit does that for two reasons: to check
//! that a version is what it states, and to get its file if no connected member has it.
//!
//! [`run`] is the audit's loop. It waits until no command is running, asks `schedule` for the next version (`need` judges each
//! entry), has `task` work on it on a thread of the lowest priority, and lets `results` note the outcome. Then it sleeps, so that
//! the audit uses only a share of the time.
//!
//! A member who names an engine that nobody has is never caught: their versions stay "cannot be checked here". Versions of sources
//! beyond 50 megapixels, and of clips beyond 500 in all frames, are checked only on request.

mod need;
mod results;
mod schedule;
mod stoppable;
mod task;

use std::time::{Duration, Instant};

use messages::Failure;
use tokio::sync::oneshot;

use crate::run::{Handle, Node};
use crate::verify::verify_version::Claim;
use stoppable::stoppable_clip_opener;
use task::AuditTools;

pub use results::VersionCounts;
pub use schedule::Audit;
pub(crate) use schedule::{NextWork, note_new_versions, retry_waiting_versions};
pub(crate) use stoppable::{StopOnDrop, StoppableDecoder, stoppable_decoder};
pub(crate) use task::AuditTask;

/// Share of the time that checks may use: 1/10.
const CHECK_SHARE: u32 = 10;
/// Share of the time that making missing versions may use: 1/2.
const REMAKE_SHARE: u32 = 2;
/// How long a started task waits for running commands before it is postponed.
const PAUSE_MAX: Duration = Duration::from_secs(5);
/// Shortest pause between two steps of the audit, in which the node's loop does other work.
const TURN_PAUSE: Duration = Duration::from_millis(10);
/// Pause before looking for work again after there was none.
const WAKE_UP_PAUSE: Duration = Duration::from_millis(100);

/// Works until the node ends. If this future is dropped, the thread stops too, in the middle of a picture.
pub async fn run(handle: Handle) {
    let thread = match start_thread() {
        Ok(thread) => thread,
        Err(error) => return tracing::warn!("no thread to check versions: {error}"),
    };
    let stop = StopOnDrop::default();
    let first_round = handle.with(|node| {
        node.audit.is_round_due = true;
        node.audit.wake_up.clone()
    });
    let Ok(wake_up) = first_round.await else { return };
    loop {
        handle.running_commands.wait_for_pause().await;
        let Ok(next) = handle.with(Node::next_audit_work).await else {
            return;
        };
        let pause = match next {
            NextWork::Task(task) => {
                let started = Instant::now();
                let share = if task.missing { REMAKE_SHARE } else { CHECK_SHARE };
                if work_on(&handle, &thread, &stop, task).await.is_err() {
                    return;
                }
                // After this pause, the work has taken one part in `share` of the time.
                started.elapsed() * (share - 1) + TURN_PAUSE
            }
            NextWork::LookFurther => TURN_PAUSE,
            NextWork::Pause(round_pause) => {
                if tokio::time::timeout(round_pause, wake_up.notified()).await.is_err() {
                    handle.enqueue(|node| node.audit.is_round_due = true);
                }
                WAKE_UP_PAUSE
            }
            NextWork::Nothing => {
                wake_up.notified().await;
                WAKE_UP_PAUSE
            }
        };
        tokio::time::sleep(pause).await;
    }
}

/// A pool of one thread. The filters spread their work over the pool in which they run, so they use this thread only.
fn start_thread() -> Result<rayon::ThreadPool, rayon::ThreadPoolBuildError> {
    rayon::ThreadPoolBuilder::new()
        .num_threads(1)
        .thread_name(|_| "audit".into())
        .start_handler(|_| platform::process::lower_this_thread())
        // `work_on` notices that there is no result.
        .panic_handler(|_| tracing::error!("making a version failed"))
        .build()
}

/// Does one task on the audit's thread, and notes its result in the node. Fails only if the node is ending.
async fn work_on(
    handle: &Handle,
    thread: &rayon::ThreadPool,
    stop: &StopOnDrop,
    task: Box<AuditTask>,
) -> Result<(), Failure> {
    let tools = AuditTools {
        blobs: handle.blobs.clone(),
        decode: stoppable_decoder(handle, stop.0.clone()),
        open_clip: stoppable_clip_opener(handle, stop.0.clone()),
        running_commands: handle.running_commands.clone(),
        stop: stop.0.clone(),
        pause_max: PAUSE_MAX,
    };
    let claim = Claim::of(&task.version, &task.image.hash);
    let (send_result, result) = oneshot::channel();
    thread.spawn(move || drop(send_result.send((tools.do_task(&task), task))));
    match result.await {
        Ok((result, task)) => handle.with(move |node| node.note_result(*task, result)).await,
        // The thread has panicked, so this version is not tried again.
        Err(_) => handle.with(move |node| node.note_uncheckable(claim)).await,
    }
}

#[cfg(test)]
mod tests;
