//! The photos in an album's trash. The album lists removed entries, which are many more.

use std::collections::BTreeSet;

use crdt::Album;
use crdt::story::GoneView;

use super::PhotoCount;
use crate::run::Snapshot;
use crate::stacks::Stacks;

/// The removed entries that this user sees. Whoever has undone an addition did not mean to share that, so only they see it.
pub fn entries(node: &Snapshot, album: &Album) -> Vec<GoneView> {
    let mut gone = album.gone();
    gone.retain(|view| !view.is_taken_back || Some(view.removed_by) == node.user());
    gone
}

pub struct TrashedPhotos {
    /// The last removed first. What lies beneath a removed photo is a part of that, and is left out.
    pub tops: Vec<GoneView>,
    /// How many edits were replaced or undone. They would bury the photos that somebody has removed.
    pub earlier_edits: u64,
}

impl TrashedPhotos {
    pub fn of(node: &Snapshot, album: &Album) -> Self {
        let mut tops = entries(node, album);

        let is_earlier_edit = |view: &mut GoneView| {
            let has_photo =
                view.image.version.as_ref().is_some_and(|version| album.has_file(&version.source));
            has_photo && (view.is_taken_back || album.is_earlier_edit(&view.image))
        };
        let earlier_edits = tops.extract_if(.., is_earlier_edit).count() as u64;

        let ids: Vec<_> = tops.iter().map(|view| view.id).collect();
        let (stacks, _) = Stacks::of_ids(album, &ids);
        tops.retain(|view| !stacks.is_beneath(&view.image.hash));
        TrashedPhotos { tops, earlier_edits }
    }
}

/// The stacks of the files that were removed or purged. A version's source may still be in the album.
pub(super) fn stacks_of_removed(album: &Album) -> Stacks {
    let in_trash = album.gone().into_iter().map(|view| (view.id, view.image));
    let purged = album.purged_by(&album.purges()).into_iter().map(|entry| (entry.id, entry.image));

    let mut ids = BTreeSet::new();
    for (id, image) in in_trash.chain(purged) {
        ids.insert(id);
        if let Some(version) = image.version {
            ids.extend(album.entry_refs_of(&version.source).map(|entry| entry.id()));
        }
    }
    Stacks::of_ids(album, &Vec::from_iter(ids)).0
}

/// Counts [`TrashedPhotos::tops`]. A photo that is in several trashes counts once.
pub fn count<'a>(tops: impl IntoIterator<Item = &'a GoneView>) -> PhotoCount {
    let files: BTreeSet<_> = tops.into_iter().map(|view| view.image.hash).collect();
    PhotoCount::new(files.len())
}
