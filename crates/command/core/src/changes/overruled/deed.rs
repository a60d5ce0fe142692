//! What one fact says, in words that can stand at its photo.

use crate::selection::entries::taken_text;
use crdt::FactId;
use crdt::note::{Field, Note, YES};

use crate::changes::notes::note_text;
use crate::prelude::*;

pub(super) const STARS: &str = "stars";
pub(super) const VERSION: &str = "version";

/// Its texts are as their author wrote them, and must be cleaned before they are shown.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WorkDeed {
    /// The field of a note; or `stars`, `image`, `version`, `album`, `chat` or `other`.
    pub field: String,
    /// A tag, a person, or the name under which a renamed image was added.
    pub key: String,
    /// `null` if it clears the field.
    pub value: Option<String>,
    /// What its author did: `wrote "Dusk"`.
    pub text: String,
}

impl WorkDeed {
    pub(super) fn of(album: &Album, id: &FactId) -> Self {
        if let Some(note) = album.note(id) {
            let field = serde_json::to_value(note.field).unwrap_or_default();
            let text = text_of(album, &note);
            return WorkDeed {
                field: field.as_str().unwrap_or_default().to_owned(),
                key: note.key,
                value: note.value,
                text,
            };
        }

        let (field, text, value) = match album.read_fact(id) {
            Some(Fact::Rating { stars, .. }) => (
                STARS,
                format!("gave it {}", human::count(stars.into(), "star", "stars")),
                Some(stars.to_string()),
            ),
            Some(Fact::Image(image)) if image.version.is_some() => {
                (VERSION, format!("made the version {}", image.name), Some(image.name))
            }
            Some(Fact::Image(image)) => ("image", format!("added {}", image.name), Some(image.name)),
            Some(Fact::Album { name, .. }) => ("album", format!("renamed the album to {name}"), Some(name)),
            Some(Fact::Chat { text, .. }) => {
                let text = messages::marks::escape(&text);
                ("chat", format!("said \"{text}\""), Some(text))
            }
            _ => ("other", "changed something".to_owned(), None),
        };
        WorkDeed { field: field.to_owned(), key: String::new(), value, text }
    }
}

/// What the author of the value that counts did, for a note that has lost against it. `None` if that has no simple words.
pub(super) fn text_of_winner(album: &Album, lost: &FactId) -> Option<String> {
    let note = album.note(lost)?;
    let file = note.image?;

    let value = match note.field {
        Field::Caption | Field::Taken | Field::Place | Field::Turn | Field::Top => {
            album.noted(&file, note.field).map(str::to_owned)
        }
        Field::Name => Some(album.images_of_blob(&file).into_iter().next()?.image.name),
        Field::Tag => note.value.is_none().then(|| YES.to_owned()),
        _ => return None,
    };
    if value == note.value {
        return None;
    }
    Some(text_of(album, &Note { value, ..note }))
}

fn text_of(album: &Album, note: &Note) -> String {
    match (note.field, note.value.as_deref()) {
        (Field::Caption, Some(text)) => format!("wrote \"{text}\""),
        (Field::Caption, None) => "cleared the caption".to_owned(),
        (Field::Comment, Some(text)) => format!("commented \"{text}\""),
        (Field::Taken, Some(time)) => format!("set the date to {}", taken_text(time)),
        (Field::Place, Some(degrees)) => format!("set the place to {}", degrees.replace(',', ", ")),
        (Field::Top, Some(hash)) => {
            let name = BlobHash::from_hex(hash).and_then(|file| name_of(album, &file));
            format!("chose to show {}", name.as_deref().unwrap_or("a version"))
        }
        (Field::Top, None) => "chose to show the original".to_owned(),
        (field, _) => note_text(field, &note.clone().into(), "it"),
    }
}

pub(super) fn name_of(album: &Album, file: &BlobHash) -> Option<String> {
    album.images_of_blob(file).into_iter().next().map(|view| view.name)
}
