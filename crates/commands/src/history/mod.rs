//! Commands that show an album's history, and take things back.

pub(crate) mod arrivals;
pub(crate) mod effects;
pub(crate) mod get_or_set;
pub(crate) mod history_reader;
pub(crate) mod last_change;
pub(crate) mod log;
pub(crate) mod notes;
pub(crate) mod restore;
pub(crate) mod seen;
pub(crate) mod summaries;
pub(crate) mod trash;
pub(crate) mod undo;
pub(crate) mod why;
pub(crate) mod without_copy;
