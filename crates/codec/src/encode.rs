//! Writes pictures to files: versions as albums store them, and files for other programs.

use std::borrow::Cow;

use filters::{Raster, Samples, Shape};
use thiserror::Error;

use crate::baseline::{Colors, JpegWriter};
use crate::decode::Metadata;
use crate::eight_bit;
use crate::exif::Exif;
use crate::media::Media;
use crate::quick_png::Compressor;
use crate::version_metadata::{self, XmpRules};

/// The JPEG encoder: jpeg-encoder, quality 92, no chroma subsampling.
pub const ENCODER_JPEG: &str = "jpeg-encoder-0.7.1/q92-444";
/// The lossless WebP encoder: image-webp with its predictor.
pub const ENCODER_WEBP: &str = "image-webp-0.2.4/lossless";
/// The PNG encoder.
pub const ENCODER_PNG: &str = "png-0.18.1/balanced";
/// The PNG encoder for files that leave the album. No peer makes these again to compare them.
pub(crate) const ENCODER_PNG_QUICK: &str = "quick-png";
/// For each encoder its three ids. Files with the first one have neither XMP nor IPTC: those without such metadata, and those of
/// the earliest programs. Files with the second one have XMP, IPTC or both; those with the third one have less of XMP
/// ([`XmpRules`]).
const ENCODER_IDS: [[&str; 3]; 3] = [
    [ENCODER_JPEG, "jpeg-encoder-0.7.1/q92-444/meta-2", "jpeg-encoder-0.7.1/q92-444/meta-3"],
    [ENCODER_WEBP, "image-webp-0.2.4/lossless/meta-2", "image-webp-0.2.4/lossless/meta-3"],
    [ENCODER_PNG, "png-0.18.1/balanced/meta-2", "png-0.18.1/balanced/meta-3"],
];
/// The ids of all encoders that can write a version.
pub const ENCODERS: [&str; 9] = [
    ENCODER_JPEG, ENCODER_WEBP, ENCODER_PNG, ENCODER_IDS[0][1], ENCODER_IDS[1][1], ENCODER_IDS[2][1],
    ENCODER_IDS[0][2], ENCODER_IDS[1][2], ENCODER_IDS[2][2],
];

/// JPEG quality of a version, from 1 to 100.
const QUALITY: u8 = 92;
/// Longest side of a WebP, in pixels.
pub(crate) const WEBP_SIDE_MAX: u32 = 16_383;
/// Longest side of a JPEG, in pixels.
const JPEG_SIDE_MAX: u32 = 65_535;
/// Most bytes of EXIF in a JPEG: together with its prefix `Exif\0\0` it must fit one segment.
const JPEG_EXIF_MAX: usize = 65_533 - 6;
/// Bytes of a colour profile that fit one segment of a JPEG, beside the length of the segment (2), the name `ICC_PROFILE` (12),
/// and which of how many segments it is (2) (ICC.1:2022, annex B.4).
const JPEG_ICC_CHUNK: usize = 65_535 - 2 - 12 - 2;

/// A version as it is stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Encoded {
    /// The file.
    pub bytes: Vec<u8>,
    /// The type of the file.
    pub media: Media,
    /// The encoder that wrote it, one of [`ENCODERS`].
    pub encoder: &'static str,
}

/// Why a raster could not be written.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum EncodeError {
    /// The number of samples does not fit the size, which is a bug in the code that made the raster.
    #[error("the raster holds {found} samples where its size needs {expected}")]
    SampleCount {
        /// What the size needs.
        expected: u64,
        /// What there is.
        found: u64,
    },
    /// The picture is too wide or too high for this type of file.
    #[error("{} holds at most {most} pixels a side, not {side}", media.name())]
    Side {
        /// Which kind.
        media: Media,
        /// The longer side.
        side: u32,
        /// The longest that it holds.
        most: u32,
    },
    /// Files of this type can be read, but not written.
    #[error("{} files are read, not written", media.name())]
    NotWritten {
        /// Which kind.
        media: Media,
    },
    /// The encoder failed.
    #[error("{encoder}: {reason}")]
    Encoder {
        /// Its id.
        encoder: &'static str,
        /// Its words.
        reason: String,
    },
}

