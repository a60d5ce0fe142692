//! Writes baseline JPEGs with exactly the bytes of the crate jpeg-encoder 0.7.1 (without its feature `simd`), but in a quarter of the time,
//! and on all cores.
//!
//! A JPEG cuts the picture into *blocks* of 8 × 8 pixels and codes one after the other:
//!
//! | stage | how |
//! |---|---|
//! | colours: red, green and blue become luma and two chroma *components* | the formula of JFIF 1.02, with 16 bits after the point |
//! | transform: a block's 64 samples become 64 *coefficients*, from its mean to its finest pattern | [`jpeg_transform`](crate::jpeg_transform) |
//! | quantization: each coefficient is divided by its quantization step and rounded | multiplication by reciprocals |
//! | codes: small numbers get short codes | [`jpeg_codes`](crate::jpeg_codes), with the Huffman tables of ITU-T T.81, annex K |
//!
//! All of it uses integers, so the bytes are the same on every machine. Tests compare them with those of the crate.
//!
//! [`LANES`] blocks are computed at once: samples from the same position in each block are stored side by side, so that the compiler
//! can use vector instructions. Only the codes are written block by block, because their lengths differ.
//!
//! The picture is cut into *bands* of whole rows of blocks, which the threads code side by side. A band needs nothing of the others but the
//! mean of the block before it, and [`jpeg_bits`](crate::jpeg_bits) joins their bits.

use std::io::{self, Write};
use std::ops::Range;
use std::sync::{Mutex, OnceLock, PoisonError};

use crate::instruction_sets::for_several_instruction_sets;
use crate::jpeg_bits::{BandBits, BandJoiner};
use crate::jpeg_codes::Codes;
use crate::jpeg_tables::{CHROMA_AC, CHROMA_DC, CHROMA_STEPS, LUMA_AC, LUMA_DC, LUMA_STEPS, ZIGZAG};
use crate::jpeg_transform::{Blocks, LANES, ROW_PIXELS, lane, transform};

/// Bits after the point in the reciprocals of the quantization steps.
const RECIPROCAL_BITS: u32 = 15;
/// Blocks in a band, unless a single row of blocks has more. Their bits fit a second-level cache. In tests, small pictures have several
/// bands, too.
const BAND_BLOCKS: usize = if cfg!(test) { 40 } else { 3_000 };

/// The channels of a picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Colors {
    Gray,
    Rgb,
}

/// The mean of a block, for each component.
type Means = [i16; 3];

/// Writes a JPEG without chroma subsampling, some rows at a time.
pub(crate) struct JpegWriter {
    picture: Picture,
    colors: Colors,
    joiner: BandJoiner,
}

/// What each thread needs to know of the picture.
struct Picture {
    /// Width and height, in pixels.
    size: (usize, usize),
    /// How many rows were coded before those that are being added.
    rows_done: usize,
    /// Of the last block of those rows. The mean of a block is coded as its difference from the one before.
    last_means: Means,
    /// For luma and for chroma.
    quantizers: [Quantizer; 2],
    /// For luma and for chroma.
    codes: [Codes; 2],
}

impl JpegWriter {
    /// Width and height are 1 to 65,535 pixels, `quality` is 1 to 100. `app_segments` are the application segments, each with its
    /// number and content.
    pub fn new(size: (u16, u16), colors: Colors, quality: u8, app_segments: &[(u8, Vec<u8>)]) -> JpegWriter {
        let steps = [scale_steps(&LUMA_STEPS, quality), scale_steps(&CHROMA_STEPS, quality)];
        let picture = Picture {
            size: (usize::from(size.0), usize::from(size.1)),
            rows_done: 0,
            last_means: [0; 3],
            quantizers: steps.map(|steps| Quantizer::new(&steps)),
            codes: [Codes::new(&LUMA_DC, &LUMA_AC), Codes::new(&CHROMA_DC, &CHROMA_AC)],
        };
        JpegWriter {
            picture,
            colors,
            joiner: BandJoiner::append_to(headers(size, colors, &steps, app_segments)),
        }
    }

