//! Camera RAW: tells the formats apart, and reads orientation and date. calotype does not develop the sensor's data; it shows a
//! JPEG that the camera put into the file, which [`jpegs`] finds, or else a [`plain_preview`]. [`choice`] decides which.
//!
//! Most RAW files have the form of a TIFF: *directories* (IFDs) of entries, each known by a number, its *tag*. EXIF has the same
//! form, so [`Exif`] reads them. ORF and RW2 only begin with other bytes. Canon's CR3 and CRW, and Fujifilm's RAF have other forms.

mod choice;
mod crw;
mod jpegs;
mod plain_preview;

use containers::boxes::{boxes, find_box};
use containers::tiff::{MAKE, start_in_raw};

use crate::exif::{Exif, capture_time};
use crate::media::Media;
use crate::moment::Moment;
pub(crate) use choice::{Choice, Shown};
pub use choice::{JpegXlPreview, is_raw_shown_otherwise};
pub(crate) use jpegs::jpeg_positions;
pub(crate) use plain_preview::preview_as_tiff;

/// Most directories of a TIFF that are read.
const DIRECTORIES_MAX: usize = 64;

// Tags of TIFF entries.
/// Its value is 1 for a smaller copy of the main picture. Masks and depth maps have others.
const SUBFILE_TYPE: u16 = 0x00fe;
const WIDTH: u16 = 0x0100;
const HEIGHT: u16 = 0x0101;
const COMPRESSION: u16 = 0x0103;
const STRIP_OFFSETS: u16 = 0x0111;
const STRIP_LENGTHS: u16 = 0x0117;
/// Width and height of the sensor in an RW2.
const RW2_SIZE: (u16, u16) = (2, 3);
const PHOTOMETRIC: u16 = 0x0106;
const SUB_DIRECTORIES: u16 = 0x014a;
const TILE_OFFSETS: u16 = 0x0144;
const TILE_LENGTHS: u16 = 0x0145;
const JPEG_OFFSET: u16 = 0x0201;
const DNG_VERSION: u16 = 0xc612;
/// Values of `PHOTOMETRIC` for sensor data: a colour filter array, and linear data made of one (DNG 1.7, chapter 3).
const SENSOR_PHOTOMETRICS: [u32; 2] = [32_803, 34_892];
/// Values of `COMPRESSION` that only cameras use: those of Sony, Epson, Samsung (two), Nikon, Kodak and Pentax.
const SENSOR_COMPRESSIONS: [u32; 7] = [32_767, 32_769, 32_770, 32_772, 34_713, 65_000, 65_535];

/// Which RAW format a file in the form of a TIFF has; `None` if it is a plain TIFF.
pub(crate) fn format_of_tiff(bytes: &[u8]) -> Option<Media> {
    if bytes.starts_with(b"II*\0") && bytes.get(8..10) == Some(b"CR") {
        return Some(Media::Cr2);
    }
    let tiff = Exif::new(bytes)?;
    let first_has = |tag| tiff.find(tiff.first_ifd(), tag).is_some();
    if first_has(DNG_VERSION) {
        return Some(Media::Dng);
    }
    let directories = directories(&tiff);
    let any_has = |tag, values: &[u32]| {
        directories.iter().any(|ifd| number(&tiff, *ifd, tag).is_some_and(|value| values.contains(&value)))
    };
    let names_sensor = any_has(PHOTOMETRIC, &SENSOR_PHOTOMETRICS);
    // The first directory of a plain TIFF is a picture. Some cameras only name themselves there.
    let is_only_a_head = first_has(MAKE) && first_has(SUB_DIRECTORIES) && !first_has(WIDTH);
    if !names_sensor && !is_only_a_head && !any_has(COMPRESSION, &SENSOR_COMPRESSIONS) {
        return None;
    }
    let make = tiff.find(tiff.first_ifd(), MAKE).and_then(|entry| tiff.text(&entry)).unwrap_or_default();
    let make = make.trim_ascii_start().to_ascii_uppercase();
    let is_by = |name: &str| make.starts_with(name.as_bytes());
    // Earlier releases know a NEF or ARW only by that value, and the type decides which decoder a version names.
    Some(match () {
        () if is_by("NIKON") && names_sensor => Media::Nef,
        () if is_by("SONY") && names_sensor => Media::Arw,
        () if is_by("PENTAX") || is_by("RICOH") => Media::Pef,
        () if is_by("SAMSUNG") => Media::Srw,
        () => Media::OtherRaw,
    })
}

