//! Removes the location from files that consist of *boxes*: HEIC, AVIF, JPEG XL, Canon's CR3, MP4 and MOV. A box has a kind of
//! four letters and a content, which may be further boxes.
//!
//! The functions read the original from `bytes`, and change `out`, which begins as a copy of it. The location is overwritten
//! with zeros or blanks, so the file keeps its length and nothing moves. What cannot be read but might tell a location is added
//! to `unread`, for the user.

use std::ops::Range;

use containers::boxes::{IsoBox, XMP_UUID, boxes, boxes_in_meta, find_box, read_number};
use containers::heif::Heif;
use containers::quicktime;

use super::{Stripper, names, readable, wipe_if_location};

/// Boxes that hold further boxes, which may tell the location.
pub(crate) const HOLDERS: [&[u8; 4]; 6] = [b"moov", b"trak", b"mdia", b"udta", b"moof", b"traf"];
/// Boxes that players need, and those with pictures and sound. They are never changed, even if some bytes look like a location.
const NEEDED_BOXES: [&[u8; 4]; 22] = [
    b"ftyp", b"mdat", b"free", b"skip", b"wide", b"mvhd", b"tkhd", b"mdhd", b"minf", b"edts", b"tref",
    b"mvex", b"sidx", b"mfra", b"iods", b"JXL ", b"jxlc", b"jxlp", b"jxll", b"jxli", b"jbrd", b"idat",
];
/// Types of tracks without a location: pictures, sound and time codes. Other tracks are reported, because they may tell one. Drones
/// write their position into the subtitles.
const PLAIN_TRACKS: [&[u8]; 5] = [b"vide", b"soun", b"auxv", b"tmcd", b"hint"];
/// Boxes of dashboard cameras, Nikon and Fujifilm that may have a position as plain numbers, according to ExifTool's tables.
const POSITION_BOXES: [&[u8; 4]; 5] = [b"gps ", b"GPS ", b"gps0", b"NCDT", b"MVTG"];
/// How deep boxes within boxes are searched.
const DEPTH_MAX: u32 = 8;

impl Stripper {
    /// Strips HEIC and AVIF, where the EXIF block and the XMP packet are items of the file.
    pub(super) fn strip_heif(&mut self, bytes: &[u8], out: &mut [u8]) -> Option<()> {
        let heif = Heif::new(bytes)?;
        let (exif, xmp) = (heif.exif(), heif.xmp());
        if heif.has_split_metadata() {
            self.unread.insert("metadata in several parts".to_owned());
        }
        for range in exif.clone() {
            self.strip_exif(&bytes[range.clone()], &mut out[range]);
        }
        for range in xmp.clone() {
            self.strip_xmp(&bytes[range.clone()], &mut out[range]);
        }
        // An item may claim to lie in the boxes that describe the file, which are then destroyed.
        let after = Heif::new(out)?;
        (find_box(out, b"ftyp") == find_box(bytes, b"ftyp") && (after.exif(), after.xmp()) == (exif, xmp))
            .then_some(())
    }

    /// Strips the boxes within `range` of a film, a JPEG XL or Canon's RAW.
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
                // The location as text (ISO 6709), and 3GPP's box for it. The box is renamed to `free`, which marks unused space.
                b"\xa9xyz" | b"@xyz" | b"loci" => {
                    out[body_range].fill(0);
                    out[kind_start..kind_start + 4].copy_from_slice(b"free");
                }
                b"meta" => self.strip_film_metadata(bytes, body_range, out),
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
                // A compressed box of JPEG XL that could not be unpacked.
                b"brob" => {
                    self.unread.insert("packed metadata".to_owned());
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
                kind if POSITION_BOXES.contains(&kind) => {
                    let name = format!("notes of the camera ({})", readable(kind));
                    self.strip_unknown(body, &mut out[body_range], Some(name));
                }
                _ => {
                    if !wipe_if_location(body, &mut out[body_range.clone()]) {
                        self.strip_pictures_within(body, &mut out[body_range]);
                    }
                }
            }
        }
        self.depth -= 1;
    }

    /// Strips QuickTime's metadata. One list has the keys; another has the values, each in a box named by the number of its
    /// key. In iTunes' form the box is named by the key itself.
    fn strip_film_metadata(&mut self, bytes: &[u8], range: Range<usize>, out: &mut [u8]) {
        let metadata = boxes_in_meta(&bytes[range.clone()]);
        let metadata_start = range.end - metadata.len();
        let are_location_keys: Vec<bool> = quicktime::keys(metadata).map(is_location_key).collect();
        let Some(value_list) = boxes(metadata).find(|found| found.kind == *b"ilst") else { return };
        for value in boxes(value_list.body) {
            // The numbers of keys count from 1.
            let key_number = read_number(&value.kind, 0, 4).unwrap_or(0) as usize;
            let has_location_key = key_number >= 1 && are_location_keys.get(key_number - 1) == Some(&true);
            let start = metadata_start + value_list.body_start + value.body_start;
            let end = start + value.body.len();

            if has_location_key || value.kind == *b"\xa9xyz" || names::mentions_location(value.body) {
                // The first 16 bytes are the head of the data and its format; the text after them is overwritten.
                out[(start + 16).min(end)..end].fill(b' ');
            } else {
                self.strip_pictures_within(value.body, &mut out[start..end]);
            }
        }
    }

    /// Strips the pictures in a box, such as a film's cover or a camera's thumbnail. Each has metadata of its own.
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

