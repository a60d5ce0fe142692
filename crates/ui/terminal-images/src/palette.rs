//! Reduces a picture to a few colours, for sixel.
//!
//! The colours are found by cutting the picture's colours into boxes, always the box with the largest error (after Heckbert's median
//! cut). Each pixel then gets the nearest colour, and its error is passed on to its neighbours (Floyd and Steinberg).

use crate::pixels::Pixels;

/// The most colours that sixel terminals commonly have.
pub(crate) const COLORS_MAX: usize = 256;
/// Colours that agree in the upper five bits of red, green and blue share a bin.
const BIN_COUNT: usize = 1 << 15;
/// The largest error that a pixel passes on. Without a limit, colours that the palette lacks would bleed far into their surroundings.
const ERROR_MAX: i32 = 32;

/// A picture in few colours.
pub(crate) struct Indexed {
    /// Red, green and blue in percent, which is as fine as sixel can name them.
    pub palette: Vec<[u8; 3]>,
    /// For each pixel, the position of its colour in the palette.
    pub indices: Vec<u8>,
}

/// The pixels of one bin.
#[derive(Clone, Copy)]
struct Bin {
    mean: [f32; 3],
    count: f32,
}

/// Bins that get one colour.
struct ColorBox {
    bins: Vec<Bin>,
    mean: [f32; 3],
    /// The channel in which the bins differ most, and the sum of their squared errors in it.
    widest_channel: usize,
    error: f32,
}

impl ColorBox {
    fn new(bins: Vec<Bin>) -> Self {
        let weighted_sum =
            |value: &dyn Fn(&Bin) -> f32| bins.iter().map(|bin| value(bin) * bin.count).sum::<f32>();
        let count = weighted_sum(&|_| 1.0);
        let mean = [0, 1, 2].map(|channel| weighted_sum(&|bin| bin.mean[channel]) / count);
        let errors =
            [0, 1, 2].map(|channel| weighted_sum(&|bin| (bin.mean[channel] - mean[channel]).powi(2)));

        let widest_channel = (0..3).max_by(|one, other| errors[*one].total_cmp(&errors[*other])).unwrap_or(0);
        let error = if bins.len() > 1 { errors[widest_channel] } else { 0.0 };
        ColorBox { bins, mean, widest_channel, error }
    }

    /// Cuts a box of several bins in two, at its mean.
    fn split(mut self) -> [ColorBox; 2] {
        let channel = self.widest_channel;
        self.bins.sort_unstable_by(|one, other| one.mean[channel].total_cmp(&other.mean[channel]));

        let below_count = self.bins.partition_point(|bin| bin.mean[channel] < self.mean[channel]);
        let above = self.bins.split_off(below_count.clamp(1, self.bins.len() - 1));
        [ColorBox::new(self.bins), ColorBox::new(above)]
    }
}

/// The picture in at most `colors_max` colours.
pub(crate) fn reduce(picture: &Pixels, colors_max: usize) -> Indexed {
    let mut boxes = vec![ColorBox::new(filled_bins(picture))];
    while boxes.len() < colors_max.min(COLORS_MAX) {
        let worst = (0..boxes.len()).max_by(|one, other| boxes[*one].error.total_cmp(&boxes[*other].error));
        let Some(worst) = worst.filter(|worst| boxes[*worst].error > 0.0) else { break };
        let halves = boxes.swap_remove(worst).split();
        boxes.extend(halves);
    }

    let to_percent = |value: f32| (value * 100.0 / 255.0).round() as u8;
    let palette: Vec<[u8; 3]> = boxes.iter().map(|color_box| color_box.mean.map(to_percent)).collect();
    let indices = dither(picture, &palette);
    Indexed { palette, indices }
}

fn bin_of([red, green, blue]: [i32; 3]) -> usize {
    (((red >> 3) << 10) | ((green >> 3) << 5) | (blue >> 3)) as usize
}

