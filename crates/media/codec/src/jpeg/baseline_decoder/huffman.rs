//! The Huffman tables of our JPEG decoder: they tell with which code the next bits of the data begin, and what it stands for
//! (ITU-T T.81, annexes C and F.2.2).
//!
//! A JPEG stores each block of 8 × 8 samples as 64 numbers (*coefficients*), most of which are 0. A code stands for a *symbol*,
//! a byte such as 0x23: "skip 2 zeros; a number of 3 bits follows this code".
//!
//! A table is made of the plain one in [`crate::jpeg::huffman`], which says how a file states its codes.

use crate::jpeg::huffman::{self, LOOKUP_BITS};

/// Longest number in bits. With 8 bits a sample no encoder needs more (T.81, F.1.2.1), and two of them with their codes fit 56 bits.
const NUMBER_BITS_MAX: u8 = 11;
/// The distance of the code that ends a block. It leads far beyond the 64 coefficients, so the loop that reads them ends without
/// a test of its own.
pub(super) const DISTANCE_TO_END: usize = 128;

/// Huffman codes and what they stand for.
#[derive(Clone)]
pub(super) struct HuffmanTable {
    /// The short codes. The index is the next [`LOOKUP_BITS`] bits of the data.
    lookup: Box<[Code; 1 << LOOKUP_BITS]>,
    /// By the same index.
    pairs: Box<[Pair; 1 << LOOKUP_BITS]>,
    /// For the longer codes, which are rare.
    plain: huffman::HuffmanTable,
}

/// What a code stands for: some zeros, then a number whose bits follow. It is packed into one integer, because looking up codes
/// takes most of the time:
///
/// | bits | content |
/// |---|---|
/// | 0–7 | how many bits the code and the number have |
/// | 8–15 | the distance to the coefficient that has this number: one more than there are zeros |
/// | 16–31 | the largest number of that many bits |
///
/// 0 stands for no code.
#[derive(Clone, Copy, Default)]
pub(super) struct Code(u32);

/// Two coefficients that one look finds: a short one with its number, and the code after it. Each look has to wait for the one
/// before, so this saves much of the time. If the bits have no two, the first is a 0 where the next coefficient belongs, and the
/// code is that of a single one.
#[derive(Clone, Copy, Default)]
#[repr(align(8))]
pub(super) struct Pair {
    /// Its length and its distance include those of the first.
    pub code: Code,
    pub first_number: i16,
    pub first_distance: u8,
}

impl HuffmanTable {
    /// `None` if a code stands for a number that is too long.
    pub(super) fn new(plain: huffman::HuffmanTable) -> Option<HuffmanTable> {
        if plain.symbols.iter().any(|symbol| symbol & 15 > NUMBER_BITS_MAX) {
            return None;
        }
        let lookup = Box::new(std::array::from_fn(|bits| match plain.lookup[bits].to_be_bytes() {
            [0, _] => Code::default(),
            [length, symbol] => Code::new(length.into(), symbol),
        }));
        let pairs = Box::new(std::array::from_fn(|bits| Pair::new(&lookup, bits)));
        Some(HuffmanTable { lookup, pairs, plain })
    }

    /// The pair with which `bits` begin. `None` before a long code.
    #[inline(always)]
    pub(crate) fn find_pair(&self, bits: u64) -> Option<&Pair> {
        Some(&self.pairs[(bits >> (64 - LOOKUP_BITS)) as usize]).filter(|pair| pair.code.0 > 0)
    }

    /// The code with which `bits` begin, counted from the highest bit. `None` if the table has no such code.
    #[inline(always)]
    pub(crate) fn find(&self, bits: u64) -> Option<Code> {
        let code = self.lookup[(bits >> (64 - LOOKUP_BITS)) as usize];
        if code.0 > 0 { Some(code) } else { self.find_long(bits) }
    }

    #[cold]
    fn find_long(&self, bits: u64) -> Option<Code> {
        self.plain.find_long(bits).map(|(length, symbol)| Code::new(length, symbol))
    }
}

impl Pair {
    fn new(lookup: &[Code; 1 << LOOKUP_BITS], bits: usize) -> Pair {
        let first = lookup[bits];
        let second = lookup[(bits << first.whole_length().min(LOOKUP_BITS)) % lookup.len()];
        let bits_needed = first.whole_length() + second.whole_length() - second.number_max().count_ones();
        if first.0 == 0 || second.0 == 0 || first.distance() == DISTANCE_TO_END || bits_needed > LOOKUP_BITS {
            return Pair { code: first, first_number: 0, first_distance: 1 };
        }
        Pair {
            code: Code(second.0 + (first.0 & 0xffff)),
            first_number: first.number((bits as u64) << (64 - LOOKUP_BITS)) as i16,
            first_distance: first.distance() as u8,
        }
    }
}

impl Code {
    fn new(length: u32, symbol: u8) -> Code {
        let (zeros, number_length) = (u32::from(symbol >> 4), u32::from(symbol & 15));
        // The symbol 0xf0 stands for 16 zeros: 15, and a number without bits, which is 0. Other symbols without a number end the
        // block.
        let distance = if number_length == 0 && zeros < 15 { DISTANCE_TO_END as u32 } else { zeros + 1 };
        Code((length + number_length) | (distance << 8) | (((1 << number_length) - 1) << 16))
    }

    #[inline(always)]
    pub(crate) fn whole_length(self) -> u32 {
        self.0 & 255
    }

    #[inline(always)]
    pub(crate) fn distance(self) -> usize {
        (self.0 >> 8 & 255) as usize
    }

    /// The number after this code, with which `bits` begin. The lower half of the numbers stands for negative ones (T.81, F.1.2.1):
    /// with 2 bits, 0 and 1 mean -3 and -2, while 2 and 3 mean themselves.
    #[inline(always)]
    pub(crate) fn number(self, bits: u64) -> i32 {
        let number = (bits >> ((64 - self.whole_length()) & 63)) as u32 & self.number_max();
        let is_negative = number <= self.number_max() / 2;
        number as i32 - if is_negative { self.number_max() as i32 } else { 0 }
    }

    #[inline(always)]
    fn number_max(self) -> u32 {
        self.0 >> 16
    }
}
