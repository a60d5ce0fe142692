//! Removes the location from an XMP packet, the metadata in XML that photo programs write. The functions read the original from
//! `packet`, and change `out`, which begins as a copy of it; blanks fill the room that becomes free.
//!
//! First the properties that tell a location are removed. Then so are the JPEGs that the packet holds as text, because
//! each can have metadata of its own.

use containers::xmp;

use super::{Stripper, find, names};

impl Stripper {
    /// Strips an XMP packet. It is removed as a whole if it cannot be read, or if it declares a DOCTYPE: XMP has none, and it
    /// could hide a location behind a name of its own.
    pub(super) fn strip_xmp(&mut self, packet: &[u8], out: &mut [u8]) {
        let is_film_removed = self.is_film_removed;
        let is_unwanted = |name: &str| {
            let names_removed_part =
                name.ends_with(":HasExtendedXMP") || (is_film_removed && names::announces_film(name));
            names::is_location_property(name) || names_removed_part
        };
        let has_doctype = find(packet, b"<!DOCTYPE").is_some();
        let kept = if has_doctype { None } else { xmp::without_properties(packet, is_unwanted) };
        let mut kept = kept.unwrap_or_default();
        blank_base64_jpegs(&mut kept);
        if kept != packet {
            out[..kept.len()].copy_from_slice(&kept);
            out[kept.len()..].fill(b' ');
        }
    }
}

/// Removes pictures that are stored in XMP as text (Base64), such as thumbnails.
fn blank_base64_jpegs(text: &mut [u8]) {
    /// How a JPEG begins in Base64.
    const JPEG: &[u8] = b"/9j/";

    // A picture is the whole value of a property, and values lie between these signs.
    for value in text.split_mut(|byte| matches!(byte, b'<' | b'>' | b'"' | b'\'')) {
        if value.trim_ascii_start().starts_with(JPEG) {
            value.fill(b' ');
        }
    }
}
