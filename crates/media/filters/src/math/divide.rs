//! Divides many numbers by the same divisor, by multiplying with its reciprocal. That is faster than a division, and still exact.
//!
//! The filters that average pixels use it (`blur`, `box`, `kuwahara`): they divide a sum for every sample. The idea, in small:
//! x / 3 is (x · 86) >> 8 for all x below 128, because 86 is 2⁸ / 3, rounded up. [`Reciprocal`] is for sums below 2³¹ and rounds
//! down; [`Divisor`] is for larger sums and rounds to the nearest.

/// Divides numbers below 2³¹ by a constant: it multiplies by ⌈2ˢ / divisor⌉ and shifts right by s.
///
/// s is 31 plus the number of bits of divisor − 1. With this s the factor fits 32 bits, and rounding it up never changes a
/// quotient (T. Granlund and P. Montgomery, "Division by invariant integers using multiplication", 1994).
#[derive(Clone, Copy)]
pub(crate) struct Reciprocal {
    factor: u32,
    /// s − 32: [`Reciprocal::divide`] takes the high half of the product first.
    shift: u32,
}

impl Reciprocal {
    /// For a divisor of at least 2.
    pub(crate) fn new(divisor: u32) -> Reciprocal {
        let shift = 31 + (u32::BITS - (divisor - 1).leading_zeros());
        Reciprocal { factor: (1_u64 << shift).div_ceil(u64::from(divisor)) as u32, shift: shift - 32 }
    }

    #[inline(always)]
    pub(crate) fn divide(self, value: u32) -> u32 {
        // Taking the high half of a product is cheaper than shifting it by a variable number of bits.
        ((u64::from(value) * u64::from(self.factor)) >> 32) as u32 >> self.shift
    }
}

/// Turns the sum of `n` samples into their mean.
pub(crate) struct Divisor {
    n: u64,
    /// ⌊2⁶⁴ / n⌋ + 1.
    inverse: u128,
}

impl Divisor {
    pub(crate) fn new(n: u64) -> Divisor {
        Divisor { n, inverse: (1_u128 << 64) / u128::from(n) + 1 }
    }

    /// `sum / n` rounded half up.
    ///
    /// The inverse is too large by at most 1, so the quotient is too large by at most sum / 2⁶⁴. That could change the result
    /// only from 1/n on. But sums stay below 2³⁷ and n below 2²⁰, so it is far less.
    pub(crate) fn mean(&self, sum: u64) -> u64 {
        ((u128::from(sum + self.n / 2) * self.inverse) >> 64) as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reciprocal_divides_exactly_at_every_step() {
        for divisor in [2, 3, 7, 27, 1_000, 4_913, 62_361, 62_361 << 7, 8_405_376, (1 << 23) - 1] {
            let reciprocal = Reciprocal::new(divisor);
            for quotient in 0..((1_u32 << 31) / divisor).min(40_000) {
                let exact = quotient * divisor;
                assert_eq!(reciprocal.divide(exact), quotient, "{divisor}");
                let below_next = (exact + divisor - 1).min((1 << 31) - 1);
                assert_eq!(reciprocal.divide(below_next), quotient, "{divisor}");
            }
            let last = (1_u32 << 31) - 1;
            assert_eq!(reciprocal.divide(last), last / divisor);
        }
    }
}
