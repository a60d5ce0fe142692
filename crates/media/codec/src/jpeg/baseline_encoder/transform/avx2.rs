//! The discrete cosine transform of our JPEG encoder, for processors with AVX2. It gives the same numbers as the plain code in
//! [`super`], which explains the method. AVX2 has an instruction that multiplies pairs of 16-bit numbers and adds the two
//! products; the compiler does not use it by itself.
//!
//! A register holds 16 numbers of 16 bits: one from each of 16 blocks of 8 × 8 samples. So each instruction does one step for
//! all blocks. [`transform`] first transforms the rows of the blocks, then their columns. Both passes use
//! [`transform_8_values`]:
//!
//! | its results | are made of |
//! |---|---|
//! | 0 and 4 | the sums of mirrored values (`v[0] + v[7]` and so on), added and subtracted |
//! | 2 and 6 | two differences of these sums, times [`EVEN`] |
//! | 1, 3, 5 and 7 | the four differences of mirrored values, times [`ODD`] |
//!
//! The factors have [`CONST_BITS`] bits after the point. To *descale* is to round such bits away. The first pass keeps
//! [`PASS1_BITS`] of them, for precision.
//!
//! All sums of samples fit 16 bits. With samples of at most 128, no result of the first pass exceeds 8 · 128 · 2² = 4,096, and
//! no sum of eight of these exceeds 32,640, except that of 64 samples of -128, which is -32,768.

use std::arch::x86_64::*;

use super::{Blocks, CONST_BITS, LANES, PASS1_BITS, ROW_PIXELS};

/// The factors for the results 2 and 6: the constants of [`super::transform_8_values`], multiplied out.
const EVEN: [[i16; 2]; 2] = [[4_433 + 6_270, 4_433], [4_433, 4_433 - 15_137]];
/// The same for the results 1, 3, 5 and 7.
const ODD: [[i16; 4]; 4] = [
    [12_299 - 7_373 + 9_633 - 3_196, 9_633, 9_633 - 3_196, 9_633 - 7_373],
    [9_633, 25_172 - 20_995 + 9_633 - 16_069, 9_633 - 20_995, 9_633 - 16_069],
    [9_633 - 3_196, 9_633 - 20_995, 16_819 - 20_995 + 9_633 - 3_196, 9_633],
    [9_633 - 7_373, 9_633 - 16_069, 9_633, 2_446 - 7_373 + 9_633 - 16_069],
];

/// Transforms the 16 blocks that stand side by side in eight rows of samples. `out` also holds the results of the first pass.
#[target_feature(enable = "avx2")]
pub(crate) fn transform(rows: &[[i16; ROW_PIXELS]; 8], out: &mut Blocks) {
    for (row, out) in rows.iter().zip(out.as_chunks_mut::<8>().0) {
        let mut values = [_mm256_setzero_si256(); 8];
        for (value, samples) in values.iter_mut().zip(row.as_chunks().0) {
            *value = load(samples);
        }
        values = split_into_blocks(values);
        let (result_0, result_4) = transform_8_values::<{ (CONST_BITS - PASS1_BITS) as i32 }>(&mut values);
        values[0] = _mm256_slli_epi16::<{ PASS1_BITS as i32 }>(result_0);
        values[4] = _mm256_slli_epi16::<{ PASS1_BITS as i32 }>(result_4);
        for (out, value) in out.iter_mut().zip(values) {
            *out = store(value);
        }
    }
    for x in 0..8 {
        let mut values = [_mm256_setzero_si256(); 8];
        for (y, value) in values.iter_mut().enumerate() {
            *value = load(&out[y * 8 + x]);
        }
        let (result_0, result_4) = transform_8_values::<{ (CONST_BITS + PASS1_BITS) as i32 }>(&mut values);
        values[0] = descale_16(result_0);
        values[4] = descale_16(result_4);
        for (y, value) in values.into_iter().enumerate() {
            out[y * 8 + x] = store(value);
        }
    }
}

/// Sorts a row of samples from the order of the picture into the order for the transform, as in a transposed matrix:
///
/// ```text
/// before:  register n has the samples 0 to 7 of block 2n, then those of block 2n + 1
/// after:   register x has the sample x of the blocks 0, 2 … 14, then of the blocks 1, 3 … 15
/// ```
///
/// Each round interleaves the registers, like a perfect shuffle of cards; three rounds exchange the number of a sample's
/// register with its place in its half of the register.
#[target_feature(enable = "avx2")]
#[inline]
fn split_into_blocks(mut row: [__m256i; 8]) -> [__m256i; 8] {
    for _ in 0..3 {
        let [a, b, c, d, e, f, g, h] = row;
        let [ae, bf, cg, dh] = [pairs(a, e), pairs(b, f), pairs(c, g), pairs(d, h)];
        row = [ae[0], ae[1], bf[0], bf[1], cg[0], cg[1], dh[0], dh[1]];
    }
    row
}

