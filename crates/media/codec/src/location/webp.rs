//! Removes the location from a WebP (WebP container specification).
//!
//! A WebP is a sequence of *chunks*, each named by four letters. Nothing moves: the location is overwritten in EXIF and XMP, and
//! any other chunk is overwritten as a whole if it mentions one, or if its kind is unknown.

use containers::{in_memory, webp};

use super::{Stripper, readable};

/// The known kinds of chunks.
const WEBP_PLAIN: [&[u8]; 7] = [b"VP8 ", b"VP8L", b"VP8X", b"ALPH", b"ANIM", b"ANMF", b"ICCP"];

impl Stripper {
    /// Removes the location from `out`, which begins as a copy of the file `bytes`. `None` if a chunk is cut off.
    pub(super) fn strip_webp(&mut self, bytes: &[u8], out: &mut Vec<u8>) -> Option<()> {
        let size = u32::from_le_bytes(bytes.get(4..8)?.try_into().ok()?) as usize;
        // Some writers give too large a size; decoders read such files, too.
        let end = size.checked_add(8)?.min(bytes.len());
        for chunk in webp::chunks(bytes, webp::CHUNKS_START).take_while(|it| it.body.start <= end as u64) {
            let (kind, range) = (&chunk.kind[..], chunk.is_whole.then(|| in_memory(&chunk.body))?);
            let (data, data_out) = (&bytes[range.clone()], &mut out[range]);
            match kind {
                b"EXIF" => self.strip_exif(data, data_out),
                b"XMP " => self.strip_xmp(data, data_out),
                kind => {
                    let name = format!("the chunk {}", readable(kind));
                    self.strip_unknown(data, data_out, (!WEBP_PLAIN.contains(&kind)).then_some(name));
                }
            }
        }
        // Data behind the chunks is cut off, as it could be anything. Zeros stay.
        if bytes[end..].iter().any(|byte| *byte != 0) {
            out.truncate(end);
        }
        Some(())
    }
}
