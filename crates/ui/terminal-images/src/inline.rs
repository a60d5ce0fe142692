//! Draws pictures between lines of text, side by side.

use std::io::{self, Write};

use codec::EncodeError;

use crate::characters::draw_characters;
use crate::method::Display;
use crate::pixels::Pixels;
use crate::sprite::{Cells, Fit, Sprite};
use crate::tmux::{PASS_THROUGH_START, Pane, SETTLE_TIME};

/// Columns between two pictures.
pub(crate) const GAP_COLUMNS: usize = 2;
/// Rows below a drawing that are made free with it, for its caption and the prompt.
const FREE_ROWS_BELOW: usize = 2;

/// The room for a drawing.
#[derive(Debug, Clone, Copy)]
pub struct InlineRoom {
    /// What the pictures may take together.
    pub frame: Cells,
    /// The terminal's size, if there is one.
    pub window: Option<Cells>,
}

/// Columns for each picture when `count` of them are side by side.
pub(crate) fn columns_for_each(columns: usize, count: usize) -> usize {
    (columns.saturating_sub(GAP_COLUMNS * (count - 1)) / count).max(1)
}

/// The text that draws pictures from the cursor's line on, and leaves the cursor below them. [`write_drawing`] writes it.
pub fn draw_inline(pictures: &[Pixels], room: InlineRoom, display: &Display) -> Result<String, EncodeError> {
    let place_columns = 0;
    draw_in_places(pictures, place_columns, room, display)
}

/// As [`draw_inline`], with one more line that has a caption below each picture. All pictures get equally wide places, so that
/// several such rows form a grid. Each character of a caption must be one column wide.
pub fn draw_with_captions(
    pictures: &[Pixels],
    captions: &[&str],
    room: InlineRoom,
    display: &Display,
) -> Result<String, EncodeError> {
    let width = columns_for_each(room.frame.columns, pictures.len().max(1));
    let drawing = draw_in_places(pictures, width, room, display)?;

    let captions: Vec<String> = captions.iter().map(|caption| format!("{caption:width$.width$}")).collect();
    let line = captions.join(&" ".repeat(GAP_COLUMNS));
    Ok(format!("{drawing}{}\n", line.trim_end()))
}

/// A picture that is narrower than `place_columns` takes that many columns all the same.
fn draw_in_places(
    pictures: &[Pixels],
    place_columns: usize,
    room: InlineRoom,
    display: &Display,
) -> Result<String, EncodeError> {
    let Cells { mut columns, mut rows } = room.frame;
    if pictures.is_empty() {
        return Ok(String::new());
    }

    // A pane with another one beside it is scrolled by drawing its text again, which would erase our pictures or leave them behind.
    let pane = if display.goes_past_tmux() { Pane::read() } else { None };
    let is_in_narrow_pane = pane.as_ref().is_some_and(|pane| !pane.has_full_width);
    let display = &if is_in_narrow_pane { display.without_real_pixels() } else { *display };
    if !display.method.has_real_pixels() {
        return Ok(draw_characters(pictures, place_columns, columns, rows, display.method));
    }

    // The cursor cannot go to a cell outside of the window.
    if let Some(window) = room.window {
        columns = columns.min(window.columns);
        rows = rows.min(window.rows.saturating_sub(FREE_ROWS_BELOW));
    }
    let frame = Cells { columns: columns_for_each(columns, pictures.len()), rows };

    let mut sprites = Vec::new();
    let mut column = 0;
    for picture in pictures {
        let sprite = display.sprite(picture, frame, Fit::Whole)?;
        let next_column = column + sprite.cells.columns.max(place_columns) + GAP_COLUMNS;
        sprites.push((column, sprite));
        column = next_column;
    }
    Ok(place_below_cursor(&sprites, room.window, pane, display))
}

/// `sprites` come with their columns. Terminals differ in where a picture leaves the cursor, and in how they scroll for one. So line
/// ends make the room first, and the cursor is moved past it afterwards.
fn place_below_cursor(
    sprites: &[(usize, Sprite)],
    window: Option<Cells>,
    pane: Option<Pane>,
    display: &Display,
) -> String {
    let rows = sprites.iter().map(|(_, sprite)| sprite.cells.rows).max().unwrap_or(1);
    let line_ends = rows + FREE_ROWS_BELOW - 1;
    let mut out = format!("{}\x1b[{line_ends}A", "\n".repeat(line_ends));

    let top_row_in_pane = pane.zip(window).map(|(pane, window)| {
        let last_free_row = (pane.cursor_row + line_ends).min(window.rows.saturating_sub(1));
        last_free_row.saturating_sub(line_ends)
    });

    for (column, sprite) in sprites {
        match top_row_in_pane {
            Some(row) => display.place(&mut out, sprite, *column, row),
            None => place_from_cursor(&mut out, sprite, *column),
        }
    }
    out + &"\n".repeat(rows)
}

fn place_from_cursor(out: &mut String, sprite: &Sprite, column: usize) {
    out.push_str(&sprite.upload);
    for part in &sprite.parts {
        // `ESC 7` saves the cursor, `G` moves it to a column, `B` down, and `ESC 8` brings it back.
        out.push_str(&format!("\x1b7\x1b[{}G", column + part.column + 1));
        if part.row > 0 {
            out.push_str(&format!("\x1b[{}B", part.row));
        }
        out.push_str(&part.text);
        out.push_str("\x1b8");
    }
}

/// Writes what [`draw_inline`] has made. If it goes past tmux, that first gets time to scroll.
pub fn write_drawing(out: &mut dyn Write, drawing: &str) -> io::Result<()> {
    let (before, pictures) = drawing.split_at(drawing.find(PASS_THROUGH_START).unwrap_or(drawing.len()));
    out.write_all(before.as_bytes())?;
    out.flush()?;

    if !pictures.is_empty() {
        std::thread::sleep(SETTLE_TIME);
        out.write_all(pictures.as_bytes())?;
    }
    out.flush()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::method::Method;
    use crate::pixels::gradient;

    #[test]
    fn pictures_stand_side_by_side_within_the_window() {
        let window = Some(Cells { columns: 22, rows: 6 });
        let room = InlineRoom { frame: Cells { columns: 500, rows: 1000 }, window };
        let pictures = [gradient(100, 20), gradient(1, 60_000)];
        let drawing = draw_inline(&pictures, room, &Display::with_method(Method::Kitty)).unwrap();

        assert!(
            drawing.starts_with("\n\n\n\n\n\x1b[5A") && drawing.ends_with("\x1b8\n\n\n\n"),
            "{drawing:?}"
        );
        let (first, second) = drawing.split_once("\x1b[13G").unwrap();
        assert!(first.contains(",c=10,r=1\x1b") && second.contains(",c=1,r=4\x1b"), "{drawing:?}");
    }

    #[test]
    fn a_caption_begins_below_its_picture_even_if_that_is_narrow() {
        let room = InlineRoom { frame: Cells { columns: 22, rows: 1 }, window: None };
        let pictures = [gradient(2, 2), gradient(2, 2)];
        let draw = |method| {
            draw_with_captions(&pictures, &["a", "black and white"], room, &Display::with_method(method))
                .unwrap()
        };

        assert_eq!(draw(Method::Shades), " @           @\na           black and\n");
        assert!(draw(Method::Kitty).contains("\x1b[13G"));
    }
}
