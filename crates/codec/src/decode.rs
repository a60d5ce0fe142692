//! Decodes pictures: checks the size in the header against the limits, then reads the pixels and turns them upright.
//!
//! Each type of file has a decoder of its own; [`Opened`] is a file whose header one of them has read.

use std::io::{self, Cursor};
use std::panic::{AssertUnwindSafe, catch_unwind};

use filters::{Channels, PIXEL_ENGINE, Raster, Samples};
use image::codecs::{bmp, gif, png, tiff, webp};
use image::error::LimitErrorKind;
use image::{ColorType, ImageDecoder, ImageError};

use crate::baseline_decoder::RowDecoder;
use crate::exif::{Exif, strip_prefix};
use crate::media::Media;
use crate::moment::Moment;
use crate::png_rows::PngRows;
use crate::scanned_tiff::ScannedTiff;
use crate::tiff as tiff_directory;
use crate::{CodecError, frames, jpeg, orient, png_late_metadata, raw, version_metadata, xmp};

/// The largest file and picture that are read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Most pixels.
    pub pixels_max: u64,
    /// Most bytes of decoded samples.
    pub decoded_bytes_max: u64,
    /// Most bytes of the file itself.
    pub file_bytes_max: u64,
}

/// 100 megapixels, 512 MiB decoded, files of 256 MiB.
impl Default for Limits {
    fn default() -> Limits {
        Limits { pixels_max: 100_000_000, decoded_bytes_max: 512 << 20, file_bytes_max: 256 << 20 }
    }
}

/// What the header of a file says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Probe {
    /// The type of the file.
    pub media: Media,
    /// Width of the upright picture, in pixels.
    pub width: u32,
    /// Height of the upright picture, in pixels.
    pub height: u32,
    /// Memory that the decoded samples take, in bytes.
    pub decoded_bytes: u64,
    /// EXIF's orientation of the stored pixels, 1 to 8; 1 if there is none.
    pub orientation: u8,
    /// Whether there are further frames or pages. Only the first one is shown.
    pub frames_ignored: bool,
    /// When it was taken, by EXIF or else XMP: `YYYY-MM-DDTHH:MM:SS` in the camera's own time.
    pub taken: Option<String>,
    /// Microseconds after that second; 0 where they are not known.
    pub taken_micros: u32,
    /// The decoder that makes the pixels, one of [`DECODERS`].
    pub decoder: &'static str,
    /// Whether the picture has more pixels than [`Limits`] allow, so that it can only be decoded at a smaller size
    /// ([`decode_for_preview`]).
    pub only_small: bool,
}

/// The metadata that versions keep.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The EXIF block: a TIFF structure, without the prefix `Exif\0\0`.
    pub exif: Option<Vec<u8>>,
    /// The colour profile. `None` also if the pixels were converted, so that it no longer applies.
    pub icc: Option<Vec<u8>>,
    /// The XMP packet, if it fits one segment of a JPEG.
    pub xmp: Option<Vec<u8>>,
    /// The data sets of IPTC, if they fit one segment of a JPEG.
    pub iptc: Option<Vec<u8>>,
}

/// A decoded picture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decoded {
    /// The pixels, upright.
    pub raster: Raster,
    /// What the header said.
    pub probe: Probe,
    /// Why some of the pixels may be wrong, if so.
    pub damaged: Option<String>,
    /// What people should know, in whole sentences without a full stop.
    pub notes: Vec<String>,
    /// The metadata that versions keep.
    pub metadata: Metadata,
}

impl Probe {
    /// The pixel engine for versions of this file: the decoder and the filters that their pixels depend on.
    pub fn pixel_engine(&self) -> String {
        engine_with(self.decoder)
    }
}

/// Reads the header: the type and the size. No memory is allocated for the size that it claims.
pub fn probe(bytes: &[u8], limits: &Limits) -> Result<Probe, CodecError> {
    probe_for(Purpose::Pixels, bytes, limits)
}

