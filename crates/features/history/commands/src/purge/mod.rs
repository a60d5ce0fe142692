//! Commands for removed images. They list and restore them, delete them for good, call that back, and tell how far
//! the members' devices are with it.

pub(crate) mod call_back;
pub mod empty_trash;
pub mod expiry;
mod kept_by_adder;
mod other_albums;
pub mod purge_images;
pub mod purges;
pub mod restore;
pub mod trash;