impl EncodeError {
    /// A function that turns any error of this encoder into an [`EncodeError`].
    pub(crate) fn from_encoder(encoder: &'static str) -> impl Fn(&dyn std::fmt::Display) -> EncodeError {
        move |error| EncodeError::Encoder { encoder, reason: error.to_string() }
    }
}

/// Writes a version of a picture. `source` is the type of the original file.
///
/// The version is a JPEG if the source was a JPEG, a HEIC or camera RAW, and the picture has 8 bits and no alpha. Otherwise it is
/// lossless: a WebP, or a PNG if it has 16 bits or a side of more than 16,383 pixels.
///
/// The version keeps metadata without what is no longer true:
/// - EXIF, with the orientation reset and the thumbnail wiped; in a JPEG only if it fits one segment;
/// - the colour profile, unless it is for other channels;
/// - XMP, and in a JPEG also IPTC.
pub fn encode_version(raster: &Raster, source: Media, metadata: &Metadata) -> Result<Encoded, EncodeError> {
    encode_version_with(XmpRules::Meta3, raster, source, metadata)
}

fn encode_version_with(
    xmp_rules: XmpRules,
    raster: &Raster,
    source: Media,
    metadata: &Metadata,
) -> Result<Encoded, EncodeError> {
    let KeptMetadata { metadata, needs_third_id } = kept_metadata(raster, metadata, xmp_rules)?;
    let side = raster.width.max(raster.height);
    let encoded = match &raster.samples {
        Samples::U8(samples)
            if source.is_coded_as_jpeg() && !raster.channels.has_alpha() && side <= JPEG_SIDE_MAX =>
        {
            jpeg(samples, (raster.width, raster.height), raster.channels.colors(), QUALITY, &metadata)
        }
        Samples::U8(samples) if side <= WEBP_SIDE_MAX => webp(raster, samples, metadata),
        _ => png(raster, metadata, Compression::ForVersions),
    }?;
    Ok(if needs_third_id { with_third_id(encoded) } else { encoded })
}

/// Replaces the second id of an encoder by its third one.
fn with_third_id(encoded: Encoded) -> Encoded {
    Encoded { encoder: third_id(encoded.encoder), ..encoded }
}

/// The third id of an encoder for its second one; any other id as it is.
fn third_id(id: &'static str) -> &'static str {
    ENCODER_IDS.iter().find(|ids| ids[1] == id).map_or(id, |ids| ids[2])
}

/// Writes a version with the same bytes as the program that named this encoder: earlier programs kept less or more of the metadata (see
/// [`encode_version`] for the newest form).
pub fn encode_version_by(
    encoder: &str,
    raster: &Raster,
    source: Media,
    metadata: &Metadata,
) -> Result<Encoded, EncodeError> {
    if ENCODER_IDS.iter().any(|ids| ids[1] == encoder) {
        return encode_version_with(XmpRules::Meta2, raster, source, metadata);
    }
    if ENCODER_IDS.iter().any(|ids| ids[0] == encoder) {
        let (exif, icc) = (metadata.exif.clone(), metadata.icc.clone());
        let without_xmp_and_iptc = Metadata { exif, icc, ..Metadata::default() };
        return encode_version(raster, source, &without_xmp_and_iptc);
    }
    encode_version(raster, source, metadata)
}

/// Writes a picture as a PNG, WebP or JPEG. A PNG holds everything; a WebP is lossless, but has 8 bits; a JPEG has 8 bits and
/// white in place of transparency. Metadata is kept as in [`encode_version`].
pub fn encode_as(media: Media, raster: &Raster, metadata: &Metadata) -> Result<Encoded, EncodeError> {
    write_as(media, raster, metadata, Compression::ForVersions)
}

/// Writes a picture like [`encode_as`], but for a file that leaves the album. A PNG takes a fifth of the time, and photos become
/// no larger. A later version of this program may write other bytes, so no album may refer to them.
pub fn encode_file(media: Media, raster: &Raster, metadata: &Metadata) -> Result<Encoded, EncodeError> {
    write_as(media, raster, metadata, Compression::Quick)
}

/// How a PNG is compressed.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Compression {
    /// With the settings that the encoder's ids stand for, so that every peer writes the same bytes.
    ForVersions,
    /// Faster, for files that leave the album.
    Quick,
}

