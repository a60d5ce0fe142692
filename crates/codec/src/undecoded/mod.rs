//! Films, AVIF and JPEG XL: albums store and share these files, but calotype does not decode them.
//!
//! Only what an album shows about them is read: width and height, date, and whether the file is complete.
//! [`UndecodedMedia::sniff`] tells the type, and [`probe_undecoded`] reads the rest. All these formats consist of *boxes*, each with
//! its length and a kind of four letters; only a JPEG XL may do without.

mod film;
mod jpeg_xl;
mod outline;

use crate::boxes::boxes;
use crate::error::CodecError;
use crate::exif::Exif;
use crate::heif::Heif;
use crate::moment::Moment;
use crate::xmp;
use film::probe_film;
use jpeg_xl::probe_jpeg_xl;
pub use outline::{FilmChanges, FilmOutline};

/// The types of files that are stored without being decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum UndecodedMedia {
    /// `image/avif`
    Avif,
    /// `image/jxl`
    JpegXl,
    /// `video/mp4`
    Mp4,
    /// `video/quicktime`
    Mov,
}

/// What is known about such a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UndecodedFile {
    /// The type of the file.
    pub kind: UndecodedMedia,
    /// Width in pixels, as the picture is shown.
    pub width: u32,
    /// Height in pixels, as the picture is shown.
    pub height: u32,
    /// When it was taken.
    pub taken: Option<Moment>,
    /// What is missing in the file, if something is.
    pub damaged: Option<String>,
}

impl UndecodedMedia {
    /// All types.
    pub const ALL: [UndecodedMedia; 4] =
        [UndecodedMedia::Avif, UndecodedMedia::JpegXl, UndecodedMedia::Mp4, UndecodedMedia::Mov];

    /// Media type, usual ending of a file's name, name for people.
    const fn names(self) -> [&'static str; 3] {
        match self {
            UndecodedMedia::Avif => ["image/avif", "avif", "AVIF"],
            UndecodedMedia::JpegXl => ["image/jxl", "jxl", "JPEG XL"],
            UndecodedMedia::Mp4 => ["video/mp4", "mp4", "video (MP4)"],
            UndecodedMedia::Mov => ["video/quicktime", "mov", "video (MOV)"],
        }
    }

    /// The media type: `video/mp4`.
    pub const fn mime(self) -> &'static str {
        self.names()[0]
    }

    /// The usual ending of a file's name, without the point: `mp4`.
    pub const fn extension(self) -> &'static str {
        self.names()[1]
    }

    /// The name people use: `video (MP4)`.
    pub const fn name(self) -> &'static str {
        self.names()[2]
    }

    /// Whether it is a type of video.
    pub const fn is_film(self) -> bool {
        matches!(self, UndecodedMedia::Mp4 | UndecodedMedia::Mov)
    }

    /// The type of file for a media type, if it is one of these.
    pub fn from_mime(mime: &str) -> Option<UndecodedMedia> {
        UndecodedMedia::ALL.into_iter().find(|kind| kind.mime() == mime)
    }

    /// Tells the type from the first bytes of a file; `None` for all other files.
    pub fn sniff(bytes: &[u8]) -> Option<UndecodedMedia> {
        if bytes.starts_with(&[0xff, 0x0a]) || bytes.starts_with(b"\0\0\0\x0cJXL ") {
            return Some(UndecodedMedia::JpegXl);
        }
        // The first box is mostly `ftyp`, which begins with a *brand*: four letters for the format.
        match (bytes.get(4..8)?, bytes.get(8..12)) {
            (b"ftyp", Some(b"avif" | b"avis")) => Some(UndecodedMedia::Avif),
            (b"ftyp", Some(b"qt  ")) => Some(UndecodedMedia::Mov),
            // Brands of still pictures, and of RAW.
            (
                b"ftyp",
                Some(b"heic" | b"heix" | b"heim" | b"heis" | b"hevc" | b"hevx" | b"mif1" | b"msf1" | b"crx "),
            ) => {
                let has_av1 = crate::media::brands(bytes).any(|brand| brand == b"avif");
                has_av1.then_some(UndecodedMedia::Avif)
            }
            // Brands of sound alone; or the file ends before its brand.
            (b"ftyp", Some(b"M4A " | b"M4B " | b"M4P ") | None) => None,
            (b"ftyp", _) => Some(UndecodedMedia::Mp4),
            // Before it became a standard, QuickTime's format named no brand.
            (b"moov" | b"mdat" | b"wide", _) => Some(UndecodedMedia::Mov),
            _ => None,
        }
    }
}

/// Reads size and date of a file that is stored without being decoded; `None` if the file has another type.
/// Fails if it has no picture or film.
pub fn probe_undecoded(bytes: &[u8]) -> Option<Result<UndecodedFile, CodecError>> {
    let kind = UndecodedMedia::sniff(bytes)?;
    let file = match kind {
        UndecodedMedia::Avif => probe_avif(bytes),
        UndecodedMedia::JpegXl => probe_jpeg_xl(bytes),
        UndecodedMedia::Mp4 | UndecodedMedia::Mov => probe_film(kind, bytes),
    };
    let file = file.and_then(|file| match (file.width, file.height) {
        (0, _) | (_, 0) => Err("its picture has no size"),
        _ => Ok(file),
    });
    Some(file.map_err(|reason| CodecError::damaged(kind.name(), reason)))
}

/// The message for a file whose last box is longer than the file.
fn cut_off_message(bytes: &[u8]) -> Option<String> {
    let is_whole = boxes(bytes).all(|found| found.is_whole);
    (!is_whole).then(|| "its end is missing: it was cut off".to_owned())
}

fn probe_avif(bytes: &[u8]) -> Result<UndecodedFile, &'static str> {
    let heif = Heif::new(bytes).ok_or("it names no picture")?;
    let (width, height) = heif.size().ok_or("its picture has no size")?;
    let exif_time = heif.exif().into_iter().find_map(|range| Exif::new(&bytes[range])?.capture_time());
    let xmp_time = || heif.xmp().into_iter().find_map(|range| xmp::capture_time(&bytes[range]));
    let missing_data = (!heif.is_whole()).then(|| "some of its data is missing".to_owned());
    Ok(UndecodedFile {
        kind: UndecodedMedia::Avif,
        width,
        height,
        taken: exif_time.or_else(xmp_time),
        damaged: cut_off_message(bytes).or(missing_data),
    })
}
