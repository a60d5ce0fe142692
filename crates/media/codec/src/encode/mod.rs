//! The entry points for writing a picture to a file. They choose the format and the metadata, and leave the rest to `jpeg`,
//! `webp` or `png`.
//!
//! | function | writes |
//! |---|---|
//! | [`encode_version`] | a *version*: a filtered picture as an album keeps it |
//! | [`encode_filtered`] | the same, without the boxes around faces that its recipe has moved |
//! | [`encode_version_by`] | a version once more, with the bytes that the encoder which it names gave |
//! | [`encode_as`] | the same bytes as for a version, but in a format that the caller chooses |
//! | [`encode_file`] | a file for other programs, whose bytes no peer has to make again |
//! | [`encode_jpeg_file`] | the same as a JPEG of a chosen quality |

mod error;
mod ids;
mod jpeg;
mod metadata;
mod png;
mod webp;

use filters::{Raster, Recipe, Samples};

pub(crate) use self::png::png_file_info;
use self::png::{Compression, write_png};
use crate::decode::{Metadata, Probe};
use crate::eight_bit;
use crate::media::Media;
use crate::version_metadata::{XmpRules, xmp_of_version};
pub use error::EncodeError;
pub(crate) use ids::ENCODER_PNG_QUICK;
use ids::{ENCODER_IDS, meta_3_id, meta_4_id};
pub use ids::{ENCODER_JPEG, ENCODER_PNG, ENCODER_WEBP, ENCODERS};
pub(crate) use jpeg::{start_jpeg_file, write_jpeg};
use metadata::KeptMetadata;
pub(crate) use metadata::kept_metadata;
use webp::write_webp;

/// JPEG quality of a version, from 1 to 100.
const QUALITY: u8 = 92;
/// From this quality on, a JPEG keeps the colour of every pixel. libvips and ImageMagick draw the same line.
const FULL_COLOUR_QUALITY_MIN: u8 = 90;
/// Longest side of a WebP, in pixels.
pub(crate) const WEBP_SIDE_MAX: u32 = 16_383;
/// Longest side of a JPEG, in pixels.
const JPEG_SIDE_MAX: u32 = 65_535;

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

/// Writes the version that a recipe has made of the original with this header and metadata. It is that of [`encode_version`],
/// unless this would have boxes around faces that are elsewhere now. A lossy WebP counts as a JPEG, since a lossless version of it
/// would be many times as large.
pub fn encode_filtered(
    raster: &Raster,
    recipe: &Recipe,
    probe: &Probe,
    metadata: &Metadata,
) -> Result<Encoded, EncodeError> {
    let kept_xmp = |metadata: &Metadata| {
        xmp_of_version(metadata.xmp.as_deref()?, (raster.width, raster.height), XmpRules::Meta3)
    };

    let source = if probe.is_lossy_webp { Media::Jpeg } else { probe.media };

    // The boxes stay if the recipe has not moved the faces. Otherwise the encoder's id says that they were left out.
    if kept_xmp(&metadata.after_recipe(probe, recipe)) == kept_xmp(metadata) {
        encode_version(raster, source, metadata)
    } else {
        encode_without_face_boxes(raster, source, metadata)
    }
}

fn encode_without_face_boxes(
    raster: &Raster,
    source: Media,
    metadata: &Metadata,
) -> Result<Encoded, EncodeError> {
    let encoded = encode_version(raster, source, &metadata.without_face_boxes())?;
    Ok(Encoded { encoder: meta_4_id(encoded.encoder), ..encoded })
}

fn encode_version_with(
    xmp_rules: XmpRules,
    raster: &Raster,
    source: Media,
    metadata: &Metadata,
) -> Result<Encoded, EncodeError> {
    let side = raster.width.max(raster.height);
    let fits_jpeg = source.is_coded_as_jpeg() && !raster.channels.has_alpha() && side <= JPEG_SIDE_MAX;
    let media = match raster.samples {
        Samples::U8(_) if fits_jpeg => Media::Jpeg,
        Samples::U8(_) if side <= WEBP_SIDE_MAX => Media::Webp,
        _ => Media::Png,
    };
    write_as(media, raster, metadata, xmp_rules, Compression::ForVersions)
}

