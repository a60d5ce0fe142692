//! `threshold:T`: black and white. A pixel with a luma above T becomes white, any other black, as with OpenCV's
//! `THRESH_BINARY` and ImageMagick's `-threshold`. The result is gray; alpha is kept.

use crate::filter::*;
use crate::grayscale;
use crate::limits::LEVEL_MAX;

/// Black and white. Holds the largest luma that becomes black, in 8-bit steps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Threshold(pub u32);

impl Filter for Threshold {
    const INFO: FilterInfo = FilterInfo {
        name: "threshold",
        parameters: "T (0-255)",
        example: "threshold:128",
        description: "makes it black and white: white is lighter than T",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("threshold:100", [0x5a0e_2fd1_28a0_044e, 0xf609_c684_33c9_250b, 0x6429_53db_9f69_acb0])];
    const RESULT_CHANNELS: fn(Channels) -> Channels = Channels::to_gray;
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, T", 1..=1)?.whole(0, "t", 0, LEVEL_MAX).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        apply(source.shape.channels, self.0, source.rows(rows), out);
    }
}

/// Turns pixels of `channels` into pixels of `channels.to_gray()`. `threshold` is in steps of an 8-bit sample.
pub(crate) fn apply<T: Sample>(channels: Channels, threshold: u32, source: &[T], out: &mut [T]) {
    grayscale::apply(channels, source, out);
    let threshold = threshold as i32 * T::STEP;
    for pixel in out.chunks_exact_mut(channels.to_gray().count()) {
        let white = pixel[0].signed() > threshold;
        pixel[0] = T::saturate(if white { i64::from(T::MAX) } else { 0 });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_pictures_give_known_pixels() {
        let mut out = [0_u8; 4];
        // The luma of pure green is 150.
        apply(Channels::Rgba, 149, &[0, 255, 0, 7, 149, 149, 149, 8], &mut out);
        assert_eq!(out, [255, 7, 0, 8]);
        apply(Channels::Rgba, 150, &[0, 255, 0, 7, 149, 149, 149, 8], &mut out);
        assert_eq!(out, [0, 7, 0, 8]);
        let mut out = [9_u16; 3];
        apply(Channels::Gray, 255, &[0, 65_534, 65_535], &mut out);
        assert_eq!(out, [0; 3]);
        apply(Channels::Gray, 100, &[0, 25_700, 25_701], &mut out);
        assert_eq!(out, [0, 0, 65_535]);
    }
}
