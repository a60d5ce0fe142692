//! Writes a picture as a JPEG: packs its metadata into *segments*, the pieces of at most 64 KiB in which a JPEG has it, and
//! hands them with the pixels to our own encoder, [`JpegWriter`].
//!
//! [`write_jpeg`] writes a whole picture. [`start_jpeg_file`] is for a caller that adds the rows itself. Our encoder keeps the
//! colour of every pixel, so [`write_subsampled_jpeg`] leaves small files to the crate `jpeg-encoder`.

use filters::Shape;

use super::ids::{ENCODER_JPEG, encoder_id, meta_3_id};
use super::metadata::{KeptMetadata, metadata_for_shape};
use super::{EncodeError, Encoded, QUALITY, check_sample_count};
use crate::baseline_encoder::{Colors, JpegWriter};
use crate::decode::Metadata;
use crate::jpeg_metadata;
use crate::media::Media;
use crate::version_metadata::XmpRules;

/// Most bytes of EXIF in a JPEG: together with its prefix `Exif\0\0` it must fit one segment.
const JPEG_EXIF_MAX: usize = 65_533 - 6;
/// Bytes of a colour profile that fit one segment of a JPEG, beside the length of the segment (2), the name `ICC_PROFILE` (12),
/// and which of how many segments it is (2) (ICC.1:2022, annex B.4).
const JPEG_ICC_CHUNK: usize = 65_535 - 2 - 12 - 2;

fn to_error(error: impl ToString) -> EncodeError {
    EncodeError::of_encoder(ENCODER_JPEG, error)
}

/// Writes a JPEG. `colors` is the number of samples in a pixel: 1 for gray, 3 for red, green and blue.
pub(crate) fn write_jpeg(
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

/// Writes a JPEG of red, green and blue in which each four pixels share their colour (4:2:0), as libjpeg does by default.
pub(super) fn write_subsampled_jpeg(
    samples: &[u8],
    (width, height): (u16, u16),
    quality: u8,
    metadata: &Metadata,
) -> Result<Vec<u8>, EncodeError> {
    let mut bytes = Vec::new();
    let mut encoder = jpeg_encoder::Encoder::new(&mut bytes, quality);
    encoder.set_sampling_factor(jpeg_encoder::SamplingFactor::R_4_2_0);
    encoder.set_chroma_subsampling_method(jpeg_encoder::ChromaSubsamplingMethod::Average);

    for (number, content) in metadata_segments(metadata)? {
        encoder.add_app_segment(number, content).map_err(to_error)?;
    }
    encoder.encode(samples, width, height, jpeg_encoder::ColorType::Rgb).map_err(to_error)?;
    Ok(bytes)
}

/// Begins the JPEG that [`encode_file`](super::encode_file) writes of a picture without alpha. Also returns the id of the encoder.
pub(crate) fn start_jpeg_file(
    shape: Shape,
    metadata: &Metadata,
) -> Result<(JpegWriter, &'static str), EncodeError> {
    let KeptMetadata { metadata, needs_meta_3_id } = metadata_for_shape(shape, metadata, XmpRules::Meta3);
    let (writer, id) = start_jpeg((shape.width, shape.height), shape.channels.colors(), QUALITY, &metadata)?;
    Ok((writer, if needs_meta_3_id { meta_3_id(id) } else { id }))
}

/// Begins a JPEG with this metadata. Also returns the id of the encoder.
fn start_jpeg(
    size: (u32, u32),
    colors: usize,
    quality: u8,
    metadata: &Metadata,
) -> Result<(JpegWriter, &'static str), EncodeError> {
    let to_u16 = |side: u32| u16::try_from(side).map_err(to_error);
    let size = (to_u16(size.0)?, to_u16(size.1)?);
    let colors = if colors == 1 { Colors::Gray } else { Colors::Rgb };
    Ok((
        JpegWriter::new(size, colors, quality, &metadata_segments(metadata)?),
        encoder_id(ENCODER_JPEG, metadata.xmp.is_some() || metadata.iptc.is_some()),
    ))
}

/// Application segments, each with its number: 1 (APP1) for EXIF and XMP, 13 for IPTC, 2 for the colour profile.
fn metadata_segments(metadata: &Metadata) -> Result<Vec<(u8, Vec<u8>)>, EncodeError> {
    let mut segments = Vec::new();
    let exif = metadata.exif.as_deref().filter(|exif| exif.len() <= JPEG_EXIF_MAX);
    segments.extend(exif.map(|exif| (1, [b"Exif\0\0", exif].concat())));
    let xmp = metadata.xmp.as_deref();
    segments.extend(xmp.map(|xmp| (1, [jpeg_metadata::XMP_HEAD, xmp].concat())));
    let iptc = metadata.iptc.as_deref();
    segments.extend(iptc.map(|sets| (13, jpeg_metadata::iptc_segment(sets))));
    if let Some(icc) = &metadata.icc {
        let chunks = icc.chunks(JPEG_ICC_CHUNK);
        let count = u8::try_from(chunks.len()).map_err(|_| to_error("the colour profile is too long"))?;
        let segment =
            |(number, chunk): (u8, &[u8])| (2, [&b"ICC_PROFILE\0"[..], &[number, count], chunk].concat());
        segments.extend((1..=count).zip(chunks).map(segment));
    }
    Ok(segments)
}
