//! Reads the side file in which camcorders of JVC, Canon and Panasonic keep the date of a film: `MOV001.MOI` beside `MOV001.MOD` or
//! `MOV001.TOD`. The film itself has none. Its numbers are big-endian:
//!
//! ```text
//! version, such as "V6" (2 bytes) | length of the file (4) | year (2) | month | day | hour | minute | milliseconds (2)
//! ```

use codec::Moment;

/// The endings of the films that have such a file.
pub(super) const FILM_ENDINGS: [&str; 2] = ["mod", "tod"];
/// So much of the file is read.
pub(super) const HEAD_BYTES: usize = 14;

/// What the camcorder's clock showed. `None` if this is no MOI, or the clock was not set.
pub(super) fn date_in_moi(file: &[u8]) -> Option<Moment> {
    let head: [u8; HEAD_BYTES] = *file.first_chunk()?;
    let [b'V', _, _, _, _, _, year_high, year_low, month, day, hour, minute, ms_high, ms_low] = head else {
        return None;
    };

    let year = u16::from_be_bytes([year_high, year_low]);
    let second = u16::from_be_bytes([ms_high, ms_low]) / 1000;
    Moment::read(format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}").as_bytes())
}
