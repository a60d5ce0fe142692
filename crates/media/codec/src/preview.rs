//! Makes previews: small JPEGs that peers see before they have the picture itself.
//!
//! The peer that adds a picture makes its preview once. Other peers never make it again to compare, so its bytes may change with
//! any release of this program.

use std::ops::ControlFlow;

use filters::{Raster, Recipe};

use crate::decode::Metadata;
use crate::eight_bit;
use crate::encode::{self, EncodeError};
use crate::profile;

/// Longest side of a preview, in pixels.
pub const PREVIEW_SIDE_MAX: u32 = 512;
/// JPEG quality of a preview, from 1 to 100.
const QUALITY: u8 = 80;
/// Stands in the errors of a preview in place of an encoder's id.
const NAME_IN_ERRORS: &str = "preview";

/// Makes a JPEG whose long side has at most [`PREVIEW_SIDE_MAX`] pixels; small pictures keep their size. 16 bits become 8, and
/// transparency becomes white.
pub fn preview(raster: &Raster) -> Result<Vec<u8>, EncodeError> {
    preview_within(raster, PREVIEW_SIDE_MAX)
}

/// The same with a long side of at most `side_max` pixels.
pub fn preview_within(raster: &Raster, side_max: u32) -> Result<Vec<u8>, EncodeError> {
    preview_with_profile(raster, side_max, None)
}

/// The same for a picture with a colour profile. Without it, a picture with a wider colour space than sRGB looks paler. The preview
/// gets a short form of the profile, which has only its numbers; none if that cannot be made, as for those of printers.
pub fn preview_with_profile(
    raster: &Raster,
    side_max: u32,
    icc: Option<&[u8]>,
) -> Result<Vec<u8>, EncodeError> {
    let is_too_large = raster.width.max(raster.height) > side_max;
    let shrunk = if is_too_large { Some(shrink(raster, side_max)?) } else { None };
    let small = shrunk.as_ref().unwrap_or(raster);
    let (size, colors) = ((small.width, small.height), small.channels.colors());
    let icc =
        icc.and_then(|icc| if colors == 3 { profile::shortened(icc) } else { profile::shortened_gray(icc) });
    // The pixels are upright already.
    let metadata = Metadata { icc, ..Metadata::default() };
    Ok(encode::write_jpeg(&eight_bit::opaque_samples(small), size, colors, QUALITY, &metadata)?.bytes)
}

/// Scales a picture so that its long side has `side` pixels.
fn shrink(raster: &Raster, side: u32) -> Result<Raster, EncodeError> {
    let recipe: Recipe =
        format!("resize:{side}").parse().map_err(|error| EncodeError::of_encoder(NAME_IN_ERRORS, error))?;
    recipe
        .apply(raster, &mut |_| ControlFlow::Continue(()))
        .map_err(|error| EncodeError::of_encoder(NAME_IN_ERRORS, error))
}

#[cfg(test)]
mod tests {
    use filters::{Channels, Samples};

    use super::*;

    #[test]
    fn only_large_pictures_are_scaled_down() {
        for ((width, height), side, expect) in [
            ((512, 1), 512, (512, 1)),
            ((513, 1), 512, (512, 1)),
            ((1, 2_000), 512, (1, 512)),
            ((400, 300), 512, (400, 300)),
            ((400, 300), 200, (200, 150)),
        ] {
            let samples = Samples::U8(vec![0; width as usize * height as usize]);
            let raster = Raster::new(width, height, Channels::Gray, samples).unwrap();
            let small = preview_within(&raster, side).unwrap();
            let probe = crate::probe(&small, &crate::Limits::default()).unwrap();
            assert_eq!((probe.width, probe.height), expect, "{width} x {height} within {side}");
        }
    }

    #[test]
    fn a_preview_keeps_the_colours_of_the_profile() {
        let icc = crate::profile::tests::display_p3();
        for (channels, expect) in [
            (Channels::Rgba, profile::shortened(&icc)),
            // The profile is for other colours.
            (Channels::Gray, None),
        ] {
            let samples = Samples::U8(vec![9; 6 * 4 * channels.count()]);
            let raster = Raster::new(6, 4, channels, samples).unwrap();
            let preview = preview_with_profile(&raster, 3, Some(&icc)).unwrap();
            let decoded = crate::decode(&preview, &crate::Limits::default()).unwrap();
            assert_eq!((decoded.raster.width, decoded.metadata.icc), (3, expect), "{channels:?}");
        }
    }
}
