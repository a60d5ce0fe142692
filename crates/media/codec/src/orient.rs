//! Turns a decoded picture upright, as its EXIF orientation says.

use filters::{Channels, Raster, Samples};

/// Swaps width and height if the picture is stored on its side. Works in both directions: from stored to upright, and back.
pub(crate) fn turn_size<T>((width, height): (T, T), orientation: u8) -> (T, T) {
    if (5..=8).contains(&orientation) { (height, width) } else { (width, height) }
}

/// Turns a picture upright. Orientation 1 is upright already, 2 is mirrored, 3 upside down, 4 both; 5 to 8 are the same four,
/// lying on their side (EXIF 2.32 §4.6.4, tag 274).
pub(crate) fn turn_upright(raster: Raster, orientation: u8) -> Raster {
    if !(2..=8).contains(&orientation) {
        return raster;
    }
    let Raster { width, height, channels, samples } = raster;
    let turn = Turn { width: width as usize, height: height as usize, channels, orientation };
    let samples = match samples {
        Samples::U8(samples) => Samples::U8(turn.turn_samples(&samples)),
        Samples::U16(samples) => Samples::U16(turn.turn_samples(&samples)),
    };
    let (width, height) = turn_size((width, height), orientation);
    Raster { width, height, channels, samples }
}

/// The one orientation that turns a picture as these do, one after the other.
#[cfg(feature = "heic")]
pub(crate) fn combine(orientations: &[u8]) -> u8 {
    // Each orientation gives these four pixels another order.
    let corners =
        Raster { width: 2, height: 2, channels: Channels::Gray, samples: Samples::U8(vec![0, 1, 2, 3]) };
    let turned = orientations.iter().copied().fold(corners.clone(), turn_upright);
    (2..=8).find(|orientation| turn_upright(corners.clone(), *orientation) == turned).unwrap_or(1)
}

/// A stored picture that is being turned: its width and height in pixels, and its orientation.
struct Turn {
    width: usize,
    height: usize,
    channels: Channels,
    orientation: u8,
}

impl Turn {
    fn turn_samples<T: Copy>(&self, stored: &[T]) -> Vec<T> {
        match self.channels {
            Channels::Gray => self.turn_pixels::<T, 1>(stored),
            Channels::GrayAlpha => self.turn_pixels::<T, 2>(stored),
            Channels::Rgb => self.turn_pixels::<T, 3>(stored),
            Channels::Rgba => self.turn_pixels::<T, 4>(stored),
        }
    }

    /// The number of channels is a constant, so that a pixel is copied without a call.
    fn turn_pixels<T: Copy, const CHANNELS: usize>(&self, stored: &[T]) -> Vec<T> {
        let stored = stored.as_chunks::<CHANNELS>().0;
        let (width, height) = turn_size((self.width, self.height), self.orientation);
        let index_of = |x, y| {
            let (stored_x, stored_y) = self.stored_position(x, y);
            (stored_y * self.width + stored_x) as isize
        };

        let mut upright = Vec::with_capacity(stored.len());
        for y in 0..height {
            // The pixels of an upright row are stored at equal distances, forwards or backwards.
            let first = index_of(0, y);
            let distance = if width > 1 { index_of(1, y) - first } else { 0 };
            upright.extend((0..width as isize).map(|x| stored[(first + x * distance) as usize]));
        }
        upright.into_flattened()
    }

    /// Where the upright pixel (x, y) is stored.
    fn stored_position(&self, x: usize, y: usize) -> (usize, usize) {
        let (right, bottom) = (self.width - 1, self.height - 1);
        match self.orientation {
            2 => (right - x, y),
            3 => (right - x, bottom - y),
            4 => (x, bottom - y),
            5 => (y, x),
            6 => (y, bottom - x),
            7 => (right - y, bottom - x),
            8 => (right - y, x),
            _ => (x, y),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_orientation_is_turned_upright() {
        // Stored: 1 2 3
        //         4 5 6
        let stored = |width, samples: &[u8]| Raster {
            width,
            height: 6 / width,
            channels: Channels::Gray,
            samples: Samples::U8(samples.to_vec()),
        };
        let upright = |orientation| turn_upright(stored(3, &[1, 2, 3, 4, 5, 6]), orientation);
        assert_eq!(upright(1), stored(3, &[1, 2, 3, 4, 5, 6]));
        assert_eq!(upright(2), stored(3, &[3, 2, 1, 6, 5, 4]));
        assert_eq!(upright(3), stored(3, &[6, 5, 4, 3, 2, 1]));
        assert_eq!(upright(4), stored(3, &[4, 5, 6, 1, 2, 3]));
        assert_eq!(upright(5), stored(2, &[1, 4, 2, 5, 3, 6]));
        assert_eq!(upright(6), stored(2, &[4, 1, 5, 2, 6, 3]));
        assert_eq!(upright(7), stored(2, &[6, 3, 5, 2, 4, 1]));
        assert_eq!(upright(8), stored(2, &[3, 6, 2, 5, 1, 4]));
    }
}
