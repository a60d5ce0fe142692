//! Decodes a PNG some rows at a time, so that its pixels are never all in memory (the file is). [`crate::open_rows`] uses it
//! for files that have at most 8 bits a sample and are stored from the top down.
//!
//! Whole PNGs are decoded by the crate `image`, which uses the crate `png` with the same settings as here; so the pixels are the
//! same.

use std::io::{self, Cursor};
use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::decode::PNG_CHUNK_BYTES_MAX;

/// Bytes of the rows that are handed on together, unless a single row has more.
const PIECE_BYTES: usize = 128 << 10;

pub(crate) struct PngRows<'a> {
    reader: png::Reader<Cursor<&'a [u8]>>,
    /// Never 0: the crate `png` refuses a picture without width.
    row_bytes: usize,
}

impl PngRows<'_> {
    /// `None` if the file is of another kind: interlaced, animated, with 16 bits, or damaged.
    ///
    /// No panic is caught here: `open_rows` has already had the same header read, and catches panics there.
    pub(crate) fn new(bytes: &[u8]) -> Option<PngRows<'_>> {
        let limits = png::Limits { bytes: PNG_CHUNK_BYTES_MAX as usize };
        let mut decoder = png::Decoder::new_with_limits(Cursor::new(bytes), limits);
        // Palettes and samples of fewer than 8 bits become samples of 8 bits.
        decoder.set_transformations(png::Transformations::EXPAND);
        let reader = decoder.read_info().ok()?;
        let info = reader.info();
        let is_plain =
            !info.interlaced && !info.is_animated() && reader.output_color_type().1 == png::BitDepth::Eight;
        let row_bytes = reader.output_line_size(info.width)?;
        is_plain.then_some(PngRows { reader, row_bytes })
    }

    /// Gives all samples to `take`. Returns `false` if the file turns out to be damaged; then the caller must discard what it
    /// got.
    pub(crate) fn decode(mut self, mut take: impl FnMut(&[u8]) -> io::Result<()>) -> io::Result<bool> {
        let piece_rows = (PIECE_BYTES / self.row_bytes).max(1);
        let mut piece = vec![0; piece_rows * self.row_bytes];
        loop {
            // A panic counts as damage: see `decode::catch_panics`.
            let Ok(Ok(rows)) = catch_unwind(AssertUnwindSafe(|| self.read_rows(&mut piece))) else {
                return Ok(false);
            };
            if rows > 0 {
                take(&piece[..rows * self.row_bytes])?;
            }
            if rows < piece_rows {
                return Ok(true);
            }
        }
    }

    /// Fills `piece` with the next rows. Returns their number, which is smaller at the end of the picture.
    fn read_rows(&mut self, piece: &mut [u8]) -> Result<usize, png::DecodingError> {
        let mut count = 0;
        for row in piece.chunks_exact_mut(self.row_bytes) {
            if self.reader.read_row(row)?.is_none() {
                break;
            }
            count += 1;
        }
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use filters::Samples;
    use png::{BitDepth, ColorType};

    use crate::{Limits, decode, open_rows};

    fn png_of(color: ColorType, depth: BitDepth, (width, height): (u32, u32)) -> Vec<u8> {
        let mut file = Vec::new();
        let mut encoder = png::Encoder::new(&mut file, width, height);
        encoder.set_color(color);
        encoder.set_depth(depth);
        if color == ColorType::Indexed {
            encoder.set_palette((0..3 << depth as u8).map(|n: u32| (n * 7) as u8).collect::<Vec<u8>>());
            encoder.set_trns(vec![0, 128]);
        }
        let len = (width as usize * color.samples() * depth as usize).div_ceil(8) * height as usize;
        let samples: Vec<u8> = (0..len as u32).map(|n| (n.wrapping_mul(2_654_435_761) >> 24) as u8).collect();
        encoder.write_header().unwrap().write_image_data(&samples).unwrap();
        file
    }

    /// The samples, if the file is read in rows and was right.
    fn in_rows(file: &[u8]) -> Option<Samples> {
        let mut samples = Vec::new();
        let is_whole = open_rows(file, &Limits::default())?.decode(|piece| {
            assert!(!piece.is_empty(), "an empty piece would stand for the end");
            samples.extend(piece);
            Ok(())
        });
        is_whole.unwrap().then_some(Samples::U8(samples))
    }

    #[test]
    fn the_rows_are_those_of_the_whole_picture() {
        for (color, depth) in [
            (ColorType::Grayscale, BitDepth::One),
            (ColorType::Grayscale, BitDepth::Eight),
            (ColorType::GrayscaleAlpha, BitDepth::Eight),
            (ColorType::Indexed, BitDepth::Four),
            (ColorType::Rgb, BitDepth::Eight),
            (ColorType::Rgba, BitDepth::Eight),
        ] {
            // The last one fills whole pieces.
            for size in [(1, 1), (333, 400), (512, 256)] {
                let file = png_of(color, depth, size);
                let whole = decode(&file, &Limits::default()).unwrap().raster.samples;
                assert!(in_rows(&file) == Some(whole), "{color:?}, {depth:?}, {size:?}");
            }
        }
        assert_eq!(in_rows(&png_of(ColorType::Rgb, BitDepth::Sixteen, (3, 3))), None);
    }

    #[test]
    fn a_damaged_file_gives_no_rows_that_the_whole_decoder_would_not_give() {
        let file = png_of(ColorType::Rgb, BitDepth::Eight, (9, 7));
        for position in 0..file.len() {
            let mut changed = file.clone();
            changed[position] ^= 0x10;
            for damaged in [&changed[..], &file[..position]] {
                let whole = decode(damaged, &Limits::default()).ok().map(|decoded| decoded.raster.samples);
                assert!(in_rows(damaged).is_none_or(|rows| Some(rows) == whole), "at byte {position}");
            }
        }
    }
}
