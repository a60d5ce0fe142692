//! Compresses the pixels of a PNG with all cores. It is used for files that leave the album, whose bytes no other peer has to
//! make again.
//!
//! A PNG has its rows in one zlib stream. Here the rows are cut into *bands*, and the threads work on them side by side: each
//! band is filtered ([`row_filters`]) and compressed by itself. It ends at a whole byte, so the bands can simply follow each
//! other (RFC 1951, the "sync flush" of zlib). Each is written as a chunk `IDAT` of the file:
//!
//! ```text
//! ZLIB_HEAD, first band | band | … | last band, checksum
//! ```
//!
//! The checksum (Adler-32, RFC 1950) is that of all filtered rows; it is computed from those of the bands.

mod row_filters;

use std::io::Write;

use flate2::{Compress, Compression, FlushCompress};
use rayon::prelude::*;

use row_filters::filter_rows;

/// Bytes of samples in a band. A band cannot refer to the 32 kB before it, which costs nothing noticeable at this size.
const BAND_BYTES: usize = 1 << 18;
/// Most bands that are compressed at once, and so are in memory twice.
const BANDS_AT_ONCE: usize = 64;
/// How a zlib stream begins: deflate with a window of 32 kB, compressed quickly.
const ZLIB_HEAD: [u8; 2] = [0x78, 0x01];
/// The checksum's modulus, the largest prime below 2^16.
const ADLER_MODULUS: u64 = 65_521;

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
                let checksum = joined_checksum(self.checksum.unwrap_or(1), &band);
                self.checksum = Some(checksum);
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
        // Only the last band of the picture may be shorter.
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
        // `rows` began with the row above, so the last compressed row stays as the one above the next band.
        self.rows.drain(..ready_bytes);
        bands
    }
}

/// The Adler-32 of some bytes and a band after them, from the checksums of both.
///
/// The low half of an Adler-32 is 1 plus the sum of the bytes; the high half is the sum of the values that the low half had
/// after each byte. The band's own checksum began with 1, but should have begun with `low`. So its low half was `low - 1` too
/// small after each of its bytes.
fn joined_checksum(before: u32, band: &Band) -> u32 {
    let halves = |checksum: u32| (u64::from(checksum & 0xffff), u64::from(checksum >> 16));
    let ((low, high), (band_low, band_high)) = (halves(before), halves(band.checksum));
    // `low - 1`; the modulus is added so that it cannot get negative.
    let low_without_start = low + ADLER_MODULUS - 1;
    let high =
        (high + band_high + band.filtered_bytes as u64 % ADLER_MODULUS * low_without_start) % ADLER_MODULUS;
    let low = (low_without_start + band_low) % ADLER_MODULUS;
    (high << 16 | low) as u32
}

/// Compresses a band. Only the last one ends the stream.
///
/// It must be done in one call. Unlike zlib, miniz_oxide does not go on with a flush that a full buffer has interrupted: once it
/// has all input, the next call hands out the waiting bytes and returns with room left, but without the band's last block
/// (`compress_inner` in its `deflate/core.rs`).
fn deflate(bytes: &[u8], is_last: bool) -> Vec<u8> {
    let flush = if is_last { FlushCompress::Finish } else { FlushCompress::Sync };
    // Enough for bytes that cannot be compressed, whose codes have up to 9 bits.
    let mut room = bytes.len() + bytes.len() / 8 + 128;
    loop {
        let mut out = Vec::with_capacity(room);
        let mut compress = Compress::new(Compression::fast(), false);
        compress.compress_vec(bytes, &mut out, flush).expect("all bytes can be deflated");
        if out.len() < out.capacity() {
            return out;
        }
        room *= 2;
    }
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
}
