//! The *segments* of a JPEG (ITU-T T.81, §B.1.1):
//!
//! ```text
//! 0xff | marker: what it is | length (2 bytes, counting themselves) | content
//! ```

use std::ops::Range;

use crate::source::{Source, array};

/// Stands in place of a marker for bytes between segments that belong to none.
pub const STRAY_BYTES: u8 = 0;
/// The marker that ends a picture.
pub const END_OF_PICTURE: u8 = 0xd9;
/// The header of a *scan*: coded pixels follow it.
pub const SCAN: u8 = 0xda;
/// The marker of EXIF and XMP.
pub const APP1: u8 = 0xe1;
/// The marker of Photoshop's resources.
pub const APP13: u8 = 0xed;

/// The beginning of a segment with XMP.
pub const XMP_HEAD: &[u8] = b"http://ns.adobe.com/xap/1.0/\0";
/// The beginning of a segment with a piece of the XMP that did not fit there (XMP part 3, §1.1.3).
pub const XMP_EXTENSION_HEAD: &[u8] = b"http://ns.adobe.com/xmp/extension/\0";
/// Bytes before that piece: the head, a digest and the length of the whole text, and the piece's position in it.
pub const XMP_EXTENSION_HEAD_LEN: usize = XMP_EXTENSION_HEAD.len() + 32 + 4 + 4;
/// The beginning of a segment with Photoshop's resources.
pub const PHOTOSHOP_HEAD: &[u8] = b"Photoshop 3.0\0";

/// A segment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Segment {
    /// What it is.
    pub marker: u8,
    /// Where its content is.
    pub body: Range<u64>,
}

/// Whether a marker has neither length nor content.
pub fn stands_alone(marker: u8) -> bool {
    matches!(marker, 0x01 | 0xd0..=END_OF_PICTURE)
}

/// The segment that begins exactly at `start`, if all of it is there.
pub fn segment_at(file: &(impl Source + ?Sized), start: u64) -> Option<Segment> {
    let segment = match *file.up_to(start, 4)? {
        [0xff, marker, ..] if stands_alone(marker) => {
            return Some(Segment { marker, body: start + 2..start + 2 });
        }
        [0xff, marker @ ..=0xfe, high, low] => {
            Segment { marker, body: start + 4..start + 2 + u64::from(u16::from_be_bytes([high, low])) }
        }
        _ => return None,
    };
    Some(segment).filter(|Segment { body, .. }| body.start <= body.end && body.end <= file.size())
}

/// The segments of the picture that begins at `start`, up to its end or to where it is cut off. The walk is as tolerant as
/// decoders are, which skip [`STRAY_BYTES`]. Coded pixels are only read if the segment behind them is asked for.
pub fn segments<S: Source + ?Sized>(file: &S, start: u64) -> impl Iterator<Item = Segment> {
    let (mut position, mut last_marker) = (start.saturating_add(2), None);
    std::iter::from_fn(move || {
        match last_marker {
            Some(END_OF_PICTURE) => return None,
            // Restart markers stand within the pixels.
            Some(SCAN) => position = next_marker(file, position, |marker| !matches!(marker, 0xd0..=0xd7))?,
            _ => {}
        }
        let marker_start = match array(file, position)? {
            [0xff, 0x01..=0xfe] => position,
            _ => next_marker(file, position, |_| true)?,
        };
        let segment = match file.bytes_at(position..marker_start)?.iter().all(|byte| *byte == 0xff) {
            true => segment_at(file, marker_start)?,
            false => Segment { marker: STRAY_BYTES, body: position..marker_start },
        };
        (position, last_marker) = (segment.body.end, Some(segment.marker));
        Some(segment)
    })
}

/// The segments of the picture that begins at `start`, as far as they stand before its pixels.
pub fn headers<S: Source + ?Sized>(file: &S, start: u64) -> impl Iterator<Item = Segment> {
    segments(file, start).take_while(|segment| segment.marker != SCAN)
}

/// Where the next marker that counts begins. 0xff 0xff is padding, and 0xff 0x00 a byte of the coded pixels.
fn next_marker(file: &(impl Source + ?Sized), mut start: u64, counts: impl Fn(u8) -> bool) -> Option<u64> {
    loop {
        let bytes = file.up_to(start, 1024).filter(|bytes| bytes.len() >= 2)?;
        let is_marker = |pair: &[u8]| matches!(*pair, [0xff, marker @ 0x01..=0xfe] if counts(marker));
        if let Some(distance) = bytes.windows(2).position(is_marker) {
            return Some(start + distance as u64);
        }
        start += bytes.size() - 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn padding_stray_bytes_and_pixels_of_any_length_are_stepped_over() {
        for len in 1010..1030 {
            let head = b"\xff\xd8\xff\xff\xe1\0\x03a??\xff\xda\0\x02\xff\0\xff\xd0";
            let file = [&head[..], &vec![7; len], b"\xff\xd9\xff\xe1\0\x02"].concat();
            let found: Vec<_> = segments(&file[..], 0).map(|it| (it.marker, it.body)).collect();
            let end = file.size() - 4;
            assert_eq!(
                found,
                [(APP1, 7..8), (STRAY_BYTES, 8..10), (SCAN, 14..14), (END_OF_PICTURE, end..end)]
            );
        }
    }
}
