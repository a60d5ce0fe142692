//! Gives up on a transfer when nothing moves. A limit for its whole time would fail on slow lines.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Notify;

/// Shared by a transfer and whoever waits for it.
#[derive(Clone, Default)]
pub(crate) struct Progress(Arc<Notify>);

impl Progress {
    pub(crate) fn report(&self) {
        self.0.notify_one();
    }

    /// Waits for `work`. `None` if nothing was reported for `silence`.
    pub(crate) async fn watch<T>(&self, silence: Duration, work: impl Future<Output = T>) -> Option<T> {
        let mut work = pin!(work);
        loop {
            tokio::select! {
                biased;
                done = &mut work => return Some(done),
                () = self.0.notified() => {}
                () = tokio::time::sleep(silence) => return None,
            }
        }
    }
}