    /// Codes the next rows in bands, with all threads of the current rayon pool. Their number must be a multiple of 8, unless they
    /// are the last.
    pub fn add_rows(&mut self, samples: &[u8]) {
        let (picture, colors) = (&self.picture, self.colors);
        assert!(picture.rows_done.is_multiple_of(8), "a row of blocks cannot be coded in two parts");
        let width = picture.size.0;
        let end = picture.rows_done + samples.len() / (width * if colors == Colors::Gray { 1 } else { 3 });
        let band_rows = 8 * (BAND_BLOCKS / width.div_ceil(8)).max(1);
        // The threads take the bands from top to bottom, so that few of them have to wait for one before.
        let tops = (picture.rows_done..end).step_by(band_rows);
        let threads = rayon::current_num_threads().min(tops.len());
        let bands = Mutex::new((self.joiner.next_band()..).zip(tops));
        let (joiner, last_means) = (Mutex::new(&mut self.joiner), OnceLock::new());
        let code_until_done = || {
            let mut bits = BandBits::default();
            loop {
                let next = bands.lock().unwrap_or_else(PoisonError::into_inner).next();
                let Some((number, top)) = next else { return };
                let rows = top..end.min(top + band_rows);
                bits.clear();
                let means = match colors {
                    Colors::Gray => code_gray_band(picture, samples, rows, &mut bits),
                    Colors::Rgb => code_rgb_band(picture, samples, rows, &mut bits),
                };
                if top + band_rows >= end {
                    last_means.get_or_init(|| means);
                }
                joiner.lock().unwrap_or_else(PoisonError::into_inner).add(number, &bits);
            }
        };
        rayon::in_place_scope(|scope| {
            for _ in 1..threads {
                scope.spawn(|_| code_until_done());
            }
            code_until_done();
        });
        self.picture.last_means = last_means.into_inner().unwrap_or(self.picture.last_means);
        self.picture.rows_done = end;
    }

    /// Writes the bytes that are complete to `file`, and forgets them.
    pub fn move_bytes_to(&mut self, file: &mut dyn Write) -> io::Result<()> {
        self.joiner.move_bytes_to(file)
    }

    /// Returns the bytes that were not moved. All rows must have been added.
    pub fn finish(self) -> Vec<u8> {
        let mut out = self.joiner.finish();
        // The marker that ends a picture.
        out.extend([0xff, 0xd9]);
        out
    }
}

/// All that stands before the coded picture. `steps` are the quantization steps for luma and for chroma.
fn headers(
    (width, height): (u16, u16),
    colors: Colors,
    steps: &[[u8; 64]; 2],
    app_segments: &[(u8, Vec<u8>)],
) -> Vec<u8> {
    // The marker that begins a picture.
    let mut out = vec![0xff, 0xd8];
    // JFIF 1.02, square pixels, no thumbnail.
    push_segment(&mut out, 0xe0, b"JFIF\0\x01\x02\0\0\x01\0\x01\0\0");
    for (number, body) in app_segments {
        push_segment(&mut out, 0xe0 | number, body);
    }
    let components: &[u8] = if colors == Colors::Gray { &[0] } else { &[0, 1, 2] };
    // The frame header (T.81, B.2.2): 8 bits a sample, the size, then each component with its sampling and its quantization
    // table.
    let mut frame = vec![8];
    frame.extend(height.to_be_bytes());
    frame.extend(width.to_be_bytes());
    frame.push(components.len() as u8);
    // The scan header (B.2.3): each component with its Huffman tables, then the range of coefficients, which is all 64.
    let mut scan = vec![components.len() as u8];
    for id in components {
        // Table 0 is for luma, 1 for both chroma components. 0x11 stands for no subsampling, across and down.
        let table = u8::from(*id > 0);
        frame.extend([*id, 0x11, table]);
        scan.extend([*id, table << 4 | table]);
    }
    scan.extend([0, 63, 0]);
    push_segment(&mut out, 0xc0, &frame);
    for (number, steps) in (0..).zip(steps) {
        let ordered_steps = ZIGZAG.iter().map(|position| steps[usize::from(*position)]);
        push_segment(&mut out, 0xdb, &[number].into_iter().chain(ordered_steps).collect::<Vec<u8>>());
    }
    // The number of a Huffman table has its class in the high digit: 0 for the means, 1 for the other coefficients.
    let tables = [(0x00, LUMA_DC), (0x10, LUMA_AC), (0x01, CHROMA_DC), (0x11, CHROMA_AC)];
    let tables_written = if colors == Colors::Gray { 2 } else { 4 };
    for (number, codes) in &tables[..tables_written] {
        push_segment(&mut out, 0xc4, &[&[*number][..], &codes.counts, codes.symbols].concat());
    }
    push_segment(&mut out, 0xda, &scan);
    out
}

