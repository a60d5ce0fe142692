//! Tells whether a GIF or TIFF has more than one frame or page, without decoding any, so that users can be told that only the
//! first is shown. Other code that walks through a GIF uses the two helpers for its lengths, too.

use crate::tiff::Directory;

/// Whether a GIF has a second frame: a walk over its blocks (GIF89a specification, §§ 17–27).
pub(crate) fn gif_has_second_frame(bytes: &[u8]) -> bool {
    // The header has 13 bytes, with the flags at 10. A colour table may follow.
    let Some(flags) = bytes.get(10) else { return false };
    let (mut position, mut has_first_frame) = (13 + gif_colour_table_len(*flags), false);
    loop {
        match bytes.get(position) {
            // An extension: its marker and its kind, then its data.
            Some(0x21) => position = gif_data_end(bytes, position + 2),
            // A frame: 10 bytes with its flags at the end, a colour table, the width of the codes (1 byte), then its data.
            Some(0x2c) => {
                let Some(flags) = bytes.get(position + 9) else { return false };
                if has_first_frame {
                    return true;
                }
                has_first_frame = true;
                position = gif_data_end(bytes, position + 11 + gif_colour_table_len(*flags));
            }
            _ => return false,
        }
    }
}

/// Bytes of the colour table that a GIF's flags announce.
pub(crate) fn gif_colour_table_len(flags: u8) -> usize {
    // The highest bit says whether there is a table. With n in the lowest three, it has 2^(n + 1) colours of 3 bytes.
    if flags & 0x80 == 0 { 0 } else { 3 << ((flags & 7) + 1) }
}

/// Where the data that begins at `position` in a GIF ends. Data is a sequence of blocks: each begins with its length, and an empty
/// one is the last.
pub(crate) fn gif_data_end(bytes: &[u8], mut position: usize) -> usize {
    while let Some(len) = bytes.get(position) {
        position += 1 + usize::from(*len);
        if *len == 0 {
            break;
        }
    }
    position.min(bytes.len())
}

/// Whether a TIFF has a second page.
pub(crate) fn tiff_has_second_page(bytes: &[u8]) -> bool {
    Directory::new(bytes).is_some_and(|first_page| first_page.has_next())
}
