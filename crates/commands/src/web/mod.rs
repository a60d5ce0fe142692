//! The command `gallery`, and the requests of its page.

pub(crate) mod add_uploads;
pub(crate) mod browse;
pub(crate) mod change_report;
pub(crate) mod downloads;
pub mod gallery;
pub(crate) mod page_entries;
pub(crate) mod page_find;
pub(crate) mod set_aside;
pub(crate) mod standing;
pub(crate) mod stored_files;
pub(crate) mod unread;
pub(crate) mod whole_trash;
