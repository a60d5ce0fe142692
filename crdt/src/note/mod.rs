//! *Notes*: what members say about a file or about the album, such as a caption, a tag or a mended date
//! (docs/internals/protocol.md §22).
//!
//! A new note removes no older one, since a contributor may not remove what others wrote. It stands above it instead. So
//! when a note is undone, the one before shows again. Notes that compete are in one *slot*: the same file, field and key.
//!
//! | field | what counts |
//! |---|---|
//! | tag | a tag stands unless a note that takes it off had seen it |
//! | comment | all |
//! | any other | the last of its slot in the total order |

mod choices;
mod copy_line;
mod outside;
pub mod people;
mod place;
mod rough_date;
mod source;
pub(crate) mod table;
mod view;

use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization as _;

use crate::fact::{Fact, is_camera_time};
use crate::id::BlobHash;
use crate::limits::{FACT_BYTES_MAX, TAG_BYTES_MAX, WORDS_BYTES_MAX};
use crate::name::{self, NameError};
pub use choices::{Choice, ChoiceHistory};
pub use copy_line::CopyLine;
pub use outside::Guest;
pub use place::place;
pub use rough_date::RoughDate;
pub use source::Source;
pub(crate) use view::RIVALS_MAX;
pub use view::{NoteStanding, NoteView};

/// What a note is about. The numbers stand in checkpoints.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Field {
    /// A text about a file.
    Caption = 0,
    /// A keyword of a file, which is the note's key.
    Tag = 1,
    /// What a member says about a file. Viewers may write it too.
    Comment = 2,
    /// A new name for the entries of a file that were added under the name in the note's key.
    Name = 3,
    /// When a photo was taken, `YYYY-MM-DDTHH:MM:SS`.
    Taken = 4,
    /// How far a file is shown turned, clockwise: `90`, `180` or `270`.
    Turn = 5,
    /// A text about the album.
    Description = 6,
    /// The hash of the file that stands for the album.
    Cover = 7,
    /// The album is deleted.
    Deleted = 8,
    /// Where a photo was taken, as [`place`] writes it.
    Place = 9,
    /// Where an import found a date or a place ([`Source`]).
    Source = 10,
    /// The hash of the version that is shown in the place of a file.
    Top = 11,
    /// The host at which the album is published, under the id in the note's key. Any contributor's counts.
    Published = 12,
    /// Whether the person with the note's key is in a file, and where ([`people`]).
    Person = 13,
    /// A new name for a person.
    Alias = 14,
    /// The key of the person into whom one is merged.
    Same = 15,
    /// A person is `hidden` or `forgotten`.
    Listed = 16,
    /// Machines may not group the album's faces.
    Faces = 17,
    /// The title of the chapter with the id in the note's key ([`crate::order`]). Without a title the chapter is removed.
    Chapter = 18,
    /// A text about that chapter.
    Intro = 19,
    /// The key by which that chapter is sorted.
    Rank = 20,
    /// The chapter of a photo, and the key by which it is sorted there.
    Position = 21,
}

impl Field {
    /// All fields, by their numbers.
    pub const ALL: [Field; 22] = [
        Field::Caption,
        Field::Tag,
        Field::Comment,
        Field::Name,
        Field::Taken,
        Field::Turn,
        Field::Description,
        Field::Cover,
        Field::Deleted,
        Field::Place,
        Field::Source,
        Field::Top,
        Field::Published,
        Field::Person,
        Field::Alias,
        Field::Same,
        Field::Listed,
        Field::Faces,
        Field::Chapter,
        Field::Intro,
        Field::Rank,
        Field::Position,
    ];

    /// Whether it is about no file. Unless they are about a person or a chapter, only the owner's such notes count.
    pub fn is_of_album(self) -> bool {
        matches!(self, Field::Description | Field::Cover | Field::Deleted | Field::Published | Field::Faces)
            || self.is_of_person()
            || self.is_of_chapter()
    }

    /// Whether its key is the id of a chapter.
    pub fn is_of_chapter(self) -> bool {
        matches!(self, Field::Chapter | Field::Intro | Field::Rank)
    }

    /// Whether it is about a person, whatever the file.
    pub fn is_of_person(self) -> bool {
        matches!(self, Field::Alias | Field::Same | Field::Listed)
    }

    /// Whether its key stands for a person.
    fn is_about_people(self) -> bool {
        self == Field::Person || self.is_of_person()
    }
}

/// The value of a note that puts a tag on, or deletes the album.
pub const YES: &str = "yes";

/// One statement about a file or the album.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Note {
    /// The file; `None` for the album.
    pub image: Option<BlobHash>,
    /// What it is about.
    pub field: Field,
    /// For a tag the tag, for a name the name as added, for a source its field, for a person their key, for a chapter its id; else empty.
    pub key: String,
    /// `None` clears the field, or takes the tag off. Texts must be cleaned before they are shown.
    pub value: Option<String>,
    /// Author's clock, ms since 1970.
    pub at: u64,
}

