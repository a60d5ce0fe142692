//! Decides whether a JPEG is damaged, and says how. Users see that text beside the picture.
//!
//! The strict mode of zune-jpeg, the crate that decodes the pixels, is no good judge alone: it refuses harmless faults, such as
//! stray bytes between the segments of the file, and it does not notice flipped bits. So [`damage`] asks in this order:
//! 1. Does the coded data fit the headers exactly ([`scan_check`])? Then the file is sound, whatever zune-jpeg says.
//! 2. Is the marker at its end missing? Then it was cut off.
//! 3. Otherwise the error of the strict mode counts, or else that of step 1.

use super::scan_check::{self, ScanCheck};
use crate::jpeg_markers::{END_OF_PICTURE, SCAN};

/// Says what is missing or wrong in the data of a file, if something is. `strict_error` is the error of the strict mode.
pub(crate) fn damage(bytes: &[u8], strict_error: Option<String>) -> Option<String> {
    let check = scan_check::check(bytes);
    if check == ScanCheck::Whole {
        return None;
    }
    if !has_end_marker(bytes) {
        return Some("it has no end marker: it was cut off".to_owned());
    }
    match check {
        ScanCheck::Broken(reason) if strict_error.is_none() => Some(reason.to_owned()),
        _ => strict_error,
    }
}

/// Whether the file has the marker that ends a picture. A marker is the byte after a 0xff; most begin a segment, whose content
/// is not searched (ITU-T T.81, annex B).
fn has_end_marker(bytes: &[u8]) -> bool {
    scan_check::all_markers(bytes).any(|marker| marker == END_OF_PICTURE)
}

/// Removes bytes between the segments that belong to none, so that the caller can ask the strict mode again. `None` if there are
/// no such bytes.
pub(super) fn without_stray_bytes(bytes: &[u8]) -> Option<Vec<u8>> {
    let (mut out, mut position) = (bytes.get(..2)?.to_vec(), 2);
    loop {
        let start = position + bytes.get(position..)?.iter().position(|byte| *byte == 0xff)?;
        let marker = *bytes.get(start + 1)?;
        // A fill byte: the marker may begin with the next.
        if marker == 0xff {
            position = start + 1;
            continue;
        }
        let len = 2 + usize::from(u16::from_be_bytes([*bytes.get(start + 2)?, *bytes.get(start + 3)?]));
        // The pixels begin here, or a marker without content, which ends the search too.
        if marker == SCAN || matches!(marker, 0x00 | 0x01 | 0xd0..=0xd9) {
            out.extend(&bytes[start..]);
            return (out.len() < bytes.len()).then_some(out);
        }
        out.extend(bytes.get(start..start + len)?);
        position = start + len;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_marker_is_not_looked_for_inside_segments() {
        let soi = [0xff, 0xd8];
        let comment = [0xff, 0xfe, 0, 4, 0xff, 0xd9];
        let scan = [0xff, 0xda, 0, 2, 1, 2, 0xff, 0, 3, 0xff, 0xd0, 4];
        let end = [0xff, 0xd9];
        assert!(has_end_marker(&[&soi[..], &comment, &scan, &end].concat()));
        assert!(!has_end_marker(&[&soi[..], &comment, &scan].concat()));
        assert!(!has_end_marker(&[&soi[..], &comment, &scan, &[0xff]].concat()));
        assert!(!has_end_marker(&soi));
        assert!(!has_end_marker(&[]));
    }
}
