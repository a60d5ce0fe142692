//! Removes the location from the data that FLIR's thermal cameras put into a JPEG. The data is a list of *records*, and those of
//! one type have the location. These positions matter, in bytes:
//!
//! ```text
//! header                       0x14: version (4)    0x18: where the list begins (4)   0x1c: number of records (4)
//! item of the list (32 bytes)  0x00: type (2)       0x0c: where the record begins (4) 0x10: its length (4)
//! ```

use std::ops::Range;

use super::Stripper;

impl Stripper {
    /// Overwrites the records with a location in `out`, which begins as a copy of `bytes`.
    pub(super) fn strip_thermal_records(&mut self, bytes: &[u8], out: &mut [u8]) {
        match thermal_locations(bytes) {
            Some(locations) => locations.into_iter().for_each(|range| out[range].fill(0)),
            None => self.strip_unknown(bytes, out, Some("data of the thermal camera".to_owned())),
        }
    }
}

/// Where a file of FLIR's records has locations. `None` if it cannot be read.
fn thermal_locations(bytes: &[u8]) -> Option<Vec<Range<usize>>> {
    /// The type of records with a location.
    const GPS: usize = 0x2b;
    /// Most records that are read.
    const RECORDS_MAX: usize = 1000;
    let read_number = |start: usize, width: usize, is_big_endian: bool| -> Option<usize> {
        let digits = bytes.get(start..start.checked_add(width)?)?.iter().map(|byte| usize::from(*byte));
        let append = |number: usize, digit: usize| number << 8 | digit;
        Some(if is_big_endian { digits.fold(0, append) } else { digits.rev().fold(0, append) })
    };
    // The format version, about 100, tells the order of bytes.
    let is_version = |is_big_endian: &bool| matches!(read_number(0x14, 4, *is_big_endian), Some(100..200));
    let is_big_endian = [true, false].into_iter().find(is_version)?;
    let number = |start, width| read_number(start, width, is_big_endian);
    let (list_start, record_count) = (number(0x18, 4)?, number(0x1c, 4)?);
    let mut locations = Vec::new();
    for index in 0..record_count.min(RECORDS_MAX) {
        let item_start = list_start.checked_add(index.checked_mul(32)?)?;
        let (kind, start, len) =
            (number(item_start, 2)?, number(item_start + 0x0c, 4)?, number(item_start + 0x10, 4)?);
        let end = start.checked_add(len).filter(|end| *end <= bytes.len())?;
        if kind == GPS {
            locations.push(start..end);
        }
    }
    Some(locations)
}
