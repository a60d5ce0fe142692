//! The pixels of a picture that is to be drawn in a terminal, and how they are scaled to the room that it has.

use std::ops::ControlFlow;

use filters::{Channels, Raster, Recipe, Samples};

/// A picture with 8 bits for each of red, green and blue, and at least one pixel.
#[derive(Debug, Clone)]
pub struct Pixels(Raster);

impl Pixels {
    /// The picture as it is shown, with white behind transparency. `None` if the raster is empty or contradicts itself.
    pub fn from_raster(raster: Raster) -> Option<Self> {
        let raster = match (&raster.samples, raster.channels) {
            (Samples::U8(_), Channels::Rgb) => {
                Raster::new(raster.width, raster.height, raster.channels, raster.samples)
            }
            _ => codec::shown(&raster),
        };
        raster.ok().filter(|raster| raster.width > 0 && raster.height > 0).map(Pixels)
    }

    /// `rgb` has row after row, three bytes for each pixel.
    pub(crate) fn new(width: usize, height: usize, rgb: Vec<u8>) -> Self {
        let samples = Samples::U8(rgb);
        Pixels(Raster { width: width as u32, height: height as u32, channels: Channels::Rgb, samples })
    }

    pub(crate) fn width(&self) -> usize {
        self.0.width as usize
    }

    pub(crate) fn height(&self) -> usize {
        self.0.height as usize
    }

    pub(crate) fn rgb(&self) -> &[u8] {
        match &self.0.samples {
            Samples::U8(samples) => samples,
            Samples::U16(_) => unreachable!("both constructors make 8 bits"),
        }
    }

    /// The picture, for a filter or an encoder.
    pub fn raster(&self) -> &Raster {
        &self.0
    }

    /// The picture converted from the colour profile `icc`, if it has one.
    pub fn into_srgb(self, icc: Option<&[u8]>) -> Pixels {
        Pixels(crate::srgb::to_srgb(self.0, icc))
    }

    /// The picture made as large as fits into a frame.
    pub(crate) fn scaled_within(&self, width: usize, height: usize) -> Pixels {
        let (width, height) = self.fit_within(width, height);
        self.resample(width, height)
    }

    /// The middle of the picture, scaled to fill a frame.
    pub(crate) fn scaled_to_fill(&self, width: usize, height: usize) -> Pixels {
        let kept_width = (self.height() * width / height).clamp(1, self.width());
        let kept_height = (self.width() * height / width).clamp(1, self.height());

        let left = (self.width() - kept_width) / 2;
        // In upright photos the heads are above the middle.
        let top = (self.height() - kept_height) / 3;
        self.crop(left, top, kept_width, kept_height).resample(width, height)
    }

    /// A part of the picture. What reaches beyond its right or lower edge is left out.
    pub fn crop(&self, left: usize, top: usize, width: usize, height: usize) -> Pixels {
        let width = width.min(self.width() - left);
        let height = height.min(self.height() - top);

        let mut rgb = Vec::with_capacity(width * height * 3);
        for row in self.rgb().chunks_exact(self.width() * 3).skip(top).take(height) {
            rgb.extend_from_slice(&row[left * 3..(left + width) * 3]);
        }
        Pixels::new(width, height, rgb)
    }

    /// Scales sharply, by the filter `resize`, to a size of about the same proportions.
    fn resample(&self, width: usize, height: usize) -> Pixels {
        let recipe = format!("resize:{width}x{height}").parse::<Recipe>().ok();
        let resized =
            recipe.and_then(|recipe| recipe.apply(&self.0, &mut |_| ControlFlow::Continue(())).ok());
        match resized.map(Pixels) {
            Some(resized) if (resized.width(), resized.height()) == (width, height) => resized,
            // The filter keeps the exact proportions, so its result may be a pixel short.
            Some(resized) => resized.scale_to(width, height),
            None => self.scale_to(width, height),
        }
    }

    /// The largest size with these proportions that fits into a frame, at least one pixel.
    pub(crate) fn fit_within(&self, width: usize, height: usize) -> (usize, usize) {
        let (width, height) = (width.max(1), height.max(1));
        let height_at_full_width = (self.height() * width).div_ceil(self.width()).max(1);
        if height_at_full_width <= height {
            (width, height_at_full_width)
        } else {
            ((self.width() * height / self.height()).clamp(1, width), height)
        }
    }

    /// Scales the picture to this size. Each new pixel is the mean of those that it covers.
    pub(crate) fn scale_to(&self, width: usize, height: usize) -> Pixels {
        // The old lines or columns that the new one with this index covers, at least one. From 10 old to 4 new
        // ones: 0..2, 2..5, 5..7, 7..10.
        let covered = |index: usize, new_count: usize, old_count: usize| {
            let first = index * old_count / new_count;
            first..((index + 1) * old_count / new_count).max(first + 1)
        };
        let old_rgb = self.rgb();
        let mut rgb = Vec::with_capacity(width * height * 3);
        for y in 0..height {
            for x in 0..width {
                let (mut sum, mut count) = ([0u64; 3], 0);
                for line in covered(y, height, self.height()) {
                    for column in covered(x, width, self.width()) {
                        let offset = (line * self.width() + column) * 3;
                        (0..3).for_each(|channel| sum[channel] += u64::from(old_rgb[offset + channel]));
                        count += 1;
                    }
                }
                rgb.extend(sum.map(|sum| (sum / count) as u8));
            }
        }
        Pixels::new(width, height, rgb)
    }

    pub(crate) fn pixel_at(&self, x: usize, y: usize) -> [u8; 3] {
        let offset = (y * self.width() + x) * 3;
        [self.rgb()[offset], self.rgb()[offset + 1], self.rgb()[offset + 2]]
    }
}

/// A picture that goes from black on the left to white on the right.
#[cfg(test)]
pub(crate) fn gradient(width: usize, height: usize) -> Pixels {
    let rgb = (0..width * height).flat_map(|i| [(255 * (i % width) / (width - 1).max(1)) as u8; 3]).collect();
    Pixels::new(width, height, rgb)
}
