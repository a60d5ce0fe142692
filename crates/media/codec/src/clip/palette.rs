//! Reduces the colours of a frame to the 255 that a GIF can hold beside the transparent one.
//!
//! All colours start in one group. The group whose colours differ most is cut in two at its mean, again and again; in the end each
//! group gives one colour. This is median cut, but the next group is chosen as in Wu's quantiser ("Efficient statistical
//! computations for optimal color quantization", Graphics Gems II). Only integers are used, so a frame gets the same colours on
//! every machine.

use std::collections::HashMap;
use std::ops::Range;

/// Colours that agree in the highest 5, 6 and 5 bits of red, green and blue are counted together, in one bin.
const BIN_BITS: [u32; 3] = [5, 6, 5];
/// One bin for each value of these 16 bits.
const BINS: usize = 1 << 16;
/// Most colours of a palette. A GIF has 256, of which one is for transparent pixels.
const COLORS_MAX: usize = 255;
/// Marks a bin whose nearest colour was not searched yet. No colour has this number: they count from 0 to 254.
const UNKNOWN: u8 = 255;

/// The colours of a frame, at most [`COLORS_MAX`].
pub(crate) struct Palette {
    pub colors: Vec<[u8; 3]>,
    numbers: ColorNumbers,
}

/// How a colour finds its number in the palette.
enum ColorNumbers {
    /// The frame has no more colours than the palette, so each has its own number.
    Exact(HashMap<[u8; 3], u8>),
    /// For each bin the number of the nearest colour, or [`UNKNOWN`].
    Nearest(Vec<u8>),
}

/// Pixels of like colours that are counted together.
#[derive(Clone, Copy, Default)]
struct Bin {
    /// The number of pixels.
    count: u64,
    /// The sums of their red, green and blue.
    sums: [u64; 3],
    /// The mean colour, once all pixels are counted.
    mean: [u8; 3],
}

impl Bin {
    fn update_mean(&mut self) {
        self.mean = self.sums.map(|sum| ((sum + self.count / 2) / self.count.max(1)) as u8);
    }

    fn add(&mut self, other: &Bin) {
        self.count += other.count;
        self.sums.iter_mut().zip(other.sums).for_each(|(sum, more)| *sum += more);
    }
}

/// The number of the bin for a colour.
fn bin_number(color: [u8; 3]) -> usize {
    let append =
        |number: usize, (sample, bits): (&u8, u32)| (number << bits) | (usize::from(*sample) >> (8 - bits));
    color.iter().zip(BIN_BITS).fold(0, append)
}

/// A group of bins that gives one colour.
struct Group {
    /// Which bins of the list belong to the group.
    bins: Range<usize>,
    /// All these bins together.
    total: Bin,
    /// Red, green or blue (0 to 2): the one in which the colours differ most.
    axis: usize,
    /// How much the colours differ in it: the sum of the squared distances from the mean.
    spread: u64,
}

impl Group {
    fn new(all_bins: &[Bin], bins: Range<usize>) -> Group {
        let (mut total, mut squares) = (Bin::default(), [0_u64; 3]);
        for bin in &all_bins[bins.clone()] {
            total.add(bin);
            for (sum, sample) in squares.iter_mut().zip(bin.mean) {
                *sum += bin.count * u64::from(sample) * u64::from(sample);
            }
        }
        total.update_mean();
        // The sum of (sample − mean)² over all pixels, which is Σ sample² + count · mean² − 2 · mean · Σ sample.
        let spread = |axis: usize| {
            let mean = u64::from(total.mean[axis]);
            let positive = squares[axis] + total.count * mean * mean;
            positive.saturating_sub(2 * mean * total.sums[axis])
        };
        let axis = (0..3).max_by_key(|axis| spread(*axis)).unwrap_or(0);
        // A single bin cannot be cut.
        let spread = if bins.len() > 1 { spread(axis) } else { 0 };
        Group { bins, total, axis, spread }
    }
}

impl Palette {
    /// The palette for some pixels.
    pub(crate) fn new(pixels: impl Iterator<Item = [u8; 3]> + Clone) -> Palette {
        let mut numbers = HashMap::new();
        let mut colors = Vec::new();
        for color in pixels.clone() {
            let next_number = colors.len();
            if next_number == COLORS_MAX && !numbers.contains_key(&color) {
                return Palette::reduced(pixels);
            }
            numbers.entry(color).or_insert_with(|| {
                colors.push(color);
                next_number as u8
            });
        }
        Palette { colors, numbers: ColorNumbers::Exact(numbers) }
    }

