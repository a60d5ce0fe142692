//! A small copy of a picture, built up row by row. Networks look at the copy instead of the whole picture.
//!
//! A pixel of the copy is the mean of the area that it covers. A source pixel on the border between two of them is shared: when 3
//! pixels become 2, the middle one gives half to each. All sums are integers, so rows can be added in any order.

use crate::SAMPLE_MAX;

/// Longest side of the copy, in pixels. A larger copy would hardly change the result, but the time grows with the square of its
/// side.
pub(crate) const SIDE: u32 = 384;

/// A small copy of a picture. Each of its pixels is the mean of the pixels that it covers. Sketches that have different rows of
/// a picture can be merged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sketch {
    /// Width and height of the picture.
    source: [u32; 2],
    /// Width and height of the copy.
    size: [u32; 2],
    /// For each sample of the copy the weighted sum of the source samples that it covers. The weights of one sum add up to the
    /// number of pixels in the source.
    sums: Vec<u64>,
    /// Buffer for one row of the source, scaled to the width of the copy.
    row_sums: Vec<u64>,
}

impl Sketch {
    /// An empty sketch for a picture of this width and height.
    pub fn new(source: [u32; 2]) -> Sketch {
        let longest = source[0].max(source[1]);
        let size = source.map(|side| {
            let side = u64::from(side);
            // Rounded to the nearest pixel.
            let small = (2 * side * u64::from(SIDE) + u64::from(longest)) / (2 * u64::from(longest));
            if longest > SIDE { small.max(1) as u32 } else { side as u32 }
        });
        Sketch::with_size(source, size)
    }

    /// An empty sketch of width and height `size`, which must not be larger than the source.
    pub(crate) fn with_size(source: [u32; 2], size: [u32; 2]) -> Sketch {
        let row_len = 3 * size[0] as usize;
        Sketch { source, size, sums: vec![0; row_len * size[1] as usize], row_sums: vec![0; row_len] }
    }

    /// Adds row `y` of the picture: red, green and blue with 16 bits each.
    pub fn add_row(&mut self, y: u32, row: impl Iterator<Item = [u16; 3]>) {
        self.scale_row(row);
        let row_len = self.row_sums.len();
        for (small_y, share) in covering_pixels(y, self.source[1], self.size[1]) {
            let small_row = &mut self.sums[small_y * row_len..][..row_len];
            for (sum, row_sum) in small_row.iter_mut().zip(&self.row_sums) {
                *sum += share * row_sum;
            }
        }
    }

    /// Scales a row to the width of the copy, into `row_sums`. The shares are those of [`covering_pixels`], whose division would take
    /// most of the time here.
    fn scale_row(&mut self, row: impl Iterator<Item = [u16; 3]>) {
        // On this scale all borders between pixels are whole numbers.
        let (pixel_length, small_pixel_length) = (u64::from(self.size[0]), u64::from(self.source[0]));
        let mut small_pixels = self.row_sums.as_chunks_mut::<3>().0.iter_mut();
        let (mut sums, mut length_left) = ([0; 3], small_pixel_length);
        for color in row {
            let share = pixel_length.min(length_left);
            sums = std::array::from_fn(|i| sums[i] + share * u64::from(color[i]));
            length_left -= share;
            if length_left == 0 {
                let Some(small_pixel) = small_pixels.next() else { return };
                *small_pixel = sums;
                let next_share = pixel_length - share;
                sums = color.map(|sample| next_share * u64::from(sample));
                length_left = small_pixel_length - next_share;
            }
        }
    }

    /// Adds the rows of another sketch of the same picture. No row may be in both.
    pub fn merge(&mut self, other: &Sketch) {
        for (sum, more) in self.sums.iter_mut().zip(&other.sums) {
            *sum += more;
        }
    }

    /// Width and height of the picture.
    pub(crate) fn source(&self) -> [u32; 2] {
        self.source
    }

    /// Width and height of the copy.
    pub(crate) fn size(&self) -> [u32; 2] {
        self.size
    }

    /// The samples of the copy, as the painting networks read them.
    pub(crate) fn samples(&self) -> Vec<i16> {
        let pixels = u64::from(self.source[0]) * u64::from(self.source[1]);
        let means = self.sums.iter().map(|sum| (sum / pixels).min(u64::from(u16::MAX)) as u16);
        means.map(to_network_sample).collect()
    }
}

/// Converts a 16-bit sample to the range of the painting networks, 0 to `SAMPLE_MAX`.
pub fn to_network_sample(sample: u16) -> i16 {
    const { assert!(SAMPLE_MAX == i16::MAX) };
    (sample >> 1) as i16
}

/// When a row or column of `side` pixels is scaled down to `small_side`: the one or two small pixels that cover pixel
/// `position`, each with its share. The shares add up to `small_side`.
fn covering_pixels(position: u32, side: u32, small_side: u32) -> [(usize, u64); 2] {
    let (side, small_side) = (u64::from(side), u64::from(small_side));
    // On a scale where a source pixel is `small_side` long and a small pixel `side`, all borders are whole numbers.
    let start = u64::from(position) * small_side;
    let first = start / side;
    let first_share = small_side.min((first + 1) * side - start);
    // If a single small pixel covers it all, the second one has a share of 0.
    let second = if first_share == small_side { first } else { first + 1 };
    [(first as usize, first_share), (second as usize, small_side - first_share)]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn color(x: u32, y: u32) -> [u16; 3] {
        [x * 7919, y * 104_729, x * y].map(|n| (n % 65_536) as u16)
    }

    #[test]
    fn a_small_picture_is_its_own_sketch() {
        let mut sketch = Sketch::new([3, 2]);
        (0..2).for_each(|y| sketch.add_row(y, (0..3).map(|x| color(x, y))));
        let all = (0..2).flat_map(|y| (0..3).flat_map(move |x| color(x, y))).map(to_network_sample);
        assert_eq!(sketch.samples(), all.collect::<Vec<_>>());
    }

    #[test]
    fn each_pixel_is_the_mean_of_what_it_covers_however_the_rows_are_parted() {
        let source = [1000, 600];
        let sketch_of = |rows: &mut dyn Iterator<Item = u32>| {
            let mut sketch = Sketch::new(source);
            rows.for_each(|y| sketch.add_row(y, (0..1000).map(|x| color(x, y))));
            sketch
        };
        let all = sketch_of(&mut (0..600));
        assert_eq!(all.size(), [384, 230]);
        let mut parts = sketch_of(&mut (300..600).rev());
        parts.merge(&sketch_of(&mut (0..300)));
        assert_eq!(parts.sums, all.sums);
        // Pixel (10, 20) by the definition, in real numbers.
        let part = |at: u32, side: u32, small: u32, pixel: u32| {
            let scale = f64::from(small) / f64::from(side);
            let (start, end) = (f64::from(at) * scale, f64::from(at + 1) * scale);
            (end.min(f64::from(pixel + 1)) - start.max(f64::from(pixel))).max(0.0)
        };
        let mut mean = 0.0;
        for y in 0..600 {
            for x in 0..1000 {
                mean += part(x, 1000, 384, 10) * part(y, 600, 230, 20) * f64::from(color(x, y)[0]);
            }
        }
        let found = all.samples()[(20 * 384 + 10) * 3];
        assert!((f64::from(found) - mean / 2.0).abs() <= 1.0, "{found} {mean}");
    }

    #[test]
    fn a_long_strip_keeps_a_pixel_of_its_short_side() {
        assert_eq!(Sketch::new([100_000, 3]).size(), [384, 1]);
        assert_eq!(Sketch::new([1, 1]).size(), [1, 1]);
    }
}
