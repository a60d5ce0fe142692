//! Names who removed an image. An heir signs the removals in the trash that he carries over, but only the old album knows who made them.

use crdt::story::GoneView;
use crdt::undo::Removals;

use crate::prelude::*;

/// Whether an image came with the trash of an old album. The op that carries such an entry is its removal too.
pub fn is_inherited_removal(view: &GoneView) -> bool {
    view.removal == view.id.header
}

pub struct Removers<'a> {
    node: &'a Snapshot,
    /// The albums that this one continues, the latest first.
    archives: Vec<(&'a Album, Removals<'a>)>,
}

impl<'a> Removers<'a> {
    pub fn new(node: &'a Snapshot, album: &'a Album) -> Self {
        let mut archives = Vec::new();
        for id in node.predecessors_of(album.id()) {
            let Some(archive) = node.engine.album(&id) else { continue };
            archives.push((archive, Removals::of(archive)));
        }
        Removers { node, archives }
    }

    /// Who put this image into the trash.
    pub fn name(&self, view: &GoneView) -> String {
        if is_inherited_removal(view) {
            return self.name_in_archives(&view.image.hash);
        }

        self.node.name_of(&view.removed_by)
    }

    /// Who removed a file in the albums that this one continues, as far as this computer has them. The latest album counts.
    pub fn name_in_archives(&self, file: &BlobHash) -> String {
        let mut archives = self.archives.iter();
        let remover = archives.find_map(|(archive, removals)| archive.author_of(&removals.last_of(file)?));
        remover.map_or_else(|| "a member".to_owned(), |user| self.node.name_of(&user))
    }
}
