//! Decodes a [`Grid`] from the top of the upright picture, so that its first rows can be used while the others are being decoded.
//! The pixels are exactly those that the crate heic-decoder gives for the whole file.
//!
//! A *line* is a row of tiles, or a column if the picture is stored on its side. A *strip* is a narrow part of a line, and becomes
//! some whole rows of the upright picture. While one thread converts and turns the strips of one line, the others decode the next
//! line. So at most three lines are in memory.

use std::collections::BTreeMap;
use std::io;
use std::ops::{Range, RangeInclusive};

use filters::{Raster, Samples};
use rayon::prelude::*;

use super::grid::{Chroma, Grid, Planes, decode_tile};
use super::threads::{keep_freed_tiles, on_threads};
use crate::error::CodecError;
use crate::orient;

/// Rows of the upright picture in a strip. So few stay in the processor's cache.
const STRIP_PIXELS: usize = 64;
/// A pixel's colour also depends on the next sample of chroma, so a strip is converted with this many more pixels on each side.
const MARGIN_PIXELS: usize = 2;

/// The decoded tiles of some lines, by the number of the line.
type Lines = BTreeMap<usize, Vec<Planes>>;

impl Grid {
    /// Gives all RGB samples of the upright picture to `take`, some rows at a time. The inner error is that of `take`.
    pub(crate) fn decode_rows(
        &self,
        mut take: impl FnMut(&[u8]) -> io::Result<()> + Send,
    ) -> Result<io::Result<()>, CodecError> {
        keep_freed_tiles();
        on_threads(self.pixel_count(), || {
            let strips = self.in_upright_order(self.strips());
            let mut waiting_strips = &strips[..];
            let mut lines = Lines::new();

            // The last round has no line to decode, and only sends what is left.
            let line_numbers = self.in_upright_order((0..self.line_count()).collect());
            for next_line in line_numbers.into_iter().map(Some).chain([None]) {
                let is_ready = |strip| self.lines_of(strip).all(|line| lines.contains_key(&line));
                let ready_count = waiting_strips.iter().take_while(|strip| is_ready(strip)).count();
                let (ready_strips, later_strips) = waiting_strips.split_at(ready_count);
                waiting_strips = later_strips;

                let (sent, decoded) = rayon::join(
                    || self.send_strips(ready_strips, &lines, &mut take),
                    || next_line.map(|line| self.decode_line(line)).transpose(),
                );
                if let Err(error) = sent? {
                    return Ok(Err(error));
                }

                if let Some(strip) = waiting_strips.first() {
                    lines.retain(|line, _| self.lines_of(strip).contains(line));
                }
                lines.extend(next_line.zip(decoded?));
            }
            Ok(Ok(()))
        })
    }

    fn is_on_its_side(&self) -> bool {
        self.orientation >= 5
    }

    /// With these orientations, the top of the upright picture is the bottom or the right edge of the stored one.
    fn in_upright_order<T>(&self, mut in_stored_order: Vec<T>) -> Vec<T> {
        if matches!(self.orientation, 3 | 4 | 7 | 8) {
            in_stored_order.reverse();
        }
        in_stored_order
    }

    /// The height of the upright picture.
    fn upright_height(&self) -> usize {
        orient::turn_size(self.size, self.orientation).1
    }

    /// The rows of the upright picture in one line.
    fn line_pixels(&self) -> usize {
        if self.is_on_its_side() { self.format.width } else { self.format.height }
    }

    fn line_count(&self) -> usize {
        self.upright_height().div_ceil(self.line_pixels())
    }

    /// The stored rows of each strip, or its stored columns if the picture is on its side.
    fn strips(&self) -> Vec<Range<usize>> {
        let end = self.upright_height();
        (0..end).step_by(STRIP_PIXELS).map(|start| start..end.min(start + STRIP_PIXELS)).collect()
    }

    fn with_margins(&self, strip: &Range<usize>) -> Range<usize> {
        strip.start.saturating_sub(MARGIN_PIXELS)..self.upright_height().min(strip.end + MARGIN_PIXELS)
    }

    /// The lines that a strip needs.
    fn lines_of(&self, strip: &Range<usize>) -> RangeInclusive<usize> {
        let pixels = self.with_margins(strip);
        pixels.start / self.line_pixels()..=(pixels.end - 1) / self.line_pixels()
    }

    fn decode_line(&self, line: usize) -> Result<Vec<Planes>, CodecError> {
        let tiles: Vec<_> = if self.is_on_its_side() {
            self.tiles.iter().skip(line).step_by(self.columns).collect()
        } else {
            self.tiles.iter().skip(line * self.columns).take(self.columns).collect()
        };
        tiles.into_par_iter().with_max_len(1).map(decode_tile).collect()
    }

    fn send_strips(
        &self,
        strips: &[Range<usize>],
        lines: &Lines,
        take: &mut impl FnMut(&[u8]) -> io::Result<()>,
    ) -> Result<io::Result<()>, CodecError> {
        for strip in strips {
            let padded = self.with_margins(strip);
            let upright = orient::turn_upright(self.stored_pixels(padded.clone(), lines)?, self.orientation);
            let Samples::U8(samples) = &upright.samples else { unreachable!("RGB has 8 bits") };

            let margins = self.in_upright_order(vec![strip.start - padded.start, padded.end - strip.end]);
            let row_bytes = upright.width as usize * 3;
            let without_margins = &samples[margins[0] * row_bytes..][..strip.len() * row_bytes];
            if let Err(error) = take(without_margins) {
                return Ok(Err(error));
            }
        }
        Ok(Ok(()))
    }

    /// The RGB pixels of a strip that begins at an even position, not turned yet.
    fn stored_pixels(&self, strip: Range<usize>, lines: &Lines) -> Result<Raster, CodecError> {
        let (xs, ys) = if self.is_on_its_side() { (strip, 0..self.size.1) } else { (0..self.size.0, strip) };
        let planes = [0, 1, 2].map(|plane| self.gather(plane, &xs, &ys, lines));
        self.to_rgb(planes, (xs.len(), ys.len()), Chroma::Halved)
    }

    /// Copies the samples that one plane has for a rectangle of pixels out of the tiles.
    fn gather(&self, plane: usize, xs: &Range<usize>, ys: &Range<usize>, lines: &Lines) -> Vec<i32> {
        let pixels_per_sample = if plane == 0 { 1 } else { 2 };
        let xs = xs.start / pixels_per_sample..xs.end.div_ceil(pixels_per_sample);
        let ys = ys.start / pixels_per_sample..ys.end.div_ceil(pixels_per_sample);
        let tile_width = self.format.width / pixels_per_sample;
        let tile_height = self.format.height / pixels_per_sample;

        let mut samples = Vec::with_capacity(xs.len() * ys.len());
        for y in ys {
            let row = y / tile_height;
            for column in xs.start / tile_width..xs.end.div_ceil(tile_width) {
                let tile = if self.is_on_its_side() { &lines[&column][row] } else { &lines[&row][column] };
                let tile_row = &tile[plane][y % tile_height * tile_width..][..tile_width];
                let left = column * tile_width;
                let wanted = xs.start.saturating_sub(left)..tile_width.min(xs.end - left);
                samples.extend_from_slice(&tile_row[wanted]);
            }
        }
        samples
    }
}