fn write_as(
    media: Media,
    raster: &Raster,
    metadata: &Metadata,
    compression: Compression,
) -> Result<Encoded, EncodeError> {
    let KeptMetadata { metadata, needs_third_id } = kept_metadata(raster, metadata, XmpRules::Meta3)?;
    let check_side = |most: u32| match raster.width.max(raster.height) {
        side if side > most => Err(EncodeError::Side { media, side, most }),
        _ => Ok(()),
    };
    let encoded = match media {
        Media::Jpeg => {
            check_side(JPEG_SIDE_MAX)?;
            let (samples, size) = (eight_bit::opaque_samples(raster), (raster.width, raster.height));
            jpeg(&samples, size, raster.channels.colors(), QUALITY, &metadata)
        }
        Media::Webp => {
            check_side(WEBP_SIDE_MAX)?;
            webp(raster, &eight_bit::samples(raster), metadata)
        }
        Media::Png => png(raster, metadata, compression),
        other => Err(EncodeError::NotWritten { media: other }),
    }?;
    Ok(if needs_third_id { with_third_id(encoded) } else { encoded })
}

/// What a written file keeps of a picture's metadata.
pub(crate) struct KeptMetadata {
    pub metadata: Metadata,
    /// Whether the rules `/meta-3` left out more of the XMP than those before. Then the file needs the third id of its encoder.
    needs_third_id: bool,
}

/// The metadata that a file of this picture keeps.
pub(crate) fn kept_metadata(
    raster: &Raster,
    metadata: &Metadata,
    xmp_rules: XmpRules,
) -> Result<KeptMetadata, EncodeError> {
    check_sample_count(raster.samples.len(), (raster.width, raster.height), raster.channels.count())?;
    Ok(metadata_for_shape(raster.shape(), metadata, xmp_rules))
}

fn metadata_for_shape(shape: Shape, metadata: &Metadata, xmp_rules: XmpRules) -> KeptMetadata {
    let size = (shape.width, shape.height);
    let exif = metadata.exif.as_deref().and_then(Exif::new);
    let icc = metadata.icc.as_deref().filter(|icc| icc_fits(icc, shape));
    let xmp_by = |rules| version_metadata::xmp_of_version(metadata.xmp.as_deref()?, size, rules);
    let xmp = xmp_by(xmp_rules);
    let needs_third_id = xmp != xmp_by(XmpRules::Meta2);
    let metadata = Metadata {
        exif: exif.map(|exif| exif.patched_for_version(shape.width, shape.height)),
        icc: icc.map(<[u8]>::to_vec),
        xmp,
        iptc: metadata.iptc.as_deref().and_then(version_metadata::iptc_of_version),
    };
    KeptMetadata { metadata, needs_third_id }
}

/// Checks that a picture of this size has as many samples as it needs.
fn check_sample_count(found: usize, (width, height): (u32, u32), channels: usize) -> Result<(), EncodeError> {
    let (found, expected) = (found as u64, u64::from(width) * u64::from(height) * channels as u64);
    if expected == found && found > 0 { Ok(()) } else { Err(EncodeError::SampleCount { expected, found }) }
}

