//! A [`Sprite`] is a picture that is scaled and encoded for a terminal. This file makes sprites, and puts them on the screen.

use codec::EncodeError;

use crate::characters::character_lines;
use crate::method::{Display, Method};
use crate::pixels::Pixels;
use crate::tmux::{self, PIECE_BYTES_MAX};
use crate::{iterm2, kitty, sixel};

/// Most bytes that sixel takes for a pixel: that of noise needs a gap, its length and a character.
const SIXEL_PIXEL_BYTES_MAX: usize = 6;
/// How many chunks of a picture for Kitty pass tmux at once.
const KITTY_CHUNKS_IN_PIECE: usize = 100;

/// A size in characters.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Cells {
    /// The width.
    pub columns: usize,
    /// The height.
    pub rows: usize,
}

/// How a picture is brought into a frame of other proportions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Fit {
    /// All of it is shown.
    Whole,
    /// Its edges are cut off, so that it fills the frame.
    Fill,
}

/// A picture that is ready to be shown.
#[derive(Debug)]
pub struct Sprite {
    /// No two sprites have the same.
    pub id: u32,
    /// The room that it takes.
    pub cells: Cells,
    /// What has to be sent once before the parts, and again after the sprite was removed.
    pub(crate) upload: String,
    pub(crate) parts: Vec<Part>,
}

impl Sprite {
    /// About the memory that it takes.
    pub fn bytes(&self) -> usize {
        self.upload.len() + self.parts.iter().map(|part| part.text.len()).sum::<usize>()
    }
}

/// A text that draws a part of a sprite at the cursor.
#[derive(Debug)]
pub(crate) struct Part {
    /// Where the cursor has to be, from the sprite's first cell.
    pub column: usize,
    pub row: usize,
    pub text: String,
}

/// The sequence that moves the cursor. Columns and rows count from 0.
pub fn move_to(column: usize, row: usize) -> String {
    format!("\x1b[{};{}H", row + 1, column + 1)
}

impl Display {
    /// Scales and encodes a picture for a frame.
    pub fn sprite(&self, picture: &Pixels, frame: Cells, fit: Fit) -> Result<Sprite, EncodeError> {
        self.encode(&self.scale(picture, frame, fit))
    }

    /// Scales a picture for a frame.
    pub fn scale(&self, picture: &Pixels, frame: Cells, fit: Fit) -> Pixels {
        let (cell_width, cell_height) = self.cell_pixels();
        let width = frame.columns.max(1) * cell_width;
        let height = frame.rows.max(1) * cell_height;
        match fit {
            Fit::Whole => picture.scaled_within(width, height),
            Fit::Fill => picture.scaled_to_fill(width, height),
        }
    }

    /// Encodes a picture in the size that it has.
    pub fn encode(&self, scaled: &Pixels) -> Result<Sprite, EncodeError> {
        let (cell_width, cell_height) = self.cell_pixels();
        let id = kitty::new_id();
        let cells = Cells {
            columns: scaled.width().div_ceil(cell_width),
            rows: scaled.height().div_ceil(cell_height),
        };
        let single_part = |text| vec![Part { column: 0, row: 0, text }];

        let mut upload = String::new();
        let parts = match self.method {
            Method::Kitty => {
                for piece in kitty::upload(id, scaled)?.chunks(KITTY_CHUNKS_IN_PIECE) {
                    upload.push_str(&self.to_outer_terminal(piece.concat()));
                }
                // If the size of a character was only guessed, the pixels would not fit the cells.
                single_part(kitty::place(id, self.known_cell_pixels.is_none().then_some(cells)))
            }
            Method::Iterm2 => single_part(iterm2::encode(scaled, cells, PIECE_BYTES_MAX)?),
            Method::Sixel => self.sixel_parts(scaled),
            Method::TrueColor | Method::Colors | Method::Shades => {
                let lines = character_lines(scaled, self.method).into_iter().enumerate();
                lines.map(|(row, text)| Part { column: 0, row, text }).collect()
            }
        };
        upload.shrink_to_fit();
        Ok(Sprite { id, cells, upload, parts })
    }

    /// Cuts a picture that is too large for one sequence, along the edges of cells. xterm, for one, draws only 1,000 × 1,000 pixels.
    fn sixel_parts(&self, picture: &Pixels) -> Vec<Part> {
        let (cell_width, cell_height) = self.cell_pixels();
        let whole_size = (picture.width() + cell_width, picture.height() + cell_height);
        let (width_max, mut height_max) = self.sixel_pixels_max.unwrap_or(whole_size);
        if self.is_in_tmux {
            height_max =
                height_max.min(PIECE_BYTES_MAX / SIXEL_PIXEL_BYTES_MAX / picture.width().min(width_max));
        }
        let part_width = (width_max / cell_width).max(1) * cell_width;
        let part_height = (height_max / cell_height).max(1) * cell_height;

        let mut parts = Vec::new();
        for top in (0..picture.height()).step_by(part_height) {
            for left in (0..picture.width()).step_by(part_width) {
                let text =
                    sixel::encode(&picture.crop(left, top, part_width, part_height), self.sixel_colors);
                parts.push(Part { column: left / cell_width, row: top / cell_height, text });
            }
        }
        parts
    }

