//! Reads the guest links of a record. Those that were stored before 0.3.0 have their chosen photos in the field `album`, as
//! `ID only HASH HASH`.

use serde::Deserializer;
use serde::de::Error as _;

use super::Guest;
use crate::outsiders::chosen::ChosenPhotos;
use crate::prelude::*;

const SEPARATOR: &str = " only ";

pub(super) fn deserialize<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> std::result::Result<Vec<Guest>, D::Error> {
    let mut guests = Vec::<Guest>::deserialize(deserializer)?;

    for guest in &mut guests {
        let Some((album, files)) = guest.album.split_once(SEPARATOR) else { continue };
        guest.chosen = Some(ChosenPhotos::try_from(files.to_owned()).map_err(D::Error::custom)?);
        guest.album = album.to_owned();
    }
    Ok(guests)
}
