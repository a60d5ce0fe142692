//! Puts notes into words, for `/log`, `/undo` and `/why`: captions, tags, comments, new names, dates and the like.

use super::effects::NAMED_MAX;
use crate::selection::entries::taken_text;
use crdt::note::people::{HIDDEN, NO};
use crdt::note::{Field, Note};
use node::photos::PhotoCount;

use super::effects::short_name;
use crate::changes::link_notes::{GUEST_PLACE, SET_UP_FOR_PHONES, UNHEARD, is_permit};
use crate::prelude::*;

/// The notes of one field that a command wrote or took back.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Notes {
    pub field: Field,
    pub count: u64,
    /// How many photos they are about. For people, one note of each comes first.
    #[serde(default)]
    pub photos: PhotoCount,
    /// The first hundred.
    pub notes: Vec<NamedNote>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct NamedNote {
    /// The name of its image; empty for a note about the album.
    pub name: String,
    /// The hash of that image. For a cover, of the cover.
    #[serde(with = "node::ids::or_empty")]
    pub hash: Option<Hex<BlobHash>>,
    /// A tag, a person, or the name under which a renamed image was added.
    pub key: String,
    /// `null` if it clears the field, or takes the tag off.
    pub value: Option<String>,
}

impl From<Note> for NamedNote {
    fn from(Note { image, field, key, value, .. }: Note) -> Self {
        let cover = value.as_deref().filter(|_| field == Field::Cover).and_then(|hash| hash.parse().ok());
        // The only source notes that are told are those about phones, which name no real file.
        let image = image.filter(|_| field != Field::Source);
        NamedNote { name: String::new(), hash: image.map(Hex::from).or(cover), key, value }
    }
}

impl Notes {
    /// `tagged a.jpg and b.jpg: beach`. Values are given where all notes have the same.
    pub fn text(&self) -> String {
        let Some(first) = self.notes.first() else { return String::new() };
        // A link has two notes, of which the first says all. So does the first of the notes about phones.
        if matches!(self.field, Field::Published | Field::Source) {
            return note_text(self.field, first, "");
        }

        let is_alike = |note: &NamedNote| match self.field {
            // Boxes and keys differ, and are not told.
            Field::Person | Field::Position => {
                note_text(self.field, note, "") == note_text(self.field, first, "")
            }
            _ => (&note.key, &note.value) == (&first.key, &first.value),
        };
        // News has only the first of many.
        let is_told = self.notes.len() > 1 || self.count == 1;
        if is_told && self.notes.iter().all(is_alike) {
            return note_text(self.field, first, &self.photos_text());
        }

        if self.field == Field::Position && !self.photos.is_zero() {
            return format!("moved {}", self.photos_text());
        }
        // Each note has the angle at which its image stands now, so the angles differ even after one and the same turn.
        if self.field == Field::Turn {
            return format!("turned {}", self.photos_text());
        }

        let verb = if self.field == Field::Comment { "wrote" } else { "changed" };
        let example = note_text(self.field, first, &short_name(&first.name));
        if !self.photos.is_zero() && self.field != Field::Comment {
            return format!("changed the {} of {}: {example}, and more", self.detail(), self.photos_text());
        }
        format!("{verb} {}: {example}, and {} more", self.counted(), self.count.saturating_sub(1))
    }

    /// The names of the photos, or their number if they are many or not all known.
    pub(super) fn photos_text(&self) -> String {
        // News of notes does not count photos.
        let count = if self.photos.is_zero() { self.count } else { self.photos.get() };
        let names: Vec<String> =
            self.notes.iter().take(count as usize).map(|note| note.name.clone()).collect();

        if names.len() as u64 == count && names.len() <= NAMED_MAX {
            human::list_names(&names, NAMED_MAX)
        } else if self.photos.is_zero() {
            human::files(self.count)
        } else {
            self.photos.to_string()
        }
    }

    /// `took back the change to the tags of 4 photos`.
    pub fn taken_back_text(&self) -> String {
        match &self.notes[..] {
            notes if self.field == Field::Published => {
                let asks_for_end = notes.iter().any(|note| is_permit(&note.key));
                if asks_for_end { "took back a link to the album" } else { "updated the state of a link" }
                    .to_owned()
            }
            [note, ..] if self.field == Field::Source && note.key.starts_with(UNHEARD) => {
                "confirmed on another computer that phones add to the album".to_owned()
            }
            _ if self.field == Field::Source => "took back a note about phones".to_owned(),
            [note] if self.count == 1 && !self.field.is_of_album() => {
                format!("took back the change to the {} of {}", nouns(self.field).0, short_name(&note.name))
            }
            [note] if self.count == 1 && self.field.is_of_person() => {
                format!("took back the change to the person {}", short_name(&note.key))
            }
            [note] if self.count == 1 && self.field.is_of_chapter() => {
                let title =
                    if note.key.is_empty() { note.value.as_deref().unwrap_or_default() } else { &note.key };
                format!("took back the {} {}", nouns(self.field).0, short_name(title))
            }
            [_] if self.count == 1 => format!("took back the album's {}", nouns(self.field).0),
            _ if !self.photos.is_zero() => {
                format!("took back the change to the {} of {}", self.detail(), self.photos_text())
            }
            _ => format!("took back the changes to {}", self.counted()),
        }
    }

    /// What the notes are of their photos.
    fn detail(&self) -> &'static str {
        let (one, many) = nouns(self.field);
        let has_one_value = !matches!(self.field, Field::Tag | Field::Comment | Field::Person);
        let is_one = self.count == 1 || (has_one_value && self.photos.get() == 1);
        if is_one { one } else { many }
    }

    pub(super) fn counted(&self) -> String {
        let (one, many) = nouns(self.field);
        human::count(self.count, one, many)
    }
}

