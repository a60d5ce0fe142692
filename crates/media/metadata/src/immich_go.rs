//! Reads the JSON that `immich-go archive` puts beside each photo, as `a.jpg.JSON`. It leaves out every key without a value.

use serde_json::Value;

use crate::Words;
use crate::google::{parse, position};
use crate::position::is_known;
use crate::words::written_by_a_person;

/// Go writes this for a time that is not known.
const UNKNOWN_TIME: &str = "0001-01-01";

/// Tags and albums become tags, and a favourite without a rating gets five stars. Returns `None` for any other JSON.
pub fn read_immich_go(bytes: &[u8]) -> Option<Words> {
    let json = parse(bytes).ok()?;
    let names_program = json["software"].as_str().is_some_and(|name| name.contains("immich-go"));
    if !names_program && !json["fileName"].is_string() && !json["dateTaken"].is_string() {
        return None;
    }

    let tag_levels = texts(&json["tags"], "value").flat_map(|path| path.split('/'));
    let tags = tag_levels.chain(texts(&json["albums"], "title")).map(str::trim).filter(|tag| !tag.is_empty());

    let rating = json["rating"].as_f64().or_else(|| json["rating"].as_str()?.trim().parse().ok());
    let rating = rating.filter(|stars| (1.0..=5.0).contains(stars));
    let is_favourite = json["favorited"] == true;

    let taken = json["dateTaken"].as_str().filter(|time| !time.starts_with(UNKNOWN_TIME));
    let moment = taken.and_then(|time| time.parse::<jiff::Timestamp>().ok());

    let place = position(&json);
    let states_place = !json["latitude"].is_null() || !json["longitude"].is_null();

    Some(Words {
        caption: json["description"].as_str().and_then(written_by_a_person),
        tags: tags.map(str::to_owned).collect(),
        rating: rating.or(is_favourite.then_some(5.0)),
        taken_utc: moment.map(|moment| moment.as_second()),
        // A date that is no moment is passed on as it is written, so that the import can name it.
        taken: taken.filter(|_| moment.is_none()).map(str::to_owned),
        position: place.filter(is_known),
        has_bad_position: states_place && place.is_none(),
        is_withheld: json["trashed"] == true,
        ..Words::default()
    })
}

/// The texts under one key in a list of objects.
fn texts<'a>(list: &'a Value, key: &'a str) -> impl Iterator<Item = &'a str> {
    list.as_array().into_iter().flatten().filter_map(move |item| item[key].as_str())
}
