//! Makes the pixels of a JPEG from its blocks, one row of blocks after the other. [`PixelWriter::write_row`]
//! 1. turns the blocks of each component into a *plane* of samples: one plane for brightness (*luma*), and two for colour
//!    (*chroma*) unless the picture is gray;
//! 2. finds the chroma for each row of pixels;
//! 3. has `colors` turn luma and chroma into red, green and blue.
//!
//! In many files two rows of pixels share one row of chroma. Then each gets three parts of that row and one part of the next row
//! on its side, as in libjpeg's "fancy upsampling". The rows of the planes belong together like this:
//!
//! ```text
//! luma row      0 | 1  2 | 3  4 | … | 15 16 |
//! chroma row    0 |  1   |  2   | … |   8   | 9
//! ```
//!
//! Luma row 16 needs chroma row 9, which is in the next row of blocks. So it waits: the last row of each plane becomes row 0 of
//! the next call, and is written then.

use std::ops::Range;

use super::blocks::{BlockRow, ComponentRow};
use super::colors::{interpolate, widen, write_colors};
use super::for_several_instruction_sets;
use super::headers::Picture;

/// Rows of chroma in a row of blocks, with one above and one below.
const CHROMA_ROWS: usize = 1 + 8 + 1;

/// Writes the pixels of a picture, one row of blocks after the other.
pub(super) struct PixelWriter<'a> {
    picture: &'a Picture<'a>,
    /// Rows of blocks whose pixels are written.
    block_rows_written: usize,
    /// Rows of pixels that are not written yet.
    rows_left: usize,
    /// The samples of each component in a row of blocks. The first row is the last one of the blocks above.
    planes: Vec<Plane>,
    /// Blue and red chroma for the row of pixels that is being written. The samples at both ends are repeated once.
    chroma: [Vec<u8>; 2],
    /// The same with a sample for each pixel, where two share one.
    wide_chroma: [Vec<u8>; 2],
}

struct Plane {
    samples: Vec<u8>,
    samples_across: usize,
}

impl Plane {
    fn row(&self, y: usize) -> &[u8] {
        &self.samples[y * self.samples_across..][..self.samples_across]
    }

    fn copy_row(&mut self, from: usize, to: usize) {
        let start = from * self.samples_across;
        self.samples.copy_within(start..start + self.samples_across, to * self.samples_across);
    }
}

impl<'a> PixelWriter<'a> {
    /// `row` is any row of blocks of this picture.
    pub(crate) fn new(picture: &'a Picture<'a>, row: &BlockRow) -> PixelWriter<'a> {
        let plane = |component: &ComponentRow| {
            let samples_across = component.samples_across();
            let rows = (1 + 8 * component.blocks_down).max(CHROMA_ROWS);
            Plane { samples: vec![0; rows * samples_across], samples_across }
        };
        let planes: Vec<Plane> = row.components.iter().map(plane).collect();
        let chroma_len = planes.last().map_or(0, |plane| plane.samples_across) + 2;
        PixelWriter {
            picture,
            block_rows_written: 0,
            rows_left: picture.height,
            planes,
            chroma: [vec![0; chroma_len], vec![0; chroma_len]],
            wide_chroma: [vec![0; 2 * chroma_len], vec![0; 2 * chroma_len]],
        }
    }

    /// Most rows of pixels that [`PixelWriter::write_row`] writes at once.
    pub(crate) fn rows_max(picture: &Picture) -> usize {
        8 * picture.luma_blocks.1 + 1
    }

    /// Writes the pixels of the next row of blocks to the beginning of `out`, and sets their coefficients to 0. Returns the
    /// number of bytes. The last row of pixels waits for the blocks below, if chroma
    /// is to be interpolated between rows.
    pub(crate) fn write_row(&mut self, row: &mut BlockRow, out: &mut [u8]) -> usize {
        let is_first = self.block_rows_written == 0;
        self.block_rows_written += 1;
        let is_last = self.block_rows_written == self.picture.mcu_rows();
        for ((plane, blocks), component) in
            self.planes.iter_mut().zip(&mut row.components).zip(&self.picture.components)
        {
            let last_row = 8 * blocks.blocks_down;
            plane.copy_row(last_row, 0);
            blocks.write_samples(component, &mut plane.samples[plane.samples_across..]);
            if last_row == 8 {
                // This may be chroma that needs a row above and below. Beyond the picture, its own rows are repeated.
                if is_first {
                    plane.copy_row(1, 0);
                }
                if is_last {
                    plane.copy_row(8, 9);
                }
            }
        }
        // The rows of the luma plane that can be written now.
        let rows = if self.picture.luma_blocks.1 == 1 {
            1..9
        } else {
            let start = if is_first { 1 } else { 0 };
            let end = if is_last { 17 } else { 16 };
            start..end
        };
        // The last blocks may reach beyond the picture.
        let rows = rows.start..rows.end.min(rows.start + self.rows_left);
        self.rows_left -= rows.len();
        write_pixels(self, rows.clone(), out);
        rows.len() * self.picture.row_bytes()
    }
}

for_several_instruction_sets! {
    /// Writes the pixels for these rows of the luma plane.
    fn write_pixels(writer: &mut PixelWriter, rows: Range<usize>, out: &mut [u8]) {
        let picture = writer.picture;
        let row_bytes = picture.row_bytes();
        let (pairs_share_chroma, rows_share_chroma) = (picture.luma_blocks.0 == 2, picture.luma_blocks.1 == 2);
        let chroma_samples = 8 * picture.mcus_across();
        for (number, y) in rows.enumerate() {
            let out = &mut out[number * row_bytes..];
            let [luma, blue, red] = &writer.planes[..] else {
                // A gray picture: its only plane has the pixels.
                out[..row_bytes].copy_from_slice(&writer.planes[0].row(y)[..row_bytes]);
                continue;
            };
            for (plane, row) in [blue, red].into_iter().zip(&mut writer.chroma) {
                fill_chroma_row(plane, y, rows_share_chroma, row, chroma_samples);
            }
            let ([blue, red], pixels) = (&writer.chroma, out[..row_bytes].as_chunks_mut().0);
            if pairs_share_chroma {
                let [wide_blue, wide_red] = &mut writer.wide_chroma;
                widen(blue, wide_blue);
                widen(red, wide_red);
                write_colors(luma.row(y), wide_blue, wide_red, pixels);
            } else {
                write_colors(luma.row(y), &blue[1..], &red[1..], pixels);
            }
        }
    }
}

/// Fills `row` with the `chroma_samples` samples of `plane` that belong to luma row `y`, and repeats the first and the last one.
#[inline(always)]
fn fill_chroma_row(plane: &Plane, y: usize, rows_share_chroma: bool, row: &mut [u8], chroma_samples: usize) {
    let row = &mut row[..chroma_samples + 2];
    if rows_share_chroma {
        let nearest = y.div_ceil(2);
        let next = if y.is_multiple_of(2) { nearest + 1 } else { nearest - 1 };
        let samples = plane.row(nearest).iter().zip(plane.row(next));
        for (out, (nearest, next)) in row[1..=chroma_samples].iter_mut().zip(samples) {
            *out = interpolate(*nearest, *next);
        }
    } else {
        row[1..=chroma_samples].copy_from_slice(&plane.row(y)[..chroma_samples]);
    }
    row[0] = row[1];
    row[chroma_samples + 1] = row[chroma_samples];
}
