//! Names who removed an image. An heir signs the removals in the trash that he carries over, but only the old album knows who made them.

use std::cell::OnceCell;

use crdt::story::GoneView;

use crate::prelude::*;

/// Whether an image came with the trash of an old album. The op that carries such an entry is its removal too.
pub(crate) fn is_inherited_removal(view: &GoneView) -> bool {
    view.removal == view.id.header
}

pub(crate) struct Removers<'a> {
    node: &'a Snapshot,
    album: AlbumId,
    /// Read at the first need, since it takes a pass over each archive.
    in_archives: OnceCell<BTreeMap<BlobHash, UserId>>,
}

impl<'a> Removers<'a> {
    pub(crate) fn new(node: &'a Snapshot, album: &Album) -> Self {
        Removers { node, album: album.id(), in_archives: OnceCell::new() }
    }

    /// Who put this image into the trash.
    pub(crate) fn name(&self, view: &GoneView) -> String {
        match is_inherited_removal(view) {
            true => self.name_in_archives(&view.image.hash),
            false => self.node.name_of(&view.removed_by),
        }
    }

    /// Who removed a file in the albums that this one continues, as far as this computer has them.
    pub(crate) fn name_in_archives(&self, file: &BlobHash) -> String {
        let removers = self.in_archives.get_or_init(|| self.read_archives());
        removers.get(file).map_or_else(|| "a member".to_owned(), |user| self.node.name_of(user))
    }

    /// The latest album counts.
    fn read_archives(&self) -> BTreeMap<BlobHash, UserId> {
        let mut removers = BTreeMap::new();
        for id in self.node.predecessors_of(self.album) {
            let Some(archive) = self.node.engine.album(&id) else { continue };

            for view in archive.gone().into_iter().filter(|view| !is_inherited_removal(view)) {
                removers.entry(view.image.hash).or_insert(view.removed_by);
            }
        }
        removers
    }
}
