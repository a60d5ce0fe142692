//! Tracks running commands, so that background work can wait for them.

use std::mem::DropGuard;
use std::time::{Duration, Instant};

use tokio::sync::watch;

/// How long there must be no running command before background work may begin.
const PAUSE_MIN: Duration = Duration::from_millis(500);
/// After it has waited this long, background work also begins in a pause that is shorter than [`PAUSE_MIN`].
const WAIT_FOR_PAUSE_MAX: Duration = Duration::from_secs(1);

/// Counts the running commands. Clones share the count.
#[derive(Clone, Default)]
pub struct RunningCommands(watch::Sender<usize>);

impl RunningCommands {
    /// The result counts as a running command until it is dropped.
    pub(crate) fn begin_command(&self) -> impl Drop + use<> {
        self.0.send_modify(|count| *count += 1);
        DropGuard::new(self.0.clone(), |count| count.send_modify(|count| *count -= 1))
    }

    pub fn has_any(&self) -> bool {
        *self.0.borrow() > 0
    }

    /// Waits until no command is running and none has run for a while, or until the first short pause if they follow
    /// each other without end.
    pub async fn wait_for_pause(&self) {
        if super::rest::is_resting() && !self.has_any() {
            return;
        }

        let (began, mut count) = (Instant::now(), self.0.subscribe());
        loop {
            // It can fail only when all senders are gone, and `self` is one.
            let _ = count.wait_for(|count| *count == 0).await;
            let has_waited_long = began.elapsed() > WAIT_FOR_PAUSE_MAX;
            if has_waited_long || tokio::time::timeout(PAUSE_MIN, count.changed()).await.is_err() {
                return;
            }
        }
    }
}
