//! `median:R`: the median of the (2R + 1)² samples around each, channel by channel.
//!
//! The median of weighted samples is the least value v with 2·Σ(weights of samples ≤ v) ≥ Σ weights. Without alpha
//! every weight is 1, which gives the ordinary median, as OpenCV's `medianBlur` has it. With alpha a colour sample
//! weighs as much as its alpha, so that invisible pixels do not count. Alpha itself is an ordinary median. If no pixel
//! around is visible, the colour is 0. Borders are [mirrored](reflect).
//!
//! Nothing is sorted: the median is read from a histogram of the square, which is updated as the square moves. `make_band` goes
//! through the channels and cuts each into *tiles* of a few hundred columns. It passes these to [`median_8_bits`] or
//! [`median_16_bits`]. Counts are exact, so no result depends on where a tile begins.

use crate::filter::*;
use crate::median_window::Window;
use crate::{median_8_bits, median_16_bits};

/// Largest R, in pixels.
const RADIUS_MAX: u32 = 50;

/// Median of a square.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Median {
    /// In pixels. The side of the square is 2 · `radius` + 1.
    pub radius: u32,
}

impl Filter for Median {
    const INFO: FilterInfo = FilterInfo {
        name: "median",
        parameters: "R (1-50)",
        example: "median:2",
        description: "takes specks away and keeps edges (median within R)",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] = &[
        ("median:1", [0xa5b7_a78f_e45c_468d, 0x080b_6f10_7ba6_ab5e, 0xfd34_e322_cea9_ef53]),
        ("median:20", [0xa6c2_02b1_fe10_022c, 0x7ca3_9659_74d5_e1ac, 0x7824_413c_5ca1_4b4a]),
    ];
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters
            .expect_count("one parameter, R", 1..=1)?
            .whole(0, "r", 1, RADIUS_MAX)
            .map(|radius| Self { radius })
    }

    fn parameters_text(&self) -> String {
        self.radius.to_string()
    }

    fn radius(&self) -> u32 {
        self.radius
    }

    /// Makes the result rows `rows`. The view must hold the rows `radius` above and below them, as far as there are any.
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let shape = source.shape;
        let channels = shape.channels;
        let alpha = channels.has_alpha().then(|| channels.colors());
        for channel in 0..channels.count() {
            let weight_channel = alpha.filter(|alpha| *alpha != channel);
            let window = Window { radius: self.radius, source, channel, weight_channel };
            for left in (0..shape.width).step_by(TILE_WIDTH as usize) {
                let columns = left..(left + TILE_WIDTH).min(shape.width);
                if T::MAX != u32::from(u8::MAX) {
                    median_16_bits::filter_tile(&window, columns, rows.clone(), out);
                } else if weight_channel.is_some() {
                    // Sums of alpha need 32 bits; for plain counts 16 are enough.
                    median_8_bits::filter_tile::<T, u32>(&window, columns, rows.clone(), out);
                } else {
                    median_8_bits::filter_tile::<T, u16>(&window, columns, rows.clone(), out);
                }
            }
        }
    }
}

