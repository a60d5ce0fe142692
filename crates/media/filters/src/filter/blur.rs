//! `blur:SIGMA`: Gaussian blur. `sharpen` and `pencil` use it too, through [`apply`].
//!
//! The result is made a band of rows at a time, in two passes:
//! 1. Along each row. This gives *mid samples*, which have F bits after the point: 7 for 8-bit samples, 15 for 16-bit ones.
//! 2. Down the columns of the mid samples, which gives samples again.
//!
//! The [`Kernel`] has the weights k, whose sum is W. For a small σ it is a list of weights, or *taps*, which [`convolve()`]
//! applies; for a large σ it is three [`boxes`]. Both passes round half up: mid = ⌊(Σ k·sample·2^F + W/2) / W⌋, and
//! result = ⌊(Σ k·mid + W·2^(F−1)) / (W·2^F)⌋. Any way to compute these sums gives the same bytes.
//!
//! Borders are [mirrored](reflect). In pictures with alpha the colours are [multiplied by alpha](crate::premultiply) first,
//! and alpha is blurred as well.

use crate::blur_sample::BlurSample;
use crate::boxes;
use crate::convolve::convolve;
use crate::filter::*;
use crate::gaussian::Kernel;
use crate::limits::{SIGMA_MAX, SIGMA_MIN};
use crate::premultiply::{premultiply, unpremultiply};

/// Gaussian blur.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Blur {
    /// In thousandths of a pixel.
    pub sigma: u32,
}

impl Filter for Blur {
    const INFO: FilterInfo = FilterInfo {
        name: "blur",
        parameters: "SIGMA (0.1-250)",
        example: "blur:2",
        description: "blurs, by a Gaussian of SIGMA pixels",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] = &[
        ("blur:2", [0x6e85_513a_eebb_ca8b, 0x9bb6_7472_6f29_537e, 0xe93f_fcdd_b98f_eb63]),
        ("blur:50", [0xe04e_2a43_d50c_fc72, 0xf1d9_cd14_e62d_7ad3, 0x5bb6_9174_92c5_ada6]),
    ];
    type Tables = Kernel;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        let sigma = parameters
            .expect_count("one parameter, SIGMA", 1..=1)?
            .decimal(0, "sigma", SIGMA_MIN, SIGMA_MAX)?;
        Ok(Self { sigma })
    }

    fn parameters_text(&self) -> String {
        Thousandths(self.sigma).to_string()
    }

    fn radius(&self) -> u32 {
        Kernel::new(self.sigma).radius()
    }

    fn make_tables(&self, _: &Picture) -> Kernel {
        Kernel::new(self.sigma)
    }

    #[inline(always)]
    fn make_band_with_memory<T: Depth>(
        &self,
        kernel: &Kernel,
        source: &View<T>,
        rows: Range<u32>,
        memory: &mut Memory<T>,
        out: &mut [T],
    ) {
        apply(kernel, source, rows, memory, out);
    }
}

for_several_instruction_sets! {
    /// Makes the result rows `rows`. The view must hold the rows `radius` above and below them, as far as there are any.
    ///
    /// It chooses its instruction set by itself and is never inlined, so that the filters which blur share one copy of it.
    #[inline(never)]
    pub(crate) fn apply<T: BlurSample>(
        kernel: &Kernel,
        source: &View<T>,
        rows: Range<u32>,
        memory: &mut Memory<T>,
        out: &mut [T],
    ) {
        apply_inlined(kernel, source, rows, memory, out);
    }
}

/// The body of [`apply`]. It uses the instruction set of its caller.
#[inline(always)]
fn apply_inlined<T: BlurSample>(
    kernel: &Kernel,
    source: &View<T>,
    rows: Range<u32>,
    memory: &mut Memory<T>,
    out: &mut [T],
) {
    let count = source.shape.channels.count();
    let len = source.shape.row_len();
    if source.shape.channels.has_alpha() {
        let load_row = |row: &[T], to: &mut [u16]| premultiply(count, row, to);
        let mut band = vec![0; out.len()];
        blur_band(kernel, source, rows, load_row, &mut memory.premultiplied, &mut band);
        for (to, from) in out.chunks_exact_mut(len).zip(band.chunks_exact(len)) {
            unpremultiply(count, from, to);
        }
    } else {
        let load_row = |row: &[T], to: &mut [T]| to.copy_from_slice(row);
        blur_band(kernel, source, rows, load_row, &mut memory.plain, out);
    }
}

/// Both passes. The picture has samples of type `T`, and they are blurred as `D`: `load_row` copies a source row, and
/// premultiplies it if need be.
#[inline(always)]
fn blur_band<T: Sample, D: BlurSample>(
    kernel: &Kernel,
    source: &View<T>,
    rows: Range<u32>,
    load_row: impl Fn(&[T], &mut [D]),
    first_pass: &mut FirstPassRows<D>,
    band: &mut [D],
) {
    let (height, len, radius) = (source.shape.height, source.shape.row_len(), i64::from(kernel.radius()));
    // The kernel may reach far beyond the picture. The first pass visits only rows that exist, each once; the others are
    // mirror images of these.
    let reached_rows = i64::from(rows.start) - radius..i64::from(rows.end) + radius;
    let needed_rows = reached_rows.start.max(0) as u32..reached_rows.end.min(i64::from(height)) as u32;
    first_pass.hold_rows(needed_rows, kernel, source, load_row);
    let mid_rows: Vec<&[D::MidSample]> = reached_rows.map(|y| first_pass.row(reflect(y, height))).collect();
    blur_columns(kernel, len, &mid_rows, band);
}