/// Appends a segment: marker, length, content. The caller must see to it that the content fits a segment.
fn push_segment(out: &mut Vec<u8>, marker: u8, body: &[u8]) {
    out.extend([0xff, marker]);
    out.extend(((body.len() + 2) as u16).to_be_bytes());
    out.extend(body);
}

/// Scales the quantization steps for a quality, as the Independent JPEG Group does.
fn scale_steps(steps: &[u8; 64], quality: u8) -> [u8; 64] {
    let quality = u32::from(quality.clamp(1, 100));
    let scale = if quality < 50 { 5000 / quality } else { 200 - quality * 2 };
    steps.map(|step| ((u32::from(step) * scale + 50) / 100).clamp(1, 255) as u8)
}

/// Divides by the quantization steps, as a multiplication: `(value + correction) * reciprocal >> 16`. Both numbers stand here once for each
/// block that is computed at the same time, since the compiler then finds the quickest instructions.
struct Quantizer {
    reciprocals: [[u16; LANES]; 64],
    corrections: [[u16; LANES]; 64],
}

impl Quantizer {
    fn new(steps: &[u8; 64]) -> Quantizer {
        let (mut reciprocals, mut corrections) = ([[0; LANES]; 64], [[0; LANES]; 64]);
        for (position, step) in steps.iter().enumerate() {
            // The transform's results are eight times too large.
            let divisor = u16::from(*step) * 8;
            let (quotient, remainder) = ((1 << RECIPROCAL_BITS) / divisor, (1 << RECIPROCAL_BITS) % divisor);
            let half = divisor / 2;
            let (reciprocal, correction) = match remainder {
                0 => (quotient, half),
                remainder if remainder <= half => (quotient, half + 1),
                _ => (quotient + 1, half),
            };
            // With one more bit, the upper half of the product is the result.
            (reciprocals[position], corrections[position]) = ([reciprocal * 2; LANES], [correction; LANES]);
        }
        Quantizer { reciprocals, corrections }
    }
}

for_several_instruction_sets! {
    fn code_gray_band(picture: &Picture, samples: &[u8], rows: Range<usize>, bits: &mut BandBits) -> Means {
        let to_luma = |pixels: &[[u8; 1]; ROW_PIXELS]| {
            let [gray] = split_channels(pixels);
            [gray.map(|sample| i16::from(sample) - 128)]
        };
        code_band::<1, 1>(picture, samples, rows, bits, to_luma)
    }
}

for_several_instruction_sets! {
    fn code_rgb_band(picture: &Picture, samples: &[u8], rows: Range<usize>, bits: &mut BandBits) -> Means {
        code_band::<3, 3>(picture, samples, rows, bits, |pixels| rgb_to_ycbcr(&split_channels(pixels)))
    }
}

