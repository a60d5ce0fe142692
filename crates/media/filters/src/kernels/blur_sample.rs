//! The number types of a Gaussian [`blur`](crate::blur), for pictures of 8 and of 16 bits.
//!
//! A blur has two passes. The first goes along the rows and makes *mid samples*: samples with F extra bits after the point,
//! so that little is lost by rounding. The second goes down the columns and rounds to samples again. Each pass multiplies by
//! the weights of the kernel and adds up. The weights of a *sampled* kernel (a small σ) sum to 2¹⁵, so dividing by their sum
//! is a shift:
//!
//! | sample | F | mid sample | after the first pass | after the second pass |
//! |---|---|---|---|---|
//! | `u8` | 7 | `i16`, stored minus `BIAS` | shift by 15 − 7 = 8 | shift by 15 + 7 = 22 |
//! | `u16` | 15 | `u32` | no shift | shift by 15 + 15 = 30 |
//!
//! Before each shift, half of the divisor is added, which rounds half up.

use std::ops::{AddAssign, Mul};

use crate::paired::{self, Rounding, Term};
use crate::sample::Sample;

/// A sample, with the types and operations that the two passes need for it.
pub(crate) trait BlurSample: Sample {
    /// A result of the first pass: a sample with F bits after the point, minus [`BlurSample::BIAS`].
    type MidSample: Copy + Default + Send + Into<i64> + Into<Self::Sum>;
    /// Holds 32768 times a mid sample with its bias.
    type Sum: Copy + Default + From<i16> + Mul<Output = Self::Sum> + AddAssign;
    /// F: the bits after the point of a mid sample.
    const FRACTION_BITS: u32;
    /// What is subtracted from a mid sample before it is stored, so that the sum of two fits a small type.
    const BIAS: i64;
    /// The mid sample for a number that is known to fit.
    fn mid_sample(value: i64) -> Self::MidSample;
    /// The number that a mid sample stands for: the bias is added back.
    #[inline(always)]
    fn number(mid: Self::MidSample) -> i64 {
        Into::<i64>::into(mid) + Self::BIAS
    }
    /// The sum of two samples that have the same weight: the kernel is symmetric, so a pair needs one multiplication.
    fn pair(a: Self, b: Self) -> i32;
    /// The sum of two mid samples that have the same weight.
    fn mid_sample_pair(a: Self::MidSample, b: Self::MidSample) -> Self::Sum;
    /// Turns a sum of samples, weighted by a sampled kernel, into a mid sample.
    fn narrow_to_mid_sample(sum: i32) -> Self::MidSample;
    /// Turns a sum of mid samples, weighted by a sampled kernel, into a sample.
    fn narrow_to_sample(sum: Self::Sum) -> Self;
    /// The first pass of a sampled kernel, for as much of a row as [`paired`] can do. Returns how many samples that are.
    fn first_pass_paired<'a>(
        _taps: &[u16],
        _under_tap: impl Fn(usize) -> &'a [Self],
        _out: &mut [Self::MidSample],
    ) -> usize {
        0
    }
    /// The same for the second pass.
    fn second_pass_paired<'a>(
        _taps: &[u16],
        _under_tap: impl Fn(usize) -> &'a [Self::MidSample],
        _out: &mut [Self],
    ) -> usize {
        0
    }
}

/// The centre counts twice, with half of its tap. That is even, as the others come in pairs and the sum is 2¹⁵.
fn terms<'a, S: 'a>(
    taps: &[u16],
    under_tap: impl Fn(usize) -> &'a [S],
) -> impl Iterator<Item = Term<'a, S, 2>> {
    let radius = taps.len() - 1;
    taps.iter().enumerate().map(move |(j, tap)| {
        let weight = if j == 0 { tap / 2 } else { *tap };
        (weight as i16, [under_tap(radius - j), under_tap(radius + j)])
    })
}

impl BlurSample for u8 {
    type MidSample = i16;
    type Sum = i32;
    const FRACTION_BITS: u32 = 7;
    // Half of 255 << 7. With it, a pair fits 16 signed bits, and its product with a weight is one instruction.
    const BIAS: i64 = 16_320;
    #[inline(always)]
    fn mid_sample(value: i64) -> i16 {
        (value - Self::BIAS) as i16
    }
    #[inline(always)]
    fn pair(a: u8, b: u8) -> i32 {
        i32::from(i16::from(a) + i16::from(b))
    }
    #[inline(always)]
    fn mid_sample_pair(a: i16, b: i16) -> i32 {
        i32::from(a.wrapping_add(b))
    }
    #[inline(always)]
    fn narrow_to_mid_sample(sum: i32) -> i16 {
        (((sum + 128) >> 8) - Self::BIAS as i32) as i16
    }
    #[inline(always)]
    fn narrow_to_sample(sum: i32) -> u8 {
        // Each mid sample lacked the bias and the weights sum to 2¹⁵, so the sum lacks BIAS · 2¹⁵.
        ((sum + ((Self::BIAS as i32) << 15) + (1 << 21)) >> 22) as u8
    }
    fn first_pass_paired<'a>(taps: &[u16], under_tap: impl Fn(usize) -> &'a [u8], out: &mut [i16]) -> usize {
        let rounding = Rounding { offset: 128 - ((Self::BIAS as i32) << 8), bits: 8 };
        paired::weigh(terms(taps, under_tap), rounding, |mid| mid, out)
    }
    fn second_pass_paired<'a>(taps: &[u16], under_tap: impl Fn(usize) -> &'a [i16], out: &mut [u8]) -> usize {
        let rounding = Rounding { offset: ((Self::BIAS as i32) << 15) + (1 << 21), bits: 22 };
        paired::weigh(terms(taps, under_tap), rounding, |sample| sample as u8, out)
    }
}

impl BlurSample for u16 {
    type MidSample = u32;
    type Sum = i64;
    const FRACTION_BITS: u32 = 15;
    const BIAS: i64 = 0;
    #[inline(always)]
    fn mid_sample(value: i64) -> u32 {
        value as u32
    }
    #[inline(always)]
    fn pair(a: u16, b: u16) -> i32 {
        i32::from(a) + i32::from(b)
    }
    #[inline(always)]
    fn mid_sample_pair(a: u32, b: u32) -> i64 {
        i64::from(a) + i64::from(b)
    }
    #[inline(always)]
    fn narrow_to_mid_sample(sum: i32) -> u32 {
        sum as u32
    }
    #[inline(always)]
    fn narrow_to_sample(sum: i64) -> u16 {
        ((sum + (1 << 29)) >> 30) as u16
    }
}
