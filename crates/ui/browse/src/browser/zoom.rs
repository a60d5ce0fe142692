//! The key `z`, the keys within a close-up, and how the caller is asked for its pictures.

use terminal_images::input::Key;

use super::{Browser, View};
use crate::close_up::{CloseUp, CloseUpPicture, CloseUpRequest};
use crate::photo::Kind;

impl Browser {
    /// Whether photos are shown at 100 %. For so long it pays to keep the decoded original.
    pub fn shows_close_up(&self) -> bool {
        self.view == View::CloseUp
    }

    /// The close-up to make, if one is needed. An earlier one that is still being made can be dropped.
    pub fn take_close_up_request(&mut self) -> Option<CloseUpRequest> {
        if !self.shows_close_up() {
            self.close_up = CloseUp::default();
        }
        let wanted = self.wanted_close_up()?;
        self.close_up.request(wanted)
    }

    /// Takes a close-up, or the reason why there is none.
    pub fn close_up_arrived(&mut self, request: CloseUpRequest, picture: Result<CloseUpPicture, String>) {
        self.close_up.take(request, picture);
    }

    pub(crate) fn wanted_close_up(&self) -> Option<CloseUpRequest> {
        if !self.shows_close_up() || self.tries_filters() {
            return None;
        }
        let photo = self.list.current().filter(|photo| photo.kind == Kind::Picture)?;
        Some(CloseUpRequest {
            hash: photo.shown_hash.clone(),
            turn: photo.turn,
            display: self.display,
            frame: self.areas().0.cells,
            shift: self.close_up.shift,
        })
    }

    pub(super) fn toggle_close_up(&mut self) {
        match self.list.current().map(|photo| photo.kind) {
            _ if self.shows_close_up() => self.view = View::Single,
            Some(Kind::Picture) => self.view = View::CloseUp,
            Some(Kind::Film | Kind::NoFile) => self.complain("only photos can be shown at 100 %"),
            None => {}
        }
    }

    pub(super) fn move_in_close_up(&mut self, key: Key) {
        let direction = match key {
            Key::Left | Key::Char('h') => [-1, 0],
            Key::Right | Key::Char('l') => [1, 0],
            Key::Up | Key::Char('k') => [0, -1],
            Key::Down | Key::Char('j') => [0, 1],
            Key::PageDown | Key::Char('n') => return self.move_cursor(Key::Right),
            Key::PageUp | Key::Char('p') => return self.move_cursor(Key::Left),
            _ => return self.move_cursor(key),
        };

        match self.wanted_close_up() {
            Some(present) => self.close_up.pan(&present, direction),
            // A video between the photos is shown whole.
            None => self.move_cursor(key),
        }
    }
}