/// The same for [`decode_for_preview`]: a large JPEG may have more pixels than the limits allow.
pub fn probe_for_preview(bytes: &[u8], limits: &Limits) -> Result<Probe, CodecError> {
    probe_for(Purpose::Preview, bytes, limits)
}

fn probe_for(purpose: Purpose, bytes: &[u8], limits: &Limits) -> Result<Probe, CodecError> {
    let media = sniff(bytes, limits)?;
    catch_panics(media, || Ok(Opened::new(purpose, media, bytes, limits)?.probe))
}

/// Reads the header, and the metadata that versions keep.
pub(crate) fn probe_and_metadata(bytes: &[u8], limits: &Limits) -> Result<(Probe, Metadata), CodecError> {
    let media = sniff(bytes, limits)?;
    catch_panics(media, || {
        let opened = Opened::new(Purpose::Pixels, media, bytes, limits)?;
        Ok((opened.probe, opened.metadata))
    })
}

/// Decodes the first picture of a file and turns it upright.
/// A damaged JPEG still gives the pixels that it has; then [`Decoded::damaged`] says what is wrong.
pub fn decode(bytes: &[u8], limits: &Limits) -> Result<Decoded, CodecError> {
    let media = sniff(bytes, limits)?;
    catch_panics(media, || Opened::new(Purpose::Pixels, media, bytes, limits)?.decode())
}

/// A picture whose pixels can be taken while later ones are still being decoded. So it is never in memory as a whole.
pub struct PictureRows<'a> {
    /// The samples of a pixel. Each has 8 bits.
    pub channels: Channels,
    /// See [`Decoded::notes`].
    pub notes: Vec<String>,
    /// The metadata that versions keep.
    pub metadata: Metadata,
    decoder: RowReader<'a>,
}

/// What decodes the pixels row by row.
enum RowReader<'a> {
    Jpeg(Box<RowDecoder<'a>>),
    Png(Box<PngRows<'a>>),
}

impl PictureRows<'_> {
    /// Gives the samples of all pixels to `take`, several rows at a time. Returns whether the file was right. If it was not, what was taken counts for
    /// nothing, and [`decode()`] says what is wrong.
    ///
    /// `take` may be called by another thread, and should allocate no memory there.
    pub fn decode(self, take: impl FnMut(&[u8]) -> io::Result<()> + Send) -> io::Result<bool> {
        match self.decoder {
            RowReader::Jpeg(decoder) => decoder.decode(take),
            RowReader::Png(decoder) => decoder.decode(take),
        }
    }
}

/// Opens a picture to take its pixels row by row. `None` if the file must be decoded as a whole: that goes for all but ordinary JPEGs and PNGs which are
/// stored upright.
pub fn open_rows<'a>(bytes: &'a [u8], limits: &Limits) -> Option<PictureRows<'a>> {
    let media = sniff(bytes, limits).ok()?;
    let opened = catch_panics(media, || Opened::new(Purpose::Pixels, media, bytes, limits)).ok()?;
    let (channels, decoder) = match opened.reader {
        _ if opened.probe.orientation != 1 => return None,
        Reader::Jpeg(jpeg, headers) => {
            (headers.channels, RowReader::Jpeg(RowDecoder::new(jpeg, headers.size)?.into()))
        }
        Reader::Image(_, channels) if media == Media::Png => {
            (channels, RowReader::Png(PngRows::new(bytes)?.into()))
        }
        _ => return None,
    };
    Some(PictureRows { channels, notes: opened.notes, metadata: opened.metadata, decoder })
}

/// Decodes a whole file to check it and to make a preview. A JPEG with more pixels than the limits allow is decoded at a smaller size.
pub fn decode_for_preview(bytes: &[u8], limits: &Limits) -> Result<Decoded, CodecError> {
    let media = sniff(bytes, limits)?;
    catch_panics(media, || Opened::new(Purpose::Preview, media, bytes, limits)?.decode())
}

