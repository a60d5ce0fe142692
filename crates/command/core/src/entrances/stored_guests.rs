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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn read(album: &str) -> Guest {
        let stored = json!([{
            "id": "1", "token": "t", "address": "127.0.0.1:1", "album": album, "maker": "ee".repeat(32),
            "label": null, "may_download": false, "bytes_left": null, "made": 0, "until": 10,
        }]);
        deserialize(stored).unwrap().remove(0)
    }

    #[test]
    fn a_link_of_an_earlier_release_shows_what_it_has_shown() {
        let (album, photo) = (Hex(AlbumId([0xaa; 32])), BlobHash([0xbb; 32]));

        let whole = read(&album.hex());
        assert_eq!((whole.album, whole.chosen), (Some(album), None));

        let picked = read(&format!("{album} only {}", photo.hex()));
        assert_eq!((picked.album, picked.chosen.map(String::from)), (Some(album), Some(photo.hex())));

        let ended = read("");
        assert!(!ended.is_live(0));
    }
}
