//! Lays out the screen: makes a [`Frame`] of the browser's state, and of the pictures that are ready.

mod bars;
mod grid;
mod help;
mod panels;
mod single;

use terminal_images::{Cells, Fit, Method};

use crate::browser::{Browser, Mode, View};
use crate::layout::{Area, is_too_small};
use crate::list::Scope;
use crate::photo::{Kind, Photo};
use crate::pictures::{NoPicture, PictureWish, Pictures, Source};
use crate::screen::Frame;
use crate::text::{Line, Style, wrap};

/// The longer side of a preview, in pixels.
const PREVIEW_SIDE: usize = 512;

impl Browser {
    /// What the screen is to show now.
    pub fn frame(&self, pictures: &Pictures) -> Frame {
        let mut frame = Frame::new(self.display.method != Method::Shades);
        if is_too_small(self.window) {
            let area = Area { column: 0, row: 0, cells: self.window };
            put_remark(&mut frame, area, "Window too small; q ends");
            return frame;
        }

        bars::draw(self, &mut frame);
        if self.mode == Mode::Help {
            help::draw(self.window, &mut frame);
            return frame;
        }

        let (photo_area, panel_area) = self.areas();
        if self.list.total() == 0 {
            put_remark(&mut frame, photo_area, self.remark_without_photos());
        } else if self.shows_one_picture() {
            single::draw(self, pictures, photo_area, &mut frame);
        } else {
            grid::draw(self, pictures, &mut frame);
        }
        panels::draw(self, panel_area, &mut frame);
        frame
    }

    fn shows_one_picture(&self) -> bool {
        self.view != View::Grid || self.tries_filters()
    }

    fn remark_without_photos(&self) -> &'static str {
        match self.list.scope {
            Scope::Search(_) if !self.list.has_page() => "Searching…",
            _ if !self.list.has_page() => "",
            Scope::Search(_) => "Nothing found. / searches again, and Esc shows all photos.",
            Scope::Stack(_) => "These files were removed. Esc goes back.",
            Scope::All if self.is_narrowed => "No photo matches. /browse alone shows the whole album.",
            Scope::All => {
                "No photos here yet. Those that members add appear at once; to add yours, press q and use /addImage."
            }
        }
    }

    /// The picture of a photo for a frame, from the smallest file that has enough pixels.
    fn wish(&self, photo: &Photo, frame: Cells, fit: Fit) -> PictureWish {
        let (cell_width, cell_height) = self.display.cell_pixels();
        let side = (frame.columns * cell_width).max(frame.rows * cell_height);

        // Tiles may be enlarged a little: a screen of originals would take seconds.
        let side_max = if fit == Fit::Fill { PREVIEW_SIDE * 3 / 2 } else { PREVIEW_SIDE };
        let source = match photo.kind {
            Kind::Picture if side > side_max && photo.is_here => Source::Original,
            Kind::Picture if side > side_max && fit == Fit::Whole => Source::DistantOriginal,
            _ => Source::Preview,
        };
        PictureWish { hash: photo.shown_hash.clone(), turn: photo.turn, source, recipe: None, frame, fit }
    }
}

/// Puts a picture into an area, or says why there is none. Returns `false` while it is being made.
fn put_picture(
    frame: &mut Frame,
    area: Area,
    photo: &Photo,
    wish: &PictureWish,
    pictures: &Pictures,
) -> bool {
    match pictures.get(wish) {
        _ if photo.kind == Kind::NoFile => put_remark(frame, area, "an entry without a file"),
        Some(Ok(sprite)) => frame.put_sprite(area, sprite),
        Some(Err(NoPicture::NotHere)) => put_remark(frame, area, "not on this computer yet"),
        Some(Err(NoPicture::Failed(_))) if photo.kind == Kind::Film => {
            put_remark(frame, area, "a video without a preview");
        }
        Some(Err(NoPicture::Failed(why))) => put_remark(frame, area, why),
        None => return false,
    }
    true
}

fn want(frame: &mut Frame, photo: &Photo, wish: PictureWish) {
    if photo.kind != Kind::NoFile {
        frame.wanted.push(wish);
    }
}

/// Puts a text into the middle of an area.
fn put_remark(frame: &mut Frame, area: Area, text: &str) {
    let lines = wrap(text, area.cells.columns.min(60));
    frame.put_centered(area, lines.iter().map(|line| Line::of(Style::Dim, line)).collect());
}