/// Rows that the first pass made, and buffers for making more. The next band needs many of these rows again.
#[derive(Default)]
pub(crate) struct FirstPassRows<D: BlurSample> {
    /// The rows of the picture that `mid_samples` holds.
    held_rows: Range<u32>,
    /// Rows beyond the held ones are room for later.
    mid_samples: Vec<Vec<D::MidSample>>,
    /// One source row, with as many mirrored pixels at both ends as the kernel reaches.
    padded: Vec<D>,
    box_sums: boxes::RowSums,
}

impl<D: BlurSample> FirstPassRows<D> {
    /// Afterwards it holds exactly `needed_rows`. It keeps those that it has already, and runs the first pass on the others.
    #[inline(always)]
    fn hold_rows<T: Sample>(
        &mut self,
        needed_rows: Range<u32>,
        kernel: &Kernel,
        source: &View<T>,
        load_row: impl Fn(&[T], &mut [D]),
    ) {
        let shape = source.shape;
        let (count, len, radius) = (shape.channels.count(), shape.row_len(), kernel.radius() as usize);
        let FirstPassRows { held_rows, mid_samples, padded, box_sums } = self;
        let first_missing_row = if held_rows.contains(&needed_rows.start) && held_rows.end <= needed_rows.end
        {
            mid_samples.rotate_left((needed_rows.start - held_rows.start) as usize);
            held_rows.end
        } else {
            needed_rows.start
        };
        padded.resize(len + 2 * radius * count, D::default());
        mid_samples.resize_with(mid_samples.len().max(needed_rows.len()), Vec::new);
        for y in first_missing_row..needed_rows.end {
            load_row(source.row(y), &mut padded[radius * count..][..len]);
            mirror_ends(padded, shape.width, count, radius);
            let mid_row = &mut mid_samples[(y - needed_rows.start) as usize];
            mid_row.resize(len, D::MidSample::default());
            blur_row(kernel, count, padded, box_sums, mid_row);
        }
        *held_rows = needed_rows;
    }

    /// The mid samples of row `y`, which must be held.
    #[inline(always)]
    fn row(&self, y: u32) -> &[D::MidSample] {
        &self.mid_samples[(y - self.held_rows.start) as usize]
    }
}

/// Fills the `radius` pixels at both ends of `padded` from the `width` pixels between them: `c b | a b c d | c b`. A pixel
/// has `count` samples.
#[inline(always)]
fn mirror_ends<D: Copy>(padded: &mut [D], width: u32, count: usize, radius: usize) {
    for x in (0..radius).chain(radius + width as usize..2 * radius + width as usize) {
        let from = radius + reflect(x as i64 - radius as i64, width) as usize;
        padded.copy_within(from * count..(from + 1) * count, x * count);
    }
}

/// The centre weight of a kernel whose σ is so small that all other weights are 0. Such a kernel changes nothing. It is
/// handled apart, because [`convolve()`] multiplies by weights of type `i16`, which cannot hold 2¹⁵.
const SINGLE_TAP: u16 = 1 << 15;

/// The first pass, for one row with mirrored ends. A pixel has `count` samples.
#[inline(always)]
fn blur_row<D: BlurSample>(
    kernel: &Kernel,
    count: usize,
    padded: &[D],
    box_sums: &mut boxes::RowSums,
    mid_row: &mut [D::MidSample],
) {
    match kernel {
        Kernel::Sampled(taps) if taps[0] == SINGLE_TAP => {
            for (mid, sample) in mid_row.iter_mut().zip(&padded[kernel.radius() as usize * count..]) {
                *mid = D::mid_sample(i64::from(sample.signed()) << D::FRACTION_BITS);
            }
        }
        Kernel::Sampled(taps) => {
            let done = D::first_pass_paired(taps, |tap| &padded[tap * count..], mid_row);
            let under_tap = |tap: usize| &padded[tap * count + done..];
            convolve(taps, under_tap, &mut mid_row[done..], Sample::signed, D::pair, D::narrow_to_mid_sample);
        }
        Kernel::Boxes(widths) => boxes::blur_row(*widths, count, padded, box_sums, mid_row),
    }
}

