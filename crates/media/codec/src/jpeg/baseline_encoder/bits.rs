//! Collects the bits of a JPEG that is being written. They fill each byte from its highest bit to its lowest.
//!
//! Threads code *bands* of the picture side by side; a band is some rows of blocks of 8 × 8 pixels. Codes have different
//! lengths, so a band does not know at which bit of a byte it will begin:
//! 1. Each thread writes its band into [`BandBits`], starting at bit 0. A [`BitCursor`] appends one block.
//! 2. [`BandJoiner`] takes the bands in their order, and shifts each so that it follows the last bit of the one before.
//!
//! Both keep the bits that they have not finished with in the highest bits of a `u64`:
//!
//! ```text
//! rest = 101 00000…0, rest_len = 3     put the two bits 11     rest = 10111 000…0, rest_len = 5
//! ```

use std::collections::BTreeMap;
use std::io::{self, Write};

/// Space for one block, in bytes. Up to 7 bits stand before it; the code and the value of its mean have at most 11 + 11 bits,
/// those of its 63 other coefficients 16 + 10 bits each. That is 209 bytes, and [`BitCursor::put`] writes up to 7 bytes more.
const BLOCK_BYTES_MAX: usize = 256;

/// The bits of a band.
#[derive(Default)]
pub(crate) struct BandBits {
    /// The bits, then zeros up to the end of their last byte. What stands after that byte has no meaning.
    bytes: Vec<u8>,
    /// How many bits there are.
    len: usize,
}

impl BandBits {
    /// Removes all bits, but keeps the memory.
    pub(crate) fn clear(&mut self) {
        self.len = 0;
    }

    /// Begins to append the bits of one block. [`BitCursor::finish`] must be called at the end: without it the bits do not count,
    /// but some of them may stay in the band's last byte and spoil the next block.
    #[inline(always)]
    pub(crate) fn start_block(&mut self) -> BitCursor<'_> {
        let (start, rest_len) = (self.len / 8, self.len as u32 % 8);
        if self.bytes.len() < start + BLOCK_BYTES_MAX {
            self.bytes.resize((start + BLOCK_BYTES_MAX) * 2, 0);
        }
        let space = &mut self.bytes[start..start + BLOCK_BYTES_MAX];
        // If the last block ended within a byte, this one goes on in that byte.
        let rest = if rest_len > 0 { u64::from(space[0]) << 56 } else { 0 };
        BitCursor { space, position: 0, rest, rest_len, band_len: &mut self.len }
    }

    /// A copy that takes no more memory than it needs.
    fn to_compact(&self) -> BandBits {
        BandBits { bytes: self.bytes[..self.len.div_ceil(8)].to_vec(), len: self.len }
    }
}

/// Writes the bits of one block.
pub(crate) struct BitCursor<'a> {
    /// [`BLOCK_BYTES_MAX`] bytes, the first of which may be in use already.
    space: &'a mut [u8],
    /// The byte that gets the next bit.
    position: usize,
    /// The bits of this byte that are there already, at the top. All others are 0.
    rest: u64,
    /// How many these are, at most 7.
    rest_len: u32,
    /// The number of bits in the band, without those of this block.
    band_len: &'a mut usize,
}

impl BitCursor<'_> {
    /// Appends the lowest `count` bits of `bits`, 1 to 32. All higher bits must be 0.
    #[inline(always)]
    pub(crate) fn put(&mut self, bits: u32, count: u32) {
        self.rest_len += count;
        self.rest |= u64::from(bits) << (64 - self.rest_len);
        // Always writing 8 bytes is quicker than asking whether a byte is full. The next call writes over those that are not.
        self.space[self.position..self.position + 8].copy_from_slice(&self.rest.to_be_bytes());
        let full_bytes = self.rest_len / 8;
        self.position += full_bytes as usize;
        self.rest <<= full_bytes * 8;
        self.rest_len %= 8;
    }

    /// Adds the bits to the band.
    #[inline(always)]
    pub(crate) fn finish(self) {
        // `position` counts from the byte in which the block began.
        *self.band_len = *self.band_len / 8 * 8 + self.position * 8 + self.rest_len as usize;
    }
}

/// Joins the bits of bands, which may come in any order, to the bytes of a JPEG.
pub(crate) struct BandJoiner {
    out: Vec<u8>,
    /// Bits that are not written yet, at the top. All others are 0.
    rest: u64,
    /// How many these are, at most 63.
    rest_len: u32,
    /// The number of the next band to write.
    next_band: usize,
    /// Later bands, by number. They take no more memory here than they will in `out`.
    waiting: BTreeMap<usize, BandBits>,
}

impl BandJoiner {
    /// Writes to the end of `out`.
    pub(crate) fn append_to(out: Vec<u8>) -> BandJoiner {
        BandJoiner { out, rest: 0, rest_len: 0, next_band: 0, waiting: BTreeMap::new() }
    }

    /// Writes the bytes that are complete to `file`, and forgets them.
    pub(crate) fn move_bytes_to(&mut self, file: &mut dyn Write) -> io::Result<()> {
        file.write_all(&self.out)?;
        self.out.clear();
        Ok(())
    }

