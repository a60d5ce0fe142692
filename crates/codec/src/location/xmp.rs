//! Removes the location from an XMP packet, the metadata in XML that photo programs write. The functions read the original from
//! `packet`, and change `out`, which begins as a copy of it; blanks fill the room that becomes free.
//!
//! First the properties that tell a location are removed. Then the JPEGs that the packet holds as text are stripped, because
//! each can have metadata of its own.

use containers::xmp;

use super::{Stripper, find, names};

impl Stripper {
    /// Strips an XMP packet. It is removed as a whole if it cannot be read, or if it declares a DOCTYPE: XMP has none, and it
    /// could hide a location behind a name of its own.
    pub(super) fn strip_xmp(&mut self, packet: &[u8], out: &mut [u8]) {
        // If a film behind the picture was cut off, no property may announce it any more.
        let is_film_removed = self.is_film_removed;
        let is_unwanted = |name: &str| {
            names::is_location_property(name) || (is_film_removed && names::announces_film(name))
        };
        let has_doctype = find(packet, b"<!DOCTYPE").is_some();
        let kept = if has_doctype { None } else { xmp::without_properties(packet, is_unwanted) };
        let mut kept = kept.unwrap_or_default();
        self.strip_base64_jpegs(&mut kept);
        if kept != packet {
            out[..kept.len()].copy_from_slice(&kept);
            out[kept.len()..].fill(b' ');
        }
    }

    /// Strips pictures that are stored in XMP as text (Base64), such as thumbnails.
    fn strip_base64_jpegs(&mut self, text: &mut [u8]) {
        /// How a JPEG begins in Base64.
        const JPEG: &[u8] = b"/9j/";
        let mut search_start = 0;
        while let Some(distance) = find(&text[search_start..], JPEG) {
            let start = search_start + distance;
            // A picture is the whole value of a property.
            let byte_before = text[..start].iter().rfind(|byte| !byte.is_ascii_whitespace());
            if !matches!(byte_before, Some(b'>' | b'"' | b'\'')) {
                search_start = start + JPEG.len();
                continue;
            }
            let len = text[start..].iter().position(|byte| matches!(byte, b'<' | b'"' | b'\''));
            let end = len.map_or(text.len(), |len| start + len);
            self.strip_base64_jpeg(&mut text[start..end]);
            search_start = end;
        }
    }

    /// Strips one such picture. Blanks and line ends between its letters stay where they are, also those written as references
    /// (`&#xA;`).
    fn strip_base64_jpeg(&mut self, text: &mut [u8]) {
        use base64::Engine as _;
        use base64::engine::general_purpose::STANDARD_NO_PAD as BASE64;
        // The letters are decoded, and those of the stripped picture, which is as long, are written to the same places.
        let mut letter_positions = Vec::with_capacity(text.len());
        let mut is_in_reference = false;
        for (position, byte) in text.iter().enumerate() {
            match byte {
                b'&' => is_in_reference = true,
                b';' => is_in_reference = false,
                b'+' | b'/' | b'0'..=b'9' | b'A'..=b'Z' | b'a'..=b'z' if !is_in_reference => {
                    letter_positions.push(position);
                }
                _ => {}
            }
        }
        let letters: Vec<u8> = letter_positions.iter().map(|position| text[*position]).collect();
        let Ok(picture) = BASE64.decode(&letters) else { return text.fill(b' ') };
        let mut stripped = picture.clone();
        self.strip_inner_jpeg(&picture, &mut stripped);
        if stripped != picture {
            for (position, letter) in letter_positions.into_iter().zip(BASE64.encode(&stripped).bytes()) {
                text[position] = letter;
            }
        }
    }
}