/// Codes the blocks of a band. At each position, the blocks of all components follow each other. A pixel has `N` samples, which
/// `convert` turns into `M` components. `samples` begin with the first row that is not done. Returns the means of the last block.
#[inline(always)]
fn code_band<const N: usize, const M: usize>(
    picture: &Picture,
    samples: &[u8],
    rows: Range<usize>,
    bits: &mut BandBits,
    convert: impl Fn(&[[u8; N]; ROW_PIXELS]) -> [[i16; ROW_PIXELS]; M],
) -> Means {
    let (width, height) = picture.size;
    let pixels = samples.as_chunks::<N>().0;
    // For each component, the samples of [`LANES`] blocks side by side, and what becomes of them.
    let (mut rows_of_samples, mut coefficients) = ([[[0; ROW_PIXELS]; 8]; M], [[[0; LANES]; 64]; M]);
    let mut transformed = [[0; LANES]; 64];
    let mut padded_row = [[0; N]; ROW_PIXELS];
    let mut last_means = picture.last_means;
    let groups_in_row = width.div_ceil(ROW_PIXELS);
    let first_group = rows.start / 8 * groups_in_row;
    // The first block needs the means of the one before the band. If another thread codes that, its group is computed here as well.
    for group in
        first_group - usize::from(rows.start > picture.rows_done)..rows.end.div_ceil(8) * groups_in_row
    {
        let (top, left) = (group / groups_in_row * 8, group % groups_in_row * ROW_PIXELS);
        for y in 0..8 {
            // Blocks that reach beyond the picture repeat its last row and column.
            let row_start = ((top + y).min(height - 1) - picture.rows_done) * width;
            let row = &pixels[row_start + left..row_start + width.min(left + ROW_PIXELS)];
            let full_row = match row.first_chunk() {
                Some(full_row) => full_row,
                None => {
                    padded_row[..row.len()].copy_from_slice(row);
                    padded_row[row.len()..].fill(row[row.len() - 1]);
                    &padded_row
                }
            };
            for (component_rows, component_row) in rows_of_samples.iter_mut().zip(convert(full_row)) {
                component_rows[y] = component_row;
            }
        }
        let mut nonzero = [[[0; LANES]; 4]; M];
        for component in 0..M {
            transform(&rows_of_samples[component], &mut transformed);
            let quantizer = &picture.quantizers[usize::from(component > 0)];
            nonzero[component] = quantize(&transformed, quantizer, &mut coefficients[component]);
        }
        let blocks_in_picture = (width - left).div_ceil(8).min(LANES);
        if group >= first_group {
            for lane in (0..blocks_in_picture).map(lane) {
                for (component, blocks) in coefficients.iter().enumerate() {
                    let codes = &picture.codes[usize::from(component > 0)];
                    let nonzero = join_parts(nonzero[component].each_ref().map(|part| part[lane]));
                    codes.write_block(blocks, lane, nonzero, last_means[component], bits);
                    last_means[component] = blocks[0][lane];
                }
            }
        }
        for (mean, blocks) in last_means.iter_mut().zip(&coefficients) {
            *mean = blocks[0][lane(blocks_in_picture - 1)];
        }
    }
    last_means
}

/// Separates a row of pixels into its channels.
#[inline(always)]
fn split_channels<const N: usize>(pixels: &[[u8; N]; ROW_PIXELS]) -> [[u8; ROW_PIXELS]; N] {
    let mut channels = [[0; ROW_PIXELS]; N];
    for (x, pixel) in pixels.iter().enumerate() {
        for (channel, sample) in channels.iter_mut().zip(pixel) {
            channel[x] = *sample;
        }
    }
    channels
}

