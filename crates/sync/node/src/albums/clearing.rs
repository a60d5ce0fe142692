//! Takes all files out of a home that is about to be deleted. It goes the way of a quit (`emptying`): an original is deleted if
//! another device proves its copy, and is set aside otherwise. But it writes no op and stores no step. The user may go on with
//! the account on another computer, and so has to stay the member and the owner that they are.

use crdt::id::AlbumId;
use messages::Failure;

use super::Quit;
use super::emptying::{Emptying, Pass, file_failure};
use crate::ProgressSender;
use crate::common::blocking;
use crate::run::{Handle, Node, Snapshot};

/// Empties the store. The node fetches nothing more for its albums, until it is started again.
pub async fn clear_store(handle: &Handle, progress: &ProgressSender) -> Result<(), Failure> {
    handle.require_whole_home().await?;
    let turn = handle.with(|node| node.album_states.turn.clone()).await?;
    let _turn = turn.lock().await;
    handle.with(crate::keep::housemates::begin_removal).await?;

    for id in handle.read_snapshot(private_albums_first).await? {
        let begin = move |node: &mut Node| {
            let now = node.now();
            node.engine.begin_quitting(now, id);
        };
        handle.with(begin).await?;

        let emptying = Emptying::plan(handle, id).await?;
        Box::pin(emptying.run(Pass::WithProofs, progress, &mut Quit::default())).await?;
    }

    // What is left may belong to an album that could not be read, so it is not deleted either.
    let blobs = handle.blobs.clone();
    let set_rest_aside = move || {
        let aside = blobs.aside();
        for (hash, _) in blobs.list().map_err(|error| file_failure(&error))? {
            let name = crdt::id::BlobHash(hash).hex();
            aside
                .move_in(&hash, crate::storage::unlisted::FOLDER, &name)
                .map_err(|error| file_failure(&error))?;
        }
        aside.sync().map_err(|error| file_failure(&error))
    };
    blocking(set_rest_aside).await
}

/// The last album that has a file decides about it. Only in a shared one can somebody prove a copy, and in no archive.
fn private_albums_first(node: &Snapshot) -> Vec<AlbumId> {
    let mut albums: Vec<_> = node.engine.albums_and_archives().collect();
    albums.sort_by_key(|album| (node.engine.shelf(&album.id()).is_some(), album.members().count()));
    albums.into_iter().map(|album| album.id()).collect()
}
