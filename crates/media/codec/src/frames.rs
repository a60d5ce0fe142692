//! Tells whether a GIF or TIFF has more than one frame or page, without decoding any, so that users can be told that only the
//! first is shown. Other code that walks through a GIF uses the same helpers.

use crate::tiff::Directory;

/// The first byte of a GIF's block that is an extension.
pub(crate) const GIF_EXTENSION: u8 = 0x21;
/// The same for a frame.
pub(crate) const GIF_FRAME: u8 = 0x2c;

/// Whether a GIF has a second frame, with at least the 10 bytes of its head.
pub(crate) fn gif_has_second_frame(bytes: &[u8]) -> bool {
    gif_blocks(bytes).filter(|block| block[0] == GIF_FRAME).nth(1).is_some_and(|frame| frame.len() >= 10)
}

/// A walk over the extensions and frames of a GIF (GIF89a specification, §§ 17–27). For each it gives the file from there on.
pub(crate) fn gif_blocks(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let starts = std::iter::successors(gif_header_end(bytes), |start| gif_block_end(bytes, *start));
    starts
        .filter_map(|start| bytes.get(start..))
        .filter(|block| matches!(block, [GIF_EXTENSION | GIF_FRAME, ..]))
}

/// Where the first block of a GIF begins. The header has 13 bytes, with the flags at 10. A colour table may follow.
pub(crate) fn gif_header_end(bytes: &[u8]) -> Option<usize> {
    Some(13 + gif_colour_table_len(*bytes.get(10)?))
}

/// Where the extension or frame that begins at `start` ends. `None` if none begins there.
pub(crate) fn gif_block_end(bytes: &[u8], start: usize) -> Option<usize> {
    match *bytes.get(start)? {
        // Its marker and its kind, then its data.
        GIF_EXTENSION => Some(gif_data_end(bytes, start + 2)),
        // 10 bytes with its flags at the end, a colour table, the width of the codes (1 byte), then its data.
        GIF_FRAME => Some(gif_data_end(bytes, start + 11 + gif_colour_table_len(*bytes.get(start + 9)?))),
        _ => None,
    }
}

/// Bytes of the colour table that a GIF's flags announce.
fn gif_colour_table_len(flags: u8) -> usize {
    // The highest bit says whether there is a table. With n in the lowest three, it has 2^(n + 1) colours of 3 bytes.
    if flags & 0x80 == 0 { 0 } else { 3 << ((flags & 7) + 1) }
}

/// Where the data that begins at `position` in a GIF ends. Data is a sequence of blocks: each begins with its length, and an empty
/// one is the last.
fn gif_data_end(bytes: &[u8], mut position: usize) -> usize {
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