/// Result columns in a tile. `median_8_bits` keeps a histogram for each column, so this bounds its memory,
/// however wide the picture is.
const TILE_WIDTH: u32 = 256;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::{Channels, Shape};

    /// The definition, by sorting a list in which each sample stands as often as it weighs.
    fn reference(radius: i64, shape: Shape, samples: &[u16]) -> Vec<u16> {
        let (count, colors) = (shape.channels.count(), shape.channels.colors());
        let mut out = Vec::new();
        for y in 0..i64::from(shape.height) {
            for x in 0..i64::from(shape.width) {
                for channel in 0..count {
                    let mut list = Vec::new();
                    for j in y - radius..=y + radius {
                        for i in x - radius..=x + radius {
                            let at = reflect(j, shape.height) * shape.width + reflect(i, shape.width);
                            let pixel = &samples[at as usize * count..][..count];
                            let votes = if colors < count && channel < colors { pixel[colors] } else { 1 };
                            list.extend(vec![pixel[channel]; usize::from(votes)]);
                        }
                    }
                    list.sort_unstable();
                    out.push(list.get(list.len().saturating_sub(1) / 2).copied().unwrap_or(0));
                }
            }
        }
        out
    }

    #[test]
    fn the_histograms_find_what_sorting_finds() {
        for channels in [Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba] {
            for (radius, width, height) in [(1, 1, 1), (1, 9, 6), (2, 1, 9), (3, 8, 1), (4, 11, 7)] {
                let shape = Shape { width, height, channels };
                let noise = |i: u32| (i.wrapping_mul(2_654_435_761).rotate_left(9) ^ i) % 253;
                let mut bytes: Vec<u8> =
                    (0..shape.row_len() as u32 * height).map(|i| noise(i) as u8).collect();
                if channels.has_alpha() {
                    // Small weights, often 0, keep the sorted lists short and give many ties.
                    for alpha in bytes.chunks_exact_mut(channels.count()) {
                        alpha[channels.colors()] = (alpha[channels.colors()] % 8).saturating_sub(4);
                    }
                }
                let words: Vec<u16> = bytes.iter().map(|b| u16::from(*b)).collect();
                let expected = reference(radius, shape, &words);
                let mut out = vec![0; bytes.len()];
                Median { radius: radius as u32 }.make_band(
                    &(),
                    &View::new(shape, 0, &bytes),
                    0..height,
                    &mut out,
                );
                let found: Vec<u16> = out.into_iter().map(u16::from).collect();
                assert_eq!(found, expected, "{radius} {shape:?}");
                // 16-bit samples: the colours are stretched over the whole range in the same order, so the same medians
                // must be found.
                let deep = |i: usize, v: u16| {
                    let alpha = channels.has_alpha() && i % channels.count() == channels.colors();
                    if alpha { v } else { v * 257 + v / 3 }
                };
                let stretched =
                    |v: &[u16]| v.iter().enumerate().map(|(i, v)| deep(i, *v)).collect::<Vec<_>>();
                let mut out = vec![0; words.len()];
                Median { radius: radius as u32 }.make_band(
                    &(),
                    &View::new(shape, 0, &stretched(&words)),
                    0..height,
                    &mut out,
                );
                assert_eq!(out, stretched(&expected), "{radius} {shape:?}, deep");
            }
        }
    }

    #[test]
    fn tiles_meet_without_a_seam() {
        let (radius, width, height) = (3, TILE_WIDTH + 20, 3);
        let shape = Shape { width, height, channels: Channels::Gray };
        let samples: Vec<u16> =
            (0..width * height).map(|i| (i.wrapping_mul(2_654_435_761) >> 24) as u16).collect();
        let bytes: Vec<u8> = samples.iter().map(|s| *s as u8).collect();
        let mut out = vec![0; bytes.len()];
        Median { radius }.make_band(&(), &View::new(shape, 0, &bytes), 0..height, &mut out);
        let found: Vec<u16> = out.into_iter().map(u16::from).collect();
        assert_eq!(found, reference(i64::from(radius), shape, &samples));
    }

    #[test]
    fn the_largest_window_of_the_heaviest_samples_is_counted() {
        let shape = Shape { width: 2, height: 2, channels: Channels::GrayAlpha };
        let mut out = [0_u16; 8];
        Median { radius: RADIUS_MAX }.make_band(&(), &View::new(shape, 0, &[u16::MAX; 8]), 0..2, &mut out);
        assert_eq!(out, [u16::MAX; 8]);
        let mut out = [0_u8; 8];
        Median { radius: RADIUS_MAX }.make_band(&(), &View::new(shape, 0, &[u8::MAX; 8]), 0..2, &mut out);
        assert_eq!(out, [u8::MAX; 8]);
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        let shape = Shape { width: 5, height: 1, channels: Channels::Gray };
        let mut out = [0_u8; 5];
        Median { radius: 1 }.make_band(&(), &View::new(shape, 0, &[9, 0, 7, 1, 8]), 0..1, &mut out);
        assert_eq!(out, [0, 7, 1, 7, 1]);
    }
}