fn nouns(field: Field) -> (&'static str, &'static str) {
    match field {
        Field::Caption => ("caption", "captions"),
        Field::Tag => ("tag", "tags"),
        Field::Comment => ("comment", "comments"),
        Field::Name => ("name", "names"),
        Field::Taken => ("date", "dates"),
        Field::Place => ("place", "places"),
        Field::Source => ("source", "sources"),
        Field::Top => ("shown version", "shown versions"),
        Field::Person => ("people", "names of people"),
        Field::Alias | Field::Same | Field::Listed => ("person", "people"),
        Field::Faces => ("rule for faces", "rules for faces"),
        Field::Turn => ("turn", "turns"),
        Field::Chapter => ("change to the chapter", "chapters"),
        Field::Intro => ("text of the chapter", "texts of chapters"),
        Field::Rank => ("move of the chapter", "places of chapters"),
        Field::Position => ("position", "positions"),
        Field::Published => ("published link", "published links"),
        Field::Description => ("description", "descriptions"),
        Field::Cover => ("cover", "covers"),
        Field::Deleted => ("deletion", "deletions"),
    }
}

/// What writing a note did, without who did it. `image` stands for its image or images in the sentence.
pub fn note_text(field: Field, note: &NamedNote, image: &str) -> String {
    let key = short_name(&note.key);
    let value = note.value.as_deref().map(|value| shorten(&value.replace(['\n', '\t'], " "), 60));
    match (field, value) {
        (Field::Caption, Some(text)) => format!("captioned {image} \"{text}\""),
        (Field::Caption, None) => format!("cleared the caption of {image}"),
        (Field::Tag, Some(_)) => format!("put the tag {key} on {image}"),
        (Field::Tag, None) => format!("took the tag {key} off {image}"),
        (Field::Comment, text) => format!("commented on {image}: \"{}\"", text.unwrap_or_default()),
        (Field::Name, Some(name)) => {
            format!("renamed {} to {name}", if image == name { &key } else { image })
        }
        (Field::Name, None) => format!("gave {key} its first name again"),
        (Field::Taken, Some(time)) => format!("set the date of {image} to {}", taken_text(&time)),
        (Field::Taken, None) => format!("gave {image} the date of the file again"),
        (Field::Place, Some(degrees)) => {
            format!("set the place of {image} to {}", degrees.replace(',', ", "))
        }
        (Field::Place, None) => format!("gave {image} the place of the file again"),
        (Field::Source, _) if note.key == SET_UP_FOR_PHONES => {
            "noted that phones or folders add to the album".to_owned()
        }
        (Field::Source, _) => "noted who else gets what phones or folders add".to_owned(),
        (Field::Turn, Some(degrees)) => format!("turned {image} to {degrees}°"),
        (Field::Turn, None) => format!("turned {image} back"),
        (Field::Top, Some(_)) => format!("chose a version to show for {image}"),
        (Field::Top, None) => format!("chose to show the original of {image}"),
        (Field::Published, Some(place)) if place == GUEST_PLACE => "made a guest link".to_owned(),
        (Field::Published, host) => format!("published the album at {}", host.unwrap_or_default()),
        (Field::Person, Some(value)) if value != NO => format!("named {key} in {image}"),
        (Field::Person, _) => format!("said that {key} is not in {image}"),
        (Field::Alias, Some(name)) => format!("renamed the person {key} to {name}"),
        (Field::Alias, None) => format!("gave {key} their former name again"),
        (Field::Same, Some(other)) => format!("merged {key} into {other}"),
        (Field::Same, None) => format!("made {key} a person of their own again"),
        (Field::Listed, Some(value)) if value == HIDDEN => format!("hid the person {key}"),
        (Field::Listed, Some(_)) => format!("forgot the person {key}"),
        (Field::Listed, None) => format!("showed the person {key} again"),
        (Field::Faces, Some(_)) => "forbade grouping faces".to_owned(),
        (Field::Faces, None) => "allowed grouping faces".to_owned(),
        (Field::Description, Some(text)) => format!("described the album: \"{text}\""),
        (Field::Description, None) => "cleared the album's description".to_owned(),
        (Field::Cover, Some(_)) => format!("made {image} the cover"),
        (Field::Cover, None) => "cleared the album's cover".to_owned(),
        (Field::Chapter, Some(title)) if key.is_empty() => format!("made the chapter {title}"),
        (Field::Chapter, Some(title)) => format!("renamed the chapter {key} to {title}"),
        (Field::Chapter, None) => format!("removed the chapter {key}"),
        (Field::Intro, Some(text)) => format!("described the chapter {key}: \"{text}\""),
        (Field::Intro, None) => format!("cleared the text of the chapter {key}"),
        (Field::Rank, _) => format!("moved the chapter {key}"),
        // A position that ends so has no key to sort by.
        (Field::Position, Some(position)) if position.ends_with('/') && !key.is_empty() => {
            format!("put {image} into {key}, by date")
        }
        (Field::Position, Some(_)) if key.is_empty() => format!("moved {image}"),
        (Field::Position, Some(_)) => format!("moved {image} to a place in {key}"),
        (Field::Position, None) => format!("put {image} into no chapter, by date"),
        (Field::Deleted, Some(_)) => "deleted the album".to_owned(),
        (Field::Deleted, None) => "took back the album's deletion".to_owned(),
    }
}
