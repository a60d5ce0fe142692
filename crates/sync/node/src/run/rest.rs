//! Lets an idle process sleep. It *rests* when no command runs and nothing has happened for `QUIET`. Then the tasks that look
//! for work every second or so wait until something calls [`wake`].
//!
//! | the task's work comes from | it pauses with |
//! |---|---|
//! | commands, peers, or changes of albums and their files | [`sleep_or_rest`] |
//! | those, and other processes or the network | a [`Lookout`] |
//! | time alone | [`sleep_or_rest_if`], which is told whether anything is due within [`LONGEST`]; or [`sleep_in_step`] |
//!
//! No rest is longer than [`LONGEST`], so a cause that fails to call [`wake`] delays its work but does not lose it. The engine's
//! deadlines do not depend on any of this.
//!
//! The state belongs to the process, since the gallery's server shares it with the node. A process without a node never rests.

use std::io;
use std::mem::DropGuard;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use platform::wakeups::{Changes, Ticks};
use tokio::sync::Notify;

use super::sleep_to_beat;

/// How long nothing must have happened before the process rests.
const QUIET: Duration = Duration::from_secs(10);
/// The longest pause of a resting task.
pub const LONGEST: Duration = Duration::from_secs(60);
/// The period of the links' heartbeats. A resting process wakes at its multiples anyway.
pub(crate) const STEP: Duration = Duration::from_secs(3);

static STATE: Mutex<State> = Mutex::new(State { last_activity: None, busy_count: 0, endless_after: None });
static WOKEN: Notify = Notify::const_new();

struct State {
    /// `None` until a node has started.
    last_activity: Option<Instant>,
    /// How many results of [`stay_busy`] exist.
    busy_count: usize,
    /// [`crate::Periods::endless_rest_after`].
    endless_after: Option<Duration>,
}

/// Called when a node starts.
pub(super) fn allow(endless_after: Option<Duration>) {
    let mut state = STATE.lock();
    state.last_activity = Some(Instant::now());
    state.endless_after = endless_after;
}

pub fn is_resting() -> bool {
    let state = STATE.lock();
    let quiet = state.endless_after.unwrap_or(QUIET);
    state.busy_count == 0 && state.last_activity.is_some_and(|at| at.elapsed() >= quiet)
}

/// Says that something has happened from which background work may follow.
pub fn wake() {
    if let Some(last_activity) = &mut STATE.lock().last_activity {
        *last_activity = Instant::now();
    }
    WOKEN.notify_waiters();
}

/// Keeps the process from resting until the result is dropped.
pub(crate) fn stay_busy() -> impl Drop {
    STATE.lock().busy_count += 1;
    wake();
    DropGuard::new((), |()| {
        wake();
        STATE.lock().busy_count -= 1;
    })
}

/// Sleeps for about `pause`, or for as long as the process rests.
pub async fn sleep_or_rest(pause: Duration) {
    sleep_or_rest_if(true, pause).await;
}

/// The same for a task that rests only if it `has_nothing_due`.
pub async fn sleep_or_rest_if(has_nothing_due: bool, pause: Duration) {
    // This is made before the check, so that no call of `wake` falls between the two.
    let woken = WOKEN.notified();
    if !has_nothing_due || !is_resting() || pause >= LONGEST {
        return sleep_to_beat(pause).await;
    }

    let has_end = STATE.lock().endless_after.is_none();
    let mut ticks = Ticks::every(LONGEST);
    tokio::select! {
        () = ticks.tick(), if has_end => {}
        // The command or edit that has ended the rest goes first. A task that polls also comes after half a pause on average.
        () = woken => sleep_to_beat(pause / 2).await,
    }
}

/// Sleeps for `period`. A resting process may end the pause early, at a moment at which it wakes anyway.
pub async fn sleep_in_step(period: Duration) {
    if is_resting() && (STEP..=LONGEST).contains(&period) {
        Ticks::every(period).tick().await;
    } else {
        tokio::time::sleep(period).await;
    }
}

/// The pauses of a task that looks at something outside this process. The task rests only while the system watches that for it.
#[derive(Default)]
pub struct Lookout {
    changes: Option<Changes>,
    /// When a watch last could not be made.
    failed_at: Option<Instant>,
}

impl Lookout {
    /// As [`sleep_or_rest`], but a change ends the rest of this task. `watch` is called when a rest begins.
    pub async fn sleep_or_rest(&mut self, pause: Duration, watch: impl FnOnce() -> io::Result<Changes>) {
        let Some(changes) = &self.changes else {
            if is_resting() && self.failed_at.is_none_or(|at| at.elapsed() >= LONGEST) {
                self.changes = watch().ok();
                self.failed_at = self.changes.is_none().then(Instant::now);
            }

            // One more look finds what has changed before the watch began.
            return sleep_to_beat(pause).await;
        };

        let has_changed = tokio::select! {
            () = sleep_or_rest(pause) => false,
            () = changes.next() => true,
        };

        // The next rest gets a new watch, since a folder may have been replaced.
        if has_changed || !is_resting() {
            let changes = self.changes.take();
            #[allow(clippy::drop_non_drop, reason = "only Linux has a watch to close")]
            tokio::task::spawn_blocking(move || drop(changes));
        }
        if has_changed {
            // Changes come in groups, as when a folder is deleted with its files.
            sleep_to_beat(pause / 2).await;
        }
    }
}
