//! The notes that move photos. A move writes one note for each photo that it moves, and none for any other.

use std::collections::{BTreeMap, BTreeSet};

use super::keys::{self, NoRoom, Pen, Position};
use super::{Chapter, Order};
use crate::album::Album;
use crate::id::BlobHash;
use crate::note::{Field, Note};

/// Where photos go.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Goal {
    /// Each to the beginning of the chapter that it is in.
    First,
    /// Each to the end of its chapter.
    Last,
    /// Before the photo at this place, and so into its chapter. That photo may be one of those that move.
    Before(usize),
    /// Likewise, after it.
    After(usize),
}

impl Order {
    /// Moves photos, which keep the order in which they are given. None may be given twice.
    pub fn move_photos(
        &self,
        album: &Album,
        files: &[BlobHash],
        goal: Goal,
        pen: &Pen,
    ) -> Result<Vec<Note>, NoRoom> {
        let moving: BTreeSet<&BlobHash> = files.iter().collect();
        let mut by_section: BTreeMap<usize, Vec<BlobHash>> = BTreeMap::new();
        for file in files {
            let section = match goal {
                Goal::Before(place) | Goal::After(place) => self.section_at(place),
                Goal::First | Goal::Last => self.section_named(album.position_of(file).chapter),
            };
            by_section.entry(section).or_default().push(*file);
        }

        let mut notes = Vec::new();
        for (section, files) in by_section {
            let places = self.places_in(section);
            let gap = match goal {
                Goal::First => places.start,
                Goal::Last => places.end,
                Goal::Before(place) => place,
                Goal::After(place) => place + 1,
            };

            let stays = |place: &usize| !moving.contains(&self.photos[*place].file);
            let low = (places.start..gap)
                .rfind(stays)
                .map(|place| keys::key_now(album, &self.photos[place]))
                .unwrap_or_default();
            let high = (gap..places.end).find(stays).map(|place| keys::key_now(album, &self.photos[place]));
            let keys = pen.keys_between(&low, high.as_deref(), files.len())?;

            let chapter = self.chapters.get(section).map(Chapter::id);
            notes.extend(
                files
                    .into_iter()
                    .zip(&keys)
                    .map(|(file, key)| note(file, Position { chapter, key: Some(key) }, pen)),
            );
        }
        Ok(in_order_of_files(notes))
    }

    pub(super) fn section_named(&self, id: Option<&str>) -> usize {
        let named =
            id.and_then(|id| self.chapters.iter().position(|chapter| chapter.ids().any(|other| other == id)));
        named.unwrap_or(self.chapters.len())
    }
}

impl Album {
    /// Puts photos into a chapter or into none, where their dates place them. Those that are there already keep their places.
    pub fn put_into_chapter(&self, files: &[BlobHash], chapter: Option<&Chapter>, pen: &Pen) -> Vec<Note> {
        let is_there = |file: &BlobHash| match chapter {
            Some(chapter) => chapter.ids().any(|id| Some(id) == self.position_of(file).chapter),
            None => self.chapter_of(file).is_none(),
        };

        let position = Position { chapter: chapter.map(Chapter::id), key: None };
        in_order_of_files(
            files.iter().filter(|file| !is_there(file)).map(|file| note(*file, position, pen)).collect(),
        )
    }

    /// Has moved photos sorted by their dates again, within their chapters.
    pub fn sort_by_date_again(&self, files: &[BlobHash], pen: &Pen) -> Vec<Note> {
        let moved = files
            .iter()
            .map(|file| (*file, self.position_of(file)))
            .filter(|(_, position)| position.key.is_some());
        in_order_of_files(
            moved.map(|(file, position)| note(file, Position { key: None, ..position }, pen)).collect(),
        )
    }
}

fn note(file: BlobHash, position: Position<'_>, pen: &Pen) -> Note {
    Note::of_file(file, Field::Position, position.to_value(), pen.at)
}

/// A large command is several ops, and a later op wins. If two members arrange the same photos, each photo is in the same op of both
/// commands. So one of the arrangements wins whole.
fn in_order_of_files(mut notes: Vec<Note>) -> Vec<Note> {
    notes.sort_unstable_by_key(|note| note.image);
    notes.dedup_by_key(|note| note.image);
    notes
}
