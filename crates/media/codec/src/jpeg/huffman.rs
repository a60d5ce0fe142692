//! The Huffman tables of a JPEG (ITU-T T.81, annex C). `scan_data` looks codes up in them, and our decoder makes its own of them.
//!
//! A file states only how many codes there are of each length, and the bytes (*symbols*) that they stand for. The codes of one
//! length count upwards, and for the next length a 0 is appended: two codes of 2 bits and two of 3 bits are 00, 01, 100 and 101.

/// Codes of up to this many bits are found with a table; longer ones are searched.
pub(super) const LOOKUP_BITS: u32 = 10;

/// Tables by class (0 for DC, the mean of a block; 1 for AC, its other values) and number.
pub(super) type Tables<T> = [[Option<T>; 4]; 2];

/// Reads a segment of Huffman tables (B.2.4.2), and keeps what `convert` makes of them. Each has its class and number in one byte, 16
/// counts of codes, and its symbols.
pub(super) fn define_tables<T>(
    tables: &mut Tables<T>,
    mut body: &[u8],
    convert: fn(HuffmanTable) -> Option<T>,
) -> Option<()> {
    while let [class_and_number, rest @ ..] = body {
        let (counts, symbols) = rest.split_at_checked(16)?;
        let table = HuffmanTable::new(counts, symbols)?;
        body = &symbols[table.symbols.len()..];
        let (class, number) = (usize::from(class_and_number >> 4), usize::from(class_and_number & 15));
        *tables.get_mut(class)?.get_mut(number)? = Some(convert(table)?);
    }
    Some(())
}

/// A Huffman table: which codes there are, and the symbol that each stands for.
#[derive(Clone)]
pub(super) struct HuffmanTable {
    /// For the next [`LOOKUP_BITS`] bits of the data: `length << 8 | symbol` of the code that they begin with, or 0 if that is
    /// longer.
    pub lookup: Vec<u16>,
    /// By length, from 1 to 16.
    codes: [CodesOfLength; 17],
    pub symbols: Vec<u8>,
}

/// The codes of one length. They follow each other, as their symbols do.
#[derive(Clone, Copy, Default)]
struct CodesOfLength {
    first: u32,
    count: u32,
    /// Where their symbols begin in [`HuffmanTable::symbols`].
    symbols_start: usize,
}

impl HuffmanTable {
    /// `counts` says how many codes there are of each length. `symbols` may go on behind those of this table. `None` if there
    /// are too few, or more codes of a length than its bits can tell apart.
    fn new(counts: &[u8], symbols: &[u8]) -> Option<HuffmanTable> {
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

    /// The length and the symbol of the code with which `bits` begin, counted from the highest bit, if `lookup` does not have it.
    #[inline]
    pub(super) fn find_long(&self, bits: u64) -> Option<(u32, u8)> {
        (LOOKUP_BITS + 1..=16).find_map(|length| {
            let CodesOfLength { first, count, symbols_start } = self.codes[length as usize];
            let index = ((bits >> (64 - length)) as u32).checked_sub(first).filter(|index| *index < count)?;
            Some((length, self.symbols[symbols_start + index as usize]))
        })
    }
}
