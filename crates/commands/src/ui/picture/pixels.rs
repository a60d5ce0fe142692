//! The pixels of a picture that is to be drawn in a terminal, and how they are scaled to the room that it has.

use filters::{Channels, Raster, Samples};

/// A picture with 8 bits for each of red, green and blue.
pub(super) struct Pixels {
    pub width: usize,
    pub height: usize,
    /// Row after row, three bytes for each pixel.
    pub rgb: Vec<u8>,
}

/// `None` if the raster is empty, or is not 8-bit RGB or gray.
pub(super) fn to_pixels(raster: &Raster) -> Option<Pixels> {
    let rgb = match (&raster.samples, raster.channels) {
        (Samples::U8(samples), Channels::Rgb) => samples.clone(),
        (Samples::U8(samples), Channels::Gray) => samples.iter().flat_map(|gray| [*gray; 3]).collect(),
        _ => return None,
    };
    let (width, height) = (raster.width as usize, raster.height as usize);
    (width > 0 && height > 0).then_some(Pixels { width, height, rgb })
}

impl Pixels {
    /// The largest size with these proportions that fits into a frame, at least one pixel.
    pub(super) fn fit_within(&self, width: usize, height: usize) -> (usize, usize) {
        let (width, height) = (width.max(1), height.max(1));
        let height_at_full_width = (self.height * width).div_ceil(self.width).max(1);
        if height_at_full_width <= height {
            (width, height_at_full_width)
        } else {
            ((self.width * height / self.height).clamp(1, width), height)
        }
    }

    /// Scales the picture to this size. Each new pixel is the mean of those that it covers.
    pub(super) fn scale_to(&self, width: usize, height: usize) -> Pixels {
        // The old lines or columns that the new one with this index covers, at least one. From 10 old to 4 new
        // ones: 0..2, 2..5, 5..7, 7..10.
        let covered = |index: usize, new_count: usize, old_count: usize| {
            let first = index * old_count / new_count;
            first..((index + 1) * old_count / new_count).max(first + 1)
        };
        let mut rgb = Vec::with_capacity(width * height * 3);
        for y in 0..height {
            for x in 0..width {
                let (mut sum, mut count) = ([0u64; 3], 0);
                for line in covered(y, height, self.height) {
                    for column in covered(x, width, self.width) {
                        let offset = (line * self.width + column) * 3;
                        (0..3).for_each(|channel| sum[channel] += u64::from(self.rgb[offset + channel]));
                        count += 1;
                    }
                }
                rgb.extend(sum.map(|sum| (sum / count) as u8));
            }
        }
        Pixels { width, height, rgb }
    }

    pub(super) fn pixel_at(&self, x: usize, y: usize) -> [u8; 3] {
        let offset = (y * self.width + x) * 3;
        [self.rgb[offset], self.rgb[offset + 1], self.rgb[offset + 2]]
    }
}

/// A picture that goes from black on the left to white on the right.
#[cfg(test)]
pub(super) fn gradient(width: usize, height: usize) -> Pixels {
    let rgb = (0..width * height).flat_map(|i| [(255 * (i % width) / (width - 1).max(1)) as u8; 3]).collect();
    Pixels { width, height, rgb }
}
