//! Removes the location from a JPEG file. The functions read the original from `bytes`, and overwrite the location in `out`,
//! which begins as a copy of it.
//!
//! A JPEG consists of *segments*, each with a marker that says what it is and at most 64 KiB of data. Metadata stands in those
//! with the markers APP0 to APP15; their first bytes (*head*) tell its format. [`Stripper::strip_jpeg`]
//! 1. finds the pictures of the file: the main one, and those behind it, such as a gain map for HDR or a preview;
//! 2. removes the location from the segments of each;
//! 3. cuts off whatever follows the pictures, such as a film or notes of the maker.

use std::ops::Range;

use containers::jpeg::{STRAY_BYTES, XMP_EXTENSION_HEAD};

use super::jpeg_segments::{Segment, segments, strip_joined};
use super::{Stripper, find, readable};
use crate::exif::Exif;
use crate::jpeg_markers as markers;
use crate::jpeg_metadata::{PHOTOSHOP_HEAD, XMP_HEAD};

/// Bytes before the EXIF block in its segment: `Exif\0\0`, or a like head.
const EXIF_HEAD_LEN: usize = 6;
/// The beginning of the segment with the index of further pictures in the file (CIPA DC-007).
const PICTURE_INDEX_HEAD: &[u8] = b"MPF\0";
/// The tag of the entry that lists them. The index has the form of a TIFF.
const PICTURE_LIST: u16 = 0xb002;
/// Beginnings of segments without a location, according to ExifTool's tables.
const PLAIN_HEADS: [&[u8]; 23] = [
    b"JFIF\0", b"JFXX\0", b"AVI1", b"Ocad", b"QVCI\0", b"ICC_PROFILE\0", b"FPXR\0", b"urn:", b"Stim\0",
    b"_JPSJPS_", b"SCALADO\0", b"Qualcomm", b"\x1aQualcomm", b"EPPIM\0", b"NTIF\0", b"TDHD\x01", b"SPIFF\0",
    b"SEAL\0", b"AROT\0", b"HDR_RI ", b"Ducky", b"Adobe", b"\xff\xd8\xff\xdb",
];

