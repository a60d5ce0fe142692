//! A *sample* is one channel of one pixel, a `u8` or a `u16`. The traits here let one generic function filter pictures of both
//! depths.

use std::ops::{Add, Sub};

use crate::blur_sample::BlurSample;
use crate::resize_sample::ResizeSample;

/// One channel of one pixel.
pub(crate) trait Sample: Copy + Default + Into<u32> + Into<u64> + 'static {
    /// A signed type for sums and differences of a few samples: `i16` or `i32`. It holds the sum of 128 samples.
    type Wide: Copy + Default + Ord + From<Self> + Add<Output = Self::Wide> + Sub<Output = Self::Wide>;
    /// Full scale: 255 or 65535.
    const MAX: u32;
    /// How many steps of this depth make one step of 8 bits: 1 or 257.
    const STEP: i32 = (Self::MAX / 255) as i32;

    /// The nearest sample: values outside `0..=MAX` are saturated.
    fn saturate(value: i64) -> Self;

    /// [`Sample::saturate`] in 32 bits.
    fn clamp(value: i32) -> Self;

    /// [`Sample::saturate`] of a [`Sample::Wide`].
    fn narrow_wide(value: Self::Wide) -> Self;

    /// `self` as a signed number, so that differences cannot overflow.
    #[inline(always)]
    fn signed(self) -> i32 {
        let value: u32 = self.into();
        value as i32
    }
}

macro_rules! samples {
    ($($Sample:ty, $Wide:ty;)*) => {$(
        impl Sample for $Sample {
            type Wide = $Wide;
            const MAX: u32 = <$Sample>::MAX as u32;
            fn saturate(value: i64) -> $Sample {
                value.clamp(0, i64::from(<$Sample>::MAX)) as $Sample
            }
            #[inline(always)]
            fn clamp(value: i32) -> $Sample {
                value.clamp(0, i32::from(<$Sample>::MAX)) as $Sample
            }
            #[inline(always)]
            fn narrow_wide(value: $Wide) -> $Sample {
                value.clamp(0, <$Wide>::from(<$Sample>::MAX)) as $Sample
            }
        }
    )*};
}

samples! { u8, i16; u16, i32; }

/// A [`Sample`] with the further number types that `blur` and `resize` need. Code that may run any filter is generic over it.
pub(crate) trait Depth: BlurSample + ResizeSample + Send + Sync {}

impl Depth for u8 {}
impl Depth for u16 {}
