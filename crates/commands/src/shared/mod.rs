//! Parts that several commands share.

pub mod account;
pub mod adding;
pub mod arrivals;
pub mod blocked;
pub mod codes;
pub mod done;
pub mod effects;
pub mod entering;
pub mod entries;
pub mod file_names;
pub mod files;
pub mod history_reader;
pub mod importing;
pub mod lab;
pub mod layout;
pub mod membership;
pub mod new_device;
pub mod progress;
pub mod returning;
pub mod together;
pub mod versions;
pub mod widths;
pub mod writing;
