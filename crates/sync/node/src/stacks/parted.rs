//! Files that were parted from their photo, and now stand in the album by themselves: the edit of a removed photo, or the film of a
//! Live Photo whose still was removed or renamed. They still show what that photo shows, which matters when they leave the album.

use std::collections::HashSet;
use std::sync::OnceLock;

use crdt::Album;
use crdt::fact::Fact;
use crdt::id::BlobHash;
use crdt::story::Undos;

use super::{Stacks, pairs};

/// Each of these takes a pass over the album's history, so it is made only when it is first needed.
#[derive(Debug, Default)]
pub(super) struct Parted {
    edits_of_removed: OnceLock<HashSet<BlobHash>>,
    pairs_as_added: OnceLock<Box<Stacks>>,
}

impl Stacks {
    /// Whether a file is a version whose source was removed from the album. A version that came without its source is not.
    pub fn is_edit_of_removed(&self, album: &Album, file: &BlobHash) -> bool {
        self.parted.edits_of_removed.get_or_init(|| find_edits_of_removed(album)).contains(file)
    }

    /// The photo with which a RAW or a film made a pair under the names with which both were added. That photo may be in the trash,
    /// or purged.
    pub fn photo_as_added(&self, album: &Album, file: &BlobHash) -> Option<BlobHash> {
        self.parted.pairs_as_added.get_or_init(|| Box::new(find_pairs_as_added(album, self))).top_above(file)
    }
}

fn find_edits_of_removed(album: &Album) -> HashSet<BlobHash> {
    let mut without_source = Vec::new();
    for (_, image, _) in album.versions_from(BlobHash([0; 32])) {
        if let Some(version) = image.version
            && album.glances_of(&version.source).next().is_none()
        {
            without_source.push((image.hash, version.source));
        }
    }
    if without_source.is_empty() {
        return HashSet::new();
    }

    let removed = album.removed_files(Undos::Count);
    without_source.into_iter().filter(|(_, source)| removed.contains(source)).map(|(edit, _)| edit).collect()
}

fn find_pairs_as_added(album: &Album, present: &Stacks) -> Stacks {
    let has_loose_file = album.entry_refs().any(|entry| {
        let may_lie_beneath = entry.outline().media.is_some_and(|media| pairs::may_lie_beneath(&media));
        may_lie_beneath && !present.is_beneath(&entry.file())
    });
    if !has_loose_file {
        return Stacks::default();
    }

    Stacks::of_entries(Some(album), |take| {
        let live = album.entry_refs().map(|entry| (entry.id(), entry.added_by()));
        let removed = album.gone().into_iter().map(|view| (view.id, view.added_by));
        let purged = album.purged_by(&album.purges()).into_iter();
        let purged = purged.filter_map(|entry| Some((entry.id, album.added_by(&entry.id)?)));

        for (id, added_by) in live.chain(removed).chain(purged) {
            if let Some(Fact::Image(image)) = album.read_fact(&id)
                && image.version.is_none()
            {
                take(&image, added_by, None);
            }
        }
    })
}