    /// The number of the first band that is not written yet.
    pub(crate) fn next_band(&self) -> usize {
        self.next_band
    }

    /// Adds the band `number`; the first one is 0.
    pub(crate) fn add(&mut self, number: usize, bits: &BandBits) {
        if number != self.next_band {
            self.waiting.insert(number, bits.to_compact());
            return;
        }
        self.write_band(bits);
        while let Some(bits) = self.waiting.remove(&self.next_band) {
            self.write_band(&bits);
        }
    }

    /// Appends the bits of the next band, 64 at a time.
    fn write_band(&mut self, bits: &BandBits) {
        let (words, last_bytes) = bits.bytes[..bits.len.div_ceil(8)].as_chunks();
        let mut bits_left = bits.len;
        for word in words {
            self.put(u64::from_be_bytes(*word), bits_left.min(64) as u32);
            bits_left = bits_left.saturating_sub(64);
        }
        let mut last_word = [0; 8];
        last_word[..last_bytes.len()].copy_from_slice(last_bytes);
        self.put(u64::from_be_bytes(last_word), bits_left as u32);
        self.next_band += 1;
    }

    /// Appends the highest `count` bits of `bits`, at most 64. All lower bits must be 0.
    #[inline(always)]
    fn put(&mut self, bits: u64, count: u32) {
        let joined = self.rest | bits >> self.rest_len;
        let joined_len = self.rest_len + count;
        if joined_len < 64 {
            (self.rest, self.rest_len) = (joined, joined_len);
        } else {
            self.write_8_bytes(joined);
            // The bits that did not fit. There may be none, and a single shift by 64 would overflow.
            self.rest = bits << 1 << (63 - self.rest_len);
            self.rest_len = joined_len - 64;
        }
    }

    /// Writes a full word. Most words have no byte 0xff, and are copied at once.
    #[inline(always)]
    fn write_8_bytes(&mut self, word: u64) {
        const TOP_BITS: u64 = 0x8080_8080_8080_8080;
        // Adds 1 to each byte: a byte of 0xff loses its top bit. So may 0xfe, by a carry, but only if the word has a 0xff too.
        let lost_top_bits = word & TOP_BITS & !word.wrapping_add(TOP_BITS >> 7);
        if lost_top_bits == 0 {
            self.out.extend_from_slice(&word.to_be_bytes());
        } else {
            self.write_stuffed(&word.to_be_bytes());
        }
    }

    /// Writes bytes, with a zero after each 0xff: otherwise it would begin a marker (T.81, F.1.2.3).
    #[inline(never)]
    fn write_stuffed(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.out.push(*byte);
            if *byte == 0xff {
                self.out.push(0);
            }
        }
    }

    /// Fills the last byte with ones, and returns all bytes. No band may be missing.
    pub(crate) fn finish(mut self) -> Vec<u8> {
        let last_bytes = (self.rest | u64::MAX >> self.rest_len).to_be_bytes();
        self.write_stuffed(&last_bytes[..self.rest_len.div_ceil(8) as usize]);
        self.out
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// What the standard asks for: all bits in a row, ones at the end, a zero after each 0xff.
    fn join_slowly(bands: &[Vec<(u32, u32)>]) -> Vec<u8> {
        let values = bands.iter().flatten();
        let mut bits: Vec<u8> =
            values.flat_map(|(bits, count)| (0..*count).rev().map(move |i| (bits >> i & 1) as u8)).collect();
        bits.resize(bits.len().next_multiple_of(8), 1);
        let bytes = bits.chunks(8).map(|bits| bits.iter().fold(0, |byte, bit| byte << 1 | bit));
        bytes.flat_map(|byte| if byte == 0xff { vec![byte, 0] } else { vec![byte] }).collect()
    }

    /// Values of 1 to 27 bits. Every other one is all ones, so that there are bytes of 0xff.
    fn band() -> impl Strategy<Value = Vec<(u32, u32)>> {
        let value = (1..=27_u32, any::<u32>(), any::<bool>());
        let value = value.prop_map(|(count, bits, ones)| {
            let ones_only = (1 << count) - 1;
            (if ones { ones_only } else { bits & ones_only }, count)
        });
        prop::collection::vec(value, 0..40)
    }

    proptest! {
        #[test]
        fn bands_join_in_any_order(bands in prop::collection::vec(band(), 1..9), seed: u64) {
            let mut order: Vec<usize> = (0..bands.len()).collect();
            order.sort_by_key(|number| (*number as u64 + 1).wrapping_mul(seed | 1) >> 32);
            let mut joiner = BandJoiner::append_to(vec![0xff]);
            // The bits of one band must not show in the next one.
            let mut bits = BandBits::default();
            for number in order {
                bits.clear();
                for block in bands[number].chunks(5) {
                    let mut cursor = bits.start_block();
                    block.iter().for_each(|(bits, count)| cursor.put(*bits, *count));
                    cursor.finish();
                }
                joiner.add(number, &bits);
            }
            prop_assert_eq!(joiner.finish(), [vec![0xff], join_slowly(&bands)].concat());
        }
    }
}