/// The TIFF structure of a RAW, whatever number stands behind its byte order.
pub(crate) fn tiff_of(bytes: &[u8]) -> Option<Exif<'_>> {
    let bytes = &bytes[start_in_raw(bytes)..];
    Exif::without_header(bytes, bytes.get(..2)?)
}

fn number(tiff: &Exif, ifd: usize, tag: u16) -> Option<u32> {
    tiff.number(&tiff.find(ifd, tag)?)
}

/// The positions of the directories of a TIFF, and of their subdirectories. Samsung links these to each other as well.
fn directories(tiff: &Exif) -> Vec<usize> {
    tiff.directories(&[SUB_DIRECTORIES], DIRECTORIES_MAX)
}

/// A RAW without a JPEG, as old cameras and some phones write. Albums keep it, also if it has no preview.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BareRaw {
    /// Its type.
    pub media: Media,
    /// Width and height of its largest picture, upright.
    pub size: (u32, u32),
    /// When it was taken.
    pub taken: Option<Moment>,
}

/// Reads what a RAW says of itself outside of its JPEGs. `None` if it states no size, or lacks data that it points to.
pub fn probe_bare_raw(bytes: &[u8]) -> Option<BareRaw> {
    let media = Media::sniff(bytes).ok().filter(|media| media.is_raw())?;
    let size = match media {
        // Every such file was written with a JPEG.
        Media::Cr2 | Media::Cr3 | Media::Raf => None,
        Media::Crw => crw::Crw::read(bytes).size,
        _ => {
            let tiff = tiff_of(bytes)?;
            let pair = |ifd, (first, second)| number(&tiff, ifd, first).zip(number(&tiff, ifd, second));
            let directories = directories(&tiff);
            let mut strips = directories.iter().filter_map(|ifd| pair(*ifd, (STRIP_OFFSETS, STRIP_LENGTHS)));
            // An RW2 has no true numbers there.
            if media != Media::Rw2
                && strips.any(|(start, len)| u64::from(start) + u64::from(len) > bytes.len() as u64)
            {
                return None;
            }
            let tags = if media == Media::Rw2 { RW2_SIZE } else { (WIDTH, HEIGHT) };
            directories.iter().filter_map(|ifd| pair(*ifd, tags)).max()
        }
    };
    let size = size.filter(|(width, height)| *width > 0 && *height > 0)?;
    let (orientation, taken) = orientation_and_time(media, bytes)?;
    Some(BareRaw { media, size: crate::orient::turn_size(size, orientation), taken })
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
            let taken = directory(b"CMT2").and_then(capture_time);
            let first = directory(b"CMT1")?;
            Some((first.orientation(), taken.or_else(|| capture_time(first))))
        }
        Media::Crw => Some(crw::Crw::read(bytes)).map(|crw| (crw.orientation, crw.taken)),
        _ => {
            let exif = tiff_of(bytes)?;
            Some((exif.orientation(), capture_time(exif)))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A TIFF with one directory, followed by the bytes `behind`. An entry has a tag, type, count and value.
    pub(crate) fn tiff(entries: &[(u16, u16, u32, u32)], behind: &[u8]) -> Vec<u8> {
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
        let check = |bytes: &[u8], expect: Option<Media>| assert_eq!(format_of_tiff(bytes), expect);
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
        check(&by("PENTAX\0", 32_803), Some(Media::Pef));
        check(&by("Hasselblad\0", 32_803), Some(Media::OtherRaw));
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