/// Decodes a file just well enough for [`preview()`](crate::preview()): a large JPEG at a half, a quarter or an eighth of its
/// size, all other files as [`decode()`] does. The size and the pixels may change with any version of this program.
pub fn decode_small(bytes: &[u8], limits: &Limits) -> Result<Raster, CodecError> {
    let media = sniff(bytes, limits)?;
    catch_panics(media, || {
        let opened = Opened::new(Purpose::Preview, media, bytes, limits)?;
        if let Reader::Jpeg(jpeg, headers) = &opened.reader
            && let Some(raster) = jpeg::reduced(jpeg, headers, REDUCED_SIDE_MIN)
        {
            return Ok(orient::turn_upright(raster, opened.probe.orientation));
        }
        Ok(opened.decode()?.raster)
    })
}

/// What a file is opened for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    /// To have all its pixels, for a filter.
    Pixels,
    /// To make a preview. A smaller picture is enough.
    Preview,
}

/// Fewest pixels of the long side when a picture is decoded at a smaller size. That is twice the side of a preview, as
/// in libvips, because a picture that is decoded at a smaller size is sharper than a resampled one.
const REDUCED_SIDE_MIN: u16 = 2 * crate::PREVIEW_SIDE_MAX as u16;
/// Most pixels of a JPEG of which only a preview is made, as a multiple of [`Limits::pixels_max`]. Phones make 200 megapixels,
/// panoramas have more.
pub const PREVIEW_PIXELS_FACTOR: u64 = 8;

/// The pixel engine for a type of file: the decoder and the filters that the pixels of a version depend on, as in
/// `zune-jpeg-0.5.15/calotype-2`. A single file may need another one; [`Probe::pixel_engine`] tells.
pub fn pixel_engine(media: Media) -> String {
    engine_with(decoder_id(media))
}

/// All pixel engines of this program.
pub fn pixel_engines() -> Vec<String> {
    DECODERS.iter().map(|decoder| engine_with(decoder)).collect()
}

/// The pixel engine that consists of this decoder and the filters of this program.
fn engine_with(decoder: &str) -> String {
    format!("{decoder}/{PIXEL_ENGINE}")
}

/// The decoders with their exact versions; a test compares them with Cargo.lock.
///
/// What follows a `+` is done by this program itself. It has a name of its own if earlier programs read such files differently or
/// not at all: otherwise they would find that an honest version of such a file is false.
pub const DECODERS: &[&str] = &[
    "zune-jpeg-0.5.15",
    "png-0.18.1",
    "gif-0.14.2",
    "image-webp-0.2.4",
    "image-0.25.10",
    "tiff-0.11.3",
    RAW_DECODER,
    LATE_METADATA_DECODER,
    SCANNED_TIFF_DECODER,
    GIF_CLIP_DECODER,
    WEBP_CLIP_DECODER,
    #[cfg(feature = "heic")]
    crate::heic::DECODER,
];
/// All frames of a clip. Earlier programs read only the first one.
pub(crate) const GIF_CLIP_DECODER: &str = "gif-0.14.2+clip";
pub(crate) const WEBP_CLIP_DECODER: &str = "image-webp-0.2.4+clip";
/// The JPEG in a camera's RAW.
const RAW_DECODER: &str = "zune-jpeg-0.5.15+raw";
/// A PNG with EXIF or XMP behind its pixels.
const LATE_METADATA_DECODER: &str = "png-0.18.1+late";
/// A TIFF of the kinds in [`crate::scanned_tiff`], or with a long colour profile.
const SCANNED_TIFF_DECODER: &str = "tiff-0.11.3+scans";

