//! *Twins*: entries with the same file and the same name, as two members make who add one photo while apart. People see the first, and
//! it stands for all. Stars and words belong to the file, so none are out of sight.

use crdt::fact::Image;
use crdt::{FactId, ImageView};

use crate::prelude::*;
use crate::selection::select::SelectFlags;

/// The entries of an album that an earlier twin stands for.
#[derive(Default)]
pub struct LaterTwins(BTreeMap<FactId, ImageView>);

impl LaterTwins {
    pub fn of(album: &Album) -> Self {
        let repeated = album.repeated_files();
        let later = repeated.iter().flat_map(|file| {
            let mut names = BTreeSet::new();
            album.images_of_blob(file).into_iter().filter(move |view| !names.insert(view.image.name.clone()))
        });
        Self(later.map(|view| (view.id, view)).collect())
    }

    pub fn count(&self) -> usize {
        self.0.len()
    }

    pub fn has(&self, entry: &FactId) -> bool {
        self.0.contains_key(entry)
    }

    pub fn hides(&self, entry: crdt::EntryRef<'_>) -> bool {
        !self.0.is_empty() && self.has(&entry.id())
    }

    pub fn views(&self) -> impl Iterator<Item = &ImageView> {
        self.0.values()
    }
}

/// A glance at each entry, but only at the first of twins.
pub fn glances_once(album: &Album) -> impl Iterator<Item = crdt::Glance<'_>> {
    let (mut file, mut names) = (None, BTreeSet::new());
    album.named_glances().filter_map(move |(glance, name, _)| {
        if file.replace(glance.file) != Some(glance.file) {
            names.clear();
        }
        names.insert(name).then_some(glance)
    })
}

/// The photo in whose place an image was made to be shown. `None` for an original, and for a version that somebody made to keep.
pub fn photo_of_edit(album: &Album, image: &Image) -> Option<BlobHash> {
    let photo = image.version.as_ref()?.source;
    album.was_made_to_show(&photo, image).then_some(photo)
}

/// Of twins among these entries, keeps the one that comes first.
pub fn keep_one(views: &mut Vec<ImageView>) {
    let mut seen = BTreeSet::new();
    views.retain(|view| seen.insert((view.image.hash, view.image.name.clone())));
}

/// An entry and its twins, the first added first. Empty for one that is removed, or the only entry of its file.
fn with_its_twins(album: &Album, view: &ImageView) -> Vec<ImageView> {
    if album.glances_of(&view.image.hash).nth(1).is_none() || !album.is_fact_live(&view.id) {
        return Vec::new();
    }
    album.images_of_blob(&view.image.hash).into_iter().filter(|it| it.image.name == view.image.name).collect()
}

impl SelectFlags {
    /// The entries that a list of the whole album leaves out.
    pub fn hidden_twins(&self, album: &Album) -> LaterTwins {
        if self.twins { LaterTwins::of(album) } else { LaterTwins::default() }
    }

    /// How many images the album has for whoever asks so.
    pub fn count_in(&self, album: &Album) -> u64 {
        (album.image_count() - self.hidden_twins(album).count()) as u64
    }

    /// Leaves out each selected entry that has an earlier twin among them.
    pub fn fold_twins(&self, album: &Album, views: &mut Vec<ImageView>) {
        // A later twin has digits behind its name.
        let has_digits = |view: &ImageView| view.name != view.image.name;
        if !self.twins || !views.iter().any(has_digits) {
            return;
        }
        let ids: BTreeSet<FactId> = views.iter().map(|view| view.id).collect();
        let may_select_later_alone = self.by.is_some() || self.since.is_some() || self.taken.is_some();
        views.retain_mut(|view| {
            let twins = if has_digits(view) { with_its_twins(album, view) } else { Vec::new() };
            if let Some(first) = twins.first().filter(|_| may_select_later_alone) {
                view.name.clone_from(&first.name);
            }
            twins.iter().find(|twin| ids.contains(&twin.id)).is_none_or(|first| first.id == view.id)
        });
    }

    /// The entries that a chosen image stands for, all under its name. The long name of a later twin means that alone, and `--by`
    /// means what that member added.
    pub fn unfold_twins(&self, album: &Album, view: ImageView) -> Vec<ImageView> {
        let twins = if self.twins { with_its_twins(album, &view) } else { Vec::new() };
        if twins.first().is_none_or(|first| first.name != view.name) {
            return vec![view];
        }
        let meant = twins.into_iter().filter(|twin| self.by.is_none() || twin.added_by == view.added_by);
        meant.map(|twin| ImageView { name: view.name.clone(), ..twin }).collect()
    }
}