impl Note {
    /// A note about a file, of a field that has no key.
    pub fn of_file(file: BlobHash, field: Field, value: Option<String>, at: u64) -> Note {
        Note { image: Some(file), field, key: String::new(), value, at }
    }

    /// A note about the album.
    pub fn of_album(field: Field, value: Option<String>, at: u64) -> Note {
        Note { image: None, field, key: String::new(), value, at }
    }

    /// Puts a tag on a file, or takes it off.
    pub fn tag(file: BlobHash, tag: &str, is_on: bool, at: u64) -> Note {
        let value = is_on.then(|| YES.to_owned());
        Note { image: Some(file), field: Field::Tag, key: tag.to_owned(), value, at }
    }

    /// Whether key and value fit the field. A note that does not is kept like any unknown fact, and not shown.
    pub(crate) fn is_well_formed(&self) -> bool {
        let fits_key = match self.field {
            Field::Tag => (1..=TAG_BYTES_MAX).contains(&self.key.len()),
            Field::Name | Field::Source | Field::Published => !self.key.is_empty(),
            field if field.is_about_people() => people::is_key(&self.key),
            field if field.is_of_chapter() => crate::order::is_chapter_id(&self.key),
            _ => self.key.is_empty(),
        };
        let fits_value = |value: &str| match self.field {
            Field::Caption
            | Field::Comment
            | Field::Description
            | Field::Intro
            | Field::Source
            | Field::Published => (1..=WORDS_BYTES_MAX).contains(&value.len()),
            Field::Tag | Field::Deleted => value == YES,
            Field::Name => name::image_name(value).is_ok_and(|name| name == value),
            Field::Person => people::Presence::read(value).is_some(),
            Field::Alias | Field::Chapter => (1..=TAG_BYTES_MAX).contains(&value.len()),
            Field::Rank => crate::order::is_key(value),
            Field::Position => crate::order::Position::is_value(value),
            Field::Same => people::is_key(value),
            Field::Listed => matches!(value, people::HIDDEN | people::FORGOTTEN),
            Field::Faces => value == people::NO,
            Field::Taken => is_camera_time(value),
            Field::Place => place::degrees(value).is_some(),
            Field::Turn => matches!(value, "90" | "180" | "270"),
            Field::Cover | Field::Top => BlobHash::from_hex(value).is_some_and(|hash| hash.hex() == value),
        };
        self.image.is_none() == self.field.is_of_album()
            && fits_key
            && self.value.as_deref().map_or(self.field != Field::Comment, fits_value)
    }
}

impl From<Note> for Fact {
    fn from(note: Note) -> Fact {
        Fact::Note(note)
    }
}

/// A caption, a comment or a description in normal form: NFC, lines that end in LF, no white space around it.
pub fn words(text: &str) -> Result<String, NameError> {
    let text = text.trim().replace("\r\n", "\n").replace('\r', "\n");
    let words = normal_form(&text, WORDS_BYTES_MAX, &['\n', '\t'])?;
    // In JSON these take two bytes, and a whole fact has to stay within its limit.
    let escaped = words.bytes().filter(|byte| matches!(byte, b'"' | b'\\' | b'\n' | b'\t')).count();
    let limit = (FACT_BYTES_MAX - NOTE_FRAME_BYTES).saturating_sub(escaped).min(WORDS_BYTES_MAX);
    crate::fail_if(words.len() > limit, NameError::TooLong { bytes: words.len(), limit })?;
    Ok(words)
}

/// More than the JSON of a note takes besides its value.
const NOTE_FRAME_BYTES: usize = 160;

/// A tag in normal form: NFC, with single spaces between its words.
pub fn tag(text: &str) -> Result<String, NameError> {
    normal_form(&text.split_whitespace().collect::<Vec<_>>().join(" "), TAG_BYTES_MAX, &[])
}

/// Whether two tags differ at most in letter case.
pub fn is_same_tag(one: &str, other: &str) -> bool {
    match one.is_ascii() && other.is_ascii() {
        true => one.eq_ignore_ascii_case(other),
        false => one.to_lowercase() == other.to_lowercase(),
    }
}

fn normal_form(text: &str, limit: usize, allowed_controls: &[char]) -> Result<String, NameError> {
    // The normal form is never 4 times shorter.
    crate::fail_if(text.len() > limit * 4, NameError::TooLong { bytes: text.len(), limit })?;
    let text: String = text.nfc().collect();
    crate::fail_if(text.is_empty(), NameError::Empty)?;
    crate::fail_if(text.len() > limit, NameError::TooLong { bytes: text.len(), limit })?;
    match text.chars().find(|c| c.is_control() && !allowed_controls.contains(c)) {
        Some(control) => Err(NameError::Character(control)),
        None => Ok(text),
    }
}