/// The decoder for most files of a type.
pub(crate) const fn decoder_id(media: Media) -> &'static str {
    match media {
        Media::Jpeg => "zune-jpeg-0.5.15",
        Media::Png => "png-0.18.1",
        Media::Gif => "gif-0.14.2",
        Media::Webp => "image-webp-0.2.4",
        Media::Bmp => "image-0.25.10",
        Media::Tiff => "tiff-0.11.3",
        Media::Heic => crate::heic::DECODER,
        Media::Dng | Media::Cr2 | Media::Cr3 | Media::Nef | Media::Arw | Media::Raf => RAW_DECODER,
    }
}

/// Tells the type of a file, if it is not too long.
pub(crate) fn sniff(bytes: &[u8], limits: &Limits) -> Result<Media, CodecError> {
    let len = bytes.len() as u64;
    if len > limits.file_bytes_max {
        return Err(CodecError::FileTooLarge { bytes: len, limit: limits.file_bytes_max });
    }
    Media::sniff(bytes)
}

/// Runs a decoder, and turns a panic into an error. No decoder is known to panic in the pinned versions, but older versions did
/// (image-rs has a corpus of such files), and they read bytes of strangers. They keep no state between calls, so unwinding leaves
/// nothing half done.
pub(crate) fn catch_panics<T>(
    media: Media,
    decode: impl FnOnce() -> Result<T, CodecError>,
) -> Result<T, CodecError> {
    catch_unwind(AssertUnwindSafe(decode)).unwrap_or_else(|_| {
        Err(CodecError::Damaged { media: media.name(), reason: "it upsets the decoder".to_owned() })
    })
}

/// A file whose header is known and within the limits.
struct Opened<'a> {
    probe: Probe,
    metadata: Metadata,
    /// See [`Decoded::notes`].
    notes: Vec<String>,
    reader: Reader<'a>,
}

