//! Removes the location from a JPEG file. The functions read the original from `bytes`, and overwrite the location in `out`,
//! which begins as a copy of it.
//!
//! A JPEG consists of *segments*, each with a marker that says what it is and at most 64 KiB of data. Metadata stands in those
//! with the markers APP0 to APP15; their first bytes (*head*) tell its format. [`Stripper::strip_jpeg`]
//! 1. finds the pictures of the file: the main one, and those behind it, such as a gain map for HDR or a preview;
//! 2. removes the location from the segments of each;
//! 3. cuts off whatever follows the pictures, such as a film or notes of the maker;
//! 4. removes the content credentials, if they no longer fit the file or mention a location.

use std::collections::BTreeMap;
use std::ops::Range;

use containers::jpeg::{STRAY_BYTES, XMP_EXTENSION_HEAD, XMP_EXTENSION_HEAD_LEN};

use super::jpeg_segments::{Segment, segments, strip_joined};
use super::{Stripper, find, names, readable, wipe_if_location};
use crate::exif::Exif;
use crate::jpeg_markers as markers;
use crate::jpeg_metadata::{PHOTOSHOP_HEAD, XMP_HEAD};

/// Bytes before the EXIF block in its segment: `Exif\0\0`, or a like head.
const EXIF_HEAD_LEN: usize = 6;
/// The beginning of the segment with the index of further pictures in the file (CIPA DC-007).
const PICTURE_INDEX_HEAD: &[u8] = b"MPF\0";
/// The tag of the entry that lists them. The index has the form of a TIFF.
const PICTURE_LIST: u16 = 0xb002;
/// The beginning of segments of FLIR's thermal cameras. A file of records is split over them.
const FLIR_HEAD: &[u8] = b"FLIR\0";
/// Bytes before the records in such a segment.
const FLIR_HEAD_LEN: usize = 8;
/// Beginnings of segments without a location, according to ExifTool's tables.
const PLAIN_HEADS: [&[u8]; 24] = [
    b"JFIF\0", b"JFXX\0", b"AVI1", b"Ocad", b"QVCI\0", b"ICC_PROFILE\0", b"FPXR\0", b"urn:", b"Stim\0",
    b"_JPSJPS_", b"SCALADO\0", b"Qualcomm", b"\x1aQualcomm", b"EPPIM\0", b"NTIF\0", b"TDHD\x01", b"SPIFF\0",
    b"SEAL\0", b"AROT\0", b"HDR_RI ", b"JP", b"Ducky", b"Adobe", b"\xff\xd8\xff\xdb",
];

/// The metadata of one picture that is stripped only when all its segments are known, because it may be split over several. The
/// ranges are positions in the file.
#[derive(Default)]
struct Gathered<'a> {
    /// For each EXIF block its pieces.
    exif_blocks: Vec<Vec<Range<usize>>>,
    /// The pieces of Photoshop's metadata, which includes IPTC.
    resources: Vec<Range<usize>>,
    /// The pieces of the data of a thermal camera.
    thermal_records: Vec<Range<usize>>,
    xmp_packets: Vec<Range<usize>>,
    /// Segments with XMP that did not fit the packet. The packet names them by the digest of their text, which is the key here.
    xmp_extensions: BTreeMap<&'a [u8], Vec<Range<usize>>>,
}

