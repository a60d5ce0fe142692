//! The *chunks* of a WebP (RFC 9649, §2.3):
//!
//! ```text
//! kind (4 bytes) | length (4, little-endian) | content, filled up to an even length
//! ```

use crate::source::{Part, Source, array};

/// Where the first chunk begins: behind `RIFF`, the length of the file and `WEBP`.
pub const CHUNKS_START: u64 = 12;

/// The chunks from `start` on.
pub fn chunks<S: Source + ?Sized>(file: &S, mut start: u64) -> impl Iterator<Item = Part> {
    std::iter::from_fn(move || {
        let [kind @ .., a, b, c, d] = array::<8>(file, start)?;
        let len = u64::from(u32::from_le_bytes([a, b, c, d]));
        let chunk = Part::new(kind, start, start + 8..start + 8 + len, file.size());
        start += 8 + len.next_multiple_of(2);
        Some(chunk)
    })
}
