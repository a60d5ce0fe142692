//! The sums of a convolution: 16-bit samples times 16-bit weights, added up in 32 bits. Painting spends most of its time here.
//!
//! A [`Layer`](crate::layer::Layer) passes in the few source rows that lie under its kernel. The kernel moves along them by `step`
//! samples, and each place where it stands is a *position*. There it reads a run of samples from each row, its *inputs*, and gives
//! several sums, its *outputs*:
//!
//! ```text
//! sum[position][output] = Σ over row and input of weight[output][row][input] · rows[row][position · step + input]
//! ```
//!
//! The weights are laid out for AVX2, where one instruction multiplies a *pair* of neighbouring inputs by their weights and
//! adds the two products, for a *group* of eight outputs at once. Other processors run plain loops over the same layout.
//! With inputs a, b, c, d in a row, and a0 for the weight of input a in output 0, the weights of one group are:
//!
//! ```text
//! first pair    | a0 b0 | a1 b1 | … | a7 b7 |    times (a, b), is added to the sums 0 to 7
//! second pair   | c0 d0 | c1 d1 | … | c7 d7 |    times (c, d), is added to the same sums
//! ```
//!
//! [`Kernel::add_up`] is the entry. It cuts the positions into *blocks* of a few, and has each computed by one of the two ways.
//!
//! Both ways give the same sums, because the order of adding integers does not matter. The weights of an output are so small
//! that its sum fits 32 bits for any picture; `scripts/assets/painting_weights.py` sees to that.

use multiversion::multiversion;
use multiversion::target::match_target;

/// Outputs that are computed side by side: eight numbers of 32 bits fill a register of AVX2.
pub(crate) const LANES: usize = 8;

/// One number for each output of a group of eight.
pub(crate) type Lanes = [i32; LANES];

/// Weights of a layer, in the order in which the sums read them.
pub(crate) struct Kernel {
    /// By row, pair of inputs, and group of eight outputs. A number has the weight of the pair's first input in its low half,
    /// and that of the second input in its high half.
    weights: Vec<Lanes>,
    /// Pairs of inputs in a row.
    pairs: usize,
    /// Samples from one position to the next.
    pub step: usize,
    /// Groups of eight outputs at each position: 1, 2 or 4.
    pub groups: usize,
}

impl Kernel {
    /// Takes the number of outputs (at most 32), of rows, and of inputs in each row. `weight(output, row, input)` returns a weight.
    /// The last pair and the last groups are filled up with weights of 0.
    pub(crate) fn new(
        [outputs, rows, inputs]: [usize; 3],
        step: usize,
        weight: impl Fn(usize, usize, usize) -> i16,
    ) -> Kernel {
        let groups = outputs.div_ceil(LANES).next_power_of_two();
        let pairs = inputs.div_ceil(2);
        let weight_or_0 = |output, row, input| {
            if output < outputs && input < inputs { weight(output, row, input) } else { 0 }
        };
        let mut weights = Vec::with_capacity(rows * pairs * groups);
        for row in 0..rows {
            for pair in 0..pairs {
                for group in 0..groups {
                    weights.push(std::array::from_fn(|lane| {
                        let [low, high] =
                            [0, 1].map(|i| weight_or_0(group * LANES + lane, row, 2 * pair + i));
                        pack_pair([low, high])
                    }));
                }
            }
        }
        Kernel { weights, pairs, step, groups }
    }

    /// Fills `sums` with `groups` entries for each position. `rows` are as many as the kernel has, and the first position is at
    /// their start.
    pub(crate) fn add_up(&self, rows: &[&[i16]], sums: &mut [Lanes]) {
        // The numbers are `GROUPS` and `POSITIONS`, chosen so that the sums of a block fit the processor's registers.
        match self.groups {
            1 => sum_positions::<1, 4>(self, rows, sums),
            2 => sum_positions::<2, 4>(self, rows, sums),
            _ => sum_positions::<4, 2>(self, rows, sums),
        }
    }

    /// The pairs of samples that a position reads from a row.
    #[inline(always)]
    fn pairs_at<'a>(&self, row: &'a [i16], position: usize) -> &'a [[i16; 2]] {
        row[position * self.step..][..2 * self.pairs].as_chunks().0
    }
}