impl Stripper {
    /// Strips a whole file. `None` if the headers of its main picture cannot be followed.
    pub(super) fn strip_jpeg(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Option<()> {
        let (pictures, end) = find_pictures(bytes)?;
        let has_more_data = bytes[end..].iter().any(|byte| *byte != 0);
        self.is_film_removed |= has_more_data;
        for picture in &pictures {
            self.strip_segments(bytes, out, picture);
        }
        let all_segments = || pictures.iter().flatten();
        if has_more_data {
            out.truncate(end);
            // The index of pictures is removed too if it names one that was cut off.
            for segment in all_segments().filter(|segment| segment.marker == markers::APP2) {
                let index = bytes[segment.body.clone()].strip_prefix(PICTURE_INDEX_HEAD);
                let index_start = segment.body.start + PICTURE_INDEX_HEAD.len();
                let end_in_index = end.saturating_sub(index_start);
                if index.is_some_and(|index| names_picture_beyond(index, end_in_index)) {
                    out[segment.body.clone()].fill(0);
                }
            }
        }
        // Signed statements about the picture, which are no longer valid in a changed file.
        let credentials = credentials(bytes, all_segments());
        let is_changed = out.len() != bytes.len() || out != bytes;
        let text: Vec<u8> = credentials.iter().flat_map(|range| &bytes[range.clone()]).copied().collect();
        if is_changed || names::mentions_location(&text) {
            credentials.into_iter().for_each(|range| out[range].fill(0));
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

    /// Strips the segments of one picture. Those that stand alone are stripped at once; the others are gathered first.
    fn strip_segments(&mut self, bytes: &[u8], out: &mut [u8], segments: &[Segment]) {
        let mut gathered = Gathered::default();
        for Segment { marker, body } in segments {
            let data = &bytes[body.clone()];
            let behind = |head_len: usize| body.start + head_len..body.end;
            match *marker {
                markers::APP1 | markers::APP3 if is_exif(data) => {
                    // An EXIF block that does not fit one segment goes on in the next, without a TIFF header there.
                    if gathered.exif_blocks.is_empty() || Exif::new(&data[EXIF_HEAD_LEN..]).is_some() {
                        gathered.exif_blocks.push(vec![behind(EXIF_HEAD_LEN)]);
                    } else if let Some(last_block) = gathered.exif_blocks.last_mut() {
                        last_block.push(behind(EXIF_HEAD_LEN));
                    }
                }
                markers::APP1
                    if data.starts_with(XMP_EXTENSION_HEAD) && data.len() >= XMP_EXTENSION_HEAD_LEN =>
                {
                    let digest = &data[XMP_EXTENSION_HEAD.len()..][..32];
                    gathered.xmp_extensions.entry(digest).or_default().push(body.clone());
                }
                markers::APP1 if data.starts_with(XMP_HEAD) => {
                    gathered.xmp_packets.push(behind(XMP_HEAD.len()))
                }
                // Some writers put another header before XMP, or none.
                markers::APP1 if find(data, b"<rdf:RDF").is_some() => {
                    let xml_start = data.iter().position(|byte| *byte == b'<').unwrap_or(0);
                    gathered.xmp_packets.push(behind(xml_start));
                }
                markers::APP1 if data.starts_with(FLIR_HEAD) && data.len() >= FLIR_HEAD_LEN => {
                    gathered.thermal_records.push(behind(FLIR_HEAD_LEN));
                }
                // Parrot's drones write a second structure like EXIF.
                markers::APP1 if data.starts_with(b"PARROT\0") => {
                    self.strip_exif(&data[7..], &mut out[behind(7)])
                }
                markers::APP13 if data.starts_with(PHOTOSHOP_HEAD) => {
                    gathered.resources.push(behind(PHOTOSHOP_HEAD.len()))
                }
                markers::APP2 if data.starts_with(PICTURE_INDEX_HEAD) => {}
                markers::APP0..=markers::APP15 => {
                    let is_plain = PLAIN_HEADS.iter().any(|head| data.starts_with(head));
                    let name = (!is_plain).then(|| segment_name(*marker, data));
                    self.strip_unknown(data, &mut out[body.clone()], name);
                }
                markers::COMMENT => out[body.clone()].fill(0),
                STRAY_BYTES => _ = wipe_if_location(data, &mut out[body.clone()]),
                _ => {}
            }
        }
        self.strip_gathered(bytes, out, gathered);
    }

    fn strip_gathered(&mut self, bytes: &[u8], out: &mut [u8], gathered: Gathered<'_>) {
        let Gathered { exif_blocks, resources, thermal_records, xmp_packets, xmp_extensions } = gathered;
        for ranges in exif_blocks {
            strip_joined(bytes, out, &ranges, |block, out| self.strip_exif(block, out));
        }
        strip_joined(bytes, out, &resources, |resources, out| self.strip_resources(resources, out));
        strip_joined(bytes, out, &thermal_records, |records, out| self.strip_thermal_records(records, out));
        for packet in &xmp_packets {
            self.strip_xmp(&bytes[packet.clone()], &mut out[packet.clone()]);
        }
        for (digest, segments) in xmp_extensions {
            let Some(new_digest) = self.strip_long_packet(bytes, out, segments) else { continue };
            // The text has changed, so the packets must name it by its new digest.
            for packet in &xmp_packets {
                let packet = &mut out[packet.clone()];
                if let Some(start) = find(packet, digest) {
                    packet[start..start + 32].copy_from_slice(&new_digest);
                }
            }
        }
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
    let is_beyond = |entry: &[u32]| entry[2] != 0 && entry[2] as usize + entry[1] as usize > end;
    entries.is_none_or(|entries| entries.chunks_exact(4).any(is_beyond))
}

/// Finds the content credentials (C2PA): signed statements about the picture, which may tell its location. They also sign the
/// bytes of the file, so readers would call them forged in a changed file.
fn credentials<'a>(bytes: &[u8], segments: impl Iterator<Item = &'a Segment>) -> Vec<Range<usize>> {
    // Signed statements are boxes, each split over several segments.
    let mut boxes = BTreeMap::<&[u8], Vec<Range<usize>>>::new();
    for segment in segments.filter(|segment| segment.marker == markers::APP11) {
        // "JP", then the number that the segments of one box have in common.
        if let Some(number) = bytes[segment.body.clone()].strip_prefix(b"JP").and_then(|data| data.get(..2)) {
            boxes.entry(number).or_default().push(segment.body.clone());
        }
    }
    let is_credential = |segments: &Vec<Range<usize>>| {
        segments.first().is_some_and(|first| find(&bytes[first.clone()], b"c2pa").is_some())
    };
    boxes.into_values().filter(is_credential).flatten().collect()
}

/// A segment's name for people: the word that it begins with, or its number.
fn segment_name(marker: u8, data: &[u8]) -> String {
    let number = format!("APP{}", marker - markers::APP0);
    match readable(data) {
        word if word.len() >= 3 => format!("the maker's data {number} ({word})"),
        _ => format!("the maker's data {number}"),
    }
}
