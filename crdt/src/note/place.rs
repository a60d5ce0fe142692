//! The place that a note gives a file: latitude and longitude in degrees, as in `41.8902,-12.4922`.

use super::Field;
use super::table::note_keys;
use crate::album::Album;
use crate::id::BlobHash;

/// The length of `-89.1234567,-179.1234567`. Seven decimals are about a centimetre.
const PLACE_BYTES_MAX: usize = 24;

/// The value of a note for this latitude and longitude.
pub fn place((latitude, longitude): (f64, f64)) -> String {
    let text = |degrees: f64| format!("{degrees:.7}").trim_end_matches('0').trim_end_matches('.').to_owned();
    format!("{},{}", text(latitude), text(longitude))
}

pub(super) fn degrees(value: &str) -> Option<(f64, f64)> {
    let is_plain = value.len() <= PLACE_BYTES_MAX && value.bytes().all(|it| b"0123456789.,-".contains(&it));
    let (latitude, longitude) = value.split_once(',').filter(|_| is_plain)?;
    let number = |text: &str, limit: f64| text.parse().ok().filter(|it: &f64| it.abs() <= limit);
    number(latitude, 90.0).zip(number(longitude, 180.0))
}

impl Album {
    /// The latitude and longitude that a note gives a file. They count before those in the file.
    pub fn place(&self, file: &BlobHash) -> Option<(f64, f64)> {
        degrees(self.noted(file, Field::Place)?)
    }

    /// [`Album::place`] of all files that have one, also of those that are not in the album.
    pub fn places(&self) -> impl Iterator<Item = (BlobHash, (f64, f64))> {
        let notes = self.live.notes.of_fields(&[Field::Place]);
        let values = self.words_of(notes.map(|(_, note)| (note, note_keys(&self.graph, note))));
        values.filter_map(|(file, _, value)| Some((file, degrees(value)?)))
    }
}