/// The second pass. `mid_rows` are the rows of `band`, and those that the kernel reaches above and below them. A row has
/// `len` samples.
#[inline(always)]
fn blur_columns<D: BlurSample>(kernel: &Kernel, len: usize, mid_rows: &[&[D::MidSample]], band: &mut [D]) {
    match kernel {
        Kernel::Sampled(taps) if taps[0] == SINGLE_TAP => {
            for (row, mid_row) in band.chunks_exact_mut(len).zip(&mid_rows[kernel.radius() as usize..]) {
                for (sample, mid) in row.iter_mut().zip(*mid_row) {
                    *sample = D::saturate(D::number(*mid) >> D::FRACTION_BITS);
                }
            }
        }
        Kernel::Sampled(taps) => {
            for (y, row) in band.chunks_exact_mut(len).enumerate() {
                let done = D::second_pass_paired(taps, |tap| mid_rows[y + tap], row);
                let (under_tap, row) = (|tap: usize| &mid_rows[y + tap][done..], &mut row[done..]);
                convolve(taps, under_tap, row, Into::into, D::mid_sample_pair, D::narrow_to_sample);
            }
        }
        Kernel::Boxes(widths) => boxes::blur_columns(*widths, len, mid_rows, band),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::SIGMA_MAX;
    use crate::raster::{Channels, Shape};

    /// The weights of a kernel, from −radius to radius.
    fn weights(kernel: &Kernel) -> Vec<u64> {
        match kernel {
            Kernel::Sampled(taps) => {
                taps.iter().skip(1).rev().chain(taps).map(|tap| u64::from(*tap)).collect()
            }
            Kernel::Boxes(widths) => widths.iter().fold(vec![1], |kernel, width| {
                let mut wider = vec![0; kernel.len() + *width as usize - 1];
                for (i, weight) in kernel.iter().enumerate() {
                    wider[i..][..*width as usize].iter_mut().for_each(|w| *w += weight);
                }
                wider
            }),
        }
    }

    /// The definition of the module's head, computed directly, for one channel.
    fn reference<D: BlurSample>(kernel: &Kernel, width: u32, height: u32, samples: &[D]) -> Vec<D> {
        let weights = weights(kernel);
        let (radius, sum) = (kernel.radius() as i64, kernel.sum());
        assert_eq!(weights.iter().sum::<u64>(), sum);
        let pass = |at: &dyn Fn(i64) -> u64| -> u64 {
            weights.iter().zip(-radius..).map(|(weight, i)| weight * at(i)).sum()
        };
        let mut mids = Vec::new();
        for y in 0..height {
            for x in 0..width {
                let at = |i: i64| samples[(y * width + reflect(i64::from(x) + i, width)) as usize].into();
                mids.push(((pass(&at) << D::FRACTION_BITS) + sum / 2) / sum);
            }
        }
        let mut out = Vec::new();
        for y in 0..height {
            for x in 0..width {
                let at = |i: i64| mids[(reflect(i64::from(y) + i, height) * width + x) as usize];
                out.push(D::saturate(
                    ((pass(&at) + (sum << (D::FRACTION_BITS - 1))) / (sum << D::FRACTION_BITS)) as i64,
                ));
            }
        }
        out
    }

    fn agrees<D: BlurSample + PartialEq + std::fmt::Debug>(sigma: u32, width: u32, samples: &[D]) {
        let height = samples.len() as u32 / width;
        let shape = Shape { width, height, channels: Channels::Gray };
        let kernel = Kernel::new(sigma);
        let mut out = vec![D::default(); samples.len()];
        apply(&kernel, &View::new(shape, 0, samples), 0..height, &mut Memory::default(), &mut out);
        assert_eq!(out, reference(&kernel, width, height, samples), "{sigma} {width}x{height}");

        // This function has no special instruction set, so the call runs the code for any processor.
        let mut plain = vec![D::default(); samples.len()];
        apply_inlined(&kernel, &View::new(shape, 0, samples), 0..height, &mut Memory::default(), &mut plain);
        assert_eq!(plain, out, "{sigma} {width}x{height}");
    }

    #[test]
    fn the_fast_way_is_the_definition() {
        for sigma in [100, 500, 1000, 2500, 8000, 8001, 12_345, 50_000, SIGMA_MAX] {
            for (width, height) in [(1, 1), (1, 7), (9, 1), (5, 3), (67, 41), (192, 2)] {
                let noise = |i: u32| i.wrapping_mul(2_654_435_761).rotate_left(9) ^ i;
                let bytes: Vec<u8> = (0..width * height).map(|i| noise(i) as u8).collect();
                agrees(sigma, width, &bytes);
                let words: Vec<u16> = (0..width * height).map(|i| noise(i) as u16).collect();
                agrees(sigma, width, &words);
            }
            agrees(sigma, 30, &[u16::MAX; 900]);
            agrees(sigma, 90, &[u8::MAX; 900]);
        }
    }

    #[test]
    fn known_pictures_give_known_pixels() {
        // A single bright pixel in a row gives the kernel itself: its centre is 255 · 13076 / 32768 = 101.76.
        let mut out = [0_u8; 7];
        let shape = Shape { width: 7, height: 1, channels: Channels::Gray };
        apply(
            &Kernel::new(1000),
            &View::new(shape, 0, &[0, 0, 0, 255, 0, 0, 0]),
            0..1,
            &mut Memory::default(),
            &mut out,
        );
        assert_eq!(out, [2, 14, 62, 102, 62, 14, 2]);
    }
}