/// What will decode the pixels.
enum Reader<'a> {
    /// The bytes of the JPEG, which may be a section of the file, and its headers.
    Jpeg(&'a [u8], jpeg::Headers),
    #[cfg(feature = "heic")]
    Heic(&'a [u8]),
    ScannedTiff(&'a [u8], ScannedTiff, Limits),
    /// A decoder of the crate `image`.
    Image(Box<dyn ImageDecoder + 'a>, Channels),
}

const CMYK_NOTE: &str = "CMYK converted by the plain formula: colours may be off";
const FIRST_FRAME_NOTE: &str = "only the first frame is shown";

impl<'a> Opened<'a> {
    fn new(
        purpose: Purpose,
        media: Media,
        bytes: &'a [u8],
        limits: &Limits,
    ) -> Result<Opened<'a>, CodecError> {
        match media {
            Media::Jpeg => Opened::jpeg(purpose, bytes, limits),
            #[cfg(feature = "heic")]
            Media::Heic => Opened::heic(bytes, limits),
            raw if raw.is_raw() => Opened::raw(purpose, raw, bytes, limits),
            other => Opened::by_crate_image(other, bytes, limits),
        }
    }

    fn jpeg(purpose: Purpose, bytes: &'a [u8], limits: &Limits) -> Result<Opened<'a>, CodecError> {
        let headers = jpeg::headers(bytes)?;
        // CMYK is four components while it is being decoded.
        let components = if headers.cmyk { 4 } else { headers.channels.count() as u64 };
        let reduced_size = jpeg::reduced_size(headers.size, REDUCED_SIDE_MIN);
        let size_check = CodecError::check_size(limits, headers.size, components);
        let only_small =
            size_check.is_err() && purpose == Purpose::Preview && jpeg::is_reducible(bytes, &headers);
        if only_small {
            let pixels_max = limits.pixels_max.saturating_mul(PREVIEW_PIXELS_FACTOR);
            // The whole picture is never in memory, so only its pixels are counted here, not its bytes.
            let no_bytes = 0;
            CodecError::check_size(&Limits { pixels_max, ..*limits }, headers.size, no_bytes)?;
            CodecError::check_size(limits, reduced_size, components)?;
        } else {
            size_check?;
        }
        let mut notes = Vec::new();
        let (xmp, iptc) = version_metadata::xmp_and_iptc_of_jpeg(bytes);
        let mut metadata = Metadata { exif: headers.exif.clone(), icc: headers.icc.clone(), xmp, iptc };
        if headers.cmyk {
            metadata.icc = None;
            notes.push(CMYK_NOTE.to_owned());
        }
        let mut probe = StoredHeader {
            media: Media::Jpeg,
            size: headers.size,
            bytes_per_pixel: headers.channels.count() as u64,
            exif: metadata.exif.as_deref(),
            xmp: metadata.xmp.as_deref(),
            frames_ignored: false,
        }
        .probe();
        if only_small {
            let (width, height) = reduced_size;
            probe.decoded_bytes = u64::from(width) * u64::from(height) * headers.channels.count() as u64;
            probe.only_small = true;
            notes.push("it has more pixels than filters take: a smaller picture of it is shown".to_owned());
        }
        Ok(Opened { probe, metadata, notes, reader: Reader::Jpeg(bytes, headers) })
    }

    /// Opens the JPEG that a camera put into its RAW.
    fn raw(
        purpose: Purpose,
        media: Media,
        bytes: &'a [u8],
        limits: &Limits,
    ) -> Result<Opened<'a>, CodecError> {
        let jpeg = raw::largest_jpeg(bytes);
        let jpeg = jpeg.ok_or_else(|| CodecError::damaged(media.name(), "there is no JPEG in it to show"))?;
        let mut opened = Opened::jpeg(purpose, jpeg, limits)?;
        let probe = &mut opened.probe;
        (probe.media, probe.decoder) = (media, RAW_DECODER);
        // What the RAW says counts more than what its JPEG says.
        if let Some((orientation, taken)) = raw::orientation_and_time(media, bytes) {
            let stored_size = orient::turn_size((probe.width, probe.height), probe.orientation);
            (probe.width, probe.height) = orient::turn_size(stored_size, orientation);
            probe.orientation = orientation;
            if let Some(Moment { second, micros }) = taken {
                (probe.taken, probe.taken_micros) = (Some(second), micros);
            }
        }
        opened.notes.push("shown is the JPEG that the camera put into it".to_owned());
        Ok(opened)
    }

    #[cfg(feature = "heic")]
    fn heic(bytes: &'a [u8], limits: &Limits) -> Result<Opened<'a>, CodecError> {
        let headers = crate::heic::headers(bytes)?;
        CodecError::check_size(limits, headers.size, headers.bytes_per_pixel)?;
        let mut probe = StoredHeader {
            media: Media::Heic,
            size: headers.size,
            bytes_per_pixel: headers.bytes_per_pixel,
            exif: headers.metadata.exif.as_deref(),
            xmp: headers.metadata.xmp.as_deref(),
            frames_ignored: false,
        }
        .probe();
        // In a HEIC the orientation of EXIF does not count: the file itself says how to turn the picture, and the decoder does that.
        (probe.width, probe.height) = headers.size;
        probe.orientation = 1;
        Ok(Opened { probe, metadata: headers.metadata, notes: Vec::new(), reader: Reader::Heic(bytes) })
    }

    /// Opens a PNG, GIF, WebP, BMP or TIFF.
    fn by_crate_image(media: Media, bytes: &'a [u8], limits: &Limits) -> Result<Opened<'a>, CodecError> {
        let to_error = |error| from_image_error(media, &error);
        if let Some(size) = size_in_first_bytes(media, bytes) {
            // The depth is not known yet; a pixel takes at least 1 byte.
            CodecError::check_size(limits, size, 1)?;
        }
        if media == Media::Tiff {
            let damaged = |reason| CodecError::Damaged { media: media.name(), reason };
            tiff_directory::check_directory(bytes).map_err(damaged)?;
            if let Some(scanned) = ScannedTiff::read(bytes) {
                return Opened::scanned_tiff(bytes, scanned, limits);
            }
        }
        let (mut decoder, frames_ignored) = image_decoder(media, bytes).map_err(to_error)?;
        let size = decoder.dimensions();
        if size.0 == 0 || size.1 == 0 {
            let reason = format!("its size is {}x{}", size.0, size.1);
            return Err(CodecError::Damaged { media: media.name(), reason });
        }
        let color = decoder.color_type();
        CodecError::check_size(limits, size, u64::from(color.bytes_per_pixel()))?;
        let mut decoder_limits = image::Limits::no_limits();
        decoder_limits.max_alloc = Some(limits.decoded_bytes_max);
        decoder.set_limits(decoder_limits).map_err(to_error)?;
        let channels = channels(media, color)?;
        let mut exif = decoder.exif_metadata().ok().flatten().map(|exif| strip_prefix(&exif).to_vec());
        let icc = match media {
            Media::Tiff => tiff_directory::profile(bytes).map(<[u8]>::to_vec),
            _ => decoder.icc_profile().ok().flatten(),
        };
        let mut xmp = decoder.xmp_metadata().ok().flatten();
        let mut decoder_id = decoder_id(media);
        if media == Media::Png {
            let (late_exif, late_xmp) = png_late_metadata::exif_and_xmp_behind_pixels(bytes);
            if late_exif.is_some() && exif.is_none() || late_xmp.is_some() && xmp.is_none() {
                decoder_id = LATE_METADATA_DECODER;
            }
            (exif, xmp) = (exif.or(late_exif), xmp.or(late_xmp));
        }
        if media == Media::Tiff && tiff_directory::has_long_profile(bytes) {
            decoder_id = SCANNED_TIFF_DECODER;
        }
        let is_cmyk = matches!(
            decoder.original_color_type(),
            image::ExtendedColorType::Cmyk8 | image::ExtendedColorType::Cmyk16
        );
        let mut notes = Vec::new();
        if is_cmyk {
            notes.push(CMYK_NOTE.to_owned());
        }
        if frames_ignored {
            notes.push(FIRST_FRAME_NOTE.to_owned());
        }
        let probe = StoredHeader {
            media,
            size,
            bytes_per_pixel: u64::from(color.bytes_per_pixel()),
            // EXIF has the form of a TIFF, so a TIFF file has the same fields itself.
            exif: if media == Media::Tiff { Some(bytes) } else { exif.as_deref() },
            xmp: xmp.as_deref(),
            frames_ignored,
        }
        .probe();
        let metadata = Metadata {
            exif,
            icc: icc.filter(|_| !is_cmyk),
            xmp: xmp.filter(|xmp| xmp.len() <= version_metadata::XMP_BYTES_MAX),
            iptc: None,
        };
        let reader = Reader::Image(decoder, channels);
        Ok(Opened { probe: Probe { decoder: decoder_id, ..probe }, metadata, notes, reader })
    }

    /// Opens a TIFF whose colours the crate `image` does not know.
    fn scanned_tiff(
        bytes: &'a [u8],
        scanned: ScannedTiff,
        limits: &Limits,
    ) -> Result<Opened<'a>, CodecError> {
        let bytes_per_pixel = scanned.channels.count() as u64 * u64::from(scanned.bits / 8);
        CodecError::check_size(limits, scanned.size, bytes_per_pixel)?;
        let frames_ignored = frames::tiff_has_second_page(bytes);
        let note = frames_ignored.then(|| FIRST_FRAME_NOTE.to_owned());
        let xmp = tiff_directory::xmp(bytes);
        let probe = StoredHeader {
            media: Media::Tiff,
            size: scanned.size,
            bytes_per_pixel,
            exif: Some(bytes),
            xmp,
            frames_ignored,
        }
        .probe();
        let metadata = Metadata {
            icc: tiff_directory::profile(bytes).map(<[u8]>::to_vec),
            xmp: xmp.filter(|xmp| xmp.len() <= version_metadata::XMP_BYTES_MAX).map(<[u8]>::to_vec),
            ..Metadata::default()
        };
        Ok(Opened {
            probe: Probe { decoder: SCANNED_TIFF_DECODER, ..probe },
            metadata,
            notes: note.into_iter().collect(),
            reader: Reader::ScannedTiff(bytes, scanned, *limits),
        })
    }

    /// Decodes the pixels and turns them upright.
    fn decode(self) -> Result<Decoded, CodecError> {
        let Opened { probe, metadata, notes, reader } = self;
        // The size of the stored picture; that of the probe is upright.
        let (width, height) = orient::turn_size((probe.width, probe.height), probe.orientation);
        let stored = |channels, samples| Raster { width, height, channels, samples };
        let (raster, damaged) = match reader {
            Reader::Jpeg(bytes, headers) if probe.only_small => {
                let reduced = jpeg::reduced(bytes, &headers, REDUCED_SIDE_MIN);
                let refused = || CodecError::damaged("JPEG", "no smaller picture can be made of it");
                (reduced.ok_or_else(refused)?, jpeg::damage(bytes, None))
            }
            Reader::Jpeg(bytes, headers) => {
                let pixels = jpeg::pixels(bytes, &headers)?;
                (stored(headers.channels, pixels.samples), pixels.damaged)
            }
            #[cfg(feature = "heic")]
            Reader::Heic(bytes) => (crate::heic::pixels(bytes, (width, height))?, None),
            Reader::ScannedTiff(bytes, scanned, limits) => {
                (stored(scanned.channels, scanned.pixels(bytes, &limits)?), None)
            }
            Reader::Image(decoder, channels) => (stored(channels, read_samples(probe.media, decoder)?), None),
        };
        let raster = orient::turn_upright(raster, probe.orientation);
        Ok(Decoded { raster, probe, damaged, notes, metadata })
    }
}

/// What the header of a file says about the stored picture, before it is turned upright.
struct StoredHeader<'a> {
    media: Media,
    size: (u32, u32),
    /// Bytes of a decoded pixel.
    bytes_per_pixel: u64,
    exif: Option<&'a [u8]>,
    xmp: Option<&'a [u8]>,
    frames_ignored: bool,
}

impl StoredHeader<'_> {
    /// What it says about the upright picture, with the decoder for most files of this type.
    fn probe(self) -> Probe {
        let exif = self.exif.and_then(Exif::new);
        let orientation = exif.map_or(1, |exif| exif.orientation());
        let (width, height) = orient::turn_size(self.size, orientation);
        let taken = exif.and_then(|exif| exif.capture_time()).or_else(|| xmp::capture_time(self.xmp?));
        let taken_micros = taken.as_ref().map_or(0, |moment| moment.micros);
        Probe {
            media: self.media,
            width,
            height,
            decoded_bytes: u64::from(width) * u64::from(height) * self.bytes_per_pixel,
            orientation,
            frames_ignored: self.frames_ignored,
            taken: taken.map(|moment| moment.second),
            taken_micros,
            decoder: decoder_id(self.media),
            only_small: false,
        }
    }
}

/// The size in the first bytes of a PNG, GIF or BMP, read before the decoder sees them.
fn size_in_first_bytes(media: Media, bytes: &[u8]) -> Option<(u32, u32)> {
    match media {
        Media::Png => {
            let number = |start| Some(u32::from_be_bytes(bytes.get(start..start + 4)?.try_into().ok()?));
            Some((number(16)?, number(20)?))
        }
        Media::Gif => {
            let number =
                |start| Some(u16::from_le_bytes(bytes.get(start..start + 2)?.try_into().ok()?).into());
            Some((number(6)?, number(8)?))
        }
        // Headers older than BITMAPINFOHEADER hold 16-bit sizes; a negative height means top to bottom.
        Media::Bmp if bytes.get(14).is_some_and(|header_len| *header_len >= 40) => {
            let number = |start| {
                Some(i32::from_le_bytes(bytes.get(start..start + 4)?.try_into().ok()?).unsigned_abs())
            };
            Some((number(18)?, number(22)?))
        }
        _ => None,
    }
}

/// Most bytes that a PNG's texts and profiles may take.
pub(crate) const PNG_CHUNKS_MAX: u64 = 64 << 20;

/// The decoder of the crate `image` for a file, and whether there are frames that it will not show.
fn image_decoder<'a>(
    media: Media,
    bytes: &'a [u8],
) -> Result<(Box<dyn ImageDecoder + 'a>, bool), ImageError> {
    let reader = Cursor::new(bytes);
    Ok(match media {
        Media::Png => {
            let mut limits = image::Limits::no_limits();
            limits.max_alloc = Some(PNG_CHUNKS_MAX);
            let decoder = png::PngDecoder::with_limits(reader, limits)?;
            let animated = decoder.is_apng()?;
            (Box::new(decoder), animated)
        }
        Media::Gif => (Box::new(gif::GifDecoder::new(reader)?), frames::gif_has_second_frame(bytes)),
        Media::Webp => {
            let decoder = webp::WebPDecoder::new(reader)?;
            let animated = decoder.has_animation();
            (Box::new(decoder), animated)
        }
        Media::Bmp => (Box::new(bmp::BmpDecoder::new(reader)?), false),
        Media::Tiff => (Box::new(tiff::TiffDecoder::new(reader)?), frames::tiff_has_second_page(bytes)),
        _ => unreachable!("JPEG, HEIC and RAW have their own ways"),
    })
}

