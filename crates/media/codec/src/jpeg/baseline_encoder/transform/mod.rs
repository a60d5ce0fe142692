//! The transform of our JPEG encoder. It turns each block of 8 × 8 samples into 64 *coefficients*: the block's mean, and the
//! strengths of 63 patterns of waves, from coarse to fine.
//!
//! It is the discrete cosine transform of Loeffler, Ligtenberg and Moschytz (ICASSP 1989), with the constants of the Independent
//! JPEG Group's `jfdctint.c`. [`transform_8_values`] is applied to each row of a block (the first pass), then to each column of
//! the results (the second pass).
//!
//! Fractions are integers with some bits after the point, so the plain code here and that in `avx2` give the same numbers.
//! [`LANES`] blocks are computed at once; each has its own *lane*, a place in the processor's vectors.

#[cfg(target_arch = "x86_64")]
mod avx2;

use multiversion::multiversion;
use multiversion::target::match_target;

/// Blocks that are computed at once: so many numbers of 16 bits fill a register of AVX2.
pub(crate) const LANES: usize = 16;
/// Coefficients of that many blocks, by their position in a block. [`lane`] says where each block is.
pub(crate) type Blocks = [[i16; LANES]; 64];
/// Pixels in a row of that many blocks side by side.
pub(crate) const ROW_PIXELS: usize = 8 * LANES;

/// Bits after the point in the constants.
const CONST_BITS: u32 = 13;
/// Bits after the point that are kept between the two passes.
const PASS1_BITS: u32 = 2;

/// The lane of a block, counted from the left: first come the blocks with even numbers, then the others. This order costs AVX2
/// the least.
#[inline(always)]
pub(crate) fn lane(block: usize) -> usize {
    block / 2 + block % 2 * (LANES / 2)
}

/// Transforms the blocks in eight rows of samples, which are -128 to 127. The results are eight times too large; the quantization
/// corrects that.
#[multiversion(targets("x86_64+avx2"), dispatcher = "direct")]
pub(crate) fn transform(rows: &[[i16; ROW_PIXELS]; 8], out: &mut Blocks) {
    match_target! {
        "x86_64+avx2" => avx2::transform(rows, out),
        _ => transform_anywhere(rows, out),
    }
}

/// Takes `bits` bits after the point off a number, and rounds it.
#[inline(always)]
fn descale(value: i32, bits: u32) -> i32 {
    (value + (1 << (bits - 1))) >> bits
}

/// [`transform`] for any processor.
#[inline(always)]
fn transform_anywhere(rows: &[[i16; ROW_PIXELS]; 8], out: &mut Blocks) {
    // The first pass. Its results have `PASS1_BITS` bits after the point.
    let mut transformed_rows = [[0_i32; LANES]; 64];
    for (row, transformed) in rows.iter().zip(transformed_rows.as_chunks_mut::<8>().0) {
        let mut samples = [[0; LANES]; 8];
        for (x, samples) in samples.iter_mut().enumerate() {
            for block in 0..LANES {
                samples[lane(block)] = i32::from(row[block * 8 + x]);
            }
        }
        for lane in 0..LANES {
            let (result_0, result_4, others) = transform_8_values(samples.map(|samples| samples[lane]));
            transformed[0][lane] = result_0 << PASS1_BITS;
            transformed[4][lane] = result_4 << PASS1_BITS;
            for (x, value) in ORDER_OF_OTHERS.into_iter().zip(others) {
                transformed[x][lane] = descale(value, CONST_BITS - PASS1_BITS);
            }
        }
    }
    // The second pass. Its results are whole numbers.
    for x in 0..8 {
        for lane in 0..LANES {
            let mut values = [0; 8];
            for (y, value) in values.iter_mut().enumerate() {
                *value = transformed_rows[y * 8 + x][lane];
            }
            let (result_0, result_4, others) = transform_8_values(values);
            out[x][lane] = descale(result_0, PASS1_BITS) as i16;
            out[4 * 8 + x][lane] = descale(result_4, PASS1_BITS) as i16;
            for (y, value) in ORDER_OF_OTHERS.into_iter().zip(others) {
                out[y * 8 + x][lane] = descale(value, CONST_BITS + PASS1_BITS) as i16;
            }
        }
    }
}

