//! Finds photos: by their words, by what is in them, by their place, and those that an album has twice. Commands and the gallery
//! call the functions of these modules.
//!
//! [`index`] has what is worked out from each file once, and `sharing` lets members take that from each other.

pub mod content;
pub mod duplicates;
pub mod faces;
pub mod index;
mod kept;
mod kinds;
pub mod photo;
pub mod places;
pub mod pool;
pub mod scope;
pub(crate) mod sharing;
pub mod words;

use std::sync::Arc;

use crdt::Album;
use crdt::id::AlbumId;
use messages::{Code, Failure};
use siglip::Model;
use store::Home;

use crate::run::{Handle, Snapshot};
use index::Index;
pub(crate) use kept::Kept;
pub use scope::Scope;

/// What finding keeps between commands. It is outside the node's loop, as all its work is.
pub(crate) struct Finding {
    index: Arc<Index>,
    /// Makes vectors of pictures and texts, in processes of its own.
    model: Model,
    caches: Caches,
}

/// What each module keeps in memory.
#[derive(Default)]
struct Caches {
    duplicates: duplicates::LastDuplicates,
    filling: index::FillState,
    last_text: content::LastText,
    members: sharing::Members,
    places: places::KeptPlaces,
    timeline: scope::KeptTimeline,
    words: words::KeptWords,
}

impl Finding {
    /// Reads and starts nothing.
    pub(crate) fn new(home: &Home) -> Finding {
        let model = Model::own();
        Finding { index: Arc::new(Index::new(home, model.id())), model, caches: Caches::default() }
    }
}

/// Fills the index in spare time, alone and from members, until the node ends.
pub(crate) async fn run(handle: Handle) {
    duplicates::rescue::on_start(&handle).await;
    tokio::join!(index::run(handle.clone()), faces::run(handle.clone()), sharing::run(handle));
}

/// Calls `read` on the node's loop. Fails: `not_found` if the album was quit meanwhile.
async fn read_album<T: Send + 'static>(
    handle: &Handle,
    album: AlbumId,
    read: impl FnOnce(&Snapshot, &Album) -> T + Send + 'static,
) -> Result<T, Failure> {
    handle.with(move |node| Some(read(node, node.engine.album(&album)?))).await?.ok_or_else(album_gone)
}

/// As [`read_album`], beside the loop: for work that grows with the album.
async fn pass_over<T: Send + 'static>(
    handle: &Handle,
    album: AlbumId,
    read: impl FnOnce(&Snapshot, &Album) -> T + Send + 'static,
) -> Result<T, Failure> {
    Scope::from(album).read(handle, |node, albums| read(node, albums[0])).await
}

fn album_gone() -> Failure {
    Failure::new(Code::NotFound, "the album is not here any more", "\0/list shows the albums you may enter")
}