/// Replaces the values 1, 2, 3, 5, 6 and 7 by their results, without `BITS` bits after the point. Returns the results 0 and 4, which
/// have none.
#[target_feature(enable = "avx2")]
#[inline]
fn transform_8_values<const BITS: i32>(v: &mut [__m256i; 8]) -> (__m256i, __m256i) {
    let (s0, d0) = sum_and_difference(v[0], v[7]);
    let (s1, d1) = sum_and_difference(v[1], v[6]);
    let (s2, d2) = sum_and_difference(v[2], v[5]);
    let (s3, d3) = sum_and_difference(v[3], v[4]);
    let (outer_sum, outer_difference) = sum_and_difference(s0, s3);
    let (inner_sum, inner_difference) = sum_and_difference(s1, s2);
    let differences = pairs(outer_difference, inner_difference);
    for (i, factors) in EVEN.into_iter().enumerate() {
        let sums = [multiply(differences[0], factors), multiply(differences[1], factors)];
        v[2 + i * 4] = descale_32::<BITS>(sums);
    }
    let (first, last) = (pairs(d0, d1), pairs(d2, d3));
    for (i, [a, b, c, d]) in ODD.into_iter().enumerate() {
        let sums = [
            _mm256_add_epi32(multiply(first[0], [a, b]), multiply(last[0], [c, d])),
            _mm256_add_epi32(multiply(first[1], [a, b]), multiply(last[1], [c, d])),
        ];
        v[1 + i * 2] = descale_32::<BITS>(sums);
    }
    sum_and_difference(outer_sum, inner_sum)
}

#[target_feature(enable = "avx2")]
#[inline]
fn sum_and_difference(a: __m256i, b: __m256i) -> (__m256i, __m256i) {
    (_mm256_add_epi16(a, b), _mm256_sub_epi16(a, b))
}

/// Puts the numbers of `a` and `b` side by side, in an order that [`descale_32`] undoes.
#[target_feature(enable = "avx2")]
#[inline]
fn pairs(a: __m256i, b: __m256i) -> [__m256i; 2] {
    [_mm256_unpacklo_epi16(a, b), _mm256_unpackhi_epi16(a, b)]
}

/// For each pair the sum of its numbers times their factors, with 32 bits.
#[target_feature(enable = "avx2")]
#[inline]
fn multiply(pairs: __m256i, [a, b]: [i16; 2]) -> __m256i {
    _mm256_madd_epi16(pairs, _mm256_set1_epi32(i32::from(a) & 0xffff | i32::from(b) << 16))
}

/// Takes `BITS` bits after the point off the sums of pairs, and rounds them.
#[target_feature(enable = "avx2")]
#[inline]
fn descale_32<const BITS: i32>([low, high]: [__m256i; 2]) -> __m256i {
    let half = _mm256_set1_epi32(1 << (BITS - 1));
    let low = _mm256_srai_epi32::<BITS>(_mm256_add_epi32(low, half));
    let high = _mm256_srai_epi32::<BITS>(_mm256_add_epi32(high, half));
    _mm256_packs_epi32(low, high)
}

/// Takes [`PASS1_BITS`] bits after the point off numbers of 16 bits, and rounds them.
#[target_feature(enable = "avx2")]
#[inline]
fn descale_16(values: __m256i) -> __m256i {
    let half = _mm256_set1_epi16(1 << (PASS1_BITS - 1));
    _mm256_srai_epi16::<{ PASS1_BITS as i32 }>(_mm256_add_epi16(values, half))
}

/// Compiles to a single load.
#[target_feature(enable = "avx2")]
#[inline]
fn load([a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p]: &[i16; LANES]) -> __m256i {
    _mm256_setr_epi16(*a, *b, *c, *d, *e, *f, *g, *h, *i, *j, *k, *l, *m, *n, *o, *p)
}

/// Compiles to a single store.
#[target_feature(enable = "avx2")]
#[inline]
fn store(v: __m256i) -> [i16; LANES] {
    [
        _mm256_extract_epi16::<0>(v) as i16,
        _mm256_extract_epi16::<1>(v) as i16,
        _mm256_extract_epi16::<2>(v) as i16,
        _mm256_extract_epi16::<3>(v) as i16,
        _mm256_extract_epi16::<4>(v) as i16,
        _mm256_extract_epi16::<5>(v) as i16,
        _mm256_extract_epi16::<6>(v) as i16,
        _mm256_extract_epi16::<7>(v) as i16,
        _mm256_extract_epi16::<8>(v) as i16,
        _mm256_extract_epi16::<9>(v) as i16,
        _mm256_extract_epi16::<10>(v) as i16,
        _mm256_extract_epi16::<11>(v) as i16,
        _mm256_extract_epi16::<12>(v) as i16,
        _mm256_extract_epi16::<13>(v) as i16,
        _mm256_extract_epi16::<14>(v) as i16,
        _mm256_extract_epi16::<15>(v) as i16,
    ]
}
