//! Compresses the rows of a PNG with all cores, for files that leave the album.
//!
//! The rows are cut into *bands*. Each band is filtered and deflated by itself and ends at a whole byte, so that all of them in a row are
//! one deflate stream (RFC 1951, the "sync flush" of zlib). The first band also has the two bytes with which a zlib stream begins, and
//! the last one its checksum (RFC 1950).

use std::io::Write;

use flate2::{Compress, Compression, FlushCompress, Status};
use rayon::prelude::*;

/// Bytes of samples in a band. A band cannot refer to the 32 kB before it, which costs nothing noticeable at this size.
const BAND_BYTES: usize = 1 << 18;
/// Most bands that are compressed at once, and so are in memory twice.
const BANDS_AT_ONCE: usize = 64;
/// How a zlib stream begins: deflate with a window of 32 kB, compressed quickly.
const ZLIB_HEAD: [u8; 2] = [0x78, 0x01];
/// The checksum's modulus, the largest prime below 2^16.
const ADLER_MODULUS: u64 = 65_521;
/// Number of ways in which a row can be filtered (PNG specification, section 9.2): by nothing, by the byte on the left, the one above,
/// their average, and the closest of left, above and above left.
const FILTERS: u8 = 5;

/// A deflated band.
struct Band {
    bytes: Vec<u8>,
    /// Adler-32 of the filtered rows.
    checksum: u32,
    filtered_bytes: usize,
}

/// Compresses a picture, some rows at a time. The bytes do not depend on how many rows come at once, nor on the number of threads.
pub(crate) struct Compressor {
    row_bytes: usize,
    pixel_bytes: usize,
    /// The row above the next band (zeros for the first), then the rows that wait until their band is complete.
    rows: Vec<u8>,
    /// Bytes of samples that have not been added yet.
    bytes_left: usize,
    /// Adler-32 of the filtered rows so far; `None` before the first band.
    checksum: Option<u32>,
}

impl Compressor {
    pub fn new(row_bytes: usize, pixel_bytes: usize, height: u32) -> Compressor {
        let (rows, bytes_left) = (vec![0; row_bytes], row_bytes * height as usize);
        Compressor { row_bytes, pixel_bytes, rows, bytes_left, checksum: None }
    }

    /// Takes the next samples, as bytes in the order of the PNG. Writes an `IDAT` chunk for each band that they complete.
    pub fn write_rows(
        &mut self,
        samples: &[u8],
        file: &mut png::Writer<impl Write>,
    ) -> Result<(), png::EncodingError> {
        let band_bytes = (BAND_BYTES / self.row_bytes).max(1) * self.row_bytes;
        for samples in samples.chunks(BANDS_AT_ONCE * band_bytes) {
            self.rows.extend_from_slice(samples);
            self.bytes_left -= samples.len();
            let mut bands = self.compress_bands(band_bytes).into_iter().peekable();
            while let Some(mut band) = bands.next() {
                if self.checksum.is_none() {
                    band.bytes.splice(..0, ZLIB_HEAD);
                }
                // The checksum of no bytes is 1.
                let checksum = *self.checksum.insert(joined_checksum(self.checksum.unwrap_or(1), &band));
                if self.bytes_left == 0 && bands.peek().is_none() {
                    band.bytes.extend(checksum.to_be_bytes());
                }
                file.write_chunk(png::chunk::IDAT, &band.bytes)?;
            }
        }
        Ok(())
    }

    /// Compresses the complete bands among the waiting rows side by side, and removes their rows.
    fn compress_bands(&mut self, band_bytes: usize) -> Vec<Band> {
        let (waiting_bytes, is_end) = (self.rows.len() - self.row_bytes, self.bytes_left == 0);
        let ready_bytes = if is_end { waiting_bytes } else { waiting_bytes / band_bytes * band_bytes };
        let compress_band = |index: usize| {
            let (start, end) = (index * band_bytes, ready_bytes.min((index + 1) * band_bytes));
            let (above, rows) = self.rows[start..self.row_bytes + end].split_at(self.row_bytes);
            let filtered = filter_rows(rows, above, self.pixel_bytes);
            let mut adler = simd_adler32::Adler32::new();
            adler.write(&filtered);
            let bytes = deflate(&filtered, is_end && end == ready_bytes);
            Band { bytes, checksum: adler.finish(), filtered_bytes: filtered.len() }
        };
        let bands = (0..ready_bytes.div_ceil(band_bytes)).into_par_iter().map(compress_band).collect();
        self.rows.drain(..ready_bytes);
        bands
    }
}