    /// Appends the text that shows a sprite which is not on the screen.
    pub fn place(&self, out: &mut String, sprite: &Sprite, column: usize, row: usize) {
        out.push_str(&sprite.upload);
        self.place_again(out, sprite, column, row);
    }

    /// Appends the text that shows a sprite which was placed before, and not removed since. The cursor may be anywhere afterwards.
    pub fn place_again(&self, out: &mut String, sprite: &Sprite, column: usize, row: usize) {
        for part in &sprite.parts {
            self.write_at(out, &part.text, column + part.column, row + part.row);
        }
    }

    /// Appends the text that lets the terminal forget a sprite. In all terminals but Kitty's it stays visible until it is erased.
    pub fn remove(&self, out: &mut String, sprite: &Sprite) {
        if self.method == Method::Kitty {
            out.push_str(&self.to_outer_terminal(kitty::delete(sprite.id)));
        }
    }

    /// Appends the text that erases the cells in which a sprite was shown.
    pub fn erase(&self, out: &mut String, sprite: &Sprite, column: usize, row: usize) {
        // Kitty's pictures lie above the cells, and go by `remove`.
        if self.method == Method::Kitty {
            return;
        }
        let erase_cells = format!("\x1b[{}X", sprite.cells.columns);
        for line in row..row + sprite.cells.rows {
            self.write_at(out, &erase_cells, column, line);
        }
    }

    fn write_at(&self, out: &mut String, text: &str, column: usize, row: usize) {
        let Some((left, top)) = self.tmux_origin else {
            out.push_str(&move_to(column, row));
            out.push_str(text);
            return;
        };
        // `ESC 7` saves the cursor and `ESC 8` brings it back, to where tmux believes it to be.
        let position = move_to(left + column, top + row);
        out.push_str(&tmux::pass_through(&format!("\x1b7{position}{text}\x1b8")));
    }

    fn to_outer_terminal(self, text: String) -> String {
        if self.goes_past_tmux() { tmux::pass_through(&text) } else { text }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pixels::gradient;

    #[test]
    fn a_sprite_never_leaves_its_frame() {
        let frame = Cells { columns: 13, rows: 5 };
        for method in [Method::Kitty, Method::Iterm2, Method::Sixel, Method::Colors, Method::Shades] {
            for (width, height) in [(1, 1), (1, 60_000), (60_000, 1), (301, 200), (7, 9)] {
                let display = Display::with_method(method);
                let picture = gradient(width, height);
                assert_eq!(display.sprite(&picture, frame, Fit::Fill).unwrap().cells, frame);

                let Cells { columns, rows } = display.sprite(&picture, frame, Fit::Whole).unwrap().cells;
                assert!(
                    (1..=13).contains(&columns) && (1..=5).contains(&rows),
                    "{method:?} {width}×{height}"
                );
            }
        }
    }

    #[test]
    fn sixel_is_cut_to_what_the_terminal_draws() {
        let display = Display { sixel_pixels_max: Some((105, 50)), ..Display::with_method(Method::Sixel) };
        let sprite = display.sprite(&gradient(150, 60), Cells { columns: 15, rows: 3 }, Fit::Whole).unwrap();

        let corners: Vec<_> = sprite.parts.iter().map(|part| (part.column, part.row)).collect();
        assert_eq!(corners, [(0, 0), (10, 0), (0, 2), (10, 2)]);
        assert!(
            sprite.parts[0].text.contains("\"1;1;100;40#") && sprite.parts[3].text.contains("\"1;1;50;20#")
        );
    }

    #[test]
    fn behind_tmux_a_sprite_is_placed_in_its_pane() {
        let display = Display { tmux_origin: Some((40, 1)), ..Display::with_method(Method::Sixel) };
        let sprite = display.sprite(&gradient(4, 4), Cells { columns: 2, rows: 1 }, Fit::Fill).unwrap();

        let mut out = String::new();
        display.place(&mut out, &sprite, 2, 3);
        assert!(out.starts_with("\x1bPtmux;\x1b\x1b7\x1b\x1b[5;43H\x1b\x1bP0;1;0q"), "{out:?}");
        assert!(out.ends_with("\x1b\x1b\\\x1b\x1b8\x1b\\"), "{out:?}");
    }
}
