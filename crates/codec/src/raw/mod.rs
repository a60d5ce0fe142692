//! Camera RAW: tells the formats apart, and reads orientation and date. calotype does not develop the sensor's data; it shows a
//! JPEG that the camera put into the file, which [`jpegs`] finds.
//!
//! Most RAW files have the form of a TIFF: *directories* (IFDs) of entries, each known by a number, its *tag*. EXIF has the same
//! form, so [`Exif`] reads them. Canon's CR3 and Fujifilm's RAF have other forms.

mod jpegs;

use crate::boxes::{boxes, find_box};
use crate::error::CodecError;
use crate::exif::Exif;
use crate::media::Media;
use crate::moment::Moment;
pub(crate) use jpegs::{jpeg_positions, largest_jpeg};

/// Most directories of a TIFF that are read.
const DIRECTORIES_MAX: usize = 64;

// Tags of TIFF entries.
const PHOTOMETRIC: u16 = 0x0106;
const MAKE: u16 = 0x010f;
const SUB_DIRECTORIES: u16 = 0x014a;
const TILE_OFFSETS: u16 = 0x0144;
const DNG_VERSION: u16 = 0xc612;
/// Values of `PHOTOMETRIC` for sensor data: a colour filter array, and linear data made of one (DNG 1.7, chapter 3).
const SENSOR_PHOTOMETRICS: [u32; 2] = [32_803, 34_892];

/// Which RAW format a file in the form of a TIFF has; `None` if it is a plain TIFF.
/// Fails for RAW files of makers that are not supported.
pub(crate) fn format_of_tiff(bytes: &[u8]) -> Result<Option<Media>, CodecError> {
    if bytes.starts_with(b"II*\0") && bytes.get(8..10) == Some(b"CR") {
        return Ok(Some(Media::Cr2));
    }
    let Some(tiff) = Exif::new(bytes) else { return Ok(None) };
    let first_ifd = tiff.first_ifd();
    if tiff.find(first_ifd, DNG_VERSION).is_some() {
        return Ok(Some(Media::Dng));
    }
    let has_sensor_data = |ifd: usize| {
        let photometric = tiff.find(ifd, PHOTOMETRIC).and_then(|entry| tiff.number(&entry));
        photometric.is_some_and(|photometric| SENSOR_PHOTOMETRICS.contains(&photometric))
    };
    if !directories(&tiff).into_iter().any(has_sensor_data) {
        return Ok(None);
    }
    let make = tiff.find(first_ifd, MAKE).and_then(|entry| tiff.text(&entry)).unwrap_or_default();
    let make = make.split(|byte| *byte == 0).next().unwrap_or_default();
    let make = String::from_utf8_lossy(make).trim().to_owned();
    match make.to_ascii_uppercase() {
        upper if upper.starts_with("NIKON") => Ok(Some(Media::Nef)),
        upper if upper.starts_with("SONY") => Ok(Some(Media::Arw)),
        _ => {
            Err(CodecError::Unsupported { what: crate::error::one_line(&format!("camera RAW of {make:?}")) })
        }
    }
}

/// The positions of the directories of a TIFF, and of their subdirectories.
fn directories(tiff: &Exif) -> Vec<usize> {
    let mut directories = Vec::new();
    let mut next = Some(tiff.first_ifd());
    while let Some(ifd) =
        next.filter(|ifd| *ifd != 0 && !directories.contains(ifd) && directories.len() < DIRECTORIES_MAX)
    {
        directories.push(ifd);
        let subdirectories = tiff.find(ifd, SUB_DIRECTORIES).map(|entry| tiff.pointers(&entry));
        directories.extend(subdirectories.into_iter().flatten().take(DIRECTORIES_MAX));
        next = tiff.next_ifd(ifd);
    }
    directories
}

