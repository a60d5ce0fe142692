//! Decodes a JPEG at a quarter of its width and height, for a preview. All coded data is read and checked as for the whole
//! picture, but a block gives only 2 × 2 samples: the means of its quarters.
//!
//! Of a block's patterns only the mean and those with an odd number of half waves differ between its halves. The others are 0 on
//! average in each.

use super::blocks::{BlockRow, Blocks, LANES};
use super::colors::write_colors;
use super::for_several_instruction_sets;
use super::headers::Picture;
use super::scan::ScanReader;

/// For patterns of u half waves: the mean of C(u)/2 · cos((2x + 1)uπ/16) over x from 0 to 3 (T.81, A.3.3). Over the other half it
/// has the opposite sign if u is odd.
const HALF_MEANS: [(usize, f32); 5] =
    [(0, 0.353_553), (1, 0.320_364), (3, -0.112_497), (5, 0.075_168), (7, -0.063_724)];

/// Returns gray samples or RGB, row by row, of a picture whose sides are a quarter of `size`, rounded up. `None` if the file is of
/// another kind, or if anything is wrong with it.
pub(crate) fn decode_quarter(bytes: &[u8], size: (u32, u32)) -> Option<Vec<u8>> {
    let picture = Picture::read(bytes).filter(|picture| picture.has_size(size))?;
    let (width, height) = (picture.width.div_ceil(4), picture.height.div_ceil(4));
    let (mut reader, mut row) = (ScanReader::new(&picture), BlockRow::new(&picture));
    let planes = row.components.iter().map(|it| vec![0; 2 * it.blocks_down * it.samples_across() / 4]);
    let mut planes: Vec<Vec<u8>> = planes.collect();
    let row_bytes = width * picture.components.len();
    let mut samples = vec![0; height * row_bytes];
    for out in samples.chunks_mut(2 * picture.luma_blocks.1 * row_bytes) {
        if !reader.read_row(&mut row) {
            return None;
        }
        write_planes(&picture, &mut row, &mut planes);
        write_rows(&picture, &planes, out, row_bytes);
    }
    reader.is_at_end().then_some(samples)
}

for_several_instruction_sets! {
    /// Writes two rows of samples for each row of blocks, and sets the coefficients to 0.
    fn write_planes(picture: &Picture, row: &mut BlockRow, planes: &mut [Vec<u8>]) {
        for ((blocks, component), plane) in row.components.iter_mut().zip(&picture.components).zip(planes) {
            let across = blocks.samples_across() / 4;
            for (groups, rows) in blocks.rows_of_groups().zip(plane.chunks_mut(2 * across)) {
                let (upper, lower) = rows.split_at_mut(across);
                let outs = upper.as_chunks_mut().0.iter_mut().zip(lower.as_chunks_mut().0);
                for (group, (upper, lower)) in groups.iter_mut().zip(outs) {
                    [*upper, *lower] = quarter_means(group, &component.steps);
                    *group = [[0; LANES]; 64];
                }
            }
        }
    }
}

/// The upper and the lower row of samples of a group of blocks.
#[inline(always)]
fn quarter_means(group: &Blocks, steps: &[i32; 64]) -> [[u8; 2 * LANES]; 2] {
    // By whether the pattern is odd downwards, and whether it is odd across.
    let mut sums = [[[0.0_f32; LANES]; 2]; 2];
    for (y, down) in HALF_MEANS {
        for (x, across) in HALF_MEANS {
            let factor = down * across * steps[8 * y + x] as f32;
            for (sum, coefficient) in sums[y & 1][x & 1].iter_mut().zip(&group[8 * y + x]) {
                *sum += factor * f32::from(*coefficient);
            }
        }
    }
    let [[mean, across], [down, both]] = sums;
    let mut rows = [[0; 2 * LANES]; 2];
    for (row, sign) in rows.iter_mut().zip([1.0, -1.0]) {
        for (lane, pair) in row.as_chunks_mut::<2>().0.iter_mut().enumerate() {
            // The encoder has subtracted 128.
            let middle = 128.0 + mean[lane] + sign * down[lane];
            let slope = across[lane] + sign * both[lane];
            *pair = (to_sample(middle + slope) | (to_sample(middle - slope) << 8)).to_le_bytes();
        }
    }
    rows
}

/// Rounds to a number from 0 to 255. Adding 2²³ leaves that number in the lowest bits; with `as` the loop would not be vectorised.
#[inline(always)]
fn to_sample(value: f32) -> u16 {
    (value.clamp(0.0, 255.0) + 8_388_608.0).to_bits() as u16
}

/// Writes the rows of pixels that `out` has room for. Pixels that share a sample of chroma get it as it is.
fn write_rows(picture: &Picture, planes: &[Vec<u8>], out: &mut [u8], row_bytes: usize) {
    let (luma_across, luma_down) = picture.luma_blocks;
    for (y, out) in out.chunks_mut(row_bytes).enumerate() {
        let luma = &planes[0][y * planes[0].len() / (2 * luma_down)..];
        let [_, blue, red] = planes else {
            out.copy_from_slice(&luma[..row_bytes]);
            continue;
        };

        let chroma_bytes = blue.len() / 2;
        let [blue, red] = [blue, red].map(|plane| &plane[y / luma_down * chroma_bytes..][..chroma_bytes]);
        let pixels = out.as_chunks_mut::<3>().0;
        if luma_across == 1 {
            write_colors(luma, blue, red, pixels);
        } else {
            write_colors(luma, &each_twice(blue), &each_twice(red), pixels);
        }
    }
}

fn each_twice(samples: &[u8]) -> Vec<u8> {
    let pairs: Vec<[u8; 2]> = samples.iter().map(|sample| [*sample; 2]).collect();
    pairs.into_flattened()
}
