//! The details of one photo, from all albums that have it. [`super::details`] has the rule for each.
//!
//! The histories of two albums are separate, so neither can tell whether a change in one came after a change in the other. The times
//! of their notes say it instead. A new note gets a time after that of every note which it replaces, in any album on this computer
//! ([`Photo::time_for_change`]). So a change wins over all that it has seen, whatever the clocks say. A value that a copy has carried
//! over is no new change, and keeps its time.

use super::details::Reading;
use crate::run::Snapshot;
use crate::stacks::PhotoPeople;
use std::collections::BTreeMap;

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
        self.noted(Field::Taken)
    }

    /// When the value that counts was written. `None` if no album knows that.
    pub fn corrected_at(self, field: Field) -> Option<u64> {
        self.corrected_in(self.noted_last_in(field)?, field)
    }

    /// By how many degrees it is shown turned, clockwise.
    pub fn turn(self) -> u16 {
        self.noted_last_in(Field::Turn).map_or(0, |album| album.turn(&self.file))
    }

    /// The turn of a file that belongs to this photo in one album: the photo itself, its RAW, or an edit.
    pub fn turn_of(self, album: &Album, file: &BlobHash) -> u16 {
        turn_with_photo(album, file, &self.file, self.turn())
    }

    /// The value of a field that has only one, such as the caption.
    pub fn noted(self, field: Field) -> Option<&'a str> {
        self.noted_last_in(field)?.noted(&self.file, field)
    }

    /// Who has written that value.
    pub fn noted_by(self, field: Field) -> Option<UserId> {
        self.noted_last_in(field)?.noted_by(&self.file, field)
    }

    /// The place that a member or a sidecar has stated.
    pub fn place(self) -> Option<(f64, f64)> {
        self.album_of_place()?.place(&self.file)
    }

    /// Sorted. Spellings that differ only in letter case count once.
    pub fn tags(self) -> Vec<&'a str> {
        let mut tags: Vec<&str> = Vec::new();
        for tag in self.holders().flat_map(|album| album.tags(&self.file)) {
            if !tags.iter().any(|known| crdt::note::is_same_tag(known, tag)) {
                tags.push(tag);
            }
        }
        tags.sort_unstable();
        tags
    }

    /// The names of the people in it, from A to Z.
    pub fn people(self, node: &Snapshot) -> Vec<String> {
        let names = self.holders().flat_map(|album| PhotoPeople::of(node, album).names_in(&self.file));
        let by_lowercase: BTreeMap<String, String> = names.map(|name| (name.to_lowercase(), name)).collect();
        by_lowercase.into_values().collect()
    }

    /// The time for a note that is written `now`. Albums that have the photo in their trash count too, since it may come back.
    pub fn time_for_change(self, field: Field, now: u64) -> u64 {
        let noting = self.albums.iter().filter(|album| album.has_notes_in(field));
        let last_seen = noting.filter_map(|album| album.noted_at(&self.file, field)).max();
        last_seen.map_or(now, |seen| now.max(seen + 1).min(crdt::limits::INTEGER_MAX))
    }

    /// The album whose note of this field counts.
    fn noted_last_in(self, field: Field) -> Option<&'a Album> {
        let clearing_counts = Reading::of(field) == Reading::LastChange;
        let noting = self.albums.iter().copied().filter(|album| album.has_notes_in(field));
        let speaking = noting.filter(|album| clearing_counts || album.noted(&self.file, field).is_some());

        let age = |album: &Album| {
            let at = album.noted_at(&self.file, field).filter(|_| album.has_file(&self.file))?;
            Some((self.corrected_in(album, field), at))
        };
        let dated = speaking.filter_map(|album| Some((age(album)?, album)));
        dated.max_by_key(|(age, album)| (*age, album.id())).map(|(_, album)| album)
    }

    /// A note that has the time of the photo's entry came along with the file, and nobody knows how old its value is. Sidecars and
    /// copies bring such notes.
    fn corrected_in(self, album: &Album, field: Field) -> Option<u64> {
        let at = album.noted_at(&self.file, field)?;
        let came_with_file = album.images_of_blob(&self.file).iter().any(|view| view.image.at == at);
        (!came_with_file).then_some(at)
    }
}

/// Of the stars that somebody has given in several albums the most count, as a heart does.
pub(super) fn add_rating(by_user: &mut BTreeMap<UserId, u8>, (user, stars): (UserId, u8)) {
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
