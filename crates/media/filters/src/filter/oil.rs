//! `oil:R[,LEVELS]`: each pixel becomes the mean colour of the commonest brightness around it.
//!
//! The [luma](crate::grayscale) of each of the (2R + 1)² pixels around is put into one of LEVELS equal bins,
//! ⌊luma·LEVELS / (MAX + 1)⌋. The fullest bin wins, or the darkest of equally full ones. The result is the mean of its
//! colours, rounded half up. This is the classic oil filter (G. Holzmann, "Beyond Photography", 1988), as OpenCV's
//! `xphoto::oilPainting` has it. With alpha a pixel counts as much as its alpha, so that invisible pixels do not count.
//! Alpha itself is kept. If no pixel around is visible, the colour is 0. Borders are [mirrored](reflect).

use crate::filter::*;
use crate::grayscale::{colors, luma_of};
use crate::limits::PAINT_RADIUS_MAX;

/// Fewest bins.
const LEVELS_MIN: u32 = 2;
/// Most bins.
const LEVELS_MAX: u32 = 64;
/// Bins if LEVELS is left out.
const DEFAULT_LEVELS: u32 = 20;

/// The commonest brightness of a square.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Oil {
    /// In pixels. The side of the square is 2 · `radius` + 1.
    pub radius: u32,
    /// Bins of brightness.
    pub levels: u32,
}

impl Filter for Oil {
    const INFO: FilterInfo = FilterInfo {
        name: "oil",
        parameters: "R (1-20) [, LEVELS (2-64)], 20 levels if left out",
        example: "oil:4",
        description: "paints in oil, by the commonest brightness within R",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("oil:4", [0xb485_366d_889e_b25c, 0x3b88_0272_a8e0_29fc, 0x07b5_a103_d3ae_1474])];
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one or two parameters, R and LEVELS", 1..=2)?;
        Ok(Self {
            radius: parameters.whole(0, "r", 1, PAINT_RADIUS_MAX)?,
            levels: parameters.optional(1, DEFAULT_LEVELS, |parameters| {
                parameters.whole(1, "levels", LEVELS_MIN, LEVELS_MAX)
            })?,
        })
    }

    fn parameters_text(&self) -> String {
        match self.levels {
            DEFAULT_LEVELS => self.radius.to_string(),
            levels => format!("{},{levels}", self.radius),
        }
    }

    fn radius(&self) -> u32 {
        self.radius
    }

    /// Makes the result rows `rows`. The view must hold the rows `radius` above and below them, as far as there are any.
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let Oil { radius, levels } = *self;
        match source.shape.channels.count() {
            1 => paint::<T, 1>(radius, levels, source, rows, out),
            2 => paint::<T, 2>(radius, levels, source, rows, out),
            3 => paint::<T, 3>(radius, levels, source, rows, out),
            _ => paint::<T, 4>(radius, levels, source, rows, out),
        }
    }
}

/// The pixels of one brightness: the sums of their colours, each times its weight, and at [`WEIGHT`] the sum of the weights.
/// All are at most 41² · 65535², far below 2⁶⁴.
type Bin = [u64; 4];
const WEIGHT: usize = 3;

/// Makes a band of pixels of `N` samples, the last of which is alpha if `N` is even.
///
/// The square around a pixel is the *window*. It slides along each row: one column of pixels is added to its bins, the
/// result pixel is made, and the leftmost column is taken out again.
fn paint<T: Sample, const N: usize>(
    radius: u32,
    levels: u32,
    source: &View<T>,
    rows: Range<u32>,
    out: &mut [T],
) {
    let shape = source.shape;
    let (width, reach, side) = (shape.width as usize, i64::from(radius), 2 * radius as usize + 1);
    // The pixels that the windows cover, and the bin of each, computed once.
    let available_rows = rows.start.saturating_sub(radius)..(rows.end + radius).min(shape.height);
    let (pixels, _) = source.rows(available_rows.clone()).as_chunks::<N>();
    let bin_numbers: Vec<u8> = pixels.iter().map(|pixel| bin_number(pixel, levels)).collect();
    // The columns from −R on, mirrored into the picture. The window of pixel x covers `side` of them, from index x on.
    let columns: Vec<usize> =
        (-reach..i64::from(shape.width) + reach).map(|x| reflect(x, shape.width) as usize).collect();
    let (results, _) = out.as_chunks_mut::<N>();
    for (y, results) in rows.zip(results.chunks_exact_mut(width)) {
        // Where the rows of the window begin in `pixels`.
        let row_starts: Vec<usize> = (i64::from(y) - reach..=i64::from(y) + reach)
            .map(|y| (reflect(y, shape.height) - available_rows.start) as usize * width)
            .collect();
        let add_column = |window: &mut [Bin], x: usize| {
            for start in &row_starts {
                let bin = &mut window[usize::from(bin_numbers[start + x])];
                let pixel = weigh(&pixels[start + x]);
                bin.iter_mut().zip(pixel).for_each(|(sum, more)| *sum += more);
            }
        };
        let remove_column = |window: &mut [Bin], x: usize| {
            for start in &row_starts {
                let bin = &mut window[usize::from(bin_numbers[start + x])];
                let pixel = weigh(&pixels[start + x]);
                bin.iter_mut().zip(pixel).for_each(|(sum, less)| *sum -= less);
            }
        };
        let mut window = [[0_u64; 4]; LEVELS_MAX as usize];
        for x in &columns[..side - 1] {
            add_column(&mut window, *x);
        }
        let source_row = source.row(y).as_chunks::<N>().0;
        for (x, result) in results.iter_mut().enumerate() {
            add_column(&mut window, columns[x + side - 1]);
            *result = source_row[x];
            write_mean_color(fullest_bin(&window[..levels as usize]), &mut result[..colors(N)]);
            remove_column(&mut window, columns[x]);
        }
    }
}