/// Whether a profile is for the colours of the picture: bytes 16 to 19 of its header (ICC.1:2022 §7.2.6).
fn icc_fits(icc: &[u8], shape: Shape) -> bool {
    let color_space: &[u8] = if shape.channels.colors() == 1 { b"GRAY" } else { b"RGB " };
    icc.get(16..20) == Some(color_space)
}

/// The first id of an encoder, or its second one if the file has XMP or IPTC.
fn encoder_id(first_id: &'static str, has_xmp_or_iptc: bool) -> &'static str {
    let ids = ENCODER_IDS.iter().find(|ids| has_xmp_or_iptc && ids[0] == first_id);
    ids.map_or(first_id, |ids| ids[1])
}

/// A baseline JPEG of one colour, which is gray, or of three.
pub(crate) fn jpeg(
    samples: &[u8],
    size: (u32, u32),
    colors: usize,
    quality: u8,
    metadata: &Metadata,
) -> Result<Encoded, EncodeError> {
    check_sample_count(samples.len(), size, colors)?;
    let (mut writer, encoder) = start_jpeg(size, colors, quality, metadata)?;
    writer.add_rows(samples);
    Ok(Encoded { bytes: writer.finish(), media: Media::Jpeg, encoder })
}

/// Begins the JPEG that [`encode_file`] writes of a picture without alpha. Also returns the id of the encoder.
pub(crate) fn start_jpeg_file(
    shape: Shape,
    metadata: &Metadata,
) -> Result<(JpegWriter, &'static str), EncodeError> {
    let KeptMetadata { metadata, needs_third_id } = metadata_for_shape(shape, metadata, XmpRules::Meta3);
    let (writer, id) = start_jpeg((shape.width, shape.height), shape.channels.colors(), QUALITY, &metadata)?;
    Ok((writer, if needs_third_id { third_id(id) } else { id }))
}

/// Begins a JPEG with this metadata. Also returns the id of the encoder.
fn start_jpeg(
    size: (u32, u32),
    colors: usize,
    quality: u8,
    metadata: &Metadata,
) -> Result<(JpegWriter, &'static str), EncodeError> {
    let to_error = EncodeError::from_encoder(ENCODER_JPEG);
    // Application segments, each with its number: 1 (APP1) for EXIF and XMP, 13 for IPTC, 2 for the colour profile.
    let mut segments = Vec::new();
    let exif = metadata.exif.as_deref().filter(|exif| exif.len() <= JPEG_EXIF_MAX);
    segments.extend(exif.map(|exif| (1, [b"Exif\0\0", exif].concat())));
    let xmp = metadata.xmp.as_deref();
    segments.extend(xmp.map(|xmp| (1, [version_metadata::XMP_HEAD, xmp].concat())));
    let iptc = metadata.iptc.as_deref();
    segments.extend(iptc.map(|sets| (13, version_metadata::iptc_segment(sets))));
    if let Some(icc) = &metadata.icc {
        let chunks = icc.chunks(JPEG_ICC_CHUNK);
        let count = u8::try_from(chunks.len()).map_err(|_| to_error(&"the colour profile is too long"))?;
        let segment =
            |(number, chunk): (u8, &[u8])| (2, [&b"ICC_PROFILE\0"[..], &[number, count], chunk].concat());
        segments.extend((1..=count).zip(chunks).map(segment));
    }
    let to_u16 = |side: u32| u16::try_from(side).map_err(|error| to_error(&error));
    let size = (to_u16(size.0)?, to_u16(size.1)?);
    let colors = if colors == 1 { Colors::Gray } else { Colors::Rgb };
    Ok((
        JpegWriter::new(size, colors, quality, &segments),
        encoder_id(ENCODER_JPEG, xmp.is_some() || iptc.is_some()),
    ))
}

fn webp(raster: &Raster, samples: &[u8], metadata: Metadata) -> Result<Encoded, EncodeError> {
    let mut bytes = Vec::new();
    let has_xmp = metadata.xmp.is_some();
    let mut writer = image_webp::WebPEncoder::new(&mut bytes);
    if let Some(exif) = metadata.exif {
        writer.set_exif_metadata(exif);
    }
    if let Some(icc) = metadata.icc {
        writer.set_icc_profile(icc);
    }
    if let Some(xmp) = metadata.xmp {
        writer.set_xmp_metadata(xmp);
    }
    let color = match raster.channels.count() {
        1 => image_webp::ColorType::L8,
        2 => image_webp::ColorType::La8,
        3 => image_webp::ColorType::Rgb8,
        _ => image_webp::ColorType::Rgba8,
    };
    writer
        .encode(samples, raster.width, raster.height, color)
        .map_err(|error| EncodeError::from_encoder(ENCODER_WEBP)(&error))?;
    Ok(Encoded { bytes, media: Media::Webp, encoder: encoder_id(ENCODER_WEBP, has_xmp) })
}

/// The header of the PNG that [`encode_file`] writes of a picture with 8 bits.
pub(crate) fn png_file_info(shape: Shape, metadata: &Metadata) -> png::Info<'static> {
    png_info(shape, png::BitDepth::Eight, metadata_for_shape(shape, metadata, XmpRules::Meta3).metadata)
}

