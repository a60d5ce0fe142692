//! The ordinary commands that settle a collision at a photo. Either writes a value that has seen both rivals.

use crdt::note::RoughDate;
use crdt::note::people::NO;
use crdt::note::{Field, Note, YES};
use crdt::{FactId, ImageView};

use super::deed::name_of;
use crate::arguments::offered_line::offered_line;
use crate::prelude::*;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Settlement {
    /// The value that has lost.
    pub use_this: RivalValue,
    /// The value that shows.
    pub keep: RivalValue,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RivalValue {
    pub value: Option<String>,
    /// The name of the image that the command takes: the photo, or the version to show.
    pub image: String,
    /// The line that sets the value, as it is typed at the prompt.
    pub command: String,
}

impl Settlement {
    /// For a fact that has lost against another value.
    pub(super) fn of(node: &Snapshot, album: &Album, view: &ImageView, lost: &FactId) -> Option<Self> {
        let file = view.image.hash;
        if let Fact::Rating { stars, .. } = album.read_fact(lost)? {
            let rival = |stars: u8| RivalValue {
                value: Some(stars.to_string()),
                image: view.name.clone(),
                command: line("\0/rateImage", &[&view.name, &stars.to_string()]),
            };
            return Some(Settlement { use_this: rival(stars), keep: rival(node.rating(album, &file).mine?) });
        }

        let Fact::Note(note) = album.read_fact(lost)? else { return None };
        let note = album.with_names(note);
        let shown = match (note.field, note.value.as_deref()) {
            (Field::Name, _) => Some(view.image.name.as_str()),
            (Field::Tag, _) | (Field::Person, Some(NO)) => Some(YES),
            (Field::Person, _) => Some(NO),
            (field, _) => album.noted(&file, field),
        };
        Some(Settlement {
            use_this: RivalValue::of_note(album, view, &note, note.value.as_deref())?,
            keep: RivalValue::of_note(album, view, &note, shown)?,
        })
    }

    /// Two lines.
    pub fn text(&self) -> String {
        let [use_this, keep] = [&self.use_this, &self.keep].map(RivalValue::printed_command);
        format!("use this: {use_this}\n or keep: {keep}\n")
    }
}

/// Enough for the longest caption, with a name and quotes.
const PRINTED_BYTES_MAX: usize = 2_400;

impl RivalValue {
    /// A command is printed whole or not at all, since a part of it would write another value.
    fn printed_command(&self) -> String {
        let whole = terminal::clean::clean_advice_uncut(&self.command);
        if whole.len() <= PRINTED_BYTES_MAX {
            whole
        } else {
            "the command is too long to print; use the gallery, or take it from --json".to_owned()
        }
    }

    /// A value for the slot of a note.
    fn of_note(album: &Album, view: &ImageView, note: &Note, value: Option<&str>) -> Option<Self> {
        let image = match (note.field, value) {
            (Field::Top, Some(hash)) => name_of(album, &BlobHash::from_hex(hash)?)?,
            _ => view.name.clone(),
        };

        let command = match (note.field, value) {
            (Field::Caption, Some(text)) if clean(text) == text => line("\0/caption", &[&image, text]),
            // A line end would not be printed as it is.
            (Field::Caption, Some(_)) => line("\0/caption", &[&image, "TEXT"]),
            (Field::Caption, None) => line("\0/caption --clear", &[&image]),
            (Field::Taken, Some(time)) => {
                line(&format!("\0/setDate --to {}", RoughDate::told(time)), &[&image])
            }
            (Field::Taken, None) => line("\0/setDate --clear", &[&image]),
            (Field::Place, Some(degrees)) => line(&format!("\0/setPlace --to {degrees}"), &[&image]),
            (Field::Place, None) => line("\0/setPlace --clear", &[&image]),
            (Field::Name, name) => line("\0/renameImage", &[&image, name.unwrap_or(&note.key)]),
            (Field::Top, _) => line("\0/setTop", &[&image]),
            (Field::Tag, Some(_)) => line("\0/tag", &[&note.key, &image]),
            (Field::Tag, None) => line("\0/untag", &[&note.key, &image]),
            (Field::Person, Some(NO) | None) => line("\0/unnamePerson", &[&note.key, &image]),
            (Field::Person, Some(_)) => line("\0/namePerson", &[&note.key, &image]),
            (Field::Turn, degrees) => {
                // A turn counts from where the image stands now.
                let wanted: u16 = degrees.and_then(|degrees| degrees.parse().ok()).unwrap_or(0);
                let further = (wanted + 360 - album.turn(&view.image.hash)) % 360;
                line("\0/turn", &[&image, &further.to_string()])
            }
            _ => return None,
        };
        Some(RivalValue { value: value.map(str::to_owned), image, command })
    }
}

fn line(command: &str, arguments: &[&str]) -> String {
    offered_line(command, arguments, &[])
}
