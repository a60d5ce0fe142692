//! Weighted sums of rows of 16-bit numbers, for `blur` and `resize` of pictures with 8 bits. AVX2 has an instruction that
//! multiplies two such numbers by two weights and adds the products; the compiler does not use it by itself.

use bytemuck::Pod;
use multiversion::multiversion;
use multiversion::target::match_target;

/// `N` rows of `u8` or `i16` that share a weight. Their sum must fit 16 bits.
pub(crate) type Term<'a, S, const N: usize> = (i16, [&'a [S]; N]);

/// What becomes of a sum: `offset` is added, and the last `bits` are dropped. The result must fit 16 bits.
#[derive(Clone, Copy)]
#[cfg_attr(not(target_arch = "x86_64"), allow(dead_code))]
pub(crate) struct Rounding {
    pub offset: i32,
    pub bits: u32,
}

/// Writes the weighted sums of the first samples of `terms` to `out`, in whole blocks. Returns how many: the caller's plain code
/// does the rest, which is all on other processors.
#[multiversion(targets("x86_64+avx2"), dispatcher = "direct")]
pub(crate) fn weigh<'a, S: Pod + 'a, O, const N: usize, T, F>(
    terms: T,
    rounding: Rounding,
    narrow: F,
    out: &mut [O],
) -> usize
where
    T: Iterator<Item = Term<'a, S, N>>,
    F: Fn(i16) -> O,
{
    match_target! {
        "x86_64+avx2" => avx2::weigh(terms, rounding, narrow, out),
        _ => {
            let _ = (terms, rounding, narrow, out);
            0
        }
    }
}

#[cfg(target_arch = "x86_64")]
mod avx2 {
    use std::arch::x86_64::*;

    use bytemuck::{Pod, cast};

    use super::{Rounding, Term};

    /// Samples in a block. Their sums take half of all registers.
    const BLOCK: usize = 64;

    #[target_feature(enable = "avx2")]
    pub(crate) fn weigh<'a, S: Pod + 'a, O, const N: usize>(
        mut terms: impl Iterator<Item = Term<'a, S, N>>,
        rounding: Rounding,
        narrow: impl Fn(i16) -> O,
        out: &mut [O],
    ) -> usize {
        let blocks_of = |row: &'a [S]| row.as_chunks::<BLOCK>().0;
        let mut pairs = Vec::with_capacity(terms.size_hint().0.div_ceil(2));
        while let Some(first) = terms.next() {
            let second = terms.next().unwrap_or((0, first.1));
            let weights = i32::from(second.0) << 16 | i32::from(first.0 as u16);
            pairs.push((weights, first.1.map(blocks_of), second.1.map(blocks_of)));
        }
        let bits = _mm_cvtsi32_si128(rounding.bits as i32);
        let out = out.as_chunks_mut::<BLOCK>().0;
        for (block, out) in out.iter_mut().enumerate() {
            let mut sums = [[_mm256_set1_epi32(rounding.offset); 2]; 4];
            for (weights, first, second) in &pairs {
                let weights = _mm256_set1_epi32(*weights);
                let (first, second) = (add_rows(first, block), add_rows(second, block));
                for (vector, [low, high]) in sums.iter_mut().enumerate() {
                    let (a, b) = (first[vector], second[vector]);
                    *low = _mm256_add_epi32(*low, _mm256_madd_epi16(_mm256_unpacklo_epi16(a, b), weights));
                    *high = _mm256_add_epi32(*high, _mm256_madd_epi16(_mm256_unpackhi_epi16(a, b), weights));
                }
            }
            // Packing undoes the order that unpacking has made.
            let pack = |[low, high]: [__m256i; 2]| {
                _mm256_packs_epi32(_mm256_sra_epi32(low, bits), _mm256_sra_epi32(high, bits))
            };
            let results = in_order::<S>([pack(sums[0]), pack(sums[1]), pack(sums[2]), pack(sums[3])]);
            out.iter_mut().zip(&results).for_each(|(out, result)| *out = narrow(*result));
        }
        out.len() * BLOCK
    }

    /// The sums of a block of each row. Bytes are widened within each half of a register, which is quicker than in their order.
    #[target_feature(enable = "avx2")]
    #[inline]
    fn add_rows<S: Pod, const N: usize>(rows: &[&[[S; BLOCK]]; N], block: usize) -> [__m256i; 4] {
        let zero = _mm256_setzero_si256();
        let mut sums = [zero; 4];
        for row in rows {
            let vectors: [__m256i; 4] = if size_of::<S>() == 1 {
                let [a, b]: [__m256i; 2] = cast(row[block]);
                [
                    _mm256_unpacklo_epi8(a, zero),
                    _mm256_unpackhi_epi8(a, zero),
                    _mm256_unpacklo_epi8(b, zero),
                    _mm256_unpackhi_epi8(b, zero),
                ]
            } else {
                cast(row[block])
            };
            for (sum, vector) in sums.iter_mut().zip(&vectors) {
                *sum = _mm256_add_epi16(*sum, *vector);
            }
        }
        sums
    }

    /// Undoes the order of [`add_rows`].
    #[target_feature(enable = "avx2")]
    #[inline]
    fn in_order<S>([a, b, c, d]: [__m256i; 4]) -> [i16; BLOCK] {
        let low = |a, b| _mm256_permute2x128_si256::<0x20>(a, b);
        let high = |a, b| _mm256_permute2x128_si256::<0x31>(a, b);
        cast(if size_of::<S>() == 1 { [low(a, b), high(a, b), low(c, d), high(c, d)] } else { [a, b, c, d] })
    }
}
