//! Removes the location from a GIF (GIF89a, appendix B).
//!
//! Behind its header a GIF is a sequence of *blocks*: frames, and extensions. Only two kinds of extensions can tell a location:
//! comments, and those of applications, one of which has XMP. A GIF has no offsets, so the blocks are copied to a new file, and
//! unwanted ones are left out.

use super::{Stripper, find, names};
use crate::frames::{GIF_EXTENSION, gif_block_end, gif_header_end};

/// The last block of the file.
const TRAILER: u8 = 0x3b;
// The second byte of an extension.
const COMMENT: u8 = 0xfe;
const APPLICATION: u8 = 0xff;
/// Where the data of an application extension begins: behind these two bytes, the length of its id, and the id of 11 bytes.
const APPLICATION_DATA_START: usize = 14;

/// Ids of application extensions that are known to be without a location.
const GIF_PLAIN: [&[u8]; 3] = [b"NETSCAPE2.0", b"ANIMEXTS1.0", b"ICCRGBG1012"];

impl Stripper {
    /// Returns the file without the location, up to its trailer. `None` if its header is cut off.
    pub(super) fn strip_gif(&mut self, bytes: &[u8]) -> Option<Vec<u8>> {
        let mut start = gif_header_end(bytes)?;
        let mut out = bytes.get(..start)?.to_vec();
        while let Some(end) = gif_block_end(bytes, start) {
            let block = &bytes[start..end];
            let application_id = block
                .get(3..APPLICATION_DATA_START)
                .filter(|_| block.starts_with(&[GIF_EXTENSION, APPLICATION, 11]));
            match application_id {
                Some(b"XMP DataXMP") => self.copy_gif_xmp(block, &mut out),
                Some(id) if GIF_PLAIN.contains(&id) && !names::mentions_location(block) => out.extend(block),
                // Other extensions and comments are left out.
                Some(_) => {}
                None if block.starts_with(&[GIF_EXTENSION, COMMENT]) => {}
                None => out.extend(block),
            }
            start = end;
        }
        if bytes.get(start) == Some(&TRAILER) {
            out.push(TRAILER);
            start += 1;
        }
        // Zeros behind the end stay, so that a file without a location is not changed.
        out.extend(bytes[start..].iter().take_while(|byte| **byte == 0));
        Some(out)
    }

    /// Appends the extension with XMP to `out`, without the location. It is left out if the end of its packet is not found.
    fn copy_gif_xmp(&mut self, block: &[u8], out: &mut Vec<u8>) {
        // Unlike other data, the packet is not cut into pieces with lengths. The bytes 0x01, 0xff, 0xfe … 0x00 follow it; they lead
        // a reader of pieces to the end, whichever byte it takes for a length.
        let data = &block[APPLICATION_DATA_START..];
        if let Some(len) = find(data, b"\x01\xff\xfe") {
            let mut stripped = block.to_vec();
            self.strip_xmp(&data[..len], &mut stripped[APPLICATION_DATA_START..][..len]);
            out.extend(stripped);
        }
    }
}
