//! Remembers which files were removed or purged from albums, since each import asks for all of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::Album;
use crdt::id::{AlbumId, BlobHash};
use crdt::purge::PurgeMark;
use crdt::story::Undos;
use engine::Shelf;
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

/// As [`Album::removed_files`], with those of its archives. An album that is not here has none.
pub async fn removed_files(handle: &Handle, album: AlbumId, undos: Undos) -> Result<Files, Failure> {
    let read = super::with(handle, move |purging, engine, _| {
        purging.removed_files.0.retain(|(id, _), _| engine.album(id).is_some());
        let Some(album) = engine.album(&album) else { return Files::default() };
        let mut files = purging.removed_files.of(album, undos);

        // What was purged is not carried into a successor, and a watched folder or a phone may still have it.
        let archives =
            engine.shelves().filter(|(_, shelf)| *shelf == Shelf::Archive { followed: album.id() });
        for archive in archives.filter_map(|(id, _)| engine.album(&id)) {
            let removed = purging.removed_files.of(archive, undos);
            Arc::make_mut(&mut files).extend(removed.iter().filter(|file| !album.names_blob(file)));
        }
        files
    });
    read.await
}