/// Converts RGB to luma and chroma, shifted so that the middle is 0 (JFIF 1.02).
#[inline(always)]
fn rgb_to_ycbcr([red, green, blue]: &[[u8; ROW_PIXELS]; 3]) -> [[i16; ROW_PIXELS]; 3] {
    let mut out = [[0; ROW_PIXELS]; 3];
    let [luma, blue_chroma, red_chroma] = &mut out;
    for i in 0..ROW_PIXELS {
        let [r, g, b] = [red[i], green[i], blue[i]].map(i32::from);
        luma[i] = ((19_595 * r + 38_470 * g + 7_471 * b + 0x7fff) >> 16) as i16 - 128;
        blue_chroma[i] = ((-11_059 * r - 21_709 * g + 32_768 * b + 0x7fff) >> 16) as i16;
        red_chroma[i] = ((32_768 * r - 27_439 * g - 5_329 * b + 0x7fff) >> 16) as i16;
    }
    out
}

/// Quantizes the coefficients and orders them from low to high frequency. Returns for each block a bit for each coefficient that is not 0,
/// in four parts of 16.
#[inline(always)]
fn quantize(coefficients: &Blocks, quantizer: &Quantizer, out: &mut Blocks) -> [[u16; LANES]; 4] {
    let mut nonzero = [[0; LANES]; 4];
    for (part, nonzero) in nonzero.iter_mut().enumerate() {
        let mut part_nonzero = [0; LANES];
        for i in 0..16 {
            let position = usize::from(ZIGZAG[part * 16 + i] & 63);
            let reciprocals = &quantizer.reciprocals[position];
            let corrections = &quantizer.corrections[position];
            for lane in 0..LANES {
                let value = coefficients[position][lane];
                let sum = value.unsigned_abs().wrapping_add(corrections[lane]);
                let quotient = ((u32::from(sum) * u32::from(reciprocals[lane])) >> 16) as i16;
                let value = if value < 0 { quotient.wrapping_neg() } else { quotient };
                out[part * 16 + i][lane] = value;
                part_nonzero[lane] |= u16::from(value != 0) << i;
            }
        }
        *nonzero = part_nonzero;
    }
    nonzero
}