/// Which of the `levels` bins a pixel belongs in.
#[inline(always)]
fn bin_number<T: Sample, const N: usize>(pixel: &[T; N], levels: u32) -> u8 {
    (Into::<u32>::into(luma_of(pixel)) * levels / (T::MAX + 1)) as u8
}

/// What a pixel adds to its bin. Its weight is its alpha, or 1 if it has none.
#[inline(always)]
fn weigh<T: Sample, const N: usize>(pixel: &[T; N]) -> Bin {
    let weight: u64 = if N.is_multiple_of(2) { pixel[N - 1].into() } else { 1 };
    let mut bin = [0, 0, 0, weight];
    for (sum, sample) in bin.iter_mut().zip(&pixel[..colors(N)]) {
        *sum = weight * Into::<u64>::into(*sample);
    }
    bin
}

/// The bin with the most weight; of equal ones the first, which is the darkest.
#[inline(always)]
fn fullest_bin(bins: &[Bin]) -> &Bin {
    let mut fullest = &bins[0];
    for bin in &bins[1..] {
        if bin[WEIGHT] > fullest[WEIGHT] {
            fullest = bin;
        }
    }
    fullest
}

/// Writes the mean of a bin's colours, rounded half up; 0 if the bin has no weight.
#[inline(always)]
fn write_mean_color<T: Sample>(bin: &Bin, color: &mut [T]) {
    let weight = bin[WEIGHT];
    for (sample, sum) in color.iter_mut().zip(bin) {
        let mean = (sum + weight / 2).checked_div(weight).unwrap_or(0);
        *sample = T::saturate(mean as i64);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::grayscale::luma;
    use crate::raster::{Channels, Shape};

    /// The definition of the module's head, computed directly.
    fn reference(radius: i64, levels: u32, shape: Shape, samples: &[u16], max: u32) -> Vec<u16> {
        let (count, colors) = (shape.channels.count(), shape.channels.colors());
        let pixel = |x: i64, y: i64| {
            let at = reflect(y, shape.height) * shape.width + reflect(x, shape.width);
            &samples[at as usize * count..][..count]
        };
        let mut out = Vec::new();
        for y in 0..i64::from(shape.height) {
            for x in 0..i64::from(shape.width) {
                let mut around = vec![Vec::new(); levels as usize];
                for j in y - radius..=y + radius {
                    for i in x - radius..=x + radius {
                        let p = pixel(i, j);
                        let luma = if colors == 3 { luma(p[0], p[1], p[2]) } else { p[0] };
                        let votes = if count > colors { usize::from(p[colors]) } else { 1 };
                        let bin = u32::from(luma) * levels / (max + 1);
                        around[bin as usize].extend(vec![p; votes]);
                    }
                }
                let most = around.iter().map(Vec::len).max().unwrap();
                let winner = around.iter().find(|bin| bin.len() == most).unwrap();
                for c in 0..colors {
                    let sum: u64 = winner.iter().map(|p| u64::from(p[c])).sum();
                    let n = winner.len() as u64;
                    out.push(if n == 0 { 0 } else { ((2 * sum + n) / (2 * n)) as u16 });
                }
                out.extend(&pixel(x, y)[colors..]);
            }
        }
        out
    }

    #[test]
    fn the_sliding_bins_are_the_definition() {
        for channels in [Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba] {
            for (radius, levels, width, height) in
                [(1, 20, 1, 1), (2, 2, 1, 9), (3, 64, 8, 1), (1, 5, 13, 11), (4, 20, 9, 12)]
            {
                let shape = Shape { width, height, channels };
                let noise = |i: u32| (i.wrapping_mul(2_654_435_761) >> 20) as u8;
                let mut bytes: Vec<u8> = (0..shape.row_len() as u32 * height).map(noise).collect();
                if channels.has_alpha() {
                    for pixel in bytes.chunks_exact_mut(channels.count()) {
                        pixel[channels.colors()] = (pixel[channels.colors()] % 8).saturating_sub(4);
                    }
                }
                let check = |samples: &[u16], found: &[u16], max| {
                    let expected = reference(i64::from(radius), levels, shape, samples, max);
                    assert_eq!(found, expected, "{radius} {levels} {shape:?}");
                };
                let words: Vec<u16> = bytes.iter().map(|b| u16::from(*b)).collect();
                let mut out = vec![0_u8; bytes.len()];
                Oil { radius, levels }.make_band(&(), &View::new(shape, 0, &bytes), 0..height, &mut out);
                let found: Vec<u16> = out.into_iter().map(u16::from).collect();
                check(&words, &found, 255);
                let alpha = |i: usize| channels.has_alpha() && i % channels.count() == channels.colors();
                let deep: Vec<u16> =
                    (0..words.len()).map(|i| if alpha(i) { words[i] } else { words[i] * 257 }).collect();
                let mut out = vec![0; deep.len()];
                Oil { radius, levels }.make_band(&(), &View::new(shape, 0, &deep), 0..height, &mut out);
                check(&deep, &out, 65_535);
            }
        }
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        let shape = Shape { width: 5, height: 1, channels: Channels::Gray };
        let mut out = [0_u8; 5];
        // Two bins, dark and bright.
        Oil { radius: 1, levels: 2 }.make_band(
            &(),
            &View::new(shape, 0, &[10, 20, 200, 230, 30]),
            0..1,
            &mut out,
        );
        assert_eq!(out, [17, 15, 215, 215, 230]);
    }
}
