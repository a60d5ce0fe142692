//! [`RunningSum`]: the number type in which the box filters ([`boxes`](crate::boxes), [`box_mean`](crate::box_mean)) add up
//! samples.
//!
//! These filters get the sum of a box by adding and subtracting other sums. Those may overflow on the way, which does no harm:
//! the arithmetic wraps, so the result is exact as long as it fits itself. The filters choose `u32` where it does, because that
//! is faster, and else `u64`.

/// An unsigned number with wrapping arithmetic, for running sums: `u32` or `u64`.
pub(crate) trait RunningSum: Copy + Default {
    /// The low bits of `value`.
    fn wrapped(value: i64) -> Self;
    fn plus(self, other: Self) -> Self;
    fn minus(self, other: Self) -> Self;
}

macro_rules! running_sums {
    ($($Sum:ty),*) => {$(
        impl RunningSum for $Sum {
            #[inline(always)]
            fn wrapped(value: i64) -> $Sum {
                value as $Sum
            }
            #[inline(always)]
            fn plus(self, other: $Sum) -> $Sum {
                self.wrapping_add(other)
            }
            #[inline(always)]
            fn minus(self, other: $Sum) -> $Sum {
                self.wrapping_sub(other)
            }
        }
    )*};
}

running_sums!(u32, u64);
