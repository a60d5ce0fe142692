//! Reads one block of a JPEG from its coded data (ITU-T T.81, F.2.2). This is the innermost loop of our decoder.
//!
//! A block of 8 × 8 samples is stored as 64 numbers, its *coefficients*. First comes its mean. Then, for each further
//! coefficient that is not 0, comes a Huffman code and the bits of the number; the code says how many zeros to skip and how many
//! bits follow. A special code ends the block early.

use super::blocks::Blocks;
use super::headers::Component;
use super::huffman::{Code, DISTANCE_TO_END, HuffmanTable};
use crate::jpeg_tables::ZIGZAG;

/// Where the coefficients belong in their block, in the order of the file. The code that ends a block, and codes of a damaged
/// file, lead beyond the 64th; all these get the last position, so that no test is needed before a coefficient is stored.
const POSITIONS: [u8; 256] = {
    let mut positions = [63; 256];
    let mut i = 0;
    while i < 64 {
        positions[i] = ZIGZAG[i];
        i += 1;
    }
    positions
};

/// Reads the coefficients of a block. `blocks` has room for several blocks side by side, and `lane` chooses among them.
/// `last_mean` is the mean of the block before, and becomes that of this one.
///
/// Returns how many coefficients there are, without the zeros at the end. `None` if the data is damaged or unusual.
#[inline(always)]
pub(super) fn read_block(
    data: &[u8],
    bits: &mut Bits,
    component: &Component,
    last_mean: &mut i32,
    blocks: &mut Blocks,
    lane: usize,
) -> Option<u8> {
    // A copy, which the compiler can keep in registers.
    let mut next = *bits;
    next.read_ahead(data);
    let code = component.mean_codes.find(next.buffer)?;
    // Means are stored as the difference from the block before.
    let mean = i16::try_from(*last_mean + next.read_number(code)).ok()?;
    // No real picture has a mean that exceeds 16 bits once it is multiplied by its step. With one, our pixels could differ from
    // those of zune-jpeg, the decoder that we must match.
    i16::try_from(i32::from(mean) * component.steps[0]).ok()?;
    *last_mean = mean.into();
    blocks[0][lane] = mean;
    // The number of coefficients so far. Two codes are read for each `read_ahead`; the mean was the first.
    let mut end = 1;
    let codes = &component.other_codes;
    read_coefficient(&mut next, codes, blocks, lane, &mut end)?;
    while end < 64 {
        next.read_ahead(data);
        read_coefficient(&mut next, codes, blocks, lane, &mut end)?;
        if end < 64 {
            read_coefficient(&mut next, codes, blocks, lane, &mut end)?;
        }
    }
    // The code that ends a block has added its distance, which is taken off again.
    if end > DISTANCE_TO_END {
        end -= DISTANCE_TO_END;
    }
    *bits = next;
    (end <= 64).then_some(end as u8)
}

/// Reads the next coefficient that is not 0, or the end of the block; often two of these. `end` is the number of coefficients so far.
#[inline(always)]
fn read_coefficient(
    next: &mut Bits,
    codes: &HuffmanTable,
    blocks: &mut Blocks,
    lane: usize,
    end: &mut usize,
) -> Option<()> {
    let code = match codes.find_pair(next.buffer) {
        // After the 64th coefficient the bits are those of the next block.
        Some(pair) if *end + usize::from(pair.first_distance) < 64 => {
            let position = POSITIONS[(*end + usize::from(pair.first_distance) - 1) & 255];
            blocks[usize::from(position & 63)][lane] = pair.first_number;
            pair.code
        }
        _ => codes.find(next.buffer)?,
    };
    *end += code.distance();
    // The code that ends the block stores a 0 at the last position, which is 0 already.
    blocks[usize::from(POSITIONS[(*end - 1) & 255])][lane] = next.read_number(code) as i16;
    Some(())
}

/// A position in the coded data, and the bits that follow.
#[derive(Clone, Copy, Default)]
pub(super) struct Bits {
    /// The next `count` bits, from the highest down. What follows them is either 0 or the bits that come next.
    buffer: u64,
    count: u32,
    /// The first byte of which not all bits are counted.
    position: usize,
}

impl Bits {
    /// Reads ahead at least 56 bits, which are enough for two codes with their numbers. After the end of the data there are zeros.
    ///
    /// It does so even if there are enough already: a branch that depends on that could not be predicted, and take longer.
    #[inline(always)]
    fn read_ahead(&mut self, data: &[u8]) {
        let next_8_bytes = data.get(self.position..).and_then(|rest| rest.first_chunk());
        self.buffer |= next_8_bytes.map_or(0, |bytes| u64::from_be_bytes(*bytes)) >> (self.count & 63);
        let whole_bytes = (63 - self.count) / 8;
        self.position += whole_bytes as usize;
        self.count += 8 * whole_bytes;
    }

    /// Skips this code, and reads the number after it.
    #[inline(always)]
    fn read_number(&mut self, code: Code) -> i32 {
        let number = code.number(self.buffer);
        self.buffer <<= code.whole_length() & 63;
        self.count = self.count.wrapping_sub(code.whole_length());
        number
    }

    /// How many bits were read.
    pub(crate) fn bits_read(&self) -> usize {
        self.position * 8 - self.count as usize
    }
}