fn filled_bins(picture: &Pixels) -> Vec<Bin> {
    // For each bin: the sums of red, green and blue, and the number of pixels.
    let mut sums = vec![[0_u64; 4]; BIN_COUNT];
    for pixel in picture.rgb().as_chunks::<3>().0 {
        let sum = &mut sums[bin_of(pixel.map(i32::from))];
        for (total, value) in sum.iter_mut().zip([pixel[0], pixel[1], pixel[2], 1]) {
            *total += u64::from(value);
        }
    }

    let filled = sums.iter().filter(|sum| sum[3] > 0);
    let bins = filled.map(|&[red, green, blue, count]| Bin {
        mean: [red, green, blue].map(|total| total as f32 / count as f32),
        count: count as f32,
    });
    bins.collect()
}

fn dither(picture: &Pixels, palette: &[[u8; 3]]) -> Vec<u8> {
    let from_percent = |percent: u8| (i32::from(percent) * 255 + 50) / 100;
    let colors: Vec<[i32; 3]> = palette.iter().map(|color| color.map(from_percent)).collect();
    // Searching the palette is slow, so it is done once for each bin that occurs.
    let mut nearest_of_bin: Vec<Option<u8>> = vec![None; BIN_COUNT];

    // Errors in sixteenths, with a spare column at each side.
    let width = picture.width();
    let mut row_errors = vec![[0_i32; 3]; width + 2];
    let mut next_row_errors = row_errors.clone();

    let mut indices = Vec::with_capacity(width * picture.height());
    for row in picture.rgb().chunks_exact(width * 3) {
        for (x, pixel) in row.as_chunks::<3>().0.iter().enumerate() {
            let passed_on = row_errors[x + 1];
            let wanted =
                [0, 1, 2].map(|channel| (i32::from(pixel[channel]) + passed_on[channel] / 16).clamp(0, 255));
            let index = *nearest_of_bin[bin_of(wanted)].get_or_insert_with(|| nearest(&colors, wanted));
            indices.push(index);

            let color = colors[usize::from(index)];
            for channel in 0..3 {
                let error = (wanted[channel] - color[channel]).clamp(-ERROR_MAX, ERROR_MAX);
                row_errors[x + 2][channel] += 7 * error;
                next_row_errors[x][channel] += 3 * error;
                next_row_errors[x + 1][channel] += 5 * error;
                next_row_errors[x + 2][channel] += error;
            }
        }
        std::mem::swap(&mut row_errors, &mut next_row_errors);
        next_row_errors.fill([0; 3]);
    }
    indices
}

fn nearest(colors: &[[i32; 3]], wanted: [i32; 3]) -> u8 {
    let distance =
        |color: &[i32; 3]| (0..3).map(|channel| (color[channel] - wanted[channel]).pow(2)).sum::<i32>();
    let nearest = colors.iter().enumerate().min_by_key(|(_, color)| distance(color));
    nearest.map_or(0, |(index, _)| index as u8)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pixels::gradient;

    #[test]
    fn few_colours_stay_as_they_are() {
        let picture = Pixels::new(3, 1, vec![255, 0, 0, 0, 0, 255, 255, 0, 0]);
        let Indexed { palette, indices } = reduce(&picture, COLORS_MAX);
        let colors: Vec<[u8; 3]> = indices.iter().map(|index| palette[usize::from(*index)]).collect();
        assert_eq!(colors, [[100, 0, 0], [0, 0, 100], [100, 0, 0]]);
    }

    #[test]
    fn sixteen_colours_keep_the_brightness_of_each_area() {
        let Indexed { palette, indices } = reduce(&gradient(256, 64), 16);
        assert_eq!(palette.len(), 16);
        // Without dithering, a strip of four columns would be off by up to 6.
        for left in (16..240).step_by(4) {
            let strip = (0..64).flat_map(|y| &indices[y * 256 + left..][..4]);
            let percents: usize = strip.map(|index| usize::from(palette[usize::from(*index)][0])).sum();
            let mean = percents * 255 / 100 / 256;
            assert!(mean.abs_diff(left + 1) <= 2, "the strip at {left} has {mean}");
        }
    }
}