fn is_location_key(key: &[u8]) -> bool {
    let key = key.to_ascii_lowercase();
    [&b"location"[..], b"gps", b"latitude", b"longitude"].iter().any(|word| super::find(&key, word).is_some())
}

#[cfg(test)]
mod tests {
    use super::*;
    use containers::boxes::find_box_by_path;

    fn iso_box(kind: &[u8; 4], body: &[u8]) -> Vec<u8> {
        [&(body.len() as u32 + 8).to_be_bytes()[..], kind, body].concat()
    }

    fn stripped(bytes: &[u8]) -> (Vec<u8>, Vec<String>) {
        let mut stripper = Stripper::default();
        let mut out = bytes.to_vec();
        stripper.strip_boxes(bytes, 0..bytes.len(), &mut out);
        assert_eq!(out.len(), bytes.len());
        (out, stripper.unread.into_iter().collect())
    }

    fn has(bytes: &[u8], wanted: &[u8]) -> bool {
        super::super::find(bytes, wanted).is_some()
    }

    #[test]
    fn a_film_loses_its_location_and_keeps_its_date() {
        let key = |name: &[u8]| iso_box(b"mdta", name);
        let value = |number: u32, text: &[u8]| {
            iso_box(&number.to_be_bytes(), &iso_box(b"data", &[&[0; 8], text].concat()))
        };
        let keys = [
            &[0; 8][..],
            &key(b"com.apple.quicktime.creationdate"),
            &key(b"com.apple.quicktime.location.ISO6709"),
        ]
        .concat();
        let list = [value(1, b"2024-07-14T18:30:05+0200"), value(2, b"+46.9480+007.4474/")].concat();
        let meta = [iso_box(b"hdlr", &[0; 24]), iso_box(b"keys", &keys), iso_box(b"ilst", &list)].concat();
        let notes = [
            iso_box(b"\xa9xyz", b"\0\x12\x15\xc7+46.9480+007.4474/"),
            iso_box(b"loci", b"\0\0\0\0Bern"),
            iso_box(b"name", b"Hut"),
        ]
        .concat();
        let film = [
            iso_box(b"moov", &[iso_box(b"udta", &notes), iso_box(b"meta", &meta)].concat()),
            iso_box(b"mdat", b"latitude"),
        ]
        .concat();
        let (out, unread) = stripped(&film);
        for place in [&b"46.94"[..], b"Bern", b"007.44"] {
            assert!(has(&film, place) && !has(&out, place));
        }
        assert!(has(&out, b"2024-07-14T18:30:05") && has(&out, b"Hut") && has(&out, b"latitude"));
        assert_eq!(unread, [""; 0]);
    }

    /// A box may have a long length between its kind and its content. It stays when the box is renamed, so the next one is found.
    #[test]
    fn a_location_in_a_box_with_a_long_length_is_removed() {
        let text = b"\0\x12\x15\xc7+46.9480+007.4474/";
        let len = (text.len() as u64 + 16).to_be_bytes();
        let place = [&1_u32.to_be_bytes()[..], b"\xa9xyz", &len, text].concat();
        let film = iso_box(b"moov", &iso_box(b"udta", &[place, iso_box(b"name", b"Hut")].concat()));
        let (out, _) = stripped(&film);
        assert!(!has(&out, b"46.94"));
        assert_eq!(find_box_by_path(&out, &[b"moov", b"udta", b"name"]), Some(&b"Hut"[..]));
    }

    #[test]
    fn unknown_tracks_are_reported() {
        let handler = |kind: &[u8; 4]| iso_box(b"hdlr", &[&[0; 8][..], kind, &[0; 12]].concat());
        let track = |kind| iso_box(b"trak", &iso_box(b"mdia", &handler(kind)));
        let film = iso_box(b"moov", &[track(b"vide"), track(b"meta")].concat());
        assert_eq!(stripped(&film), (film, vec!["a track of data (meta)".to_owned()]));
        assert_eq!(stripped(&track(b"sbtl")).1, ["a track of data (sbtl)"]);
        assert_eq!(stripped(&iso_box(b"gps ", &[1; 16])).1, ["notes of the camera (gps)"]);
        // Boxes within boxes, far deeper than the limit.
        let deep = (0..100).fold(Vec::new(), |inner, _| iso_box(b"moov", &inner));
        assert_eq!(stripped(&deep).0, deep);
    }
}
