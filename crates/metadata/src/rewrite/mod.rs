//! Changes the metadata of a JPEG, PNG or WebP that leaves the album, without touching its pixels.
//!
//! The stored file of a version cannot have these changes: other members make it again to verify it, and compare its bytes.

mod exif_fields;
mod resolution;
mod second_pictures;

pub use exif_fields::{turned_jpeg, with_image_id};
pub use resolution::Resolution;
pub(crate) use second_pictures::covers;
pub use second_pictures::wipe_second_pictures;

/// Where the chunk behind a PNG's header begins.
const PNG_HEADER_END: usize = 33;

fn png_chunk(kind: &[u8; 4], content: &[u8]) -> Vec<u8> {
    let checked = [&kind[..], content].concat();
    let length = (content.len() as u32).to_be_bytes();
    [&length[..], &checked, &crc32fast::hash(&checked).to_be_bytes()].concat()
}

/// A PNG with this chunk in place of the one of its kind, or else behind the header.
fn with_png_chunk(file: &[u8], kind: &[u8; 4], content: &[u8]) -> Option<Vec<u8>> {
    let mut chunks = containers::png::chunks(file, containers::png::CHUNKS_START);
    let (start, end) = match chunks.find(|chunk| chunk.kind == *kind) {
        Some(old) => (old.start as usize, old.body.end as usize + 4),
        None => (PNG_HEADER_END, PNG_HEADER_END),
    };
    Some([file.get(..start)?, &png_chunk(kind, content), file.get(end..)?].concat())
}
