//! Finds the chosen edits with boxes in an album. The choice of a removed photo stays in force, and its entries stay in the history.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::fact::Image;
use crdt::id::{BlobHash, UserId};
use crdt::note::Field;
use filters::edit::has_hide;

use super::{BoxedEdit, Likeness, StackFile};
use crate::run::Snapshot;
use crate::stacks::shown::GENERATIONS_MAX;
use crate::stacks::{self, Reach, Stacks};

pub(super) fn boxed_edits(node: &Snapshot, album: &Album) -> Vec<BoxedEdit> {
    let entries = Entries { album, removed: OnceCell::new() };

    // A box also counts if it has lost against a choice of the original, which `words_in` leaves out.
    let mut photos = album.photos_chosen_again();
    photos.extend(album.words_in(&[Field::Top]).map(|(photo, ..)| photo));

    let mut choices = Vec::new();
    for photo in photos {
        let chosen = album.unreplaced_values(&photo, Field::Top).into_iter().flatten();
        choices.extend(chosen.filter_map(BlobHash::from_hex).map(|edit| (photo, edit)));
    }
    choices.retain(|(_, edit)| entries.trace(*edit).is_none_or(|(_, recipe)| has_hide(&recipe)));

    // Finding the stacks takes a pass over the album, and most albums hide nothing.
    if choices.is_empty() {
        return Vec::new();
    }
    let present = stacks::current(node, album);
    let with_removed =
        entries.stacks_with_removed(&present, choices.iter().map(|(photo, _)| *photo).collect());

    let describe = |(photo, edit)| {
        let stack = [&*present, &with_removed].map(|stacks| stacks.others([photo], Reach::Whole));
        entries.describe(photo, edit, stack.concat())
    };
    let edits: Vec<BoxedEdit> = choices.into_iter().map(describe).collect();

    for file in edits.iter().flat_map(|edit| &edit.files) {
        if let Some(likeness) = file.likeness {
            likeness.remember(node, file.hash);
        }
    }
    edits
}

/// An entry, and who added it.
type Entry = (Image, UserId);

/// The entries that an album has or has had.
struct Entries<'a> {
    album: &'a Album,
    /// Those in the trash, and the purged ones. Reading them takes a pass over the history.
    removed: OnceCell<BTreeMap<BlobHash, Entry>>,
}

impl Entries<'_> {
    fn removed(&self) -> &BTreeMap<BlobHash, Entry> {
        let album = self.album;
        self.removed.get_or_init(|| {
            let purged = album.purged_by(&album.purges()).into_iter();
            let purged =
                purged.filter_map(|entry| Some((entry.image, album.user_of_actor(&entry.id.actor)?)));
            let in_trash = album.gone().into_iter().map(|view| (view.image, view.added_by));

            purged.chain(in_trash).map(|entry| (entry.0.hash, entry)).collect()
        })
    }

    /// Of several entries of a file, one that tells how it was made counts.
    fn entry(&self, file: BlobHash) -> Option<Entry> {
        let present = self.album.images_of_blob(&file).into_iter();
        match present.min_by_key(|view| view.image.version.is_none()) {
            Some(view) => Some((view.image, view.added_by)),
            None => self.removed().get(&file).cloned(),
        }
    }

    fn image(&self, file: BlobHash) -> Option<Image> {
        self.entry(file).map(|(image, _)| image)
    }

    /// The original of a file, and all steps from there. `None` if that is unknown.
    fn trace(&self, file: BlobHash) -> Option<(BlobHash, String)> {
        let (mut original, mut recipes) = (file, Vec::new());
        let mut made_by = self.image(file)?.version;

        while let Some(version) = made_by {
            if recipes.len() == GENERATIONS_MAX {
                return None;
            }
            original = version.source;
            recipes.insert(0, version.recipe);
            made_by = self.image(original).and_then(|source| source.version);
        }
        Some((original, recipes.join("+")))
    }

    /// The stacks of these photos, as if nothing had been removed.
    fn stacks_with_removed(&self, present: &Stacks, photos: Vec<BlobHash>) -> Stacks {
        let mut files = BTreeSet::from_iter(present.others(photos.iter().copied(), Reach::Whole));
        files.extend(photos);
        files.extend(self.removed().keys());

        Stacks::of_entries(Some(self.album), |take| {
            for (image, added_by) in files.into_iter().filter_map(|file| self.entry(file)) {
                take(&image, added_by, None);
            }
        })
    }

    fn describe(&self, photo: BlobHash, edit: BlobHash, stack: Vec<BlobHash>) -> BoxedEdit {
        let (original, recipe) = self.trace(edit).unzip();
        let original = original.unwrap_or(photo);
        let shape = self.image(original).and_then(|image| image.shape);

        let describe_file = |hash: BlobHash| {
            // An album may have a version without its original.
            let (source, recipe) = self.trace(hash).unwrap_or((hash, String::new()));
            let likeness = self.image(hash).as_ref().and_then(Likeness::of);
            StackFile { hash, likeness, recipe: (source == original).then_some(recipe) }
        };
        let files = BTreeSet::from_iter(stack.into_iter().chain([photo, original]));

        BoxedEdit {
            album: self.album.id(),
            album_name: self.album.name().to_owned(),
            photo,
            photo_name: self.image(photo).map_or_else(|| "a photo".to_owned(), |image| image.name),
            edit,
            edit_name: self.album.images_of_blob(&edit).pop().map(|view| view.name),
            chosen_at: self.album.noted_at(&photo, Field::Top).unwrap_or_default(),
            size: shape.map(|shape| (shape.width, shape.height)),
            recipe,
            files: files.into_iter().map(describe_file).collect(),
        }
    }
}
