//! Removes the location from *extended XMP*: XMP that is too long for one segment of a JPEG (XMP part 3, §1.1.3). Its text is
//! cut into pieces, each in a segment of its own:
//!
//! ```text
//! XMP_EXTENSION_HEAD | digest (32 bytes) | length of the whole text (4) | position of this piece in it (4) | the piece
//! ```
//!
//! The *digest* is the MD5 of the whole text, in hex digits. The file's ordinary XMP packet names the extension by it. So if the
//! text changes, the digest must be replaced in each segment (here) and in that packet (by the caller).

use std::ops::Range;

use containers::jpeg::{XMP_EXTENSION_HEAD, XMP_EXTENSION_HEAD_LEN};

use super::jpeg_segments::strip_joined;
use super::{Stripper, photoshop};

impl Stripper {
    /// Removes the location from the text in these `segments` of the file `bytes`. `out` is the copy of the file that is
    /// changed.
    ///
    /// Returns the new digest if something was removed. If a piece is missing, the text cannot be read, and all pieces are
    /// overwritten with blanks.
    pub(super) fn strip_long_packet(
        &mut self,
        bytes: &[u8],
        out: &mut [u8],
        mut segments: Vec<Range<usize>>,
    ) -> Option<[u8; 32]> {
        let number_behind_digest = |segment: &Range<usize>, offset: usize| {
            let start = segment.start + XMP_EXTENSION_HEAD.len() + 32 + offset;
            let number = [bytes[start], bytes[start + 1], bytes[start + 2], bytes[start + 3]];
            u32::from_be_bytes(number) as usize
        };
        let whole_len = |segment: &Range<usize>| number_behind_digest(segment, 0);
        let text_position = |segment: &Range<usize>| number_behind_digest(segment, 4);
        segments.sort_by_key(text_position);
        let text_range = |segment: &Range<usize>| segment.start + XMP_EXTENSION_HEAD_LEN..segment.end;
        let texts: Vec<Range<usize>> = segments.iter().map(text_range).collect();

        // Each piece must begin where the one before ends.
        let mut len = 0;
        let mut is_complete = true;
        for (segment, text) in segments.iter().zip(&texts) {
            is_complete &= text_position(segment) == len;
            len += text.len();
        }
        is_complete &= segments.first().is_some_and(|segment| whole_len(segment) == len);
        if !is_complete {
            texts.into_iter().for_each(|text| out[text].fill(b' '));
            return None;
        }

        let mut new_digest = None;
        strip_joined(bytes, out, &texts, |packet, out| {
            self.strip_xmp(packet, out);
            new_digest = (packet != out).then(|| md5_digits(out));
        });
        let new_digest = new_digest?;
        for segment in segments {
            out[segment.start + XMP_EXTENSION_HEAD.len()..][..32].copy_from_slice(&new_digest);
        }
        Some(new_digest)
    }
}

/// The MD5 of some bytes, as hex digits.
fn md5_digits(bytes: &[u8]) -> [u8; 32] {
    let digits = photoshop::md5(bytes).into_iter().flat_map(|byte| [byte >> 4, byte & 15]);
    let mut text = [0; 32];
    text.iter_mut().zip(digits).for_each(|(letter, digit)| {
        *letter = b"0123456789ABCDEF"[usize::from(digit)];
    });
    text
}
