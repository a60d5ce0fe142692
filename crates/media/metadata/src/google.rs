//! Reads the JSON that Google's export (Takeout) puts beside each photo. Google does not document it, so a key of an unexpected
//! type counts as missing.

use serde_json::Value;

use crate::limits::JSON_BYTES_MAX;
use crate::position::{Axis, LATITUDE, LONGITUDE, is_known};
use crate::words::written_by_a_person;
use crate::{Named, Unreadable, Words, decode_text};

/// The JSON of a photo has at least one of these keys.
const KEYS: [&str; 9] = [
    "photoTakenTime", "creationTime", "description", "geoData", "geoDataExif", "people", "favorited",
    "trashed", "inLockedFolder",
];

/// The description becomes the caption, people also become tags, and a favourite gets five stars.
pub fn read_google(bytes: &[u8]) -> Result<Words, Unreadable> {
    let json = parse(bytes)?;
    if KEYS.iter().all(|key| json.get(key).is_none()) {
        return Err(Unreadable::Foreign);
    }
    // The first is what Google shows, which the owner may have set; the second what the file had at its upload.
    let places = [&json["geoData"], &json["geoDataExif"]];
    let is_stated = |place: &Value| !(place["latitude"].is_null() && place["longitude"].is_null());
    let people = json["people"].as_array().into_iter().flatten().filter_map(|it| it["name"].as_str());
    Ok(Words {
        caption: json["description"].as_str().and_then(written_by_a_person),
        tags: people.clone().map(str::to_owned).collect(),
        people: Named::each_once(people.map(Named::anywhere)),
        rating: (json["favorited"] == true).then_some(5.0),
        taken_utc: seconds(&json["photoTakenTime"]),
        position: places.into_iter().filter_map(position).find(is_known),
        has_bad_position: places.iter().any(|it| is_stated(it) && position(it).is_none()),
        about: json["title"].as_str().map(str::to_owned),
        is_withheld: json["trashed"] == true || json["inLockedFolder"] == true,
        ..Words::default()
    })
}

/// Whether the JSON has the time of the upload for the time taken, as where Google found no date in the file.
pub fn is_dated_by_upload(bytes: &[u8]) -> bool {
    let times = parse(bytes)
        .ok()
        .and_then(|json| seconds(&json["photoTakenTime"]).zip(seconds(&json["creationTime"])));
    times.is_some_and(|(taken, uploaded)| taken.abs_diff(uploaded) < 60)
}

/// The title, if this is the JSON of an album and not of a photo.
pub fn read_google_album(bytes: &[u8]) -> Option<String> {
    let json = parse(bytes).ok().filter(|json| json["photoTakenTime"].is_null())?;
    let title = json.get("albumData").unwrap_or(&json)["title"].as_str()?.trim();
    (!title.is_empty()).then(|| title.to_owned())
}

pub(crate) fn parse(bytes: &[u8]) -> Result<Value, Unreadable> {
    if bytes.len() > JSON_BYTES_MAX {
        return Err(Unreadable::TooLarge("JSON"));
    }
    serde_json::from_str(&decode_text(bytes)).map_err(|_| Unreadable::Damaged("JSON"))
}

pub(crate) fn position(place: &Value) -> Option<(f64, f64)> {
    let read = |axis: Axis, key: &str| axis.read(place[key].to_string().trim_matches('"'), "");
    read(LATITUDE, "latitude").zip(read(LONGITUDE, "longitude"))
}

fn seconds(time: &Value) -> Option<i64> {
    let seconds = &time["timestamp"];
    // 0 stands for a time that is not known.
    seconds.as_i64().or_else(|| seconds.as_str()?.trim().parse().ok()).filter(|it| *it != 0)
}
