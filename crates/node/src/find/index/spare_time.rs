//! The task that fills the index without being asked. A look at an album in which nothing has changed reads a few numbers.

use std::time::Duration;

use crdt::Album;
use crdt::id::AlbumId;
use messages::{Code, Failure};

use super::Kind;
use super::filling::update_in_spare_time;
use crate::run::{Handle, Node};
use crate::{albums, news};

/// How long a node runs before it begins, and the pause between two looks. A single command's node ends before that.
const PERIOD: Duration = Duration::from_secs(30);
/// Replaces [`PERIOD`] in tests, in milliseconds.
const TEST_PERIOD_VARIABLE: &str = "CALOTYPE_TEST_INDEX_MS";
/// After a failure, such as a full disk, the pause is this many periods.
pub(crate) const PERIODS_AFTER_FAILURE: u32 = 20;

pub(crate) fn period() -> Duration {
    let test_ms = std::env::var(TEST_PERIOD_VARIABLE).ok().and_then(|ms| ms.parse().ok());
    test_ms.map_or(PERIOD, Duration::from_millis)
}

/// Has the task look now.
pub(crate) fn wake(handle: &Handle) {
    handle.finding.caches.filling.wake.notify_one();
}

/// Works until the node ends.
pub(crate) async fn run(handle: Handle) {
    let period = period();
    let mut has_warned = false;
    loop {
        let _ = tokio::time::timeout(period, handle.finding.caches.filling.wake.notified()).await;
        handle.running_commands.wait_for_pause().await;
        let result = fill_all(&handle).await;
        Kind::ALL.iter().for_each(|kind| handle.finding.index.rows(*kind).stored().rest());
        let Err(failure) = result else { continue };
        tracing::info!("the index is not filled: {failure}");
        // A full disk is told by those who miss more by it.
        if failure.code != Code::DiskFull && !std::mem::replace(&mut has_warned, true) {
            let text = format!("new photos are not indexed: {}; {}", failure.message, failure.hint);
            handle.enqueue(|node| news::warn(node, text));
        }
        tokio::time::sleep(period * PERIODS_AFTER_FAILURE).await;
    }
}

async fn fill_all(handle: &Handle) -> Result<(), Failure> {
    let list = |node: &mut Node| -> Vec<AlbumId> {
        node.engine.albums().map(Album::id).filter(|album| !albums::has_quit(node, album)).collect()
    };
    let albums = handle.with(list).await?;
    let has_model = handle.finding.model.is_installed();
    for kind in Kind::ALL.into_iter().filter(|kind| has_model || *kind != Kind::Vector) {
        for album in &albums {
            match update_in_spare_time(handle, *album, kind).await {
                // The album or the model was removed meanwhile.
                Err(failure) if failure.code == Code::NotFound => {}
                result => result?,
            }
        }
    }
    Ok(())
}
