//! Draws pictures in a terminal, for `show`, `preview` and `compare`. The result is a text, which the caller prints.
//!
//! [`draw`] has the files decoded (`picture/decode.rs`), and works out how many columns and rows the drawing may take. The crate
//! `terminal-images` draws. A command calls [`ask_terminal`] first; without that the terminal's variables decide how.

mod decode;
mod filter_sheet;

use decoder::Decoder;
use filters::Raster;
use terminal_images::{Cells, Display, InlineRoom, Pixels, TypedAhead};

use self::decode::read_pixels;
pub use self::decode::{decode_file, decode_with_metadata, turned_pixels};
pub use self::filter_sheet::FilterSheet;
use super::{Ui, shorten};
use crate::api::{Result, ShownImage};
use commands_core::printing::terminal_size;

/// Width to draw at if there is no terminal, in columns.
const DEFAULT_COLUMNS: usize = 80;
/// Fewest rows of a picture, if the terminal has as many.
const ROWS_MIN: usize = 10;
/// Most rows of a picture. Without a limit, a picture of 1 × 10,000 pixels would become as wide as any other, and fill
/// the memory.
const ROWS_MAX: usize = 1000;
/// Fewest columns for the line below a picture, however narrow that is.
const CAPTION_COLUMNS_MIN: usize = 20;

/// Asks the terminal how it can draw. Returns whether it shows real pixels, for which a preview has too few. Nobody else may read
/// keys meanwhile.
pub fn ask_terminal(ui: &Ui) -> bool {
    if ui.json || !ui.out.has_color() || terminal_size::is_dumb() {
        return false;
    }
    terminal_images::ask(TypedAhead::Leave);
    display(ui).method.has_real_pixels()
}

fn display(ui: &Ui) -> Display {
    let display = Display::of_terminal(ui.out.has_color());
    // A drawing that nobody has asked for is printed later, when the place that it has in the pane of tmux is another.
    if display.goes_past_tmux() && !ui.has_person { display.without_real_pixels() } else { display }
}

/// The picture as this terminal can show it, with its caption.
/// Errors: `damaged`, `not_an_image` or `too_large` if the file cannot be decoded.
pub async fn draw(shown: &ShownImage, width: Option<u16>, ui: &Ui, decoder: &Decoder) -> Result<String> {
    let wants_detail = display(ui).method.has_real_pixels();
    let mut pictures = Vec::new();
    for picture in [Some(&shown.image), shown.source.as_ref()].into_iter().flatten() {
        pictures.push(read_pixels(picture, wants_detail, decoder).await?);
    }
    let caption_lines = 1;
    let drawing = draw_pixels(&pictures, width, caption_lines, ui);
    let columns = drawing_columns(width, terminal_size::terminal_size());
    Ok(format!("{drawing}{}\n", shorten(&shown.caption(), columns.max(CAPTION_COLUMNS_MIN))))
}

/// Draws pictures side by side, as this terminal can show them: one at least, and each as `codec::shown` makes it, with
/// 8-bit red, green and blue. `lines_below` is the number of lines that follow.
pub fn draw_rasters(pictures: &[Raster], width: Option<u16>, lines_below: usize, ui: &Ui) -> String {
    let pictures: Vec<Pixels> = pictures.iter().cloned().filter_map(Pixels::from_raster).collect();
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
    let terminal_size = terminal_size::terminal_size();
    let columns = drawing_columns(width, terminal_size);
    let rows = drawing_rows(width, terminal_size, lines_below);
    let window = terminal_size.map(|(columns, rows)| Cells { columns, rows });
    let room = InlineRoom { frame: Cells { columns, rows }, window };

    // An encoder refuses only sizes that no screen has. Characters need no encoder.
    let display = display(ui);
    terminal_images::draw_inline(pictures, room, &display)
        .or_else(|_| terminal_images::draw_inline(pictures, room, &display.without_real_pixels()))
        .unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_very_high_picture_has_a_limit_even_if_a_width_is_given() {
        let rows = drawing_rows(Some(500), Some((80, 24)), 1);
        assert_eq!(rows, ROWS_MAX);
        assert_eq!(drawing_rows(None, None, 1), rows);
        assert_eq!(drawing_rows(None, Some((80, 24)), 1), 22);
        assert_eq!(drawing_rows(None, Some((80, 24)), 22), 10);
        assert_eq!(drawing_rows(None, Some((80, 4)), 22), 4);
    }
}
