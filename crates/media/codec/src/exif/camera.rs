//! Reads with what a photo was taken: camera, lens and exposure (EXIF 2.32, CIPA DC-008, §4.6.4 and §4.6.5).
//!
//! Every kind of file keeps these in a TIFF structure, but each in another place, and CR3 in two. So the bytes are searched for
//! the headers of such structures.

use super::Exif;

/// Most TIFF headers that are tried. Compressed data has one by chance in every two gigabytes.
const HEADERS_MAX: usize = 8;
/// The headers of TIFF, and those of the RAW files of Olympus and Panasonic.
const HEADERS: [&[u8]; 6] = [b"II*\0", b"MM\0*", b"IIRO", b"IIRS", b"MMOR", b"IIU\0"];
const RATIONAL: u16 = 5;

/// What a file says about the camera. The texts are as the file has them, and must be cleaned before they are shown.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Camera {
    /// Its maker.
    pub make: Option<String>,
    /// Its model, which often repeats the maker.
    pub model: Option<String>,
    /// The lens.
    pub lens: Option<String>,
    /// The time of exposure, in seconds.
    pub seconds: Option<f64>,
    /// The f-number.
    pub aperture: Option<f64>,
    /// The ISO speed.
    pub iso: Option<u32>,
    /// The focal length, in millimetres.
    pub focal_length: Option<f64>,
}

impl Camera {
    /// Reads a file, or the parts of it that have its metadata.
    pub fn read(bytes: &[u8]) -> Camera {
        let starts = bytes.windows(4).enumerate().filter(|(_, header)| HEADERS.contains(header));
        let blocks = starts.filter_map(|(start, header)| Exif::without_header(&bytes[start..], &header[..2]));
        let blocks: Vec<Exif<'_>> = blocks.take(HEADERS_MAX).collect();
        let entries = |tag: u16| {
            blocks.iter().filter_map(move |exif| {
                let mut ifds = exif.exif_ifd().into_iter().chain([exif.first_ifd()]);
                Some((exif, ifds.find_map(|ifd| exif.find(ifd, tag))?))
            })
        };
        let text = |tag| {
            entries(tag).find_map(|(exif, entry)| {
                let text = exif.text(&entry)?.split(|byte| *byte == 0).next()?;
                Some(String::from_utf8_lossy(text).trim().to_owned()).filter(|text| !text.is_empty())
            })
        };
        let fraction = |tag| {
            entries(tag).filter(|(_, entry)| entry.kind == RATIONAL).find_map(|(exif, entry)| {
                let start = exif.value_range(&entry)?.start;
                let (above, below) = (exif.u32(start)?, exif.u32(start + 4)?);
                (above > 0 && below > 0).then(|| f64::from(above) / f64::from(below))
            })
        };
        Camera {
            make: text(0x010f),
            model: text(0x0110),
            lens: text(0xa434),
            seconds: fraction(0x829a),
            aperture: fraction(0x829d),
            iso: entries(0x8827).find_map(|(exif, entry)| exif.number(&entry)).filter(|iso| *iso > 0),
            focal_length: fraction(0x920a),
        }
    }
}
