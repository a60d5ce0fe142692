//! Reads what the commands in an album's history did, and puts it into words.

pub(crate) mod activity;
pub(crate) mod arrivals;
pub(crate) mod carried;
pub(crate) mod effects;
pub(crate) mod history_reader;
pub(crate) mod link_notes;
pub(crate) mod notes;
pub(crate) mod overruled;
pub(crate) mod purged;
pub(crate) mod removers;
pub(crate) mod summaries;
pub(crate) mod without_copy;
