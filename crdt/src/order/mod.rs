//! The album's own order: chapters, and photos that were moved by hand (docs/internals/protocol.md §30).
//!
//! The album is a set, and this is a list beside it. A photo's *position* is a note on the photo, which names its chapter and has a
//! key to sort by. Of the notes of one slot only one counts. So a photo that two members move stands in one of the two places, and
//! no move can double or lose a photo. A photo without a key is sorted by its date, so new photos fall into place.
//!
//! | module | job |
//! |---|---|
//! | this one | [`Order`]: all photos as they stand |
//! | `chapters` | [`Chapter`]: what the notes about chapters amount to, and the notes that change one |
//! | `moves` | the notes that move photos |
//! | `following` | keeps an order current after a few moves |
//! | `keys` | the keys, and how to find new ones between two others |

mod chapters;
mod following;
mod keys;
mod moves;

use std::collections::BTreeMap;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::album::Album;
use crate::id::BlobHash;
use crate::note::Field;
use crate::view::DatedFile;
pub use chapters::{Chapter, is_same_title};
pub use keys::{NoRoom, Pen};
pub(crate) use keys::{Position, is_chapter_id, is_key};
pub use moves::Goal;

/// An album's photos in the order that they have until somebody moves one. No move changes it, so it can be kept.
#[derive(Debug)]
pub struct ByDate(Vec<DatedFile>);

impl ByDate {
    /// `newest_first` has the files that stand for photos, in the order of [`Album::files_by_date`].
    pub fn of(album: &Album, newest_first: &[DatedFile]) -> Self {
        let (dated, undated) = newest_first.split_at(newest_first.partition_point(|photo| photo.day > 0));
        let mut photos: Vec<DatedFile> = dated.iter().rev().chain(undated).copied().collect();

        // Only photos of the same second need their names read.
        let is_same_time =
            |one: &DatedFile, other: &DatedFile| (one.day, one.time_of_day) == (other.day, other.time_of_day);
        for equals in photos.chunk_by_mut(is_same_time) {
            equals.sort_by_cached_key(|photo| keys::key_by_date(album, photo));
        }
        ByDate(photos)
    }
}

/// Photos that stand together in a list: those of a chapter, or those that are in none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Section {
    /// `null` for the photos that are in no chapter.
    pub title: Option<String>,
    /// What the members have written about the chapter.
    pub text: Option<String>,
    /// How many items of the list it has.
    pub count: u64,
}

/// Each photo of an album once, chapter by chapter. The photos that are in no chapter come last.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    chapters: Vec<Chapter>,
    photos: Vec<DatedFile>,
    /// For each chapter, the place in `photos` after its last photo.
    ends: Vec<usize>,
    is_arranged: bool,
    marks: following::Marks,
}

/// The photos of one section, while an order is put together.
#[derive(Default)]
struct Gathered {
    /// They are in their order already.
    by_date: Vec<DatedFile>,
    /// Each with its key.
    moved: Vec<(Vec<u8>, DatedFile)>,
}

impl Gathered {
    fn merge_into(mut self, album: &Album, photos: &mut Vec<DatedFile>) {
        self.moved.sort_unstable_by(|(key, _), (other, _)| key.cmp(other));

        let mut waiting = &self.by_date[..];
        for (key, photo) in self.moved {
            let earlier_count = waiting.partition_point(|other| keys::is_before_by_date(album, other, &key));
            let (earlier, later) = waiting.split_at(earlier_count);
            photos.extend(earlier);
            photos.push(photo);
            waiting = later;
        }
        photos.extend(waiting);
    }
}

impl Order {
    /// Takes one pass over the photos and one over their positions.
    pub fn of(album: &Album, by_date: &ByDate) -> Self {
        let chapters = album.chapters();
        let numbers: BTreeMap<&str, usize> = chapters
            .iter()
            .zip(0..)
            .flat_map(|(chapter, number)| chapter.ids().map(move |id| (id, number)))
            .collect();
        #[allow(clippy::disallowed_types, reason = "it is only looked up, once for each photo")]
        let positions: std::collections::HashMap<BlobHash, &str> =
            album.words_in(&[Field::Position]).map(|(file, _, value)| (file, value)).collect();

        let rest = chapters.len();
        let mut sections: Vec<Gathered> = (0..=rest).map(|_| Gathered::default()).collect();
        for photo in &by_date.0 {
            let position = positions.get(&photo.file).map(|value| Position::split(value)).unwrap_or_default();
            // A chapter that is removed, or has not arrived yet, leaves its photos without one.
            let section =
                &mut sections[position.chapter.and_then(|id| numbers.get(id).copied()).unwrap_or(rest)];
            match position.key_of(&photo.file) {
                Some(key) => section.moved.push((key, *photo)),
                None => section.by_date.push(*photo),
            }
        }

        let has_moved_photos = sections.iter().any(|section| !section.moved.is_empty());
        let (mut photos, mut ends) = (Vec::with_capacity(by_date.0.len()), Vec::new());
        for section in sections {
            section.merge_into(album, &mut photos);
            ends.push(photos.len());
        }
        ends.truncate(rest);
        let is_arranged = has_moved_photos || !chapters.is_empty();
        Order { chapters, photos, ends, is_arranged, marks: following::Marks::of(album) }
    }

    /// Whether the album has a chapter or a moved photo. Until then, lists keep their usual order.
    pub fn is_arranged(&self) -> bool {
        self.is_arranged
    }

    /// In their order. Some may have no photo.
    pub fn chapters(&self) -> &[Chapter] {
        &self.chapters
    }

    /// All photos. A *place* is an index of this list.
    pub fn photos(&self) -> &[DatedFile] {
        &self.photos
    }

    /// The places of a chapter's photos. The number after the last chapter stands for the photos that are in none.
    pub fn places_in(&self, section: usize) -> Range<usize> {
        let start = section.checked_sub(1).map_or(0, |before| self.ends[before]);
        start..self.ends.get(section).copied().unwrap_or(self.photos.len())
    }

    /// The number of the chapter that has this place, as [`Order::places_in`] takes it.
    pub fn section_at(&self, place: usize) -> usize {
        self.ends.partition_point(|end| *end <= place)
    }

    /// The headings of a list that has the photos at these places. No other chapter is in it, so it can be given to outsiders.
    pub fn sections_of(&self, places: impl IntoIterator<Item = usize>) -> Vec<Section> {
        let numbers: Vec<usize> = places.into_iter().map(|place| self.section_at(place)).collect();
        numbers.chunk_by(usize::eq).map(|equals| self.section(equals[0], equals.len())).collect()
    }

    /// The headings of a list that has all photos.
    pub fn all_sections(&self) -> Vec<Section> {
        let sections =
            (0..=self.chapters.len()).map(|number| self.section(number, self.places_in(number).len()));
        sections.filter(|section| section.count > 0).collect()
    }

    fn section(&self, number: usize, count: usize) -> Section {
        let chapter = self.chapters.get(number);
        Section {
            title: chapter.map(|chapter| chapter.title.clone()),
            text: chapter.and_then(|chapter| chapter.text.clone()),
            count: count as u64,
        }
    }
}

impl Album {
    /// A quick test. If it is false, [`Order::is_arranged`] is false too.
    pub fn may_be_arranged(&self) -> bool {
        self.has_notes_in(Field::Chapter) || self.has_notes_in(Field::Position)
    }
}

/// The id of the chapter in the value of a position.
pub(crate) fn chapter_named_by(position: &str) -> Option<&str> {
    Position::split(position).chapter
}
