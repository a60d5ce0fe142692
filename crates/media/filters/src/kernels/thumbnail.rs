//! [`Thumbnail`]: the small copy in which `enhance`, `balance` and `unfade` measure a photo.
//!
//! Noise and dust vanish in it, and a photo measures nearly the same as its preview. Each pixel of the photo belongs to one pixel
//! of the copy, and weighs as much as its alpha. So the empty background of a cut-out has no effect.

use std::ops::Range;

use crate::raster::Shape;
use crate::sample::Sample;
use crate::view::View;

/// Longest side of the copy, in pixels.
const SIDE_MAX: u32 = 384;
/// One step of an 8-bit sample, in 16 bits.
pub(crate) const LEVEL: i64 = 257;
/// Full scale in 16 bits.
pub(crate) const WHITE: i64 = 65_535;

/// Red, green and blue, with 16 bits each.
pub(crate) type Color = [u16; 3];

/// Sums up pixels, to find their mean. The sums of separate pixels can be merged in any order.
#[derive(Clone, Copy, Default)]
pub(crate) struct PixelSum {
    /// Red, green and blue in 16 bits, each times the pixel's weight. At most 2³² for each of 2²⁷ pixels.
    colors: [u64; 3],
    /// The sum of alpha. A pixel without alpha counts 1.
    pub weight: u64,
}

impl PixelSum {
    /// Adds pixels that have `channels` samples each.
    #[inline(always)]
    pub(crate) fn add<T: Sample>(&mut self, channels: usize, samples: &[T]) {
        match channels {
            1 => self.add_pixels::<T, 1>(samples),
            2 => self.add_pixels::<T, 2>(samples),
            3 => self.add_pixels::<T, 3>(samples),
            _ => self.add_pixels::<T, 4>(samples),
        }
    }

    #[inline(always)]
    fn add_pixels<T: Sample, const N: usize>(&mut self, samples: &[T]) {
        let mut more = PixelSum::default();
        for pixel in samples.as_chunks::<N>().0 {
            let weight: u64 = if N.is_multiple_of(2) { pixel[N - 1].into() } else { 1 };
            for (channel, sum) in more.colors.iter_mut().enumerate() {
                let sample: u64 = pixel[if N < 3 { 0 } else { channel }].into();
                *sum += sample * weight;
            }
            more.weight += weight;
        }

        more.colors = more.colors.map(|sum| sum * u64::from(65_535 / T::MAX));
        self.merge(&more);
    }

    #[inline(always)]
    pub(crate) fn merge(&mut self, other: &PixelSum) {
        for (sum, more) in self.colors.iter_mut().zip(other.colors) {
            *sum += more;
        }
        self.weight += other.weight;
    }

    /// `None` if no pixel was visible.
    pub(crate) fn mean(&self) -> Option<Color> {
        (self.weight > 0).then(|| self.colors.map(|sum| ((sum + self.weight / 2) / self.weight) as u16))
    }
}

/// A small copy of a picture, built from its rows in any order.
pub(crate) struct Thumbnail {
    pub width: usize,
    pub height: usize,
    pixels: Vec<PixelSum>,
}

impl Thumbnail {
    pub(crate) fn new(source: Shape) -> Thumbnail {
        let longest = source.width.max(source.height).max(SIDE_MAX);
        let width = (source.width * SIDE_MAX).div_ceil(longest) as usize;
        let height = (source.height * SIDE_MAX).div_ceil(longest) as usize;
        Thumbnail { width, height, pixels: vec![PixelSum::default(); width * height] }
    }

    /// Adds the source rows `rows`.
    pub(crate) fn add<T: Sample>(&mut self, source: &View<T>, rows: Range<u32>) {
        let channels = source.shape.channels.count();
        let first_sample = |x: usize| x * source.shape.width as usize / self.width * channels;
        let borders: Vec<usize> = (0..=self.width).map(first_sample).collect();

        for y in rows {
            let row = source.row(y);
            let small_y = y as usize * self.height / source.shape.height as usize;
            for (pixel, ends) in self.pixels[small_y * self.width..].iter_mut().zip(borders.windows(2)) {
                pixel.add(channels, &row[ends[0]..ends[1]]);
            }
        }
    }

    /// Adds a thumbnail that has other rows of the same picture.
    pub(crate) fn merge(&mut self, other: &Thumbnail) {
        for (pixel, more) in self.pixels.iter_mut().zip(&other.pixels) {
            pixel.merge(more);
        }
    }

    /// `None` outside of the copy, and where it is transparent.
    pub(crate) fn color(&self, x: usize, y: usize) -> Option<Color> {
        if x >= self.width || y >= self.height {
            return None;
        }
        self.pixels[y * self.width + x].mean()
    }

    /// The visible colours, without a margin of so many percent at each side. `None` if they are all about the same: then nothing
    /// tells what is wrong with the picture.
    pub(crate) fn varied_colors(&self, margin_percent: usize) -> Option<Vec<Color>> {
        let inner = |side: usize| side * margin_percent / 100..side - side * margin_percent / 100;
        let mut colors = Vec::new();
        for y in inner(self.height) {
            colors.extend(inner(self.width).filter_map(|x| self.color(x, y)));
        }

        let first = *colors.first()?;
        let differs = |color: &Color| (0..3).any(|i| i64::from(color[i].abs_diff(first[i])) > 2 * LEVEL);
        colors.iter().any(differs).then_some(colors)
    }
}

/// The value below which so many thousandths of `values` lie. There must be at least one.
pub(crate) fn quantile(values: &mut [u16], thousandths: usize) -> i64 {
    let index = ((values.len() - 1) * thousandths + 500) / 1000;
    i64::from(*values.select_nth_unstable(index).1)
}
