//! Multiplies colours by alpha, for the filters that mix neighbouring pixels: invisible colours must not bleed.
//!
//! Rows with alpha are mixed as 16-bit samples, whatever their depth, and the mixed colours are then divided by the
//! mixed alpha. For 8-bit samples the product is exact. For 16-bit samples it is rounded, so the colours of nearly
//! transparent pixels get coarser. If the mixed alpha is 0, the colour is 0.

use crate::sample::Sample;

/// Full scale of premultiplied samples: 255 · 255 for 8-bit pictures, 65535 for 16-bit ones.
const fn scale<T: Sample>() -> u32 {
    if T::MAX == 255 { 255 * 255 } else { T::MAX }
}

/// Premultiplies pixels of `channels` samples, the last of which is alpha.
pub(crate) fn premultiply<T: Sample>(channels: usize, source: &[T], out: &mut [u16]) {
    // The factor that brings alpha to the scale of the products: 255 for 8-bit samples, 1 for 16-bit ones.
    let alpha_factor = scale::<T>() / T::MAX;
    for (to, from) in out.chunks_exact_mut(channels).zip(source.chunks_exact(channels)) {
        let alpha: u32 = from[channels - 1].into();
        for (to, from) in to[..channels - 1].iter_mut().zip(from) {
            let product = alpha * Into::<u32>::into(*from);
            *to = if T::MAX == 255 { product } else { (product + T::MAX / 2) / T::MAX } as u16;
        }
        to[channels - 1] = (alpha * alpha_factor) as u16;
    }
}

/// The inverse of [`premultiply`], rounding half up. Samples above full scale (an overshoot) are saturated.
pub(crate) fn unpremultiply<T: Sample>(channels: usize, source: &[u16], out: &mut [T]) {
    let alpha_factor = scale::<T>() / T::MAX;
    for (to, from) in out.chunks_exact_mut(channels).zip(source.chunks_exact(channels)) {
        let alpha = u32::from(from[channels - 1]).min(scale::<T>());
        for (to, from) in to[..channels - 1].iter_mut().zip(from) {
            let color = (u32::from(*from) * T::MAX + alpha / 2).checked_div(alpha);
            *to = T::saturate(i64::from(color.unwrap_or(0)));
        }
        to[channels - 1] = T::saturate(i64::from((alpha + alpha_factor / 2) / alpha_factor));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn eight_bits_come_back_exactly_unless_invisible() {
        for alpha in 0..=255_u8 {
            for color in [0, 1, 77, 254, 255_u8] {
                let (mut mid, mut back) = ([0; 2], [9; 2]);
                premultiply(2, &[color, alpha], &mut mid);
                unpremultiply(2, &mid, &mut back);
                assert_eq!(back, if alpha == 0 { [0, 0] } else { [color, alpha] });
            }
        }
    }

    #[test]
    fn opaque_sixteen_bits_come_back_exactly() {
        for color in [0, 1, 777, 65534, 65535_u16] {
            let (mut mid, mut back) = ([0; 2], [9; 2]);
            premultiply(2, &[color, 65535], &mut mid);
            unpremultiply(2, &mid, &mut back);
            assert_eq!(back, [color, 65535]);
        }
    }

    #[test]
    fn an_overshoot_is_saturated() {
        let mut back = [0_u8; 2];
        unpremultiply(2, &[65535, 65535], &mut back);
        assert_eq!(back, [255, 255]);
    }
}
