//! Tells the type of a file from its first bytes, never from its name. There are three groups of types:
//! - [`Media`]: pictures that calotype decodes;
//! - [`UndecodedMedia`]: films and pictures that albums store without decoding them;
//! - types that are only recognised, so that the error can name them.
//!
//! HEIC, CR3 and films consist of *boxes*. The first one, `ftyp`, lists *brands*: four letters for each format as which the file
//! can be read.

use containers::boxes::read_number;

use crate::error::CodecError;
use crate::raw;
use crate::undecoded::UndecodedMedia;

/// How many bytes at the start of a file tell its type. A transport stream is known only by several of its packets.
pub const HEAD_BYTES: u64 = 1024;

/// The types of files that can be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Media {
    /// `image/jpeg`
    Jpeg,
    /// `image/png`
    Png,
    /// `image/gif`
    Gif,
    /// `image/webp`
    Webp,
    /// `image/bmp`
    Bmp,
    /// `image/tiff`
    Tiff,
    /// `image/heic`
    Heic,
    /// `image/x-adobe-dng`
    Dng,
    /// `image/x-canon-cr2`
    Cr2,
    /// `image/x-canon-cr3`
    Cr3,
    /// `image/x-nikon-nef`
    Nef,
    /// `image/x-sony-arw`
    Arw,
    /// `image/x-fuji-raf`
    Raf,
    /// `image/x-olympus-orf`
    Orf,
    /// `image/x-panasonic-rw2`
    Rw2,
    /// `image/x-pentax-pef`
    Pef,
    /// `image/x-samsung-srw`
    Srw,
    /// `image/x-canon-crw`
    Crw,
    /// `image/x-dcraw`: camera RAW of any other maker.
    OtherRaw,
}

impl Media {
    /// All types.
    pub const ALL: [Media; 19] = [
        Media::Jpeg,
        Media::Png,
        Media::Gif,
        Media::Webp,
        Media::Bmp,
        Media::Tiff,
        Media::Heic,
        Media::Dng,
        Media::Cr2,
        Media::Cr3,
        Media::Nef,
        Media::Arw,
        Media::Raf,
        Media::Orf,
        Media::Rw2,
        Media::Pef,
        Media::Srw,
        Media::Crw,
        Media::OtherRaw,
    ];

    /// Media type, usual ending of a file's name, name for people.
    const fn names(self) -> [&'static str; 3] {
        match self {
            Media::Jpeg => ["image/jpeg", "jpg", "JPEG"],
            Media::Png => ["image/png", "png", "PNG"],
            Media::Gif => ["image/gif", "gif", "GIF"],
            Media::Webp => ["image/webp", "webp", "WebP"],
            Media::Bmp => ["image/bmp", "bmp", "BMP"],
            Media::Tiff => ["image/tiff", "tif", "TIFF"],
            Media::Heic => ["image/heic", "heic", "HEIC"],
            Media::Dng => ["image/x-adobe-dng", "dng", "camera RAW (DNG)"],
            Media::Cr2 => ["image/x-canon-cr2", "cr2", "camera RAW (CR2)"],
            Media::Cr3 => ["image/x-canon-cr3", "cr3", "camera RAW (CR3)"],
            Media::Nef => ["image/x-nikon-nef", "nef", "camera RAW (NEF)"],
            Media::Arw => ["image/x-sony-arw", "arw", "camera RAW (ARW)"],
            Media::Raf => ["image/x-fuji-raf", "raf", "camera RAW (RAF)"],
            Media::Orf => ["image/x-olympus-orf", "orf", "camera RAW (ORF)"],
            Media::Rw2 => ["image/x-panasonic-rw2", "rw2", "camera RAW (RW2)"],
            Media::Pef => ["image/x-pentax-pef", "pef", "camera RAW (PEF)"],
            Media::Srw => ["image/x-samsung-srw", "srw", "camera RAW (SRW)"],
            Media::Crw => ["image/x-canon-crw", "crw", "camera RAW (CRW)"],
            Media::OtherRaw => ["image/x-dcraw", "raw", "camera RAW"],
        }
    }

    /// Whether the pixels come from a lossy format for photos. Then an album keeps the filtered picture as a JPEG.
    pub(crate) const fn is_coded_as_jpeg(self) -> bool {
        matches!(self, Media::Jpeg | Media::Heic) || self.is_raw()
    }

    /// Whether it is camera RAW: the data of the sensor, and a JPEG of the photo.
    pub const fn is_raw(self) -> bool {
        !matches!(
            self,
            Media::Jpeg | Media::Png | Media::Gif | Media::Webp | Media::Bmp | Media::Tiff | Media::Heic
        )
    }

