//! Turns a node with one album into an ordinary one.

use std::time::Duration;

use engine::Event;
use messages::Failure;
use tokio::task::JoinSet;

use super::Stubs;
use super::stored_state::list_image_files;
use crate::common::{Stage, blocking};
use crate::feature::keep_running;
use crate::run::{Handle, Node, StoredAlbum, releasing_memory};
use crate::startup::start_chores;

/// A command that has taken so long hardly notices the loading, and the members of the other albums should not wait for its end.
const PARTIAL_TIME_MAX: Duration = Duration::from_secs(5);

/// Waits until the other albums are needed, loads them, and then runs the chores until it is dropped.
pub(crate) async fn load_rest_when_needed(handle: Handle) {
    let needed = handle.loading.rest_is_needed.notified();
    let was_needed = tokio::select! {
        waited = tokio::time::timeout(PARTIAL_TIME_MAX, needed) => waited.is_ok(),
        // This ends only with the node. The loading then fails, which ends all waits for it.
        () = crate::keep::store_receipts_while_partial(&handle) => false,
    };
    tracing::debug!(was_needed, "loading the other albums");

    match load_rest(&handle).await {
        Ok(chores) => {
            handle.loading.finish(Stage::Whole);
            keep_running(chores).await;
        }
        // The same failure would have stopped an ordinary start.
        Err(failure) => {
            handle.loading.give_up();
            handle.enqueue(move |node| node.end_with(failure));
        }
    }
}

async fn load_rest(handle: &Handle) -> Result<JoinSet<()>, Failure> {
    let (home, db, stubs) =
        handle.with(|node| (node.home.clone(), node.db().clone(), node.left_out.clone())).await?;

    // Nothing writes to an album that is left out, so it can be read beside the loop.
    let read_all =
        move || stubs.iter().map(|(id, _)| StoredAlbum::read(&home, &db, id)).collect::<Result<Vec<_>, _>>();
    let albums = blocking(move || releasing_memory(read_all)).await?;

    let store = handle.blobs.clone();
    let blobs = blocking(move || list_image_files(&store)).await?;

    // It is one turn of the loop, so that nobody sees a state in between.
    let adopt_all = move |node: &mut Node| {
        node.read_all_receipts()?;
        node.feed(Event::BlobsHere { blobs });
        for album in albums {
            node.adopt_album(album);
        }
        node.left_out = Stubs::default();
        node.engine.note_all_albums_loaded();
        crate::albums::note_loaded(node);

        // The central's news about the members of these albums has not been read.
        node.begin_holding_back();
        node.drop_other_checkpoints()
    };
    handle.with(adopt_all).await??;

    start_chores(handle, handle.require_whole_home().await?).await
}
