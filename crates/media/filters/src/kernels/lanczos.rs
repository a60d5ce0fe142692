//! The weights with which [`resize`](crate::resize) mixes source pixels into a result pixel: the Lanczos kernel with three
//! lobes. They are computed in integers alone, so that every machine gets the same.
//!
//! A source pixel at distance d weighs L(d) = sinc(d)·sinc(d/3) for |d| < 3 and 0 beyond, where sinc(d) = sin(πd)/(πd) (C. E.
//! Duchon, "Lanczos Filtering in One and Two Dimensions", 1979). When a picture shrinks, the kernel is widened by the same
//! factor, so that nothing aliases; libvips and Pillow do the same. Positions outside the picture are left out, and the others
//! weigh more.

use std::ops::Range;

/// How a side of a picture is scaled: for each position in the result, the source positions that it depends on, and their
/// weights. Such a source position with its weight is a *tap*.
pub(crate) struct Axis {
    /// Bits after the point of a weight. The weights of each result position sum to 1.
    pub bits: u32,
    /// For each result position, its first source position and the range of its weights in `weights`.
    taps: Vec<(u32, Range<usize>)>,
    /// The weights of all result positions, one after the other.
    weights: Vec<i32>,
}

impl Axis {
    /// The table for scaling a side of `from` pixels to one of `to`. It has about 6 · max(from, to) weights.
    ///
    /// Positions are compared on a common scale, on which the side is 2·from·to long. There the middles of all pixels are whole
    /// numbers: that of result pixel i is (2i + 1)·from, that of source pixel j is (2j + 1)·to.
    pub(crate) fn new(from: u32, to: u32, bits: u32) -> Axis {
        let mut axis = Axis { bits, taps: Vec::with_capacity(to as usize), weights: Vec::new() };
        let (from, to) = (i64::from(from), i64::from(to));
        // What the kernel counts as a distance of 1: the length of the larger of the two kinds of pixel.
        let unit = 2 * from.max(to);
        let mut curve = Vec::new();
        for i in 0..to {
            let centre = (2 * i + 1) * from;
            // The first and the last j within the kernel's reach: −3·unit < (2j + 1)·to − centre ≤ 3·unit.
            let first = (centre - 3 * unit - to).div_euclid(2 * to) + 1;
            let last = (centre + 3 * unit - to).div_euclid(2 * to);
            let (first, last) = (first.max(0), last.min(from - 1));
            curve.clear();
            curve.extend((first..=last).map(|j| lanczos(((2 * j + 1) * to - centre).abs(), unit)));
            axis.push_position(first as u32, &curve);
        }
        axis
    }

    /// Appends a result position. `curve` has the kernel's values for its source positions, from `first` on. They are divided by
    /// their total to give the weights.
    fn push_position(&mut self, first: u32, curve: &[i64]) {
        let start = self.weights.len();
        let total = i128::from(curve.iter().sum::<i64>());
        // The running sum is rounded, not each weight. So the weights sum to exactly 1, however many there are.
        let (mut sum, mut rounded_sum_before) = (0_i64, 0);
        for value in curve {
            sum += value;
            // sum · 2^bits / total, rounded half up.
            let rounded_sum = ((i128::from(sum) << (self.bits + 1)) + total).div_euclid(2 * total) as i32;
            self.weights.push(rounded_sum - rounded_sum_before);
            rounded_sum_before = rounded_sum;
        }
        self.taps.push((first, start..self.weights.len()));
    }

    /// Number of result positions.
    pub(crate) fn len(&self) -> usize {
        self.taps.len()
    }

    /// The first source position that a result position depends on, and the weights from there on.
    pub(crate) fn taps(&self, position: u32) -> (u32, &[i32]) {
        let (first, weights) = &self.taps[position as usize];
        (*first, &self.weights[weights.clone()])
    }