    /// The palette for pixels of more colours than it can hold.
    fn reduced(pixels: impl Iterator<Item = [u8; 3]>) -> Palette {
        let mut bins = vec![Bin::default(); BINS];
        for color in pixels {
            bins[bin_number(color)].add(&Bin { count: 1, sums: color.map(u64::from), mean: color });
        }
        bins.retain(|bin| bin.count > 0);
        bins.iter_mut().for_each(Bin::update_mean);
        let mut groups = vec![Group::new(&bins, 0..bins.len())];
        while groups.len() < COLORS_MAX {
            let widest = (0..groups.len()).max_by_key(|index| groups[*index].spread).unwrap_or(0);
            if groups[widest].spread == 0 {
                break;
            }
            let Group { bins: range, total, axis, .. } = groups.swap_remove(widest);
            let mean = total.mean[axis];
            let group_bins = &mut bins[range.clone()];
            // Bins up to the mean come first. The order within each half does not matter.
            group_bins.sort_unstable_by_key(|bin| bin.mean[axis] > mean);
            let first_half_len = group_bins.partition_point(|bin| bin.mean[axis] <= mean);
            // Neither half may be empty.
            let middle = range.start + first_half_len.clamp(1, group_bins.len() - 1);
            groups.push(Group::new(&bins, range.start..middle));
            groups.push(Group::new(&bins, middle..range.end));
        }
        let colors = groups.iter().map(|group| group.total.mean).collect();
        Palette { colors, numbers: ColorNumbers::Nearest(vec![UNKNOWN; BINS]) }
    }

    /// The number of a colour in the palette, or that of the nearest colour. `color` must be one of the pixels for which the
    /// palette was made.
    pub(crate) fn number_of(&mut self, color: [u8; 3]) -> u8 {
        match &mut self.numbers {
            ColorNumbers::Exact(numbers) => numbers.get(&color).copied().unwrap_or(0),
            ColorNumbers::Nearest(numbers) => {
                let number = &mut numbers[bin_number(color)];
                if *number == UNKNOWN {
                    let distance = |other: &[u8; 3]| {
                        let squares = other.iter().zip(color).map(|(a, b)| u32::from(a.abs_diff(b)).pow(2));
                        squares.sum::<u32>()
                    };
                    // The colours come first: after the last one, the range must not count on, which could overflow.
                    let nearest = self.colors.iter().zip(0..).min_by_key(|(other, _)| distance(other));
                    *number = nearest.map_or(0, |(_, nearest_number)| nearest_number);
                }
                *number
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_colours_stay_as_they_are() {
        let colors = || (0..255_u32).map(|n| [n as u8, (n * 7) as u8, 3]);
        let mut palette = Palette::new(colors().chain(colors()));
        assert_eq!(palette.colors.len(), 255);
        for color in colors() {
            let number = palette.number_of(color);
            assert_eq!(palette.colors[usize::from(number)], color);
        }
    }

    #[test]
    fn a_reduced_palette_has_a_near_colour_for_each_pixel() {
        let colors = || (0..200_000_u32).map(|n| [n % 251, n % 241, n % 239].map(|it| it as u8));
        let mut palette = Palette::new(colors());
        assert_eq!(palette.colors.len(), 255);
        let mut all = 0;
        for color in colors() {
            let number = usize::from(palette.number_of(color));
            let found = palette.colors[number];
            all += color.iter().zip(found).map(|(a, b)| u64::from(a.abs_diff(b)).pow(2)).sum::<u64>();
        }
        // A grid of 6 × 6 × 7 cells has a mean square of about 450.
        assert!(all / 200_000 < 500, "{}", all / 200_000);
    }

    #[test]
    fn one_colour_more_than_fits_gives_a_reduced_palette() {
        let palette = Palette::new((0..=255_u8).map(|n| [n, n, n]));
        assert!(palette.colors.len() <= 255 && palette.colors.len() > 50, "{}", palette.colors.len());
    }
}
