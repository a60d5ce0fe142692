//! Chooses the part of a RAW that is shown as the photo.
//!
//! That is its largest JPEG, or without one its largest preview in plain pixels. A JPEG does not count if its directory calls it
//! a mask, a depth map or the sensor's data. And a mere thumbnail gives way to a larger preview of another kind: Adobe's lossy
//! DNGs have theirs in JPEG XL.

use std::collections::BTreeSet;
use std::ops::Range;

use super::jpegs::{find_jpegs, largest};
use super::plain_preview::{Preview, previews};
use super::{
    JPEG_OFFSET, PHOTOMETRIC, SENSOR_PHOTOMETRICS, STRIP_LENGTHS, STRIP_OFFSETS, SUBFILE_TYPE, TILE_LENGTHS,
    TILE_OFFSETS, directories, number, probe_bare_raw,
};
use crate::exif::Exif;
use crate::{PREVIEW_SIDE_MAX, UndecodedMedia};

// Values of the tag `COMPRESSION`.
const UNCOMPRESSED: u32 = 1;
const JPEG_XL: u32 = 52_546;
/// The bits of `SUBFILE_TYPE` for a mask, a depth map and a gain map (DNG 1.7.1, and Adobe's SDK for it).
const MAP_BITS: u32 = 4 | 8 | 32;
/// Values of `PHOTOMETRIC` for a mask of transparency, a depth map, and a mask of the sky, skin or the like.
const MAP_PHOTOMETRICS: [u32; 3] = [4, 51_177, 52_527];

/// A part of a RAW.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Shown {
    Jpeg {
        start: usize,
    },
    Plain {
        directory: usize,
    },
    /// calotype does not decode it.
    JpegXl {
        range: Range<usize>,
    },
    Nothing,
}

/// What is shown of one file.
pub(crate) struct Choice {
    pub current: Shown,
    /// What earlier releases show. Their versions are made of it.
    pub earlier: Shown,
}

impl Choice {
    pub(crate) fn of(bytes: &[u8]) -> Choice {
        let jpegs = find_jpegs(bytes);
        let previews = previews(bytes);
        let plain = |preview: &Preview| Shown::Plain { directory: preview.directory };
        let earlier = match largest(jpegs.iter()) {
            Some(jpeg) => Shown::Jpeg { start: jpeg.start },
            None => previews.last().map_or(Shown::Nothing, plain),
        };

        let other_data = other_data_positions(bytes);
        let jpeg = largest(jpegs.iter().filter(|jpeg| !other_data.contains(&jpeg.start)));
        let decodable = previews.iter().rfind(|preview| preview.compression != Some(JPEG_XL));
        let (mut current, mut size) = match (jpeg, decodable) {
            (Some(jpeg), _) => (Shown::Jpeg { start: jpeg.start }, jpeg.size),
            (None, Some(preview)) => (plain(preview), preview.size),
            (None, None) => (Shown::Nothing, (0, 0)),
        };

        // Of JPEG XL only a small preview is made, so any picture that is larger than that is the better choice. In a file that
        // was cut off, the thumbnail may be all that is left.
        let long_side = |(width, height): (u32, u32)| width.max(height);
        let may_give_way = |size, larger: &Preview| {
            long_side(size) <= PREVIEW_SIDE_MAX
                && long_side(size) < long_side(larger.size)
                && probe_bare_raw(bytes).is_some()
        };
        let widest = |compression| previews.iter().rfind(|preview| preview.compression == Some(compression));
        if let Some(preview) = widest(UNCOMPRESSED)
            && may_give_way(size, preview)
        {
            current = plain(preview);
            size = preview.size;
        }
        if let Some(preview) = widest(JPEG_XL)
            && may_give_way(size, preview)
            && let Some(range) = jpeg_xl_range(bytes, preview.directory)
        {
            current = Shown::JpegXl { range };
        }
        Choice { current, earlier }
    }
}

/// Where the pictures begin that the directories of a RAW call something else than the photo.
fn other_data_positions(bytes: &[u8]) -> BTreeSet<usize> {
    let mut positions = BTreeSet::new();
    let Some(tiff) = Exif::new(bytes) else { return positions };
    for directory in directories(&tiff) {
        let photometric = number(&tiff, directory, PHOTOMETRIC).unwrap_or(0);
        // Some of Nikon's files have all bits set, which means nothing.
        let subfile_type =
            number(&tiff, directory, SUBFILE_TYPE).filter(|bits| *bits != u32::MAX).unwrap_or(0);

        let tags: &[u16] = if subfile_type & MAP_BITS != 0 || MAP_PHOTOMETRICS.contains(&photometric) {
            &[STRIP_OFFSETS, JPEG_OFFSET]
        } else if SENSOR_PHOTOMETRICS.contains(&photometric) {
            &[STRIP_OFFSETS]
        } else {
            &[]
        };
        for entry in tags.iter().filter_map(|tag| tiff.find(directory, *tag)) {
            positions.extend(tiff.numbers(&entry).take(usize::from(u16::MAX)).map(|start| start as usize));
        }
    }
    positions
}

/// Where the JPEG XL of a directory lies. `None` if it is cut into several strips or tiles.
fn jpeg_xl_range(bytes: &[u8], directory: usize) -> Option<Range<usize>> {
    let tiff = Exif::new(bytes)?;
    let only_number = |tag| {
        let mut numbers = tiff.numbers(&tiff.find(directory, tag)?);
        let first = usize::try_from(numbers.next()?).ok()?;
        numbers.next().is_none().then_some(first)
    };
    let in_strip = only_number(STRIP_OFFSETS).zip(only_number(STRIP_LENGTHS));
    let (start, len) = in_strip.or_else(|| only_number(TILE_OFFSETS).zip(only_number(TILE_LENGTHS)))?;

    let range = start..start.checked_add(len)?;
    let is_jpeg_xl = UndecodedMedia::sniff(bytes.get(range.clone())?) == Some(UndecodedMedia::JpegXl);
    is_jpeg_xl.then_some(range)
}

/// The preview in JPEG XL of a RAW that has nothing better to show.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JpegXlPreview {
    /// Where it lies in the RAW. These bytes are a file of JPEG XL.
    pub range: Range<usize>,
    /// How it must be turned: 1 to 8, as in EXIF.
    pub orientation: u8,
}

impl JpegXlPreview {
    /// `None` if the RAW has none, or shows another part.
    pub fn find(raw: &[u8]) -> Option<JpegXlPreview> {
        let Shown::JpegXl { range } = Choice::of(raw).current else { return None };
        Some(JpegXlPreview { range, orientation: Exif::new(raw)?.orientation() })
    }

    /// A copy of the RAW in which this preview is wiped out, so that it shows its thumbnail.
    pub fn removed_from(&self, raw: &[u8]) -> Vec<u8> {
        let mut copy = raw.to_vec();
        copy.get_mut(self.range.clone()).unwrap_or_default().fill(0);
        copy
    }
}

/// Whether earlier releases show another part of this RAW, so that their preview of it is outdated.
pub fn is_raw_shown_otherwise(raw: &[u8]) -> bool {
    let choice = Choice::of(raw);
    choice.current != choice.earlier
}
