//! Reads through the coded data of a JPEG (a *scan*) without making pixels, and checks that it has exactly the blocks that the
//! headers announce (ITU-T T.81, F.2.2). `scan_check` reads the headers, and calls [`ScanReader::check_scan`].
//!
//! A scan is a sequence of *MCUs*, small groups of blocks. A block stands for 8 × 8 samples and has 64 values: its mean (*DC*)
//! and 63 others (*AC*). A value is written as a Huffman code and then its own bits; the code says how many bits that are, and
//! for AC how many zeros were left out before the value.
//!
//! A *marker* is a byte 0xff and one that is not 0. It ends the data; or, as a *restart marker*, it stands between two MCUs, and
//! the data goes on with the next whole byte.

use super::huffman::{HuffmanTable, LOOKUP_BITS};

const TOO_SHORT: &str = "its data ends before the picture does";
const TOO_LONG: &str = "there is data left when the picture is complete";
const NO_CODE: &str = "its data holds a code that does not exist";
const OVERFULL: &str = "a block holds more than 64 values";

/// What a scan must contain.
pub(super) struct Scan<'t> {
    /// For each block of an MCU its two Huffman tables, for DC and for AC.
    pub blocks: Vec<[&'t HuffmanTable; 2]>,
    pub mcus: u64,
}

/// Reads the bits of a scan up to the next marker, without the zero bytes that follow each 0xff.
pub(super) struct ScanReader<'a> {
    bytes: &'a [u8],
    /// The next byte that goes into the buffer. After a scan, this is where the file goes on.
    pub position: usize,
    /// The next `buffered_bits` bits, from the highest down; zeros after them.
    buffer: u64,
    buffered_bits: u32,
}

impl<'a> ScanReader<'a> {
    pub(crate) fn new(bytes: &'a [u8], position: usize) -> ScanReader<'a> {
        ScanReader { bytes, position, buffer: 0, buffered_bits: 0 }
    }

    /// Reads the data of a scan, and checks that it has all MCUs and nothing else, unless that is a film. `restart_interval` is the
    /// number of MCUs between restart markers.
    pub(crate) fn check_scan(&mut self, scan: &Scan, restart_interval: u32) -> Result<(), &'static str> {
        let mut mcus_until_restart = restart_interval;
        for _ in 0..scan.mcus {
            if restart_interval > 0 && mcus_until_restart == 0 {
                self.skip_restart_marker()?;
                mcus_until_restart = restart_interval;
            }
            mcus_until_restart = mcus_until_restart.saturating_sub(1);
            for tables in &scan.blocks {
                self.skip_block(tables)?;
            }
        }
        if self.is_before_film() {
            self.position = self.bytes.len();
            return Ok(());
        }
        self.check_end()
    }

    /// Whether the film of a motion photo follows, with no marker for the end of the picture. It begins with the box `ftyp`;
    /// Samsung puts a name before that. Other bytes prove nothing: the zeros of a file that was copied in part read as blocks.
    fn is_before_film(&self) -> bool {
        let next = &self.bytes[self.position.saturating_sub(self.buffered_bits as usize / 8)..];
        let has_at = |start: usize, text: &[u8]| next.get(start..).is_some_and(|rest| rest.starts_with(text));
        has_at(4, b"ftyp") || has_at(8, b"MotionPhoto_Data") || has_at(8, b"Image_UTC_Data")
    }

    fn skip_block(&mut self, [dc, ac]: &[&HuffmanTable; 2]) -> Result<(), &'static str> {
        // The symbol says how many bits the value has.
        let size = self.read_symbol(dc)?;
        self.skip_bits(u32::from(size))?;
        let mut values = 1;
        while values < 64 {
            let symbol = self.read_symbol(ac)?;
            // The symbol tells the number of zeros, and how many bits the value after them has.
            let (zeros, size) = (u32::from(symbol >> 4), u32::from(symbol & 15));
            // No value follows: either 16 zeros, or the end of the block.
            if size == 0 {
                if zeros < 15 {
                    return Ok(());
                }
                values += 16;
            } else {
                values += zeros + 1;
                self.skip_bits(size)?;
            }
        }
        if values > 64 { Err(OVERFULL) } else { Ok(()) }
    }

    fn fill_buffer(&mut self) {
        while self.buffered_bits <= 48 {
            let byte = match self.bytes.get(self.position..) {
                Some([0xff, 0x00, ..]) => {
                    self.position += 2;
                    0xff
                }
                // A marker, or the end of the file.
                Some([0xff, ..] | []) | None => return,
                Some([byte, ..]) => {
                    self.position += 1;
                    *byte
                }
            };
            self.buffer |= u64::from(byte) << (56 - self.buffered_bits);
            self.buffered_bits += 8;
        }
    }

    fn skip_bits(&mut self, count: u32) -> Result<(), &'static str> {
        if self.buffered_bits < count {
            self.fill_buffer();
        }
        if self.buffered_bits < count {
            return Err(TOO_SHORT);
        }
        self.buffer <<= count;
        self.buffered_bits -= count;
        Ok(())
    }

    /// Reads a code, and returns the symbol that it stands for.
    fn read_symbol(&mut self, table: &HuffmanTable) -> Result<u8, &'static str> {
        // The longest code has 16 bits.
        if self.buffered_bits < 16 {
            self.fill_buffer();
        }
        let entry = table.lookup[(self.buffer >> (64 - LOOKUP_BITS)) as usize];
        if entry != 0 {
            self.skip_bits(u32::from(entry >> 8))?;
            return Ok(entry as u8);
        }
        if let Some((length, symbol)) = table.find_long(self.buffer) {
            self.skip_bits(length)?;
            return Ok(symbol);
        }
        Err(if self.buffered_bits < 16 { TOO_SHORT } else { NO_CODE })
    }

    /// Checks that only the padding of the last byte is left before the next marker.
    fn check_end(&mut self) -> Result<(), &'static str> {
        self.fill_buffer();
        if self.buffered_bits >= 8 {
            return Err(TOO_LONG);
        }
        (self.buffer, self.buffered_bits) = (0, 0);
        Ok(())
    }

    fn skip_restart_marker(&mut self) -> Result<(), &'static str> {
        self.check_end()?;
        // Fill bytes may stand before it.
        while let Some([0xff, 0xff]) = self.bytes.get(self.position..self.position + 2) {
            self.position += 1;
        }
        match self.bytes.get(self.position..self.position + 2) {
            Some([0xff, 0xd0..=0xd7]) => {
                self.position += 2;
                Ok(())
            }
            _ => Err(TOO_SHORT),
        }
    }
}
