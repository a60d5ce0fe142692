//! The command `gallery`, and the requests of its page.

pub(crate) mod add_uploads;
pub(crate) mod browse;
pub mod gallery;
pub(crate) mod gallery_acts;
pub(crate) mod page_find;
pub(crate) mod set_aside;
pub(crate) mod stored_files;
pub(crate) mod unread;
pub(crate) mod whole_trash;
