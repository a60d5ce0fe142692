//! The flag `--all-albums`, and the albums that a request's label then stands for.

use crdt::note::RoughDate;
use node::photos::{Photos, library};
use std::collections::HashMap;

use crdt::ImageView;
use crdt::note::Field;
use node::images::view::HoldingAlbum;
use node::photos::{Scope, scope};
use node::stacks::{self, ShownVersion};

use crate::prelude::*;
use crate::selection::image_choice::ImageChoice;
use crate::selection::select::placed_entries;

/// The label that stands for all albums. No album can have this name, so a command that does not know it refuses.
pub const ALL_ALBUMS: &str = "\0all albums";

/// What replies then have in place of an album's name.
const NAME: &str = "All photos";

// A command flattens this into its arguments.
#[derive(Debug, Clone, Copy, Default, PartialEq, Args, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AllAlbumsFlag {
    /// Include all albums on this computer; a file that is in several albums counts once
    #[arg(long)]
    all_albums: bool,
}

impl AllAlbumsFlag {
    /// The request's album. The flag goes before `--album`, which a script may have been given for all its lines.
    pub fn label(self, context: &Context<'_>) -> Option<AlbumLabel> {
        if self.all_albums { Some(ALL_ALBUMS.into()) } else { context.album() }
    }

    /// What a hint adds to a command, so that it looks where the reply with this name has looked.
    pub fn for_hint(album: &str) -> &'static str {
        if album == NAME { " --all-albums" } else { "" }
    }
}

/// A change as the gallery's Photos would ask for it.
pub struct ForPhotos {
    /// The page's name for the command, and its fields.
    pub command: &'static str,
    pub fields: serde_json::Value,
    pub which: ImageChoice,
}

/// The entry whose picture a photo has among these albums: the first one that lies beneath no other. But whoever hides a
/// face means the photo, so an album that covers a part of it goes before those that do not.
pub fn own_entry(node: &Snapshot, albums: &[&Album], file: &BlobHash) -> Option<Shelved> {
    let mut entries = scope::entries_of(albums, file);
    if entries.len() < 2 {
        return entries.pop();
    }
    entries.sort_by_key(|(at, _)| stacks::current(node, albums[*at]).is_beneath(file));

    let holders = entries.iter().map(|(at, _)| albums[*at]);
    let position = stacks::best_covering(node, holders, file).unwrap_or(0);
    Some(entries.swap_remove(position))
}

/// The albums that a label meant when a command began. Another album may be entered while it runs.
#[derive(Clone)]
pub struct Meant {
    pub scope: Scope,
}

impl From<AlbumId> for Meant {
    fn from(album: AlbumId) -> Self {
        Self { scope: album.into() }
    }
}

impl Meant {
    pub async fn by(node: &Handle, label: Option<AlbumLabel>) -> Result<Self> {
        let is_all = label.as_deref() == Some(ALL_ALBUMS);
        let find = move |node: &mut Node| {
            if !is_all {
                return node.album(label.as_deref()).map(|album| album.id().into());
            }
            Ok(Self { scope: library(node).map(Album::id).collect() })
        };
        node.with(find).await?
    }

    /// Calls `read` with a snapshot of the node.
    pub async fn read<T: Send + 'static>(
        &self,
        node: &Handle,
        read: impl FnOnce(&Shelf<'_>) -> Result<T> + Send + 'static,
    ) -> Result<T> {
        let scope = self.scope.clone();
        let off_loop = move |node: &Snapshot| {
            let albums = scope.albums().iter().map(|id| album_here(node, *id)).collect::<Result<_>>()?;
            read(&Shelf(Photos::new(node, albums, scope.is_library)))
        };
        node.read_snapshot(off_loop).await?
    }
}

/// An entry, with the position of its album on a [`Shelf`].
pub type Shelved = (usize, ImageView);

/// The photos of a scope at one moment, with what lists and replies need of them.
pub struct Shelf<'a>(Photos<'a>);

impl<'a> std::ops::Deref for Shelf<'a> {
    type Target = Photos<'a>;

    fn deref(&self) -> &Photos<'a> {
        &self.0
    }
}

