//! A picture file between its two steps. [`Opened::new`] reads the header and checks the size against the limits, without memory
//! for the pixels. [`Opened::decode`] then reads the pixels, and turns them *upright*: as their EXIF orientation says.
//!
//! Each type of file is opened by a function of its own. It returns what the header says ([`Probe`]), the metadata, notes for
//! people, and a [`Reader`] for the second step. The function for PNG, GIF, WebP, BMP and most TIFFs is in
//! [`super::image_crate`].

use containers::blocks::Container;
use filters::{Channels, Raster, Samples};
use image::ImageDecoder;
use tiff::decoder::DecodingResult;

use super::cmyk::InkTable;
use super::dates::FirstBlocks;
use super::earlier::Reading;
use super::ids::{
    CMYK_JPEG_DECODER, CMYK_TIFF_DECODER, EARLIER_HDR_PNG_DECODER, OTHER_RAW_JPEG_DECODER,
    OTHER_RAW_PREVIEW_DECODER, PREMULTIPLIED_TIFF_DECODER, RAW_PREVIEW_DECODER, SCANNED_TIFF_DECODER,
    decoder_id, with_colour_suffix,
};
use super::image_crate::read_samples;
use super::{
    Dates, Decoded, Description, Hdr, Limits, Metadata, PREVIEW_PIXELS_FACTOR, Probe, REDUCED_SIDE_MIN,
};
use crate::colour_space::{ColourSources, find_profile};
use crate::exif::Exif;
use crate::media::Media;
use crate::moment::Moment;
use crate::raw::Shown;
use crate::scanned_tiff::ScannedTiff;
use crate::tiff as tiff_directory;
use crate::{CodecError, frames, jpeg, jpeg_metadata, orient, raw};

pub(super) const CMYK_NOTE: &str = "CMYK converted by the plain formula: colours may be off";
const ONLY_SMALL_NOTE: &str = "it has more pixels than filters take: a smaller picture of it is shown";
pub(super) const FIRST_FRAME_NOTE: &str = "only the first frame is shown";

/// What a file is opened for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// To have all its pixels, for a filter.
    Pixels,
    /// To make a preview. A smaller picture is enough.
    Preview,
}

/// A file whose header is known and within the limits.
pub(super) struct Opened<'a> {
    pub probe: Probe,
    pub metadata: Metadata,
    /// See [`Decoded::notes`].
    pub notes: Vec<String>,
    pub reader: Reader<'a>,
}

