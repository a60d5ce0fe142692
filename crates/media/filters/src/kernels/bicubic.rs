//! Bicubic sampling, for `straighten` and `unskew`. These say where in the source each pixel of the result lies ([`Warp`]).
//!
//! A result pixel is a weighted sum of the 4 × 4 source pixels around its position, by Keys' cubic with a = −0.75. That keeps far
//! more fine detail than mixing 2 × 2 pixels. Beyond the picture, its edge is repeated.

use std::ops::Range;

use crate::raster::Shape;
use crate::sample::Sample;
use crate::view::View;

/// Bits after the point of a position.
pub(crate) const POSITION_BITS: u32 = 8;
/// Bits after the point of a weight.
const WEIGHT_BITS: u32 = 12;

/// Column and row in the source, in 256ths of a pixel from the centre of its first pixel.
pub(crate) type Position = [i32; 2];

/// For each fraction of a position, the weights of the two pixels before it and the two after it. They sum to exactly 1.
static WEIGHTS: [[i32; 4]; 256] = {
    // The polynomials have 26 bits after the point: 24 from the cube, and 2 from the quarters of a.
    const fn rounded(weight: i32) -> i32 {
        (weight + (1 << (25 - WEIGHT_BITS))) >> (26 - WEIGHT_BITS)
    }

    let mut table = [[0; 4]; 256];
    let mut t = 0;
    while t < 256 {
        let rest = 256 - t;
        let first = rounded(-3 * t * rest * rest);
        let second = rounded(5 * t * t * t - 9 * 256 * t * t + (1 << 26));
        let fourth = rounded(-3 * rest * t * t);
        table[t as usize] = [first, second, (1 << WEIGHT_BITS) - first - second - fourth, fourth];
        t += 1;
    }
    table
};

/// A map from the result to the source that keeps straight lines straight.
pub(crate) trait Warp {
    /// Width and height of the result.
    fn size(&self) -> [u32; 2];

    /// Where the centre of the result pixel (x, y) lies.
    fn position(&self, x: u32, y: u32) -> Position;
}

/// The source rows that the result rows `rows` need. Those of the band's corners enclose all others.
pub(crate) fn source_rows(warp: &impl Warp, source: Shape, rows: Range<u32>) -> Range<u32> {
    let [width, height] = warp.size();
    // The next step may ask for no rows at all, also at the very end.
    let top = rows.start.min(height - 1);
    let bottom = rows.end.saturating_sub(1).max(top);

    let corners = [(0, top), (width - 1, top), (0, bottom), (width - 1, bottom)];
    let mut corner_rows = corners.map(|(x, y)| warp.position(x, y)[1] >> POSITION_BITS);
    corner_rows.sort_unstable();

    inside(corner_rows[0] - 1, source.height)..inside(corner_rows[3] + 2, source.height) + 1
}

/// Makes the result rows `rows`.
#[inline(always)]
pub(crate) fn make_band<T: Sample>(warp: &impl Warp, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
    let width = warp.size()[0] as usize;
    let mut positions = vec![[0; 2]; width];

    for (y, out) in rows.zip(out.chunks_exact_mut(width * source.shape.channels.count())) {
        for (x, position) in positions.iter_mut().enumerate() {
            *position = warp.position(x as u32, y);
        }
        sample_row(source, source_rows(warp, source.shape, y..y + 1), &positions, out);
    }
}

for_several_instruction_sets! {
    /// Writes a pixel for each position. They need the source rows `rows`.
    fn sample_row<T: Sample>(source: &View<T>, rows: Range<u32>, positions: &[Position], out: &mut [T]) {
        match source.shape.channels.count() {
            1 => sample_opaque::<T, 1, 4>(source, rows, positions, out),
            2 => sample_with_alpha::<T, 2>(source, positions, out),
            3 => sample_opaque::<T, 3, 16>(source, rows, positions, out),
            _ => sample_with_alpha::<T, 4>(source, positions, out),
        }
    }
}

