//! Removes the location from files that consist of *boxes*: HEIC, AVIF, JPEG XL and Canon's CR3. A box has a kind of
//! four letters and a content, which may be further boxes.
//!
//! The functions read the original from `bytes`, and change `out`, which begins as a copy of it. The location is overwritten
//! with zeros or blanks, so nothing moves.

use std::ops::Range;

use containers::boxes::{IsoBox, XMP_UUID, boxes, find_box, read_number};
use containers::heif::Heif;

use super::{Stripper, readable, wipe_if_location};

/// Boxes that hold further boxes, which may tell the location.
pub(crate) const HOLDERS: [&[u8; 4]; 6] = [b"moov", b"trak", b"mdia", b"udta", b"moof", b"traf"];
/// Boxes that players need, and those with pictures and sound. They are never changed, even if some bytes look like a location.
const NEEDED_BOXES: [&[u8; 4]; 21] = [
    b"ftyp", b"mdat", b"meta", b"wide", b"mvhd", b"tkhd", b"mdhd", b"minf", b"edts", b"tref", b"mvex",
    b"sidx", b"mfra", b"iods", b"JXL ", b"jxlc", b"jxlp", b"jxll", b"jxli", b"jbrd", b"idat",
];
/// Types of tracks without a location: pictures, sound and time codes. Other tracks are reported, because they may tell one.
const PLAIN_TRACKS: [&[u8]; 6] = [b"vide", b"pict", b"soun", b"auxv", b"tmcd", b"hint"];
/// How deep boxes within boxes are searched.
const DEPTH_MAX: u32 = 8;

impl Stripper {
    /// Strips HEIC and AVIF, where the EXIF block and the XMP packet are items of the file.
    pub(super) fn strip_heif(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Option<()> {
        let heif = Heif::new(bytes)?;
        let (exif, xmp) = (heif.exif(), heif.xmp());
        if heif.has_split_metadata() {
            self.unread.insert("metadata in several parts".to_owned());
        }

        // The video of a motion photo follows the picture, in a box of its own.
        let is_needed = |found: &IsoBox| {
            let range = found.body_start..found.body_start + found.body.len();
            matches!(&found.kind, b"ftyp" | b"meta" | b"mdat" | b"moov") || heif.has_item_in(range)
        };
        let last_needed = boxes(bytes).filter(is_needed).last()?;
        let end = last_needed.body_start + last_needed.body.len();
        self.is_film_removed |= end < bytes.len();

        for found in boxes(&bytes[..end]) {
            let body = found.body_start..found.body_start + found.body.len();
            if found.kind == *b"moov" {
                self.strip_boxes(bytes, body, out);
            } else if !is_needed(&found) {
                drop_box(out, found.kind_start, body);
            }
        }

        for range in exif.clone() {
            self.strip_exif(&bytes[range.clone()], &mut out[range]);
        }
        for range in xmp.clone() {
            self.strip_xmp(&bytes[range.clone()], &mut out[range]);
        }
        out.truncate(end);

        // An item may claim to lie in the boxes that describe the file, which are then destroyed.
        let after = Heif::new(out)?;
        (find_box(out, b"ftyp") == find_box(bytes, b"ftyp") && (after.exif(), after.xmp()) == (exif, xmp))
            .then_some(())
    }

    /// Strips the boxes within `range` of an animation, a JPEG XL or Canon's RAW.
    pub(super) fn strip_boxes(&mut self, bytes: &[u8], range: Range<usize>, out: &mut [u8]) {
        self.depth += 1;
        for IsoBox { kind, kind_start, body, body_start, .. } in boxes(&bytes[range.clone()]) {
            // From positions within `range` to positions in the file.
            let (kind_start, body_start) = (range.start + kind_start, range.start + body_start);
            let body_range = body_start..body_start + body.len();
            match &kind {
                kind if HOLDERS.contains(&kind) && self.depth <= DEPTH_MAX => {
                    self.strip_boxes(bytes, body_range, out);
                }
                // Says of which type a track is.
                b"hdlr" => {
                    let track = body.get(8..12).unwrap_or_default();
                    // Not only tracks have a type here: also metadata (`mdta`, `mdir`) and references to files (`url `, `alis`).
                    if !PLAIN_TRACKS.contains(&track)
                        && !matches!(track, b"mdta" | b"mdir" | b"url " | b"alis")
                    {
                        self.unread.insert(format!("a track of data ({})", readable(track)));
                    }
                }
                b"XMP_" | b"xml " => self.strip_xmp(body, &mut out[body_range]),
                // The 4 bytes before the TIFF structure say where that begins.
                b"Exif" if body.len() > 4 => {
                    let start = read_number(body, 0, 4)
                        .map(|skipped| 4 + skipped as usize)
                        .filter(|it| *it < body.len())
                        .unwrap_or(4);
                    self.strip_exif(&body[start..], &mut out[body_start + start..body_range.end]);
                }
                // The content of a `uuid` box begins with an id of 16 bytes.
                b"uuid" if body.starts_with(&XMP_UUID) => {
                    self.strip_xmp(&body[16..], &mut out[body_start + 16..body_range.end]);
                }
                // Canon's box for the directories of EXIF.
                b"uuid" if body.len() > 16 && find_box(&body[16..], b"CMT1").is_some() => {
                    self.strip_boxes(bytes, body_start + 16..body_range.end, out);
                }
                // Canon's GPS directory.
                b"CMT4" => out[body_range].fill(0),
                kind if NEEDED_BOXES.contains(&kind) => {}
                _ if !self.is_raw => drop_box(out, kind_start, body_range),
                _ => {
                    if !wipe_if_location(body, &mut out[body_range.clone()]) {
                        self.strip_pictures_within(body, &mut out[body_range]);
                    }
                }
            }
        }
        self.depth -= 1;
    }

    /// Strips the pictures in a box, such as a camera's thumbnail. Each has metadata of its own.
    fn strip_pictures_within(&mut self, body: &[u8], out: &mut [u8]) {
        for jpeg_start in crate::raw::jpeg_positions(body) {
            self.strip_jpeg_headers(body, jpeg_start, out);
        }

        // Stripping a PNG changes its length, for which a box has no room.
        if super::find(body, b"\x89PNG\r\n").is_some() {
            self.unread.insert("an embedded PNG".to_owned());
        }
    }
}

/// Overwrites a box, and renames it to `free`, which marks unused space.
pub(super) fn drop_box(out: &mut [u8], kind_start: usize, body: Range<usize>) {
    out[kind_start..kind_start + 4].copy_from_slice(b"free");
    out[body].fill(0);
}
