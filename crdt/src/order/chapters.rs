//! A chapter is three notes about the album, under a random id: its title, its text and its rank among the chapters. Photos name the
//! id. So a photo that one member puts into a chapter goes along when another one moves or renames that.

use std::collections::BTreeMap;

use super::keys::{CHAPTER_ID_DIGITS, NoRoom, Pen, Position, bytes_of};
use crate::album::Album;
use crate::graph::FactPosition;
use crate::id::BlobHash;
use crate::note::table::THE_ALBUM;
use crate::note::{Field, Note, RIVALS_MAX};

/// A chapter as people see it. Its texts must be cleaned before they are shown.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Chapter {
    /// No other chapter has it, in any case of letters.
    pub title: String,
    /// What the members have written about it.
    pub text: Option<String>,
    /// It has several if members have given the same title to chapters while they were apart. The first has the lowest rank.
    ids: Vec<String>,
    /// What the chapters are sorted by.
    key: Vec<u8>,
}

/// Whether two titles differ at most in letter case.
pub fn is_same_title(one: &str, other: &str) -> bool {
    crate::note::is_same_tag(one, other)
}

impl Album {
    /// The chapters in their order.
    pub fn chapters(&self) -> Vec<Chapter> {
        let value = |field, id: &str| self.live.notes.value(&self.graph, THE_ALBUM, field, id);

        // The notes of an id come one after the other, and the first counts.
        let mut titles: Vec<_> = self
            .live
            .notes
            .starting_at(&self.graph, THE_ALBUM, Field::Chapter, "")
            .map(|(_, keys)| (keys.key, keys.value))
            .collect();
        titles.dedup_by_key(|(id, _)| *id);

        let mut ranked = Vec::new();
        for (id, title) in titles {
            let key = [bytes_of(value(Field::Rank, id).unwrap_or_default()), bytes_of(id)].concat();
            ranked.extend(title.map(|title| (key, id, title)));
        }
        ranked.sort_unstable();

        let mut chapters: Vec<Chapter> = Vec::new();
        let mut numbers = BTreeMap::new();
        for (key, id, title) in ranked {
            let number = *numbers.entry(title.to_lowercase()).or_insert(chapters.len());
            if number == chapters.len() {
                chapters.push(Chapter { title: title.to_owned(), text: None, ids: Vec::new(), key });
            }
            chapters[number].ids.push(id.to_owned());
        }

        // Nobody has chosen between the texts of chapters that have become one, so all are shown.
        for chapter in &mut chapters {
            let mut texts: Vec<&str> =
                chapter.ids().filter_map(|id| value(Field::Intro, id)).take(RIVALS_MAX).collect();
            texts.dedup();
            chapter.text = (!texts.is_empty()).then(|| texts.join("\n\n"));
        }
        chapters
    }

