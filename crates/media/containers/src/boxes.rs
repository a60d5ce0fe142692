//! Boxes of ISO base media files (ISO/IEC 14496-12, §4.2): what HEIC, AVIF, CR3, MP4 and MOV are made of.
//!
//! A box begins with its length and its kind, and many boxes hold further boxes. A walk over boxes always moves forward, so it
//! ends. No memory is allocated for a length that a file claims.

use std::io::Read;
use std::ops::Range;

use crate::source::array;
use crate::{Part, Source, UnpackError, in_memory};

/// The id of a `uuid` box with XMP (XMP part 3, §1.2.7).
pub const XMP_UUID: [u8; 16] = 0xbe7a_cfcb_97a9_42e8_9c71_9994_91e3_afac_u128.to_be_bytes();

/// The boxes that follow each other in a range of a file.
pub fn boxes_in<S: Source + ?Sized>(file: &S, within: Range<u64>) -> impl Iterator<Item = Part> {
    let (mut start, end) = (within.start, within.end.min(file.size()));
    std::iter::from_fn(move || {
        let left = end.checked_sub(start).filter(|left| *left >= 8)?;
        let [a, b, c, d, kind @ ..] = array::<8>(file, start)?;
        // The length counts the head of the box too.
        let (head_len, len) = match u32::from_be_bytes([a, b, c, d]) {
            // The last box may go on to the end.
            0 => (8, left),
            // The true length follows the kind.
            1 => (16, file.number_at(start + 8, 8)?),
            len => (8, len.into()),
        };
        if len.min(left) < head_len {
            return None;
        }
        let found = Part::new(kind, start, start + head_len..start.saturating_add(len), end);
        start = found.body.end;
        Some(found)
    })
}

/// Where the content of the first of them with this kind is.
pub fn find_in(file: &(impl Source + ?Sized), within: Range<u64>, kind: &[u8; 4]) -> Option<Range<u64>> {
    boxes_in(file, within).find(|found| found.kind == *kind).map(|found| found.body)
}

/// A box in memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IsoBox<'a> {
    /// Four letters, such as `moov`.
    pub kind: [u8; 4],
    /// Where these letters are in the bytes that [`boxes`] got. Not always right before the content: a long length may follow them.
    pub kind_start: usize,
    /// The content of the box; shorter than the box claims if the file is cut off.
    pub body: &'a [u8],
    /// Where the content begins in these bytes.
    pub body_start: usize,
    /// Whether the whole box is there.
    pub is_whole: bool,
}

/// The boxes in `bytes`.
pub fn boxes(bytes: &[u8]) -> impl Iterator<Item = IsoBox<'_>> {
    boxes_in(bytes, 0..bytes.size()).map(|Part { kind, start, body, is_whole }| {
        let body = in_memory(&body);
        IsoBox { kind, kind_start: start as usize + 4, body_start: body.start, body: &bytes[body], is_whole }
    })
}

/// The first box of a kind among those in `bytes`.
pub fn find_box<'a>(bytes: &'a [u8], kind: &[u8; 4]) -> Option<&'a [u8]> {
    boxes(bytes).find(|found| found.kind == *kind).map(|found| found.body)
}

/// Follows a path of kinds, each box within the one before, and returns the content of the last.
pub fn find_box_by_path<'a>(bytes: &'a [u8], path: &[&[u8; 4]]) -> Option<&'a [u8]> {
    path.iter().try_fold(bytes, |bytes, kind| find_box(bytes, kind))
}

/// The boxes within a `meta` box. In ISO's format a version and flags stand before them, in QuickTime's format nothing does.
/// The first box is always `hdlr`, so its position tells the formats apart.
pub fn boxes_in_meta(body: &[u8]) -> &[u8] {
    match body.get(4..8) {
        Some(b"hdlr") => body,
        _ => body.get(4..).unwrap_or_default(),
    }
}

/// An unsigned big-endian number of `width` bytes; 0 if `width` is 0.
pub fn read_number(bytes: &[u8], start: usize, width: usize) -> Option<u64> {
    bytes.number_at(start as u64, width as u64)
}

/// A box with this content, which has less than 4 GiB.
pub fn make_box(kind: &[u8; 4], body: &[u8]) -> Vec<u8> {
    [&(body.len() as u32 + 8).to_be_bytes()[..], kind, body].concat()
}

