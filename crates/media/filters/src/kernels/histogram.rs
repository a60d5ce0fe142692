//! How often each luma occurs: what `autolevels`, `equalize` and `clahe` need to know of the whole picture.
//!
//! The histograms of all parts of a picture add up to that of the whole, however it was cut. So several threads or
//! machines can count the parts.

use crate::error::FilterError;
use crate::planes;
use crate::raster::{Channels, Raster, Samples};
use crate::sample::Sample;
use crate::{equalize, ycrcb};

/// One count per value of a sample: 256 for 8-bit pictures, 65,536 for 16-bit ones.
///
/// A pixel counts by its luma. That is the Y of OpenCV's YCrCb, (R·4899 + G·9617 + B·1868 + 8192) >> 14, or the sample
/// itself in a gray picture. Wholly transparent pixels do not count.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Histogram {
    counts: Vec<u32>,
}

impl Histogram {
    /// An empty histogram for samples of `bits` (8 or 16).
    pub fn new(bits: u8) -> Histogram {
        Histogram { counts: vec![0; 1 << bits.min(16)] }
    }

    /// A histogram with these [`Histogram::counts`]. `None` if there are neither 256 nor 65,536 of them.
    pub fn from_counts(counts: Vec<u32>) -> Option<Histogram> {
        [1 << 8, 1 << 16].contains(&counts.len()).then_some(Histogram { counts })
    }

    /// The histogram of a picture, or of a part of one.
    ///
    /// # Errors
    /// The raster contradicts itself or is too large, as in [`Raster::new`].
    pub fn of(raster: &Raster) -> Result<Histogram, FilterError> {
        raster.check()?;
        let mut histogram = Histogram::new(raster.samples.bits());
        match &raster.samples {
            Samples::U8(samples) => count_part(&mut histogram, raster.channels, samples),
            Samples::U16(samples) => count_part(&mut histogram, raster.channels, samples),
        }
        Ok(histogram)
    }

    /// Counts pixels.
    #[inline(always)]
    pub(crate) fn add<T: Sample>(&mut self, channels: Channels, samples: &[T]) {
        if channels == Channels::Rgb && T::MAX == u32::from(u8::MAX) {
            return self.add_colors(samples);
        }
        for pixel in samples.chunks_exact(channels.count()) {
            if let Some(luma) = visible_luma(channels, pixel) {
                self.count(luma);
            }
        }
    }

    /// The fast way for 8-bit RGB. Neighbours often have the same luma, and the processor would have to wait for one
    /// count before the next. So they are counted in four separate histograms.
    #[inline(always)]
    fn add_colors<T: Sample>(&mut self, samples: &[T]) {
        let mut parts = [[0_u32; 256]; 4];
        let mut lumas = [T::default(); 1024];
        for samples in samples.chunks(3 * lumas.len()) {
            let lumas = &mut lumas[..samples.len() / 3];
            planes::map(samples, lumas, |[r, g, b]| [ycrcb::luma(r, g, b)]);
            let (fours, rest) = lumas.as_chunks::<4>();
            for four in fours {
                for (part, luma) in parts.iter_mut().zip(four) {
                    // `% 256` changes nothing, and saves the check of the bounds.
                    part[luma.signed() as usize % 256] += 1;
                }
            }
            rest.iter().for_each(|luma| self.count(*luma));
        }
        for part in parts {
            for (count, more) in self.counts.iter_mut().zip(part) {
                *count = count.saturating_add(more);
            }
        }
    }

    pub(crate) fn count<T: Sample>(&mut self, luma: T) {
        let count = &mut self.counts[Into::<u32>::into(luma) as usize];
        *count = count.saturating_add(1);
    }

    /// Adds the counts of another histogram of the same depth. Counts saturate at 2³² − 1, far beyond the number of
    /// pixels within the [limits](crate::limits).
    ///
    /// # Panics
    /// If the depths differ.
    pub fn merge(&mut self, other: &Histogram) {
        assert_eq!(self.counts.len(), other.counts.len(), "histograms of one depth");
        for (count, more) in self.counts.iter_mut().zip(&other.counts) {
            *count = count.saturating_add(*more);
        }
    }

    /// How many pixels have luma `i`, for each `i`.
    pub fn counts(&self) -> &[u32] {
        &self.counts
    }

    /// How many pixels were counted.
    pub fn total(&self) -> u64 {
        self.counts.iter().map(|count| u64::from(*count)).sum()
    }

    /// Full scale of the samples: 255 or 65,535.
    pub(crate) fn max(&self) -> u32 {
        self.counts.len() as u32 - 1
    }

    /// The table of the step `equalize`: the new luma for each luma.
    pub fn equalize_table(&self) -> Vec<u16> {
        equalize::table(self)
    }
}

/// The luma of a pixel. `None` if it is wholly transparent.
pub(crate) fn visible_luma<T: Sample>(channels: Channels, pixel: &[T]) -> Option<T> {
    let hidden = channels.has_alpha() && Into::<u32>::into(pixel[channels.colors()]) == 0;
    (!hidden).then(|| ycrcb::pixel_luma(channels, pixel))
}

for_several_instruction_sets! {
    /// [`Histogram::add`], compiled for the processor it runs on.
    fn count_part<T: Sample>(histogram: &mut Histogram, channels: Channels, samples: &[T]) {
        histogram.add(channels, samples);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_add_up_to_the_whole() {
        let samples: Vec<u8> =
            (0..40 * 30 * 4_u32).map(|i| (i.wrapping_mul(2_654_435_761) >> 21) as u8).collect();
        let part = |rows: std::ops::Range<usize>| {
            let samples = samples[rows.start * 160..rows.end * 160].to_vec();
            let raster = Raster::new(40, rows.len() as u32, Channels::Rgba, Samples::U8(samples)).unwrap();
            Histogram::of(&raster).unwrap()
        };
        let whole = part(0..30);
        for cut in 1..30 {
            let mut merged = Histogram::new(8);
            // In any order.
            for rows in [cut..30, 0..cut] {
                merged.merge(&part(rows));
            }
            assert_eq!(merged, whole);
        }
        let visible = samples.as_chunks::<4>().0.iter().filter(|pixel| pixel[3] > 0).count();
        assert!(visible < 1200, "some are transparent, else nothing is shown");
        assert_eq!(whole.total(), visible as u64);
    }

    #[test]
    fn known_pixels_give_known_counts() {
        let raster =
            Raster::new(3, 1, Channels::Rgb, Samples::U8(vec![255, 0, 0, 76, 76, 76, 0, 0, 0])).unwrap();
        let histogram = Histogram::of(&raster).unwrap();
        assert_eq!((histogram.counts()[0], histogram.counts()[76], histogram.total()), (1, 2, 3));
        let raster = Raster::new(2, 1, Channels::GrayAlpha, Samples::U16(vec![9, 1, 9, 0])).unwrap();
        let histogram = Histogram::of(&raster).unwrap();
        assert_eq!((histogram.counts().len(), histogram.counts()[9], histogram.total()), (65_536, 1, 1));
        let lies = Raster { height: 2, ..raster };
        assert_eq!(Histogram::of(&lies), Err(FilterError::SampleCount { expected: 8, found: 4 }));
    }
}
