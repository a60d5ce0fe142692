//! Lets the daemon of `mdns-sd` sleep while this machine's addresses stay the same. By itself it wakes every five seconds to read them.

use std::time::Duration;

use mdns_sd::ServiceDaemon;
use platform::wakeups::Changes;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// Seconds between two readings of the addresses while the network is changing.
const CHANGING_INTERVAL_S: u32 = 1;
/// The same while the system reports no change. These readings only make up for a report that was lost.
const STEADY_INTERVAL_S: u32 = 60;
/// The network counts as steady after this long without a change. The daemon has read the addresses by then.
const SETTLING_TIME: Duration = Duration::from_secs(3);

/// Adjusts the daemon's interval until the result is dropped. Outside a runtime the daemon keeps its own interval, as it does on
/// systems that report no changes.
pub(super) fn start(daemon: &ServiceDaemon) -> JoinSet<()> {
    let mut task = JoinSet::new();
    if tokio::runtime::Handle::try_current().is_ok() {
        task.spawn(platform::tasks::boxed(follow_changes(daemon.clone())));
    }
    task
}

async fn follow_changes(daemon: ServiceDaemon) {
    let Ok(changes) = Changes::of_network() else { return };
    let set_interval = |seconds| {
        if let Err(error) = daemon.set_ip_check_interval(seconds) {
            tracing::debug!(%error, "multicast dns");
        }
    };

    // The network may have changed before the watch began, so the loop starts as if it had.
    loop {
        set_interval(CHANGING_INTERVAL_S);
        while timeout(SETTLING_TIME, changes.next()).await.is_ok() {}

        set_interval(STEADY_INTERVAL_S);
        changes.next().await;
    }
}