    /// The media type: `image/jpeg`.
    pub const fn mime(self) -> &'static str {
        self.names()[0]
    }

    /// The type of file for a media type, if it can be decoded.
    pub fn from_mime(mime: &str) -> Option<Media> {
        Media::ALL.into_iter().find(|media| media.mime() == mime)
    }

    /// The usual ending of a file's name, without the point: `jpg`.
    pub const fn extension(self) -> &'static str {
        self.names()[1]
    }

    /// The name people use: `JPEG`.
    pub const fn name(self) -> &'static str {
        self.names()[2]
    }

    /// Tells the type of a file. The first [`HEAD_BYTES`] are enough, except for camera RAW in a TIFF, which only the directories tell.
    pub fn sniff(bytes: &[u8]) -> Result<Media, CodecError> {
        let starts = |magic: &[u8]| bytes.starts_with(magic);
        let riff = |kind: &[u8]| starts(b"RIFF") && bytes.get(8..12) == Some(kind);
        if let Some(kind) = UndecodedMedia::sniff(bytes) {
            return Err(CodecError::OnlyKept { what: kind.name() });
        }
        if let Some(name) = unsupported_name(bytes) {
            return Err(CodecError::Unsupported { what: name.to_owned() });
        }
        if starts(&[0xff, 0xd8, 0xff]) {
            Ok(Media::Jpeg)
        } else if starts(b"\x89PNG\r\n\x1a\n") {
            Ok(Media::Png)
        } else if starts(b"GIF87a") || starts(b"GIF89a") {
            Ok(Media::Gif)
        } else if riff(b"WEBP") {
            Ok(Media::Webp)
        } else if starts(b"BM") && bytes.len() >= 26 {
            Ok(Media::Bmp)
        } else if starts(b"II*\0") || starts(b"MM\0*") || starts(b"II+\0") || starts(b"MM\0+") {
            Ok(raw::format_of_tiff(bytes).unwrap_or(Media::Tiff))
        } else if starts(b"FUJIFILMCCD-RAW") {
            Ok(Media::Raf)
        } else if starts(b"IIRO") || starts(b"IIRS") || starts(b"MMOR") {
            Ok(Media::Orf)
        } else if starts(b"IIU\0") {
            Ok(Media::Rw2)
        } else if bytes.get(6..14) == Some(b"HEAPCCDR") {
            Ok(Media::Crw)
        } else if starts(b"\0MRM") || starts(b"FOVb") {
            // Minolta's and Sigma's.
            Ok(Media::OtherRaw)
        } else if bytes.get(4..8) == Some(b"ftyp") && bytes.len() >= 12 {
            // The two checks at the top have caught all other brands.
            Ok(if bytes[8..12] == *b"crx " { Media::Cr3 } else { Media::Heic })
        } else {
            let found = if bytes.is_empty() { "the file is empty" } else { "not a photo or video" };
            Err(CodecError::NotAnImage { found: found.to_owned() })
        }
    }
}

/// The endings of files that have the form of a TIFF.
const TIFF_ENDINGS: [&str; 19] = [
    "tif", "tiff", "dng", "nef", "nrw", "arw", "sr2", "srf", "pef", "srw", "erf", "kdc", "dcr", "3fr", "fff",
    "mef", "mos", "iiq", "gpr",
];

/// The endings that fit the name of a file, the usual one first. `head` has its first [`HEAD_BYTES`]. `None` if albums do not take such
/// files.
pub fn file_name_endings(head: &[u8]) -> Option<&'static [&'static str]> {
    match UndecodedMedia::sniff(head) {
        Some(UndecodedMedia::Avif) => return Some(&["avif"]),
        Some(UndecodedMedia::JpegXl) => return Some(&["jxl"]),
        Some(UndecodedMedia::Mp4) => return Some(&["mp4", "m4v", "3gp", "3g2"]),
        Some(UndecodedMedia::Mov) => return Some(&["mov", "qt"]),
        Some(UndecodedMedia::Avi) => return Some(&["avi"]),
        Some(UndecodedMedia::Matroska | UndecodedMedia::Webm) => return Some(&["mkv", "webm"]),
        Some(UndecodedMedia::Mts) => return Some(&["mts", "m2ts", "m2t", "ts", "tod"]),
        Some(UndecodedMedia::Mpeg) => return Some(&["mpg", "mpeg", "vob", "mod"]),
        Some(UndecodedMedia::Wmv) => return Some(&["wmv", "asf"]),
        Some(UndecodedMedia::Flv) => return Some(&["flv"]),
        Some(UndecodedMedia::Dv) => return Some(&["dv"]),
        None => {}
    }
    Some(match Media::sniff(head).ok()? {
        Media::Jpeg => &["jpg", "jpeg", "jpe", "jfif"],
        Media::Png => &["png"],
        Media::Gif => &["gif"],
        Media::Webp => &["webp"],
        Media::Bmp => &["bmp", "dib"],
        // The first bytes do not tell camera RAW from a plain TIFF.
        Media::Tiff | Media::Dng | Media::Nef | Media::Arw | Media::Pef | Media::Srw => &TIFF_ENDINGS,
        Media::OtherRaw if head.starts_with(b"FOVb") => &["x3f"],
        Media::OtherRaw if head.starts_with(b"\0MRM") => &["mrw"],
        Media::OtherRaw => &TIFF_ENDINGS,
        Media::Orf => &["orf", "ori"],
        Media::Rw2 => &["rw2", "rwl", "raw"],
        Media::Crw => &["crw"],
        Media::Heic => &["heic", "heif", "hif"],
        Media::Cr2 => &["cr2"],
        Media::Cr3 => &["cr3"],
        Media::Raf => &["raf"],
    })
}

