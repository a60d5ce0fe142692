//! The inner loop of a Gaussian [`blur`](crate::blur) with a small σ: weighted sums of neighbouring samples.
//!
//! The weights of the kernel are called *taps*. The kernel is symmetric, so `taps` lists only one half, from the centre
//! outwards, and two samples with the same tap are added before they are multiplied. For a radius of 2:
//!
//! ```text
//! place in the kernel    0        1        2        3        4
//! its tap                taps[2]  taps[1]  taps[0]  taps[1]  taps[2]
//! ```
//!
//! Both passes of the blur use the same function. They differ in what lies under each place: along a row it is that row,
//! shifted by some pixels; down the columns it is one of the rows above or below.

use std::ops::{AddAssign, Mul};

/// Samples in a block, which are worked on at once: so few that their sums stay in registers.
const LANES: usize = 64;

/// Writes to `out[i]` the weighted sum of `under_tap(place)[i]` over all places of the kernel.
///
/// Samples have the type `S`, sums `A` and results `O`. `one` widens the sample at the centre to a sum, `pair` adds the two
/// samples that share a tap, and `narrow` rounds a finished sum to a result.
#[inline(always)]
pub(crate) fn convolve<'a, S: Copy + 'a, A, O: Copy>(
    taps: &[u16],
    under_tap: impl Fn(usize) -> &'a [S],
    out: &mut [O],
    one: impl Fn(S) -> A + Copy,
    pair: impl Fn(S, S) -> A + Copy,
    narrow: impl Fn(A) -> O + Copy,
) where
    A: Copy + Default + From<i16> + Mul<Output = A> + AddAssign,
{
    let radius = taps.len() - 1;
    let len = out.len();
    let mut start = 0;
    while start + LANES <= len {
        let lanes = |place: usize| -> &'a [S; LANES] {
            let lanes = under_tap(place)[start..].first_chunk();
            lanes.expect("it is as long as out")
        };
        let mut sums = [A::default(); LANES];
        let centre = lanes(radius);
        for (sum, sample) in sums.iter_mut().zip(centre) {
            *sum = A::from(taps[0] as i16) * one(*sample);
        }
        for (j, tap) in taps.iter().enumerate().skip(1) {
            let (before, after) = (lanes(radius - j), lanes(radius + j));
            let tap = A::from(*tap as i16);
            for i in 0..LANES {
                sums[i] += tap * pair(before[i], after[i]);
            }
        }
        for (to, sum) in out[start..start + LANES].iter_mut().zip(sums) {
            *to = narrow(sum);
        }
        // If less than a whole block is left, the last block is moved back so that it ends with the row. The samples that it
        // shares with the block before are computed twice, with the same result.
        start = if start + LANES < len && start + 2 * LANES > len { len - LANES } else { start + LANES };
    }
    // Only a row that is shorter than one block has samples left.
    for (i, to) in out.iter_mut().enumerate().skip(start) {
        let mut sum = A::from(taps[0] as i16) * one(under_tap(radius)[i]);
        for (j, tap) in taps.iter().enumerate().skip(1) {
            sum += A::from(*tap as i16) * pair(under_tap(radius - j)[i], under_tap(radius + j)[i]);
        }
        *to = narrow(sum);
    }
}
