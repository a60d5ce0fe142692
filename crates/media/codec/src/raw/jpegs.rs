//! Finds the JPEGs that a camera put into its RAW file.
//!
//! Each maker puts them at other positions, so the file is searched for the bytes with which a JPEG begins, and the header of
//! each find is read for its size. The sensor's data is often coded as JPEG too, but lossless, or cut into *tiles* that a
//! directory of the file lists; such JPEGs are skipped.

use std::collections::BTreeSet;

use containers::jpeg::{Segment, segment_at};

use super::{TILE_OFFSETS, directories};
use crate::exif::Exif;

/// Most positions in a file that are tried as the beginning of a JPEG. Real files have a handful of JPEGs.
const TRIES_MAX: usize = 4096;
/// Most segments of a JPEG that are read to find its size.
const SEGMENTS_MAX: usize = 64;

/// A JPEG in a RAW.
pub(super) struct FoundJpeg {
    /// Where it begins in the file.
    pub start: usize,
    pub size: (u32, u32),
}

/// The one with the most pixels.
pub(super) fn largest<'a>(jpegs: impl DoubleEndedIterator<Item = &'a FoundJpeg>) -> Option<&'a FoundJpeg> {
    // If two are equally large, the first one counts: `max_by_key` takes the last.
    jpegs.rev().max_by_key(|jpeg| u64::from(jpeg.size.0) * u64::from(jpeg.size.1))
}

/// Where the JPEGs in a RAW begin.
pub(crate) fn jpeg_positions(bytes: &[u8]) -> Vec<usize> {
    find_jpegs(bytes).into_iter().map(|jpeg| jpeg.start).collect()
}

/// The JPEGs in a RAW that are pictures, in the order of the file.
pub(super) fn find_jpegs(bytes: &[u8]) -> Vec<FoundJpeg> {
    let tiles = Exif::new(bytes).map(|tiff| tile_positions(&tiff)).unwrap_or_default();
    let (mut jpegs, mut search_start) = (Vec::new(), 0);
    for _ in 0..TRIES_MAX {
        let candidate = bytes[search_start..].windows(3).position(|begin| begin == [0xff, 0xd8, 0xff]);
        let Some(distance) = candidate else { break };
        let start = search_start + distance;
        search_start = start + 3;
        if let Some(size) = read_size(&bytes[start..])
            && !tiles.contains(&start)
        {
            jpegs.push(FoundJpeg { start, size });
        }
    }
    jpegs
}

/// Where the tiles of a TIFF's pictures begin.
fn tile_positions(tiff: &Exif) -> BTreeSet<usize> {
    let entries = directories(tiff).into_iter().filter_map(|ifd| tiff.find(ifd, TILE_OFFSETS));
    let lists = entries.filter_map(|entry| tiff.value_range(&entry));
    let positions = lists.flat_map(|list| list.step_by(4).filter_map(|item| tiff.u32(item)));
    positions.map(|position| position as usize).collect()
}

/// Width and height of a JPEG; `None` if it is lossless, which few decoders read, or no JPEG at all.
fn read_size(jpeg: &[u8]) -> Option<(u32, u32)> {
    let mut position = 2;
    for _ in 0..SEGMENTS_MAX {
        let Segment { marker, body } = segment_at(jpeg, position)?;
        match marker {
            // The frame header of a JPEG that is not lossless.
            0xc0..=0xc2 => {
                // 8 bits a sample, height, width, and one or three components.
                let frame = jpeg[body.start as usize..].get(..6)?;
                let [8, h1, h0, w1, w0, 1 | 3] = *frame else { return None };
                let side = |high, low| u32::from(u16::from_be_bytes([high, low]));
                return Some((side(w1, w0), side(h1, h0)));
            }
            // Other segments that may stand before it: tables, application data, comments.
            0xc4 | 0xcc | 0xdb..=0xef | 0xfe => position = body.end,
            _ => return None,
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raw::tests::tiff;

    fn largest_jpeg(bytes: &[u8]) -> Option<&[u8]> {
        largest(find_jpegs(bytes).iter()).map(|jpeg| &bytes[jpeg.start..])
    }

    #[test]
    fn the_largest_jpeg_is_the_picture() {
        let jpeg = |marker: u8, side: u8| {
            [&[0xff, 0xd8, 0xff, 0xdb, 0, 3, 9, 0xff, marker, 0, 11, 8, 0, side, 0, side, 3][..], &[0; 9]]
                .concat()
        };
        let (small, large, sensor) = (jpeg(0xc0, 10), jpeg(0xc2, 20), jpeg(0xc3, 90));
        let file = [&b"FUJIFILMCCD-RAW "[..], &small, &sensor, &large, &small].concat();
        assert_eq!(largest_jpeg(&file), Some(&file[16 + small.len() + sensor.len()..]));
        assert_eq!(largest_jpeg(&sensor), None);
        assert_eq!(largest_jpeg(&large[..8]), None);
        assert_eq!(largest_jpeg(b""), None);
        // Tiles of sensor data do not count as pictures.
        let at = 8 + 2 + 12 + 4 + 8;
        let lists = [&(at as u32).to_le_bytes()[..], &0_u32.to_le_bytes()].concat();
        let tiled = tiff(&[(TILE_OFFSETS, 4, 2, at as u32 - 8)], &[&lists[..], &large, &small].concat());
        assert_eq!(largest_jpeg(&tiled), Some(&tiled[at + large.len()..]));
        // The first bytes of a JPEG, again and again.
        assert_eq!(largest_jpeg(&[0xff, 0xd8, 0xff].repeat(20_000)), None);
    }
}
