//! A Huffman table of a JPEG, for the check of its coded data (ITU-T T.81, annex C). `scan_data` looks codes up in it.
//!
//! A file states only how many codes there are of each length, and the bytes (*symbols*) that they stand for. The codes of one
//! length count upwards, and for the next length a 0 is appended: two codes of 2 bits and two of 3 bits are 00, 01, 100 and 101.

/// Codes of up to this many bits are found with a table; longer ones are searched.
pub(super) const LOOKUP_BITS: u32 = 10;

/// A Huffman table: which codes there are, and the symbol that each stands for.
pub(super) struct HuffmanTable {
    /// For the next [`LOOKUP_BITS`] bits of the data: `length << 8 | symbol` of the code that they begin with, or 0 if that is
    /// longer.
    pub lookup: Vec<u16>,
    /// By length, from 1 to 16.
    pub codes: [CodesOfLength; 17],
    pub symbols: Vec<u8>,
}

/// The codes of one length. They follow each other, as their symbols do.
#[derive(Clone, Copy, Default)]
pub(super) struct CodesOfLength {
    pub first: u32,
    pub count: u32,
    /// Where their symbols begin in [`HuffmanTable::symbols`].
    pub symbols_start: usize,
}

impl HuffmanTable {
    /// `counts` says how many codes there are of each length. `symbols` may go on behind those of this table. `None` if there
    /// are too few, or more codes of a length than its bits can tell apart.
    pub(crate) fn new(counts: &[u8], symbols: &[u8]) -> Option<HuffmanTable> {
        let mut codes = [CodesOfLength::default(); 17];
        let mut lookup = vec![0; 1 << LOOKUP_BITS];
        let (mut code, mut symbols_start) = (0_u32, 0_usize);
        for (length, count) in (1_u32..).zip(counts) {
            let count = u32::from(*count);
            codes[length as usize] = CodesOfLength { first: code, count, symbols_start };
            if code + count > 1 << length {
                return None;
            }
            // A short code fills all entries that begin with it, whatever bits follow.
            if length <= LOOKUP_BITS {
                let free_bits = LOOKUP_BITS - length;
                for i in 0..count {
                    let entry = (length as u16) << 8 | u16::from(*symbols.get(symbols_start + i as usize)?);
                    let (start, end) = ((code + i) << free_bits, (code + i + 1) << free_bits);
                    lookup[start as usize..end as usize].fill(entry);
                }
            }
            code = (code + count) << 1;
            symbols_start += count as usize;
        }
        Some(HuffmanTable { lookup, codes, symbols: symbols.get(..symbols_start)?.to_vec() })
    }
}
