//! Finds the *segments* of a JPEG, so that the location can be removed from them. A segment has a marker, which says what it is,
//! and at most 64 KiB of data ([`crate::jpeg_markers`] has the layout).
//!
//! The walk is as tolerant as decoders are. It also lists stray bytes between the segments, since these may tell a location too.

use std::ops::Range;

use crate::jpeg_markers as markers;

/// Stands in place of a marker for bytes between segments that belong to none.
pub(super) const STRAY_BYTES: u8 = 0;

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
    // The marker that begins a picture has 2 bytes.
    let mut position = start + 2;
    let mut has_pixels = false;
    loop {
        // Decoders skip all bytes before the next marker.
        let Some(marker_start) = next_marker(bytes, position) else {
            return has_pixels.then_some((segments, bytes.len()));
        };
        if bytes[position..marker_start].iter().any(|byte| *byte != 0xff) {
            segments.push(Segment { marker: STRAY_BYTES, body: position..marker_start });
        }
        let marker = bytes[marker_start + 1];
        position = marker_start + 2;
        match marker {
            markers::END_OF_PICTURE => return Some((segments, position)),
            // Markers without data.
            0x01 | 0xd0..=0xd8 => continue,
            _ => {}
        }
        let len = bytes.get(position..position + 2);
        let len = len.map(|len| usize::from(u16::from_be_bytes([len[0], len[1]])));
        let Some(len) = len.filter(|len| (2..=bytes.len() - position).contains(len)) else {
            return has_pixels.then_some((segments, bytes.len()));
        };
        segments.push(Segment { marker, body: position + 2..position + len });
        position += len;
        // The header of a scan. The coded pixels follow it.
        if marker == markers::SCAN {
            has_pixels = true;
            position = scan_end(bytes, position);
        }
    }
}

/// Where the next marker begins. 0xff 0xff is padding, and 0xff 0x00 a byte of the coded pixels; neither is a marker.
fn next_marker(bytes: &[u8], start: usize) -> Option<usize> {
    let mut pairs = bytes.get(start..)?.windows(2);
    let distance = pairs.position(|pair| pair[0] == 0xff && !matches!(pair[1], 0x00 | 0xff))?;
    Some(start + distance)
}

/// Where the coded pixels end: at the next marker, except for restart markers (0xd0 to 0xd7), which stand within them.
fn scan_end(bytes: &[u8], start: usize) -> usize {
    let mut pairs = bytes[start..].windows(2);
    let is_end = |pair: &[u8]| pair[0] == 0xff && !matches!(pair[1], 0x00 | 0xd0..=0xd7 | 0xff);
    pairs.position(is_end).map_or(bytes.len(), |distance| start + distance)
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
