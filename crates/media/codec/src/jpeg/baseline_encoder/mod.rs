//! Writes baseline (plain, not progressive) JPEGs with exactly the bytes of the crate jpeg-encoder 0.7.1 (without its feature
//! `simd`), but in a quarter of the time, and on all cores. Tests compare the bytes. Only integers are used, so they are the
//! same on every machine.
//!
//! A JPEG cuts the picture into *blocks* of 8 × 8 pixels and codes one after the other. This file cuts the picture into *bands*
//! of whole rows of blocks, and hands them to the threads. A band needs nothing of the others but the mean of the block before
//! it.
//!
//! | module | what it does, in this order |
//! |---|---|
//! | [`headers`](mod@headers) | writes all that stands before the pixels |
//! | [`band`] | turns red, green and blue into three *components*: brightness (luma) and two for colour (chroma) |
//! | [`transform`] | turns a block's 64 samples into 64 *coefficients*, from its mean to its finest pattern |
//! | [`quantize`] | divides each coefficient by its *quantization step*, and rounds it |
//! | [`codes`] | writes the coefficients with Huffman codes, which are short for small numbers |
//! | [`bits`] | joins the bits of all bands |

mod band;
mod bits;
mod codes;
mod headers;
mod quantize;
mod transform;

use std::io::{self, Write};
use std::sync::OnceLock;

use parking_lot::Mutex;

use crate::jpeg_markers::END_OF_PICTURE;
use crate::jpeg_tables::{CHROMA_AC, CHROMA_DC, CHROMA_STEPS, LUMA_AC, LUMA_DC, LUMA_STEPS};
use band::{code_gray_band, code_rgb_band};
use bits::{BandBits, BandJoiner};
use codes::Codes;
use headers::headers;
use quantize::{Quantizer, scale_steps};

/// Blocks in a band, unless a single row of blocks has more. Their bits fit a second-level cache. In tests, small pictures have
/// several bands, too.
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
    /// The means of the last block of those rows. The mean of a block is coded as its difference from the one before.
    last_means: Means,
    /// For luma and for chroma.
    quantizers: [Quantizer; 2],
    /// For luma and for chroma.
    codes: [Codes; 2],
}

impl JpegWriter {
    /// Width and height are 1 to 65,535 pixels, `quality` is 1 to 100. `app_segments` have the metadata: each is an application
    /// segment with its number (1 for APP1) and its content.
    pub(crate) fn new(
        size: (u16, u16),
        colors: Colors,
        quality: u8,
        app_segments: &[(u8, Vec<u8>)],
    ) -> JpegWriter {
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
    pub(crate) fn add_rows(&mut self, samples: &[u8]) {
        let (picture, colors) = (&self.picture, self.colors);
        assert!(picture.rows_done.is_multiple_of(8), "a row of blocks cannot be coded in two parts");
        let width = picture.size.0;
        let channels = if colors == Colors::Gray { 1 } else { 3 };
        let end_row = picture.rows_done + samples.len() / (width * channels);
        let band_rows = 8 * (BAND_BLOCKS / width.div_ceil(8)).max(1);
        // The threads take the bands from top to bottom, so that few of them have to wait for one before.
        let tops = (picture.rows_done..end_row).step_by(band_rows);
        let threads = rayon::current_num_threads().min(tops.len());
        // Each band has its number and its top row. The joiner puts the bits in order by that number.
        let bands = Mutex::new((self.joiner.next_band()..).zip(tops));
        let (joiner, last_means) = (Mutex::new(&mut self.joiner), OnceLock::new());
        let code_until_done = || {
            let mut bits = BandBits::default();
            loop {
                let next = bands.lock().next();
                let Some((number, top)) = next else { return };
                let rows = top..end_row.min(top + band_rows);
                bits.clear();
                let means = match colors {
                    Colors::Gray => code_gray_band(picture, samples, rows, &mut bits),
                    Colors::Rgb => code_rgb_band(picture, samples, rows, &mut bits),
                };
                // The next call needs the means with which the last band ends.
                if top + band_rows >= end_row {
                    last_means.get_or_init(|| means);
                }
                joiner.lock().add(number, &bits);
            }
        };
        rayon::in_place_scope(|scope| {
            for _ in 1..threads {
                scope.spawn(|_| code_until_done());
            }
            code_until_done();
        });
        self.picture.last_means = last_means.into_inner().unwrap_or(self.picture.last_means);
        self.picture.rows_done = end_row;
    }

    /// Writes the bytes that are complete to `file`, and forgets them.
    pub(crate) fn move_bytes_to(&mut self, file: &mut dyn Write) -> io::Result<()> {
        self.joiner.move_bytes_to(file)
    }

    /// Returns the bytes that were not moved. All rows must have been added.
    pub(crate) fn finish(self) -> Vec<u8> {
        let mut out = self.joiner.finish();
        out.extend([0xff, END_OF_PICTURE]);
        out
    }
}

#[cfg(test)]
mod tests;
