//! Writes a picture with 8 bits as a lossless WebP, with the crate image-webp.

use filters::Raster;

use super::ids::{ENCODER_WEBP, encoder_id};
use super::{EncodeError, Encoded};
use crate::decode::Metadata;
use crate::media::Media;

/// `samples` are those of `raster`, with 8 bits. A WebP has no place for IPTC, so that is left out.
pub(super) fn write_webp(
    raster: &Raster,
    samples: &[u8],
    metadata: Metadata,
) -> Result<Encoded, EncodeError> {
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
        .map_err(|error| EncodeError::of_encoder(ENCODER_WEBP, error))?;
    Ok(Encoded { bytes, media: Media::Webp, encoder: encoder_id(ENCODER_WEBP, has_xmp) })
}
