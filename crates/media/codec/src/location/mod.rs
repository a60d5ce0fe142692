//! Removes the location from a file: where a photo was taken. Cameras write it into EXIF's GPS directory, into XMP and IPTC, and
//! into notes of their own.
//!
//! Only metadata changes; the coded pixels stay byte for byte. In a JPEG, a TIFF and a WebP nothing moves either: the location is
//! overwritten with zeros or blanks, so that all offsets stay right, also those of gain maps and maker notes.
//!
//! Parts that are not known to be harmless are removed as a whole. So are comments, and content credentials (C2PA), which sign the
//! bytes of the file. Only in camera RAW do unknown parts stay, because the picture may need them. [`Stripped::unread`] names them.
//!
//! [`strip_location`] chooses by the type of the file. To *strip* something is to remove the location from it, and each module adds
//! the methods for one format to [`Stripper`]:
//!
//! | modules | format |
//! |---|---|
//! | `jpeg`, `png`, `gif`, `webp`, `jpeg_xl` | these files |
//! | `boxed` | HEIC, AVIF, JPEG XL and CR3 |
//! | `film`, `film_tracks`, `film_corrections` | MP4 and MOV |
//! | `tiff` | TIFF files, most camera RAW, and the EXIF block of any file |
//! | `xmp`, `photoshop`, `maker_notes` | other metadata within files |
//! | `names` | the names and words that tell a location |

mod boxed;
mod film;
mod film_corrections;
mod film_tracks;
mod gif;
mod jpeg;
mod jpeg_segments;
mod jpeg_xl;
mod maker_notes;
mod names;
mod photoshop;
mod png;
#[cfg(test)]
mod tests;
mod tiff;
mod webp;
mod xmp;

use std::collections::BTreeSet;

use containers::tiff::start_in_raw;

use crate::decode::{Limits, sniff};
use crate::error::CodecError;
use crate::exif::Exif;
use crate::media::Media;
use crate::undecoded::UndecodedMedia;

pub(crate) use boxed::HOLDERS;
pub use film::{FilmChanges, FilmNotes};
pub use film_corrections::{CorrectedFilm, FilmCorrections};
pub(crate) use photoshop::without_data_sets;

/// How deep pictures within the metadata of pictures are searched.
const DEPTH_MAX: u32 = 3;

/// The result of [`strip_location`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stripped {
    /// The file without the location; `None` if nothing had to be removed. Data behind a JPEG is removed too, whatever it is.
    pub bytes: Option<Vec<u8>>,
    /// Parts that could not be read and were left in the file, such as `notes of the camera (Acme)`. They may still tell the
    /// location. The names come from the file: remove control characters before you show them.
    pub unread: Vec<String>,
}

/// Removes the location from a file; `None` if nothing had to be removed. [`strip_location`] also says what could not be read.
pub fn without_location(bytes: &[u8], limits: &Limits) -> Result<Option<Vec<u8>>, CodecError> {
    Ok(strip_location(bytes, limits)?.bytes)
}

/// Removes the location from a file, and says which parts could not be read.
pub fn strip_location(bytes: &[u8], limits: &Limits) -> Result<Stripped, CodecError> {
    // Films, AVIF and JPEG XL are stored without being decoded, so they have no `Media` of their own.
    let undecoded = UndecodedMedia::sniff(bytes);
    if let Some(kind) = undecoded.filter(|kind| kind.is_stream()) {
        return Ok(Stripped { bytes: None, unread: vec![format!("the metadata of a {}", kind.name())] });
    }
    // An AVIF has the same form as a HEIC. The other undecoded types are handled by the first arms below.
    let media = if undecoded.is_some() { Media::Heic } else { sniff(bytes, limits)? };
    let mut stripper = Stripper {
        text_bytes_max: usize::try_from(limits.file_bytes_max).unwrap_or(usize::MAX),
        is_raw: media.is_raw(),
        ..Stripper::default()
    };
    let mut out = bytes.to_vec();
    let is_readable = match media {
        _ if undecoded == Some(UndecodedMedia::JpegXl) => {
            out = stripper.strip_jpeg_xl(bytes);
            Some(())
        }
        _ if undecoded.is_some_and(UndecodedMedia::is_film) => {
            FilmChanges::find(std::io::Cursor::new(bytes), FilmNotes::Own).ok().map(|changes| {
                changes.apply_to(0, &mut out);
                stripper.unread.extend(changes.unread.map(str::to_owned));
            })
        }
        Media::Heic => stripper.strip_heif(bytes, &mut out),
        raw if raw.is_raw() => stripper.strip_raw(raw, bytes, &mut out),
        Media::Jpeg => stripper.strip_jpeg(bytes, &mut out),
        Media::Png => stripper.strip_png(bytes).map(|png| out = png),
        Media::Webp => stripper.strip_webp(bytes, &mut out),
        Media::Tiff => stripper.strip_tiff(bytes, &mut out),
        Media::Gif => stripper.strip_gif(bytes).map(|gif| out = gif),
        // A BMP, which has no place for a location.
        _ => Some(()),
    };
    is_readable.ok_or_else(|| CodecError::Damaged {
        media: undecoded.map_or(media.name(), UndecodedMedia::name),
        reason: "its parts are not where it says, so the location cannot be taken out".to_owned(),
    })?;
    Ok(Stripped { bytes: (out != bytes).then_some(out), unread: stripper.unread.into_iter().collect() })
}