/// Writes a version with the bytes that the id `encoder` stands for, so that a peer can compare them. Earlier releases of
/// calotype kept no XMP and IPTC, or more of the XMP; their ids say so.
pub fn encode_version_by(
    encoder: &str,
    raster: &Raster,
    source: Media,
    metadata: &Metadata,
) -> Result<Encoded, EncodeError> {
    // The versions of a lossy WebP are lossless WebPs or JPEGs, depending on the release that made them.
    let source =
        if source == Media::Webp && encoder.starts_with(ENCODER_JPEG) { Media::Jpeg } else { source };

    if ENCODER_IDS.iter().any(|ids| ids.meta_4 == encoder) {
        return encode_without_face_boxes(raster, source, metadata);
    }
    if ENCODER_IDS.iter().any(|ids| ids.meta_2 == encoder) {
        return encode_version_with(XmpRules::Meta2, raster, source, metadata);
    }
    if ENCODER_IDS.iter().any(|ids| ids.plain == encoder) {
        let (exif, icc) = (metadata.exif.clone(), metadata.icc.clone());
        let without_xmp_and_iptc = Metadata { exif, icc, ..Metadata::default() };
        return encode_version(raster, source, &without_xmp_and_iptc);
    }
    encode_version(raster, source, metadata)
}

/// Writes a picture as a PNG, WebP or JPEG. A PNG holds everything; a WebP is lossless, but has 8 bits; a JPEG has 8 bits and
/// white in place of transparency. Metadata is kept as in [`encode_version`].
pub fn encode_as(media: Media, raster: &Raster, metadata: &Metadata) -> Result<Encoded, EncodeError> {
    write_as(media, raster, metadata, XmpRules::Meta3, Compression::ForVersions)
}

/// Writes a picture like [`encode_as`], but for a file that leaves the album. A PNG takes a fifth of the time, and photos become
/// no larger. A later release of this program may write other bytes, so no album may refer to them.
pub fn encode_file(media: Media, raster: &Raster, metadata: &Metadata) -> Result<Encoded, EncodeError> {
    write_as(media, raster, metadata, XmpRules::Meta3, Compression::Quick)
}

/// Writes a JPEG like [`encode_file`], with a quality from 1 to 100 on the scale of libjpeg.
pub fn encode_jpeg_file(raster: &Raster, metadata: &Metadata, quality: u8) -> Result<Vec<u8>, EncodeError> {
    let KeptMetadata { metadata, .. } = kept_metadata(raster, metadata, XmpRules::Meta3)?;
    let (Ok(width), Ok(height)) = (u16::try_from(raster.width), u16::try_from(raster.height)) else {
        let side = raster.width.max(raster.height);
        return Err(EncodeError::Side { media: Media::Jpeg, side, most: JPEG_SIDE_MAX });
    };

    let (samples, colors) = (eight_bit::opaque_samples(raster), raster.channels.colors());
    if colors == 3 && quality < FULL_COLOUR_QUALITY_MIN {
        return jpeg::write_subsampled_jpeg(&samples, (width, height), quality, &metadata);
    }
    Ok(write_jpeg(&samples, (raster.width, raster.height), colors, quality, &metadata)?.bytes)
}

fn write_as(
    media: Media,
    raster: &Raster,
    metadata: &Metadata,
    xmp_rules: XmpRules,
    compression: Compression,
) -> Result<Encoded, EncodeError> {
    let KeptMetadata { metadata, needs_meta_3_id } = kept_metadata(raster, metadata, xmp_rules)?;
    let check_side = |most: u32| match raster.width.max(raster.height) {
        side if side > most => Err(EncodeError::Side { media, side, most }),
        _ => Ok(()),
    };
    let encoded = match media {
        Media::Jpeg => {
            check_side(JPEG_SIDE_MAX)?;
            let (samples, size) = (eight_bit::opaque_samples(raster), (raster.width, raster.height));
            write_jpeg(&samples, size, raster.channels.colors(), QUALITY, &metadata)
        }
        Media::Webp => {
            check_side(WEBP_SIDE_MAX)?;
            write_webp(raster, &eight_bit::samples(raster), metadata)
        }
        Media::Png => write_png(raster, metadata, compression),
        other => Err(EncodeError::NotWritten { media: other }),
    }?;
    // The encoder's id says if the newest rules for XMP made a difference to this file.
    Ok(if needs_meta_3_id { Encoded { encoder: meta_3_id(encoded.encoder), ..encoded } } else { encoded })
}

/// Checks that a picture of this size has as many samples as it needs.
fn check_sample_count(found: usize, (width, height): (u32, u32), channels: usize) -> Result<(), EncodeError> {
    let (found, expected) = (found as u64, u64::from(width) * u64::from(height) * channels as u64);
    if expected == found && found > 0 { Ok(()) } else { Err(EncodeError::SampleCount { expected, found }) }
}
