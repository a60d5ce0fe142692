//! What is known about a photo itself, from all albums that have it: its turn, its date, its place and its stars.
//!
//! Each album has its own notes about a file, and a member may correct a photo in an album that the user's other albums know
//! nothing of. So the album in which a turn, a date or a place was corrected last speaks for it. A value that a copy has carried over is
//! no new correction: its note keeps the time of the correction that it stems from.
//!
//! Words about a photo are not asked here: a caption, a comment or a person is meant for the members of one album.

use std::collections::{BTreeMap, HashMap};

use crdt::Album;
use crdt::id::{BlobHash, UserId};
use crdt::note::Field;

use super::scope::entries_of;

/// The stars that a heart stands for.
pub const HEART_STARS: u8 = 5;

/// A file, and the albums in which it is looked up. Those that do not have it are passed over.
#[derive(Clone, Copy)]
pub struct Photo<'a> {
    albums: &'a [&'a Album],
    file: BlobHash,
}

impl<'a> Photo<'a> {
    pub fn among(albums: &'a [&'a Album], file: BlobHash) -> Self {
        Photo { albums, file }
    }

    pub fn file(self) -> BlobHash {
        self.file
    }

    /// The albums that have it.
    pub fn holders(self) -> impl Iterator<Item = &'a Album> {
        self.albums.iter().copied().filter(move |album| album.has_file(&self.file))
    }

    /// The album whose date counts: the one in which it was corrected last, or else the one that had the photo first.
    pub(crate) fn album_of_date(self) -> Option<&'a Album> {
        let first_album = || entries_of(self.albums, &self.file).first().map(|(at, _)| self.albums[*at]);
        self.noted_last_in(Field::Taken).or_else(first_album)
    }

    /// The album whose place counts. `None` if no album has corrected the file's.
    pub fn album_of_place(self) -> Option<&'a Album> {
        self.noted_last_in(Field::Place)
    }

    /// Each member's stars.
    pub fn ratings(self) -> BTreeMap<UserId, u8> {
        let mut by_user = BTreeMap::new();
        self.holders()
            .flat_map(|album| album.ratings(&self.file))
            .for_each(|rating| add_rating(&mut by_user, rating));
        by_user
    }

    /// When it was taken.
    pub fn taken(self) -> Option<String> {
        let glance = self.album_of_date()?.glances_of(&self.file).next()?;
        glance.taken.map(String::from)
    }

    /// Its date, unless that is the one with which it was added.
    pub fn corrected_date(self) -> Option<&'a str> {
        self.noted_last_in(Field::Taken)?.noted(&self.file, Field::Taken)
    }

    /// When its turn or its date was corrected last. `None` if no album knows that.
    pub fn corrected_at(self, field: Field) -> Option<u64> {
        self.holders().filter_map(|album| self.corrected_in(album, field)).max()
    }

    /// By how many degrees it is shown turned, clockwise.
    pub fn turn(self) -> u16 {
        self.noted_last_in(Field::Turn).map_or(0, |album| album.turn(&self.file))
    }

    /// The turn of a file that belongs to this photo in one album: the photo itself, its RAW, or an edit.
    pub fn turn_of(self, album: &Album, file: &BlobHash) -> u16 {
        turn_with_photo(album, file, &self.file, self.turn())
    }

    /// Whether the user has given it a heart in any album.
    pub fn has_heart_of(self, user: Option<UserId>) -> bool {
        let is_heart = |(rater, stars)| Some(rater) == user && stars == HEART_STARS;
        self.holders().any(|album| album.ratings(&self.file).any(is_heart))
    }

    /// A note that clears the field counts like any other. The Lamport times of two albums cannot be compared, so age goes by the
    /// clocks of the notes' authors.
    fn noted_last_in(self, field: Field) -> Option<&'a Album> {
        let age = |album: &Album| Some((self.corrected_in(album, field), album.noted_at(&self.file, field)?));
        let dated = self.holders().filter_map(|album| Some((age(album)?, album)));
        dated.max_by_key(|(age, album)| (*age, album.id())).map(|(_, album)| album)
    }

    /// A note that has the time of the photo's entry came along with the file, and nobody knows how old its value is. Copies by
    /// version 0.1.2 have such notes.
    fn corrected_in(self, album: &Album, field: Field) -> Option<u64> {
        let at = album.noted_at(&self.file, field)?;
        let came_with_file = album.images_of_blob(&self.file).iter().any(|view| view.image.at == at);
        (!came_with_file).then_some(at)
    }
}

/// [`Photo::ratings`] for all files at once. It takes one pass over each album, while asking for each file takes one over all albums.
#[derive(Debug, PartialEq)]
pub struct MergedRatings(pub(super) HashMap<BlobHash, BTreeMap<UserId, u8>>);

impl MergedRatings {
    pub fn of(albums: &[&Album]) -> Self {
        let mut by_file = HashMap::new();
        for album in albums {
            for file in album.files() {
                album.ratings(&file).for_each(|rating| add_rating(by_file.entry(file).or_default(), rating));
            }
        }
        MergedRatings(by_file)
    }
}

/// Of the stars that somebody has given in several albums the most count, as a heart does.
fn add_rating(by_user: &mut BTreeMap<UserId, u8>, (user, stars): (UserId, u8)) {
    let most = by_user.entry(user).or_insert(stars);
    *most = stars.max(*most);
}

/// The turn that a file of a photo's stack has once the photo is turned to `photo_turn`, whatever the album says of the photo.
pub fn turn_with_photo(album: &Album, file: &BlobHash, photo: &BlobHash, photo_turn: u16) -> u16 {
    let own_turn = album.turn(file);
    let further = (360 + photo_turn - album.turn(photo)) % 360;

    // Whoever rotated the picture in an edit has set it upright already.
    if further == 0 || (file != photo && is_rotated_by_recipe(album, file)) {
        return own_turn;
    }
    (own_turn + further) % 360
}

fn is_rotated_by_recipe(album: &Album, file: &BlobHash) -> bool {
    let version = album.images_of_blob(file).into_iter().find_map(|view| view.image.version);
    version.is_some_and(|version| filters::edit::rotates(&version.recipe))
}
