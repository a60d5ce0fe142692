//! The last step of JPEG encoding: writes a block of 8 × 8 samples as bits (ITU-T T.81, F.1.2).
//!
//! By now the block is a list of 64 *coefficients*. The first is the block's mean; most of the others are 0. Each that is not 0
//! is written as a Huffman code, then its value. The code stands for a *symbol*, a byte whose high digit says how many zeros
//! were skipped, and whose low digit says how many bits the value has:
//!
//! ```text
//! coefficients behind the mean:   0, 0, 5                    -1                        0, 0, … 0
//! written as:                     code of 0x23, bits 101     code of 0x01, bit 0       code of END_OF_BLOCK
//! ```

use super::bits::{BandBits, BitCursor};
use super::transform::Blocks;
use crate::jpeg_tables::HuffmanCodes;

/// The symbol for 16 zeros.
const SIXTEEN_ZEROS: u32 = 0xf0;
/// The symbol for the end of a block whose last coefficient is 0.
const END_OF_BLOCK: u32 = 0;
/// Values from `-SMALL` to `SMALL - 1` have their bits in a table. Most coefficients of a photo do.
const SMALL: i16 = 32;

/// Bits to write and their count, in one number: `bits << 5 | count`.
type Code = u32;

/// The Huffman codes for one kind of samples: brightness (luma) or colour (chroma).
pub(crate) struct Codes {
    /// By symbol, for the means.
    means: [Code; 256],
    /// By symbol, for all other coefficients.
    others: [Code; 256],
    /// For 0 to 15 zeros and then a small value: the code of the symbol together with the value.
    small_others: [[Code; 2 * SMALL as usize]; 16],
}

impl Codes {
    pub(crate) fn new(means: &HuffmanCodes, others: &HuffmanCodes) -> Codes {
        let (means, others) = (codes_by_symbol(means), codes_by_symbol(others));
        let small_others = std::array::from_fn(|zeros_before| {
            std::array::from_fn(|i| code_with_value(&others, zeros_before as u32, i as i16 - SMALL))
        });
        Codes { means, others, small_others }
    }

    /// Writes one block. `coefficients` has several blocks side by side, and `lane` chooses among them. `nonzero` has a bit for
    /// each coefficient of the block that is not 0. `mean_before` is the mean of the block before.
    #[inline(always)]
    pub(crate) fn write_block(
        &self,
        coefficients: &Blocks,
        lane: usize,
        nonzero: u64,
        mean_before: i16,
        bits: &mut BandBits,
    ) {
        let mut cursor = bits.start_block();
        // Means are written as the difference from the block before.
        let mean_difference = coefficients[0][lane].wrapping_sub(mean_before);
        put(&mut cursor, code_with_value(&self.means, 0, mean_difference));
        // Bit 0 is that of the mean.
        let mut nonzero = nonzero & !1;
        let mut last_position = 0;
        while nonzero != 0 {
            let position = nonzero.trailing_zeros();
            // Clears the lowest bit, which is that of this coefficient.
            nonzero &= nonzero - 1;
            let mut zeros_before = position - last_position - 1;
            last_position = position;
            while zeros_before > 15 {
                put(&mut cursor, self.others[SIXTEEN_ZEROS as usize]);
                zeros_before -= 16;
            }
            // The masks change nothing, but spare the compiler the checks of bounds.
            let value = coefficients[position as usize & 63][lane];
            let small_codes = &self.small_others[zeros_before as usize & 15];
            // A value below `-SMALL` wraps around to a large index, so it is not found either.
            let code = match small_codes.get(value.wrapping_add(SMALL) as u16 as usize) {
                Some(code) => *code,
                None => code_with_value(&self.others, zeros_before, value),
            };
            put(&mut cursor, code);
        }
        if last_position < 63 {
            put(&mut cursor, self.others[END_OF_BLOCK as usize]);
        }
        cursor.finish();
    }
}

#[inline(always)]
fn put(cursor: &mut BitCursor, code: Code) {
    cursor.put(code >> 5, code & 31);
}

/// The code for some zeros and then a value, together with the value. `codes` has the codes by symbol.
#[inline(always)]
fn code_with_value(codes: &[Code; 256], zeros_before: u32, value: i16) -> Code {
    let value = i32::from(value);
    let size = 32 - value.unsigned_abs().leading_zeros();
    // For a negative value, `value >> 31` is -1: the standard asks for the lowest bits of `value - 1`.
    let value_bits = (value + (value >> 31)) as u32 & ((1 << size) - 1);
    let code = codes[(zeros_before << 4 | size) as usize & 255];
    let (code_bits, code_len) = (code >> 5, code & 31);
    (code_bits << size | value_bits) << 5 | (code_len + size)
}

/// Makes the codes of a table as a file states it. The codes of one length count upwards; for the next length a 0 is appended
/// (T.81, annex C).
fn codes_by_symbol(codes: &HuffmanCodes) -> [Code; 256] {
    let mut table = [0; 256];
    let mut symbols = codes.symbols.iter();
    let mut code = 0;
    for (length, count) in (1..).zip(codes.counts) {
        for symbol in symbols.by_ref().take(usize::from(count)) {
            table[usize::from(*symbol)] = code << 5 | length;
            code += 1;
        }
        code <<= 1;
    }
    table
}
