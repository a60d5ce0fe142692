//! Films, AVIF and JPEG XL: albums store and share these files, but calotype does not decode them.
//!
//! Only what an album shows about them is read: width and height, date, and whether the file is complete.
//! [`UndecodedMedia::sniff`] tells the type, and [`probe_undecoded`] reads the rest. MP4, MOV, AVIF and most JPEG XL consist of
//! *boxes*, each with its length and a kind of four letters. The other films are *streams*: their first bytes say all that is read.

mod film;
mod jpeg_xl;
mod outline;
mod stream;
mod stream_dates;

use containers::boxes::boxes;
use containers::heif::Heif;

use crate::decode::Dates;
use crate::error::CodecError;
use crate::exif::Exif;
use crate::moment::Moment;
use film::probe_film;
use jpeg_xl::probe_jpeg_xl;
pub use outline::FilmOutline;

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
    /// `video/x-msvideo`
    Avi,
    /// `video/x-matroska`
    Matroska,
    /// `video/webm`
    Webm,
    /// `video/mp2t`
    Mts,
    /// `video/mpeg`
    Mpeg,
    /// `video/x-ms-wmv`
    Wmv,
    /// `video/x-flv`
    Flv,
    /// `video/dv`
    Dv,
}

/// What is known about such a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UndecodedFile {
    /// The type of the file.
    pub kind: UndecodedMedia,
    /// Width in pixels, as the picture is shown. Width and height are 0 if only a decoder of the film can tell them.
    pub width: u32,
    /// Height in pixels, as the picture is shown.
    pub height: u32,
    /// When it was taken.
    pub taken: Option<Moment>,
    /// What is missing in the file, if something is.
    pub damaged: Option<String>,
}

/// An [`UndecodedFile`], with what only the importer can make use of.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UndecodedHeader {
    /// What the file says.
    pub file: UndecodedFile,
    /// Whether its date is in UTC, because it does not say what the camera's clock showed.
    pub is_utc: bool,
    /// How long a stream says that it is, in bytes. A shorter file was cut off.
    pub stated_bytes: Option<u64>,
}

impl From<UndecodedFile> for UndecodedHeader {
    fn from(file: UndecodedFile) -> UndecodedHeader {
        UndecodedHeader { file, is_utc: false, stated_bytes: None }
    }
}

impl UndecodedMedia {
    /// All types.
    pub const ALL: [UndecodedMedia; 12] = [
        UndecodedMedia::Avif,
        UndecodedMedia::JpegXl,
        UndecodedMedia::Mp4,
        UndecodedMedia::Mov,
        UndecodedMedia::Avi,
        UndecodedMedia::Matroska,
        UndecodedMedia::Webm,
        UndecodedMedia::Mts,
        UndecodedMedia::Mpeg,
        UndecodedMedia::Wmv,
        UndecodedMedia::Flv,
        UndecodedMedia::Dv,
    ];

    /// Media type, usual ending of a file's name, name for people.
    const fn names(self) -> [&'static str; 3] {
        match self {
            UndecodedMedia::Avif => ["image/avif", "avif", "AVIF"],
            UndecodedMedia::JpegXl => ["image/jxl", "jxl", "JPEG XL"],
            UndecodedMedia::Mp4 => ["video/mp4", "mp4", "video (MP4)"],
            UndecodedMedia::Mov => ["video/quicktime", "mov", "video (MOV)"],
            UndecodedMedia::Avi => ["video/x-msvideo", "avi", "video (AVI)"],
            UndecodedMedia::Matroska => ["video/x-matroska", "mkv", "video (MKV)"],
            UndecodedMedia::Webm => ["video/webm", "webm", "video (WebM)"],
            UndecodedMedia::Mts => ["video/mp2t", "mts", "video (MTS)"],
            UndecodedMedia::Mpeg => ["video/mpeg", "mpg", "video (MPEG)"],
            UndecodedMedia::Wmv => ["video/x-ms-wmv", "wmv", "video (WMV)"],
            UndecodedMedia::Flv => ["video/x-flv", "flv", "video (FLV)"],
            UndecodedMedia::Dv => ["video/dv", "dv", "video (DV)"],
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
        !matches!(self, UndecodedMedia::Avif | UndecodedMedia::JpegXl)
    }

    /// Whether it is a type of video that does not consist of boxes.
    pub const fn is_stream(self) -> bool {
        self.is_film() && !matches!(self, UndecodedMedia::Mp4 | UndecodedMedia::Mov)
    }

    /// The type of file for a media type, if it is one of these.
    pub fn from_mime(mime: &str) -> Option<UndecodedMedia> {
        UndecodedMedia::ALL.into_iter().find(|kind| kind.mime() == mime)
    }

    /// Tells the type from the first bytes of a file; `None` for all other files.
    pub fn sniff(bytes: &[u8]) -> Option<UndecodedMedia> {
        if let Some(kind) = stream::sniff(bytes) {
            return Some(kind);
        }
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
            // A text may have these letters too, but no 0 as the first byte of a length.
            (b"pnot" | b"skip" | b"free", _) if bytes[0] == 0 => Some(UndecodedMedia::Mov),
            _ => None,
        }
    }
}

/// Reads size and date of a file that is stored without being decoded; `None` if the file has another type.
/// Fails if it has no picture or film.
pub fn probe_undecoded(bytes: &[u8]) -> Option<Result<UndecodedFile, CodecError>> {
    Some(read_undecoded_header(bytes)?.map(|header| header.file))
}

/// The same, with all that the header says.
pub fn read_undecoded_header(bytes: &[u8]) -> Option<Result<UndecodedHeader, CodecError>> {
    let kind = UndecodedMedia::sniff(bytes)?;
    let header = match kind {
        UndecodedMedia::Avif => probe_avif(bytes).map(UndecodedHeader::from),
        UndecodedMedia::JpegXl => probe_jpeg_xl(bytes).map(UndecodedHeader::from),
        UndecodedMedia::Mp4 | UndecodedMedia::Mov => probe_film(kind, bytes),
        _ => stream::probe_stream(kind, bytes),
    };
    let header = header.and_then(|header| match (header.file.width, header.file.height) {
        (0, _) | (_, 0) if !kind.is_stream() => Err("its picture has no size"),
        _ => Ok(header),
    });
    Some(header.map_err(|reason| CodecError::damaged(kind.name(), reason)))
}

/// The message for a file whose last box is longer than the file.
fn cut_off_message(bytes: &[u8]) -> Option<String> {
    let is_whole = boxes(bytes).all(|found| found.is_whole);
    (!is_whole).then(|| "its end is missing: it was cut off".to_owned())
}

fn probe_avif(bytes: &[u8]) -> Result<UndecodedFile, &'static str> {
    let heif = Heif::new(bytes).ok_or("it names no picture")?;
    let (width, height) = heif.size().ok_or("its picture has no size")?;
    let exif = heif.exif().into_iter().find_map(|range| Exif::new(&bytes[range]));
    let xmp = heif.xmp().into_iter().next().map(|range| &bytes[range]);
    let missing_data = (!heif.is_whole()).then(|| "some of its data is missing".to_owned());
    Ok(UndecodedFile {
        kind: UndecodedMedia::Avif,
        width,
        height,
        taken: Dates { exif, xmp, iptc: None }.best(),
        damaged: cut_off_message(bytes).or(missing_data),
    })
}
