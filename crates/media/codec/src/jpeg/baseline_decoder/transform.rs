//! The inverse discrete cosine transform: turns the *coefficients* that a JPEG stores for a block (its mean, and the strengths
//! of 63 patterns) into the block's 8 × 8 samples. The results are exactly those of the crate zune-jpeg.
//!
//! Each coefficient is multiplied by its quantization *step*. Then [`transform_8_values`] is applied to each column of the block
//! (the first pass), and to each row of the results (the second pass). Fractions are integers with some bits after the point.
//!
//! Both entry points take [`LANES`] blocks that stand side by side in the picture, so that the compiler can use vector
//! instructions; a *lane* is the place of one block among them. They write 8 rows to `samples`, whose rows are `samples_across`
//! long, and set the coefficients to 0 for the next blocks.

use std::num::Wrapping;

use super::blocks::{Blocks, LANES};

/// Bits after the point in the constants of the transform.
const CONST_BITS: usize = 12;
/// Bits after the point that are kept between the two passes of the transform.
const PASS1_BITS: usize = 2;

/// The quick way for blocks that have nothing but a mean: all their samples are the same.
#[inline(always)]
pub(super) fn fill_with_means(blocks: &mut Blocks, step: i32, samples: &mut [u8], samples_across: usize) {
    let mut row = [[0; 8]; LANES];
    for (samples, mean) in row.iter_mut().zip(&mut blocks[0]) {
        // The coefficient is eight times the mean, and the encoder has subtracted 128 from all samples.
        *samples = [(((i32::from(*mean) * step + 4) >> 3) + 128).clamp(0, 255) as u8; 8];
        *mean = 0;
    }
    for y in 0..8 {
        samples[y * samples_across..][..8 * LANES].copy_from_slice(row.as_flattened());
    }
}

/// Transforms blocks of which only the first `N` rows and columns have coefficients: first all columns, then all rows. Sums wrap
/// around, as they do in zune-jpeg; they only get so large in files that no encoder wrote.
#[inline(always)]
pub(super) fn transform<const N: usize>(
    blocks: &mut Blocks,
    steps: &[i32; 64],
    samples: &mut [u8],
    samples_across: usize,
) {
    // The first pass.
    let mut columns = [[0_i32; LANES]; 64];
    for x in 0..N {
        for lane in 0..LANES {
            let mut values = [Wrapping(0); 8];
            for (y, value) in values.iter_mut().enumerate().take(N) {
                *value = Wrapping(i32::from(blocks[y * 8 + x][lane]) * steps[y * 8 + x]);
            }
            let rounding = Wrapping(1 << (CONST_BITS - PASS1_BITS - 1));
            for (y, value) in transform_8_values(values, rounding).into_iter().enumerate() {
                columns[y * 8 + x][lane] = (value >> (CONST_BITS - PASS1_BITS)).0;
            }
        }
    }
    *blocks = [[0; LANES]; 64];
    // The second pass.
    for (y, row) in columns.as_chunks::<8>().0.iter().enumerate() {
        let mut halves = [[0_u32; LANES]; 2];
        for lane in 0..LANES {
            let mut values = [Wrapping(0); 8];
            for (value, column) in values.iter_mut().zip(row).take(N) {
                *value = Wrapping(column[lane]);
            }
            // The bits after the point, and 3 more, because the two passes together make the samples eight times too large.
            const BITS: usize = CONST_BITS + PASS1_BITS + 3;
            // A half, to round; the 128 that the encoder has subtracted; and, only because zune-jpeg does so, the rounding of the
            // first pass once more.
            let rounding = Wrapping((1 << (BITS - 1)) + (128 << BITS) + (1 << (CONST_BITS - PASS1_BITS - 1)));
            let values =
                transform_8_values(values, rounding).map(|value| (value >> BITS).0.clamp(0, 255) as u32);
            // Eight samples of a block are put into two numbers, which takes no shuffling of vectors.
            halves[0][lane] = values[0] | values[1] << 8 | values[2] << 16 | values[3] << 24;
            halves[1][lane] = values[4] | values[5] << 8 | values[6] << 16 | values[7] << 24;
        }
        let samples = samples[y * samples_across..][..8 * LANES].as_chunks_mut::<8>().0;
        for (lane, samples) in samples.iter_mut().enumerate() {
            *samples = (u64::from(halves[0][lane]) | u64::from(halves[1][lane]) << 32).to_le_bytes();
        }
    }
}

/// The inverse transform of eight values (Loeffler, Ligtenberg, Moschytz, ICASSP 1989). The results have [`CONST_BITS`] more
/// bits after the point, and `rounding` is added to each.
///
/// The values with even indices give four terms, and those with odd indices four more. The results are their sums and, mirrored,
/// their differences. The comments say which real numbers the constants stand for: each is that number times 2¹². They are those
/// of zune-jpeg (`idct/scalar.rs`); some are cut off where others would round.
#[inline(always)]
fn transform_8_values(v: [Wrapping<i32>; 8], rounding: Wrapping<i32>) -> [Wrapping<i32>; 8] {
    let c = Wrapping::<i32>;
    // The even half. √2·c6, √2·(c2 − c6), √2·(c2 + c6), where ck = cos(kπ/16).
    let rotated = (v[2] + v[6]) * c(2217);
    let (two, six) = (rotated + v[2] * c(3135), rotated - v[6] * c(7567));
    let (sum, difference) =
        (((v[0] + v[4]) << CONST_BITS) + rounding, ((v[0] - v[4]) << CONST_BITS) + rounding);
    let even = [sum + two, difference + six, difference - six, sum - two];
    // The odd half. √2·c3; then √2 times (c3 − c7), (c1 + c3), (c3 + c5), (c3 − c5).
    let all = (v[1] + v[3] + v[5] + v[7]) * c(4816);
    let (outer, inner) = (all - (v[1] + v[7]) * c(3685), all - (v[3] + v[5]) * c(10497));
    let (low, high) = ((v[3] + v[7]) * c(8034), (v[1] + v[5]) * c(1597));
    // √2 times (c1 + c3 − c5 − c7), (c1 + c3 + c5 − c7), (c1 + c3 − c5 + c7), (−c1 + c3 + c5 − c7).
    let odd = [
        v[1] * c(6149) + outer - high,
        v[3] * c(12586) + inner - low,
        v[5] * c(8410) + inner - high,
        v[7] * c(1223) + outer - low,
    ];
    [
        even[0] + odd[0],
        even[1] + odd[1],
        even[2] + odd[2],
        even[3] + odd[3],
        even[3] - odd[3],
        even[2] - odd[2],
        even[1] - odd[1],
        even[0] - odd[0],
    ]
}
