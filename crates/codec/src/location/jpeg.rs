//! Removes the location from JPEGs: goes through the segments of each picture in the file (ITU-T T.81, annex B).
//!
//! A *segment* has a marker, which says what it is, and at most 64 KiB of data. Longer metadata goes on in further segments.

use std::collections::BTreeMap;
use std::ops::Range;

use super::{Stripper, find, names, photoshop, readable, wipe_if_location};
use crate::exif::Exif;
use crate::version_metadata::{PHOTOSHOP_HEAD, XMP_HEAD};

/// The beginning of further segments of an XMP packet that does not fit one (XMP part 3, §1.1.3).
const XMP_EXTENSION_HEAD: &[u8] = b"http://ns.adobe.com/xmp/extension/\0";
/// Bytes before the text in such a segment: also the MD5 of the whole text as 32 hex digits (by which the first packet names it), the
/// length of the whole text, and where the text of this segment belongs in it.
const XMP_EXTENSION_HEAD_LEN: usize = XMP_EXTENSION_HEAD.len() + 32 + 4 + 4;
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

/// A segment of a picture.
struct Segment {
    /// 0 for bytes between segments that belong to none.
    marker: u8,
    /// Where its data is in the file.
    body: Range<usize>,
}

/// The segments of the picture that begins at `start`, and where the picture ends. If it is cut off in its pixels, it ends with
/// the file. `None` if its headers cannot be followed.
fn segments(bytes: &[u8], start: usize) -> Option<(Vec<Segment>, usize)> {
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
            segments.push(Segment { marker: 0, body: position..marker_start });
        }
        let marker = bytes[marker_start + 1];
        position = marker_start + 2;
        match marker {
            // The end of the picture.
            0xd9 => return Some((segments, position)),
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
        if marker == 0xda {
            has_pixels = true;
            position = scan_end(bytes, position);
        }
    }
}

/// Where the next marker begins. Fill bytes (0xff 0xff) and stuffed zeros (0xff 0x00) are no markers.
fn next_marker(bytes: &[u8], start: usize) -> Option<usize> {
    let mut pairs = bytes.get(start..)?.windows(2);
    let distance = pairs.position(|pair| pair[0] == 0xff && !matches!(pair[1], 0x00 | 0xff))?;
    Some(start + distance)
}

/// Where a scan's data ends: at the next marker that is no restart.
fn scan_end(bytes: &[u8], start: usize) -> usize {
    let mut pairs = bytes[start..].windows(2);
    let is_end = |pair: &[u8]| pair[0] == 0xff && !matches!(pair[1], 0x00 | 0xd0..=0xd7 | 0xff);
    pairs.position(is_end).map_or(bytes.len(), |distance| start + distance)
}

impl Stripper {
    /// Strips all pictures of a file: the main one, and those behind it, such as a gain map or a preview. Whatever follows the
    /// pictures is cut off, such as a film or notes of the maker.
    pub(super) fn strip_jpeg(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Option<()> {
        let (first_picture, mut end) = segments(bytes, 0)?;
        let mut pictures = vec![first_picture];
        loop {
            let next_start = end + bytes[end..].iter().take_while(|byte| **byte == 0).count();
            if !bytes[next_start..].starts_with(&[0xff, 0xd8, 0xff]) {
                break;
            }
            let Some((next_picture, next_end)) = segments(bytes, next_start) else { break };
            pictures.push(next_picture);
            end = next_end;
        }
        let has_more_data = bytes[end..].iter().any(|byte| *byte != 0);
        self.is_film_removed |= has_more_data;
        for picture in &pictures {
            self.strip_segments(bytes, out, picture);
        }
        let all_segments = || pictures.iter().flatten();
        if has_more_data {
            out.truncate(end);
            // An index that names a picture in the data that is gone goes too.
            for segment in all_segments().filter(|segment| segment.marker == 0xe2) {
                let index = bytes[segment.body.clone()].strip_prefix(PICTURE_INDEX_HEAD);
                let index_start = segment.body.start + PICTURE_INDEX_HEAD.len();
                let end_in_index = end.saturating_sub(index_start);
                if index.is_some_and(|index| names_picture_beyond(index, end_in_index)) {
                    out[segment.body.clone()].fill(0);
                }
            }
        }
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
            let headers = segments.into_iter().take_while(|segment| segment.marker != 0xda);
            self.strip_segments(bytes, out, &headers.collect::<Vec<_>>());
        }
    }