/// Removes the location from one file. Its functions get a section of the original, and remove the location from `out`, which begins
/// as a copy of that section.
#[derive(Default)]
struct Stripper {
    /// Names of data that could not be read: see [`Stripped::unread`].
    unread: BTreeSet<String>,
    /// Whether the file is camera RAW, whose picture may need parts that are unknown here.
    is_raw: bool,
    /// How many pictures or boxes contain the section that is being stripped.
    depth: u32,
    /// Whether data behind the picture was cut off, which may be a film. Then properties that announce a film are removed, too.
    is_film_removed: bool,
    /// Longest text that is decompressed, in bytes.
    text_bytes_max: usize,
}

impl Stripper {
    /// Strips camera RAW: its own metadata, and the headers of the JPEGs in it. The sensor's data is not changed.
    fn strip_raw(&mut self, media: Media, bytes: &[u8], out: &mut [u8]) -> Option<()> {
        match media {
            // It has all metadata in its JPEG.
            Media::Raf => {}
            // It is older than cameras that know where they are.
            Media::Crw => {}
            Media::Cr3 => self.strip_boxes(bytes, 0..bytes.len(), out),
            _ if bytes.starts_with(b"FOVb") => {
                self.unread.insert("the properties of Sigma's RAW".to_owned());
            }
            _ => self.strip_directories(crate::raw::tiff_of(bytes)?, &mut out[start_in_raw(bytes)..]),
        }
        for jpeg_start in crate::raw::jpeg_positions(bytes) {
            self.strip_jpeg_headers(bytes, jpeg_start, out);
        }
        Some(())
    }

    /// Strips an EXIF block, with or without its prefix `Exif\0\0`. A block that cannot be read is removed.
    fn strip_exif(&mut self, block: &[u8], out: &mut [u8]) {
        let prefix_len = block.len() - crate::exif::strip_prefix(block).len();
        let (tiff, tiff_out) = (&block[prefix_len..], &mut out[prefix_len..]);
        if Exif::new(block).is_none() || self.strip_tiff(tiff, tiff_out).is_none() {
            out.fill(0);
        }
    }

    /// Strips a JPEG in the metadata of a picture. It is removed if it cannot be read.
    fn strip_inner_jpeg(&mut self, bytes: &[u8], out: &mut [u8]) {
        let mut stripped = bytes.to_vec();
        self.depth += 1;
        let is_readable = self.depth <= DEPTH_MAX && self.strip_jpeg(bytes, &mut stripped).is_some();
        self.depth -= 1;
        // The stripped JPEG may be shorter; zeros fill the rest.
        out.fill(0);
        if is_readable {
            out[..stripped.len()].copy_from_slice(&stripped);
        }
    }

    /// Removes data that is not parsed here. Data of a format that is known to be harmless has no `name`, and stays unless it
    /// mentions a location. In camera RAW other data stays too, and is reported under its name.
    fn strip_unknown(&mut self, data: &[u8], out: &mut [u8], name: Option<String>) {
        if name.is_some() && !self.is_raw {
            return out.fill(0);
        }

        let is_wiped = wipe_if_location(data, out);
        let has_content = data.iter().any(|byte| *byte != 0);
        self.unread.extend(name.filter(|_| !is_wiped && has_content));
    }
}

/// Overwrites data if it mentions a location. Returns whether it did.
fn wipe_if_location(data: &[u8], out: &mut [u8]) -> bool {
    let mentions_location = names::mentions_location(data);
    if mentions_location {
        out.fill(0);
    }
    mentions_location
}

/// Removes the location from a single EXIF block.
#[cfg(test)]
pub(crate) fn exif_without_location(block: &[u8]) -> Vec<u8> {
    let mut out = block.to_vec();
    Stripper::default().strip_exif(block, &mut out);
    out
}

/// Where `wanted` first occurs in `bytes`.
pub(crate) fn find(bytes: &[u8], wanted: &[u8]) -> Option<usize> {
    bytes.windows(wanted.len()).position(|window| window == wanted)
}

/// The readable beginning of a name that a file gives, 20 characters at most.
pub(crate) fn readable(name: &[u8]) -> String {
    let letters = name.iter().take_while(|byte| matches!(byte, b' '..=b'~')).take(20);
    letters.map(|byte| char::from(*byte)).collect::<String>().trim().to_owned()
}
