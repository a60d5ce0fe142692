//! The entry points for reading a picture file.
//!
//! All of them go the same way: [`sniff`] tells the type of the file, [`Opened::new`] reads its header and checks the size
//! against the limits, and only then the pixels are read and turned upright. The `probe` functions stop after the header.
//!
//! | | header | pixels |
//! |---|---|---|
//! | the whole picture, for filters | [`probe`], or [`describe`] with the metadata | [`decode()`], or [`open_rows`] to take them row by row |
//! | a check of the whole file, and a preview | [`probe_for_preview`] | [`decode_for_preview`] |
//! | only a preview | [`probe_for_preview`] | [`decode_small`] |

mod cmyk;
mod dates;
mod earlier;
mod hdr;
mod ids;
mod image_crate;
mod opened;
mod rows;
mod types;

use std::panic::{AssertUnwindSafe, catch_unwind};

use filters::{Raster, Samples};

use crate::media::Media;
use crate::{CodecError, jpeg, orient};
pub use dates::is_dated_by_last_change;
pub(crate) use dates::{Dates, FirstBlocks};
pub use earlier::{for_earlier_decoder, for_earlier_releases, forget_found_colour_space};
pub use hdr::{Hdr, has_hdr_mark, png_without_colour_codes, without_hdr_mark};
pub use ids::{DECODERS, pixel_engine, pixel_engines};
pub(crate) use ids::{GIF_CLIP_DECODER, WEBP_CLIP_DECODER};
pub(crate) use image_crate::PNG_CHUNK_BYTES_MAX;
use opened::{Opened, Purpose, Reader};
pub use rows::{PictureRows, open_rows};
pub use types::{Decoded, Description, Limits, Metadata, Probe};

/// Fewest pixels of the long side when a picture is decoded at a smaller size. That is twice the side of a preview, as
/// in libvips, because a picture that is decoded at a smaller size is sharper than a resampled one.
const REDUCED_SIDE_MIN: u16 = 2 * crate::PREVIEW_SIDE_MAX as u16;
/// Most pixels of a picture of which only a preview is made, as a multiple of [`Limits::pixels_max`]. Phones make 200 megapixels,
/// panoramas have more.
pub const PREVIEW_PIXELS_FACTOR: u64 = 8;

/// Reads the header: the type and the size. No memory is allocated for the size that it claims.
pub fn probe(bytes: &[u8], limits: &Limits) -> Result<Probe, CodecError> {
    with_opened(Purpose::Pixels, bytes, limits, |opened| Ok(opened.probe))
}

/// The same for [`decode_for_preview`]: a large JPEG or HEIC may have more pixels than the limits allow.
pub fn probe_for_preview(bytes: &[u8], limits: &Limits) -> Result<Probe, CodecError> {
    with_opened(Purpose::Preview, bytes, limits, |opened| Ok(opened.probe))
}

/// Reads all that [`decode()`] would give but the pixels. It does not notice damage behind the header.
pub fn describe(bytes: &[u8], limits: &Limits) -> Result<Description, CodecError> {
    with_opened(Purpose::Pixels, bytes, limits, |opened| Ok(opened.describe()))
}

/// Decodes the first picture of a file and turns it upright.
/// A damaged JPEG still gives the pixels that it has; then [`Decoded::damaged`] says what is wrong.
pub fn decode(bytes: &[u8], limits: &Limits) -> Result<Decoded, CodecError> {
    with_opened(Purpose::Pixels, bytes, limits, Opened::decode)
}

/// Decodes a whole file to check it and to make a preview. A JPEG or HEIC with more pixels than the limits allow is decoded at a smaller
/// size.
pub fn decode_for_preview(bytes: &[u8], limits: &Limits) -> Result<Decoded, CodecError> {
    with_opened(Purpose::Preview, bytes, limits, Opened::decode)
}

/// As [`decode_for_preview`], but a large ordinary JPEG without any fault comes out at a quarter of its width and height, and a
/// phone's HEIC at a half, a quarter or an eighth. The size and the pixels may change with any release of this program.
pub fn check_for_preview(bytes: &[u8], limits: &Limits) -> Result<Decoded, CodecError> {
    /// The quarter must be larger than a preview by a half, so that scaling it down smooths its edges.
    const SIDE_MIN: u32 = 6 * crate::PREVIEW_SIDE_MAX;
    with_opened(Purpose::Preview, bytes, limits, |opened| {
        if let Reader::Jpeg(jpeg, jpeg::Headers { size, channels, .. }) = opened.reader
            && size.0.max(size.1) >= SIDE_MIN
            && !opened.probe.only_small
            && let Some(samples) = jpeg::baseline_decoder::decode_quarter(jpeg, size)
        {
            let (width, height) = (size.0.div_ceil(4), size.1.div_ceil(4));
            let stored = Raster { width, height, channels, samples: Samples::U8(samples) };
            let Opened { probe, metadata, notes, .. } = opened;
            let raster = orient::turn_upright(stored, probe.orientation);
            return Ok(Decoded { raster, probe, damaged: None, notes, metadata });
        }
        if let Some(raster) = reduced_heic(&opened).transpose()? {
            let Opened { probe, metadata, notes, .. } = opened;
            return Ok(Decoded { raster, probe, damaged: None, notes, metadata });
        }
        opened.decode()
    })
}

/// Decodes a file just well enough for [`preview()`](crate::preview()): a large JPEG or HEIC at a half, a quarter or an eighth
/// of its size, all other files as [`decode()`] does. Of a HEIC with a thumbnail that is as large as a preview, only that is decoded.
/// The size and the pixels may change with any release of this program.
pub fn decode_small(bytes: &[u8], limits: &Limits) -> Result<Raster, CodecError> {
    with_opened(Purpose::Preview, bytes, limits, |opened| {
        if let Reader::Jpeg(jpeg, headers) = &opened.reader
            && let Some(raster) = jpeg::reduced(jpeg, headers, REDUCED_SIDE_MIN)
        {
            return Ok(orient::turn_upright(raster, opened.probe.orientation));
        }
        #[cfg(feature = "heic")]
        if let Reader::Heic(_, filters::Channels::Rgb, _) = opened.reader
            && !opened.probe.is_hdr()
            && let Some(thumbnail) =
                crate::heic::large_thumbnail(bytes, (opened.probe.width, opened.probe.height), limits)
        {
            return Ok(thumbnail);
        }
        reduced_heic(&opened).unwrap_or_else(|| Ok(opened.decode()?.raster))
    })
}

/// A phone's HEIC at a smaller size; `None` for all other files.
fn reduced_heic(opened: &Opened) -> Option<Result<Raster, CodecError>> {
    match opened.reader {
        #[cfg(feature = "heic")]
        Reader::Heic(bytes, ..) if !opened.probe.only_small => crate::heic::grid_of(bytes)?.decode_reduced(),
        _ => None,
    }
}

/// Reads the header of a file, and calls `then` with it. A panic in either step becomes an error.
fn with_opened<'a, T>(
    purpose: Purpose,
    bytes: &'a [u8],
    limits: &Limits,
    then: impl FnOnce(Opened<'a>) -> Result<T, CodecError>,
) -> Result<T, CodecError> {
    let media = sniff(bytes, limits)?;
    catch_panics(media, || then(Opened::new(purpose, media, bytes, limits)?))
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
    catch_unwind(AssertUnwindSafe(decode))
        .unwrap_or_else(|_| Err(CodecError::damaged(media.name(), "it upsets the decoder")))
}
