//! Finds photos: by their words, by what is in them, by their place, and those that an album has twice. Commands and the gallery
//! call the functions of these modules.
//!
//! [`index`] has what is worked out from each file once, and `sharing` lets members take that from each other.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod camera_facts;
pub mod content;
pub mod duplicates;
pub mod faces;
pub mod index;
mod kinds;
pub mod places;
pub(crate) mod sharing;
pub mod words;

use std::collections::BTreeMap;
use std::sync::Arc;

use crdt::Album;
use crdt::id::AlbumId;
use crdt::id::BlobHash;
use messages::Failure;
use node::feature::{BoxFuture, Feature, NodeEvent, PeerRequest, Task};
use node::run::Node;
use node::space::AnySpace;
use platform::tasks::boxed;
use siglip::Model;
use store::Home;

use index::Index;
use node::photos::{Scope, album_gone};
use node::run::{Handle, Snapshot};

/// What finding keeps between commands. It is outside the node's loop, as all its work is.
pub struct Finding {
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
    words: words::KeptWords,
}

impl Finding {
    /// Reads and starts nothing.
    pub fn new(home: &Home) -> Finding {
        let model = Model::own();
        Finding { index: Arc::new(Index::new(home, model.id())), model, caches: Caches::default() }
    }
}

impl Feature for Finding {
    fn name(&self) -> &'static str {
        "search"
    }

    fn spaces(&self) -> &'static [&'static dyn AnySpace] {
        &[&crate::sharing::sample::CHEATS, &crate::sharing::sample::UNTOLD]
    }

    fn tasks(&self) -> Vec<Task> {
        vec![Task::Service(|node| boxed(async move { Ok(boxed(run(node))) }))]
    }

    fn on_event(&self, node: &mut Node, event: NodeEvent<'_>) {
        match event {
            NodeEvent::AlbumChanged { album, changes, by_me } => {
                duplicates::rescue::on_changes(&node.handle, album, changes, by_me);
                sharing::wake(&node.handle);
            }
            NodeEvent::LinkUp(peer) => sharing::on_link_up(node, peer),
            NodeEvent::LinkDown(peer) => sharing::on_link_down(node, &peer),
            NodeEvent::WatcherCame => sharing::tell_untold(node),
        }
    }

    fn answer(&self, node: &mut Node, request: PeerRequest) -> Option<PeerRequest> {
        if !find::exchange::is_request(&request.body) {
            return Some(request);
        }
        sharing::answer(node, request.peer, &request.body, request.reply);
        None
    }

    /// Only an original tells its camera and its place.
    fn before_freeing<'a>(&'a self, node: &'a Handle, files: &'a [BlobHash]) -> BoxFuture<'a, ()> {
        Box::pin(index::read_cameras_of(node, files.to_vec()))
    }

    fn forget(&self, files: &[BlobHash]) -> std::io::Result<()> {
        self.index.forget(files)
    }

    fn after_own_purge<'a>(
        &'a self,
        node: &'a Handle,
        _album: AlbumId,
        _files: &'a BTreeMap<BlobHash, u64>,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            faces::tidy(node).await;
            Ok(())
        })
    }
}

/// Fills the index in spare time, alone and from members, until the node ends.
async fn run(handle: Handle) {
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
