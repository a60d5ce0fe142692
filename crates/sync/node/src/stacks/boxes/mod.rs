//! The boxes (`hide`) that this home knows, and the pictures to which they belong.
//!
//! A box counts as long as the edit that has it is the last choice for its photo. Removing the photo, purging it, deleting its album
//! or handing that over takes no choice back, so `reading` finds the box in the album's history. Only quitting ends that history, and
//! `kept` then stores the boxes. A file without its location has another hash, so pictures are also known by their `Likeness`.

pub mod kept;
pub(crate) mod likeness;
mod reading;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use crdt::Album;
use crdt::fact::Image;
use crdt::id::{AlbumId, BlobHash};
use crdt::note::Field;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

pub(crate) use self::likeness::Likeness;
use crate::run::Snapshot;

/// A chosen edit with a box. It has all that is needed to judge a picture, also when its album is gone.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct BoxedEdit {
    pub album: AlbumId,
    pub album_name: String,
    pub photo: BlobHash,
    pub photo_name: String,
    pub edit: BlobHash,
    /// `None` if it is not in the album.
    pub edit_name: Option<String>,
    /// By its author's clock.
    pub chosen_at: u64,
    /// The size of its original, in pixels.
    pub size: Option<(u32, u32)>,
    /// All steps from that original. `None` if they are unknown, so that the edit may hide anything.
    pub recipe: Option<String>,
    files: Vec<StackFile>,
}

/// A file of the stack of a [`BoxedEdit`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StackFile {
    pub hash: BlobHash,
    likeness: Option<Likeness>,
    /// All steps from the edit's original. `None` if it was not made of that, as a RAW or a film.
    pub recipe: Option<String>,
}

impl BoxedEdit {
    /// Whether its choice is decided elsewhere by now: in a successor that has taken it over, or in its album, which was entered again.
    fn is_superseded(&self, node: &Snapshot) -> bool {
        let followed = node.followed(self.album);
        let mut of_same_line = node.engine.all_albums().filter(|album| node.followed(album.id()) == followed);

        of_same_line.any(|album| {
            let Some(chosen_at) = album.noted_at(&self.photo, Field::Top) else { return false };
            if album.id() == self.album {
                return chosen_at > self.chosen_at;
            }
            chosen_at >= self.chosen_at && node.engine.forerunners(album.id()).any(|id| id == self.album)
        })
    }
}

/// Some edits with boxes, and an index of their files.
#[derive(Default)]
pub(crate) struct BoxIndex {
    edits: Vec<BoxedEdit>,
    /// The position of an edit, and that of one of its files.
    positions: HashMap<Likeness, Vec<(usize, usize)>>,
}

impl BoxIndex {
    fn new(edits: Vec<BoxedEdit>) -> Self {
        let mut positions: HashMap<Likeness, Vec<(usize, usize)>> = HashMap::new();
        for (edit_position, edit) in edits.iter().enumerate() {
            for (file_position, file) in edit.files.iter().enumerate() {
                for likeness in file.likeness.into_iter().chain([Likeness::File(file.hash)]) {
                    positions.entry(likeness).or_default().push((edit_position, file_position));
                }
            }
        }
        BoxIndex { edits, positions }
    }

    /// Those of one album as it is now.
    pub(crate) fn of(node: &Snapshot, album: &Album) -> Arc<Self> {
        let state = (album.notes_mark(), album.name().to_owned());
        // It is not locked during the search, since the loop may ask too.
        let last = node.boxes.by_album.lock().get(&album.id()).cloned();
        if let Some((_, index)) = last.filter(|(last_state, _)| *last_state == state) {
            return index;
        }

        let index = Arc::new(Self::new(reading::boxed_edits(node, album)));
        node.boxes.by_album.lock().insert(album.id(), (state, index.clone()));
        index
    }

    pub(crate) fn likenesses(&self) -> impl Iterator<Item = Likeness> {
        self.positions.keys().copied()
    }

    fn files_with(&self, likeness: Likeness) -> impl Iterator<Item = (&BoxedEdit, &StackFile)> {
        let positions = self.positions.get(&likeness).into_iter().flatten();
        positions.map(|(edit, file)| (&self.edits[*edit], &self.edits[*edit].files[*file]))
    }
}

/// The mark of an album's notes and its name, and the boxes that it had then.
type FoundBoxes = ((u64, String), Arc<BoxIndex>);

/// The node's state of all this. Cheap to clone.
#[derive(Default, Clone)]
pub(crate) struct BoxStates {
    /// What was found last in each album.
    by_album: Arc<Mutex<BTreeMap<AlbumId, FoundBoxes>>>,
    /// Those of the albums that were quit.
    kept: Arc<BoxIndex>,
}

/// The boxes of all loaded albums, also of deleted ones and archives, and of the albums that were quit.
pub struct KnownBoxes(Vec<Arc<BoxIndex>>);

impl KnownBoxes {
    pub fn of(node: &Snapshot) -> Self {
        let of_albums = node.engine.albums_and_archives().map(|album| BoxIndex::of(node, album));
        let all = of_albums.chain([node.boxes.kept.clone()]);
        KnownBoxes(all.filter(|index| !index.edits.is_empty()).collect())
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The edits in whose stacks this picture is, each with the file that has it there. Without `entry` only the same bytes are found.
    pub fn of_picture(
        &self,
        node: &Snapshot,
        file: BlobHash,
        entry: Option<&Image>,
    ) -> Vec<(&BoxedEdit, &StackFile)> {
        let files_with = |likeness| self.0.iter().flat_map(move |index| index.files_with(likeness));
        let mut found: Vec<_> = files_with(Likeness::File(file)).collect();

        if let Some(entry) = entry
            && let Some(likeness) = Likeness::of(entry)
        {
            // A small box may leave the preview as it was, so the very file counts before one that looks like it.
            let lacks_file = |edit: &BoxedEdit| edit.files.iter().all(|known| known.hash != file);
            let alike = files_with(likeness).filter(|(edit, _)| lacks_file(edit));
            found.extend(alike.filter(|(_, known)| !likeness.is_chance(node, known, entry)));
        }

        found.retain(|(edit, _)| !edit.is_superseded(node));
        found
    }
}
