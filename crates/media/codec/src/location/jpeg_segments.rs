//! Finds the *segments* of a JPEG, so that the location can be removed from them. A segment has a marker, which says what it is,
//! and at most 64 KiB of data ([`crate::jpeg_markers`] has the layout).
//!
//! The walk is as tolerant as decoders are. It also lists stray bytes between the segments, since these may tell a location too.

use std::ops::Range;

use containers::{in_memory, jpeg};

/// A segment of a picture.
pub(super) struct Segment {
    pub marker: u8,
    /// Where its data is in the file.
    pub body: Range<usize>,
}

/// The segments of the picture that begins at `start`, and where the picture ends. If it is cut off in its pixels, it ends with
/// the file. `None` if its headers cannot be followed.
pub(super) fn segments(bytes: &[u8], start: usize) -> Option<(Vec<Segment>, usize)> {
    let mut segments = Vec::new();
    for jpeg::Segment { marker, body } in jpeg::segments(bytes, start as u64) {
        let body = in_memory(&body);
        if marker == jpeg::END_OF_PICTURE {
            return Some((segments, body.end));
        }
        if !jpeg::stands_alone(marker) {
            segments.push(Segment { marker, body });
        }
    }
    segments.iter().any(|segment| segment.marker == jpeg::SCAN).then_some((segments, bytes.len()))
}

/// Joins data that is split over several ranges of `bytes`, strips it as a whole with `strip`, and writes it to the same ranges
/// of `out`.
pub(super) fn strip_joined(
    bytes: &[u8],
    out: &mut [u8],
    ranges: &[Range<usize>],
    strip: impl FnOnce(&[u8], &mut [u8]),
) {
    let joined: Vec<u8> = ranges.iter().flat_map(|range| &bytes[range.clone()]).copied().collect();
    let mut stripped = joined.clone();
    strip(&joined, &mut stripped);
    let mut rest = &stripped[..];
    for range in ranges {
        let (data, after) = rest.split_at(range.len());
        out[range.clone()].copy_from_slice(data);
        rest = after;
    }
}
