//! The command `gallery`, and the requests of its page.

pub mod gallery;
pub(crate) mod gallery_acts;
