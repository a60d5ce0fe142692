//! Commands for removed images. They list and restore them, delete them for good, call that back, and tell how far
//! the members' devices are with it.

pub(crate) mod call_back;
pub(crate) mod empty_trash;
pub(crate) mod expiry;
mod kept_by_adder;
mod other_albums;
pub(crate) mod purge_images;
pub(crate) mod purges;
pub(crate) mod restore;
pub(crate) mod trash;