    pub(super) fn position_of(&self, file: &BlobHash) -> Position<'_> {
        self.noted(file, Field::Position).map(Position::split).unwrap_or_default()
    }

    /// The title of the chapter that a photo is in, or returns to from the trash.
    pub fn chapter_of(&self, photo: &BlobHash) -> Option<&str> {
        let id = self.position_of(photo).chapter?;
        self.live.notes.value(&self.graph, THE_ALBUM, Field::Chapter, id)
    }

    /// The id of the chapter that a note is about or puts a photo into, with its last title. The chapter may be removed.
    pub fn chapter_in<'a>(
        &self,
        field: Field,
        key: &'a str,
        value: Option<&'a str>,
    ) -> Option<(&'a str, &str)> {
        let id = match field {
            Field::Position => Position::split(value?).chapter?,
            _ => field.is_of_chapter().then_some(key)?,
        };
        let notes = self.live.notes.starting_at(&self.graph, THE_ALBUM, Field::Chapter, id);
        let mut of_chapter = notes.take(RIVALS_MAX).take_while(|(_, keys)| keys.key == id);
        Some((id, of_chapter.find_map(|(_, keys)| keys.value)?))
    }

    /// For people, a note's key is the title that its chapter had before that note. It is empty if the note makes the chapter, or
    /// names none. `position` is `None` if the note is not written yet.
    pub(crate) fn title_for(&self, note: &Note, position: Option<FactPosition>) -> String {
        let id = match note.field {
            Field::Position => note.value.as_deref().and_then(|value| Position::split(value).chapter),
            _ => Some(note.key.as_str()),
        };
        let Some(id) = id else { return String::new() };

        let notes = self.live.notes.starting_at(&self.graph, THE_ALBUM, Field::Chapter, id);
        let of_chapter = notes.take(RIVALS_MAX).take_while(|(_, keys)| keys.key == id);
        let titles: Vec<_> = of_chapter.filter_map(|(title, keys)| Some((title, keys.value?))).collect();

        let is_earlier =
            |title: FactPosition| position.is_none_or(|it| self.graph.order(title) < self.graph.order(it));
        let earlier = titles.iter().find(|(title, _)| is_earlier(*title));
        // A command that makes a chapter writes its title last.
        let first = titles.last().filter(|_| note.field != Field::Chapter);
        earlier.or(first).map(|(_, title)| (*title).to_owned()).unwrap_or_default()
    }
}

/// Each of the methods with a [`Pen`] returns the notes that make a change, and changes this copy of the chapter alike.
impl Chapter {
    /// A new chapter between two others.
    pub fn make(
        title: &str,
        before: Option<&Chapter>,
        after: Option<&Chapter>,
        pen: &Pen,
    ) -> Result<(Chapter, Vec<Note>), NoRoom> {
        let random = blake3::hash(&[&pen.random, title.as_bytes()].concat());
        let id = random.to_hex()[..CHAPTER_ID_DIGITS].to_owned();

        let mut chapter = Chapter { title: String::new(), text: None, ids: vec![id], key: Vec::new() };
        let mut notes = chapter.move_between(before, after, pen)?;
        notes.extend(chapter.rename(title, pen));
        Ok((chapter, notes))
    }

    /// The id by which photos name it, and by which it is known after a renaming.
    pub fn id(&self) -> &str {
        &self.ids[0]
    }

    /// All ids that stand for it.
    pub fn ids(&self) -> impl Iterator<Item = &str> {
        self.ids.iter().map(String::as_str)
    }

    /// Gives it another title.
    pub fn rename(&mut self, title: &str, pen: &Pen) -> Vec<Note> {
        title.clone_into(&mut self.title);
        self.notes(Field::Chapter, Some(title), pen)
    }

    /// Sets or clears its text.
    pub fn describe(&mut self, text: Option<&str>, pen: &Pen) -> Vec<Note> {
        self.text = text.map(str::to_owned);
        self.notes(Field::Intro, text, pen)
    }

    /// Puts it between two other chapters.
    pub fn move_between(
        &mut self,
        before: Option<&Chapter>,
        after: Option<&Chapter>,
        pen: &Pen,
    ) -> Result<Vec<Note>, NoRoom> {
        let low = before.map_or(&[][..], |chapter| &chapter.key);
        let rank = pen.keys_between(low, after.map(|chapter| &chapter.key[..]), 1)?.concat();

        self.ids.sort_unstable();
        self.key = [bytes_of(&rank), bytes_of(self.id())].concat();
        Ok(self.notes(Field::Rank, Some(&rank), pen))
    }

    /// Its photos keep their notes, so an undo brings them back into it.
    pub fn remove(self, pen: &Pen) -> Vec<Note> {
        self.notes(Field::Chapter, None, pen)
    }

    fn notes(&self, field: Field, value: Option<&str>, pen: &Pen) -> Vec<Note> {
        let note =
            |id: &str| Note { key: id.to_owned(), ..Note::of_album(field, value.map(str::to_owned), pen.at) };
        self.ids().map(note).collect()
    }
}
