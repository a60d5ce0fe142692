//! Writes a picture as a PNG. A *version* is a filtered picture in an album, which other peers make again to check it.

use std::borrow::Cow;
use std::io;

use filters::{Raster, Samples, Shape};

use super::ids::{ENCODER_PNG, ENCODER_PNG_QUICK, encoder_id};
use super::metadata::metadata_for_shape;
use super::{EncodeError, Encoded};
use crate::decode::Metadata;
use crate::media::Media;
use crate::quick_png::QuickPng;
use crate::version_metadata::XmpRules;

/// How a PNG is compressed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Compression {
    /// With the settings that the encoder's ids stand for, so that every peer writes the same bytes.
    ForVersions,
    /// Several times as fast, for files that leave the album.
    Quick,
}

pub(super) fn write_png(
    raster: &Raster,
    metadata: Metadata,
    compression: Compression,
) -> Result<Encoded, EncodeError> {
    let (depth, samples): (_, Cow<[u8]>) = match &raster.samples {
        Samples::U8(samples) => (png::BitDepth::Eight, Cow::Borrowed(samples)),
        Samples::U16(samples) => {
            (png::BitDepth::Sixteen, samples.iter().flat_map(|sample| sample.to_be_bytes()).collect())
        }
    };
    let info = png_info(raster.shape(), depth, metadata);
    let has_xmp = !info.utf8_text.is_empty();

    let (bytes, encoder) = match compression {
        Compression::ForVersions => (compress_for_version(info, &samples), encoder_id(ENCODER_PNG, has_xmp)),
        Compression::Quick => (compress_quickly(info, &samples), ENCODER_PNG_QUICK),
    };
    let bytes = bytes.map_err(|error| EncodeError::of_encoder(ENCODER_PNG, error))?;
    Ok(Encoded { bytes, media: Media::Png, encoder })
}

fn compress_for_version(info: png::Info<'static>, samples: &[u8]) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let mut encoder = png::Encoder::with_info(&mut bytes, info)?;
    encoder.set_compression(png::Compression::Balanced);

    let mut writer = encoder.write_header()?;
    writer.write_image_data(samples)?;
    writer.finish()?;
    Ok(bytes)
}

fn compress_quickly(info: png::Info<'static>, samples: &[u8]) -> io::Result<Vec<u8>> {
    let mut file = QuickPng::new(info)?;
    file.add_rows(samples)?;
    file.finish()
}

/// The header of the PNG that [`encode_file`](super::encode_file) writes of a picture with 8 bits. For a caller that writes the
/// rows itself.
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
