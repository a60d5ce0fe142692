//! Draws pictures by the graphics protocol of the terminal Kitty, which some other terminals know too.
//!
//! A picture is sent as a PNG in base64, cut into chunks, each in an escape sequence: `ESC _G keys ; chunk ESC \`. The terminal keeps
//! it under a number, by which it is then placed, moved and deleted. `q=2` in each sequence tells the terminal not to answer.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use codec::{EncodeError, Media, Metadata};

use crate::pixels::Pixels;
use crate::sprite::Cells;

/// Bytes of the file in one chunk. They make 4,096 characters of base64, the most that the protocol allows.
const CHUNK_BYTES: usize = 3072;

/// A number for a new picture. To send a picture under a number that is in use would replace the one that an earlier command has
/// drawn, so each process starts somewhere else.
pub(crate) fn new_id() -> u32 {
    static NEXT: LazyLock<AtomicU32> = LazyLock::new(|| {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        AtomicU32::new(now.subsec_nanos() + 1)
    });
    NEXT.fetch_add(1, Ordering::Relaxed)
}

/// The escape sequences that hand a picture to the terminal, without showing it.
pub(crate) fn upload(id: u32, picture: &Pixels) -> Result<Vec<String>, EncodeError> {
    let png = codec::encode_file(Media::Png, picture.raster(), &Metadata::default())?.bytes;
    let chunk_count = png.len().div_ceil(CHUNK_BYTES);

    let sequences = png.chunks(CHUNK_BYTES).enumerate().map(|(index, chunk)| {
        // `a=t`: transmit; `f=100`: a PNG; `m=1`: more chunks follow.
        let keys = if index == 0 { format!("a=t,f=100,i={id},") } else { String::new() };
        let has_more = u8::from(index + 1 < chunk_count);
        format!("\x1b_G{keys}q=2,m={has_more};{}\x1b\\", STANDARD.encode(chunk))
    });
    Ok(sequences.collect())
}

/// Shows a picture at the cursor, or moves it there. With `stretch_to` the terminal scales it to these cells.
pub(crate) fn place(id: u32, stretch_to: Option<Cells>) -> String {
    let size = stretch_to.map(|cells| format!(",c={},r={}", cells.columns, cells.rows)).unwrap_or_default();
    // `p=1` names the placement, so that it replaces the last one; `C=1` leaves the cursor where it is.
    format!("\x1b_Ga=p,i={id},p=1,C=1,q=2{size}\x1b\\")
}

/// Takes a picture off the screen, and frees its memory in the terminal.
pub(crate) fn delete(id: u32) -> String {
    format!("\x1b_Ga=d,d=I,i={id},q=2\x1b\\")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kitty_gets_chunks_and_answers_nothing() {
        let noise = (0..100 * 50 * 3_u32)
            .map(|index| (index.wrapping_mul(index).wrapping_mul(2_654_435_761) >> 24) as u8);
        let picture = Pixels::new(100, 50, noise.collect());
        let sequences = upload(7, &picture).unwrap();
        assert!(sequences.len() > 2 && sequences[0].starts_with("\x1b_Ga=t,f=100,i=7,"));

        let mut data = String::new();
        for (index, sequence) in sequences.iter().enumerate() {
            let (keys, chunk) = sequence.strip_suffix("\x1b\\").unwrap().split_once(';').unwrap();
            assert!(keys.ends_with(if index + 1 == sequences.len() { "q=2,m=0" } else { "q=2,m=1" }));
            assert!(chunk.len() <= 4096);
            data.push_str(chunk);
        }
        let decoded = codec::decode(&STANDARD.decode(data).unwrap(), &codec::Limits::default()).unwrap();
        assert_eq!(&decoded.raster, picture.raster());
    }
}
