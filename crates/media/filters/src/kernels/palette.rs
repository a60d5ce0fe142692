//! Measures the colours of a picture, for the filter [`transfer`](crate::transfer).
//!
//! Each pixel is converted to [Oklab](crate::oklab): lightness L, a (green to red) and b (blue to yellow), on a scale where white
//! has the lightness [`ONE`]. [`Moments`] adds up these values and their squares, from which their means and standard deviations
//! follow. A [`Palette`] has these six numbers in percent, as a recipe spells them.

use std::fmt;

use crate::decimal::{Thousandths, signed_text};
use crate::error::FilterError;
use crate::oklab::{Lab, ONE, Space};
use crate::raster::{Channels, Raster, Samples};
use crate::sample::Sample;

/// 100 %, in thousandths of a percent.
pub(crate) const HUNDRED_PERCENT: i64 = 100_000;

/// Means and standard deviations of lightness, a and b of Oklab, in thousandths of a percent of white's lightness.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Palette {
    /// Means of L, a and b.
    pub mean: [i32; 3],
    /// Standard deviations of L, a and b.
    pub deviation: [u32; 3],
}

impl Palette {
    /// The palette of a picture. A wholly transparent picture counts as black.
    ///
    /// # Errors
    /// The raster contradicts itself or is too large, as in [`Raster::new`].
    pub fn of(raster: &Raster) -> Result<Palette, FilterError> {
        raster.check()?;
        let mut moments = Moments::default();
        match &raster.samples {
            Samples::U8(samples) => moments.add(raster.channels, samples),
            Samples::U16(samples) => moments.add(raster.channels, samples),
        }
        let one = i64::from(ONE);
        Ok(Palette {
            mean: moments.mean().map(|mean| divide_rounded(i64::from(mean) * HUNDRED_PERCENT, one) as i32),
            deviation: moments
                .deviation()
                .map(|deviation| divide_rounded(deviation * HUNDRED_PERCENT, one << DEVIATION_BITS) as u32),
        })
    }
}

/// The parameters of `transfer`, such as `60,-2,5,20,3,5`.
impl fmt::Display for Palette {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let means = self.mean.map(signed_text).join(",");
        let [l, a, b] = self.deviation.map(Thousandths);
        write!(f, "{means},{l},{a},{b}")
    }
}

/// a / b, rounded half up, for `b > 0`.
pub(crate) fn divide_rounded(a: i64, b: i64) -> i64 {
    (2 * a + b).div_euclid(2 * b)
}

/// Bits after the point of a deviation.
pub(crate) const DEVIATION_BITS: u32 = 8;

/// Sums over the colours seen so far. The sums of all parts of a picture add up to those of the whole.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Moments {
    /// How many pixels were seen.
    count: u64,
    /// Of L, a and b.
    sums: [i64; 3],
    /// Of their squares.
    squares: [u64; 3],
}

impl Moments {
    /// Adds pixels. Wholly transparent ones do not count.
    pub(crate) fn add<T: Sample>(&mut self, channels: Channels, samples: &[T]) {
        let space = Space::of::<T>();
        for pixel in samples.chunks_exact(channels.count()) {
            if channels.has_alpha() && Into::<u32>::into(pixel[channels.colors()]) == 0 {
                continue;
            }
            self.count += 1;
            for (i, value) in space.lab(rgb(channels, pixel)).into_iter().enumerate() {
                self.sums[i] += i64::from(value);
                self.squares[i] += u64::from(value.unsigned_abs()).pow(2);
            }
        }
    }

    /// Adds the sums of another part.
    pub(crate) fn merge(&mut self, other: &Moments) {
        self.count += other.count;
        for i in 0..3 {
            self.sums[i] += other.sums[i];
            self.squares[i] += other.squares[i];
        }
    }

    /// The means of L, a and b.
    pub(crate) fn mean(&self) -> Lab {
        let count = self.count.max(1) as i64;
        self.sums.map(|sum| divide_rounded(sum, count) as i32)
    }

    /// The standard deviations, with [`DEVIATION_BITS`] bits after the point, rounded down: √(n·Σx² − (Σx)²) / n.
    pub(crate) fn deviation(&self) -> [i64; 3] {
        let count = u128::from(self.count.max(1));
        std::array::from_fn(|i| {
            let squared_sum = u128::from(self.sums[i].unsigned_abs()).pow(2);
            let scaled_variance = count * u128::from(self.squares[i]) - squared_sum;
            ((scaled_variance << (2 * DEVIATION_BITS)).isqrt() / count) as i64
        })
    }
}

/// Red, green and blue of a pixel that may be gray.
#[inline(always)]
pub(crate) fn rgb<T: Sample>(channels: Channels, pixel: &[T]) -> [T; 3] {
    if channels.colors() == 3 { [pixel[0], pixel[1], pixel[2]] } else { [pixel[0]; 3] }
}