/// The Adler-32 of some bytes and a band after them. Its lower half is 1 and the sum of the bytes; its upper half is the sum of all
/// values that the lower half had.
fn joined_checksum(before: u32, band: &Band) -> u32 {
    let halves = |checksum: u32| (u64::from(checksum & 0xffff), u64::from(checksum >> 16));
    let ((low, high), (band_low, band_high)) = (halves(before), halves(band.checksum));
    let low_without_start = low + ADLER_MODULUS - 1;
    let high =
        (high + band_high + band.filtered_bytes as u64 % ADLER_MODULUS * low_without_start) % ADLER_MODULUS;
    let low = (low_without_start + band_low) % ADLER_MODULUS;
    (high << 16 | low) as u32
}

fn deflate(bytes: &[u8], is_last: bool) -> Vec<u8> {
    let mut compress = Compress::new(Compression::fast(), false);
    let flush = if is_last { FlushCompress::Finish } else { FlushCompress::Sync };
    let mut out = Vec::with_capacity(bytes.len() / 2 + 64);
    loop {
        let rest = &bytes[compress.total_in() as usize..];
        let status = compress.compress_vec(rest, &mut out, flush).expect("all bytes can be deflated");
        // It is done when room is left: zlib asks for another call as long as the output is full.
        let is_done = status == Status::StreamEnd || !is_last && out.len() < out.capacity();
        if is_done {
            return out;
        }
        out.reserve(bytes.len() / 4 + 64);
    }
}

/// Filters each row in the way that leaves the smallest numbers, which is what compresses best as a rule (PNG specification, section
/// 12.7). Each row begins with the number of its filter.
fn filter_rows(rows: &[u8], above: &[u8], pixel_bytes: usize) -> Vec<u8> {
    let row_bytes = above.len();
    let mut out = Vec::with_capacity(rows.len() + rows.len() / row_bytes);
    let (mut above, mut candidate, mut best) = (above, vec![0; row_bytes], vec![0; row_bytes]);
    for row in rows.chunks_exact(row_bytes) {
        let (mut best_filter, mut best_sum) = (0, u64::MAX);
        for filter in 0..FILTERS {
            apply_filter(filter, row, above, pixel_bytes, &mut candidate);
            let sum = sum_of_distances(&candidate);
            if sum < best_sum {
                (best_filter, best_sum) = (filter, sum);
                std::mem::swap(&mut candidate, &mut best);
            }
        }
        out.push(best_filter);
        out.extend_from_slice(&best);
        above = row;
    }
    out
}

/// The sum of how far the bytes are from 0, where 255 is as far as 1.
fn sum_of_distances(bytes: &[u8]) -> u64 {
    // The sum of a piece fits 16 bits, so that the compiler adds many bytes at once.
    let sum_piece =
        |piece: &[u8]| piece.iter().map(|byte| u16::from(byte.cast_signed().unsigned_abs())).sum::<u16>();
    bytes.chunks(256).map(|piece| u64::from(sum_piece(piece))).sum()
}

fn apply_filter(filter: u8, row: &[u8], above: &[u8], pixel_bytes: usize, out: &mut [u8]) {
    // The first pixel has nothing on its left, which counts as zeros.
    let pixel_bytes = pixel_bytes.min(row.len());
    let zeros = [0; 8];
    let (first, rest) = out.split_at_mut(pixel_bytes);
    let zeros = &zeros[..pixel_bytes];
    filter_bytes(filter, row, zeros, above, zeros, first);
    filter_bytes(filter, &row[pixel_bytes..], row, &above[pixel_bytes..], above, rest);
}