impl Stripper {
    /// Strips a whole file. `None` if the headers of its main picture cannot be followed.
    pub(super) fn strip_jpeg(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Option<()> {
        let (pictures, end) = find_pictures(bytes)?;
        let has_more_data = bytes[end..].iter().any(|byte| *byte != 0);
        self.is_film_removed |= has_more_data;
        for picture in &pictures {
            self.strip_segments(bytes, out, picture);
        }
        if has_more_data {
            out.truncate(end);
            // The index of pictures is removed too if it names one that was cut off.
            for segment in pictures.iter().flatten().filter(|segment| segment.marker == markers::APP2) {
                let index = bytes[segment.body.clone()].strip_prefix(PICTURE_INDEX_HEAD);
                let index_start = segment.body.start + PICTURE_INDEX_HEAD.len();
                let end_in_index = end.saturating_sub(index_start);
                if index.is_some_and(|index| names_picture_beyond(index, end_in_index)) {
                    out[segment.body.clone()].fill(0);
                }
            }
        }
        Some(())
    }

    /// Strips the headers of a JPEG that begins at `start` in a file of another type.
    pub(super) fn strip_jpeg_headers(&mut self, bytes: &[u8], start: usize, out: &mut [u8]) {
        if let Some((segments, _)) = segments(bytes, start) {
            let headers = segments.into_iter().take_while(|segment| segment.marker != markers::SCAN);
            self.strip_segments(bytes, out, &headers.collect::<Vec<_>>());
        }
    }

    /// Strips the segments of one picture.
    fn strip_segments(&mut self, bytes: &[u8], out: &mut [u8], segments: &[Segment]) {
        // EXIF blocks and Photoshop's metadata may be split over several segments, so their pieces are gathered first.
        let mut exif_blocks: Vec<Vec<Range<usize>>> = Vec::new();
        let mut resources = Vec::new();

        for Segment { marker, body } in segments {
            let data = &bytes[body.clone()];
            let behind = |head_len: usize| body.start + head_len..body.end;
            match *marker {
                markers::APP1 | markers::APP3 if is_exif(data) => {
                    // An EXIF block that does not fit one segment goes on in the next, without a TIFF header there.
                    if exif_blocks.is_empty() || Exif::new(&data[EXIF_HEAD_LEN..]).is_some() {
                        exif_blocks.push(vec![behind(EXIF_HEAD_LEN)]);
                    } else if let Some(last_block) = exif_blocks.last_mut() {
                        last_block.push(behind(EXIF_HEAD_LEN));
                    }
                }
                // The rest of a packet that is too long for one segment. Phones put whole pictures there.
                markers::APP1 if data.starts_with(XMP_EXTENSION_HEAD) => out[body.clone()].fill(0),
                markers::APP1 if data.starts_with(XMP_HEAD) => {
                    self.strip_xmp(&data[XMP_HEAD.len()..], &mut out[behind(XMP_HEAD.len())]);
                }
                // Some writers put another header before XMP, or none.
                markers::APP1 if find(data, b"<rdf:RDF").is_some() => {
                    let xml_start = data.iter().position(|byte| *byte == b'<').unwrap_or(0);
                    self.strip_xmp(&data[xml_start..], &mut out[behind(xml_start)]);
                }
                markers::APP13 if data.starts_with(PHOTOSHOP_HEAD) => {
                    resources.push(behind(PHOTOSHOP_HEAD.len()))
                }
                markers::APP2 if data.starts_with(PICTURE_INDEX_HEAD) => {}
                markers::APP0..=markers::APP15 => {
                    let is_plain = PLAIN_HEADS.iter().any(|head| data.starts_with(head));
                    let name = (!is_plain).then(|| segment_name(*marker, data));
                    self.strip_unknown(data, &mut out[body.clone()], name);
                }
                markers::COMMENT => out[body.clone()].fill(0),
                STRAY_BYTES => self.strip_unknown(data, &mut out[body.clone()], None),
                _ => {}
            }
        }

        for ranges in exif_blocks {
            strip_joined(bytes, out, &ranges, |block, out| self.strip_exif(block, out));
        }
        strip_joined(bytes, out, &resources, |resources, out| self.strip_resources(resources, out));
    }
}

/// The segments of each picture in a file, and where the last picture ends. Zeros may stand between the pictures.
fn find_pictures(bytes: &[u8]) -> Option<(Vec<Vec<Segment>>, usize)> {
    let (first_picture, mut end) = segments(bytes, 0)?;
    let mut pictures = vec![first_picture];
    loop {
        let next_start = end + bytes[end..].iter().take_while(|byte| **byte == 0).count();
        if !bytes[next_start..].starts_with(&[0xff, markers::START_OF_PICTURE, 0xff]) {
            break;
        }
        let Some((next_picture, next_end)) = segments(bytes, next_start) else { break };
        pictures.push(next_picture);
        end = next_end;
    }
    Some((pictures, end))
}

/// Whether a segment has EXIF, or a directory in the same form that Kodak's cameras wrote.
fn is_exif(data: &[u8]) -> bool {
    let begins = [&b"Exif\0"[..], b"Meta\0", b"META\0"];
    data.len() >= EXIF_HEAD_LEN && begins.iter().any(|begin| data.starts_with(begin))
}

/// Whether an index names a picture that ends after `end`, counted from the beginning of the index. The first picture has the
/// index itself, and its offset is 0.
fn names_picture_beyond(index: &[u8], end: usize) -> bool {
    let entries = Exif::new(index).and_then(|index| {
        let list = index.value_range(&index.find_first(PICTURE_LIST)?)?;
        Some(list.step_by(4).map_while(|position| index.u32(position)).collect::<Vec<_>>())
    });
    // An entry has four numbers: the type of the picture, its length, its offset, and on which pictures it depends.
    let is_beyond = |entry: &[u32; 4]| entry[2] != 0 && entry[2] as usize + entry[1] as usize > end;
    entries.is_none_or(|entries| entries.as_chunks::<4>().0.iter().any(is_beyond))
}

/// A segment's name for people: the word that it begins with, or its number.
fn segment_name(marker: u8, data: &[u8]) -> String {
    let number = format!("APP{}", marker - markers::APP0);
    match readable(data) {
        word if word.len() >= 3 => format!("the maker's data {number} ({word})"),
        _ => format!("the maker's data {number}"),
    }
}
