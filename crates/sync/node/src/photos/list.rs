//! The photos of an album, or of all albums. Every list, count and selection of photos comes from here.
//!
//! A photo is known by its *top*: the file that lies beneath no other. A file that several albums have is one photo.

use std::cell::OnceCell;
use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use crdt::id::{BlobHash, UserId};
use crdt::{Album, DatedFile};

use super::photo::{HEART_STARS, Photo};
use super::stars::StarsLeftBehind;
use super::{PhotoCount, scope, trash};
use crate::run::Snapshot;
use crate::stacks::{self, Stacks};
use crate::timeline::{self, Timeline};

/// The albums whose photos are the user's.
pub fn library(node: &Snapshot) -> impl Iterator<Item = &Album> {
    let entered = node.engine.albums().filter(|album| node.entered_albums.contains(&album.id()));
    entered.filter(|album| album.has_genesis() && !album.is_deleted())
}

/// This album, which may be deleted or archived, and then the user's other albums.
pub fn library_with<'a>(node: &'a Snapshot, album: &'a Album) -> Vec<&'a Album> {
    [album].into_iter().chain(library(node).filter(|other| other.id() != album.id())).collect()
}

/// Making it is free. What takes a pass over the albums is done when it is first needed, and kept until they change.
pub struct Photos<'a> {
    pub node: &'a Snapshot,
    pub albums: Vec<&'a Album>,
    /// Whether all albums were asked for. There may be only one.
    pub is_library: bool,
    stacks: OnceCell<Vec<Arc<Stacks>>>,
    timelines: OnceCell<Vec<Arc<Timeline>>>,
    merged: OnceCell<Arc<Vec<DatedFile>>>,
    stars_left_behind: OnceCell<Arc<StarsLeftBehind>>,
    /// Only for [`Photos::of_history`].
    stacks_of_removed: Option<OnceCell<Stacks>>,
}

impl<'a> Photos<'a> {
    pub fn new(node: &'a Snapshot, albums: Vec<&'a Album>, is_library: bool) -> Self {
        Photos {
            node,
            albums,
            is_library,
            stacks: OnceCell::new(),
            timelines: OnceCell::new(),
            merged: OnceCell::new(),
            stars_left_behind: OnceCell::new(),
            stacks_of_removed: None,
        }
    }

    pub fn of_album(node: &'a Snapshot, album: &'a Album) -> Self {
        Self::new(node, vec![album], false)
    }

    /// As [`Photos::of_album`], but a file that has left the album, such as a replaced edit, still belongs to its photo.
    pub fn of_history(node: &'a Snapshot, album: &'a Album) -> Self {
        Photos { stacks_of_removed: Some(OnceCell::new()), ..Self::of_album(node, album) }
    }

    /// In the order of the albums.
    fn stacks(&self) -> &[Arc<Stacks>] {
        self.stacks
            .get_or_init(|| self.albums.iter().map(|album| stacks::current(self.node, album)).collect())
    }

    /// In the order of the albums.
    pub fn timelines(&self) -> &[Arc<Timeline>] {
        self.timelines
            .get_or_init(|| self.albums.iter().map(|album| timeline::current(self.node, album)).collect())
    }

    /// The top of each photo, the last taken first.
    pub fn tops(&self) -> &[DatedFile] {
        match self.timelines() {
            [timeline] => timeline.tops(),
            all => self
                .merged
                .get_or_init(|| scope::merged_timeline(&self.node.handle, &self.albums, all))
                .as_slice(),
        }
    }

    /// The top of the photo that a file belongs to. A file that stands by itself in one of the albums is a photo of its own.
    pub fn top_of(&self, file: BlobHash) -> BlobHash {
        let file = self.top_before_removal(file).unwrap_or(file);
        let Some(top) = self.stacks().iter().filter_map(|stacks| stacks.top_above(&file)).min() else {
            return file;
        };

        let mut albums = self.albums.iter().zip(self.stacks());
        let stands_alone = albums.any(|(album, stacks)| !stacks.is_beneath(&file) && album.has_file(&file));
        if stands_alone { file } else { top }
    }

