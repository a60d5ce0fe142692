//! `sepia`: the brown tone of an old print. Gray pictures become Rgb; alpha is kept.

use crate::filter::*;
use crate::planes;

/// Brown tone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sepia;

impl Filter for Sepia {
    const INFO: FilterInfo = FilterInfo {
        name: "sepia",
        parameters: "",
        example: "sepia",
        description: "gives a bright brown tone, which burns out light shades",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("sepia", [0x7159_9252_a7b0_11db, 0x2b43_ff5f_1061_17a9, 0xbeeb_171b_835b_da99])];
    const SHOWS_SMALL: bool = true;
    const RESULT_CHANNELS: fn(Channels) -> Channels = Channels::to_rgb;
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_none().map(|()| Self)
    }

    #[inline(always)]
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        apply(source.shape.channels, source.rows(rows), out);
    }
}

/// The usual sepia matrix, known from Microsoft's .NET samples and the W3C filter effects, times 32768:
/// 0.393 0.769 0.189 / 0.349 0.686 0.168 / 0.272 0.534 0.131. Its rows give red, green and blue of the result.
const MATRIX: [[u32; 3]; 3] = [[12878, 25199, 6193], [11436, 22479, 5505], [8913, 17498, 4293]];

/// Turns pixels of `channels` into pixels of `channels.to_rgb()`: the matrix times the pixel, divided by 2¹⁵, rounded
/// half up and saturated.
#[inline(always)]
pub(crate) fn apply<T: Sample>(channels: Channels, source: &[T], out: &mut [T]) {
    match channels {
        Channels::Gray => planes::map(source, out, |[luma]| sepia_pixel(luma, luma, luma)),
        Channels::GrayAlpha => planes::map(source, out, |[luma, alpha]| {
            let [r, g, b] = sepia_pixel(luma, luma, luma);
            [r, g, b, alpha]
        }),
        Channels::Rgb => planes::map(source, out, |[r, g, b]| sepia_pixel(r, g, b)),
        Channels::Rgba => planes::map(source, out, |[r, g, b, alpha]| {
            let [r, g, b] = sepia_pixel(r, g, b);
            [r, g, b, alpha]
        }),
    }
}

#[inline(always)]
fn sepia_pixel<T: Sample>(r: T, g: T, b: T) -> [T; 3] {
    let (r, g, b): (u32, u32, u32) = (r.into(), g.into(), b.into());
    let tone = |row| {
        T::clamp(if T::MAX == u32::from(u8::MAX) {
            tone_in_16_bits(row, [r as u16, g as u16, b as u16])
        } else {
            tone_in_32_bits(row, [r, g, b])
        })
    };
    [tone(MATRIX[0]), tone(MATRIX[1]), tone(MATRIX[2])]
}

/// A row of the matrix times a pixel. No row sums to more than 44,270, so with 16-bit samples the product stays below
/// 2³².
#[inline(always)]
fn tone_in_32_bits([of_r, of_g, of_b]: [u32; 3], [r, g, b]: [u32; 3]) -> i32 {
    ((r * of_r + g * of_g + b * of_b + 16384) >> 15) as i32
}

/// The same for 8-bit samples. In 16 bits a vector holds twice as many numbers, so this is twice as fast.
///
/// A weight times a sample does not fit 16 bits, so each weight is split: weight = 128·high + low. The wanted
/// (Σ weight·sample + 16384) / 2¹⁵ is then (Σ low·sample / 128 + 128 + Σ high·sample) / 256, exactly. The low parts of a row come
/// to 240 at most, so their sum fits. The other sum may saturate, which does no harm: from 255·256 on the result is white.
#[inline(always)]
fn tone_in_16_bits(row: [u32; 3], [r, g, b]: [u16; 3]) -> i32 {
    let [low_r, low_g, low_b] = row.map(|weight| (weight % 128) as u16);
    let [high_r, high_g, high_b] = row.map(|weight| (weight / 128) as u16);
    let low = r * low_r + g * low_g + b * low_b;
    let high = (low / 128 + 128 + b * high_b).saturating_add(r * high_r).saturating_add(g * high_g);
    i32::from(high / 256)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sixteen_bits_are_enough_for_every_8_bit_pixel() {
        for pixel in 0..1_u32 << 24 {
            let samples = [pixel >> 16, pixel >> 8 & 255, pixel & 255];
            for row in MATRIX {
                let narrow = tone_in_16_bits(row, samples.map(|sample| sample as u16));
                assert_eq!(narrow, tone_in_32_bits(row, samples).min(255), "{samples:?}");
            }
        }
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        let mut out = [0_u8; 6];
        apply(Channels::Rgb, &[100, 150, 200, 255, 255, 255], &mut out);
        assert_eq!(out, [192, 171, 134, 255, 255, 239]);
        let mut out = [0_u8; 4];
        apply(Channels::GrayAlpha, &[100, 42], &mut out);
        assert_eq!(out, [135, 120, 94, 42]);
        let mut out = [0_u16; 3];
        apply(Channels::Gray, &[1000], &mut out);
        assert_eq!(out, [1351, 1203, 937]);
    }
}