/// For pixels of `N` samples without alpha. `LANES` is the number of samples in four pixels, rounded up to whole vector registers.
#[inline(always)]
fn sample_opaque<T: Sample, const N: usize, const LANES: usize>(
    source: &View<T>,
    rows: Range<u32>,
    positions: &[Position],
    out: &mut [T],
) {
    /// So many pixels are first mixed downwards, and then across. The compiler vectorises two simple loops better than one.
    const BATCH: usize = 64;
    // Between the two loops a sample has 16 bits, so that the second sum fits 32.
    let first_shift = if T::MAX == 255 { WEIGHT_BITS - 8 } else { WEIGHT_BITS };
    let second_shift = 2 * WEIGHT_BITS - first_shift;

    let samples = source.rows(rows.clone());
    let row_len = source.shape.row_len();
    let inner_lefts = 0..source.shape.width as i32 - LANES.div_ceil(N) as i32;
    let inner_tops = 0..source.shape.height as i32 - 3;
    let mut batch = [[0_i32; LANES]; BATCH];

    for (positions, out) in positions.chunks(BATCH).zip(out.as_chunks_mut::<N>().0.chunks_mut(BATCH)) {
        for (&[x, y], columns) in positions.iter().zip(&mut batch) {
            let (left, top) = ((x >> POSITION_BITS) - 1, (y >> POSITION_BITS) - 1);
            let at_the_edge: [[T; LANES]; 4];
            let (block, stride) = if inner_lefts.contains(&left) && inner_tops.contains(&top) {
                (&samples[(top as usize - rows.start as usize) * row_len + left as usize * N..], row_len)
            } else {
                at_the_edge = copy_block::<T, N, LANES>(source, [x, y]);
                (at_the_edge.as_flattened(), LANES)
            };

            let mut sums = [1 << (first_shift - 1); LANES];
            for (row, weight) in weights(y).into_iter().enumerate() {
                for (sum, sample) in sums.iter_mut().zip(&block[row * stride..][..LANES]) {
                    *sum += weight * sample.signed();
                }
            }
            for (column, sum) in columns.iter_mut().zip(sums) {
                *column = sum >> first_shift;
            }
        }

        for ((&[x, _], columns), pixel) in positions.iter().zip(&batch).zip(out) {
            for (channel, sample) in pixel.iter_mut().enumerate() {
                let mut sum = 1 << (second_shift - 1);
                for (column, weight) in weights(x).into_iter().enumerate() {
                    sum += weight * columns[column * N + channel];
                }
                *sample = T::clamp(sum >> second_shift);
            }
        }
    }
}

/// For pixels of `N` samples, the last of which is alpha. A colour weighs as much as its alpha, so invisible ones leave no fringe.
fn sample_with_alpha<T: Sample, const N: usize>(source: &View<T>, positions: &[Position], out: &mut [T]) {
    for (&[x, y], result) in positions.iter().zip(out.as_chunks_mut::<N>().0) {
        let mut colors = [0_i64; 3];
        let mut alpha = 0_i64;
        for (row, row_weight) in copy_block::<T, N, 16>(source, [x, y]).iter().zip(weights(y)) {
            for (pixel, column_weight) in row.as_chunks::<N>().0.iter().zip(weights(x)) {
                let weight = i64::from(row_weight * column_weight) * i64::from(pixel[N - 1].signed());
                for (sum, sample) in colors.iter_mut().zip(&pixel[..N - 1]) {
                    *sum += weight * i64::from(sample.signed());
                }
                alpha += weight;
            }
        }

        for (sample, sum) in result[..N - 1].iter_mut().zip(colors) {
            *sample = T::saturate(if alpha > 0 { (sum + alpha / 2) / alpha } else { 0 });
        }
        result[N - 1] = T::saturate((alpha + (1 << (2 * WEIGHT_BITS - 1))) >> (2 * WEIGHT_BITS));
    }
}

/// The 4 × 4 pixels around a position, also where they reach beyond the picture. Each row is padded to `LANES` samples.
#[inline(never)]
fn copy_block<T: Sample, const N: usize, const LANES: usize>(
    source: &View<T>,
    [x, y]: Position,
) -> [[T; LANES]; 4] {
    let mut block = [[T::default(); LANES]; 4];
    for (down, block_row) in (-1..3).zip(&mut block) {
        let row = source.row(inside((y >> POSITION_BITS) + down, source.shape.height)).as_chunks::<N>().0;
        for (across, pixel) in (-1..3).zip(block_row.as_chunks_mut::<N>().0) {
            *pixel = row[inside((x >> POSITION_BITS) + across, source.shape.width) as usize];
        }
    }
    block
}

#[inline(always)]
fn weights(position: i32) -> [i32; 4] {
    WEIGHTS[usize::from(position as u8)]
}

/// The nearest row or column that the picture has.
#[inline(always)]
fn inside(index: i32, side: u32) -> u32 {
    (index.max(0) as u32).min(side - 1)
}