    /// In a history, the file beneath which a removed one has lain.
    fn top_before_removal(&self, file: BlobHash) -> Option<BlobHash> {
        let stacks = self.stacks_of_removed.as_ref()?;
        let album = self.albums.first().filter(|album| !album.has_file(&file))?;
        stacks.get_or_init(|| trash::stacks_of_removed(album)).top_above(&file)
    }

    /// The details of a file.
    pub fn photo(&self, file: BlobHash) -> Photo<'_> {
        Photo::among(&self.albums, file)
    }

    pub fn count(&self) -> PhotoCount {
        // One album needs no sorting, but a timeline that was read has the count already.
        match (&self.albums[..], self.timelines.get()) {
            ([album], None) => PhotoCount::new(self.stacks()[0].photos_in(album)),
            _ => PhotoCount::new(self.tops().len()),
        }
    }

    /// How many photos these files belong to. This is for a change of details, which means the photo whichever of its files gets it.
    pub fn count_touched(&self, files: impl IntoIterator<Item = BlobHash>) -> PhotoCount {
        let files: HashSet<BlobHash> = files.into_iter().collect();
        if files.len() < 2 {
            return PhotoCount::new(files.len());
        }

        let tops: HashSet<BlobHash> = files.into_iter().map(|file| self.top_of(file)).collect();
        PhotoCount::new(tops.len())
    }

    /// How many of these files are tops. This is for files that come or go: whoever removes a RAW file removes no photo.
    pub fn count_tops(&self, files: impl IntoIterator<Item = BlobHash>) -> PhotoCount {
        let tops: HashSet<BlobHash> = files.into_iter().filter(|file| self.top_of(*file) == *file).collect();
        PhotoCount::new(tops.len())
    }

    /// Moves one item of each photo to the front, that of its top if there is one. The first names of a list are then those of photos.
    pub fn put_photos_first<T>(&self, items: &mut [T], file_of: impl Fn(&T) -> Option<BlobHash>) {
        let files: HashSet<BlobHash> = items.iter().filter_map(&file_of).collect();
        if files.len() < 2 {
            return;
        }

        let mut named = HashSet::new();
        let mut stands_for_photo = |file: BlobHash| {
            let top = self.top_of(file);
            (top == file || !files.contains(&top)) && named.insert(top)
        };
        items.sort_by_cached_key(|item| !file_of(item).is_some_and(&mut stands_for_photo));
    }

    /// Each member's stars for a file. Among all photos, the user's stars outlast the album in which they were given.
    pub fn ratings(&self, file: BlobHash) -> BTreeMap<UserId, u8> {
        let mut by_user = self.photo(file).ratings();
        if let Some((me, stars)) = self.node.user().zip(self.stars_left_for(&file)) {
            by_user.entry(me).or_insert(stars);
        }
        by_user
    }

    /// The user's stars for a file, from an album that no longer has it.
    pub fn stars_left_for(&self, file: &BlobHash) -> Option<u8> {
        self.stars_left_behind()?.0.get(file).copied()
    }

    pub(super) fn stars_left_behind(&self) -> Option<&StarsLeftBehind> {
        self.is_library.then(|| &**self.stars_left_behind.get_or_init(|| StarsLeftBehind::current(self.node)))
    }

    /// Whether a file is among the user's favourites.
    pub fn has_heart(&self, file: BlobHash) -> bool {
        self.node.user().and_then(|me| self.ratings(file).remove(&me)) == Some(HEART_STARS)
    }

    /// All files for which [`Photos::has_heart`] holds. Some may be in no album.
    pub fn hearts(&self) -> HashSet<BlobHash> {
        let Some(me) = self.node.user() else { return HashSet::new() };

        let rated = self.albums.iter().flat_map(|album| album.files_rated_by(&me));
        let left_behind = self.stars_left_behind().into_iter().flat_map(|left| left.0.keys().copied());
        rated.chain(left_behind).filter(|file| self.has_heart(*file)).collect()
    }
}
