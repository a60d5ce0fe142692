//! How the record stores a guest link that shows only chosen photos.
//!
//! The photos stand in the field `album`, as `ID only HASH HASH`.

use serde::de::Error as _;
use serde::{Deserializer, Serializer};

use super::Guest;
use crate::outsiders::chosen::ChosenPhotos;
use crate::prelude::*;

const SEPARATOR: &str = " only ";

pub(super) fn serialize<S: Serializer>(
    guests: &[Guest],
    serializer: S,
) -> std::result::Result<S::Ok, S::Error> {
    let stored = guests.iter().cloned().map(|mut guest| {
        if let Some(chosen) = guest.chosen.take() {
            guest.album = format!("{}{SEPARATOR}{}", guest.album, String::from(chosen));
        }
        guest
    });
    serializer.collect_seq(stored)
}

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
