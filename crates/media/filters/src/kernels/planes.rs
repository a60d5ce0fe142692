//! Splits blocks of pixels into planes, one array for each channel, and joins them again.
//!
//! A processor can work on many samples at once if samples of the same channel lie side by side. Because the blocks
//! have a fixed size, the compiler turns the splitting into a few shuffles of registers, and vectorises the formula for
//! one pixel.
//!
//! All functions here are `inline(always)`: a filter is compiled once for each of several instruction sets, and with it
//! only what is inlined into it.

/// Pixels in a block. Any number gives the same results.
pub(crate) const LANES: usize = 128;

/// One channel of a block.
pub(crate) type Plane<T> = [T; LANES];

/// Splits a block of pixels into its channels.
#[inline(always)]
pub(crate) fn split<T: Copy + Default, const N: usize>(pixels: &[[T; N]; LANES]) -> [Plane<T>; N] {
    let mut planes = [[T::default(); LANES]; N];
    for (i, pixel) in pixels.iter().enumerate() {
        for (plane, sample) in planes.iter_mut().zip(pixel) {
            plane[i] = *sample;
        }
    }
    planes
}

/// The inverse of [`split`].
#[inline(always)]
pub(crate) fn join<T: Copy, const N: usize>(planes: &[Plane<T>; N], pixels: &mut [[T; N]; LANES]) {
    for (i, pixel) in pixels.iter_mut().enumerate() {
        for (sample, plane) in pixel.iter_mut().zip(planes) {
            *sample = plane[i];
        }
    }
}

/// Makes each pixel of `out` from the pixel of `source` at the same position, by `map_pixel`.
#[inline(always)]
pub(crate) fn map<T: Copy + Default, const N: usize, const M: usize>(
    source: &[T],
    out: &mut [T],
    map_pixel: impl Fn([T; N]) -> [T; M],
) {
    let (source_blocks, source_rest) = source.as_chunks::<N>().0.as_chunks::<LANES>();
    let (out_blocks, out_rest) = out.as_chunks_mut::<M>().0.as_chunks_mut::<LANES>();
    for (out_block, source_block) in out_blocks.iter_mut().zip(source_blocks) {
        let source_planes = split(source_block);
        let mut out_planes = [[T::default(); LANES]; M];
        for i in 0..LANES {
            let mut pixel = [T::default(); N];
            for (sample, plane) in pixel.iter_mut().zip(&source_planes) {
                *sample = plane[i];
            }
            for (plane, sample) in out_planes.iter_mut().zip(map_pixel(pixel)) {
                plane[i] = sample;
            }
        }
        join(&out_planes, out_block);
    }
    for (out_pixel, source_pixel) in out_rest.iter_mut().zip(source_rest) {
        *out_pixel = map_pixel(*source_pixel);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_and_what_is_left_of_one_are_treated_alike() {
        for pixels in [0, 1, LANES - 1, LANES, LANES + 1, 3 * LANES + 7] {
            let source: Vec<u16> = (0..3 * pixels as u16).collect();
            let mut out = vec![0; 2 * pixels];
            map(&source, &mut out, |[a, b, c]| [c, 2 * a + b]);
            let expected: Vec<u16> = source
                .as_chunks::<3>()
                .0
                .iter()
                .flat_map(|pixel| [pixel[2], 2 * pixel[0] + pixel[1]])
                .collect();
            assert_eq!(out, expected, "{pixels}");
        }
    }
}
