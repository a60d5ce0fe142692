//! Changes the metadata of a picture that leaves the album, without touching its pixels.
//!
//! The stored file of a version cannot have these changes: other members make it again to verify it, and compare its bytes.

mod album_words;
mod exif_block;
mod exif_fields;
mod for_others;
mod origin;
mod resolution;
mod second_pictures;

use std::io::{self, Read, Seek};

use containers::blocks::Container;
use containers::{Budget, Pieces, Source as _, jpeg, png};

pub use album_words::{has_outdated_words, with_album_words, without_people};
pub use exif_fields::{turned_jpeg, with_image_id};
pub use for_others::{ForOthers, with_credits};
pub use origin::Origin;
pub use resolution::Resolution;
pub(crate) use second_pictures::covers;
pub use second_pictures::wipe_second_pictures;

/// Where the chunk behind a PNG's header begins.
const PNG_HEADER_END: usize = 33;

/// How many bytes at the beginning of a file are enough for the functions here. Our encoders write all metadata of a JPEG or a PNG
/// before its pixels. Of a WebP all bytes are needed.
pub fn header_len(file: impl Read + Seek) -> io::Result<u64> {
    let file = Pieces::of_file(file, Budget::METADATA)?;
    let pixels_start = match Container::of(&file) {
        Some(Container::Jpeg(0)) => {
            let scan = jpeg::segments(&file, 0).find(|segment| segment.marker == jpeg::SCAN);
            scan.map(|scan| scan.body.end)
        }
        Some(Container::Png) => {
            let pixels = png::chunks(&file, png::CHUNKS_START).find(|chunk| chunk.kind == *b"IDAT");
            pixels.map(|pixels| pixels.start)
        }
        _ => None,
    };

    let len = pixels_start.unwrap_or(file.size());
    file.finish().map(|()| len)
}

fn png_chunk(kind: &[u8; 4], content: &[u8]) -> Vec<u8> {
    let checked = [&kind[..], content].concat();
    let length = (content.len() as u32).to_be_bytes();
    [&length[..], &checked, &crc32fast::hash(&checked).to_be_bytes()].concat()
}

/// A PNG with this chunk in place of the one of its kind, or else behind the header.
fn with_png_chunk(file: &[u8], kind: &[u8; 4], content: &[u8]) -> Option<Vec<u8>> {
    let mut chunks = png::chunks(file, png::CHUNKS_START);
    let (start, end) = match chunks.find(|chunk| chunk.kind == *kind) {
        Some(old) => (old.start as usize, old.body.end as usize + 4),
        None => (PNG_HEADER_END, PNG_HEADER_END),
    };
    Some([file.get(..start)?, &png_chunk(kind, content), file.get(end..)?].concat())
}
