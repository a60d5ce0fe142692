//! The command `gallery`, and the requests of its page.

pub(crate) mod add_uploads;
pub mod gallery;
pub(crate) mod gallery_acts;
pub(crate) mod stored_files;