/// Filters as many bytes as `out` takes. Each list begins with the neighbour of the first byte.
fn filter_bytes(filter: u8, row: &[u8], left: &[u8], above: &[u8], above_left: &[u8], out: &mut [u8]) {
    let len = out.len();
    let neighbours = row[..len].iter().zip(&left[..len]).zip(above[..len].iter().zip(&above_left[..len]));
    let bytes = out.iter_mut().zip(neighbours);
    match filter {
        0 => bytes.for_each(|(out, ((byte, _), _))| *out = *byte),
        1 => bytes.for_each(|(out, ((byte, left), _))| *out = byte.wrapping_sub(*left)),
        2 => bytes.for_each(|(out, ((byte, _), (above, _)))| *out = byte.wrapping_sub(*above)),
        3 => bytes
            .for_each(|(out, ((byte, left), (above, _)))| *out = byte.wrapping_sub(left.midpoint(*above))),
        _ => bytes.for_each(|(out, ((byte, left), (above, above_left)))| {
            *out = byte.wrapping_sub(closest(*left, *above, *above_left));
        }),
    }
}

/// The one of three neighbours that is closest to left + above - above left (the "Paeth" filter). Of equals, the first one counts.
fn closest(left: u8, above: u8, above_left: u8) -> u8 {
    let [a, b, c] = [left, above, above_left].map(i16::from);
    let (to_left, to_above, to_above_left) = ((b - c).abs(), (a - c).abs(), (a + b - 2 * c).abs());
    let of_others = if to_above <= to_above_left { above } else { above_left };
    if to_left <= to_above && to_left <= to_above_left { left } else { of_others }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Samples that each filter suits somewhere.
    fn samples(len: usize) -> Vec<u8> {
        let noise = |index: usize| (index as u32).wrapping_mul(2_654_435_761) >> 24;
        (0..len)
            .map(|index| (index / 7 + index % 3 * 50) as u8 ^ (noise(index) as u8 & (index >> 14) as u8))
            .collect()
    }

    #[test]
    fn decoders_read_the_same_samples() {
        let sizes =
            [(1, 1, 1), (1, 5, 8), (3, 2, 3), (700, 1, 4), (900, 1_200, 3), (5, 300_000, 1), (400_000, 3, 6)];
        for (width, height, pixel_bytes) in sizes {
            let (row_bytes, samples) = (width * pixel_bytes, samples(width * pixel_bytes * height));
            let (color, depth) = match pixel_bytes {
                1 => (png::ColorType::Grayscale, png::BitDepth::Eight),
                3 => (png::ColorType::Rgb, png::BitDepth::Eight),
                4 => (png::ColorType::Rgba, png::BitDepth::Eight),
                6 => (png::ColorType::Rgb, png::BitDepth::Sixteen),
                _ => (png::ColorType::Rgba, png::BitDepth::Sixteen),
            };
            let mut file = Vec::new();
            let mut encoder = png::Encoder::new(&mut file, width as u32, height as u32);
            encoder.set_color(color);
            encoder.set_depth(depth);
            let mut writer = encoder.write_header().unwrap();
            Compressor::new(row_bytes, pixel_bytes, height as u32).write_rows(&samples, &mut writer).unwrap();
            writer.finish().unwrap();
            let mut decoded = vec![0; samples.len()];
            let decoder = png::Decoder::new(std::io::Cursor::new(file));
            decoder.read_info().unwrap().next_frame(&mut decoded).unwrap();
            assert!(decoded == samples, "{width}×{height}, {pixel_bytes} bytes a pixel");
        }
    }

    /// The values are worked out by hand from section 9.2 of the specification.
    #[test]
    fn each_filter_gives_what_the_specification_says() {
        let (above, row) = ([10, 200, 190, 7], [12, 20, 15, 9]);
        let expected =
            [[12, 20, 15, 9], [12, 8, 251, 250], [2, 76, 81, 2], [7, 170, 166, 254], [2, 76, 251, 2]];
        for (filter, expected) in (0..FILTERS).zip(expected) {
            let mut filtered = [0; 4];
            apply_filter(filter, &row, &above, 1, &mut filtered);
            assert_eq!(filtered, expected, "filter {filter}");
        }
    }

    #[test]
    fn a_row_gets_the_filter_that_suits_it() {
        let above = [10, 200, 90, 7];
        let chosen = |row: [u8; 4]| filter_rows(&row, &above, 1)[0];
        assert_eq!([[0, 1, 0, 1], [50, 51, 52, 53], above, [5, 102, 96, 51]].map(chosen), [0, 1, 2, 3]);
    }
}