/// The name of a file type if it is a photo or a film that albums do not take. `head` has the first [`HEAD_BYTES`] of the file.
pub fn refused_media_name(head: &[u8]) -> Option<&'static str> {
    let is_neither = |name: &&str| ["icon (ICO)", "PDF", "SVG", "QOI", "sound (MP4)"].contains(name);
    unsupported_name(head).filter(|name| !is_neither(name))
}

/// The brands of a file that consists of boxes: the formats as which it can be read, the main one first.
pub(crate) fn brands(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let len = read_number(bytes, 0, 4).unwrap_or(0) as usize;
    let all = bytes.get(8..len.clamp(8, bytes.len().max(8))).unwrap_or_default();
    // The second entry is a version, not a brand.
    all.as_chunks::<4>().0.iter().enumerate().filter(|(n, _)| *n != 1).map(|(_, brand)| &brand[..])
}

/// The name of a file type that is recognised but not supported.
fn unsupported_name(bytes: &[u8]) -> Option<&'static str> {
    let starts = |magic: &[u8]| bytes.starts_with(magic);
    if bytes.get(4..8) == Some(b"ftyp") {
        return match bytes.get(8..12)? {
            b"M4A " | b"M4B " | b"M4P " => Some("sound (MP4)"),
            b"heic" | b"heix" | b"heim" | b"heis" | b"hevc" | b"hevx" | b"mif1" | b"msf1"
                if !cfg!(feature = "heic") =>
            {
                Some("HEIC")
            }
            _ => None,
        };
    }
    let known: [(bool, &str); 6] = [
        (starts(b"\0\0\0\x0cjP  "), "JPEG 2000"),
        (starts(b"8BPS"), "Photoshop (PSD)"),
        (starts(&[0, 0, 1, 0]) && bytes.len() > 22, "icon (ICO)"),
        (starts(b"%PDF-"), "PDF"),
        (starts(b"<svg") || starts(b"<?xml"), "SVG"),
        (starts(b"qoif"), "QOI"),
    ];
    known.into_iter().find(|(is_this, _)| *is_this).map(|(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_and_foreign_content_is_named() {
        let message = |bytes: &[u8]| Media::sniff(bytes).unwrap_err().to_string();
        assert_eq!(message(b""), "the file is empty");
        assert_eq!(message(b"hi\n"), "not a photo or video");
        assert_eq!(message(b"8BPS"), "Photoshop (PSD) is recognised, not supported yet");
        assert_eq!(Media::sniff(b"\0\0\0\x18ftyp").unwrap_err().code(), "not_an_image");
    }

    #[test]
    fn brands_tell_what_a_file_of_boxes_is() {
        let of = |brands: &[&[u8; 4]]| {
            let len = (8 + 4 * brands.len() as u32).to_be_bytes();
            let brands: Vec<u8> = brands.iter().flat_map(|brand| **brand).collect();
            [&len[..], b"ftyp", &brands].concat()
        };
        let version = b"\0\0\0\0";
        let sniff =
            |brands: &[&[u8; 4]]| (Media::sniff(&of(brands)).ok(), UndecodedMedia::sniff(&of(brands)));
        let heic = cfg!(feature = "heic").then_some(Media::Heic);
        assert_eq!(sniff(&[b"heic", version, b"mif1"]), (heic, None));
        assert_eq!(sniff(&[b"mif1", version, b"heic"]), (heic, None));
        assert_eq!(sniff(&[b"mif1", version, b"avif"]), (None, Some(UndecodedMedia::Avif)));
        assert_eq!(sniff(&[b"avif", version]), (None, Some(UndecodedMedia::Avif)));
        assert_eq!(sniff(&[b"crx ", version, b"isom"]), (Some(Media::Cr3), None));
        assert_eq!(sniff(&[b"qt  ", version]), (None, Some(UndecodedMedia::Mov)));
        assert_eq!(sniff(&[b"isom", version]), (None, Some(UndecodedMedia::Mp4)));
        assert_eq!(sniff(&[b"M4A ", version]), (None, None));
    }

    #[test]
    fn names_of_files_end_in_what_they_are() {
        for (head, usual) in [
            (&b"\xff\xd8\xff"[..], "jpg"),
            (b"II*\0", "tif"),
            (b"\0\0\0\x14ftypqt  ", "mov"),
            (b"\xff\x0a", "jxl"),
            (b"II*\0\x10\0\0\0CR", "cr2"),
        ] {
            assert_eq!(file_name_endings(head).map(|all| all[0]), Some(usual));
        }
        assert_eq!(file_name_endings(b"<html>"), None);
    }

    #[test]
    fn media_types_come_back() {
        for media in Media::ALL {
            assert_eq!(Media::from_mime(media.mime()), Some(media));
        }
        for kind in UndecodedMedia::ALL {
            assert_eq!(UndecodedMedia::from_mime(kind.mime()), Some(kind));
            assert_eq!(Media::from_mime(kind.mime()), None);
        }
        assert_eq!(Media::from_mime("text/html"), None);
    }
}
