//! Three box filters in a row, which [`blur`](crate::blur) uses in place of a Gaussian with a large σ. A box filter adds up
//! neighbouring samples with equal weights; done by running sums, its cost does not depend on its width.
//!
//! Take one box first. Let `C[i]` be the sum of all samples before position i. The box of width a that begins at i is then
//! `C[i+a] − C[i]`:
//!
//! ```text
//! samples   3  1  4  1  5
//! C         0  3  4  8  9  14      the box 1 + 4 + 1 is C[4] − C[1] = 9 − 3
//! ```
//!
//! For three boxes of widths a, b and c, the running sum is taken three times over (so C begins with three zeros), and then
//! the difference three times. Multiplied out, that has eight terms (E. Hogenauer, "An economical class of digital filters for
//! decimation and interpolation", 1981):
//!
//! ```text
//! C[i+a] + C[i+b] + C[i+c] + C[i+a+b+c] − C[i] − C[i+a+b] − C[i+b+c] − C[i+a+c]
//! ```
//!
//! C overflows, which does no harm: its arithmetic wraps, and the result fits. So the result is exact, wherever C began.
//!
//! `blur` calls [`blur_row`] for each row, which makes *mid samples* with F bits after the point
//! ([`BlurSample::FRACTION_BITS`]), and then [`blur_columns`], which makes samples again. `D` is the type of the samples.

use crate::blur_sample::BlurSample;
use crate::divide::Reciprocal;
use crate::running_sum::RunningSum;

/// Columns that the pass down the columns handles at once: so few that their running sums over a band stay in a
/// second-level cache.
const COLUMNS: usize = 128;

/// Buffers for the running sums of one row, kept for the next row. `narrow` is used if 32 bits are enough, else `wide`.
#[derive(Default)]
pub(crate) struct RowSums {
    narrow: Vec<u32>,
    wide: Vec<u64>,
}

/// The pass along one row with the reflected pixels at both ends (`padded`): ⌊(Σ·2^F + W/2) / W⌋, where Σ is the sum of
/// the boxes and W the product of their widths. Pixels have `count` samples.
#[inline(always)]
pub(crate) fn blur_row<D: BlurSample>(
    widths: [u32; 3],
    count: usize,
    padded: &[D],
    row_sums: &mut RowSums,
    out: &mut [D::MidSample],
) {
    let (divisor, offsets) = (weight_sum(widths), offsets(widths, count));
    if fits_32_bits::<D>(widths) {
        let reciprocal = Reciprocal::new(divisor as u32);
        let half = divisor as u32 / 2;
        sum_row(count, padded, &mut row_sums.narrow);
        differences(offsets, &row_sums.narrow, out, |sum| {
            D::mid_sample(i64::from(reciprocal.divide((sum << D::FRACTION_BITS) + half)))
        });
    } else {
        sum_row(count, padded, &mut row_sums.wide);
        differences(offsets, &row_sums.wide, out, |sum| {
            D::mid_sample((((sum << D::FRACTION_BITS) + divisor / 2) / divisor) as i64)
        });
    }
}

/// [`sum_pixels`] for pixels of `count` samples.
#[inline(always)]
fn sum_row<D: BlurSample, S: RunningSum>(count: usize, padded: &[D], sums: &mut Vec<S>) {
    match count {
        1 => sum_pixels::<D, S, 1>(padded, sums),
        2 => sum_pixels::<D, S, 2>(padded, sums),
        3 => sum_pixels::<D, S, 3>(padded, sums),
        _ => sum_pixels::<D, S, 4>(padded, sums),
    }
}

/// The threefold running sum C of a row of pixels of `N` samples.
#[inline(always)]
fn sum_pixels<D: BlurSample, S: RunningSum, const N: usize>(padded: &[D], sums: &mut Vec<S>) {
    sums.resize(padded.len() + 3 * N, S::default());
    let (pixels, _) = padded.as_chunks::<N>();
    let (sums, _) = sums.as_chunks_mut::<N>();
    sums[..3].fill([S::default(); N]);
    let mut running = [[S::default(); N]; 3];
    for (to, pixel) in sums[3..].iter_mut().zip(pixels) {
        for i in 0..N {
            let once = running[0][i].plus(S::wrapped(i64::from(pixel[i].signed())));
            let twice = running[1][i].plus(once);
            let thrice = running[2][i].plus(twice);
            (running[0][i], running[1][i], running[2][i]) = (once, twice, thrice);
            to[i] = thrice;
        }
    }
}