/// The numbers of the results in the array that [`transform_8_values`] returns.
const ORDER_OF_OTHERS: [usize; 6] = [2, 6, 1, 3, 5, 7];

/// The transform of eight values, with twelve multiplications. Returns the results 0 and 4, which need no multiplication, and
/// then the other six, which have [`CONST_BITS`] more bits after the point.
///
/// The sums of mirrored values give the results with even numbers, their differences those with odd numbers. The comments say
/// which real numbers the constants stand for: each is that number times 2¹³.
#[inline(always)]
fn transform_8_values(v: [i32; 8]) -> (i32, i32, [i32; 6]) {
    let [s0, s1, s2, s3] = [v[0] + v[7], v[1] + v[6], v[2] + v[5], v[3] + v[4]];
    let [d0, d1, d2, d3] = [v[0] - v[7], v[1] - v[6], v[2] - v[5], v[3] - v[4]];
    let (outer_sum, inner_sum) = (s0 + s3, s1 + s2);
    let (outer_difference, inner_difference) = (s0 - s3, s1 - s2);
    // √2·c6, √2·(c2 − c6), √2·(c2 + c6), where ck = cos(kπ/16).
    let rotated = (outer_difference + inner_difference) * 4_433;
    let (two, six) = (rotated + outer_difference * 6_270, rotated - inner_difference * 15_137);
    // √2·c3; then √2 times (c3 − c7), (c1 + c3), (c3 + c5), (c3 − c5).
    let all = (d3 + d1 + d2 + d0) * 9_633;
    let (z1, z2) = ((d3 + d0) * 7_373, (d2 + d1) * 20_995);
    let (z3, z4) = (all - (d3 + d1) * 16_069, all - (d2 + d0) * 3_196);
    // √2 times (−c1 + c3 + c5 − c7), (c1 + c3 − c5 + c7), (c1 + c3 + c5 − c7), (c1 + c3 − c5 − c7).
    let seven = d3 * 2_446 - z1 + z3;
    let five = d2 * 16_819 - z2 + z4;
    let three = d1 * 25_172 - z2 + z3;
    let one = d0 * 12_299 - z1 + z4;
    (outer_sum + inner_sum, outer_sum - inner_sum, [two, six, one, three, five, seven])
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn check(rows: [[i16; ROW_PIXELS]; 8]) {
        let (mut fast, mut plain) = ([[0; LANES]; 64], [[0; LANES]; 64]);
        transform(&rows, &mut fast);
        transform_anywhere(&rows, &mut plain);
        assert!(fast == plain, "{rows:?}");
    }

    /// The largest sums come from samples of -128 and 127 that follow the signs of a pattern, up to that of the finest one.
    #[test]
    fn both_ways_agree_on_the_largest_sums() {
        let sign = |x: usize, frequency: usize| {
            (std::f64::consts::PI * ((2 * x + 1) * frequency) as f64 / 16.0).cos() > 0.0
        };
        for frequency in 0..64 {
            for flipped in [false, true] {
                let sample = |x: usize, y: usize| {
                    let is_high = sign(x % 8, frequency % 8) == sign(y, frequency / 8);
                    if is_high == flipped { -128 } else { 127 }
                };
                check(std::array::from_fn(|y| std::array::from_fn(|x| sample(x, y))));
            }
        }
        check([[-128; ROW_PIXELS]; 8]);
    }

    proptest! {
        #[test]
        fn both_ways_agree(samples in prop::collection::vec(-128..=127_i16, 8 * ROW_PIXELS)) {
            check(std::array::from_fn(|y| std::array::from_fn(|x| samples[y * ROW_PIXELS + x])));
        }
    }
}