    /// The source positions that the result positions `range` depend on.
    pub(crate) fn source_range(&self, range: Range<u32>) -> Range<u32> {
        let (first, _) = self.taps(range.start);
        let (first_of_last, weights) = self.taps(range.end - 1);
        first..first_of_last + weights.len() as u32
    }
}

/// Bits after the point of a value of the kernel.
const BITS: u32 = 30;

/// The coefficients of the power series of sinc in t², without their signs: 2³⁰ · π²ᵏ / (2k + 1)!, rounded. At t = ½
/// the first term that is left out is below 2⁻³⁷.
const SERIES: [i64; 8] =
    [1_073_741_824, 1_766_234_505, 871_601_792, 204_818_212, 28_076_038, 2_519_085, 159_374, 7_490];

/// L at d = `distance / unit` with [`BITS`] bits after the point. `distance < 2³⁰`.
fn lanczos(distance: i64, unit: i64) -> i64 {
    // With 32 bits after the point.
    let d = (distance << 32) / unit;
    if d >= 3 << 32 { 0 } else { (sinc(d) * sinc(d / 3)) >> BITS }
}

/// sinc(d) with [`BITS`] bits after the point, for a `d ≥ 0` with 32 bits after the point.
///
/// Let n be the whole number nearest to d, and t = |d − n|, which is at most ½. Then sin(πd) = ±sin(πt), so
/// sinc(d) = ±sinc(t)·t/d, and few terms of the series are enough for sinc(t).
fn sinc(d: i64) -> i64 {
    let n = (d + (1 << 31)) >> 32;
    let t = (d - (n << 32)).abs();
    let square = (t * t) >> (64 - BITS);
    // sinc(t), by Horner's rule: c₀ − t²·(c₁ − t²·(c₂ − …)).
    let series = SERIES.iter().rev().fold(0, |rest, term| term - ((square * rest) >> BITS));
    match n {
        0 => series,
        // sin(πd) has the sign of (−1)ⁿ·(d − n).
        _ if (n % 2 == 0) == (d >= n << 32) => series * t / d,
        _ => -(series * t / d),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The kernel in real numbers.
    fn real(d: f64) -> f64 {
        let sinc = |x: f64| {
            if x == 0.0 { 1.0 } else { (std::f64::consts::PI * x).sin() / (std::f64::consts::PI * x) }
        };
        if d.abs() < 3.0 { sinc(d) * sinc(d / 3.0) } else { 0.0 }
    }

    #[test]
    fn the_kernel_is_right_to_twenty_seven_bits() {
        for unit in [2, 2_000, 1_999_998] {
            for step in 0..=3000 {
                let distance = unit * step / 1000;
                let exact = real(distance as f64 / unit as f64);
                let found = lanczos(distance, unit) as f64 / f64::from(1 << BITS);
                assert!((found - exact).abs() < 2.0_f64.powi(-27), "{distance}/{unit}: {found}, {exact}");
            }
        }
    }

    #[test]
    fn weights_are_the_kernel_s_and_sum_exactly() {
        for (from, to) in [(1, 1), (1, 9), (9, 1), (7, 5), (5, 7), (100, 3), (3, 100), (64, 64), (6000, 1024)]
        {
            let axis = Axis::new(from, to, 22);
            let scale = f64::from(from) / f64::from(to);
            for at in 0..to {
                let (first, weights) = axis.taps(at);
                assert!(first + weights.len() as u32 <= from);
                assert_eq!(weights.iter().sum::<i32>(), 1 << 22);
                let centre = (f64::from(at) + 0.5) * scale - 0.5;
                let near = |j: u32| real((f64::from(j) - centre) / scale.max(1.0));
                let total: f64 = (0..from).map(near).sum();
                for j in 0..from {
                    let found = j.checked_sub(first).and_then(|k| weights.get(k as usize)).map_or(0, |w| *w);
                    let exact = near(j) / total * f64::from(1 << 22);
                    assert!(
                        (f64::from(found) - exact).abs() < 1.1,
                        "{from} to {to}, {at}, {j}: {found} {exact}"
                    );
                }
            }
        }
    }
}