/// Packs two numbers of 16 bits into one of 32.
#[inline(always)]
fn pack_pair([low, high]: [i16; 2]) -> i32 {
    i32::from(low) & 0xffff | i32::from(high) << 16
}

/// Computes blocks of `POSITIONS` positions, then the rest one by one. A position has `GROUPS` groups of eight outputs.
/// `multiversion` compiles this with and without AVX2, and picks one when the program runs.
#[multiversion(targets("x86_64+avx2"), dispatcher = "direct")]
fn sum_positions<const GROUPS: usize, const POSITIONS: usize>(
    kernel: &Kernel,
    rows: &[&[i16]],
    sums: &mut [Lanes],
) {
    let (blocks, rest) = sums.as_chunks_mut::<GROUPS>().0.as_chunks_mut::<POSITIONS>();
    let first_of_rest = blocks.len() * POSITIONS;
    match_target! {
        "x86_64+avx2" => {
            for (i, block) in blocks.iter_mut().enumerate() {
                avx2::sum_block(kernel, rows, i * POSITIONS, block);
            }
            for (i, one) in rest.iter_mut().enumerate() {
                avx2::sum_block(kernel, rows, first_of_rest + i, std::array::from_mut(one));
            }
        },
        _ => {
            for (i, block) in blocks.iter_mut().enumerate() {
                sum_block_anywhere(kernel, rows, i * POSITIONS, block);
            }
            for (i, one) in rest.iter_mut().enumerate() {
                sum_block_anywhere(kernel, rows, first_of_rest + i, std::array::from_mut(one));
            }
        },
    }
}

/// The sums at `POSITIONS` positions from `position` on, for any processor.
#[inline(always)]
fn sum_block_anywhere<const GROUPS: usize, const POSITIONS: usize>(
    kernel: &Kernel,
    rows: &[&[i16]],
    position: usize,
    sums: &mut [[Lanes; GROUPS]; POSITIONS],
) {
    *sums = [[[0; LANES]; GROUPS]; POSITIONS];
    let mut weights_by_row = kernel.weights.as_chunks::<GROUPS>().0.chunks_exact(kernel.pairs);
    for (row, row_weights) in rows.iter().zip(&mut weights_by_row) {
        for (p, position_sums) in sums.iter_mut().enumerate() {
            for ([a, b], pair_weights) in kernel.pairs_at(row, position + p).iter().zip(row_weights) {
                let (a, b) = (i32::from(*a), i32::from(*b));
                for (group_sums, group_weights) in position_sums.iter_mut().zip(pair_weights) {
                    for (sum, weight) in group_sums.iter_mut().zip(group_weights) {
                        // The low half of `weight` is for the first sample of the pair, the high half for the second.
                        *sum += i32::from(*weight as i16) * a + (weight >> 16) * b;
                    }
                }
            }
        }
    }
}

/// The same with AVX2. The instruction for pairs is `_mm256_madd_epi16`; the compiler does not use it by itself.
#[cfg(target_arch = "x86_64")]
mod avx2 {
    use std::arch::x86_64::*;

    use super::*;

    #[target_feature(enable = "avx2")]
    #[inline]
    pub(crate) fn sum_block<const GROUPS: usize, const POSITIONS: usize>(
        kernel: &Kernel,
        rows: &[&[i16]],
        position: usize,
        out: &mut [[Lanes; GROUPS]; POSITIONS],
    ) {
        let mut sums = [[_mm256_setzero_si256(); GROUPS]; POSITIONS];
        let weights_by_row = kernel.weights.as_chunks::<GROUPS>().0.chunks_exact(kernel.pairs);
        for (row, row_weights) in rows.iter().zip(weights_by_row) {
            // No closures here: a closure does not inherit the AVX2 feature, so the instructions would not be inlined into it.
            let mut pairs_by_position: [&[[i16; 2]]; POSITIONS] = [&[]; POSITIONS];
            for (p, pairs) in pairs_by_position.iter_mut().enumerate() {
                *pairs = &kernel.pairs_at(row, position + p)[..row_weights.len()];
            }
            for (i, pair_weights) in row_weights.iter().enumerate() {
                // The same pair of samples in all lanes, for each position.
                let mut samples_by_position = [_mm256_setzero_si256(); POSITIONS];
                for (samples, pairs) in samples_by_position.iter_mut().zip(pairs_by_position) {
                    *samples = _mm256_set1_epi32(pack_pair(pairs[i]));
                }
                for (group, group_weights) in pair_weights.iter().enumerate() {
                    let weights = load(group_weights);
                    for (position_sums, samples) in sums.iter_mut().zip(samples_by_position) {
                        position_sums[group] =
                            _mm256_add_epi32(position_sums[group], _mm256_madd_epi16(weights, samples));
                    }
                }
            }
        }
        for (position_out, position_sums) in out.iter_mut().zip(sums) {
            for (group_out, group_sums) in position_out.iter_mut().zip(position_sums) {
                *group_out = store(group_sums);
            }
        }
    }

