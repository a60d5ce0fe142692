//! Keeps an order current after a few moves. To put it together anew reads the position of every photo, which a person who drags
//! photos in a large album would wait for after each drop.

use std::collections::BTreeSet;

use super::{Order, keys};
use crate::album::Album;
use crate::id::BlobHash;
use crate::note::Field;
use crate::view::DatedFile;

/// Tells of which state of its album an order was made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Marks {
    positions: u64,
    /// Of the entries and the chapters.
    rest: [u64; 4],
}

impl Marks {
    pub(super) fn of(album: &Album) -> Self {
        let mark = |field: Field| album.live.notes.totals[field as usize].mark;
        Marks {
            positions: mark(Field::Position),
            rest: [album.entries_mark(), mark(Field::Chapter), mark(Field::Intro), mark(Field::Rank)],
        }
    }
}

impl Order {
    /// Whether nothing that it depends on has changed in its album.
    pub fn is_current(&self, album: &Album) -> bool {
        self.marks == Marks::of(album)
    }

    /// Puts the photos that were moved since into their new places. If more than a few positions have changed, or anything else,
    /// it returns `false` and stays as it is.
    pub fn follow_moves(&mut self, album: &Album) -> bool {
        let marks = Marks::of(album);
        let moved = album.live.notes.moved_since(self.marks.positions);
        let Some(files) = moved.filter(|_| marks.rest == self.marks.rest) else { return false };

        // All go out first, since a new place is found among photos that stand rightly.
        let files: BTreeSet<BlobHash> = files.collect();
        let moved: Vec<DatedFile> = files.iter().filter_map(|file| self.take_out(file)).collect();
        for photo in &moved {
            self.put_in(album, *photo);
        }

        let has_key = |photo: &DatedFile| album.position_of(&photo.file).key.is_some();
        self.is_arranged = !self.chapters.is_empty() || moved.iter().chain(&self.photos).any(has_key);
        self.marks = marks;
        true
    }

    /// `None` for a file that stands for no photo of the album.
    fn take_out(&mut self, file: &BlobHash) -> Option<DatedFile> {
        let place = self.photos.iter().position(|photo| photo.file == *file)?;
        let section = self.section_at(place);

        self.ends[section..].iter_mut().for_each(|end| *end -= 1);
        Some(self.photos.remove(place))
    }

    fn put_in(&mut self, album: &Album, photo: DatedFile) {
        let section = self.section_named(album.position_of(&photo.file).chapter);
        let places = self.places_in(section);
        let key = keys::key_now(album, &photo);
        let earlier_count =
            self.photos[places.clone()].partition_point(|other| keys::key_now(album, other) < key);

        self.photos.insert(places.start + earlier_count, photo);
        self.ends[section..].iter_mut().for_each(|end| *end += 1);
    }
}
