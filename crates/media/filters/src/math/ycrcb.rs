//! Separates luma (brightness, Y) from chroma (the colour differences Cr and Cb), for `equalize` and `clahe`, which change luma
//! alone.
//!
//! The conversion is that of OpenCV's `COLOR_RGB2YCrCb` and `COLOR_YCrCb2RGB` for 8- and 16-bit samples: BT.601
//! in 14-bit fixed point, chroma around half of the full scale, every value rounded half up and saturated.
//! The way there and back is not exact: even if a pixel keeps its luma, its colours may change by 1.

use crate::planes::{LANES, join, split};
use crate::raster::Channels;
use crate::sample::Sample;

/// Y = (R·4899 + G·9617 + B·1868) / 2¹⁴. The luma of [`grayscale`](crate::grayscale) differs a little: its weights have
/// one more bit, as in OpenCV.
#[inline(always)]
pub(crate) fn luma<T: Sample>(r: T, g: T, b: T) -> T {
    T::clamp(drop_fraction(r.signed() * 4899 + g.signed() * 9617 + b.signed() * 1868))
}

/// Luma of one pixel of `channels`. For gray channels that is the sample itself.
#[inline(always)]
pub(crate) fn pixel_luma<T: Sample>(channels: Channels, pixel: &[T]) -> T {
    if channels.colors() == 1 { pixel[0] } else { luma(pixel[0], pixel[1], pixel[2]) }
}

/// Copies pixels, and replaces the luma Y of pixel `i` by `curve(i, Y)`. Chroma and alpha are kept.
#[inline(always)]
pub(crate) fn map_luma<T: Sample>(
    channels: Channels,
    source: &[T],
    out: &mut [T],
    curve: impl Fn(usize, T) -> T,
) {
    match channels {
        Channels::Gray => map_gray::<T, 1>(source, out, curve),
        Channels::GrayAlpha => map_gray::<T, 2>(source, out, curve),
        Channels::Rgb => map_colors::<T, 3>(source, out, curve),
        Channels::Rgba => map_colors::<T, 4>(source, out, curve),
    }
}

#[inline(always)]
fn map_gray<T: Sample, const N: usize>(source: &[T], out: &mut [T], curve: impl Fn(usize, T) -> T) {
    let pixels = out.as_chunks_mut::<N>().0.iter_mut().zip(source.as_chunks::<N>().0);
    for (i, (to, from)) in pixels.enumerate() {
        *to = *from;
        to[0] = curve(i, from[0]);
    }
}

/// [`map_luma`] for colour pixels of `N` samples. Blocks of [`LANES`] pixels are split into an array for each channel and go
/// through three separate loops, so that the compiler can vectorise the arithmetic. The last pixels are done one by one.
#[inline(always)]
fn map_colors<T: Sample, const N: usize>(source: &[T], out: &mut [T], curve: impl Fn(usize, T) -> T) {
    let (source_blocks, source_rest) = source.as_chunks::<N>().0.as_chunks::<LANES>();
    let (out_blocks, out_rest) = out.as_chunks_mut::<N>().0.as_chunks_mut::<LANES>();
    let blocks = out_blocks.iter_mut().zip(source_blocks);
    for (start, (out_block, source_block)) in (0..).step_by(LANES).zip(blocks) {
        let mut planes = split(source_block);
        let (mut old_lumas, mut new_lumas) = ([T::default(); LANES], [T::default(); LANES]);
        for i in 0..LANES {
            old_lumas[i] = luma(planes[0][i], planes[1][i], planes[2][i]);
        }
        for i in 0..LANES {
            new_lumas[i] = curve(start + i, old_lumas[i]);
        }
        for i in 0..LANES {
            let color = with_new_luma(planes[0][i], planes[2][i], old_lumas[i], new_lumas[i]);
            [planes[0][i], planes[1][i], planes[2][i]] = color;
        }
        join(&planes, out_block);
    }
    let start = source_blocks.len() * LANES;
    for (i, (to, from)) in (start..).zip(out_rest.iter_mut().zip(source_rest)) {
        let old_luma = luma(from[0], from[1], from[2]);
        *to = *from;
        to[..3].copy_from_slice(&with_new_luma(from[0], from[2], old_luma, curve(i, old_luma)));
    }
}

/// Changes the luma of a pixel from `old` to `new`. `r` and `b` are its red and blue before; green is not needed,
/// because luma and chroma determine it.
#[inline(always)]
fn with_new_luma<T: Sample>(r: T, b: T, old: T, new: T) -> [T; 3] {
    let half = (T::MAX / 2 + 1) as i32;
    // Cr = 0.713·(R − Y) and Cb = 0.564·(B − Y). OpenCV stores them as samples around `half`, so they saturate as those do.
    let chroma = |color: T, weight: i32| {
        let value = drop_fraction((color.signed() - old.signed()) * weight + (half << SHIFT));
        T::clamp(value).signed() - half
    };
    let (cr, cb) = (chroma(r, 11_682), chroma(b, 9241));
    // R = Y + 1.403·Cr, G = Y − 0.344·Cb − 0.714·Cr, B = Y + 1.773·Cb.
    let color = |difference: i32| T::clamp(new.signed() + drop_fraction(difference));
    [color(cr * 22_987), color(cb * -5636 + cr * -11_698), color(cb * 29_049)]
}

/// Bits after the point of the weights.
const SHIFT: u32 = 14;

/// OpenCV's `CV_DESCALE`: drops the bits after the point, rounding half up.
#[inline(always)]
fn drop_fraction(value: i32) -> i32 {
    (value + (1 << (SHIFT - 1))) >> SHIFT
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn luma_that_stays_leaves_colours_nearly_alone() {
        let same = |pixel: [u8; 3]| {
            let mut out = [0; 3];
            map_luma(Channels::Rgb, &pixel, &mut out, |_, y| y);
            out
        };
        for i in 0..=255_u8 {
            assert_eq!(same([i; 3]), [i; 3]);
            for other in [0, 60, 128, 255] {
                let pixel = [i, other, 255 - i];
                let back = same(pixel);
                assert!(pixel.iter().zip(back).all(|(a, b)| a.abs_diff(b) <= 1), "{pixel:?} {back:?}");
            }
        }
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        // Results of OpenCV 5.0: the luma of red, and a pixel whose luma is set to 0 and to full scale.
        assert_eq!((luma(255_u8, 0, 0), luma(65_535_u16, 0, 0)), (76, 19_596));
        let with = |y: u8| {
            let mut out = [0; 4];
            map_luma(Channels::Rgba, &[200, 100, 50, 7], &mut out, |_, _| y);
            out
        };
        assert_eq!(with(0), [76, 0, 0, 7]);
        assert_eq!(with(255), [255, 231, 181, 7]);
        let mut out = [0_u16; 3];
        map_luma(Channels::Rgb, &[60_000, 1000, 30_000], &mut out, |_, _| 30_000);
        assert_eq!(out, [65_535, 9066, 38_053]);
    }
}
