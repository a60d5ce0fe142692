//! Remembers which files were removed or purged from albums, since each import asks for all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use crdt::purge::PurgeMark;
use crdt::story::Undos;
use messages::Failure;

use crate::run::Handle;

type Files = Arc<BTreeSet<BlobHash>>;

/// By album, and by whether undos count.
#[derive(Clone, Default)]
pub(super) struct RemovedFiles(BTreeMap<(AlbumId, bool), (PurgeMark, Files)>);

impl RemovedFiles {
    fn of(&mut self, album: &Album, undos: Undos) -> Files {
        let (mark, files) = self.0.entry((album.id(), undos == Undos::Count)).or_default();
        if !mark.has_same_removals(album) || mark.named_since(album).any(|file| files.contains(&file)) {
            *files = Arc::new(album.removed_files(undos));
        }
        *mark = PurgeMark::of(album);
        files.clone()
    }
}

/// As [`Album::removed_files`]. An album that is not here has none.
pub async fn removed_files(handle: &Handle, album: AlbumId, undos: Undos) -> Result<Files, Failure> {
    let read = super::with(handle, move |purging, engine, _| {
        purging.removed_files.0.retain(|(id, _), _| engine.album(id).is_some());
        engine.album(&album).map(|album| purging.removed_files.of(album, undos)).unwrap_or_default()
    });
    read.await
}