/// Orientation (1 to 8, as in EXIF) and date of the photo, as the RAW says outside of the JPEG. `None` if only the JPEG says so.
pub(crate) fn orientation_and_time(media: Media, bytes: &[u8]) -> Option<(u8, Option<Moment>)> {
    match media {
        Media::Raf => None,
        // Canon's boxes `CMT1` and `CMT2` have the directories of EXIF, each as a TIFF of its own. They stand in a box of the kind
        // `uuid`, behind the 16 bytes of its id.
        Media::Cr3 => {
            let uuid_boxes = boxes(find_box(bytes, b"moov")?).filter(|found| found.kind == *b"uuid");
            let mut contents = uuid_boxes.filter_map(|found| found.body.get(16..));
            let canon_boxes = contents.find(|content| find_box(content, b"CMT1").is_some())?;
            let directory = |kind| Exif::new(find_box(canon_boxes, kind)?);
            let taken = directory(b"CMT2").and_then(|exif| exif.capture_time());
            let first = directory(b"CMT1")?;
            Some((first.orientation(), taken.or_else(|| first.capture_time())))
        }
        _ => {
            let exif = Exif::new(bytes)?;
            Some((exif.orientation(), exif.capture_time()))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A TIFF with one directory, followed by the bytes `behind`. An entry has a tag, type, count and value.
    pub fn tiff(entries: &[(u16, u16, u32, u32)], behind: &[u8]) -> Vec<u8> {
        let mut out = [&b"II*\0\x08\0\0\0"[..], &(entries.len() as u16).to_le_bytes()].concat();
        for (tag, kind, count, value) in entries {
            out.extend(
                [&tag.to_le_bytes()[..], &kind.to_le_bytes(), &count.to_le_bytes(), &value.to_le_bytes()]
                    .concat(),
            );
        }
        out.extend([0; 4]);
        out.extend(behind);
        out
    }

    #[test]
    fn a_tiff_is_raw_where_it_has_what_a_sensor_saw() {
        let check = |bytes: &[u8], expect: Option<Media>| assert_eq!(format_of_tiff(bytes).unwrap(), expect);
        check(&tiff(&[(PHOTOMETRIC, 3, 1, 2)], b""), None);
        check(&tiff(&[(DNG_VERSION, 1, 4, 0x0401)], b""), Some(Media::Dng));
        check(b"II*\0\x10\0\0\0CR\x02\0", Some(Media::Cr2));
        // The name of the maker is stored behind the directory.
        let by = |make: &str, photometric| {
            tiff(&[(PHOTOMETRIC, 3, 1, photometric), (MAKE, 2, make.len() as u32, 38)], make.as_bytes())
        };
        check(&by("NIKON CORPORATION\0", 32_803), Some(Media::Nef));
        check(&by("SONY \0", 32_803), Some(Media::Arw));
        check(&by("NIKON CORPORATION\0", 2), None);
        let other = format_of_tiff(&by("PENTAX\0", 32_803)).unwrap_err();
        assert_eq!(other.to_string(), "camera RAW of \"PENTAX\" is recognised, not supported yet");
        // A directory that names itself as its subdirectory.
        let mut round = tiff(&[(SUB_DIRECTORIES, 4, 1, 8)], b"");
        let link = round.len() - 4;
        round[link] = 8;
        check(&round, None);
    }

    /// Canon's CR3 has the orientation in one box and the date in the next.
    #[test]
    fn orientation_and_date_are_read_beside_the_jpeg() {
        let part =
            |kind: &[u8; 4], body: &[u8]| [&(body.len() as u32 + 8).to_be_bytes()[..], kind, body].concat();
        let lies = tiff(&[(0x0112, 3, 1, 8)], b"");
        let date = tiff(&[(0x9003, 2, 20, 26)], b"2024:07:14 18:30:05\0");
        let notes = [&[7; 16][..], &part(b"CMT1", &lies), &part(b"CMT2", &date)].concat();
        let file = [part(b"ftyp", b"crx \0\0\0\x01"), part(b"moov", &part(b"uuid", &notes))].concat();
        let taken = Moment::read(b"2024-07-14T18:30:05");
        assert_eq!(orientation_and_time(Media::Cr3, &file), Some((8, taken.clone())));
        assert_eq!(orientation_and_time(Media::Cr3, &file[..40]), None);
        assert_eq!(orientation_and_time(Media::Arw, &date), Some((1, taken)));
        // Fujifilm leaves it to the JPEG.
        assert_eq!(orientation_and_time(Media::Raf, b"FUJIFILMCCD-RAW "), None);
    }
}