/// What will decode the pixels.
pub(super) enum Reader<'a> {
    /// The bytes of the JPEG, which may be a section of the file, and its headers.
    Jpeg(&'a [u8], jpeg::Headers),
    #[cfg(feature = "heic")]
    Heic(&'a [u8], Channels, Limits),
    /// A TIFF whose colours we compute ourselves.
    ScannedTiff(&'a [u8], ScannedTiff, Limits),
    /// A TIFF that was made of the preview in a RAW.
    RawPreview(Vec<u8>, Channels, Limits),
    /// A CMYK JPEG with the table of its profile.
    CmykJpeg(&'a [u8], jpeg::Headers, InkTable),
    /// The same for a TIFF.
    CmykTiff(&'a [u8], Limits, InkTable),
    /// A decoder of the crate `image`, and how to convert its samples.
    Image(Box<dyn ImageDecoder + 'a>, Channels, Option<Hdr>),
}

impl<'a> Opened<'a> {
    pub(crate) fn new(
        purpose: Purpose,
        media: Media,
        bytes: &'a [u8],
        limits: &Limits,
    ) -> Result<Opened<'a>, CodecError> {
        let mut opened = match media {
            Media::Jpeg | Media::Tiff => Opened::maybe_cmyk(purpose, media, bytes, limits),
            #[cfg(feature = "heic")]
            Media::Heic => Opened::heic(purpose, bytes, limits),
            raw if raw.is_raw() => Opened::raw(purpose, raw, bytes, limits),
            Media::Png => Opened::png(bytes, limits),
            other => Opened::by_crate_image(other, bytes, limits),
        }?;
        opened.find_colour_space(bytes);
        Ok(opened)
    }

    /// Opens a JPEG or a TIFF. If it is CMYK and has a profile that can be read, that takes the place of the plain formula.
    fn maybe_cmyk(
        purpose: Purpose,
        media: Media,
        bytes: &'a [u8],
        limits: &Limits,
    ) -> Result<Opened<'a>, CodecError> {
        let (reading, bytes) = Reading::by_end_of(bytes);
        let mut opened = match media {
            Media::Jpeg => Opened::jpeg(purpose, bytes, limits)?,
            _ => Opened::tiff(reading, bytes, limits)?,
        };
        let profile = match &opened.reader {
            _ if reading == Reading::Earlier => None,
            Reader::Jpeg(_, headers) if headers.cmyk => headers.icc.as_deref(),
            Reader::Image(decoder, ..)
                if decoder.original_color_type() == image::ExtendedColorType::Cmyk8 =>
            {
                tiff_directory::profile(bytes)
            }
            _ => None,
        };
        let Some(table) = profile.and_then(InkTable::of_profile) else { return Ok(opened) };

        opened.notes.retain(|note| note != CMYK_NOTE);
        (opened.reader, opened.probe.decoder) = match opened.reader {
            Reader::Jpeg(_, headers) => (Reader::CmykJpeg(bytes, headers, table), CMYK_JPEG_DECODER),
            _ => (Reader::CmykTiff(bytes, *limits, table), CMYK_TIFF_DECODER),
        };
        Ok(opened)
    }

    /// Puts the profile of the file's colour space in place of the embedded one, if these differ.
    fn find_colour_space(&mut self, file: &[u8]) {
        let Some(colour_id) = with_colour_suffix(self.probe.decoder) else { return };
        let media = self.probe.media;
        let is_converted = self.notes.iter().any(|note| note == CMYK_NOTE);
        // The versions of a clip name a decoder of their own, which stands for the embedded profile alone.
        let is_clip = media == Media::Webp && self.probe.frames_ignored;
        if is_converted || is_clip {
            return;
        }

        let profile = find_profile(ColourSources {
            container: if matches!(media, Media::Png | Media::Heic) { file } else { &[] },
            embedded: self.metadata.icc.as_deref(),
            codes: None,
            // EXIF has the structure of a TIFF, so a TIFF has its fields itself.
            exif: if media == Media::Tiff { Some(file) } else { self.metadata.exif.as_deref() },
            is_gray: self.channels().colors() == 1,
        });
        if profile != self.metadata.icc {
            self.metadata.icc = profile;
            self.probe.decoder = colour_id;
        }
    }

    fn channels(&self) -> Channels {
        match &self.reader {
            Reader::Jpeg(_, headers) => headers.channels,
            #[cfg(feature = "heic")]
            Reader::Heic(_, channels, _) => *channels,
            Reader::CmykJpeg(..) | Reader::CmykTiff(..) => Channels::Rgb,
            Reader::ScannedTiff(_, scanned, _) => scanned.channels,
            Reader::Image(_, channels, _) | Reader::RawPreview(_, channels, _) => *channels,
        }
    }

    fn png(bytes: &'a [u8], limits: &Limits) -> Result<Opened<'a>, CodecError> {
        let (reading, bytes) = Reading::by_end_of(bytes);
        let mut opened = Opened::by_crate_image(Media::Png, bytes, limits)?;
        if let (Reading::Earlier, Reader::Image(_, _, Some(hdr))) = (reading, &mut opened.reader) {
            *hdr = hdr.with_reading(reading);
            opened.probe.decoder = EARLIER_HDR_PNG_DECODER;
        }
        if let Some(Moment { second, micros }) = FirstBlocks::of(Container::Png, bytes).dates().best() {
            (opened.probe.taken, opened.probe.taken_micros) = (Some(second), micros);
        }
        Ok(opened)
    }

    fn tiff(reading: Reading, bytes: &'a [u8], limits: &Limits) -> Result<Opened<'a>, CodecError> {
        let mut opened = Opened::by_crate_image(Media::Tiff, bytes, limits)?;
        let has_alpha = matches!(opened.channels(), Channels::GrayAlpha | Channels::Rgba);
        if reading == Reading::Current && has_alpha && tiff_directory::is_premultiplied(bytes) {
            opened.probe.decoder = PREMULTIPLIED_TIFF_DECODER;
        }
        Ok(opened)
    }

    fn jpeg(purpose: Purpose, bytes: &'a [u8], limits: &Limits) -> Result<Opened<'a>, CodecError> {
        let headers = jpeg::headers(bytes)?;
        // CMYK is four components while it is being decoded.
        let components = if headers.cmyk { 4 } else { headers.channels.count() as u64 };
        let reduced_size = jpeg::reduced_size(headers.size, REDUCED_SIDE_MIN);
        let size_check = CodecError::check_size(limits, headers.size, components);
        // A picture that is too large may still get a preview, if it can be decoded at a smaller size.
        let only_small =
            size_check.is_err() && purpose == Purpose::Preview && jpeg::is_reducible(bytes, &headers);
        if only_small {
            check_size_for_preview(limits, headers.size)?;
            CodecError::check_size(limits, reduced_size, components)?;
        } else {
            size_check?;
        }
        let mut notes = Vec::new();
        let (xmp, iptc) = jpeg_metadata::xmp_and_iptc_of_jpeg(bytes);
        let mut metadata = Metadata { exif: headers.exif.clone(), icc: headers.icc.clone(), xmp, iptc };
        if headers.cmyk {
            // The profile describes CMYK, and so does not fit the RGB pixels that come out.
            metadata.icc = None;
            notes.push(CMYK_NOTE.to_owned());
        }
        let mut probe = StoredHeader {
            media: Media::Jpeg,
            size: headers.size,
            bytes_per_pixel: headers.channels.count() as u64,
            exif: metadata.exif.as_deref(),
            xmp: metadata.xmp.as_deref(),
            iptc: metadata.iptc.as_deref(),
            frames_ignored: false,
        }
        .probe();
        if only_small {
            let (width, height) = reduced_size;
            probe.decoded_bytes = u64::from(width) * u64::from(height) * headers.channels.count() as u64;
            probe.only_small = true;
            notes.push(ONLY_SMALL_NOTE.to_owned());
        }
        Ok(Opened { probe, metadata, notes, reader: Reader::Jpeg(bytes, headers) })
    }

    /// Opens the picture that a camera put into its RAW.
    fn raw(
        purpose: Purpose,
        media: Media,
        bytes: &'a [u8],
        limits: &Limits,
    ) -> Result<Opened<'a>, CodecError> {
        let (reading, bytes) = Reading::by_end_of(bytes);
        let choice = raw::Choice::of(bytes);
        let part = match reading {
            Reading::Current => &choice.current,
            Reading::Earlier => &choice.earlier,
        };
        let (jpeg_decoder, preview_decoder) = match *part == choice.earlier {
            true => (decoder_id(media), RAW_PREVIEW_DECODER),
            false => (OTHER_RAW_JPEG_DECODER, OTHER_RAW_PREVIEW_DECODER),
        };

        let only_kept = CodecError::OnlyKept { what: media.name() };
        let (mut opened, decoder, shown) = match *part {
            Shown::Jpeg { start } => (Opened::jpeg(purpose, &bytes[start..], limits)?, jpeg_decoder, "JPEG"),
            _ if raw::probe_bare_raw(bytes).is_none() => {
                return Err(CodecError::damaged(media.name(), "there is no JPEG in it to show"));
            }
            Shown::Plain { directory } => {
                let preview = Opened::raw_preview(bytes, directory, limits).ok_or(only_kept)?;
                (preview, preview_decoder, "preview")
            }
            Shown::JpegXl { .. } | Shown::Nothing => return Err(only_kept),
        };
        let probe = &mut opened.probe;
        (probe.media, probe.decoder) = (media, decoder);
        // What the RAW says counts more than what its JPEG says.
        if let Some((orientation, taken)) = raw::orientation_and_time(media, bytes) {
            // `turn_size` only swaps the sides or not, so it also undoes the turn by the JPEG's orientation.
            let stored_size = orient::turn_size((probe.width, probe.height), probe.orientation);
            (probe.width, probe.height) = orient::turn_size(stored_size, orientation);
            probe.orientation = orientation;
            if let Some(Moment { second, micros }) = taken {
                (probe.taken, probe.taken_micros) = (Some(second), micros);
            }
        }
        opened.notes.push(format!("shown is the {shown} that the camera put into it"));
        Ok(opened)
    }

    fn raw_preview(bytes: &[u8], directory: usize, limits: &Limits) -> Option<Opened<'a>> {
        let tiff = raw::preview_as_tiff(bytes, directory)?;
        let Description { probe, channels, metadata, .. } =
            Opened::by_crate_image(Media::Tiff, &tiff, limits).ok()?.describe();
        Some(Opened {
            probe,
            metadata,
            notes: Vec::new(),
            reader: Reader::RawPreview(tiff, channels, *limits),
        })
    }

    #[cfg(feature = "heic")]
    fn heic(purpose: Purpose, bytes: &'a [u8], limits: &Limits) -> Result<Opened<'a>, CodecError> {
        let headers = crate::heic::headers(bytes)?;
        let bytes_per_pixel = headers.channels.count() as u64;
        let size_check = CodecError::check_size(limits, headers.size, bytes_per_pixel);
        let only_small = size_check.is_err() && purpose == Purpose::Preview && headers.has_tiles;
        if only_small { check_size_for_preview(limits, headers.size) } else { size_check }?;
        let mut probe = StoredHeader {
            media: Media::Heic,
            size: headers.size,
            bytes_per_pixel,
            exif: headers.metadata.exif.as_deref(),
            xmp: headers.metadata.xmp.as_deref(),
            iptc: None,
            frames_ignored: false,
        }
        .probe();
        // In a HEIC the orientation of EXIF does not count: the file itself says how to turn the picture, and the decoder does that.
        (probe.width, probe.height) = headers.size;
        probe.orientation = 1;
        if headers.is_hdr {
            probe.decoder = match Reading::of_heic(bytes) {
                Reading::Current => super::ids::HDR_HEIC_DECODER,
                Reading::Earlier => super::ids::EARLIER_HDR_HEIC_DECODER,
            };
        }
        if only_small {
            probe.decoded_bytes = probe.decoded_bytes.min(crate::heic::SMALL_BYTES_MAX);
            probe.only_small = true;
        }
        let notes = only_small.then(|| ONLY_SMALL_NOTE.to_owned()).into_iter().collect();
        let reader = Reader::Heic(bytes, headers.channels, *limits);
        Ok(Opened { probe, metadata: headers.metadata, notes, reader })
    }

    /// Opens a TIFF whose colours the crate `image` does not know. `by_crate_image` passes such files on to here.
    pub(crate) fn scanned_tiff(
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
            // EXIF has the structure of a TIFF, so the file itself is read as EXIF.
            exif: Some(bytes),
            xmp,
            iptc: None,
            frames_ignored,
        }
        .probe();
        let metadata = Metadata {
            icc: tiff_directory::profile(bytes).map(<[u8]>::to_vec),
            // A filtered picture may be saved as a JPEG, so its XMP must fit into one.
            xmp: xmp.filter(|xmp| xmp.len() <= jpeg_metadata::XMP_BYTES_MAX).map(<[u8]>::to_vec),
            ..Metadata::default()
        };
        Ok(Opened {
            probe: Probe { decoder: SCANNED_TIFF_DECODER, ..probe },
            metadata,
            notes: note.into_iter().collect(),
            reader: Reader::ScannedTiff(bytes, scanned, *limits),
        })
    }

    /// What [`Opened::decode`] would give, but for the pixels.
    pub(crate) fn describe(self) -> Description {
        let channels = self.channels();
        let Opened { probe, metadata, .. } = self;
        let samples = u64::from(probe.width) * u64::from(probe.height) * channels.count() as u64;
        let bits = if probe.decoded_bytes > samples { 16 } else { 8 };
        Description { probe, channels, bits, metadata }
    }

    /// Decodes the pixels and turns them upright.
    pub(crate) fn decode(self) -> Result<Decoded, CodecError> {
        let Opened { probe, metadata, notes, reader } = self;
        // The size of the stored picture; that of the probe is upright.
        let (width, height) = orient::turn_size((probe.width, probe.height), probe.orientation);
        let stored = |channels, samples| Raster { width, height, channels, samples };
        let (mut raster, damaged) = match reader {
            Reader::Jpeg(bytes, headers) if probe.only_small => {
                let reduced = jpeg::reduced(bytes, &headers, REDUCED_SIDE_MIN);
                let refused = || CodecError::damaged("JPEG", "no smaller picture can be made of it");
                // No strict decoder has run whose error could describe the damage.
                let strict_error = None;
                (reduced.ok_or_else(refused)?, jpeg::damage(bytes, strict_error))
            }
            Reader::Jpeg(bytes, headers) => {
                let pixels = jpeg::pixels(bytes, &headers)?;
                (stored(headers.channels, Samples::U8(pixels.samples)), pixels.damaged)
            }
            Reader::CmykJpeg(bytes, headers, table) => {
                let inks = jpeg::inks(bytes, &headers)?;
                (stored(Channels::Rgb, Samples::U8(table.convert(inks.samples))), inks.damaged)
            }
            Reader::CmykTiff(bytes, limits, table) => {
                let inks = match crate::scanned_tiff::unpack(bytes.to_vec(), &limits)? {
                    DecodingResult::U8(inks)
                        if inks.len() as u64 == 4 * u64::from(width) * u64::from(height) =>
                    {
                        inks
                    }
                    _ => {
                        return Err(CodecError::damaged("TIFF", "it does not have four inks for each pixel"));
                    }
                };
                (stored(Channels::Rgb, Samples::U8(table.convert(inks))), None)
            }
            #[cfg(feature = "heic")]
            Reader::Heic(bytes, _, limits) if probe.only_small => (crate::heic::small(bytes, &limits)?, None),
            #[cfg(feature = "heic")]
            Reader::Heic(bytes, ..) => (crate::heic::pixels(bytes, (width, height))?, None),
            Reader::ScannedTiff(bytes, scanned, limits) => {
                (stored(scanned.channels, scanned.pixels(bytes, &limits)?), None)
            }
            Reader::RawPreview(tiff, _, limits) => {
                let preview = Opened::by_crate_image(Media::Tiff, &tiff, &limits).and_then(Opened::decode);
                // The sensor's data is worth keeping, whatever is wrong with the preview.
                (preview.map_err(|_| CodecError::OnlyKept { what: probe.media.name() })?.raster, None)
            }
            Reader::Image(decoder, channels, hdr) => {
                let mut samples = read_samples(probe.media, decoder)?;
                if let Some(hdr) = hdr {
                    samples = hdr.converted(samples, channels);
                }
                (stored(channels, samples), None)
            }
        };
        if probe.is_premultiplied() {
            tiff_directory::divide_by_alpha(&mut raster);
        }
        let raster = orient::turn_upright(raster, probe.orientation);
        Ok(Decoded { raster, probe, damaged, notes, metadata })
    }
}

/// Checks the size of a picture that is only decoded at a smaller one.
fn check_size_for_preview(limits: &Limits, size: (u32, u32)) -> Result<(), CodecError> {
    let pixels_max = limits.pixels_max.saturating_mul(PREVIEW_PIXELS_FACTOR);
    // The whole picture is never in memory, so only its pixels are counted here, not its bytes.
    let bytes_per_pixel = 0;
    CodecError::check_size(&Limits { pixels_max, ..*limits }, size, bytes_per_pixel)
}

/// What the header of a file says about the stored picture, before it is turned upright.
pub(super) struct StoredHeader<'a> {
    pub media: Media,
    pub size: (u32, u32),
    /// Bytes of a decoded pixel.
    pub bytes_per_pixel: u64,
    pub exif: Option<&'a [u8]>,
    pub xmp: Option<&'a [u8]>,
    pub iptc: Option<&'a [u8]>,
    pub frames_ignored: bool,
}

impl StoredHeader<'_> {
    /// What it says about the upright picture, with the decoder for most files of this type.
    pub(crate) fn probe(self) -> Probe {
        let exif = self.exif.and_then(Exif::new);
        let orientation = exif.map_or(1, |exif| exif.orientation());
        let (width, height) = orient::turn_size(self.size, orientation);
        let taken = Dates { exif, xmp: self.xmp, iptc: self.iptc }.best();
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
            is_lossy_webp: false,
        }
    }
}