/// The header of a PNG with this metadata.
fn png_info(shape: Shape, depth: png::BitDepth, metadata: Metadata) -> png::Info<'static> {
    let mut info = png::Info::with_size(shape.width, shape.height);
    info.color_type = match shape.channels.count() {
        1 => png::ColorType::Grayscale,
        2 => png::ColorType::GrayscaleAlpha,
        3 => png::ColorType::Rgb,
        _ => png::ColorType::Rgba,
    };
    info.bit_depth = depth;
    info.exif_metadata = metadata.exif.map(Cow::Owned);
    info.icc_profile = metadata.icc.map(Cow::Owned);
    // The XMP is always UTF-8: `xmp_of_version` keeps no other packet.
    let xmp = metadata.xmp.and_then(|xmp| String::from_utf8(xmp).ok());
    info.utf8_text.extend(xmp.map(|xmp| png::text_metadata::ITXtChunk::new("XML:com.adobe.xmp", xmp)));
    info
}

fn png(raster: &Raster, metadata: Metadata, compression: Compression) -> Result<Encoded, EncodeError> {
    let to_error = |error: png::EncodingError| EncodeError::from_encoder(ENCODER_PNG)(&error);
    let (depth, samples): (_, Cow<[u8]>) = match &raster.samples {
        Samples::U8(samples) => (png::BitDepth::Eight, Cow::Borrowed(samples)),
        Samples::U16(samples) => {
            (png::BitDepth::Sixteen, samples.iter().flat_map(|sample| sample.to_be_bytes()).collect())
        }
    };
    let info = png_info(raster.shape(), depth, metadata);
    let has_xmp = !info.utf8_text.is_empty();
    let mut bytes = Vec::new();
    let mut encoder = png::Encoder::with_info(&mut bytes, info).map_err(to_error)?;
    if compression == Compression::ForVersions {
        encoder.set_compression(png::Compression::Balanced);
    }
    let mut writer = encoder.write_header().map_err(to_error)?;
    match compression {
        Compression::ForVersions => writer.write_image_data(&samples).map_err(to_error)?,
        Compression::Quick => {
            let pixel_bytes = samples.len() / (raster.width as usize * raster.height as usize);
            let mut compressor =
                Compressor::new(pixel_bytes * raster.width as usize, pixel_bytes, raster.height);
            compressor.write_rows(&samples, &mut writer).map_err(to_error)?;
        }
    }
    writer.finish().map_err(to_error)?;
    let encoder = match compression {
        Compression::ForVersions => encoder_id(ENCODER_PNG, has_xmp),
        Compression::Quick => ENCODER_PNG_QUICK,
    };
    Ok(Encoded { bytes, media: Media::Png, encoder })
}