fn channels(media: Media, color: ColorType) -> Result<Channels, CodecError> {
    match color {
        ColorType::L8 | ColorType::L16 => Ok(Channels::Gray),
        ColorType::La8 | ColorType::La16 => Ok(Channels::GrayAlpha),
        ColorType::Rgb8 | ColorType::Rgb16 => Ok(Channels::Rgb),
        ColorType::Rgba8 | ColorType::Rgba16 => Ok(Channels::Rgba),
        _ => Err(CodecError::Unsupported { what: format!("a {} of floating-point samples", media.name()) }),
    }
}

fn read_samples(media: Media, decoder: Box<dyn ImageDecoder + '_>) -> Result<Samples, CodecError> {
    let color = decoder.color_type();
    let len = usize::try_from(decoder.total_bytes()).expect("within the limits, thus within memory");
    let mut bytes = vec![0; len];
    decoder.read_image_boxed(&mut bytes).map_err(|error| from_image_error(media, &error))?;
    let has_8_bits = color.bytes_per_pixel() == color.channel_count();
    if has_8_bits {
        return Ok(Samples::U8(bytes));
    }
    Ok(Samples::U16(bytes.as_chunks::<2>().0.iter().map(|pair| u16::from_ne_bytes(*pair)).collect()))
}

fn from_image_error(media: Media, error: &ImageError) -> CodecError {
    let reason = jpeg::one_line(&error.to_string());
    match error {
        ImageError::Unsupported(_) if media == Media::Tiff => {
            let what = if reason.contains("ompression") { "packed in a way" } else { "with colours" };
            CodecError::Unsupported { what: format!("a TIFF {what} that few programs write") }
        }
        ImageError::Unsupported(_) => {
            CodecError::Unsupported { what: format!("this {} ({reason})", media.name()) }
        }
        ImageError::Limits(limit) if matches!(limit.kind(), LimitErrorKind::InsufficientMemory) => {
            let reason = "it would need more memory than its size explains".to_owned();
            CodecError::Damaged { media: media.name(), reason }
        }
        _ => CodecError::Damaged { media: media.name(), reason },
    }
}
