//! Commands that show an album's history, and take things back.

pub mod conflicts;
pub mod diff;
pub mod get_or_set;
pub mod last_change;
pub mod log;
pub mod missed_news;
pub mod seen;
pub mod undo;
mod undo_change;
mod undo_move;
pub mod why;