    /// Strips the segments of one picture. First it gathers the segments that belong together, since metadata may be split over
    /// several.
    fn strip_segments(&mut self, bytes: &[u8], out: &mut [u8], segments: &[Segment]) {
        let (mut exif_blocks, mut resources, mut thermal_records) = (Vec::new(), Vec::new(), Vec::new());
        // XMP packets; and further segments of long ones, by the MD5 of the whole text.
        let (mut packets, mut extensions) = (Vec::new(), BTreeMap::<&[u8], Vec<Range<usize>>>::new());
        for Segment { marker, body } in segments {
            let data = &bytes[body.clone()];
            let behind = |head_len: usize| body.start + head_len..body.end;
            match marker {
                0xe1 | 0xe3 if is_exif(data) => {
                    // An EXIF block that does not fit one segment goes on in the next, without a TIFF header there.
                    if exif_blocks.is_empty() || Exif::new(&data[6..]).is_some() {
                        exif_blocks.push(vec![behind(6)]);
                    } else if let Some(last_block) = exif_blocks.last_mut() {
                        last_block.push(behind(6));
                    }
                }
                0xe1 if data.starts_with(XMP_EXTENSION_HEAD) && data.len() >= XMP_EXTENSION_HEAD_LEN => {
                    let digest = &data[XMP_EXTENSION_HEAD.len()..][..32];
                    extensions.entry(digest).or_default().push(body.clone());
                }
                0xe1 if data.starts_with(XMP_HEAD) => packets.push(behind(XMP_HEAD.len())),
                // Some writers put another header before XMP, or none.
                0xe1 if find(data, b"<rdf:RDF").is_some() => {
                    packets.push(behind(data.iter().position(|byte| *byte == b'<').unwrap_or(0)));
                }
                0xe1 if data.starts_with(FLIR_HEAD) && data.len() >= FLIR_HEAD_LEN => {
                    thermal_records.push(behind(FLIR_HEAD_LEN));
                }
                0xe1 if data.starts_with(b"PARROT\0") => self.strip_exif(&data[7..], &mut out[behind(7)]),
                0xed if data.starts_with(PHOTOSHOP_HEAD) => resources.push(behind(PHOTOSHOP_HEAD.len())),
                0xe2 if data.starts_with(PICTURE_INDEX_HEAD) => {}
                // Other application data.
                0xe0..=0xef => {
                    let is_plain = PLAIN_HEADS.iter().any(|head| data.starts_with(head));
                    let name = (!is_plain).then(|| segment_name(*marker, data));
                    self.strip_unknown(data, &mut out[body.clone()], name);
                }
                // Bytes between segments, and comments.
                0x00 | 0xfe => {
                    let is_wiped = wipe_if_location(data, &mut out[body.clone()]);
                    if *marker == 0xfe && !is_wiped {
                        self.report_text("the comment", data);
                    }
                }
                _ => {}
            }
        }
        for ranges in exif_blocks {
            strip_joined(bytes, out, &ranges, |block, out| self.strip_exif(block, out));
        }
        strip_joined(bytes, out, &resources, |resources, out| self.strip_resources(resources, out));
        strip_joined(bytes, out, &thermal_records, |records, out| self.strip_thermal_records(records, out));
        for packet in &packets {
            self.strip_xmp(&bytes[packet.clone()], &mut out[packet.clone()]);
        }
        for (digest, segments) in extensions {
            let Some(new_digest) = self.strip_long_packet(bytes, out, segments) else { continue };
            for packet in &packets {
                let packet = &mut out[packet.clone()];
                if let Some(start) = find(packet, digest) {
                    packet[start..start + 32].copy_from_slice(&new_digest);
                }
            }
        }
    }

