//! Draws pictures in a terminal, for `show`, `preview` and `compare`. The result is a text, which the caller prints.
//!
//! [`draw`] has the files decoded (`picture/decode.rs`), works out how many columns and rows the drawing may take, and
//! chooses how to draw (`picture/method.rs`): with real pixels by the graphics protocol of the terminal Kitty
//! (`picture/kitty.rs`), or with characters (`picture/characters.rs`).

mod characters;
mod decode;
mod kitty;
mod method;
mod pixels;

use decoder::Decoder;
use filters::Raster;

use self::characters::draw_characters;
pub use self::decode::decode_file;
use self::decode::read_pixels;
use self::kitty::draw_for_kitty;
use self::method::DrawingMethod;
use self::pixels::{Pixels, to_pixels};
use super::{Ui, screen, shorten};
use crate::api::{Result, ShownImage};

/// Width to draw at if there is no terminal, in columns.
const DEFAULT_COLUMNS: usize = 80;
/// Fewest rows of a picture, if the terminal has as many.
const ROWS_MIN: usize = 10;
/// Most rows of a picture. Without a limit, a picture of 1 × 10,000 pixels would become as wide as any other, and fill
/// the memory.
const ROWS_MAX: usize = 1000;
/// Columns between two pictures.
const GAP_COLUMNS: usize = 2;
/// Fewest columns for the line below a picture, however narrow that is.
const CAPTION_COLUMNS_MIN: usize = 20;
/// The picture as this terminal can show it, with its caption.
/// Errors: `damaged`, `not_an_image` or `too_large` if the file cannot be decoded.
pub async fn draw(shown: &ShownImage, width: Option<u16>, ui: &Ui, decoder: &Decoder) -> Result<String> {
    let mut pictures = Vec::new();
    for picture in [Some(&shown.image), shown.source.as_ref()].into_iter().flatten() {
        pictures.push(read_pixels(picture, decoder).await?);
    }
    let caption_lines = 1;
    let drawing = draw_pixels(&pictures, width, caption_lines, ui);
    let columns = drawing_columns(width, screen::terminal_size());
    Ok(format!("{drawing}{}\n", shorten(&shown.caption(), columns.max(CAPTION_COLUMNS_MIN))))
}

/// Draws pictures side by side, as this terminal can show them: one at least, and each as `codec::shown` makes it, with
/// 8-bit red, green and blue. `lines_below` is the number of lines that follow.
pub fn draw_rasters(pictures: &[Raster], width: Option<u16>, lines_below: usize, ui: &Ui) -> String {
    let pictures: Vec<Pixels> = pictures.iter().filter_map(to_pixels).collect();
    draw_pixels(&pictures, width, lines_below, ui)
}

/// Columns to draw in: those that the user wants (`--width`, which allows 500 at most), else all that the terminal has.
fn drawing_columns(width: Option<u16>, terminal_size: Option<(usize, usize)>) -> usize {
    match (width, terminal_size) {
        (Some(width), _) => width.into(),
        (None, Some((columns, _))) => columns,
        (None, None) => DEFAULT_COLUMNS,
    }
}

/// Rows that a picture may have. If no width is given, it leaves room for the prompt and for the lines below it, but is
/// never too small to see.
fn drawing_rows(width: Option<u16>, terminal_size: Option<(usize, usize)>, lines_below: usize) -> usize {
    match (width, terminal_size) {
        (None, Some((_, rows))) => {
            rows.saturating_sub(1 + lines_below).max(rows.min(ROWS_MIN)).clamp(1, ROWS_MAX)
        }
        _ => ROWS_MAX,
    }
}

fn draw_pixels(pictures: &[Pixels], width: Option<u16>, lines_below: usize, ui: &Ui) -> String {
    let terminal_size = screen::terminal_size();
    let has_terminal = terminal_size.is_some();
    let method = DrawingMethod::choose(ui.out.has_color(), has_terminal, &|name| std::env::var_os(name));
    let columns = drawing_columns(width, terminal_size);
    let rows = drawing_rows(width, terminal_size, lines_below);
    if method == DrawingMethod::Kitty {
        draw_for_kitty(pictures, columns, rows)
    } else {
        draw_characters(pictures, columns, rows, method)
    }
}

/// Columns for each picture when `count` of them are side by side.
fn columns_for_each(columns: usize, count: usize) -> usize {
    (columns.saturating_sub(GAP_COLUMNS * (count - 1)) / count).max(1)
}

#[cfg(test)]
mod tests {
    use super::pixels::gradient;
    use super::*;

    #[test]
    fn a_very_high_picture_has_a_limit_even_if_a_width_is_given() {
        let rows = drawing_rows(Some(500), Some((80, 24)), 1);
        let text = draw_for_kitty(&[gradient(1, 60_000)], 500, rows);
        assert!(text.starts_with("\x1b_Ga=T,f=24,s=1,v=20000,c=1,"), "{}", &text[..60]);
        assert_eq!(drawing_rows(None, None, 1), rows);
        assert_eq!(drawing_rows(None, Some((80, 24)), 1), 22);
        assert_eq!(drawing_rows(None, Some((80, 24)), 22), 10);
        assert_eq!(drawing_rows(None, Some((80, 4)), 22), 4);
    }
}
