//! What a node does by itself about facts that came from another album ([`crdt::carry`]): it repeats withdrawals as removals, so that
//! older programs follow them, and it checks claims of authorship (`claims`).
//!
//! The task sleeps in a home that has no such facts.

mod claims;

use std::sync::Arc;
use std::time::{Duration, Instant};

use crdt::id::AlbumId;
use crdt::{Album, Draft};
use messages::Failure;
use tokio::sync::Notify;

pub(crate) use self::claims::{SPACE, apply_findings, has_open_claims};
use crate::run::{FACTS_PER_TURN, Handle, Node, Origin, Snapshot};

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
            confirm_withdrawals(handle).await?;

            let began = Instant::now();
            claims::check(handle).await?;
            pause = pause.max(began.elapsed() * PAUSE_FACTOR);
        }

        wake.notified().await;
        tokio::time::sleep(pause).await;
    }
}

async fn confirm_withdrawals(handle: &Handle) -> Result<(), Failure> {
    let _turn = handle.edit_turns.wait().await;

    for (album, mut draft) in handle.read_snapshot(due_confirmations).await? {
        // Writing these wakes the task for the rest.
        draft.removes.truncate(FACTS_PER_TURN);

        let write = move |node: &mut Node| {
            if let Err(error) = node.write_draft(Origin::Background, album, &draft) {
                tracing::info!(%error, "a withdrawal is not confirmed");
            }
            node.carry_out();
        };
        handle.with(write).await?;
    }
    Ok(())
}

fn due_confirmations(node: &Snapshot) -> Vec<(AlbumId, Draft)> {
    let Some(me) = node.user() else { return Vec::new() };

    // The heir removes the inherited trash, and the others need not do so too while it arrives.
    let is_settled = |album: &&Album| album.continues().is_none() || album.is_ready();
    let albums =
        node.engine.albums().filter(is_settled).filter(|album| !crate::common::has_quit(node, &album.id()));

    let drafts = albums.map(|album| (album.id(), album.confirmations(&me)));
    drafts.filter(|(_, draft)| !draft.removes.is_empty()).collect()
}