impl<'a> Shelf<'a> {
    /// The album, unless all were asked for.
    pub fn single(&self) -> Option<&'a Album> {
        self.albums.first().copied().filter(|_| !self.is_library)
    }

    pub fn name(&self) -> String {
        self.single().map_or(NAME, Album::name).to_owned()
    }

    pub fn file_count(&self) -> usize {
        crdt::FileNumbers::of(&self.albums).count()
    }

    /// The dates of the files whose date was corrected in some album. All other files have that of their entries.
    pub(crate) fn corrected_dates(&self) -> HashMap<BlobHash, Option<String>> {
        let notes = self.albums.iter().flat_map(|album| album.words_in(&[Field::Taken]));
        notes.map(|(file, ..)| (file, self.photo(file).taken())).collect()
    }

    /// The version that an album shows of a photo, turned as the photo is.
    pub fn shown_version(&self, at: usize, photo: BlobHash) -> Option<ShownVersion> {
        let album = self.albums[at];
        let mut version = stacks::current(self.node, album).shown_version(album, &photo)?;
        let turn = self.photo(photo).turn_of(album, &version.hash.0);

        if turn % 180 != version.turn % 180 {
            std::mem::swap(&mut version.width, &mut version.height);
        }
        Some(ShownVersion { turn, ..version })
    }

    /// [`own_entry`] among these albums.
    pub fn entry_of(&self, file: &BlobHash) -> Option<Shelved> {
        own_entry(self.node, &self.albums, file)
    }

    /// The albums that have an entry's file, its own first. None for a single album, whose guests are not to learn its id.
    pub fn albums_with(&self, (own, view): &Shelved) -> Vec<HoldingAlbum> {
        let others =
            (0..self.albums.len()).filter(|at| at != own && self.albums[*at].has_file(&view.image.hash));
        let all = [*own].into_iter().chain(others).filter(|_| self.is_library).map(|at| self.albums[at]);
        all.map(|album| HoldingAlbum { name: album.name().to_owned(), id: album.id().into() }).collect()
    }

    /// The entries for a reply, in the same order.
    pub fn entries(&self, shelved: Vec<Shelved>) -> Vec<ImageEntry> {
        let order: Vec<_> = shelved.iter().map(|entry| (entry.0, self.albums_with(entry))).collect();
        let mut views = vec![Vec::new(); self.albums.len()];
        shelved.into_iter().for_each(|(at, view)| views[at].push(view));
        let by_album = self.albums.iter().zip(views);
        let mut entries: Vec<_> =
            by_album.map(|(album, views)| placed_entries(self.node, album, views).into_iter()).collect();
        let next_entry = |(at, albums): (usize, _)| {
            let entry = ImageEntry { albums, ..entries[at].next()? };
            Some(self.with_newest_facts(at, entry))
        };
        order.into_iter().filter_map(next_entry).collect()
    }

    /// Gives an entry of one album the details that its photo has among all.
    pub fn with_newest_facts(&self, at: usize, mut entry: ImageEntry) -> ImageEntry {
        let file = entry.hash.0;
        let is_in_one_place = entry.albums.len() == 1 && entry.stack.is_none();
        if !self.is_library || (is_in_one_place && self.stars_left_for(&file).is_none()) {
            return entry;
        }

        let album = self.albums[at];
        let mut top = file;
        if let Some(place) = &mut entry.stack {
            top = stacks::current(self.node, album).top_above(&file).unwrap_or(file);
            place.shows = self.shown_version(at, top);
        }

        let photo = self.photo(file);
        entry.turn = self.photo(top).turn_of(album, &file);
        entry.taken = photo.taken();
        entry.taken_roughly = entry.taken.as_deref().and_then(RoughDate::of).map(|date| date.to_string());
        if let Some(caption) = photo.noted(Field::Caption) {
            entry.caption = Some(Some(caption.to_owned()));
        }
        if let tags @ [_, ..] = &photo.tags()[..] {
            entry.tags = Some(tags.iter().map(|tag| (*tag).to_owned()).collect());
        }
        // Only the entries that have comments have people too.
        if entry.comments.is_some() {
            entry.people = photo.people(self.node);
        }

        let ratings = self.ratings(file);
        let (count, sum) = (ratings.len() as u64, ratings.values().copied().map(f64::from).sum::<f64>());
        let mine = self.node.user().and_then(|me| ratings.get(&me).copied());
        entry.rating = Rating { mean: (count > 0).then(|| sum / count as f64), count, mine };
        entry
    }

    /// What `find` finds in each album. A member or a name need be known in only one of them.
    pub fn find_in_each(&self, find: &dyn Fn(&Album) -> Result<Vec<ImageView>>) -> Result<Vec<Shelved>> {
        let (mut found, mut unknown) = (Vec::new(), Vec::new());
        for (at, album) in self.albums.iter().enumerate() {
            match find(album) {
                Ok(views) => found.extend(views.into_iter().map(|view| (at, view))),
                Err(failure) if failure.code == Code::NotFound && self.is_library => unknown.push(failure),
                Err(failure) => return Err(failure),
            }
        }
        match (unknown.len() == self.albums.len(), unknown.pop()) {
            (true, Some(failure)) => {
                // As they stand, the offered lists would need an entered album, and would show only that.
                let hint = failure
                    .hint
                    .replace("\0/getImages lists", "\0/getImages --all-albums lists")
                    .replace("\0/members lists them", "\0/members --album NAME lists those of an album");
                Err(Failure {
                    message: format!("{}, nor in another album", failure.message),
                    hint,
                    ..failure
                })
            }
            _ => Ok(found),
        }
    }
}
