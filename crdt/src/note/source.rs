//! Where a photo's date or place came from. An import notes that if it was not the file. The note repeats the value that it speaks
//! of, as in `google 1985-06-01T12:00:00`. So it stops counting when a member sets another, also with a program that does not know it.
//! The time zone that a sidecar states is noted in the same way, since an album's dates have none. So are a sidecar's creators and
//! rights, since the file may not name them.

use serde::{Deserialize, Serialize};

use super::{Field, Note};
use crate::album::Album;
use crate::id::{BlobHash, UserId};

/// What told a date or a place.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Source {
    /// The file's own metadata.
    #[default]
    File,
    /// A member's command.
    Member,
    /// An XMP sidecar.
    Sidecar,
    /// The JSON of Google's export.
    Google,
    /// A list of iCloud's export.
    Icloud,
    /// The file's name.
    Name,
    /// The time of the last change, which the file states.
    Change,
}

/// The other two need no note.
const NOTED: [(Source, &str); 5] = [
    (Source::Sidecar, "sidecar"),
    (Source::Google, "google"),
    (Source::Icloud, "icloud"),
    (Source::Name, "name"),
    (Source::Change, "change"),
];

const ZONE_KEY: &str = "zone";
/// The value has one name in each line.
const CREATORS_KEY: &str = "creators";
const RIGHTS_KEY: &str = "rights";

fn key_of(field: Field) -> Option<&'static str> {
    match field {
        Field::Taken => Some("taken"),
        Field::Place => Some("place"),
        _ => None,
    }
}

impl Source {
    /// The note which says that this value of a file's date or place is from here, if one is needed.
    pub fn note(self, file: BlobHash, field: Field, value: &str, at: u64) -> Option<Note> {
        let (_, word) = NOTED.iter().find(|(source, _)| *source == self)?;
        let note = Note::of_file(file, Field::Source, Some(format!("{word} {value}")), at);
        Some(Note { key: key_of(field)?.to_owned(), ..note })
    }
}

impl Note {
    /// Notes the time zone of a file's date. The value repeats that date, as in `2019-03-10T12:00:00+08:00`.
    pub fn zone(file: BlobHash, taken_with_zone: &str, at: u64) -> Note {
        let note = Note::of_file(file, Field::Source, Some(taken_with_zone.to_owned()), at);
        Note { key: ZONE_KEY.to_owned(), ..note }
    }

    /// Notes who has taken a photo. Each line of the text is a name.
    pub fn creators(file: BlobHash, names: &str, at: u64) -> Note {
        let note = Note::of_file(file, Field::Source, Some(names.to_owned()), at);
        Note { key: CREATORS_KEY.to_owned(), ..note }
    }

    /// Notes the copyright of a photo.
    pub fn rights(file: BlobHash, notice: &str, at: u64) -> Note {
        let note = Note::of_file(file, Field::Source, Some(notice.to_owned()), at);
        Note { key: RIGHTS_KEY.to_owned(), ..note }
    }
}

impl Album {
    /// This date of a file with its time zone, if an import has noted one for it.
    pub fn with_noted_zone(&self, file: &BlobHash, taken: &str) -> Option<&str> {
        let noted = self.live.notes.value(&self.graph, *file, Field::Source, ZONE_KEY)?;
        let is_zone = |text: &str| match text.as_bytes() {
            [b'+' | b'-', h1, h2, b':', m1, m2] => [h1, h2, m1, m2].iter().all(|it| it.is_ascii_digit()),
            _ => false,
        };
        noted.strip_prefix(taken).is_some_and(is_zone).then_some(noted)
    }

    /// The text of [`Note::creators`].
    pub fn noted_creators(&self, file: &BlobHash) -> Option<&str> {
        self.live.notes.value(&self.graph, *file, Field::Source, CREATORS_KEY)
    }

    /// The text of [`Note::rights`].
    pub fn noted_rights(&self, file: &BlobHash) -> Option<&str> {
        self.live.notes.value(&self.graph, *file, Field::Source, RIGHTS_KEY)
    }

    /// Where this value of a file's date or place came from.
    pub fn source(&self, file: &BlobHash, field: Field, value: &str) -> Source {
        let notes = self.live.notes.starting_at(&self.graph, *file, Field::Source, "");
        let told = notes.take(super::view::RIVALS_MAX).find_map(|(_, keys)| {
            let (word, of_value) = keys.value?.split_once(' ')?;
            NOTED.iter().find(|it| (it.1, value, key_of(field)) == (word, of_value, Some(keys.key)))
        });
        match told {
            Some((source, _)) => *source,
            None if self.noted(file, field) == Some(value) => Source::Member,
            None => Source::File,
        }
    }

    /// Who wrote the note that [`Album::noted`] reads.
    pub fn noted_by(&self, file: &BlobHash, field: Field) -> Option<UserId> {
        let (note, keys) = self.live.notes.starting_at(&self.graph, *file, field, "").next()?;
        keys.value.map(|_| self.user_of(note))
    }

    /// When this user last took the value away, by their clock. It may have been set again since.
    pub fn last_cleared_at(&self, file: &BlobHash, field: Field, user: UserId) -> Option<u64> {
        let notes = self.live_notes(file, field).into_iter();
        notes.filter(|view| view.user == user && view.note.value.is_none()).map(|view| view.note.at).max()
    }

    /// When the note that [`Album::noted`] reads was written, by its author's clock.
    pub fn noted_at(&self, file: &BlobHash, field: Field) -> Option<u64> {
        let (note, _) = self.live.notes.starting_at(&self.graph, *file, field, "").next()?;
        Some(self.note(&self.fact_id(note))?.at)
    }
}
