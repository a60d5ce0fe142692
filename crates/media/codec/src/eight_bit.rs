//! Converts the samples of a picture for files that hold less than a [`Raster`]: 8 bits instead of 16, no alpha.

use std::borrow::Cow;

use filters::{Raster, Samples};

/// The samples with 8 bits, rounded half up.
pub(crate) fn samples(raster: &Raster) -> Cow<'_, [u8]> {
    match &raster.samples {
        Samples::U8(samples) => Cow::Borrowed(samples.as_slice()),
        Samples::U16(samples) => {
            let to_8_bits = |sample: &u16| ((u32::from(*sample) * 255 + 32_767) / 65_535) as u8;
            Cow::Owned(samples.iter().map(to_8_bits).collect())
        }
    }
}

/// The samples with 8 bits and without alpha, which is blended on white.
pub(crate) fn opaque_samples(raster: &Raster) -> Cow<'_, [u8]> {
    let samples = samples(raster);
    if raster.channels.has_alpha() {
        Cow::Owned(blend_on_white(&samples, raster.channels.colors() + 1))
    } else {
        samples
    }
}

/// Blends pixels of `channels` samples on white. The last sample of a pixel is its alpha, which is left out of the result.
fn blend_on_white(samples: &[u8], channels: usize) -> Vec<u8> {
    let mut out = Vec::with_capacity(samples.len() / channels * (channels - 1));
    for pixel in samples.chunks_exact(channels) {
        let alpha = u32::from(pixel[channels - 1]);
        let blend = |color: &u8| ((u32::from(*color) * alpha + 255 * (255 - alpha) + 127) / 255) as u8;
        out.extend(pixel[..channels - 1].iter().map(blend));
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alpha_is_blended_on_white() {
        assert_eq!(blend_on_white(&[10, 20, 30, 0, 10, 20, 30, 255], 4), [255, 255, 255, 10, 20, 30]);
        assert_eq!(blend_on_white(&[0, 128], 2), [127]);
    }
}
