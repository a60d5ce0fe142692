//! `vignette:AMOUNT`: darkens towards the corners by AMOUNT percent; alpha is kept.
//!
//! Each colour sample is multiplied by 1 − AMOUNT/100 · r⁴, which is flat in the middle and steep at the corners. r is
//! the distance from the centre; it is 1 in the corners, and equal along ellipses with the proportions of the picture.
//! Lens profiles describe vignetting by a polynomial in r, of which this is the r⁴ term alone. The samples are
//! multiplied as they are, not in linear light.
//!
//! All numbers are integers with 16 bits after the point. Along a side of n pixels, position i gives
//! ⌊(2i + 1 − n)²·2¹⁶ / n²⌋. r² is half the sum of these numbers for column and row, rounded down.

use crate::filter::*;

/// Darkens the corners by this many percent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Vignette(pub u32);

impl Filter for Vignette {
    const INFO: FilterInfo = FilterInfo {
        name: "vignette",
        parameters: "AMOUNT (0-100 percent)",
        example: "vignette:50",
        description: "darkens it towards the corners",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("vignette:60", [0x8184_f210_85ad_c5fb, 0x5ad4_8b6b_abd9_df0b, 0xbc6e_50ae_7d51_b86d])];
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, AMOUNT", 1..=1)?.whole(0, "amount", 0, 100).map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    /// Makes the result rows `rows`.
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let shape = source.shape;
        let (count, colors) = (shape.channels.count(), shape.channels.colors());
        let column_squares: Vec<u32> = (0..shape.width).map(|x| squared_distance(x, shape.width)).collect();
        for (y, out) in rows.zip(out.chunks_exact_mut(shape.row_len())) {
            let row_square = squared_distance(y, shape.height);
            let pixels = out.chunks_exact_mut(count).zip(source.row(y).chunks_exact(count));
            for ((to, from), column_square) in pixels.zip(&column_squares) {
                let gain = gain(self.0, (column_square + row_square) / 2);
                to.copy_from_slice(from);
                for sample in &mut to[..colors] {
                    // The sum is at most 65535·2¹⁶ + 2¹⁵, which fits a u32.
                    *sample = T::saturate(i64::from((Into::<u32>::into(*sample) * gain + (1 << 15)) >> 16));
                }
            }
        }
    }
}

/// The square of the distance from the middle of a side, with 16 bits after the point. It approaches 1 at the ends.
fn squared_distance(position: u32, side: u32) -> u32 {
    let (distance, side) = ((2 * position + 1).abs_diff(side), u64::from(side));
    ((u64::from(distance).pow(2) << 16) / (side * side)) as u32
}

/// The factor for the samples at r² = `square`. Both have 16 bits after the point.
fn gain(percent: u32, square: u32) -> u32 {
    (1 << 16) - percent * ((square * square) >> 16) / 100
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::{Channels, Shape};

    fn vignette<T: Depth>(percent: u32, shape: Shape, samples: &[T]) -> Vec<T> {
        let mut out = vec![T::default(); samples.len()];
        Vignette(percent).make_band(&(), &View::new(shape, 0, samples), 0..shape.height, &mut out);
        out
    }

    #[test]
    fn it_is_the_real_formula() {
        let shape = Shape { width: 31, height: 18, channels: Channels::Gray };
        for percent in [0, 1, 50, 100] {
            let found = vignette(percent, shape, &[60_000_u16; 31 * 18]);
            for (i, sample) in found.iter().enumerate() {
                let part = |at: usize, side: usize| ((2 * at + 1) as f64 / side as f64 - 1.0).powi(2);
                let square = (part(i % 31, 31) + part(i / 31, 18)) / 2.0;
                let expected = 60_000.0 * (1.0 - f64::from(percent) / 100.0 * square * square);
                assert!((f64::from(*sample) - expected).abs() < 4.0, "{percent} {i}: {sample} {expected}");
            }
        }
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        let shape = Shape { width: 3, height: 1, channels: Channels::GrayAlpha };
        // r² = (2/3)² / 2 at the ends, so 1 − r⁴ is 77/81.
        assert_eq!(vignette(100, shape, &[200_u8, 1, 200, 2, 200, 3]), [190, 1, 200, 2, 190, 3]);
        assert_eq!(vignette(0, shape, &[200_u8, 1, 255, 2, 0, 3]), [200, 1, 255, 2, 0, 3]);
        let dot = Shape { width: 1, height: 1, channels: Channels::Gray };
        assert_eq!(vignette(100, dot, &[65_535_u16]), [65_535]);
    }
}
