//! Reads the JSON that Google's export (Takeout) puts beside each photo. Google does not document it, so a key of an unexpected
//! type counts as missing.

use serde_json::Value;

use crate::limits::JSON_BYTES_MAX;
use crate::words::written_by_a_person;
use crate::{Unreadable, Words, decode_text};

/// The description becomes the caption, people become tags, and a favourite gets five stars.
pub fn read_google(bytes: &[u8]) -> Result<Words, Unreadable> {
    if bytes.len() > JSON_BYTES_MAX {
        return Err(Unreadable::TooLarge("JSON"));
    }
    let json: Value = serde_json::from_str(&decode_text(bytes)).map_err(|_| Unreadable::Damaged("JSON"))?;
    let seconds = &json["photoTakenTime"]["timestamp"];
    let people = json["people"].as_array().into_iter().flatten();
    Ok(Words {
        caption: json["description"].as_str().and_then(written_by_a_person),
        tags: people.filter_map(|person| person["name"].as_str()).map(str::to_owned).collect(),
        rating: (json["favorited"] == true).then_some(5.0),
        // 0 stands for a time that is not known.
        taken_utc: seconds.as_i64().or_else(|| seconds.as_str()?.trim().parse().ok()).filter(|it| *it != 0),
        is_withheld: json["trashed"] == true || json["inLockedFolder"] == true,
        ..Words::default()
    })
}
