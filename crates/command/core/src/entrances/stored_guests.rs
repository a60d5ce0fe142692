//! Reads the guest links of a record. Those that were stored before 0.3.0 have their chosen photos in the field `album`, as
//! `ID only HASH HASH`.

use serde::Deserializer;
use serde::de::Error as _;
use serde_json::Value;

use super::Guest;
use crate::prelude::*;

const SEPARATOR: &str = " only ";

pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> std::result::Result<Vec<Guest>, D::Error> {
    let mut guests = Vec::new();

    for mut stored in Vec::<Value>::deserialize(deserializer)? {
        let old_form = stored["album"].as_str().and_then(|album| album.split_once(SEPARATOR));
        if let Some((album, files)) = old_form.map(|(album, files)| (album.to_owned(), files.to_owned())) {
            stored["album"] = album.into();
            stored["chosen"] = files.into();
        }
        guests.push(Guest::deserialize(stored).map_err(D::Error::custom)?);
    }
    Ok(guests)
}
