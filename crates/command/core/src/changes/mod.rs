//! Reads what the commands in an album's history did, and puts it into words.

pub mod activity;
pub mod arrivals;
pub mod carried;
pub mod edit_change;
pub mod effects;
pub mod history_reader;
pub mod link_notes;
pub mod moment;
pub mod notes;
pub mod overruled;
mod photo_counts;
pub mod purged;
pub mod removers;
pub mod summaries;
pub mod without_copy;
pub mod writers;