    /// Compiles to a single load.
    #[target_feature(enable = "avx2")]
    #[inline]
    fn load([a, b, c, d, e, f, g, h]: &Lanes) -> __m256i {
        _mm256_setr_epi32(*a, *b, *c, *d, *e, *f, *g, *h)
    }

    /// Compiles to a single store.
    #[target_feature(enable = "avx2")]
    #[inline]
    fn store(sum: __m256i) -> Lanes {
        [
            _mm256_extract_epi32::<0>(sum),
            _mm256_extract_epi32::<1>(sum),
            _mm256_extract_epi32::<2>(sum),
            _mm256_extract_epi32::<3>(sum),
            _mm256_extract_epi32::<4>(sum),
            _mm256_extract_epi32::<5>(sum),
            _mm256_extract_epi32::<6>(sum),
            _mm256_extract_epi32::<7>(sum),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn noise(i: usize) -> i16 {
        ((i as u32).wrapping_mul(2_654_435_761) >> 16) as i16
    }

    /// Both implementations equal the definition: Σ weight · sample over all inputs of all rows.
    #[test]
    fn each_way_gives_the_definition() {
        for (outputs, rows, inputs, step) in [(32, 3, 96, 32), (6, 9, 40, 8), (16, 3, 24, 8), (8, 9, 27, 3)] {
            let weight = |o: usize, r: usize, i: usize| noise(o * 7919 + r * 131 + i) >> 8;
            let kernel = Kernel::new([outputs, rows, inputs], step, weight);
            let positions = 11;
            let samples: Vec<i16> = (0..rows * 1000).map(noise).collect();
            let rows_of: Vec<&[i16]> = samples.chunks(1000).collect();
            let mut found = vec![[7; LANES]; positions * kernel.groups];
            kernel.add_up(&rows_of, &mut found);
            let mut plain = found.clone();
            for (i, sums) in plain.chunks_exact_mut(kernel.groups).enumerate() {
                match kernel.groups {
                    1 => sum_block_anywhere::<1, 1>(
                        &kernel,
                        &rows_of,
                        i,
                        sums.as_chunks_mut().0.as_chunks_mut().0.first_mut().unwrap(),
                    ),
                    2 => sum_block_anywhere::<2, 1>(
                        &kernel,
                        &rows_of,
                        i,
                        sums.as_chunks_mut().0.as_chunks_mut().0.first_mut().unwrap(),
                    ),
                    _ => sum_block_anywhere::<4, 1>(
                        &kernel,
                        &rows_of,
                        i,
                        sums.as_chunks_mut().0.as_chunks_mut().0.first_mut().unwrap(),
                    ),
                }
            }
            assert_eq!(found, plain);
            for (position, sums) in found.chunks_exact(kernel.groups).enumerate() {
                for (o, found) in sums.iter().flatten().take(outputs).enumerate() {
                    let term = |r: usize, i: usize| {
                        i32::from(weight(o, r, i)) * i32::from(rows_of[r][position * step + i])
                    };
                    let sum: i32 = (0..rows)
                        .flat_map(|r| (0..inputs).map(move |i| (r, i)))
                        .map(|(r, i)| term(r, i))
                        .sum();
                    assert_eq!(*found, sum, "output {o} at {position}");
                }
            }
        }
    }
}