/// The pass down the columns: ⌊(Σ + W·2^(F−1)) / (W·2^F)⌋. `mid_rows` are the rows of `band` and those that the boxes
/// reach above and below them. A row has `len` samples.
#[inline(always)]
pub(crate) fn blur_columns<D: BlurSample>(
    widths: [u32; 3],
    len: usize,
    mid_rows: &[&[D::MidSample]],
    band: &mut [D],
) {
    let divisor = weight_sum(widths) << D::FRACTION_BITS;
    if fits_32_bits::<D>(widths) {
        let reciprocal = Reciprocal::new(divisor as u32);
        let half = divisor as u32 / 2;
        blur_columns_as::<D, u32>(widths, len, mid_rows, band, |sum| {
            D::clamp(reciprocal.divide(sum + half) as i32)
        });
    } else {
        blur_columns_as::<D, u64>(widths, len, mid_rows, band, |sum| {
            D::saturate(((sum + divisor / 2) / divisor) as i64)
        });
    }
}

/// [`blur_columns`] with running sums of type `S`. `narrow` turns the sum of the boxes into a sample.
#[inline(always)]
fn blur_columns_as<D: BlurSample, S: RunningSum>(
    widths: [u32; 3],
    len: usize,
    mid_rows: &[&[D::MidSample]],
    band: &mut [D],
    narrow: impl Fn(S) -> D + Copy,
) {
    let mut sums: Vec<S> = Vec::new();
    for start in (0..len).step_by(COLUMNS) {
        let columns = COLUMNS.min(len - start);
        // C for these columns, row by row, with its three rows of zeros first.
        sums.clear();
        sums.resize((mid_rows.len() + 3) * columns, S::default());
        let mut running = [[S::default(); COLUMNS]; 3];
        let [first, second, third] = &mut running;
        for (row, to) in mid_rows.iter().zip(sums[3 * columns..].chunks_exact_mut(columns)) {
            let row = &row[start..start + columns];
            for i in 0..columns {
                first[i] = first[i].plus(S::wrapped(D::number(row[i])));
                second[i] = second[i].plus(first[i]);
                third[i] = third[i].plus(second[i]);
                to[i] = third[i];
            }
        }
        let offsets = offsets(widths, columns);
        for (y, row) in band.chunks_exact_mut(len).enumerate() {
            differences(offsets, &sums[y * columns..], &mut row[start..start + columns], narrow);
        }
    }
}

/// The product of the widths: what the weights of the three boxes together sum to.
fn weight_sum(widths: [u32; 3]) -> u64 {
    widths.iter().map(|width| u64::from(*width)).product()
}

/// Whether all sums of samples, with F bits more and a half for rounding, are below 2³¹.
fn fits_32_bits<D: BlurSample>(widths: [u32; 3]) -> bool {
    let sample_max = (u64::from(D::MAX) << D::FRACTION_BITS) + (1 << (D::FRACTION_BITS - 1));
    // For an 8-bit picture with alpha, `D` is `u16`. Premultiplied samples go up to 255 · 255, so `MAX` covers them.
    sample_max * (weight_sum(widths) + 1) < 1 << 31
}

/// The eight offsets from i in the formula at the top of this file: first those with a plus, then those with a minus. They
/// count samples, of which `stride` lie between one position and the next.
fn offsets([a, b, c]: [u32; 3], stride: usize) -> [[usize; 4]; 2] {
    [[a, b, c, a + b + c], [0, a + b, b + c, a + c]].map(|side| side.map(|sum| sum as usize * stride))
}

/// Computes the formula at the top of this file for each i, with `sums` as C. `narrow` turns its value into `out[i]`.
#[inline(always)]
fn differences<S: RunningSum, O>(
    offsets: [[usize; 4]; 2],
    sums: &[S],
    out: &mut [O],
    narrow: impl Fn(S) -> O,
) {
    let ([plus, minus], len) = (offsets, out.len());
    let [a, b, c, d] = plus.map(|offset| &sums[offset..offset + len]);
    let [e, f, g, h] = minus.map(|offset| &sums[offset..offset + len]);
    for i in 0..len {
        let added = a[i].plus(b[i]).plus(c[i].plus(d[i]));
        let subtracted = e[i].plus(f[i]).plus(g[i].plus(h[i]));
        out[i] = narrow(added.minus(subtracted));
    }
}
