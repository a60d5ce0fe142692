//! Collects the bits of a FLAC file into bytes, the most significant bit first, and computes FLAC's checksums. Section numbers are
//! those of RFC 9639.

/// Bits that are being written.
#[derive(Default)]
pub(super) struct BitWriter {
    bytes: Vec<u8>,
    /// The last bits, which do not fill a byte yet, and their number: fewer than 8 after each call. Above them are bits that were
    /// appended to `bytes` already.
    unfinished_byte: u64,
    unfinished_bits: u32,
}

impl BitWriter {
    /// Appends `count` bits, 32 at most. All higher bits of `value` must be 0.
    pub(super) fn put(&mut self, value: u64, count: u32) {
        self.unfinished_byte = self.unfinished_byte << count | value;
        self.unfinished_bits += count;
        while self.unfinished_bits >= 8 {
            self.unfinished_bits -= 8;
            self.bytes.push((self.unfinished_byte >> self.unfinished_bits) as u8);
        }
    }

    /// Appends the lowest `count` bits of a number in two's complement.
    pub(super) fn put_signed(&mut self, value: i32, count: u32) {
        self.put(u64::from(value as u32) & ((1 << count) - 1), count);
    }

    /// Appends a Rice code (§9.2.7.2): the value without its lowest `low_bits` bits as a row of zeros, a one, then these low bits.
    pub(super) fn put_rice_code(&mut self, value: u32, low_bits: u32) {
        let mut zeros = value >> low_bits;
        // `put` takes only 32 bits at once.
        while zeros > 24 {
            self.put(0, 24);
            zeros -= 24;
        }
        self.put(1, zeros + 1);
        self.put(u64::from(value) & ((1 << low_bits) - 1), low_bits);
    }

    /// Appends a number of up to 36 bits, encoded as UTF-8 encodes characters (§9.1.5).
    pub(super) fn put_utf8_number(&mut self, number: u64) {
        if number < 0x80 {
            return self.put(number, 8);
        }
        // Each byte after the first has 6 bits of the number. The first begins with as many ones as there are bytes, and a zero.
        // That leaves it 6 − `more_bytes` bits of the number, and so there are 5 · `more_bytes` + 6 in all.
        let more_bytes = (1..6).find(|more_bytes| number < 1 << (5 * more_bytes + 6)).unwrap_or(6);
        let length_mark = 0xff << (7 - more_bytes) & 0xff;
        self.put(length_mark | number >> (6 * more_bytes), 8);
        (0..more_bytes).rev().for_each(|left| self.put(0x80 | number >> (6 * left) & 0x3f, 8));
    }

    /// Appends the CRC-8 of all bytes so far, with the polynomial x⁸ + x² + x + 1.
    pub(super) fn put_header_checksum(&mut self) {
        let add_byte = |sum: u8, byte: &u8| {
            (0..8).fold(sum ^ byte, |sum, _| sum << 1 ^ if sum & 0x80 != 0 { 7 } else { 0 })
        };
        let sum = self.bytes.iter().fold(0, add_byte);
        self.put(sum.into(), 8);
    }

    /// Fills the last byte with zeros and appends the CRC-16 of all bytes so far.
    pub(super) fn put_checksum(&mut self) {
        // The CRC of each single byte, with the polynomial x¹⁶ + x¹⁵ + x² + 1.
        const TABLE: [u16; 256] = {
            let mut table = [0; 256];
            let mut byte = 0;
            while byte < 256 {
                let mut sum = (byte as u16) << 8;
                let mut bit = 0;
                while bit < 8 {
                    sum = sum << 1 ^ if sum & 0x8000 != 0 { 0x8005 } else { 0 };
                    bit += 1;
                }
                table[byte] = sum;
                byte += 1;
            }
            table
        };
        if self.unfinished_bits > 0 {
            self.put(0, 8 - self.unfinished_bits);
        }
        let add_byte = |sum: u16, byte: &u8| sum << 8 ^ TABLE[usize::from((sum >> 8) as u8 ^ byte)];
        let sum = self.bytes.iter().fold(0, add_byte);
        self.put(sum.into(), 16);
    }

    pub(super) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }
}
