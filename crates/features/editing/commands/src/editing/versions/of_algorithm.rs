//! Turns the file that an algorithm of a job service has made into a version. Every member will store it, so it gets the format
//! that an album gives to versions: the result for a phone's photo is a JPEG, also if the service sends a PNG.

use std::borrow::Cow;

use codec::{Decoded, Media};
use decoder::explain::ExplainedError as _;
use filters::{Raster, Samples};
use lab_client::ALGORITHM_ENGINE;

use commands_core::prelude::*;

/// `result` is the decoded `file`, and `source` the format of the photo, if it is known.
pub(crate) fn version_of_algorithm(
    file: Vec<u8>,
    result: &Decoded,
    source: Option<Media>,
) -> Result<versions::Version> {
    let Decoded { probe, metadata, .. } = result;
    let raster = without_unused_alpha(&result.raster);

    // Encoding a JPEG again would only lose detail, and a file in the photo's own format fits already.
    let (bytes, media) = match source {
        Some(source) if probe.media != Media::Jpeg && probe.media != source => {
            let encoded =
                codec::encode_version(&raster, source, metadata).map_err(|error| error.failure())?;
            (encoded.bytes, encoded.media)
        }
        _ => (file, probe.media),
    };

    let preview = codec::preview_with_profile(&raster, codec::PREVIEW_SIDE_MAX, metadata.icc.as_deref());
    Ok(versions::Version {
        bytes,
        preview: preview.map_err(|error| error.failure())?,
        pixels: result.raster.pixel_hash(),
        media,
        width: raster.width,
        height: raster.height,
        pixel_engine: ALGORITHM_ENGINE.into(),
        encoder: ALGORITHM_ENGINE.into(),
        taken: None,
        damaged: false,
    })
}

/// Some programs write an alpha channel although nothing is transparent. That alone would rule out a JPEG.
fn without_unused_alpha(raster: &Raster) -> Cow<'_, Raster> {
    let is_opaque = |pixel: &[u8]| pixel.last() == Some(&u8::MAX);

    match &raster.samples {
        Samples::U8(samples)
            if raster.channels.has_alpha() && samples.chunks(raster.channels.count()).all(is_opaque) =>
        {
            codec::shown(raster).map_or(Cow::Borrowed(raster), Cow::Owned)
        }
        _ => Cow::Borrowed(raster),
    }
}

#[cfg(test)]
mod tests {
    use filters::Channels;

    use super::*;

    #[test]
    fn the_result_for_a_photo_is_a_jpeg_unless_it_is_transparent() {
        let heic = Media::from_mime("image/heic").unwrap();

        for (source, sent, alpha, stored) in [
            (heic, Media::Png, 255, Media::Jpeg),
            (heic, Media::Jpeg, 255, Media::Jpeg),
            (Media::Jpeg, Media::Png, 255, Media::Jpeg),
            (Media::Jpeg, Media::Png, 254, Media::Webp),
            (Media::Webp, Media::Png, 255, Media::Webp),
            (Media::Png, Media::Png, 255, Media::Png),
        ] {
            let samples = Samples::U8([10, 90, 200, alpha].repeat(64));
            let raster = Raster::new(8, 8, Channels::Rgba, samples).unwrap();
            let file = codec::encode_file(sent, &raster, &codec::Metadata::default()).unwrap().bytes;
            let result = codec::decode(&file, &codec::Limits::default()).unwrap();

            let version = version_of_algorithm(file.clone(), &result, Some(source)).unwrap();
            assert_eq!(version.media, stored, "{sent:?} for {source:?}");
            assert_eq!(Media::sniff(&version.bytes).unwrap(), stored);
            assert_eq!(version.bytes == file, sent == stored);
        }
    }
}
