//! Opens and decodes PNG, GIF, WebP, BMP and TIFF, with the decoders of the crate `image`.
//!
//! [`Opened::by_crate_image`] reads the header and the metadata; later [`read_samples`] reads the pixels. The file may be
//! hostile, so its size is checked twice: from its first bytes, before the crate can allocate anything for it, and again once
//! the crate has told how many bytes a pixel takes.

use std::io::Cursor;

use filters::{Channels, Samples};
use image::codecs::{bmp, gif, png, tiff, webp};
use image::error::LimitErrorKind;
use image::{ColorType, ImageDecoder, ImageError};

use super::ids::{LATE_METADATA_DECODER, SCANNED_TIFF_DECODER, decoder_id};
use super::opened::{CMYK_NOTE, FIRST_FRAME_NOTE, Opened, Reader, StoredHeader};
use super::{Limits, Metadata, Probe};
use crate::decode::Hdr;
use crate::error::{CodecError, one_line};
use crate::exif::strip_prefix;
use crate::media::Media;
use crate::scanned_tiff::ScannedTiff;
use crate::tiff as tiff_directory;
use crate::{frames, jpeg_metadata, png_late_metadata};

/// Most bytes that a PNG's texts and profiles may take.
pub(crate) const PNG_CHUNK_BYTES_MAX: u64 = 64 << 20;

impl<'a> Opened<'a> {
    /// Opens a PNG, GIF, WebP, BMP or TIFF.
    pub(super) fn by_crate_image(
        media: Media,
        bytes: &'a [u8],
        limits: &Limits,
    ) -> Result<Opened<'a>, CodecError> {
        let to_error = |error| from_image_error(media, &error);
        if let Some(size) = size_in_first_bytes(media, bytes) {
            // The depth is not known yet; a pixel takes at least 1 byte.
            CodecError::check_size(limits, size, 1)?;
        }
        if media == Media::Tiff {
            tiff_directory::check_directory(bytes)
                .map_err(|reason| CodecError::damaged(media.name(), reason))?;
            // The crate does not know the colours of some files that scanners write.
            if let Some(scanned) = ScannedTiff::read(bytes) {
                return Opened::scanned_tiff(bytes, scanned, limits);
            }
        }

        let (mut decoder, frames_ignored) = image_decoder(media, bytes).map_err(to_error)?;
        let size = decoder.dimensions();
        if size.0 == 0 || size.1 == 0 {
            return Err(CodecError::damaged(media.name(), format!("its size is {}x{}", size.0, size.1)));
        }
        let color = decoder.color_type();
        CodecError::check_size(limits, size, u64::from(color.bytes_per_pixel()))?;
        let mut decoder_limits = image::Limits::no_limits();
        decoder_limits.max_alloc = Some(limits.decoded_bytes_max);
        decoder.set_limits(decoder_limits).map_err(to_error)?;
        let channels = channels(media, color)?;

        let (Metadata { exif, icc, xmp, .. }, decoder_id) = read_metadata(media, bytes, &mut *decoder);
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
            iptc: None,
            frames_ignored,
        }
        .probe();
        let hdr = Hdr::of_png(bytes);
        let metadata = Metadata {
            exif,
            // The pixels are converted, so a profile for CMYK or HDR no longer applies.
            icc: icc.filter(|_| !is_cmyk && hdr.is_none()),
            xmp: xmp.filter(|xmp| xmp.len() <= jpeg_metadata::XMP_BYTES_MAX),
            iptc: None,
        };
        let reader = Reader::Image(decoder, channels, hdr);
        let decoder_id = if hdr.is_some() { super::ids::HDR_PNG_DECODER } else { decoder_id };
        let is_lossy_webp = media == Media::Webp
            && image_webp::WebPDecoder::new(std::io::Cursor::new(bytes))
                .is_ok_and(|mut webp| webp.is_lossy());
        Ok(Opened { probe: Probe { decoder: decoder_id, is_lossy_webp, ..probe }, metadata, notes, reader })
    }
}

/// Asks the decoder for the metadata, and adds what it cannot find: what follows the pixels of a PNG, and the profile of a TIFF.
/// Its length is not limited yet. Also returns the id of the decoder, which filtered pictures name. That is a special one if earlier
/// releases of calotype read this metadata differently.
fn read_metadata(media: Media, bytes: &[u8], decoder: &mut dyn ImageDecoder) -> (Metadata, &'static str) {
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
    (Metadata { exif, icc, xmp, iptc: None }, decoder_id)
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

/// The decoder of the crate `image` for a file, and whether there are frames that it will not show.
fn image_decoder<'a>(
    media: Media,
    bytes: &'a [u8],
) -> Result<(Box<dyn ImageDecoder + 'a>, bool), ImageError> {
    let reader = Cursor::new(bytes);
    Ok(match media {
        Media::Png => {
            let mut limits = image::Limits::no_limits();
            limits.max_alloc = Some(PNG_CHUNK_BYTES_MAX);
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

pub(super) fn read_samples(media: Media, decoder: Box<dyn ImageDecoder + '_>) -> Result<Samples, CodecError> {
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
    let reason = one_line(&error.to_string());
    match error {
        ImageError::Unsupported(_) if media == Media::Tiff => {
            // The message has "Compression" or "compression".
            let what = if reason.contains("ompression") { "packed in a way" } else { "with colours" };
            CodecError::Unsupported { what: format!("a TIFF {what} that few programs write") }
        }
        ImageError::Unsupported(_) => {
            CodecError::Unsupported { what: format!("this {} ({reason})", media.name()) }
        }
        ImageError::Limits(limit) if matches!(limit.kind(), LimitErrorKind::InsufficientMemory) => {
            CodecError::damaged(media.name(), "it would need more memory than its size explains")
        }
        _ => CodecError::Damaged { media: media.name(), reason },
    }
}
