//! Quantization: the step of JPEG encoding that loses detail.
//!
//! A block of 8 × 8 samples has become 64 *coefficients*, the strengths of its patterns from coarse to fine. Each is divided by
//! the *step* for its position and rounded, so most of the fine ones become 0. [`scale_steps`] makes the steps for a quality,
//! [`Quantizer`] prepares the division, and [`quantize`] does it.
//!
//! [`LANES`] blocks are computed at once, so that the compiler can use vector instructions. A *lane* is the place of one block
//! among them.

use super::transform::{Blocks, LANES};
use crate::jpeg_tables::ZIGZAG;

/// Bits after the point in the reciprocals of the quantization steps.
const RECIPROCAL_BITS: u32 = 15;

/// Says for each of [`LANES`] blocks which of its 64 coefficients are not 0. Bit `i` of `[part][lane]` stands for the coefficient
/// `16 * part + i`. The parts have 16 bits, as the coefficients do, so that both fit the same vectors.
pub(super) type NonzeroBits = [[u16; LANES]; 4];

/// Scales the quantization steps for a quality, as the Independent JPEG Group does.
pub(super) fn scale_steps(steps: &[u8; 64], quality: u8) -> [u8; 64] {
    let quality = u32::from(quality.clamp(1, 100));
    let scale = if quality < 50 { 5000 / quality } else { 200 - quality * 2 };
    steps.map(|step| ((u32::from(step) * scale + 50) / 100).clamp(1, 255) as u8)
}

/// Divides by the quantization steps with a multiplication, which is faster: `(value + correction) * reciprocal >> 16`. For the
/// divisor 16, the reciprocal is 4,096 and the correction 8; so 100 becomes `108 * 4096 >> 16`, which is 6.
///
/// Both numbers are stored by position in the block, and repeated for each lane, since the compiler then finds the quickest
/// instructions.
pub(super) struct Quantizer {
    reciprocals: [[u16; LANES]; 64],
    corrections: [[u16; LANES]; 64],
}

impl Quantizer {
    pub(super) fn new(steps: &[u8; 64]) -> Quantizer {
        let (mut reciprocals, mut corrections) = ([[0; LANES]; 64], [[0; LANES]; 64]);
        for (position, step) in steps.iter().enumerate() {
            // The transform's results are eight times too large.
            let divisor = u16::from(*step) * 8;
            let (quotient, remainder) = ((1 << RECIPROCAL_BITS) / divisor, (1 << RECIPROCAL_BITS) % divisor);
            let half = divisor / 2;
            // Half the divisor rounds the result. A reciprocal that is rounded down is a little too small; one more makes up for it.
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

/// Quantizes the coefficients, and writes them to `out` from the coarsest to the finest ([`ZIGZAG`]).
#[inline(always)]
pub(super) fn quantize(coefficients: &Blocks, quantizer: &Quantizer, out: &mut Blocks) -> NonzeroBits {
    let mut nonzero = [[0; LANES]; 4];
    for (part, nonzero) in nonzero.iter_mut().enumerate() {
        let mut part_nonzero = [0; LANES];
        for i in 0..16 {
            // The mask changes nothing, but spares the compiler the checks of bounds.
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
