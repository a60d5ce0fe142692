//! The number types in which `resize` computes ([`resample`](crate::resample)), for pictures of 8 and of 16 bits.
//!
//! Resampling multiplies samples by weights in fixed point, adds up the products, and shifts the bits after the point away. Its
//! first pass keeps 6 of these bits, and makes *mid samples*; the second makes samples again. Some weights are negative, so all
//! types are signed, and a mid sample can be below black or above white. They are as small as possible, because the processor
//! then works on more of them at once.

use std::ops::{AddAssign, Mul};

use crate::paired::{self, Rounding};
use crate::sample::Sample;

/// A sample, with the types and operations that resampling needs for it.
pub(crate) trait ResizeSample: Sample {
    /// Holds a weight or a mid sample.
    type Word: Copy + Default + Into<Self::Sum>;
    /// Holds the sum of products of two words.
    type Sum: Copy + Default + From<Self> + Into<i64> + Mul<Output = Self::Sum> + AddAssign;
    /// The word for a number that is known to fit.
    fn word(value: i32) -> Self::Word;
    /// The sum for a number that is known to fit.
    fn sum(value: i64) -> Self::Sum;
    /// Ends the first pass: the sum without its last `bits`, as a mid sample.
    fn shift(sum: Self::Sum, bits: u32) -> Self::Word;
    /// Ends the second pass: the sum without its last `bits`, as the nearest sample.
    fn narrow(sum: Self::Sum, bits: u32) -> Self;
    /// The first pass over weights and their rows, for as many mid samples as [`paired`] can make. Returns how many that are.
    fn first_pass_paired<'a>(
        _rows: impl Iterator<Item = (&'a i32, &'a [Self])>,
        _bits: u32,
        _out: &mut [Self::Word],
    ) -> usize {
        0
    }
}

impl ResizeSample for u8 {
    type Word = i16;
    type Sum = i32;
    #[inline(always)]
    fn word(value: i32) -> i16 {
        value as i16
    }
    #[inline(always)]
    fn sum(value: i64) -> i32 {
        value as i32
    }
    #[inline(always)]
    fn shift(sum: i32, bits: u32) -> i16 {
        (sum >> bits) as i16
    }
    #[inline(always)]
    fn narrow(sum: i32, bits: u32) -> u8 {
        <u8 as Sample>::clamp(sum >> bits)
    }
    fn first_pass_paired<'a>(
        rows: impl Iterator<Item = (&'a i32, &'a [u8])>,
        bits: u32,
        out: &mut [i16],
    ) -> usize {
        let terms = rows.map(|(weight, row)| (Self::word(*weight), [row]));
        paired::weigh(terms, Rounding { offset: 1 << (bits - 1), bits }, |mid| mid, out)
    }
}

impl ResizeSample for u16 {
    type Word = i32;
    type Sum = i64;
    #[inline(always)]
    fn word(value: i32) -> i32 {
        value
    }
    #[inline(always)]
    fn sum(value: i64) -> i64 {
        value
    }
    #[inline(always)]
    fn shift(sum: i64, bits: u32) -> i32 {
        (sum >> bits) as i32
    }
    #[inline(always)]
    fn narrow(sum: i64, bits: u32) -> u16 {
        u16::saturate(sum >> bits)
    }
}
