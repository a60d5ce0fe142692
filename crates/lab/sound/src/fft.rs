//! The Fourier transform of 4,096 complex numbers, which turns sound into a spectrum and back. It uses Stockham's algorithm with
//! radix 4, as that needs no reordering of its input, and its inner loop can be vectorised.
//!
//! 4,096 is 4⁶, so there are six passes. Each reads one buffer and writes the other, in groups that are four times as long as
//! in the pass before. To make a group, it takes one group from each quarter of the input, a, b, c and d, and computes number
//! by number:
//!
//! ```text
//! part 0 = (a + c) + (b + d)
//! part 1 = ((a − c) − i·(b − d)) · w         w is the group's *twiddle factor*,
//! part 2 = ((a + c) − (b + d))   · w²        a point on the unit circle
//! part 3 = ((a − c) + i·(b − d)) · w³
//! ```

use std::f64::consts::PI;

use crate::grid::WINDOW;

/// Complex numbers, with the real and the imaginary parts in separate vectors.
pub(crate) struct ComplexBuffer {
    pub(crate) re: Vec<f32>,
    pub(crate) im: Vec<f32>,
}

impl Default for ComplexBuffer {
    fn default() -> ComplexBuffer {
        ComplexBuffer { re: vec![0.0; WINDOW], im: vec![0.0; WINDOW] }
    }
}

/// Computes the transform.
pub(crate) struct Fourier {
    /// e^(-2πi k/4096) as real and imaginary part, for k up to 3/4 of the circle.
    twiddle_factors: Vec<[f32; 2]>,
}

impl Fourier {
    pub(crate) fn new() -> Fourier {
        let angle = |k: usize| -2.0 * PI * k as f64 / WINDOW as f64;
        let factor = |k: usize| [angle(k).cos() as f32, angle(k).sin() as f32];
        Fourier { twiddle_factors: (0..WINDOW * 3 / 4).map(factor).collect() }
    }

    /// Transforms in place, and overwrites `scratch`. For the inverse, exchange the real and the imaginary parts; the result is
    /// then 4,096 times too large.
    pub(crate) fn transform(&self, re: &mut Vec<f32>, im: &mut Vec<f32>, scratch: &mut ComplexBuffer) {
        let mut group_size = 1;
        while group_size < WINDOW {
            self.merge_groups(group_size, [re, im], [&mut scratch.re, &mut scratch.im]);
            std::mem::swap(re, &mut scratch.re);
            std::mem::swap(im, &mut scratch.im);
            group_size *= 4;
        }
    }

    /// One pass: makes groups of 4 · `size` numbers from groups of `size`.
    fn merge_groups(&self, size: usize, [re, im]: [&[f32]; 2], [out_re, out_im]: [&mut [f32]; 2]) {
        let quarter = WINDOW / 4;
        let new_groups = out_re.chunks_exact_mut(4 * size).zip(out_im.chunks_exact_mut(4 * size));
        for (index, (out_re, out_im)) in new_groups.enumerate() {
            let [factor_1, factor_2, factor_3] =
                [1, 2, 3].map(|power| self.twiddle_factors[index * size * power]);
            let group_in = |number: usize| {
                let start = index * size + number * quarter;
                start..start + size
            };
            let (a, b, c, d) = (group_in(0), group_in(1), group_in(2), group_in(3));
            let [a_re, b_re, c_re, d_re] = [&re[a.clone()], &re[b.clone()], &re[c.clone()], &re[d.clone()]];
            let [a_im, b_im, c_im, d_im] = [&im[a], &im[b], &im[c], &im[d]];
            let [re_0, re_1, re_2, re_3] = four_parts(out_re, size);
            let [im_0, im_1, im_2, im_3] = four_parts(out_im, size);
            for i in 0..size {
                // a + c, a − c, b + d and i·(b − d).
                let (ac_sum_re, ac_sum_im) = (a_re[i] + c_re[i], a_im[i] + c_im[i]);
                let (ac_gap_re, ac_gap_im) = (a_re[i] - c_re[i], a_im[i] - c_im[i]);
                let (bd_sum_re, bd_sum_im) = (b_re[i] + d_re[i], b_im[i] + d_im[i]);
                let (bd_gap_re, bd_gap_im) = (d_im[i] - b_im[i], b_re[i] - d_re[i]);
                (re_0[i], im_0[i]) = (ac_sum_re + bd_sum_re, ac_sum_im + bd_sum_im);
                (re_1[i], im_1[i]) = multiply(ac_gap_re - bd_gap_re, ac_gap_im - bd_gap_im, factor_1);
                (re_2[i], im_2[i]) = multiply(ac_sum_re - bd_sum_re, ac_sum_im - bd_sum_im, factor_2);
                (re_3[i], im_3[i]) = multiply(ac_gap_re + bd_gap_re, ac_gap_im + bd_gap_im, factor_3);
            }
        }
    }
}

/// Splits a group into its four parts of `size` numbers.
#[inline(always)]
fn four_parts(group: &mut [f32], size: usize) -> [&mut [f32]; 4] {
    let (first, rest) = group.split_at_mut(size);
    let (second, rest) = rest.split_at_mut(size);
    let (third, fourth) = rest.split_at_mut(size);
    [first, second, third, fourth]
}

/// The complex product of re + i·im and a factor.
#[inline(always)]
fn multiply(re: f32, im: f32, [factor_re, factor_im]: [f32; 2]) -> (f32, f32) {
    (re * factor_re - im * factor_im, re * factor_im + im * factor_re)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_transform_equals_the_sum_that_defines_it() {
        let (mut numbers, mut scratch) = (ComplexBuffer::default(), ComplexBuffer::default());
        let mut chance = 1u32;
        for value in numbers.re.iter_mut().chain(&mut numbers.im) {
            chance = chance.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            *value = (chance >> 8) as f32 / (1 << 23) as f32 - 1.0;
        }
        let input: Vec<(f64, f64)> =
            numbers.re.iter().zip(&numbers.im).map(|(&re, &im)| (f64::from(re), f64::from(im))).collect();
        Fourier::new().transform(&mut numbers.re, &mut numbers.im, &mut scratch);
        for bin in [0, 1, 2, 3, 5, 1023, 1024, 2048, 3000, 4095] {
            let (mut re, mut im) = (0.0, 0.0);
            for (index, number) in input.iter().enumerate() {
                let (sin, cos) = (-2.0 * PI * (index * bin % WINDOW) as f64 / WINDOW as f64).sin_cos();
                re += number.0 * cos - number.1 * sin;
                im += number.0 * sin + number.1 * cos;
            }
            let error = (f64::from(numbers.re[bin]) - re).hypot(f64::from(numbers.im[bin]) - im);
            assert!(error < 1e-3, "{error} at {bin}");
        }
    }
}
