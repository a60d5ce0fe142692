//! `pixelate:N`: cuts the picture into blocks of N × N pixels, and fills each with its mean. The blocks begin at the
//! upper left corner; those at the right and lower edge may be smaller.
//!
//! Means are rounded half up. Colours are weighted by their alpha: round(Σ colour·alpha / Σ alpha). A wholly invisible
//! block gets the colour 0. Alpha itself is a plain mean.

use crate::filter::*;

/// Shortest side of a block, in pixels.
const BLOCK_SIDE_MIN: u32 = 2;
/// Longest side of a block, in pixels.
const BLOCK_SIDE_MAX: u32 = 1000;

/// Blocks of this many pixels along a side.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pixelate(pub u32);

impl Filter for Pixelate {
    const INFO: FilterInfo = FilterInfo {
        name: "pixelate",
        parameters: "N (2-1000)",
        example: "pixelate:16",
        description: "makes blocks of N x N pixels",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("pixelate:7", [0x6d63_465e_d53c_b7bf, 0x5ebb_9410_2559_0ba4, 0x16aa_3f20_26fe_95af])];
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters
            .expect_count("one parameter, N", 1..=1)?
            .whole(0, "n", BLOCK_SIDE_MIN, BLOCK_SIDE_MAX)
            .map(Self)
    }

    fn parameters_text(&self) -> String {
        self.0.to_string()
    }

    /// How far a pixel looks at most: to the other end of its block. `source_rows` says exactly which rows are needed.
    fn radius(&self) -> u32 {
        self.0 - 1
    }

    /// The rows of whole blocks.
    fn source_rows(&self, _: &(), source: Shape, rows: Range<u32>) -> Range<u32> {
        rows.start / self.0 * self.0..rows.end.next_multiple_of(self.0).min(source.height)
    }

    /// Makes the result rows `rows`, in blocks of N pixels.
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let side = self.0;
        let shape = source.shape;
        let (channels, row_len) = (shape.channels.count(), shape.row_len());
        // One pixel for each block in a row of blocks.
        let mut means = vec![T::default(); row_len.div_ceil(side as usize * channels) * channels];
        let mut y = rows.start;
        // Each turn does one row of blocks. `rows` may begin and end within one; its means still come from all its rows.
        while y < rows.end {
            let block_rows = self.source_rows(&(), shape, y..y + 1);
            average_blocks(side, source.rows(block_rows.clone()), shape, &mut means);
            let end = block_rows.end.min(rows.end);
            let results =
                &mut out[(y - rows.start) as usize * row_len..(end - rows.start) as usize * row_len];
            for row in results.chunks_exact_mut(row_len) {
                for (block, mean) in
                    row.chunks_mut(side as usize * channels).zip(means.chunks_exact(channels))
                {
                    block.chunks_exact_mut(channels).for_each(|pixel| pixel.copy_from_slice(mean));
                }
            }
            y = end;
        }
    }
}

/// The mean of each block of one row of blocks, whose pixel rows are `rows`.
fn average_blocks<T: Sample>(side: u32, rows: &[T], shape: Shape, means: &mut [T]) {
    const ALPHA: usize = 3;
    let (channels, colors) = (shape.channels.count(), shape.channels.colors());
    let height = (rows.len() / shape.row_len()) as u64;
    // For each block, the sums of its 1 or 3 colours times alpha, and at `ALPHA` the sum of alpha. Without alpha a pixel counts 1.
    // The sums are at most 65535² · 1000².
    let mut sums = vec![[0_u64; 4]; means.len() / channels];
    for row in rows.chunks_exact(shape.row_len()) {
        for (block_sums, block) in sums.iter_mut().zip(row.chunks(side as usize * channels)) {
            for pixel in block.chunks_exact(channels) {
                let alpha = if shape.channels.has_alpha() { pixel[colors].into() } else { 1_u64 };
                for (sum, sample) in block_sums.iter_mut().zip(&pixel[..colors]) {
                    *sum += Into::<u64>::into(*sample) * alpha;
                }
                block_sums[ALPHA] += alpha;
            }
        }
    }
    let mut columns_left = u64::from(shape.width);
    for (mean, block_sums) in means.chunks_exact_mut(channels).zip(sums) {
        let alpha_sum = block_sums[ALPHA];
        let width = columns_left.min(u64::from(side));
        columns_left -= width;
        for (to, color_sum) in mean[..colors].iter_mut().zip(block_sums) {
            *to = T::saturate((color_sum + alpha_sum / 2).checked_div(alpha_sum).unwrap_or(0) as i64);
        }
        if shape.channels.has_alpha() {
            mean[colors] = T::saturate(((alpha_sum + width * height / 2) / (width * height)) as i64);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::Channels;

    #[test]
    fn known_pictures_give_known_pixels() {
        // Two blocks across, the second one column wide; two down, the second one row high.
        let shape = Shape { width: 3, height: 3, channels: Channels::Gray };
        let samples = [0, 10, 100, 20, 31, 101, 7, 8, 255_u8];
        let mut out = [0; 9];
        Pixelate(2).make_band(&(), &View::new(shape, 0, &samples), 0..3, &mut out);
        // The means are 61 / 4 = 15.25, 201 / 2 and 15 / 2, rounded half up.
        assert_eq!(out, [15, 15, 101, 15, 15, 101, 8, 8, 255]);
        // A visible pixel among three invisible ones keeps its colour. A block of invisible ones gets 0.
        let shape = Shape { width: 4, height: 2, channels: Channels::GrayAlpha };
        let samples = [200, 100, 9, 0, 50, 0, 60, 0, 9, 0, 9, 0, 70, 0, 80, 0_u8];
        let mut out = [9; 16];
        Pixelate(2).make_band(&(), &View::new(shape, 0, &samples), 0..2, &mut out);
        assert_eq!(out, [[200, 25, 200, 25, 0, 0, 0, 0]; 2].concat()[..]);
    }

    #[test]
    fn the_largest_block_of_the_brightest_samples_does_not_overflow() {
        let shape = Shape { width: 1000, height: 1000, channels: Channels::GrayAlpha };
        let samples = vec![u16::MAX; 2_000_000];
        let mut out = vec![0; 2000];
        Pixelate(1000).make_band(&(), &View::new(shape, 0, &samples), 500..501, &mut out);
        assert!(out.iter().all(|sample| *sample == u16::MAX));
    }
}
