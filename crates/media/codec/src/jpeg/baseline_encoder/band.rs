//! Encodes one *band* of a JPEG: some whole rows of its blocks of 8 × 8 pixels. Each thread of [`super::JpegWriter`] codes one
//! band at a time.
//!
//! The band is cut into *groups* of [`LANES`] blocks that stand side by side. The blocks of a group are computed at once, each
//! in its own *lane* of the processor's vectors. For each group, [`code_band`]
//! 1. converts the pixels to *components*: brightness (luma) alone, or luma and two for colour (chroma);
//! 2. transforms the samples of each block into 64 *coefficients*, and quantizes them;
//! 3. writes their codes, block by block.
//!
//! The first coefficient is the block's mean. It is written as its difference from the mean of the block before.

use std::ops::Range;

use super::bits::BandBits;
use super::quantize::quantize;
use super::transform::{LANES, ROW_PIXELS, lane, transform};
use super::{Means, Picture};
use crate::instruction_sets::for_several_instruction_sets;

for_several_instruction_sets! {
    pub(super) fn code_gray_band(picture: &Picture, samples: &[u8], rows: Range<usize>, bits: &mut BandBits) -> Means {
        let to_luma = |pixels: &[[u8; 1]; ROW_PIXELS]| {
            let [gray] = split_channels(pixels);
            [gray.map(|sample| i16::from(sample) - 128)]
        };
        code_band::<1, 1>(picture, samples, rows, bits, to_luma)
    }
}

for_several_instruction_sets! {
    pub(super) fn code_rgb_band(picture: &Picture, samples: &[u8], rows: Range<usize>, bits: &mut BandBits) -> Means {
        code_band::<3, 3>(picture, samples, rows, bits, |pixels| rgb_to_ycbcr(&split_channels(pixels)))
    }
}

/// Codes the band that has these `rows` of pixels, and returns the means of its last block.
///
/// `samples` begin with row `picture.rows_done`. A pixel has `N` of them, which `convert` turns into `M` components.
#[inline(always)]
pub(super) fn code_band<const N: usize, const M: usize>(
    picture: &Picture,
    samples: &[u8],
    rows: Range<usize>,
    bits: &mut BandBits,
    convert: impl Fn(&[[u8; N]; ROW_PIXELS]) -> [[i16; ROW_PIXELS]; M],
) -> Means {
    let width = picture.size.0;
    let pixels = samples.as_chunks::<N>().0;
    // Space for one group, which all groups use in turn.
    let (mut rows_of_samples, mut coefficients) = ([[[0; ROW_PIXELS]; 8]; M], [[[0; LANES]; 64]; M]);
    let mut transformed = [[0; LANES]; 64];
    let mut padded_row = [[0; N]; ROW_PIXELS];
    let mut last_means = picture.last_means;

    // Groups are numbered through the whole picture, row by row.
    let groups_in_row = width.div_ceil(ROW_PIXELS);
    let (first_group, end_group) = (rows.start / 8 * groups_in_row, rows.end.div_ceil(8) * groups_in_row);
    // The first block needs the means of the block before the band. `picture` has them only for the first band of `samples`. Each
    // later band computes the group before it once more, but does not write it.
    let extra_groups = usize::from(rows.start > picture.rows_done);
    for group in first_group - extra_groups..end_group {
        let (top, left) = (group / groups_in_row * 8, group % groups_in_row * ROW_PIXELS);
        for y in 0..8 {
            let row = row_of_group(picture, pixels, (left, top + y), &mut padded_row);
            for (component_rows, component_row) in rows_of_samples.iter_mut().zip(convert(row)) {
                component_rows[y] = component_row;
            }
        }

        let mut nonzero = [[[0; LANES]; 4]; M];
        for component in 0..M {
            transform(&rows_of_samples[component], &mut transformed);
            let quantizer = &picture.quantizers[table_of(component)];
            nonzero[component] = quantize(&transformed, quantizer, &mut coefficients[component]);
        }

        let blocks_in_picture = (width - left).div_ceil(8).min(LANES);
        if group >= first_group {
            // From left to right; at each place the blocks of all components follow each other.
            for lane in (0..blocks_in_picture).map(lane) {
                for (component, blocks) in coefficients.iter().enumerate() {
                    let codes = &picture.codes[table_of(component)];
                    let nonzero = join_parts(nonzero[component].each_ref().map(|part| part[lane]));
                    codes.write_block(blocks, lane, nonzero, last_means[component], bits);
                    last_means[component] = blocks[0][lane];
                }
            }
        }
        // The extra group hands on its means here; a group that was written has done so already.
        for (mean, blocks) in last_means.iter_mut().zip(&coefficients) {
            *mean = blocks[0][lane(blocks_in_picture - 1)];
        }
    }
    last_means
}

/// Which of the two quantizers and sets of codes a component uses: 0 is for luma, 1 for chroma.
#[inline(always)]
fn table_of(component: usize) -> usize {
    usize::from(component > 0)
}

/// The pixels of row `y` that belong to the group at `left`. Where the group reaches beyond the picture, the picture's last row
/// and column are repeated; a row that is too short is filled up in `padded_row`.
#[inline(always)]
fn row_of_group<'a, const N: usize>(
    picture: &Picture,
    pixels: &'a [[u8; N]],
    (left, y): (usize, usize),
    padded_row: &'a mut [[u8; N]; ROW_PIXELS],
) -> &'a [[u8; N]; ROW_PIXELS] {
    let (width, height) = picture.size;
    let row_start = (y.min(height - 1) - picture.rows_done) * width;
    let row = &pixels[row_start + left..row_start + width.min(left + ROW_PIXELS)];
    match row.first_chunk() {
        Some(full_row) => full_row,
        None => {
            padded_row[..row.len()].copy_from_slice(row);
            padded_row[row.len()..].fill(row[row.len() - 1]);
            padded_row
        }
    }
}

/// Separates a row of pixels into its channels.
#[inline(always)]
pub(super) fn split_channels<const N: usize>(pixels: &[[u8; N]; ROW_PIXELS]) -> [[u8; ROW_PIXELS]; N] {
    let mut channels = [[0; ROW_PIXELS]; N];
    for (x, pixel) in pixels.iter().enumerate() {
        for (channel, sample) in channels.iter_mut().zip(pixel) {
            channel[x] = *sample;
        }
    }
    channels
}

/// Converts RGB to luma and chroma, shifted so that the middle is 0. The factors are those of JFIF 1.02, with 16 bits after the
/// point.
#[inline(always)]
pub(super) fn rgb_to_ycbcr([red, green, blue]: &[[u8; ROW_PIXELS]; 3]) -> [[i16; ROW_PIXELS]; 3] {
    let mut out = [[0; ROW_PIXELS]; 3];
    let [luma, blue_chroma, red_chroma] = &mut out;
    for i in 0..ROW_PIXELS {
        let [r, g, b] = [red[i], green[i], blue[i]].map(i32::from);
        luma[i] = ((19_595 * r + 38_470 * g + 7_471 * b + 0x7fff) >> 16) as i16 - 128;
        blue_chroma[i] = ((-11_059 * r - 21_709 * g + 32_768 * b + 0x7fff) >> 16) as i16;
        red_chroma[i] = ((32_768 * r - 27_439 * g - 5_329 * b + 0x7fff) >> 16) as i16;
    }
    out
}

/// Joins the four parts in which `quantize` says which coefficients of a block are not 0: the result has one bit for each.
#[inline(always)]
fn join_parts(parts: [u16; 4]) -> u64 {
    parts.into_iter().rev().fold(0, |joined, part| joined << 16 | u64::from(part))
}
