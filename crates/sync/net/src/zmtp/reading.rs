//! Collects the fields of ZMTP, ZeroMQ's protocol, from bytes that arrive in pieces of any size. The filters in this folder share
//! these two helpers. Both take what they need off the front of `bytes`, and leave the rest there.
//!
//! ```text
//! head of a short frame:  flags (1 byte) | length (1 byte)
//! head of a long frame:   flags (1 byte, with FLAG_LONG) | length (8 bytes, big-endian)
//! ```

use super::FLAG_LONG;

/// Reads the head of a frame: its flags and its length, from bytes cut anywhere.
#[derive(Debug, Default)]
pub(super) struct FrameHeadReader {
    /// One byte of flags, and 1 or 8 bytes of length.
    bytes: [u8; 9],
    /// How many of `bytes` have arrived.
    len: usize,
}

impl FrameHeadReader {
    /// Takes bytes until flags and length are known, and returns `(flags, length)`. The reader is then ready for the next head.
    pub(super) fn push(&mut self, bytes: &mut &[u8]) -> Option<(u8, u64)> {
        while let Some((byte, rest)) = bytes.split_first() {
            self.bytes[self.len] = *byte;
            self.len += 1;
            *bytes = rest;
            let [flags, short_length, ..] = self.bytes;
            if flags & FLAG_LONG == 0 && self.len == 2 {
                self.len = 0;
                return Some((flags, u64::from(short_length)));
            }
            if self.len == 9 {
                self.len = 0;
                let [_, long_length @ ..] = self.bytes;
                return Some((flags, u64::from_be_bytes(long_length)));
            }
        }
        None
    }
}

/// Moves bytes into a field until it has `wanted` bytes. Returns whether it is complete.
pub(super) fn fill_field(field: &mut Vec<u8>, wanted: usize, bytes: &mut &[u8]) -> bool {
    let n = wanted.saturating_sub(field.len()).min(bytes.len());
    field.extend_from_slice(&bytes[..n]);
    *bytes = &bytes[n..];
    field.len() == wanted
}