/// Unpacks the content of a compressed box of JPEG XL (RFC 7932).
pub fn unpack_brotli(packed: &[u8], bytes_max: usize) -> Result<Vec<u8>, UnpackError> {
    /// These first 7 bits are invalid by §9.1. The crate takes them to announce a window of up to 1 GiB, in place of 16 MiB.
    const LARGE_WINDOW: u8 = 0x11;
    if packed.first().is_none_or(|first| first & 0x7f == LARGE_WINDOW) {
        return Err(UnpackError::Damaged);
    }
    let (mut reader, mut bytes) = (brotli_decompressor::Decompressor::new(packed, 4096), Vec::new());
    reader.by_ref().take(bytes_max as u64).read_to_end(&mut bytes).map_err(|_| UnpackError::Damaged)?;
    let has_more = bytes.len() == bytes_max && !matches!(reader.read(&mut [0]), Ok(0));
    if has_more { Err(UnpackError::TooLarge) } else { Ok(bytes) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn brotli_is_unpacked_up_to_a_limit() {
        // One block of 5 bytes as they are, and an empty last one.
        let packed = b"\x40\0\x10hello\x03";
        assert_eq!(unpack_brotli(packed, 5).unwrap(), b"hello");
        assert_eq!(unpack_brotli(packed, 4), Err(UnpackError::TooLarge));
        assert_eq!(unpack_brotli(&packed[..6], 9), Err(UnpackError::Damaged));
        assert_eq!(unpack_brotli(b"\x11\xde", 9), Err(UnpackError::Damaged));
    }

    #[test]
    fn boxes_are_walked_one_after_the_other() {
        let inner = [make_box(b"abcd", b"12"), make_box(b"efgh", b"")].concat();
        let mut bytes = [make_box(b"moov", &inner), make_box(b"free", b"")].concat();
        let long_body_start = bytes.len() + 16;
        bytes.extend([&1_u32.to_be_bytes()[..], b"long", &19_u64.to_be_bytes(), b"xyz"].concat());
        bytes.extend([&0_u32.to_be_bytes()[..], b"last", b"to the end"].concat());
        let found: Vec<IsoBox> = boxes(&bytes).collect();
        let kinds: Vec<&[u8]> = found.iter().map(|iso_box| &iso_box.kind[..]).collect();
        assert_eq!(kinds, [b"moov", b"free", b"long", b"last"]);
        assert_eq!((found[2].body, found[2].body_start), (&b"xyz"[..], long_body_start));
        assert_eq!(found[3].body, b"to the end");
        assert!(found.iter().all(|iso_box| iso_box.is_whole));
        assert_eq!(find_box_by_path(&bytes, &[b"moov", b"abcd"]), Some(&b"12"[..]));
        assert_eq!(find_box_by_path(&bytes, &[b"moov", b"nope"]), None);
    }

    #[test]
    fn what_is_cut_off_or_lies_ends_the_walk() {
        let cut = make_box(b"mdat", b"0123456789");
        let found: Vec<IsoBox> = boxes(&cut[..12]).collect();
        assert_eq!((found.len(), found[0].body, found[0].is_whole), (1, &b"0123"[..], false));
        let sized = |len: u32, long: u64| [&len.to_be_bytes()[..], b"mdat", &long.to_be_bytes()].concat();
        assert_eq!(boxes(&sized(7, 0)).count(), 0);
        assert_eq!(boxes(&sized(1, 15)).count(), 0);
        assert_eq!(boxes(&sized(1, u64::MAX)).map(|iso_box| iso_box.is_whole).collect::<Vec<_>>(), [false]);
        assert_eq!(boxes(&sized(u32::MAX, 0)).count(), 1);
        assert_eq!(boxes(b"\0\0\0").count(), 0);
    }

    #[test]
    fn a_meta_box_has_a_version_or_none() {
        let inner = make_box(b"hdlr", b"");
        assert_eq!(boxes_in_meta(&inner), inner);
        assert_eq!(boxes_in_meta(&[&[0; 4][..], &inner].concat()), inner);
        assert_eq!(boxes_in_meta(b"12"), b"");
    }
}
