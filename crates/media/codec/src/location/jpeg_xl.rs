//! Removes the location from a JPEG XL (ISO/IEC 18181-2), whose metadata may be packed with Brotli.
//!
//! No box points to another, so they are copied to a new file. A packed box that changes is written unpacked.

use containers::blocks::{Reach, UNPACKED_MAX};
use containers::boxes::{IsoBox, boxes, make_box, unpack_brotli};

use super::Stripper;

impl Stripper {
    /// Returns the file without the location.
    pub(super) fn strip_jpeg_xl(&mut self, bytes: &[u8]) -> Vec<u8> {
        // A bare codestream has no metadata.
        if bytes.starts_with(&[0xff, 0x0a]) {
            return bytes.to_vec();
        }
        let (mut out, mut end, mut jpeg_remains) = (Vec::new(), 0, Vec::new());
        let (mut packed_count, mut bytes_left) = (0, Reach::Whole.unpacked_bytes_max());
        for IsoBox { kind, body, body_start, .. } in boxes(bytes) {
            let whole = &bytes[end..body_start + body.len()];
            end += whole.len();
            if kind == *b"jbrd" {
                jpeg_remains
                    .push((out.len() + 4, out.len() + whole.len() - body.len()..out.len() + whole.len()));
            }
            packed_count += usize::from(kind == *b"brob");
            let unpacked = body
                .split_first_chunk()
                .filter(|_| kind == *b"brob" && packed_count <= UNPACKED_MAX)
                .and_then(|(kind, packed)| {
                    let content = unpack_brotli(packed, bytes_left).ok()?;
                    bytes_left -= content.len();
                    Some(make_box(kind, &content))
                });
            // A box that stays packed is removed there.
            let plain = unpacked.as_deref().unwrap_or(whole);
            let mut stripped = plain.to_vec();
            self.strip_boxes(plain, 0..plain.len(), &mut stripped);
            out.extend(if stripped == plain { whole } else { &stripped });
        }
        out.extend(&bytes[end..]);
        // `jbrd` has all else of the JPEG that the file was made of, such as its IPTC and the film of a motion photo. It is not read.
        // The picture does not need it.
        for (kind_start, body) in jpeg_remains {
            super::boxed::drop_box(&mut out, kind_start, body);
        }
        out
    }
}
