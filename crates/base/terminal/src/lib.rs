//! Texts for people at a terminal: cleaned of control characters, in columns, coloured, folded to the screen's width,
//! with numbers that people can read.

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]
#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod clean;
pub mod fold;
pub mod human;
mod nearest;
pub mod order;
mod paint;
pub mod qr;
pub mod table;
pub mod time;

pub use clean::{as_argument, clean, clean_advice, quote_if_needed, reads_as, shorten, shorten_advice};
pub use human::bytes;
pub use nearest::{did_you_mean, is_typing_error, nearest};
pub use paint::{Color, Paint};

/// Writes a message, which brings its own line end, to stderr for a process that is about to end. An error in writing is
/// ignored.
pub fn write_last_message(message: &str) {
    let _ = std::io::Write::write_all(&mut platform::surroundings::stderr().lock(), message.as_bytes());
}
