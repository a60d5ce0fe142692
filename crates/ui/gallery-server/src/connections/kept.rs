//! Has the node look at the files that a connection keeps outside its album, so that none is a copy of what the album has or had.

use std::sync::Arc;

use dav::Tree;

use crate::node_connection::NodeConnection;
use cli::api::{ReceivedFates, ReviewKept};
use cli::sharing::DavConnection;
use node::storage::blobs::blocking;

/// Most files in one request.
const FILES_MAX: usize = 500;

/// Returns whether all were looked at.
pub(super) async fn review(node: &NodeConnection, connection: &DavConnection, tree: &Arc<Tree>) -> bool {
    let listed_tree = tree.clone();
    let kept = blocking(move || listed_tree.kept_files()).await;

    for files in kept.chunks(FILES_MAX).map(<[_]>::to_vec) {
        let request = ReviewKept {
            album: connection.album.unwrap_or_default(),
            maker: connection.maker,
            former_albums: connection.former_albums.clone(),
            files: files.clone(),
        };
        let reply = node.ask(request).await;
        let Ok(ReceivedFates { fates, .. }) = reply else { return false };

        let tree = tree.clone();
        if blocking(move || tree.settle_kept(&files, fates)).await.is_err() {
            return false;
        }
    }
    true
}
