//! `/browse`: an album in the full terminal. This crate decides what the keys do and what the screen shows. It has no clock, terminal,
//! socket or thread; `peer/src/doors/browse` brings those.
//!
//! That caller repeats these steps:
//! 1. It tells the [`Browser`] what has happened: a key, a page of photos from the node, the end of a command, news.
//! 2. It has [`Browser::frame`] lay out the screen, and writes what [`Screen::update`] finds changed.
//! 3. It starts the work that is wanted: a [`PageRequest`], an [`Action`], a close-up, and the [`Pictures`] that are missing.
//!
//! Only the selection grows with the album. The browser has only the photos around the cursor, and the pictures of about one screen.

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod actions;
mod browser;
mod close_up;
mod filter_choices;
mod layout;
mod list;
mod photo;
mod pictures;
mod screen;
mod text;
mod view;

pub use actions::{Action, Outcome, Target};
pub use browser::{Browser, Control, Detail};
pub use close_up::{CloseUpPicture, CloseUpRequest};
pub use list::{Page, PageRequest, Scope};
pub use photo::{Kind, Photo, Stars};
pub use pictures::{NoPicture, PictureWish, Pictures, Source};
pub use screen::{Frame, Screen};
