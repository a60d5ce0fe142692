//! Commands that show an album's history, and take things back.

pub(crate) mod get_or_set;
pub(crate) mod last_change;
pub(crate) mod log;
pub(crate) mod seen;
pub(crate) mod undo;
mod undo_move;
pub(crate) mod why;
