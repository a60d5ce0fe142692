//! `grayscale`: colour to luma. Gray pictures pass unchanged, alpha is kept.

use crate::filter::*;
use crate::planes;

/// Colour to luma.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Grayscale;

impl Filter for Grayscale {
    const INFO: FilterInfo = FilterInfo {
        name: "grayscale",
        parameters: "",
        example: "grayscale",
        description: "takes the colour away",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("grayscale", [0x8af5_b291_4442_abb1, 0xe7ab_0772_8ca7_e3a9, 0x946d_ddfc_c0ab_1e93])];
    const SHOWS_SMALL: bool = true;
    const RESULT_CHANNELS: fn(Channels) -> Channels = Channels::to_gray;
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_none().map(|()| Self)
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        apply(source.shape.channels, source.rows(rows), out);
    }
}

/// Luma of one pixel: (R·9798 + G·19235 + B·3735 + 16384) >> 15.
///
/// The weights are 0.299, 0.587 and 0.114 of ITU-R BT.601 in 15-bit fixed point, as OpenCV's
/// `COLOR_RGB2GRAY` has them; they sum to 32768, so white stays white.
#[inline(always)]
pub(crate) fn luma<T: Sample>(r: T, g: T, b: T) -> T {
    let (r, g, b): (u32, u32, u32) = (r.into(), g.into(), b.into());
    T::clamp(((r * 9798 + g * 19235 + b * 3735 + 16384) >> 15) as i32)
}

/// How many of a pixel's `n` samples are colours: alpha is the last if `n` is even.
#[inline(always)]
pub(crate) fn colors(n: usize) -> usize {
    n - usize::from(n.is_multiple_of(2))
}

/// The luma of a pixel of `N` samples.
#[inline(always)]
pub(crate) fn luma_of<T: Sample, const N: usize>(pixel: &[T; N]) -> T {
    if colors(N) == 1 { pixel[0] } else { luma(pixel[0], pixel[1], pixel[2]) }
}

/// Turns pixels of `channels` into pixels of `channels.to_gray()`.
#[inline(always)]
pub(crate) fn apply<T: Sample>(channels: Channels, source: &[T], out: &mut [T]) {
    match channels {
        Channels::Gray | Channels::GrayAlpha => out.copy_from_slice(source),
        Channels::Rgb => planes::map(source, out, |[r, g, b]| [luma(r, g, b)]),
        Channels::Rgba => planes::map(source, out, |[r, g, b, alpha]| [luma(r, g, b), alpha]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_pictures_give_known_pixels() {
        assert_eq!(luma(255_u8, 255, 255), 255);
        assert_eq!(luma(0_u8, 0, 0), 0);
        assert_eq!(luma(255_u8, 0, 0), 76);
        assert_eq!(luma(0_u8, 255, 0), 150);
        assert_eq!(luma(0_u8, 0, 255), 29);
        assert_eq!(luma(65535_u16, 65535, 65535), 65535);
        assert_eq!(luma(65535_u16, 0, 0), 19596);
        let mut out = [0_u8; 4];
        apply(Channels::Rgba, &[255, 0, 0, 7, 9, 9, 9, 255], &mut out);
        assert_eq!(out, [76, 7, 9, 255]);
    }
}