/// Joins parts of 16 bits, the lowest first.
#[inline(always)]
fn join_parts(parts: [u16; 4]) -> u64 {
    parts.into_iter().rev().fold(0, |joined, part| joined << 16 | u64::from(part))
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;

    use jpeg_encoder::{ColorType, Encoder, SamplingFactor};
    use proptest::prelude::*;
    use rayon::{ThreadPool, ThreadPoolBuilder};

    use super::*;

    /// The same picture by the crate jpeg-encoder.
    fn write_by_crate(samples: &[u8], (width, height): (u16, u16), colors: Colors, quality: u8) -> Vec<u8> {
        let mut bytes = Vec::new();
        let mut encoder = Encoder::new(&mut bytes, quality);
        encoder.set_sampling_factor(SamplingFactor::R_4_4_4);
        encoder.add_app_segment(1, b"one".to_vec()).unwrap();
        encoder.add_app_segment(13, b"thirteen".to_vec()).unwrap();
        let color = if colors == Colors::Gray { ColorType::Luma } else { ColorType::Rgb };
        encoder.encode(samples, width, height, color).unwrap();
        bytes
    }

    /// Pools of 1, 2 and 5 threads.
    static POOLS: LazyLock<[ThreadPool; 3]> = LazyLock::new(|| {
        [1, 2, 5].map(|threads| ThreadPoolBuilder::new().num_threads(threads).build().unwrap())
    });

    fn check(samples: &[u8], size: (u16, u16), colors: Colors, quality: u8) {
        let app_segments = [(1, b"one".to_vec()), (13, b"thirteen".to_vec())];
        let theirs = write_by_crate(samples, size, colors, quality);
        for pool in POOLS.iter() {
            let mut writer = JpegWriter::new(size, colors, quality, &app_segments);
            pool.install(|| writer.add_rows(samples));
            let ours = writer.finish();
            let difference = ours.iter().zip(&theirs).position(|(a, b)| a != b);
            assert!(
                ours == theirs,
                "{size:?}, {colors:?}, quality {quality}, {} threads: {} and {} bytes, the first difference at {difference:?}",
                pool.current_num_threads(),
                ours.len(),
                theirs.len()
            );
        }
    }

    /// Samples that make blocks of every kind: flat, smooth, of the two extremes, and of noise of any strength.
    fn samples(len: usize, kind: u8, seed: u64) -> Vec<u8> {
        let mut state = seed | 1;
        let noise = move || {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            (state >> 33) as u8
        };
        let noise = std::iter::repeat_with(noise).take(len);
        match kind {
            0 => vec![seed as u8; len],
            1 => noise.map(|value| if value & 1 == 0 { 0 } else { 255 }).collect(),
            2 => noise.enumerate().map(|(i, value)| (i / 7) as u8 & 0xf0 | value & 7).collect(),
            3 => noise.map(|value| if value > 250 { value } else { 128 }).collect(),
            _ => noise.collect(),
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(300))]

        /// A version made here must be the bytes that its encoder's id stands for, whatever is in the picture.
        #[test]
        fn the_bytes_are_those_of_the_crate(
            (width, height) in prop_oneof![(1_u16..400, 1_u16..40), (1_u16..40, 1_u16..800)],
            gray: bool, quality in 1_u8..=100, kind in 0_u8..5, seed: u64,
        ) {
            let (colors, channels) = if gray { (Colors::Gray, 1) } else { (Colors::Rgb, 3) };
            let len = usize::from(width) * usize::from(height) * channels;
            check(&samples(len, kind, seed), (width, height), colors, quality);
        }
    }

    #[test]
    fn blocks_that_reach_beyond_the_picture_are_those_of_the_crate() {
        for width in [1, 7, 8, 9, 127, 128, 129, 255, 256, 257, 1024 + 65] {
            for height in [1, 7, 8, 9, 17] {
                for (colors, channels, kind) in
                    [(Colors::Gray, 1, 4), (Colors::Rgb, 3, 4), (Colors::Rgb, 3, 1)]
                {
                    let len = usize::from(width) * usize::from(height) * channels;
                    check(&samples(len, kind, 77), (width, height), colors, 92);
                }
            }
        }
    }

    /// A band of many rows of blocks ends where the next one begins, at any height.
    #[test]
    fn edges_of_bands_do_not_show() {
        let band_rows = |width: u16| 8 * (BAND_BLOCKS as u16 / width.div_ceil(8));
        for width in [1, 8, 9, 80, 161, 320, 321] {
            let band_rows = band_rows(width).max(8);
            for height in [band_rows - 1, band_rows, band_rows + 1, 2 * band_rows + 1, 6 * band_rows + 7] {
                let len = usize::from(width) * usize::from(height);
                check(&samples(len, 4, 5), (width, height), Colors::Gray, 92);
                check(&samples(len * 3, 2, 6), (width, height), Colors::Rgb, 92);
            }
        }
    }

    /// The functions for other instruction sets write the same bits as the plain one.
    #[test]
    fn the_plain_body_writes_the_same() {
        let samples = samples(300 * 50 * 3, 2, 5);
        let picture = Picture {
            rows_done: 0,
            last_means: [0; 3],
            size: (300, 50),
            quantizers: [LUMA_STEPS, CHROMA_STEPS].map(|steps| Quantizer::new(&scale_steps(&steps, 92))),
            codes: [Codes::new(&LUMA_DC, &LUMA_AC), Codes::new(&CHROMA_DC, &CHROMA_AC)],
        };
        let [plain, fast] = [false, true].map(|is_fast| {
            let mut bits = BandBits::default();
            if is_fast {
                code_rgb_band(&picture, &samples, 16..50, &mut bits);
            } else {
                code_band::<3, 3>(&picture, &samples, 16..50, &mut bits, |pixels| {
                    rgb_to_ycbcr(&split_channels(pixels))
                });
            }
            let mut joiner = BandJoiner::append_to(Vec::new());
            joiner.add(0, &bits);
            joiner.finish()
        });
        assert!(plain == fast);
    }
}
