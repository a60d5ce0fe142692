//! Decodes ids and hashes from base64url. Each edit of an album has about ten of them, so they have a decoder of their
//! own, which knows their length and allocates nothing.
//!
//! A digit stands for 6 bits, so four digits give three bytes. If the length is no multiple of three, the last digit
//! has bits left over:
//!
//! ```text
//! digits   aaaaaa bbbbbb cccccc dddddd | eeeeee ff0000
//! bytes    aaaaaabb bbbbcccc ccdddddd  | eeeeeeff          0000 is unused
//! ```

/// The value of each base64url digit by its ASCII code, and 64 for any byte that is no digit.
const DIGIT_VALUES: [u8; 256] = {
    let digits = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    let (mut values, mut value) = ([64; 256], 0);
    while value < 64 {
        values[digits[value] as usize] = value as u8;
        value += 1;
    }
    values
};

/// Decodes exactly `N` bytes of unpadded base64url (RFC 4648 §5). Each value has one spelling: the unused bits of the
/// last digit must be 0.
pub(crate) fn from_digits<const N: usize>(digits: &[u8]) -> Option<[u8; N]> {
    if digits.len() != (N * 8).div_ceil(6) {
        return None;
    }
    let mut out = [0; N];
    // All digit values joined by OR: 64 or more if one byte was no digit. One test at the end saves a branch for each
    // digit.
    let mut joined_values = 0;
    // Joins up to four digits to one number, the first digit in its highest bits.
    let mut bits_of = |group: &[u8]| {
        group.iter().fold(0u32, |bits, digit| {
            let value = DIGIT_VALUES[usize::from(*digit)];
            joined_values |= value;
            bits << 6 | u32::from(value & 63)
        })
    };
    // Four digits of 6 bits give three bytes.
    let (groups, last_digits) = digits.as_chunks::<4>();
    let (triples, last_bytes) = out.as_chunks_mut::<3>();
    for (triple, group) in triples.iter_mut().zip(groups) {
        let [_, bytes @ ..] = bits_of(group).to_be_bytes();
        *triple = bytes;
    }
    // 2 digits are left for 1 byte (4 bits unused), or 3 digits for 2 bytes (2 bits unused), or none.
    let last_bits = bits_of(last_digits);
    let unused_bits = last_digits.len() * 6 - last_bytes.len() * 8;
    let bytes = (last_bits >> unused_bits).to_be_bytes();
    last_bytes.copy_from_slice(&bytes[4 - last_bytes.len()..]);
    let has_only_digits = joined_values < 64;
    let is_unused_zero = last_bits & ((1 << unused_bits) - 1) == 0;
    (has_only_digits && is_unused_zero).then_some(out)
}
