//! What the screen is to show ([`Frame`]), and the text that gets it there from what it shows now ([`Screen`]).
//!
//! A frame consists of texts and pictures that do not overlap. Only those that differ from the last frame are sent. That matters
//! for pictures: to move the cursor through the grid sends none.

use std::collections::BTreeMap;
use std::sync::Arc;

use terminal_images::{Display, Sprite, move_to};

use crate::layout::Area;
use crate::pictures::PictureWish;
use crate::text::Line;

/// Where a text stands. The order is that of reading.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct TextPlace {
    pub row: usize,
    pub column: usize,
    pub width: usize,
}

#[derive(Debug, Clone)]
pub(crate) struct PlacedSprite {
    pub column: usize,
    pub row: usize,
    pub sprite: Arc<Sprite>,
}

/// One state of the screen.
#[derive(Debug, Default)]
pub struct Frame {
    has_color: bool,
    pub(crate) texts: BTreeMap<TextPlace, String>,
    pub(crate) sprites: Vec<PlacedSprite>,
    /// The pictures that this frame shows or waits for, and then those that the next key is likely to need.
    pub wanted: Vec<PictureWish>,
}

impl Frame {
    pub(crate) fn new(has_color: bool) -> Self {
        Frame { has_color, ..Frame::default() }
    }

    pub(crate) fn put_text(&mut self, column: usize, row: usize, width: usize, line: Line) {
        self.texts.insert(TextPlace { row, column, width }, line.fitted(width).render(self.has_color));
    }

    /// Puts lines into the middle of an area. Those that do not fit are left out.
    pub(crate) fn put_centered(&mut self, area: Area, lines: Vec<Line>) {
        let top = area.row + area.cells.rows.saturating_sub(lines.len()) / 2;
        for (index, line) in lines.into_iter().take(area.cells.rows).enumerate() {
            self.put_text(area.column, top + index, area.cells.columns, line.centered(area.cells.columns));
        }
    }

    /// Puts a picture into the middle of an area.
    pub(crate) fn put_sprite(&mut self, area: Area, sprite: &Arc<Sprite>) {
        let column = area.column + area.cells.columns.saturating_sub(sprite.cells.columns) / 2;
        let row = area.row + area.cells.rows.saturating_sub(sprite.cells.rows) / 2;
        self.sprites.push(PlacedSprite { column, row, sprite: sprite.clone() });
    }
}

/// What the terminal shows now.
#[derive(Debug, Default)]
pub struct Screen {
    texts: BTreeMap<TextPlace, String>,
    sprites: Vec<PlacedSprite>,
}

impl Screen {
    /// The text that makes the terminal show a frame; empty if it does already.
    pub fn update(&mut self, frame: &Frame, display: &Display) -> String {
        let mut out = String::new();

        // What goes is erased first, because something new may stand in its place.
        for old in &self.sprites {
            if !frame.sprites.iter().any(|new| is_same_picture(new, old)) {
                display.remove(&mut out, &old.sprite);
            }
            if !frame.sprites.iter().any(|new| is_unmoved(new, old)) {
                display.erase(&mut out, &old.sprite, old.column, old.row);
            }
        }
        for place in self.texts.keys().filter(|place| !frame.texts.contains_key(place)) {
            out.push_str(&format!("{}\x1b[{}X", move_to(place.column, place.row), place.width));
        }

        for new in &frame.sprites {
            if !self.sprites.iter().any(|old| is_same_picture(new, old)) {
                display.place(&mut out, &new.sprite, new.column, new.row);
            } else if !self.sprites.iter().any(|old| is_unmoved(new, old)) {
                display.place_again(&mut out, &new.sprite, new.column, new.row);
            }
        }
        for (place, text) in frame.texts.iter().filter(|(place, text)| self.texts.get(place) != Some(text)) {
            out.push_str(&move_to(place.column, place.row));
            // Some terminals draw joined emoji narrower than their parts, which would leave the end of the former text.
            if text.contains('\u{200d}') {
                out.push_str(&format!("\x1b[{}X", place.width));
            }
            out.push_str(text);
        }

        self.texts.clone_from(&frame.texts);
        self.sprites.clone_from(&frame.sprites);
        out
    }

    /// Forgets what the terminal shows, before it is cleared or left. Returns the text that frees the pictures in it.
    pub fn forget(&mut self, display: &Display) -> String {
        let mut out = String::new();
        for old in self.sprites.drain(..) {
            display.remove(&mut out, &old.sprite);
        }
        self.texts.clear();
        out
    }
}

fn is_same_picture(one: &PlacedSprite, other: &PlacedSprite) -> bool {
    one.sprite.id == other.sprite.id
}

fn is_unmoved(one: &PlacedSprite, other: &PlacedSprite) -> bool {
    is_same_picture(one, other) && (one.column, one.row) == (other.column, other.row)
}