    /// Strips an XMP packet that is split over several segments. The first packet of the file names it by its digest. If something is
    /// removed, the digest changes, and the new one is returned. If a segment is missing, the text of all of them is removed.
    fn strip_long_packet(
        &mut self,
        bytes: &[u8],
        out: &mut [u8],
        mut segments: Vec<Range<usize>>,
    ) -> Option<[u8; 32]> {
        // Behind the digest stand the length of the whole text, and where the text of this segment belongs in it.
        let number_behind_digest = |segment: &Range<usize>, offset: usize| {
            let start = segment.start + XMP_EXTENSION_HEAD.len() + 32 + offset;
            let number = [bytes[start], bytes[start + 1], bytes[start + 2], bytes[start + 3]];
            u32::from_be_bytes(number) as usize
        };
        let whole_len = |segment: &Range<usize>| number_behind_digest(segment, 0);
        let text_position = |segment: &Range<usize>| number_behind_digest(segment, 4);
        segments.sort_by_key(text_position);
        let text_range = |segment: &Range<usize>| segment.start + XMP_EXTENSION_HEAD_LEN..segment.end;
        let texts: Vec<Range<usize>> = segments.iter().map(text_range).collect();
        let mut len = 0;
        let mut is_complete = true;
        for (segment, text) in segments.iter().zip(&texts) {
            is_complete &= text_position(segment) == len;
            len += text.len();
        }
        is_complete &= segments.first().is_some_and(|segment| whole_len(segment) == len);
        if !is_complete {
            texts.into_iter().for_each(|text| out[text].fill(b' '));
            return None;
        }
        let mut new_digest = None;
        strip_joined(bytes, out, &texts, |packet, out| {
            self.strip_xmp(packet, out);
            new_digest = (packet != out).then(|| md5_digits(out));
        });
        let new_digest = new_digest?;
        for segment in segments {
            out[segment.start + XMP_EXTENSION_HEAD.len()..][..32].copy_from_slice(&new_digest);
        }
        Some(new_digest)
    }

    /// Strips the file of records that FLIR's thermal cameras write. One type of record has the location.
    fn strip_thermal_records(&mut self, bytes: &[u8], out: &mut [u8]) {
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
        // An item of the list has 32 bytes.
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

/// Whether a segment has EXIF, or a directory in the same form that Kodak's cameras wrote.
fn is_exif(data: &[u8]) -> bool {
    let begins = [&b"Exif\0"[..], b"Meta\0", b"META\0"];
    data.len() >= 6 && begins.iter().any(|begin| data.starts_with(begin))
}

/// Joins data that is split over several ranges, strips it as a whole with `strip`, and writes it back to the same ranges.
fn strip_joined(bytes: &[u8], out: &mut [u8], ranges: &[Range<usize>], strip: impl FnOnce(&[u8], &mut [u8])) {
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

/// The MD5 of some bytes, as hex digits.
fn md5_digits(bytes: &[u8]) -> [u8; 32] {
    let digits = photoshop::md5(bytes).into_iter().flat_map(|byte| [byte >> 4, byte & 15]);
    let mut text = [0; 32];
    text.iter_mut().zip(digits).for_each(|(letter, digit)| {
        *letter = b"0123456789ABCDEF"[usize::from(digit)];
    });
    text
}

/// Whether an index names a picture that ends after `end`, counted from the beginning of the index. The first picture has the
/// index itself, and its offset is 0.
fn names_picture_beyond(index: &[u8], end: usize) -> bool {
    let entries = Exif::new(index).and_then(|index| index.numbers_of_4_bytes(PICTURE_LIST));
    // An entry has the type of the picture, its length, its offset, and on which pictures it depends.
    let is_beyond = |entry: &[u32]| entry[2] != 0 && entry[2] as usize + entry[1] as usize > end;
    entries.is_none_or(|entries| entries.chunks_exact(4).any(is_beyond))
}

/// Finds the content credentials (C2PA): signed statements about the picture, which may tell its location. They also sign the
/// bytes of the file, so readers would call them forged in a changed file.
fn credentials<'a>(bytes: &[u8], segments: impl Iterator<Item = &'a Segment>) -> Vec<Range<usize>> {
    // Signed statements are boxes, each split over several segments.
    let mut boxes = BTreeMap::<&[u8], Vec<Range<usize>>>::new();
    for segment in segments.filter(|segment| segment.marker == 0xeb) {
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
    let number = format!("APP{}", marker - 0xe0);
    match readable(data) {
        word if word.len() >= 3 => format!("the maker's data {number} ({word})"),
        _ => format!("the maker's data {number}"),
    }
}
