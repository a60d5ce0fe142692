//! Draws pictures with real pixels, by the graphics protocol of the terminal Kitty, which some other terminals know too.
//!
//! All pictures are put side by side into one. Its bytes are encoded in base64 and cut into chunks, and each chunk is sent in
//! an escape sequence: `ESC _G keys ; chunk ESC \`.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::pixels::Pixels;
use super::{GAP_COLUMNS, columns_for_each};

/// Pixels that Kitty gets for each column. A row is twice as high.
const PIXELS_PER_COLUMN: usize = 10;
/// Characters of base64 in one command to Kitty, as its protocol says.
const KITTY_CHUNK_CHARS: usize = 4096;

/// Draws pictures side by side, within this many columns and rows.
pub(super) fn draw_for_kitty(pictures: &[Pixels], columns: usize, rows: usize) -> String {
    escape_sequences(&side_by_side(pictures, columns, rows))
}

/// Scales the pictures and puts them into one, from left to right and aligned at the top. The rest is black.
fn side_by_side(pictures: &[Pixels], columns: usize, rows: usize) -> Pixels {
    let frame_width = columns_for_each(columns, pictures.len()) * PIXELS_PER_COLUMN;
    let frame_height = rows.saturating_mul(2 * PIXELS_PER_COLUMN);
    let sizes: Vec<(usize, usize)> =
        pictures.iter().map(|picture| picture.fit_within(frame_width, frame_height)).collect();
    let gap = GAP_COLUMNS * PIXELS_PER_COLUMN;
    let width = sizes.iter().map(|(width, _)| width).sum::<usize>() + gap * (pictures.len() - 1);
    let height = sizes.iter().map(|(_, height)| *height).max().unwrap_or(1);
    let mut rgb = vec![0; width * height * 3];
    let mut left_edge = 0;
    for (picture, (picture_width, picture_height)) in pictures.iter().zip(sizes) {
        let scaled = picture.scale_to(picture_width, picture_height);
        let row_bytes = picture_width * 3;
        for (y, row) in scaled.rgb.chunks(row_bytes).enumerate() {
            let start = (y * width + left_edge) * 3;
            rgb[start..start + row_bytes].copy_from_slice(row);
        }
        left_edge += picture_width + gap;
    }
    Pixels { width, height, rgb }
}

/// The text that makes the terminal show a picture. The terminal is told not to answer.
fn escape_sequences(picture: &Pixels) -> String {
    let Pixels { width, height, rgb } = picture;
    let text = STANDARD.encode(rgb);
    let chunks: Vec<&str> = text
        .as_bytes()
        .chunks(KITTY_CHUNK_CHARS)
        .filter_map(|chunk| std::str::from_utf8(chunk).ok())
        .collect();
    let mut out = String::with_capacity(text.len() + chunks.len() * 16);
    for (index, chunk) in chunks.iter().enumerate() {
        let has_more = u8::from(index + 1 < chunks.len());
        // `a=T`: send and show; `f=24`: red, green and blue with 8 bits each; `s` and `v`: width and height in pixels;
        // `c`: width in columns; `q=2`: no answer; `m=1`: more chunks follow.
        let head = match index {
            0 => format!("a=T,f=24,s={width},v={height},c={},q=2,", width.div_ceil(PIXELS_PER_COLUMN)),
            _ => "q=2,".to_owned(),
        };
        out.push_str(&format!("\x1b_G{head}m={has_more};{chunk}\x1b\\"));
    }
    out.push('\n');
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ui::picture::pixels::gradient;

    #[test]
    fn kitty_gets_chunks_and_answers_nothing() {
        let text = draw_for_kitty(&[gradient(64, 32), gradient(32, 32)], 22, 100);
        // Each picture is 100 pixels wide, and the gap between them 20.
        assert!(text.starts_with("\x1b_Ga=T,f=24,s=220,v=100,c=22,q=2,m=1;"), "{}", &text[..60]);
        let commands: Vec<&str> = text.split("\x1b_G").skip(1).collect();
        let last = commands.len() - 1;
        for (i, command) in commands.iter().enumerate() {
            let (head, data) = command.split_once(';').unwrap();
            assert!(head.contains("q=2") && head.ends_with(if i == last { "m=0" } else { "m=1" }));
            assert!(data.trim_end().trim_end_matches("\x1b\\").len() <= KITTY_CHUNK_CHARS);
        }
        let data: String = commands
            .iter()
            .map(|command| command.split_once(';').unwrap().1.trim_end().trim_end_matches("\x1b\\"))
            .collect();
        assert_eq!(STANDARD.decode(data).unwrap().len(), 220 * 100 * 3);
    }
}
