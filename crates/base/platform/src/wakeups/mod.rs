//! Ways to wait that wake a process as seldom as possible. All of them need a tokio runtime with input and output.

#[cfg(target_os = "linux")]
#[path = "linux.rs"]
mod system;
#[cfg(not(target_os = "linux"))]
#[path = "other.rs"]
mod system;

use std::io;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::Duration;

use tokio::time::Instant;

/// Ticks at the multiples of a period, so that all tasks with related periods wake together. On Linux that holds for all processes
/// of a machine, and a tick wakes the process once. A timer of tokio wakes it once for each level of its timer wheel.
pub struct Ticks {
    period: Duration,
    timer: Option<system::Events>,
    /// When the next tick is due, if the system gives no timer.
    next: Instant,
}

impl Ticks {
    /// The first tick comes after `period` at the latest.
    pub fn every(period: Duration) -> Self {
        let period = period.max(Duration::from_millis(1));
        Ticks { period, timer: system::timer(period).ok(), next: next_multiple(period) }
    }

    /// Waits for the next tick. Those that were missed count as one. Cancelling loses none.
    pub async fn tick(&mut self) {
        if let Some(timer) = &self.timer
            && timer.next().await.is_ok()
        {
            return;
        }

        tokio::time::sleep_until(self.next).await;
        self.next = next_multiple(self.period);
    }
}

fn next_multiple(period: Duration) -> Instant {
    static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);

    let elapsed = ORIGIN.elapsed();
    *ORIGIN + elapsed + time_to_multiple(elapsed, period)
}

/// The result is never zero.
fn time_to_multiple(now: Duration, period: Duration) -> Duration {
    period - Duration::from_nanos((now.as_nanos() % period.as_nanos()) as u64)
}

/// Tells that something may have changed, so that nobody has to poll for it. Only Linux has it. Dropping it may block for some
/// milliseconds.
pub struct Changes(system::Events);

impl Changes {
    /// Watches the files that lie directly in these folders. It misses what another computer changes on a shared disk.
    pub fn in_folders(folders: &[PathBuf]) -> io::Result<Self> {
        system::folder_changes(folders).map(Changes)
    }

    /// Watches this machine's network interfaces and their addresses.
    pub fn of_network() -> io::Result<Self> {
        system::network_changes().map(Changes)
    }

    /// Returns once there was a change since the watch began or since the last call.
    pub async fn next(&self) {
        // An error, such as a queue that has overflowed, may hide a change.
        let _ = self.0.next().await;
    }
}
