//! Copies the width and height of received pictures from the album into the connection's tree. The Android app compares them to
//! tell whether a photo has arrived. The album has measured them when it added the file, so nothing is decoded here.

use std::collections::BTreeMap;
use std::sync::Arc;

use cli::api::Command as _;
use crdt::id::AlbumId;
use dav::{Result, Tree};
use node::ids::Hex;

use super::library::refusal;
use crate::node_connection::NodeConnection;
use cli::api::{FindFiles, StoredFiles};
use node::storage::blobs::blocking;

/// Most files that one request to the node names.
const FILES_MAX: usize = 500;

/// Does so for all files that lack them, also those of a ledger that an earlier release wrote.
pub(crate) async fn note_missing(
    node: &NodeConnection,
    album: Option<Hex<AlbumId>>,
    tree: &Arc<Tree>,
) -> Result<()> {
    let Some(album) = album else { return Ok(()) };
    loop {
        let reader = tree.clone();
        let missing = blocking(move || reader.without_sides(FILES_MAX)).await;
        if missing.is_empty() {
            return Ok(());
        }

        let hashes = missing.iter().filter_map(|(_, hash)| hash.parse().ok()).collect();
        let request = FindFiles { hashes, ..FindFiles::default() }.in_album(Some(album.into()));
        let StoredFiles { files } = node.ask(request).await.map_err(refusal)?;
        let known: BTreeMap<_, _> =
            files.into_iter().filter_map(|file| Some((file.hash.hex(), file.sides?))).collect();

        let sides = missing.into_iter().map(move |(number, hash)| (number, known.get(&hash).copied()));
        let writer = tree.clone();
        blocking(move || writer.note_sides(sides)).await?;
    }
}
