//! The task that checks the claims of authorship (`claims`) in facts that came from another album ([`crdt::carry`]).
//!
//! The task sleeps in a home that has no such facts.

pub(crate) mod claims;

use std::sync::Arc;
use std::time::{Duration, Instant};

use crdt::Album;
use crdt::id::AlbumId;
use messages::Failure;
use tokio::sync::Notify;

pub(crate) use self::claims::{apply_findings, has_open_claims};
use crate::run::{Handle, Node};

/// The shortest pause between a change and the look at it. Meanwhile the other album can catch up.
const PAUSE_MIN: Duration = Duration::from_millis(500);
/// A pause is this many times as long as the last look, so that an album which is still arriving is not read again and again.
const PAUSE_FACTOR: u32 = 10;

/// Wakes the task.
#[derive(Default)]
pub(crate) struct CarriedFacts {
    wake: Arc<Notify>,
}

/// Called when an album has changed durably.
pub(crate) fn on_changes(node: &Node, id: AlbumId) {
    // A claim that seemed false comes true when its fact arrives in the other album.
    let is_concerned =
        |album: &Album| album.false_claim_count() > 0 || (album.id() == id && album.has_carried_facts());
    if node.engine.all_albums().any(is_concerned) {
        node.carried.wake.notify_one();
    }
}

/// Runs until the node ends.
pub(crate) async fn run(handle: Handle) {
    // It fails only when the node has ended.
    let _ = follow_albums(&handle).await;
}

async fn follow_albums(handle: &Handle) -> Result<(), Failure> {
    let wake = handle.with(|node| node.carried.wake.clone()).await?;
    loop {
        let mut pause = PAUSE_MIN;
        if handle.with(|node| node.engine.all_albums().any(Album::has_carried_facts)).await? {
            let began = Instant::now();
            claims::check(handle).await?;
            pause = pause.max(began.elapsed() * PAUSE_FACTOR);
        }

        wake.notified().await;
        tokio::time::sleep(pause).await;
    }
}
